import { expect, test } from "bun:test";
import { TYPED_RESPONSE, UNPACKING_FETCH } from "./web-globals.ts";

test("an answer keeps the type of its body when a middleware wraps it", () => {
  const answer = new TYPED_RESPONSE(new Blob(["x"], { type: "image/png" }));
  expect(new TYPED_RESPONSE(answer.body, answer).headers.get("content-type")).toBe("image/png");
});

test("a fetched answer only says that it is packed while it is", async () => {
  await using server = Bun.serve({
    ...{ hostname: "127.0.0.1", port: 0 },
    fetch: () => new Response(Bun.gzipSync("moss"), { headers: { "content-encoding": "gzip" } }),
  });
  const answer = await UNPACKING_FETCH(server.url);
  expect([answer.headers.get("content-encoding"), await answer.text()]).toEqual([null, "moss"]);
  const packed = await UNPACKING_FETCH(server.url, { decompress: false });
  expect(packed.headers.get("content-encoding")).toBe("gzip");
});
