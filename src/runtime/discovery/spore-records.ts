/**
 * Creates this node's own signed record, checks those of others, and encodes lists of them. Valid records go into the
 * latent map.
 */

import type { NodeId } from "../../base/index.ts";
import { type Network, type NodeKey, owned, timeShape } from "../../domain/identity/index.ts";
import {
  checkEntry,
  encodeSignedRecord,
  type LatentMap,
  type NodeRecord,
  SIGNED_RECORD_BYTES_MAX,
  type SignedRecord,
  signRecord,
} from "../../domain/spore/index.ts";
import {
  decodeCbor,
  encodeCbor,
  list,
  malformed,
  object,
  type TypeOf,
} from "../../domain/wire/index.ts";
import type { Host } from "../../ports/index.ts";
import type { MemberView } from "./peer-book.ts";

/** This node's addresses. The record adds a number and the time. */
export type OwnPlace = Pick<NodeRecord, "addresses" | "multiaddrs">;

/** Size limit in bytes for a list of records, as in the cache file, a seed, or an answer to a peer. */
export const BUNDLE_BYTES_MAX = 8 << 20;
const RECORDS_MAX = 10_000;
const HEAD_BYTES = 1_024;
const RECORD_HEAD_BYTES = 32;

/** An encoded signed record, and when its node was last heard of. */
const heardShape = object({ record: owned(SIGNED_RECORD_BYTES_MAX), seenAtMs: timeShape });
export type HeardRecord = TypeOf<typeof heardShape>;
const bundleShape = object({ records: list(heardShape, RECORDS_MAX) });

/** Encodes as many records as fit into `sizeBytesMax`, the most recently seen first. */
export function encodeBundle(heard: readonly HeardRecord[], sizeBytesMax: number): Uint8Array {
  const recent = [...heard].sort((a, b) => b.seenAtMs - a.seenAtMs).slice(0, RECORDS_MAX);
  const records: HeardRecord[] = [];
  let sizeBytes = HEAD_BYTES;
  for (const { record, seenAtMs } of recent) {
    sizeBytes += record.length + RECORD_HEAD_BYTES;
    if (sizeBytes > sizeBytesMax) break;
    records.push({ record, seenAtMs });
  }
  return encodeCbor({ records });
}

/** Throws MALFORMED. */
export function decodeBundle(encoded: Uint8Array): readonly HeardRecord[] {
  if (encoded.length > BUNDLE_BYTES_MAX) throw malformed("spores", "a shorter bundle", encoded);
  return bundleShape(decodeCbor(encoded), "spores").records;
}

interface Options extends Host {
  readonly network: Network;
  readonly key: NodeKey;
  /** This node's encoded grant chain. */
  readonly grant: Uint8Array;
  readonly members: MemberView;
}

/**
 * `news`: the record has a new node or new addresses. `known`: it has neither. `refused`: it is forged, from another
 * network, or from a node that is not a member.
 */
export type Taken = "news" | "known" | "refused";

export class SporeRecords {
  readonly #options: Options;
  readonly #latent: LatentMap;
  /** Number of this node's latest record, including older ones that others still have. */
  #sequence = 0;
  #ownPlace = "";

  constructor(options: Options, latent: LatentMap) {
    this.#options = options;
    this.#latent = latent;
  }

  /** Whether this node's addresses differ from those it signed last. */
  hasMoved(place: OwnPlace): boolean {
    return JSON.stringify(place) !== this.#ownPlace;
  }

  /** Signs a record with this node's addresses and a higher number than all before, even if the cache was lost. */
  signOwn(place: OwnPlace): SignedRecord {
    const { clock, grant, key, network } = this.#options;
    const nowMs = clock.wallMs();
    this.#sequence = Math.max(this.#sequence + 1, nowMs);
    this.#ownPlace = JSON.stringify(place);
    const head = { networkId: network.id, node: key.nodeId };
    const signed = signRecord(
      key,
      { ...head, ...place, sequence: this.#sequence, issuedAtMs: nowMs },
      grant,
    );
    this.#latent.merge(signed, nowMs);
    return signed;
  }

  /** Checks and stores a record. `source` is null for this node's disk and for seeds. */
  take({ record, seenAtMs }: HeardRecord, source: NodeId | null): Taken {
    const { clock, logger, members, metrics, network } = this.#options;
    const nowMs = clock.wallMs();
    const verdict = checkEntry(record, {
      network,
      nowMs,
      isOutsider: members.isOutsider,
      held: (node) => this.#latent.get(node)?.signed ?? null,
      sourceIsTrusted: source === null || !members.isOutsider(source),
    });
    if (verdict.ok) return this.#merge(verdict.entry, Math.min(seenAtMs, nowMs));
    const { check, reason } = verdict;
    if (check === null) {
      if (source !== null) this.#latent.seen(source, Math.min(seenAtMs, nowMs));
      return "known";
    }
    metrics.count("mycelium_spores_refused_total", 1, { check });
    logger.debug("spore refused", { source, check, reason });
    return "refused";
  }

  /** Takes several records. Returns `news` if any was new, `refused` if all were refused. */
  takeAll(records: readonly HeardRecord[], source: NodeId | null): Taken {
    const taken = new Set(records.map((one) => this.take(one, source)));
    if (taken.has("news")) return "news";
    return taken.has("known") || taken.size === 0 ? "known" : "refused";
  }

  /** All known records, for the cache, the seeds and linked peers. */
  all(): readonly HeardRecord[] {
    return this.#latent.entries().map(({ signed, seenAtMs }) => {
      return { record: encodeSignedRecord(signed), seenAtMs };
    });
  }

  #merge(signed: SignedRecord, seenAtMs: number): Taken {
    const { addresses, multiaddrs, node, sequence } = signed.record;
    // An old record of this node, from before its cache was lost. The next one gets a higher number.
    if (node === this.#options.key.nodeId) {
      this.#sequence = Math.max(this.#sequence, sequence);
      return "known";
    }
    const held = this.#latent.get(node)?.signed.record;
    const isNew = this.#latent.merge(signed, seenAtMs);
    const isSamePlace =
      held?.addresses.join() === addresses.join() && held.multiaddrs.join() === multiaddrs.join();
    return isNew && !isSamePlace ? "news" : "known";
  }
}
