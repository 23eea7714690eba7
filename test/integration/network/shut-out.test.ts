/** Removed nodes must stay out: an attacker with stolen keys, and the real executable. */

import { afterAll, expect, setDefaultTimeout, test } from "bun:test";
import {
  decodeJoinToken,
  encodeJoinToken,
  nodeKeyFromSeed,
  signGrantStatement,
} from "../../../src/domain/identity/index.ts";
import { until } from "../../until.ts";
import { Lab, type Machine } from "./lab.ts";
import { Thief } from "./thief.ts";

setDefaultTimeout(120_000);

const lab = new Lab("shut-out");
const thieves: Thief[] = [];
const founder = await lab.network("home");
const [ben, cleo, dora] = [await joined("ben"), await joined("cleo"), await joined("dora")];
const miner = await joined("miner", "--role", "miner");
afterAll(async () => {
  for (const thief of thieves) await thief.close();
  await lab.close();
});

/** Codes with which a node refuses a removed member. */
const SHUT_OUT = new Set(["NOT_A_MEMBER", "FORBIDDEN"]);
/** Requests that any member may send, and whose answers a thief would want. */
const WANTED = ["members/list", "store/main/snapshot-open", "system/snapshot", "spore/records"];

async function joined(name: string, ...options: string[]): Promise<Machine> {
  const machine = await lab.machine(name);
  const token = await founder.command("token", "create", ...options);
  await machine.command("join", token, ...machine.portFlags);
  machine.start();
  await machine.untilHealthy(1);
  return machine;
}

async function started(thief: Thief): Promise<Thief> {
  thieves.push(thief);
  return thief.start();
}

async function refusedBy(thief: Thief, nodes: readonly Machine[]): Promise<void> {
  thief.dial(nodes);
  for (const node of nodes) {
    await until(`the refusal of ${node.state}`, () => SHUT_OUT.has(thief.link(node)));
  }
}

test("a removed node's key, tokens and invitations are worthless within 5 s", async () => {
  const token = await ben.command("token", "create", "--sql", "rw", "--ttl", "never");
  const invitation = await ben.command("token", "create");
  const ask = lab.sql(token);
  expect(await ask(cleo, "CREATE TABLE notes (text TEXT)")).toMatchObject({ kind: "ok" });
  const planted = await lab.machine("planted");
  const own = await ben.command("token", "create");
  await planted.command("join", own, "--node-name", "planted", ...planted.portFlags);
  const removal = await founder.run(["node", "remove", ben.id]);
  const removedAtMs = Date.now();
  expect(removal.error).toContain("These nodes joined with its tokens, and stay: planted");
  for (const node of [founder, cleo, dora, miner]) {
    const headers = { "Mycelium-Consistency": "local" };
    await until(`the end of its token on ${node.state}`, async () => {
      const told = await ask(node, "SELECT * FROM notes", { headers });
      return told.kind === "error" && told.code === "UNAUTHORIZED";
    });
  }
  expect(Date.now() - removedAtMs).toBeLessThan(5_000);
  await founder.command("node", "remove", "planted");
  await ben.kill();
  const others = [founder, cleo, dora, miner];
  await refusedBy(await started(Thief.of(ben)), others);
  await refusedBy(await started(Thief.of(ben).mint(41)), others);
  const late = await lab.machine("late");
  const { httpPort } = cleo.place;
  const invited = {
    ...decodeJoinToken(invitation, Date.now()),
    addresses: [`127.0.0.1:${httpPort}`],
  };
  const refused = await late.run(["join", encodeJoinToken(invited), ...late.portFlags]);
  expect(refused.error).toContain("is no longer a validator");
});

test("a removed node cannot join again with a token for several machines", async () => {
  const token = await founder.command("token", "create", "--uses", "3");
  const [guest, again] = [await lab.machine("guest"), await lab.machine("again")];
  await guest.command("join", token, ...guest.portFlags);
  guest.start();
  await guest.untilHealthy(1);
  expect(await founder.run(["node", "remove", guest.id])).toMatchObject({ status: 0 });
  await guest.kill();
  const refused = await again.run(["join", token, ...again.portFlags]);
  expect(refused.error).toContain("the network does not know this token");
});

test("a miner gets nothing of the database of a service, where its secrets belong", async () => {
  const path = `${lab.directory}/vault.js`;
  await Bun.write(path, `export default { run: (env) => env.sql.execute("CREATE TABLE t (x)") };`);
  await founder.command("service", "deploy", path);
  const read = ["sql", "--shard", "service_vault", "SELECT * FROM t"];
  await until("its table", async () => (await founder.run(read)).status === 0);
  const refusal = "through a miner; do this on a validator";
  expect((await miner.run(read)).error).toContain(refusal);
  const copy = await miner.run(["backup", `${path}.sqlite`, "--shard", "service_vault"]);
  expect(copy.error).toContain(refusal);
  expect(await miner.run(["backup", `${lab.directory}/`])).toMatchObject({
    status: 0,
    error: expect.stringContaining("Without service_vault"),
  });
  await founder.command("service", "remove", "vault");
  await founder.command("shard", "drop", "service_vault", "--yes");
});

test("a miner cannot make a validator", async () => {
  const minted = await started(Thief.of(miner).mint(42));
  await refusedBy(minted, [founder, cleo, miner]);
  const own = await miner.run(["token", "create"]);
  expect(own).toMatchObject({ status: 1, out: "" });
});

test("a node with a validator's voucher, but not admitted by the network, gets a link, but no answers", async () => {
  const guest = await started(Thief.of(cleo).mint(43));
  guest.dial([founder, dora]);
  await until("its links", () => guest.link(founder) === "up" && guest.link(dora) === "up");
  for (const node of [founder, dora]) {
    for (const method of WANTED) expect(await guest.ask(node, method)).toBe("NOT_A_MEMBER");
    expect(await guest.command(node, "remove", { node: cleo.id as never })).toBe("NOT_A_MEMBER");
  }
  expect((await founder.status()).peers.map(({ id }) => id)).not.toContain(guest.key.nodeId);
});

test("a hostile validator cannot restore a used token, write rows or remove other members", async () => {
  await cleo.kill();
  const hostile = await started(Thief.of(cleo));
  hostile.dial([founder, dora]);
  await until("its links", () => hostile.link(founder) === "up" && hostile.link(dora) === "up");
  const spent = nodeKeyFromSeed(new Uint8Array(32).fill(44));
  const voucher = (tier: 1 | 2) =>
    signGrantStatement(hostile.key, {
      ...{ networkId: hostile.network.id, subject: spent.publicKey, class: "sclerotium" },
      ...{ role: "validator", tier, serial: "1", issuedAtMs: Date.now(), expiresAtMs: null },
      ...{ redeemByMs: Date.now() + 60_000, sponsor: hostile.key.nodeId },
    });
  expect(await hostile.command(dora, "invite", { voucher: voucher(1), uses: 1 })).toBe("FORBIDDEN");
  expect(await hostile.command(dora, "invite", { voucher: voucher(2), uses: 1 })).toBe("answered");
  const again = await hostile.command(dora, "invite", { voucher: voucher(2), uses: 999 });
  expect(again).toBe("BAD_ARGUMENT");
  for (const node of [founder, dora]) {
    const id = node.id as never;
    expect(await hostile.command(founder, "letGo", { node: id })).toBe("FORBIDDEN");
    expect(await hostile.command(founder, "remove", { node: id })).toBe("answered");
  }
  for (const method of ["store/system/submit", "store/system/tx-begin"]) {
    // Clients cannot write rows to `system`.
    expect(await hostile.ask(founder, method)).toBe("NOT_LEADER");
  }
  const { peers } = await founder.status();
  expect(peers.map(({ id }) => id)).toContain(dora.id as never);
  await hostile.close();
  cleo.start();
  await cleo.untilHealthy(3);
});

test("a node that was offline learns of removed members before it answers requests", async () => {
  const stolenToken = await cleo.command("token", "create", "--sql", "rw", "--ttl", "never");
  await dora.kill();
  await founder.command("node", "remove", cleo.id);
  const removedAtMs = Date.now();
  // Only one validator is still running. It continues without the vote of the removed one.
  await until("the removal", async () => {
    return !(await founder.status()).peers.some(({ id }) => id === cleo.id);
  });
  expect(Date.now() - removedAtMs).toBeLessThan(5_000);
  await cleo.kill();
  const thief = await started(Thief.of(cleo));
  const ask = lab.sql(stolenToken);
  const answers: string[] = [];
  let isOver = false;
  const attack = async (act: () => Promise<string | null>) => {
    while (!isOver) {
      const got = await act();
      if (got !== null) answers.push(got);
      await new Promise((resolve) => setTimeout(resolve, 5));
    }
  };
  thief.dial([dora]);
  const attacks = [
    ...WANTED.map((method) =>
      attack(async () => ((await thief.ask(dora, method)) === "answered" ? method : null)),
    ),
    attack(async () => {
      const headers = { "Mycelium-Consistency": "local" };
      const told = await ask(dora, "SELECT * FROM notes", { headers, timeoutMs: 5_000 });
      return told.kind === "ok" ? "SQL" : null;
    }),
  ];
  dora.start();
  await dora.untilHealthy();
  await until("the end of its link", () => SHUT_OUT.has(thief.link(dora)));
  isOver = true;
  await Promise.all(attacks);
  expect(answers).toEqual([]);
});

test("no node ended unexpectedly", () => {
  expect(lab.deaths).toEqual([]);
});
