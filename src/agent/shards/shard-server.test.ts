import { expect, test } from "bun:test";
import { asGroupId, asNodeId } from "../../base/index.ts";
import { encodeProgram, encodeProgramResult, plainProgram } from "../../domain/sql/index.ts";
import { encodeCbor } from "../../domain/wire/index.ts";
import type { SqlService } from "../../ports/index.ts";
import { begunCodec } from "./remote-shard.ts";
import { ShardServer } from "./shard-server.ts";

const EVENTS = asGroupId("events.1");
const MINER = asNodeId("miner");

test("a miner that makes up clients shares as one, so that it leaves room for others", async () => {
  const senders: (string | undefined)[] = [];
  const service: Partial<SqlService> = {
    appliedIndex: () => 1 as ReturnType<SqlService["appliedIndex"]>,
    begin: async (...[, , , sender]) => {
      senders.push(sender);
      return { step: async () => ({ steps: [], autocommit: true }), close: async () => {} };
    },
    read: async (_program, { sender }) => {
      senders.push(sender);
      return { steps: [], autocommit: true };
    },
  };
  const parts = {
    config: { readTimeoutMs: 30_000 },
    rights: { isValidator: (node: string) => node !== MINER },
    secretBytes: (size: number) => new Uint8Array(size),
    store: { shard: () => ({ shard: { service } }) },
  };
  const server = new ShardServer(parts as unknown as ConstructorParameters<typeof ShardServer>[0]);
  const program = encodeProgram(plainProgram());
  for (const from of [MINER, asNodeId("validator")]) {
    for (const sender of ["one", "two"]) {
      const asked = { role: "read", level: "strong", maxStaleMs: 0, sender };
      await server.answers.sql(from, encodeCbor({ ...asked, mode: "read" }), `sql/${EVENTS}/begin`);
      const read = encodeCbor({ ...asked, program, deadlineMs: 1_000 });
      await server.answers.sql(from, read, `sql/${EVENTS}/read`);
    }
  }
  expect(senders).toEqual([MINER, MINER, MINER, MINER, "one", "one", "two", "two"]);
});

test("another node's reads take no longer than those of clients here, and end with its link", async () => {
  const asked: { deadlineMs: number; client?: { signal: AbortSignal } | undefined }[] = [];
  const note = async (_: unknown, options: (typeof asked)[number]) => {
    asked.push(options);
    return { steps: [], autocommit: false };
  };
  const service = {
    appliedIndex: () => 1,
    begin: async () => ({
      step: (program: unknown, deadlineMs: number) => note(program, { deadlineMs }),
      close: async () => {},
    }),
    read: note,
  };
  const parts = {
    config: { readTimeoutMs: 500, writeTimeoutMs: 90 },
    rights: { isValidator: () => true },
    secretBytes: (size: number) => new Uint8Array(size),
    store: { shard: () => ({ shard: { service } }) },
  };
  const server = new ShardServer(parts as unknown as ConstructorParameters<typeof ShardServer>[0]);
  const ask = (call: string, said: object) =>
    server.answers.sql(MINER, encodeCbor(said as never), `sql/${EVENTS}/${call}`);
  const fresh = { role: "read", level: "local", maxStaleMs: 0, sender: "" };
  const long = { program: encodeProgram(plainProgram()), deadlineMs: 600_000 };
  const read = () => ask("read", { ...fresh, ...long });
  await read();
  for (const mode of ["read", "write"]) {
    const { id } = begunCodec.decode(await ask("begin", { ...fresh, mode }));
    await ask("step", { ...long, id });
  }
  expect(asked.map(({ deadlineMs }) => deadlineMs)).toEqual([500, 500, 60 * 90]);
  server.linkDown(MINER);
  await read();
  expect([asked[0], asked[3]].map((one) => one?.client?.signal.aborted)).toEqual([true, false]);
});

test("a transaction that begins while its node's link goes down is ended at once", async () => {
  const begun = Promise.withResolvers<object>();
  let isClosed = false;
  const close = async () => {
    isClosed = true;
  };
  const service = { appliedIndex: () => 1, begin: () => begun.promise };
  const server = new ShardServer({
    ...{ config: {}, rights: { isValidator: () => true }, secretBytes: () => new Uint8Array(16) },
    store: { shard: () => ({ shard: { service } }) },
  } as unknown as ConstructorParameters<typeof ShardServer>[0]);
  const asked = { role: "read", level: "local", maxStaleMs: 0, sender: "", mode: "read" };
  const answer = server.answers.sql(MINER, encodeCbor(asked), `sql/${EVENTS}/begin`);
  server.linkDown(MINER);
  begun.resolve({ close });
  await expect(answer).rejects.toThrow("it has ended");
  expect(isClosed).toBe(true);
});

test("while a shard moves to a node, its leader answers what the node is asked", async () => {
  const passedOn: unknown[] = [];
  const result = encodeProgramResult({ steps: [], autocommit: true });
  const server = new ShardServer({
    ...{ config: { readTimeoutMs: 500 }, rights: { isValidator: () => true }, self: "here" },
    ...{ clock: { monotonicMs: () => 0 }, consensus: { groupStatus: () => ({ leader: "old" }) } },
    store: { shard: () => ({ shard: { service: { appliedIndex: () => 0 } } }) },
    transport: {
      request: async (to: string, method: string) => {
        passedOn.push([to, method]);
        return result;
      },
    },
  } as unknown as ConstructorParameters<typeof ShardServer>[0]);
  const program = encodeProgram(plainProgram());
  const asked = { role: "read", level: "strong", maxStaleMs: 0, sender: "", program };
  const read = encodeCbor({ ...asked, deadlineMs: 400 });
  expect(await server.answers.sql(MINER, read, `sql/${EVENTS}/read`)).toEqual(result);
  expect(passedOn).toEqual([["old", `sql/${EVENTS}/read`]]);
  // Nobody may take a copy of what is not there yet.
  await expect(server.answers.sql(MINER, encodeCbor({}), `sql/${EVENTS}/look`)).rejects.toThrow(
    "not hold",
  );
});
