/** The API on PORT: what a viewer, an operator and a stranger may do there, and how a token ends. */

import { afterAll, expect, test } from "bun:test";
import { utf8 } from "../../../src/base/index.ts";
import { REQUESTS, type RequestRow } from "../../../src/domain/api/index.ts";
import type { ClusterNode } from "../../cluster/cluster-node.ts";
import { until } from "../../until.ts";
import { Lab } from "./lab.ts";

const lab = new Lab("api-tokens");
const { nodes } = await lab.cluster(3);
const [first, second, third] = nodes as [ClusterNode, ClusterNode, ClusterNode];
afterAll(() => lab.close());

const create = (node: ClusterNode, role: string, ...more: string[]) =>
  node.command("token", "create", "--api", role, ...more);

function ask(
  { target: { host, port } }: ClusterNode,
  name: string,
  token: string | null,
  init: RequestInit = {},
): Promise<Response> {
  const [method = "", path = ""] = name.split(" ");
  const headers = { ...(token !== null && { authorization: `Bearer ${token}` }), ...init.headers };
  const url = `http://${host}:${port}${path.replace(/\{\w+\}/g, "0f3a")}`;
  return fetch(url, { method, ...init, headers });
}

/** A request that does nothing if it is admitted, because its body is refused. */
const WRONG = { body: "no JSON" };
const rows = Object.entries<RequestRow>(REQUESTS);

test("a stranger learns nothing, and each token allows what its role says", async () => {
  const viewer = await create(first, "viewer");
  const operator = await create(first, "operator");
  const tokens = { viewer, operator, sql: await first.command("token", "create", "--sql", "rw") };
  for (const [name, { body, may }] of rows.filter(([, row]) => row.may !== "anyone")) {
    const init = body === undefined ? {} : WRONG;
    const stranger = await ask(second, name, null, init);
    expect({ name, status: stranger.status }).toEqual({ name, status: 401 });
    expect(await stranger.json()).toMatchObject({ error: { code: "UNAUTHORIZED" } });
    const mayNot = [
      ...["sql" as const],
      ...(may === "viewer" ? [] : (["viewer"] as const)),
      ...(may === "owner" ? (["operator"] as const) : []),
    ];
    for (const role of mayNot) {
      const { status } = await ask(second, name, tokens[role], init);
      expect({ name, role, status }).toEqual({ name, role, status: 403 });
    }
  }
  const reads = rows.filter(([name, { may }]) => may === "viewer" && !name.includes("{"));
  for (const [name] of reads) {
    const { status } = await ask(second, name, viewer);
    expect({ name, status }).toEqual({ name, status: 200 });
  }
  const made = await ask(second, "POST /v1/tokens", operator, { body: "{}" });
  expect(await made.json()).toMatchObject({ role: "validator" });
});

test("a node does not act for operators whose token is from one that it need not trust", async () => {
  const token = await create(second, "operator");
  const invite = (node: ClusterNode) => ask(node, "POST /v1/tokens", token, { body: "{}" });
  expect((await invite(second)).status).toBe(200);
  // Otherwise the second could have the first invite voters, and get the votes of both to remove a node.
  for (const node of [first, third]) {
    const answer = await invite(node);
    expect(answer.status).toBe(403);
    expect(await answer.text()).toContain("for which this node does not act");
    expect((await ask(node, "GET /v1/status", token)).status).toBe(200);
  }
});

test("a viewer reads the tables, and an operator writes them", async () => {
  const viewer = lab.sql(await create(first, "viewer"));
  const operator = lab.sql(await create(first, "operator"));
  expect(await operator(second, "CREATE TABLE notes (x)")).toMatchObject({ kind: "ok" });
  expect(await viewer(second, "SELECT * FROM notes")).toMatchObject({ kind: "ok" });
  expect(await viewer(second, "DELETE FROM notes")).toMatchObject({ code: "SQLITE_READONLY" });
});

test("only operators open the managers' database, where addresses for alerts have passwords", async () => {
  const headers = { "mycelium-shard": "service_mycelium" };
  const requests = [{ type: "execute", stmt: { sql: "SELECT count(*) FROM history" } }];
  const init = { headers, body: JSON.stringify({ requests }) };
  const operator = await create(first, "operator");
  const sql = await first.command("token", "create", "--sql", "rw");
  const asks = (token: string) => ask(first, "POST /v3/pipeline", token, init);
  // They start half a minute after their node.
  await until("the managers", async () => (await asks(operator)).status === 200, 60_000);
  expect((await asks(sql)).status).toBe(403);
  expect((await asks(await create(first, "viewer"))).status).toBe(403);
}, 90_000);

test("only operators see the values of services' settings, which can be passwords", async () => {
  const path = `${lab.directory}/mail.ts`;
  await Bun.write(path, "export default { async run() {} };");
  await first.command("service", "deploy", path, "--set", "PASSWORD=moss");
  const seenBy = async (role: string) =>
    (await ask(first, "GET /v1/services", await create(first, role))).text();
  expect(await seenBy("operator")).toContain(`"PASSWORD":"moss"`);
  expect(await seenBy("viewer")).toContain(`"PASSWORD":"(secret)"`);
});

test("only operators open the database of a service, where its secrets belong", async () => {
  const body = JSON.stringify({ name: "service_shop", tables: [] });
  await ask(first, "POST /v1/shards", await create(first, "operator"), { body });
  const requests = [{ type: "execute", stmt: { sql: "SELECT * FROM sqlite_schema" } }];
  const init = {
    headers: { "mycelium-shard": "service_shop" },
    body: JSON.stringify({ requests }),
  };
  const statusFor = async (token: string) =>
    (await ask(first, "POST /v3/pipeline", token, init)).status;
  expect(await statusFor(await create(first, "operator"))).toBe(200);
  expect(await statusFor(await create(first, "viewer"))).toBe(403);
  expect(await statusFor(await first.command("token", "create", "--sql", "rw"))).toBe(403);
});

test("one client cannot have all the room for long answers", async () => {
  const [one = "", other = ""] = [await create(first, "operator"), await create(first, "operator")];
  const copy = (token: string) => ask(first, "GET /v1/copies/main", token);
  const copies = await Promise.all(Array.from({ length: 40 }, () => copy(one)));
  expect(copies.filter(({ status }) => status === 429).length).toBeGreaterThan(0);
  const { status } = await copy(other);
  expect(status).toBe(200);
  await Promise.all(copies.map((answer) => answer.body?.cancel()));
}, 60_000);

test("web pages of others cannot use the API: browsers get no permission, and there are no cookies", async () => {
  const origin = { origin: "https://evil.example", "access-control-request-method": "POST" };
  const asked = await ask(first, "OPTIONS /v1/tokens", null, { headers: origin });
  expect(asked.status).toBe(405);
  expect(asked.headers.get("access-control-allow-origin")).toBeNull();
  const token = await create(first, "viewer");
  const { headers } = await ask(first, "GET /v1/status", token, { headers: origin });
  expect(headers.get("access-control-allow-origin")).toBeNull();
  expect(headers.get("set-cookie")).toBeNull();
  const { status } = await ask(first, `GET /v1/status?token=${token}`, null);
  expect(status).toBe(401);
});

test("no token outlives the operator's token with which it was made", async () => {
  const own = JSON.parse(await create(first, "operator", "--ttl", "30m", "--json"));
  const make = (name: string, body: object) =>
    ask(second, name, own.token, { body: JSON.stringify(body) });
  for (const ttlMs of [null, 3_600_000]) {
    const answer = await make("POST /v1/sql-tokens", { mode: "operator", ttlMs });
    expect(await answer.text()).toContain("it would outlive yours");
  }
  expect((await make("POST /v1/tokens", { ttlMs: 3_600_000 })).status).toBe(403);
  const made = async (name: string, body: object) =>
    (await (await make(name, body)).json()) as { id: string; token: string; expiresAtMs: number };
  const viewer = await made("POST /v1/sql-tokens", { mode: "viewer" });
  const invitation = await made("POST /v1/tokens", {});
  // Tokens contain whole seconds.
  const endMs = Math.ceil(own.expiresAtMs / 1_000) * 1_000;
  expect([viewer.expiresAtMs, invitation.expiresAtMs]).toEqual([endMs, endMs]);
  expect((await ask(first, "GET /v1/status", viewer.token)).status).toBe(200);
  await first.command("token", "revoke", own.id);
  expect((await ask(first, "GET /v1/status", viewer.token)).status).toBe(401);
  expect(await first.command("token", "list")).not.toContain(invitation.id);
});

test("a request that was begun before the revocation of its token cannot be finished after it", async () => {
  const { id, token } = JSON.parse(await create(first, "operator", "--json"));
  const held = ["POST /v1/sql-tokens", "POST /v1/uploads"].map((name) => {
    const { readable: body, writable } = new TransformStream<Uint8Array>();
    const writer = writable.getWriter();
    return { writer, begun: writer.write(utf8("{")), answer: ask(first, name, token, { body }) };
  });
  await Promise.all(held.map(({ begun }) => begun));
  await first.command("token", "revoke", id);
  for (const { answer, writer } of held) {
    await writer.write(utf8(`"mode":"operator"}`));
    await writer.close();
    expect((await answer).status).toBe(401);
  }
});

test("a token can be revoked by its own text, because a leaked one comes without its id", async () => {
  for (const kind of [[], ["--sql", "ro"]]) {
    const { id, token } = JSON.parse(await first.command("token", "create", ...kind, "--json"));
    expect(await first.command("token", "revoke", token)).toContain(`Revoked ${id}`);
    const cut = first.command("token", "revoke", token.slice(0, 70));
    expect(await cut.then(String, String)).toContain("neither a whole token nor");
  }
});

test("a token that was revoked, has expired, or is of a removed node ends on every node, with the answers it has open", async () => {
  const path = `${lab.directory}/talks.ts`;
  await Bun.write(
    path,
    `export default { async run() { for (;;) { console.log("tick"); await new Promise((next) => setTimeout(next, 200)); } } };`,
  );
  await first.command("service", "deploy", path);
  const token = await create(first, "viewer", "--json");
  const { id, token: secret } = JSON.parse(token);
  const lines = await ask(second, "GET /v1/services/talks/lines/follow", secret);
  expect(lines.status).toBe(200);
  const ended = lines.text().then(
    () => "ended",
    () => "ended",
  );
  expect(await first.command("token", "list")).toMatch(new RegExp(`${id} +api +viewer +valid`));
  await first.command("token", "revoke", id);
  const refused = (node: ClusterNode, token: string) =>
    until(
      "its refusal",
      async () => (await ask(node, "GET /v1/status", token)).status === 401 || null,
    );
  for (const node of nodes) await refused(node, secret);
  expect(await Promise.race([ended, Bun.sleep(10_000)])).toBe("ended");

  // Also by a node that has just started and reaches nobody.
  await Promise.all(nodes.map((node) => node.kill("SIGTERM")));
  second.start();
  const first401 = await until("an answer", () => ask(second, "GET /v1/status", secret));
  expect(first401.status).toBe(401);
  for (const node of [first, third]) node.start();
  await until("a leader", () => first.command("sql", "SELECT 1"));

  const short = await create(first, "operator", "--ttl", "2s");
  expect((await ask(second, "GET /v1/status", short)).status).toBe(200);
  await refused(second, short);

  const own = await create(third, "operator", "--ttl", "never");
  expect((await ask(second, "GET /v1/status", own)).status).toBe(200);
  await third.status();
  await first.command("node", "remove", third.id);
  await refused(first, own);
  await refused(second, own);
}, 60_000);
