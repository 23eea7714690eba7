/**
 * Certificates for HTTPS clients, which know nothing of node ids: X.509 v3 (RFC 5280) with keys on P-256, because browsers take no
 * Ed25519. One authority for the whole network signs them. Whoever trusts it need not fear for other sites: it can only sign for
 * IP addresses and for names that do not exist on the Internet.
 */

import {
  createPrivateKey,
  createPublicKey,
  generateKeyPairSync,
  sign,
  X509Certificate,
} from "node:crypto";
import { isIP } from "node:net";
import { createSecureContext } from "node:tls";
import { concatBytes, MyceliumError, reasonOf, sha256, utf8 } from "../../base/index.ts";
import { localNamesOf, PRIVATE_DOMAINS } from "../../domain/system/index.ts";
import type { CertificateMaker } from "../../ports/index.ts";

const DAY_MS = 86_400_000;
/** Nodes renew theirs after half of it. A removed node could use its last one until the end. */
const VALID_MS = 90 * DAY_MS;
/** Clients' clocks may be late. */
const EARLIER_MS = DAY_MS;
const AUTHORITY_ENDS = Date.UTC(2049, 11, 31);

export const webCertificates: CertificateMaker = {
  newKey() {
    const { privateKey, publicKey } = generateKeyPairSync("ec", {
      namedCurve: "P-256",
      privateKeyEncoding: { format: "pem", type: "pkcs8" },
      publicKeyEncoding: { format: "der", type: "spki" },
    });
    return { secret: privateKey, publicKey: new Uint8Array(publicKey) };
  },

  makeAuthority(secret, networkName, nowMs) {
    const name = authorityName(networkName);
    const publicKey = publicKeyOf(secret);
    const domains = [...PRIVATE_DOMAINS, "localhost"].map((one) =>
      der(SEQUENCE, der(NAME_DNS, utf8(one))),
    );
    return signed(secret, name, {
      ...{ subject: name, publicKey, from: nowMs - EARLIER_MS, to: AUTHORITY_ENDS },
      extensions: [
        extension(BASIC_CONSTRAINTS, der(SEQUENCE, der(BOOLEAN, [0xff]), der(INTEGER, [0])), true),
        extension(KEY_USAGE, der(BIT_STRING, [1, 0x06]), true),
        extension(NAME_CONSTRAINTS, der(SEQUENCE, der(FIELD_0, ...domains)), true),
        extension(SUBJECT_KEY, der(OCTET_STRING, keyId(publicKey))),
      ],
    });
  },

  makeCertificate(secret, networkName, { names, nowMs, publicKey }) {
    if (!isWebKey(publicKey)) throw new MyceliumError("MALFORMED", "Cannot sign: no key on P-256");
    return signed(secret, authorityName(networkName), {
      ...{ subject: commonName(names[0] ?? "node"), publicKey },
      ...{ from: nowMs - EARLIER_MS, to: nowMs + VALID_MS },
      extensions: [
        extension(KEY_USAGE, der(BIT_STRING, [7, 0x80]), true),
        extension(PURPOSE, der(SEQUENCE, SERVER)),
        extension(NAMES, namesField(names)),
        extension(AUTHORITY_KEY, der(SEQUENCE, der(0x80, keyId(publicKeyOf(secret))))),
      ],
    });
  },

  isGood(identity, { authority, names, nowMs }) {
    if (webCertificates.problem(identity) !== null) return false;
    const own = new X509Certificate(identity);
    const issuer = certificateOf(authority);
    return (
      issuer !== null &&
      own.verify(issuer.publicKey) &&
      names.every((name) => (isIP(name) === 0 ? own.checkHost(name) : own.checkIP(name))) &&
      Date.parse(own.validTo) - nowMs > VALID_MS / 2 &&
      Date.parse(own.validFrom) <= nowMs
    );
  },

  isAuthorityKey(secret, authority) {
    try {
      return certificateOf(authority)?.checkPrivateKey(createPrivateKey(secret)) === true;
    } catch {
      // It is no key at all, or one of another kind.
      return false;
    }
  },

  problem(identity) {
    try {
      // The context would take an empty text.
      new X509Certificate(identity);
      createSecureContext({ cert: identity, key: identity });
      return null;
    } catch (error) {
      return reasonOf(error);
    }
  },
};

/**
 * Returns the names that an identity covers, when it must be renewed, and when it expires, in Unix milliseconds. An identity that lacks a
 * name must be renewed, too. Let's Encrypt wants renewal when a third of the lifetime is left.
 */
export function lifeOf(identity: string, names: readonly string[]) {
  if (webCertificates.problem(identity) !== null) return { covered: [], renewMs: 0, endMs: 0 };
  const own = new X509Certificate(identity);
  const covered = names.filter((name) => own.checkHost(name));
  const [startMs, endMs] = [Date.parse(own.validFrom), Date.parse(own.validTo)];
  const renewMs = covered.length < names.length ? 0 : endMs - (endMs - startMs) / 3;
  return { covered, renewMs, endMs };
}

/** Asks an issuer to sign a certificate for these names and the owner of the secret (PKCS #10, RFC 2986). */
export function certificateRequest(secret: string, names: readonly string[]): Uint8Array {
  const wanted = der(SEQUENCE, extension(NAMES, namesField(names)));
  const content = der(
    SEQUENCE,
    der(INTEGER, [0]),
    der(SEQUENCE),
    publicKeyOf(secret),
    der(FIELD_0, der(SEQUENCE, WANTED_EXTENSIONS, der(SET, wanted))),
  );
  return withSignature(content, secret);
}

/** Null if the bytes are no certificate. They may be wrong, because any validator can record an authority. */
function certificateOf(encoded: Uint8Array): X509Certificate | null {
  try {
    return new X509Certificate(encoded);
  } catch {
    return null;
  }
}

/** The public key as SubjectPublicKeyInfo. */
function publicKeyOf(secret: string): Uint8Array {
  return new Uint8Array(createPublicKey(secret).export({ format: "der", type: "spki" }));
}

function isWebKey(publicKey: Uint8Array): boolean {
  const head = Buffer.from(publicKey.subarray(0, PUBLIC_KEY_HEAD.length));
  return publicKey.length === PUBLIC_KEY_SIZE_BYTES && head.equals(PUBLIC_KEY_HEAD);
}

/** Returns the names for a node's certificate: its host names in usual local networks, and the addresses that it announces. */
export function webNamesOf(node: string, apiAddresses: readonly string[]): readonly string[] {
  const hosts = apiAddresses.map((address) => hostOf(address));
  const given = hosts.filter((host) => isIP(host) !== 0 || isPrivateName(host));
  return [...new Set([...localNamesOf(node), ...given, "localhost", "127.0.0.1"])];
}

/** In the one way to write it, so that nobody gets a certificate for the host of another node. */
function hostOf(address: string): string {
  const host = address
    .slice(0, address.lastIndexOf(":"))
    .toLowerCase()
    .replace(/^\[|\]$/g, "");
  if (isIP(host) !== 6) return host;
  const plain = new URL(`http://[${host}]`).hostname.slice(1, -1);
  const [, high = "", low = ""] = /^::ffff:([\da-f]+):([\da-f]+)$/.exec(plain) ?? [];
  if (high === "") return plain;
  return [high, low]
    .map((half) => Number.parseInt(half, 16))
    .flatMap((half) => [half >> 8, half & 255])
    .join(".");
}

/**
 * The same for a miner, whose owner may be anyone: only the address from which validators see its link, if it has announced
 * that. Null if there is no link.
 */
export function provenNamesOf(
  apiAddresses: readonly string[],
  link: string | null,
): readonly string[] {
  const host = link === null ? "" : hostOf(link);
  const isProven = isIP(host) !== 0 && apiAddresses.some((address) => hostOf(address) === host);
  return [...new Set([...(isProven ? [host] : []), "localhost", "127.0.0.1"])];
}

function isPrivateName(host: string): boolean {
  return /^[a-z0-9.-]+$/.test(host) && PRIVATE_DOMAINS.some((one) => host.endsWith(`.${one}`));
}

export function certificatePem(certificate: Uint8Array): string {
  const lines =
    Buffer.from(certificate)
      .toString("base64")
      .match(/.{1,64}/g) ?? [];
  return `-----BEGIN CERTIFICATE-----\n${lines.join("\n")}\n-----END CERTIFICATE-----\n`;
}

// DER (X.690), as far as these certificates need it.

const BOOLEAN = 0x01;
const INTEGER = 0x02;
const BIT_STRING = 0x03;
const OCTET_STRING = 0x04;
const UTF8_STRING = 0x0c;
const UTC_TIME = 0x17;
const SEQUENCE = 0x30;
const SET = 0x31;
const FIELD_0 = 0xa0;
const FIELD_3 = 0xa3;
const NAME_DNS = 0x82;
const NAME_IP = 0x87;

const hex = (text: string) => Uint8Array.from(Buffer.from(text, "hex"));

// Object identifiers, with their tag and length.
const COMMON_NAME = hex("0603550403");
const SUBJECT_KEY = hex("0603551d0e");
const KEY_USAGE = hex("0603551d0f");
const NAMES = hex("0603551d11");
const BASIC_CONSTRAINTS = hex("0603551d13");
const NAME_CONSTRAINTS = hex("0603551d1e");
const AUTHORITY_KEY = hex("0603551d23");
const PURPOSE = hex("0603551d25");
const SERVER = hex("06082b06010505070301");
const WANTED_EXTENSIONS = hex("06092a864886f70d01090e");
const ECDSA_SHA256 = hex("300a06082a8648ce3d040302");
/** The DER prefix of a P-256 public key (SubjectPublicKeyInfo). */
const PUBLIC_KEY_HEAD = hex("3059301306072a8648ce3d020106082a8648ce3d030107034200");
const PUBLIC_KEY_SIZE_BYTES = PUBLIC_KEY_HEAD.length + 65;

function signed(
  secret: string,
  issuerName: Uint8Array,
  about: {
    readonly subject: Uint8Array;
    readonly publicKey: Uint8Array;
    readonly from: number;
    readonly to: number;
    readonly extensions: readonly Uint8Array[];
  },
): Uint8Array {
  const { extensions, from, publicKey, subject, to } = about;
  const facts = [
    issuerName,
    der(SEQUENCE, time(from), time(to)),
    subject,
    publicKey,
    der(FIELD_3, der(SEQUENCE, ...extensions)),
  ];
  // Unique for different content, and positive.
  const serial = [0x40, ...sha256(concatBytes(...facts)).subarray(0, 15)];
  const content = der(
    SEQUENCE,
    der(FIELD_0, der(INTEGER, [2])),
    der(INTEGER, serial),
    ECDSA_SHA256,
    ...facts,
  );
  return withSignature(content, secret);
}

function withSignature(content: Uint8Array, secret: string): Uint8Array {
  const signature = sign("sha256", content, secret);
  return der(SEQUENCE, content, ECDSA_SHA256, der(BIT_STRING, [0], signature));
}

function namesField(names: readonly string[]): Uint8Array {
  const fields = names.map((name) =>
    isIP(name) === 0 ? der(NAME_DNS, utf8(name)) : der(NAME_IP, addressBytes(name)),
  );
  return der(SEQUENCE, ...fields);
}

function der(tag: number, ...parts: readonly ArrayLike<number>[]): Uint8Array {
  const content = concatBytes(...parts.map((part) => Uint8Array.from(part)));
  const { length } = content;
  const size =
    length < 0x80 ? [length] : length < 0x100 ? [0x81, length] : [0x82, length >> 8, length];
  return concatBytes(Uint8Array.from([tag, ...size]), content);
}

function extension(id: Uint8Array, content: Uint8Array, isCritical = false): Uint8Array {
  const critical = isCritical ? [der(BOOLEAN, [0xff])] : [];
  return der(SEQUENCE, id, ...critical, der(OCTET_STRING, content));
}

function authorityName(networkName: string): Uint8Array {
  return commonName(`Mycelium ${networkName}`.slice(0, 64));
}

function commonName(name: string): Uint8Array {
  const entry = der(SEQUENCE, COMMON_NAME, der(UTF8_STRING, utf8(name.slice(0, 64))));
  return der(SEQUENCE, der(SET, entry));
}

/** Encodes a time for a certificate. This form only works before 2050. */
function time(timeMs: number): Uint8Array {
  const digits = new Date(timeMs).toISOString().replace(/[-:T]|\..*$/g, "");
  return der(UTC_TIME, utf8(`${digits.slice(2)}Z`));
}

/** RFC 7093, method 1. */
function keyId(publicKey: Uint8Array): Uint8Array {
  return sha256(publicKey.subarray(PUBLIC_KEY_HEAD.length)).subarray(0, 20);
}

function addressBytes(address: string): Uint8Array {
  if (isIP(address) === 4) return Uint8Array.from(address.split("."), Number);
  const [head = "", tail] = address.split("%", 1)[0]?.split("::") ?? [];
  const [start, end] = [groups(head), groups(tail ?? "")];
  const zeros = Array<number>(8 - start.length - end.length).fill(0);
  return Uint8Array.from([...start, ...zeros, ...end].flatMap((one) => [one >> 8, one]));
}

function groups(text: string): readonly number[] {
  return text === "" ? [] : text.split(":").map((one) => Number.parseInt(one, 16));
}
