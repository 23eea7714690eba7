/** A sample of everything that is sent between nodes or processes, or kept outside the state directories. */

import type { Sample } from "./sample.ts";
import { decisionSamples } from "./samples/decisions.ts";
import { fileSamples } from "./samples/files.ts";
import { identitySamples } from "./samples/identity.ts";
import { linkSamples } from "./samples/link.ts";
import { localApiSamples } from "./samples/local-api.ts";
import { membershipSamples } from "./samples/membership.ts";
import { serviceSamples } from "./samples/services.ts";
import { sporeSamples } from "./samples/spores.ts";
import { storeSamples } from "./samples/store.ts";
import { systemSamples } from "./samples/system.ts";
import { updateSamples } from "./samples/updates.ts";

export const SAMPLES: readonly Sample[] = [
  ...linkSamples,
  ...identitySamples,
  ...sporeSamples,
  ...membershipSamples,
  ...systemSamples,
  ...storeSamples,
  ...decisionSamples,
  ...updateSamples,
  ...fileSamples,
  ...serviceSamples,
  ...localApiSamples,
];

/** Files without samples, because no other release reads what they write. A name with "/" is a whole folder. */
export const WITHOUT_SAMPLE: ReadonlyMap<string, string> = new Map([
  ["adapters/log/", "read from the state directories"],
  ["adapters/services/", "between processes of one version"],
  ["adapters/sqlite/", "between threads of one process, or read from the state directories"],
  ["agent/assigned-settings.ts", "settings, which have a sample in the table of requests"],
  ["agent/clocks.ts", "one number"],
  ["agent/http/acts.ts", "acts, which have a sample in the table of requests, and one number"],
  [
    "agent/http/recent-log.ts",
    "lines, which have a sample in the table of requests, and one number",
  ],
  ["agent/members.ts", "lists that have their own samples"],
  ["agent/search.ts", "a list of node ids, and a text that is only compared"],
  ["agent/shards/shard-server.ts", "empty answers, and codecs that have their own samples"],
  ["domain/hrana/", "Hrana 3, which clients of libSQL define"],
  ["domain/identity/deterministic-cbor.ts", "the encoder itself"],
  ["domain/identity/keys.ts", "Ed25519; what is signed has its own samples"],
  ["domain/sql/pack-writer.ts", "the encoder itself"],
  ["domain/sql/rows.ts", "rows as they stand in results of programs, which have their own samples"],
  ["domain/system/program-proof.ts", "hashed and signed, never read; the proof is in the command"],
  ["domain/update/canonical-json.ts", "the encoder itself"],
  ["domain/update/rollout-proposal.ts", "hashed by each node for itself, never read"],
  ["domain/update/tuf-document.ts", "TUF 1.0; its own conformance suite reads it"],
  ["domain/wire/cbor.ts", "the encoder itself"],
  ["domain/wire/shape.ts", "the encoder itself"],
  ["runtime/system/rpc.ts", "numbers, hashes, and commands, which have their own samples"],
]);
