import { expect, test } from "bun:test";
import { asNodeId } from "../../base/index.ts";
import { Acts, type NewAct } from "./acts.ts";

const MEMBER = asNodeId("a");

const act = { body: {}, by: "token 1", address: "", refusal: "" };

function openActs(files = new Map<string, Uint8Array>()): Acts {
  return new Acts({
    clock: { wallMs: () => 1 },
    directory: { read: (name: string) => files.get(name) ?? null, write: files.set.bind(files) },
    logger: { info: () => {} },
    grant: { member: MEMBER },
  } as unknown as ConstructorParameters<typeof Acts>[0]);
}

test("what the managers have not read yet is still there after a restart", async () => {
  const files = new Map<string, Uint8Array>();
  const before = openActs(files);
  before.note({ ...act, request: "POST /v1/tokens", words: {} });
  before.stop();
  const ask = openActs(files).requests["GET /v1/nodes/{node}/acts/{after}"];
  expect(await ask?.({ node: MEMBER, after: "0" })).toMatchObject({ acts: [{ by: "token 1" }] });
});

test("whoever has done something cannot hide it behind many refused requests", async () => {
  const acts = openActs();
  const note = (one: Pick<NewAct, "request" | "words"> & { refusal?: string }) =>
    acts.note({ ...act, ...one });
  note({ request: "POST /v1/tokens", words: {} });
  for (let i = 0; i < 1_000; i++) {
    note({ request: "DELETE /v1/tokens/{id}", words: { id: "x" }, refusal: "it is no token's id" });
  }
  const ask = acts.requests["GET /v1/nodes/{node}/acts/{after}"];
  const answer = await ask?.({ node: MEMBER, after: "0" });
  expect(answer?.acts.filter(({ refusal }) => refusal === "")).toHaveLength(1);
});
