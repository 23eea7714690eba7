import { afterEach, beforeEach, describe, expect, test } from "bun:test";
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import fc from "fast-check";
import { MetadataDirectory } from "../../../src/adapters/release/metadata-directory.ts";
import { StoreOrigin } from "../../../src/adapters/release/origin.ts";
import { TufClient } from "../../../src/adapters/release/tuf-client.ts";
import { fromUtf8, utf8 } from "../../../src/base/index.ts";
import { type JsonObject, metadataPath, tufReasonOf } from "../../../src/domain/update/index.ts";
import { makeKey, NOW_MS, ROLES, type RoleName, TestRepository } from "./test-repository.ts";

const DAY_MS = 86_400_000;
let directory: string;
let repository: TestRepository;

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "tuf-"));
  repository = TestRepository.withRelease();
});
afterEach(() => rmSync(directory, { recursive: true }));

function client(trustedRoot = repository.firstRoot): TufClient {
  return new TufClient({ metadata: new MetadataDirectory(directory), trustedRoot });
}

/** Returns "ok", the reason of the refusal, or any other error. */
async function refresh(nowMs = NOW_MS): Promise<string> {
  try {
    await client().refresh(repository.origin, nowMs);
    return "ok";
  } catch (error) {
    return tufReasonOf(error) ?? `unexpected: ${String(error)}`;
  }
}

/** Returns the versions of the metadata on disk, which the client trusts. */
function trusted(): Record<string, number> {
  const metadata = new MetadataDirectory(directory);
  const entries = ROLES.flatMap((role) => {
    const bytes = metadata.read(role);
    return bytes === null ? [] : [[role, JSON.parse(fromUtf8(bytes)).signed.version]];
  });
  return Object.fromEntries(entries);
}

/** The present content of a role with changes, and with the next version. */
function forged(role: RoleName, changes: JsonObject = {}): JsonObject {
  repository.versions[role]++;
  return { ...repository.content(role), ...changes };
}

test("a trusted root that is malformed, or not signed by itself, is refused at once", () => {
  const unsigned = repository.sign("root", repository.content("root"), []);
  for (const [root, reason] of [
    [utf8("{}"), "malformed"],
    [repository.served("timestamp"), "malformed"],
    [unsigned, "signatures"],
  ] as const) {
    let error: unknown;
    try {
      client(root);
    } catch (thrown) {
      error = thrown;
    }
    expect(tufReasonOf(error)).toBe(reason);
  }
});

test("signed metadata is trusted, and only fetched once", async () => {
  expect(await refresh()).toBe("ok");
  const asked: string[] = [];
  const origin = new StoreOrigin(async (path) => {
    asked.push(path);
    return repository.files.get(path) ?? null;
  });
  const again = await client().refresh(origin, NOW_MS);
  expect(asked).toEqual(["metadata/2.root.json", "metadata/timestamp.json"]);
  expect((await again.find("channels/stable.json"))?.length).toBeGreaterThan(0);
});

describe("old metadata is refused", () => {
  test("a timestamp that was replaced", async () => {
    const old = repository.served("timestamp");
    repository.publish("timestamp");
    expect(await refresh()).toBe("ok");
    repository.serve("timestamp", old);
    expect(await refresh()).toBe("rollback");
    expect(trusted()["timestamp"]).toBe(2);
  });

  test("a snapshot under a new timestamp", async () => {
    repository.publish("snapshot", "timestamp");
    expect(await refresh()).toBe("ok");
    repository.versions.snapshot = 1;
    repository.publish("timestamp");
    expect(await refresh()).toBe("rollback");
    expect(trusted()).toMatchObject({ timestamp: 2, snapshot: 2 });
  });

  test("targets under a new snapshot", async () => {
    repository.publish("targets", "snapshot", "timestamp");
    expect(await refresh()).toBe("ok");
    repository.versions.targets = 1;
    repository.publish("snapshot", "timestamp");
    expect(await refresh()).toBe("rollback");
    expect(trusted()).toMatchObject({ snapshot: 2, targets: 2 });
  });

  test("targets that are missing in the new snapshot", async () => {
    expect(await refresh()).toBe("ok");
    repository.serve("snapshot", repository.sign("snapshot", forged("snapshot", { meta: {} })));
    repository.publish("timestamp");
    expect(await refresh()).toBe("rollback");
  });

  test("an old root under the name of the next one", async () => {
    repository.files.set(metadataPath("root", 2), repository.firstRoot);
    expect(await refresh()).toBe("version");
    expect(trusted()).toEqual({ root: 1 });
  });
});

describe("mixed metadata is refused", () => {
  test("a snapshot of another time under the name in the timestamp", async () => {
    const old = repository.served("snapshot");
    repository.publish("targets", "snapshot", "timestamp");
    repository.serve("snapshot", old);
    expect(await refresh()).toBe("hash");
  });

  test("targets of another time, even if the snapshot names no hash", async () => {
    const old = repository.served("targets");
    repository.publish("targets");
    repository.serve("targets", old);
    const meta = { "targets.json": { version: 2 } };
    repository.serve("snapshot", repository.sign("snapshot", forged("snapshot", { meta })));
    repository.publish("timestamp");
    expect(await refresh()).toBe("version");
  });

  test("a snapshot of another time, even if the timestamp names no hash", async () => {
    const old = repository.served("snapshot");
    repository.publish("snapshot");
    repository.serve("snapshot", old);
    const meta = { "snapshot.json": { version: 2 } };
    repository.serve("timestamp", repository.sign("timestamp", forged("timestamp", { meta })));
    expect(await refresh()).toBe("version");
  });

  test("other targets with the same version, even with valid signatures", async () => {
    const other = { ...repository.content("targets"), targets: {} };
    repository.serve("targets", repository.sign("targets", other));
    expect(await refresh()).toBe("size");
  });

  test("metadata of one role instead of another", async () => {
    const snapshot = repository.content("snapshot");
    repository.serve("timestamp", repository.sign("timestamp", snapshot));
    expect(await refresh()).toBe("malformed");
  });

  test("a mirror that does not serve what its timestamp names", async () => {
    repository.publish("snapshot", "timestamp");
    repository.files.delete(metadataPath("snapshot", 2));
    expect(await refresh()).toBe("missing");
  });
});

describe("expired metadata is refused", () => {
  test.each([...ROLES])("%s", async (role) => {
    expect(await refresh()).toBe("ok");
    repository.expires[role] = NOW_MS - 1_000;
    repository.publish(...ROLES);
    expect(await refresh()).toBe("expired");
  });

  test("a mirror that always serves metadata of the same past moment", async () => {
    expect(await refresh()).toBe("ok");
    expect(await refresh(NOW_MS + 8 * DAY_MS)).toBe("expired");
  });

  test("an expired root can still lead to the next one", async () => {
    repository.expires.root = NOW_MS - DAY_MS;
    repository.publish("root");
    expect(await refresh()).toBe("expired");
    repository.expires.root = NOW_MS + DAY_MS;
    repository.publish("root");
    expect(await refresh()).toBe("ok");
    expect(trusted()["root"]).toBe(3);
  });
});

describe("wrong keys are refused", () => {
  test.each([...ROLES])("%s signed by strangers, with the ids of its real keys", async (role) => {
    const strangers = repository.keys[role].map(({ id }) => ({ ...makeKey(), id }));
    repository.serve(role, repository.sign(role, forged(role), strangers));
    const rest = ROLES.slice(ROLES.indexOf(role) + 1);
    repository.publish(...rest.filter((name) => name !== "targets"));
    expect(await refresh()).toBe("signatures");
  });

  test("one stolen key for targets does not count twice, whatever ids it gets", async () => {
    const thief = repository.keys.targets[0]!;
    const copies = [thief, { ...thief, id: repository.keys.targets[1]!.id }];
    const evil = forged("targets", { targets: {} });
    for (const keys of [[thief], copies]) {
      repository.serve("targets", repository.sign("targets", evil, keys));
      repository.publish("snapshot", "timestamp");
      expect(await refresh()).toBe("signatures");
    }
  });

  test("one key with two ids counts once", async () => {
    const thief = repository.keys.targets[0]!;
    repository.keys.targets = [thief, { ...thief, id: "a".repeat(64) }];
    repository.publish(...ROLES);
    expect(await refresh()).toBe("signatures");
  });

  test("one stolen root key cannot introduce other keys", async () => {
    const thief = repository.keys.root[0]!;
    repository.keys.root = [thief];
    repository.thresholds.root = 1;
    repository.publish("root");
    expect(await refresh()).toBe("signatures");
    expect(trusted()).toEqual({ root: 1 });
  });

  test("a repeated signature is refused", async () => {
    const key = repository.keys.timestamp[0]!;
    const twice = repository.sign("timestamp", repository.content("timestamp"), [key, key]);
    repository.serve("timestamp", twice);
    expect(await refresh()).toBe("malformed");
  });
});

describe("a root with signatures of old and new keys can change the keys", () => {
  test("new root keys replace the old ones step by step", async () => {
    const old = [...repository.keys.root];
    repository.keys.root = [makeKey(), makeKey(), makeKey()];
    repository.versions.root++;
    const content = repository.content("root");
    repository.serve("root", repository.sign("root", content, repository.keys.root));
    expect(await refresh()).toBe("signatures");
    repository.serve("root", repository.sign("root", content, old));
    expect(await refresh()).toBe("signatures");
    const both = [...old.slice(0, 2), ...repository.keys.root];
    repository.serve("root", repository.sign("root", content, both));
    expect(await refresh()).toBe("ok");
    repository.publish("root");
    expect(await refresh()).toBe("ok");
    expect(trusted()["root"]).toBe(3);
  });

  test("too high versions that a thief has signed are forgotten together with his key", async () => {
    repository.versions.timestamp =
      repository.versions.snapshot =
      repository.versions.targets =
        900;
    repository.publish("targets", "snapshot", "timestamp");
    expect(await refresh()).toBe("ok");
    expect(trusted()["timestamp"]).toBe(901);
    repository.versions.timestamp = repository.versions.snapshot = repository.versions.targets = 1;
    repository.publish("targets", "snapshot", "timestamp");
    expect(await refresh()).toBe("rollback");
    for (const role of ["timestamp", "snapshot"] as const) repository.keys[role] = [makeKey()];
    repository.publish(...ROLES);
    expect(await refresh()).toBe("ok");
    expect(trusted()).toEqual({ root: 2, timestamp: 3, snapshot: 3, targets: 3 });
  });

  test("they are also forgotten if a key is added and the old one is kept", async () => {
    repository.versions.timestamp = 900;
    repository.publish("timestamp");
    expect(await refresh()).toBe("ok");
    repository.versions.timestamp = 1;
    repository.keys.timestamp.push(makeKey());
    repository.publish("root", "timestamp");
    expect(await refresh()).toBe("ok");
    expect(trusted()).toMatchObject({ root: 2, timestamp: 2 });
  });
});

describe("metadata on this node's disk", () => {
  test("is fetched again if it is damaged", async () => {
    expect(await refresh()).toBe("ok");
    for (const name of readdirSync(directory).filter((file) => file.endsWith(".json"))) {
      writeFileSync(join(directory, name), "{");
    }
    expect(await refresh()).toBe("ok");
    expect(trusted()).toEqual({ root: 1, timestamp: 1, snapshot: 1, targets: 1 });
  });

  test("is forgotten if the root of another publisher is configured", async () => {
    repository.publish("timestamp");
    expect(await refresh()).toBe("ok");
    repository = TestRepository.withRelease("0.3.0");
    expect(await refresh()).toBe("ok");
    expect(trusted()["timestamp"]).toBe(1);
  });
});

test("no changed byte can make the client trust other targets", async () => {
  const genuine = await client().refresh(repository.origin, NOW_MS);
  const wanted = await genuine.find("0.2.0/mycelium-linux-x64");
  const files = repository.snapshotOfFiles();
  const role = fc.constantFrom<RoleName>("targets", "snapshot", "timestamp");
  await fc.assert(
    fc.asyncProperty(role, fc.nat(), fc.integer({ min: 1, max: 255 }), async (name, at, flip) => {
      rmSync(directory, { recursive: true });
      repository.serveAgain(files);
      const changed = repository.served(name).slice();
      changed[at % changed.length]! ^= flip;
      repository.serve(name, changed);
      try {
        const found = await client().refresh(repository.origin, NOW_MS);
        // The byte was white space between signed parts, or in a signature that was not needed.
        expect(await found.find("0.2.0/mycelium-linux-x64")).toEqual(wanted);
      } catch (error) {
        expect(tufReasonOf(error)).toBeDefined();
      }
    }),
    { numRuns: 60 },
  );
});

test("random documents are refused as malformed, and never crash the client", async () => {
  const deep = `{"signed":${"[".repeat(5_000)}${"]".repeat(5_000)},"signatures":[]}`;
  const content = repository.content("timestamp");
  const wrong = [
    "",
    "null",
    "[]",
    deep,
    "\u0000",
    JSON.stringify({ signatures: [], signed: { ...content, version: 1.5 } }),
    JSON.stringify({ signatures: [], signed: { ...content, spec_version: "2.0" } }),
    JSON.stringify({ signatures: [], signed: { ...content, expires: "tomorrow" } }),
    JSON.stringify({ signatures: [], signed: { ...content, meta: [] } }),
    JSON.stringify({ signatures: {}, signed: content }),
  ];
  for (const text of wrong) {
    repository.serve("timestamp", utf8(text));
    expect(await refresh()).toBe("malformed");
  }
  repository.serve("timestamp", Uint8Array.of(0xff, 0xfe));
  expect(await refresh()).toBe("malformed");
});
