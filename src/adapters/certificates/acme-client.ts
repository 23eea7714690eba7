/**
 * Gets certificates that every browser trusts, by ACME (RFC 8555). The issuer asks the names of the certificate by HTTP for a
 * proof, which is made of its question and the key of the account (section 8.3). The key is derived from a secret, so all nodes
 * that have the secret can give the proof, without knowing who has ordered.
 */

import { createECDH, createPrivateKey, type KeyObject, sign } from "node:crypto";
import {
  lenientUtf8,
  MyceliumError,
  readAtMost,
  reasonOf,
  sha256,
  toBase64Url,
  unlessMalformed,
  utf8,
} from "../../base/index.ts";
import { VERSION } from "../../domain/api/index.ts";
import { list, object, optional, type Shape, text } from "../../domain/wire/index.ts";
import type { Clock } from "../../ports/index.ts";
import { certificateRequest, webCertificates } from "./web-certificate.ts";

const ANSWER_MS = 30_000;
const ANSWER_SIZE_MAX = 256 * 1_024;
/** Issuers refuse some good nonces, after a restart for example. */
const NONCES_MAX = 10;
/** Issuers need seconds for a proof and for a certificate. */
const LOOK_MS = 1_000;
const LOOKS_MAX = 120;

const url = text(2_048);
const directoryShape = object({ newNonce: url, newAccount: url, newOrder: url });
const problemShape = object({ type: optional(text(1_024)), detail: optional(text(65_536)) });
const challengeShape = object({ type: text(64), url, error: optional(problemShape) });
const proofShape = object({ status: text(64), challenges: list(challengeShape, 64) });
const orderShape = object({
  ...{ status: text(64), authorizations: list(url, 100), finalize: url },
  ...{ certificate: optional(url), error: optional(problemShape) },
});
const anyShape = object({});
type Complaint = ReturnType<typeof problemShape>;

/** The key of an account. The same secret always gives the same account. */
export class AcmeAccount {
  readonly #key: KeyObject;
  readonly publicKey: object;
  readonly #thumbprint: string;

  constructor(secret: string) {
    const scalar = sha256(utf8(`mycelium acme account\n${secret}`));
    // Without the first bit, because not all larger numbers are keys on P-256.
    scalar[0] = (scalar[0] ?? 0) & 0x7f;
    const pair = createECDH("prime256v1");
    pair.setPrivateKey(scalar);
    const point = new Uint8Array(pair.getPublicKey());
    const [x, y] = [toBase64Url(point.subarray(1, 33)), toBase64Url(point.subarray(33))];
    // In the order of RFC 7638.
    const publicKey = { crv: "P-256", kty: "EC", x, y };
    this.publicKey = publicKey;
    this.#thumbprint = toBase64Url(sha256(utf8(JSON.stringify(publicKey))));
    this.#key = createPrivateKey({
      ...{ key: { ...publicKey, d: toBase64Url(scalar) }, format: "jwk" },
    });
  }

  proofFor(token: string): string {
    return `${token}.${this.#thumbprint}`;
  }

  /** A signed request (RFC 7515). */
  sign(head: object, payload: object | null): string {
    const said = payload === null ? "" : toBase64Url(utf8(JSON.stringify(payload)));
    const signedHead = toBase64Url(utf8(JSON.stringify({ alg: "ES256", ...head })));
    const signature = sign("sha256", utf8(`${signedHead}.${said}`), {
      ...{ key: this.#key, dsaEncoding: "ieee-p1363" },
    });
    const parts = { protected: signedHead, payload: said, signature: toBase64Url(signature) };
    return JSON.stringify(parts);
  }
}

interface Order {
  /** URL of the issuer's directory. */
  readonly directory: string;
  readonly names: readonly string[];
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

/** Accepts the issuer's terms of service. Returns certificate, chain and key as PEM. Throws UNREACHABLE, FORBIDDEN, MALFORMED. */
export async function orderCertificate(account: AcmeAccount, order: Order): Promise<string> {
  const issuer = new Issuer(account, order);
  await issuer.signIn();
  const identifiers = order.names.map((value) => ({ type: "dns", value }));
  const { place, said } = await issuer.order({ identifiers });
  for (const one of said.authorizations) await issuer.prove(one);
  await issuer.settled(place, orderShape);
  const { secret } = webCertificates.newKey();
  const csr = toBase64Url(certificateRequest(secret, order.names));
  await issuer.ask(said.finalize, { csr }, anyShape);
  const { certificate, error } = await issuer.settled(place, orderShape);
  if (certificate === undefined) throw refused(error);
  return `${(await issuer.post(certificate, null)).content}\n${secret}`;
}

class Issuer {
  readonly #account: AcmeAccount;
  readonly #order: Order;
  #directory = { newNonce: "", newAccount: "", newOrder: "" };
  /** The name that the issuer has given the account. */
  #name: string | null = null;
  #nonce: string | null = null;

  constructor(account: AcmeAccount, order: Order) {
    this.#account = account;
    this.#order = order;
  }

  /** Makes the account if it does not exist yet. */
  async signIn(): Promise<void> {
    const { content } = await this.#fetch(this.#order.directory, {});
    this.#directory = read(content, directoryShape);
    const account = { termsOfServiceAgreed: true };
    this.#name = (await this.ask(this.#directory.newAccount, account, anyShape)).place;
  }

  order(wanted: object) {
    return this.ask(this.#directory.newOrder, wanted, orderShape);
  }

  /** Makes the issuer check the proof for one name. */
  async prove(authorization: string): Promise<void> {
    const { said } = await this.ask(authorization, null, proofShape);
    if (said.status === "valid") return;
    const byHttp = said.challenges.find(({ type }) => type === "http-01");
    if (byHttp === undefined) throw refused({ detail: "the issuer takes no proof over HTTP" });
    await this.ask(byHttp.url, {}, anyShape);
    const { challenges, status } = await this.settled(authorization, proofShape);
    if (status !== "valid") throw refused(challenges.find(({ error }) => error)?.error);
  }

  /** Polls this URL until its status is no longer pending or processing, and returns the answer. */
  async settled<T extends { readonly status: string }>(place: string, shape: Shape<T>): Promise<T> {
    for (let looks = 0; looks < LOOKS_MAX; looks++) {
      const { said } = await this.ask(place, null, shape);
      if (said.status !== "pending" && said.status !== "processing") return said;
      await new Promise<void>((resolve) => this.#order.clock.after(LOOK_MS, resolve));
    }
    throw refused({ detail: "the issuer did not finish in time" });
  }

  /** Reads what is at this URL if `payload` is null. `place` is the URL of what was made. */
  async ask<T>(where: string, payload: object | null, shape: Shape<T>) {
    const { content, headers } = await this.post(where, payload);
    return { said: read(content, shape), place: headers.get("location") ?? "" };
  }

  async post(where: string, payload: object | null) {
    for (let tries = 1; ; tries++) {
      if (this.#nonce === null) await this.#fetch(this.#directory.newNonce, { method: "HEAD" });
      const who = this.#name === null ? { jwk: this.#account.publicKey } : { kid: this.#name };
      const body = this.#account.sign({ ...who, nonce: this.#nonce, url: where }, payload);
      const headers = { "content-type": "application/jose+json" };
      const answer = await this.#fetch(where, { method: "POST", headers, body });
      if (answer.status < 400) return answer;
      const complaint = unlessMalformed(() => read(answer.content, problemShape));
      const isOld = complaint?.type === "urn:ietf:params:acme:error:badNonce";
      if (isOld && tries < NONCES_MAX) continue;
      throw refused(complaint ?? { detail: `the issuer answers with status ${answer.status}` });
    }
  }

  async #fetch(where: string, init: RequestInit) {
    const signal = AbortSignal.any([this.#order.signal, AbortSignal.timeout(ANSWER_MS)]);
    const headers = { ...init.headers, "user-agent": `mycelium/${VERSION}` };
    try {
      const answer = await fetch(where, { ...init, headers, signal });
      const bytes = await readAtMost(answer, ANSWER_SIZE_MAX, "the issuer's answer");
      this.#nonce = answer.headers.get("replay-nonce");
      return { status: answer.status, headers: answer.headers, content: lenientUtf8(bytes) };
    } catch (error) {
      const message = `Cannot get a certificate: ${where} does not answer (${reasonOf(error)})`;
      throw new MyceliumError("UNREACHABLE", message, { cause: error });
    }
  }
}

function read<T>(content: string, shape: Shape<T>): T {
  let json: unknown;
  try {
    json = JSON.parse(content);
  } catch (error) {
    const message = "Cannot get a certificate: the issuer's answer is not JSON";
    throw new MyceliumError("MALFORMED", message, { cause: error });
  }
  return shape(json, "the issuer's answer");
}

/** Issuers quote what the server of the name has said, which can be anything. */
function refused(complaint: Complaint | undefined): MyceliumError {
  const detail = complaint?.detail ?? complaint?.type ?? "the issuer refuses, and gives no reason";
  const line = detail.replace(/[^\x20-\x7e]+/g, " ").slice(0, 500);
  return new MyceliumError("FORBIDDEN", `Cannot get a certificate: ${line}`);
}
