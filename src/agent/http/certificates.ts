/**
 * This node's certificate for HTTPS. It is signed by an authority of the network, so that clients need to trust only one. Its
 * secret key is on all validators, so it is not lost with a machine; they give it to each other, and sign for miners. DESIGN.md
 * says what a thief of it can do.
 */

import { readFileSync } from "node:fs";
import { certificatePem, provenNamesOf, webNamesOf } from "../../adapters/certificates/index.ts";
import {
  EMPTY_BYTES,
  equalBytes,
  isLoopback,
  lenientUtf8,
  MyceliumError,
  type NodeId,
  RateLimit,
  Rounds,
  reasonOf,
  sha256Hex,
  unlessRefused,
  utf8,
} from "../../base/index.ts";
import { notice, type Problem, VERSION } from "../../domain/api/index.ts";
import { type SystemState, validatorIn } from "../../domain/system/index.ts";
import { hasEnded, planCodec } from "../../domain/update/index.ts";
import type { Answers, Component } from "../../ports/index.ts";
import type { Needs } from "../node-ports.ts";
import { AUTHORITY_FILE, CERTIFICATE_FILE } from "../state/node-state.ts";

const KEY_METHOD = "certificates/key";
const SIGN_METHOD = "certificates/sign";
const ASK_MS = 3_000;
/** Until the next attempt, if no validator with the key is reached. */
const AGAIN_MS = 2_000;
/** Between two looks whether files were renewed or the certificate is old. */
const LOOK_MS = 3_600_000;

type Parts = Needs<"certificates" | "clock" | "directory" | "logger" | "onFatal"> &
  Needs<"config" | "grant" | "state" | "system" | "transport"> & {
    /** Uses this certificate and key (PEM) from now on. */
    readonly secure: (identity: string) => void;
  };

export class Certificates implements Component {
  readonly name = "certificates";
  readonly #parts: Parts;
  readonly #rounds: Rounds;
  /** Each other node gets one signature a second, because a signature takes as long as many small requests. */
  readonly #signed = new RateLimit(1);
  #used: string | null = null;
  /** The authority and the facts on which this node's certificate depends, as of the last check. */
  #seen = { authority: EMPTY_BYTES, facts: "" };
  /** Whether this node's name or addresses have changed since the last certificate. */
  #isMoved = false;
  /** Why this node has no certificate. */
  #obstacle = "it has just started";
  /** The last authority with its secret, if this node has that. */
  #known: { readonly authority: Uint8Array; readonly secret: string | null } | null = null;

  constructor(parts: Parts) {
    this.#parts = parts;
    this.#rounds = new Rounds(parts, () => this.#look());
  }

  start(): void {
    const { certificates, config, directory } = this.#parts;
    const files = config.httpsCertificate;
    if (files.length > 0) this.#use(this.#filed(files));
    else {
      const saved = directory.read(CERTIFICATE_FILE);
      if (saved !== null && certificates.problem(lenientUtf8(saved)) === null) {
        this.#use(lenientUtf8(saved));
      }
    }
    this.#rounds.wake();
  }

  async stop(): Promise<void> {
    await this.#rounds.stop();
  }

  /** PERF: in a large network the state changes all the time, and checking a certificate takes a millisecond. */
  systemChanged(): void {
    const { authority, members } = this.#parts.system.state();
    const { apiAddresses, name, role } = members.get(this.#parts.grant.member) ?? {};
    const facts = JSON.stringify([role, name, apiAddresses]);
    const { authority: seen, facts: before } = this.#seen;
    if (authority.length > 0 && authority === seen && facts === before) return;
    this.#isMoved ||= before !== "" && facts !== before;
    this.#seen = { authority, facts };
    this.#rounds.wake();
  }

  linkUp(): void {
    if (this.#used === null) this.#rounds.wake();
  }

  readonly requests: Answers = {
    "GET /v1/authority": () => this.#authority(this.#parts.system.state()),
    "POST /v1/authority": async () => this.#authority(await this.#found()),
  };

  readonly answers = {
    [KEY_METHOD]: (from: NodeId) => {
      const secret = this.#heldSecret();
      if (validatorIn(this.#parts.system.state(), from) !== undefined) return utf8(secret);
      throw new MyceliumError("FORBIDDEN", "Cannot give the authority's key: needed a validator");
    },
    [SIGN_METHOD]: (from: NodeId, publicKey: Uint8Array) => {
      const { clock } = this.#parts;
      if (this.#signed.admits(from, clock.monotonicMs())) return this.#sign(from, publicKey);
      throw new MyceliumError("OVERLOADED", "Cannot sign: this node asks too often");
    },
  };

  #sign(node: NodeId, publicKey: Uint8Array): Uint8Array {
    const { certificates, clock, state, system, transport } = this.#parts;
    const link = transport.links().find((one) => one.node === node)?.address ?? null;
    return certificates.makeCertificate(this.#heldSecret(), state.network.genesis.name, {
      ...{ publicKey, names: namesIn(system.state(), node, link), nowMs: clock.wallMs() },
    });
  }

  #heldSecret(): string {
    const secret = this.secret();
    if (secret !== null) return secret;
    throw new MyceliumError("UNREACHABLE", "Cannot sign: this node lacks the authority's key");
  }

  /** Whether this node answers other machines. */
  get isInUse(): boolean {
    return this.#used !== null;
  }

  /** The authority's key; null if this node does not have it. */
  secret(): string | null {
    return this.#secret(this.#parts.system.state().authority);
  }

  problems(): readonly Problem[] {
    const { config, grant, system } = this.#parts;
    // A node that has just joined copies the network's state first, and knows nothing of an authority until then.
    const isCopying = !system.state().members.has(grant.member);
    if (this.#used !== null || !config.https || isCopying) return [];
    const what = "this node only answers programs on its own machine yet";
    const todo =
      "nothing, as long as other validators are about to start; if they are lost, `mycelium ca --replace`";
    return [notice(what, this.#obstacle, todo)];
  }

  async #look(): Promise<number | null> {
    const { certificates, clock, config, directory, grant, system } = this.#parts;
    const now = system.state();
    const { authority } = now;
    const isValidator = validatorIn(now, grant.member) !== undefined;
    if (authority.length === 0) {
      if (isValidator && areAllOfThisVersion(now)) await this.#found();
      else this.#obstacle = "the network has no authority for certificates";
      return null;
    }
    if (isValidator && this.#secret(authority) === null) await this.#fetchKey(authority);
    const pauseMs = isValidator && this.#secret(authority) === null ? AGAIN_MS : LOOK_MS;
    if (!config.https) return pauseMs;
    if (config.httpsCertificate.length > 0) {
      const files = await unlessRefused(
        Promise.try(() => this.#filed(config.httpsCertificate)),
        ({ message }) => this.#parts.logger.warn(message, {}),
      );
      if (files !== null && files !== this.#used) this.#use(files);
      return pauseMs;
    }
    const names = namesIn(now, grant.member, null);
    const wanted = { authority, names, nowMs: clock.wallMs() };
    const isRight = this.#used !== null && certificates.isGood(this.#used, wanted);
    if (isRight && (isValidator || !this.#isMoved)) return pauseMs;
    const { publicKey, secret } = certificates.newKey();
    const identityOf = (signed: Uint8Array) =>
      [certificatePem(signed), certificatePem(authority), secret].join("");
    const isGood = (signed: Uint8Array) => certificates.isGood(identityOf(signed), wanted);
    const signed =
      this.#secret(authority) === null
        ? await this.#askValidators(SIGN_METHOD, publicKey, isGood)
        : this.#sign(grant.member, publicKey);
    if (signed === null) return AGAIN_MS;
    this.#isMoved = false;
    directory.write(CERTIFICATE_FILE, utf8(identityOf(signed)));
    this.#use(identityOf(signed));
    return pauseMs;
  }

  /** Throws BAD_CONFIG. */
  #filed(files: readonly string[]): string {
    try {
      const identity = files.map((file) => readFileSync(file, "utf8")).join("\n");
      const problem = this.#parts.certificates.problem(identity);
      if (problem === null) return identity;
      throw new Error(problem);
    } catch (error) {
      const message = `Cannot use HTTPS_CERTIFICATE=${files.join(",")}: ${reasonOf(error)}; needed PEM files with a certificate and its key`;
      throw new MyceliumError("BAD_CONFIG", message, { cause: error });
    }
  }

  #use(identity: string): void {
    this.#used = identity;
    if (this.#parts.config.https) this.#parts.secure(identity);
  }

  /** Makes a new authority. Its key is saved first, and then fetched by the other validators. */
  async #found(): Promise<SystemState> {
    const { certificates, clock, directory, state, system } = this.#parts;
    const before = (await system.strong()).authority;
    const { secret } = certificates.newKey();
    const { name } = state.network.genesis;
    const certificate = certificates.makeAuthority(secret, name, clock.wallMs());
    // The present one stays in the file, because this command may fail.
    directory.write(AUTHORITY_FILE, utf8(secret + (this.#secret(before) ?? "")));
    return system.ask("setAuthority", { certificate, before });
  }

  async #fetchKey(authority: Uint8Array): Promise<void> {
    const { certificates, directory } = this.#parts;
    const secret = await this.#askValidators(KEY_METHOD, EMPTY_BYTES, (answer) =>
      certificates.isAuthorityKey(lenientUtf8(answer), authority),
    );
    if (secret === null) return;
    directory.write(AUTHORITY_FILE, secret);
    this.#known = null;
  }

  /** The first good answer of a validator; null if there is none. */
  async #askValidators(
    method: string,
    payload: Uint8Array,
    isGood: (answer: Uint8Array) => boolean,
  ): Promise<Uint8Array | null> {
    const { system, transport } = this.#parts;
    for (const { node, state } of transport.links()) {
      if (state !== "up" || validatorIn(system.state(), node) === undefined) continue;
      const answer = await unlessRefused(transport.request(node, method, payload, ASK_MS));
      if (answer !== null && isGood(answer)) return answer;
    }
    this.#obstacle = "it reaches no validator that signs its certificate for HTTPS";
    return null;
  }

  #secret(authority: Uint8Array): string | null {
    if (authority.length === 0) return null;
    if (this.#known === null || !equalBytes(this.#known.authority, authority)) {
      const { certificates, directory } = this.#parts;
      const saved = lenientUtf8(directory.read(AUTHORITY_FILE) ?? EMPTY_BYTES);
      const secrets = saved.split(/(?<=-----END.*\n)/);
      const secret = secrets.find((one) => certificates.isAuthorityKey(one, authority)) ?? null;
      this.#known = { authority, secret };
    }
    return this.#known.secret;
  }

  #authority({ authority }: SystemState) {
    if (authority.length === 0) {
      throw new MyceliumError("UNREACHABLE", "Cannot show the authority: the network has none yet");
    }
    return { certificate: certificatePem(authority), sha256: sha256Hex(authority) };
  }
}

/** Older releases do not know the command for an authority, and a node may return to one until a rollout has ended. */
function areAllOfThisVersion({ members, rollout }: SystemState): boolean {
  const isRolling = rollout !== null && !hasEnded(planCodec.decode(rollout.plan));
  return !isRolling && [...members.values()].every(({ version }) => version === VERSION);
}

/**
 * The names under which clients reach a node. A miner gets no certificate for the address of a validator, and only for one from
 * which its link comes; `link` is its other end.
 */
function namesIn({ members }: SystemState, node: NodeId, link: string | null): readonly string[] {
  const own = members.get(node);
  if (own === undefined) return [];
  if (own.role === "validator") return webNamesOf(own.name, own.apiAddresses);
  const names = provenNamesOf(own.apiAddresses, link);
  const others = [...members.values()].filter(
    ({ id, role }) => role === "validator" && id !== node,
  );
  const taken = new Set(others.flatMap((one) => webNamesOf(one.name, one.apiAddresses)));
  return names.filter((name) => isLoopback(name) || !taken.has(name));
}
