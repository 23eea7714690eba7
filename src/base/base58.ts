/**
 * Base58 with Bitcoin's alphabet, in which libp2p writes PeerIds. PERF: not in `bytes.ts`, which every service loads, because the
 * library builds its tables when it is loaded.
 */

import { base58btc } from "multiformats/bases/base58";

/** Longer input is no key or address; the cost of decoding grows with the square of the length. */
const BASE58_LENGTH_MAX = 128;

export function toBase58(bytes: Uint8Array): string {
  return base58btc.baseEncode(bytes);
}

/** Null on a letter outside the alphabet or a text over 128 letters. */
export function fromBase58(text: string): Uint8Array | null {
  if (text.length > BASE58_LENGTH_MAX) return null;
  try {
    return base58btc.baseDecode(text);
  } catch {
    return null;
  }
}
