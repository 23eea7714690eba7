/**
 * Parses the four kinds of TUF metadata from unverified bytes: limits their size, checks every field, and keeps the
 * canonical form that was signed. Also checks the signatures. Source: TUF 1.0.34, 4.2 to 4.6.
 */

import { constants, createPublicKey, verify as nativeVerify } from "node:crypto";
import { fromHex, fromUtf8, MyceliumError, sha256Hex } from "../../base/index.ts";
import { digestShape } from "../chunks/index.ts";
import { verify as verifyEd25519 } from "../identity/index.ts";
import {
  flag,
  integer,
  list,
  malformed,
  mapped,
  matching,
  object,
  oneOf,
  optional,
  record,
  type Shape,
  type TypeOf,
  text,
} from "../wire/index.ts";
import { canonicalJson, type Json, type JsonObject } from "./canonical-json.ts";
import { tufRefusal } from "./tuf-refusal.ts";

const KEY_TEXT_LENGTH_MAX = 4_096;
/** In hexadecimal digits: an RSA key of 8,192 bits makes signatures of 1,024 bytes. */
const SIGNATURE_LENGTH_MAX = 2_048;

export type TufKey = TypeOf<typeof tufKeyShape>;
const tufKeyShape = object({
  keytype: text(64),
  scheme: text(64),
  keyval: object({ public: text(KEY_TEXT_LENGTH_MAX) }),
});

export type TufSignature = TypeOf<typeof tufSignatureShape>;
const tufSignatureShape = object({
  keyid: text(128),
  sig: text(SIGNATURE_LENGTH_MAX),
});

export interface TufRole {
  readonly keyIds: readonly string[];
  readonly threshold: number;
}

export type TufKeys = Readonly<Record<string, TufKey>>;

/**
 * How many of the role's keys have signed the message. A key counts once, even if it is listed under several ids.
 * Invalid signatures are ignored.
 */
export function countSigners(
  role: TufRole,
  keys: TufKeys,
  signatures: readonly TufSignature[],
  message: Uint8Array,
): number {
  const signers = new Set<string>();
  for (const { keyid, sig } of signatures) {
    if (!role.keyIds.includes(keyid) || !Object.hasOwn(keys, keyid)) continue;
    const key = keys[keyid];
    if (key !== undefined && isSignedBy(key, message, sig)) signers.add(key.keyval.public);
  }
  return signers.size;
}

function isSignedBy(key: TufKey, message: Uint8Array, signatureHex: string): boolean {
  const signature = fromHex(signatureHex);
  if (signature === null || signature.length === 0) return false;
  if (key.scheme === "ed25519" && key.keytype === "ed25519") {
    const publicKey = fromHex(key.keyval.public);
    return publicKey !== null && verifyEd25519(publicKey, message, signature);
  }
  const padding = PEM_SCHEMES[key.scheme];
  if (padding === undefined) return false;
  try {
    const publicKey = createPublicKey({ key: key.keyval.public, format: "pem" });
    if (publicKey.asymmetricKeyType !== padding.keyType) return false;
    return nativeVerify("sha256", message, { key: publicKey, ...padding.options }, signature);
  } catch {
    // An unusable key or signature counts as not signed.
    return false;
  }
}

const PEM_SCHEMES: Readonly<Record<string, { keyType: string; options: object }>> = {
  "ecdsa-sha2-nistp256": { keyType: "ec", options: {} },
  "rsassa-pss-sha256": {
    keyType: "rsa",
    options: {
      padding: constants.RSA_PKCS1_PSS_PADDING,
      saltLength: constants.RSA_PSS_SALTLEN_AUTO,
    },
  },
};

// Parses the four kinds of TUF metadata from unverified bytes: limits their size, checks every field, and keeps the
// canonical form that was signed. Source: TUF 1.0.34, 4.2 to 4.6.

const KEYS_MAX = 256;
const SIGNATURES_MAX = 256;
const FILES_MAX = 65_536;
const DELEGATIONS_MAX = 1_024;
const PATTERNS_MAX = 1_024;
const NAME_LENGTH_MAX = 512;
/** Metadata is flat; custom fields may be a little deeper. */
const DEPTH_MAX = 32;

const version = integer(1);
const time: Shape<number> = mapped(text(32), (found, path) => {
  const timeMs = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ$/.test(found) ? Date.parse(found) : Number.NaN;
  if (Number.isNaN(timeMs)) throw malformed(path, "a UTC time like 2026-11-20T00:00:00Z", found);
  return timeMs;
});
/** Metadata may have other hashes, but one of these is needed to verify a file. */
const hashes = object({
  sha256: optional(digestShape),
  sha512: optional(matching(/^[0-9a-f]{128}$/, 128, "128 lower-case hexadecimal digits")),
});

const role: Shape<TufRole> = mapped(
  object({ keyids: list(text(128), KEYS_MAX), threshold: integer(1, KEYS_MAX) }),
  ({ keyids, threshold }, path) => {
    if (new Set(keyids).size === keyids.length) return { keyIds: keyids, threshold };
    throw malformed(`${path}.keyids`, "each key once", keyids);
  },
);

export type MetaFile = TypeOf<typeof metaFile>;
const metaFile = object({
  version,
  length: optional(integer(1)),
  hashes: optional(hashes),
});

export type TargetFile = TypeOf<typeof targetFile>;
const targetFile = object({
  length: integer(0),
  hashes,
  custom: optional<unknown>((value) => value),
});

export type Root = TypeOf<typeof rootShape>;
const rootShape = object({
  version,
  expires: time,
  consistent_snapshot: optional(flag),
  keys: record(tufKeyShape, KEYS_MAX),
  roles: object({ root: role, timestamp: role, snapshot: role, targets: role }),
});

export type Timestamp = TypeOf<typeof timestampShape>;
const timestampShape = object({
  version,
  expires: time,
  meta: object({ "snapshot.json": metaFile }),
});

export type Snapshot = TypeOf<typeof snapshotShape>;
const snapshotShape = object({ version, expires: time, meta: record(metaFile, FILES_MAX) });

export type Delegation = TypeOf<typeof delegation>;
const delegation = mapped(
  object({
    name: text(128),
    keyids: list(text(128), KEYS_MAX),
    threshold: integer(1, KEYS_MAX),
    terminating: flag,
    paths: optional(list(text(NAME_LENGTH_MAX), PATTERNS_MAX)),
    path_hash_prefixes: optional(list(text(64), PATTERNS_MAX)),
  }),
  (found, path) => {
    // Succinct delegations (TAP 15) are not supported; they are for repositories with very many files.
    const isSelective = (found.paths === undefined) !== (found.path_hash_prefixes === undefined);
    if (isSelective && !TOP_LEVEL_ROLES.has(found.name)) return found;
    throw malformed(path, "a delegation by paths or by hash prefixes, of a name of its own", found);
  },
);
const TOP_LEVEL_ROLES: ReadonlySet<string> = new Set(["root", "timestamp", "snapshot", "targets"]);

export type Targets = TypeOf<typeof targetsShape>;
const targetsShape = object({
  version,
  expires: time,
  targets: record(targetFile, FILES_MAX),
  delegations: optional(
    object({
      keys: record(tufKeyShape, KEYS_MAX),
      roles: list(delegation, DELEGATIONS_MAX),
    }),
  ),
});

export interface TufDocument<T> {
  /** The document's name in messages, such as "2.root.json". */
  readonly name: string;
  readonly content: T;
  readonly signatures: readonly TufSignature[];
  /** The signed bytes: canonical JSON. */
  readonly message: Uint8Array;
  /** The document exactly as it was received. */
  readonly bytes: Uint8Array;
}

type TufKind = "root" | "timestamp" | "snapshot" | "targets";
interface TufContent {
  readonly root: Root;
  readonly timestamp: Timestamp;
  readonly snapshot: Snapshot;
  readonly targets: Targets;
}
const SHAPES: { readonly [K in TufKind]: Shape<TufContent[K]> } = {
  root: rootShape,
  timestamp: timestampShape,
  snapshot: snapshotShape,
  targets: targetsShape,
};

/** Does not verify signatures. Throws UPDATE_REFUSED (`malformed`). */
export function parseDocument<K extends TufKind>(
  kind: K,
  name: string,
  bytes: Uint8Array,
): TufDocument<TufContent[K]> {
  try {
    const document = envelope(JSON.parse(fromUtf8(bytes)), name);
    const path = `${name}.signed`;
    header(document.signed, path)._type === kind || wrongKind(kind, path);
    const signed = document.signed as Json;
    checkJson(signed, path, 0);
    return {
      name,
      content: SHAPES[kind](signed, path),
      signatures: document.signatures,
      message: canonicalJson(signed),
      bytes,
    };
  } catch (error) {
    const isExpected = error instanceof MyceliumError || error instanceof SyntaxError;
    if (!isExpected && !(error instanceof TypeError) && !(error instanceof RangeError)) throw error;
    const found = error instanceof MyceliumError ? error.message : "it is no JSON in UTF-8";
    throw tufRefusal("malformed", `${name} is not in the form it needs: ${found}`, { file: name });
  }
}

const envelope = mapped(
  object({
    signed: ((value) => value) as Shape<unknown>,
    signatures: list(tufSignatureShape, SIGNATURES_MAX),
  }),
  (found, path) => {
    const ids = new Set(found.signatures.map(({ keyid }) => keyid));
    if (ids.size === found.signatures.length) return found;
    throw malformed(`${path}.signatures`, "at most one of each key", found.signatures);
  },
);

/** Version 1 of the format, whatever its minor version. */
const header = object({
  _type: oneOf("root", "timestamp", "snapshot", "targets"),
  spec_version: matching(/^1(\.\d+){1,2}$/, 32, "version 1 of TUF"),
});

function wrongKind(kind: TufKind, path: string): never {
  throw new MyceliumError("MALFORMED", `Cannot read ${path}: needed metadata of the role ${kind}`);
}

/** Refuses values that canonical JSON cannot express, and documents that are nested too deeply. */
function checkJson(value: Json, path: string, depth: number): void {
  if (depth > DEPTH_MAX) throw malformed(path, `at most ${DEPTH_MAX} levels`, value);
  if (typeof value === "number" && !Number.isSafeInteger(value)) {
    throw malformed(path, "integers only", value);
  }
  if (typeof value !== "object" || value === null) return;
  for (const item of Object.values(value as JsonObject)) checkJson(item, path, depth + 1);
}

// Matching targets with delegations. In patterns `*` stands for any characters but `/`, and `?` for one. Source: TUF
// 1.0.34, 4.5 (PATHPATTERN). PERF: length of path times length of pattern at worst.

/** Whether a delegation covers this target, by patterns or by the first digits of the path's SHA-256. */
export function matchesDelegation(
  { paths, path_hash_prefixes: prefixes }: Pick<Delegation, "paths" | "path_hash_prefixes">,
  target: string,
): boolean {
  if (paths !== undefined) return paths.some((pattern) => matchesPath(pattern, target));
  const hash = sha256Hex(target);
  return prefixes?.some((prefix) => hash.startsWith(prefix)) ?? false;
}

function matchesPath(pattern: string, path: string): boolean {
  let at = 0;
  let from = 0;
  // Where to continue when the text after the last `*` does not match: the `*` then covers one character more.
  let starAt = -1;
  let starFrom = 0;
  while (at < path.length) {
    const wanted = pattern[from];
    if (wanted === "*") {
      starAt = at;
      starFrom = ++from;
    } else if (wanted === path[at] || (wanted === "?" && path[at] !== "/")) {
      at++;
      from++;
    } else if (starAt >= 0 && path[starAt] !== "/") {
      at = ++starAt;
      from = starFrom;
    } else {
      return false;
    }
  }
  while (pattern[from] === "*") from++;
  return from === pattern.length;
}
