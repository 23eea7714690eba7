import { expect, test } from "bun:test";
import { senderOf } from "../gateway/index.ts";
import { type EnvironmentParts, ServiceEnvironment } from "./service-environment.ts";

test("all SQL of a service counts as that of one client, whatever tokens it makes up", async () => {
  const handle = async ({ headers }: Request) =>
    new Response(senderOf(headers.get("authorization")));
  const environment = new ServiceEnvironment({
    sqlOf: () => ({ handle }),
    system: { state: () => ({ shards: new Map([["service_shop", {}]]) }) },
  } as unknown as EnvironmentParts);
  for (const token of ["one.x", "other.x"]) {
    const headers = { authorization: `Bearer ${token}` };
    const request = new Request("http://node/v3/pipeline", { headers });
    const answer = await environment.answer("shop", request, {
      all: () => [],
      tell: async () => {},
    });
    expect(await answer.text()).toBe("service_shop");
  }
});
