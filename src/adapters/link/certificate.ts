/**
 * The certificate a node shows on its links: X.509 v3, self-signed with the node's own Ed25519 key (RFC 5280, RFC
 * 8410), without an expiry date. It only carries the key: a peer is identified by its key, never by a name or a CA.
 */

import { createPrivateKey, X509Certificate } from "node:crypto";
import type { NodeId } from "../../base/index.ts";
import {
  KEY_SIZE_BYTES,
  type NodeKey,
  nodeIdOfPublicKey,
  sign,
} from "../../domain/identity/index.ts";

// All certificates are equal but for key and signature, so the other fields are written here as they are (DER, X.690).

/** The DER prefix of an Ed25519 public key (SubjectPublicKeyInfo). */
const PUBLIC_KEY_HEAD = Buffer.from("302a300506032b6570032100", "hex");
/** The DER prefix of the seed of an Ed25519 private key (PKCS #8). */
const PRIVATE_KEY_HEAD = Buffer.from("302e020100300506032b657004220420", "hex");
const ED25519 = "300506032b6570";
const NAME = "300f310d300b06035504030c046e6f6465"; // CN=node
const SIGNED_HEAD = Buffer.from(
  [
    "307fa003020102020101", // version 3, serial number 1
    ED25519,
    NAME,
    "3020170d3030303130313030303030305a180f39393939313233313233353935395a", // the years 2000 to 9999
    NAME,
  ].join(""),
  "hex",
);
const CERTIFICATE_HEAD = Buffer.from("3081cb", "hex");
const SIGNATURE_HEAD = Buffer.from(`${ED25519}034100`, "hex");

export interface LinkCredentials {
  /** PEM. */
  readonly certificate: string;
  /** PEM of the private key: a secret. */
  readonly privateKey: string;
}

export function makeLinkCredentials(key: NodeKey): LinkCredentials {
  const signed = Buffer.concat([SIGNED_HEAD, PUBLIC_KEY_HEAD, key.publicKey]);
  const parts = [CERTIFICATE_HEAD, signed, SIGNATURE_HEAD, sign(key, signed)];
  const secret = Buffer.concat([PRIVATE_KEY_HEAD, key.seed]);
  return {
    certificate: new X509Certificate(Buffer.concat(parts)).toString(),
    privateKey: createPrivateKey({ key: secret, format: "der", type: "pkcs8" })
      .export({ format: "pem", type: "pkcs8" })
      .toString(),
  };
}

/** The id of the node whose Ed25519 key is in the certificate; null for other kinds of keys. */
export function nodeIdOfCertificate({ publicKey }: X509Certificate): NodeId | null {
  const spki = publicKey.export({ format: "der", type: "spki" });
  const head = spki.subarray(0, PUBLIC_KEY_HEAD.length);
  if (spki.length !== head.length + KEY_SIZE_BYTES || !head.equals(PUBLIC_KEY_HEAD)) return null;
  return nodeIdOfPublicKey(new Uint8Array(spki.subarray(head.length)));
}
