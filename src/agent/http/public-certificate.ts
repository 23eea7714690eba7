/**
 * A certificate for this node's public names (HTTPS_NAMES), which every browser trusts. An issuer signs it by ACME and the node
 * renews it long before its end. Clients that use other names still get the certificate of the network's own authority.
 * DESIGN.md says who can answer the issuer's question.
 */

import { AcmeAccount, lifeOf, orderCertificate } from "../../adapters/certificates/index.ts";
import {
  EMPTY_BYTES,
  formatDurationMs,
  lenientUtf8,
  Rounds,
  reasonOf,
  toHex,
  unlessRefused,
  utf8,
} from "../../base/index.ts";
import { notice, type Problem } from "../../domain/api/index.ts";
import type { Config } from "../../domain/config/index.ts";
import type { Component } from "../../ports/index.ts";
import type { Needs } from "../node-ports.ts";
import { PUBLIC_CERTIFICATE_FILE } from "../state/node-state.ts";
import type { Certificates } from "./certificates.ts";
import { textResponse } from "./responses.ts";

/** Where issuers look for the proof (RFC 8555, 8.3). */
const PROOF_PATH = "/.well-known/acme-challenge/";
const TOKEN = /^[\w-]{16,256}$/;
const LETS_ENCRYPT = "https://acme-v02.api.letsencrypt.org/directory";
/** Between two looks whether this node answers other machines yet, because the issuer is one. */
const AGAIN_MS = 2_000;
/** Between two looks whether the certificate is old. */
const LOOK_MS = 3_600_000;
/** After a failure; doubled after each further one until a restart. Let's Encrypt allows five an hour. */
const PAUSE_MS = 15 * 60_000;
const PAUSE_MS_MAX = 6 * 3_600_000;

type Parts = Needs<"clock" | "config" | "directory" | "grant" | "logger" | "onFatal" | "state"> & {
  readonly certificates: Certificates;
  /** See `Api.secure`. */
  readonly secure: (identity: string, names: readonly string[]) => void;
};

export class PublicCertificate implements Component {
  readonly name = "public certificate";
  readonly #parts: Parts;
  readonly #rounds: Rounds;
  readonly #stopping = new AbortController();
  #identity = "";
  /** The last order, and why it failed. On the disk, too, so that a node that restarts again and again asks no more often. */
  #last = { atMs: Number.NEGATIVE_INFINITY, failure: "" };
  /** The number of failures since the start. */
  #failures = 0;
  #account: { readonly secret: string; readonly value: AcmeAccount } | null = null;

  constructor(parts: Parts) {
    this.#parts = parts;
    this.#rounds = new Rounds(parts, () => this.#look());
  }

  start(): void {
    const { config, directory } = this.#parts;
    const saved = lenientUtf8(directory.read(PUBLIC_CERTIFICATE_FILE) ?? EMPTY_BYTES);
    const [at = "", wanted = "", failure = "", ...identity] = saved.split("\n");
    // After a change of the settings it need not wait.
    if (wanted === wantedBy(config)) this.#last = { atMs: Date.parse(at), failure };
    this.#use(identity.join("\n"));
    this.#rounds.wake();
  }

  stop(): void {
    void this.#rounds.stop();
    this.#stopping.abort();
  }

  /** The answer to an issuer's question; null if this URL is none. */
  proof(url: string): Promise<Response> | null {
    if (!url.includes(PROOF_PATH) || !URL.canParse(url)) return null;
    const { hostname, pathname } = new URL(url);
    const [before, token = ""] = pathname.split(PROOF_PATH);
    const isAsked = before === "" && TOKEN.test(token);
    const account = this.#findAccount();
    if (!isAsked || account === null) return null;
    if (!this.#parts.config.httpsNames.includes(hostname)) return null;
    return Promise.resolve(textResponse(200, account.proofFor(token)));
  }

  problems(): readonly Problem[] {
    const { clock, config } = this.#parts;
    if (this.#last.failure === "" || !this.#isDue()) return [];
    const { covered, endMs } = lifeOf(this.#identity, config.httpsNames);
    const leftMs = endMs - clock.wallMs();
    const untrusted = config.httpsNames.filter((name) => leftMs <= 0 || !covered.includes(name));
    const what =
      untrusted.length > 0
        ? `browsers elsewhere do not trust this node as ${untrusted.join(", ")}`
        : `the certificate for ${covered.join(", ")} ends in ${formatDurationMs(leftMs)}`;
    const todo =
      `ports 80 and 443 of ${config.httpsNames.join(", ")} must lead to port ${config.port} of this node; it tries ` +
      `again in ${formatDurationMs(this.#pauseMs())}${this.#failures > 1 ? ", or sooner after a restart" : ""}`;
    return [notice(what, this.#last.failure, todo)];
  }

  async #look(): Promise<number> {
    const account = this.#findAccount();
    if (account === null || !this.#parts.certificates.isInUse) return AGAIN_MS;
    if (this.#isDue() && this.#pauseMs() === 0) await this.#order(account);
    return this.#isDue() ? Math.min(this.#pauseMs(), LOOK_MS) : LOOK_MS;
  }

  async #order(account: AcmeAccount): Promise<void> {
    const { clock, config, logger } = this.#parts;
    const { failure } = this.#last;
    this.#last = { atMs: clock.wallMs(), failure };
    // If this cannot be saved, nothing is ordered: issuers give few certificates for the same name.
    this.#save(failure || "the node was stopped while it asked for a certificate");
    const order = {
      directory: directoryOf(config),
      ...{ names: config.httpsNames, clock, signal: this.#stopping.signal },
    };
    const identity = await unlessRefused(orderCertificate(account, order), (error) => {
      this.#last = { ...this.#last, failure: reasonOf(error) };
    });
    if (this.#stopping.signal.aborted) return;
    if (identity !== null) {
      this.#use(identity);
      // More orders would not help if the clock of this node is wrong.
      const failure = this.#isDue()
        ? "the new certificate does not fit the names or the clock"
        : "";
      this.#last = { ...this.#last, failure };
    }
    const { failure: reason } = this.#last;
    this.#failures = reason === "" ? 0 : this.#failures + 1;
    if (reason === "") logger.info("has a certificate for its public names");
    else logger.warn("has no new certificate for its public names", { reason });
    this.#save(reason);
  }

  #save(failure: string): void {
    const { config, directory } = this.#parts;
    const head = [new Date(this.#last.atMs).toISOString(), wantedBy(config), failure];
    directory.write(PUBLIC_CERTIFICATE_FILE, utf8([...head, this.#identity].join("\n")));
  }

  #use(identity: string): void {
    const { covered } = lifeOf(identity, this.#parts.config.httpsNames);
    if (covered.length === 0) return;
    this.#identity = identity;
    this.#parts.secure(identity, covered);
  }

  /** Whether there is no certificate for all names, or an old one. */
  #isDue(): boolean {
    const { clock, config } = this.#parts;
    return clock.wallMs() >= lifeOf(this.#identity, config.httpsNames).renewMs;
  }

  /** Until the next order may be sent. None if the clock was put back since the last. */
  #pauseMs(): number {
    const pauseMs = Math.min(PAUSE_MS * 2 ** Math.max(0, this.#failures - 1), PAUSE_MS_MAX);
    const passedMs = this.#parts.clock.wallMs() - this.#last.atMs;
    return passedMs >= 0 && passedMs < pauseMs ? pauseMs - passedMs : 0;
  }

  /** Null while a validator does not have the authority's key. */
  #findAccount(): AcmeAccount | null {
    const { certificates, grant, state } = this.#parts;
    const secret = grant.role === "validator" ? certificates.secret() : toHex(state.key.seed);
    if (secret === null) return null;
    if (this.#account?.secret !== secret) {
      this.#account = { secret, value: new AcmeAccount(secret) };
    }
    return this.#account.value;
  }
}

function directoryOf({ httpsAcme }: Config): string {
  return httpsAcme === null || httpsAcme === "letsencrypt" ? LETS_ENCRYPT : httpsAcme;
}

function wantedBy(config: Config): string {
  return [directoryOf(config), ...config.httpsNames].join(" ");
}
