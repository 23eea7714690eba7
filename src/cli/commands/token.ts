/** `mycelium token create | list | revoke`: tokens for machines that join and, with --sql or --api, for clients. */

import { calledNode, errorCodeOf, isLoopback } from "../../base/index.ts";
import { type Answer, type Question, REQUESTS } from "../../domain/api/index.ts";
import { decodeJoinToken, idOfSqlToken, nodeKeyFromSeed } from "../../domain/identity/index.ts";
import { tokenIdOf } from "../../domain/system/index.ts";
import { badArgument } from "../arguments.ts";
import { command, commandGroup, type Outcome, STATE_ARG } from "../command.ts";
import { alignRows, timeText } from "../terminal.ts";

const YEAR_MS = 366 * 86_400_000;

const createCommand = command({
  name: "create",
  summary:
    "Print a token that lets a machine join, or with --sql or --api a client use the database or the network",
  examples: [
    "mycelium token create",
    "mycelium token create --role miner --ttl 24h --uses 5",
    "mycelium token create --sql rw",
    "mycelium token create --api viewer --ttl 7d    to look at the network from elsewhere",
  ],
  args: {
    role: {
      type: "enum",
      options: ["validator", "miner"],
      description:
        "role of the new node: validator (stores and votes; default) or miner (a copy to read)",
      valueHint: "ROLE",
    },
    class: {
      type: "enum",
      options: ["sclerotium", "rhizomorph"],
      description: "seldom needed: sclerotium (a full node; default) or rhizomorph (a miner)",
      valueHint: "CLASS",
    },
    ttl: {
      type: "duration",
      min: 1_000,
      max: 100 * YEAR_MS,
      options: ["never"],
      valueHint: "1h",
      description: "how long it can be used; `never` (without an end) only with --sql or --api",
    },
    uses: {
      type: "count",
      max: 1_000,
      valueHint: "1",
      description: "how many machines can use it",
    },
    sql: {
      type: "enum",
      options: ["rw", "ro"],
      description: "for SQL clients: rw or ro",
      valueHint: "MODE",
    },
    api: {
      type: "enum",
      options: ["viewer", "operator"],
      description:
        "for people and programs elsewhere: viewer (sees all, with the database) or operator (also changes it)",
      valueHint: "ROLE",
    },
    ...STATE_ARG,
  },
  run: async (args, { client, terminal }) => {
    const { api, class: nodeClass, role, sql, ttl, uses } = args;
    const mode = api ?? sql;
    if (mode !== undefined) {
      if (role ?? nodeClass ?? uses ?? (api && sql)) {
        throw badArgument(
          "Cannot create a token: it is for one purpose: --api, or --sql, or joining (--role, --class and --uses)",
        );
      }
      const ttlMs = ttl === "never" ? null : ttl;
      const body = { mode, ...(ttlMs === undefined ? {} : { ttlMs }) };
      const answer = await client.ask("POST /v1/sql-tokens", { body });
      const { listen } = await client.ask("GET /v1/status");
      const { hints = [], ...outcome } = clientTokenOutcome(answer, listen.urls[0] ?? answer.url);
      const bound = terminal.remote ? ["It also ends when your own token is revoked."] : [];
      return { ...outcome, hints: [...hints, ...bound] };
    }
    if (ttl === "never" || (ttl ?? 0) > YEAR_MS) {
      throw badArgument(
        "Cannot create a token: one to join with must end within a year; --ttl 7d is long",
      );
    }
    const body: Question<"POST /v1/tokens">["body"] = {
      ...(ttl === undefined ? {} : { ttlMs: ttl }),
      ...(role === undefined ? {} : { role }),
      ...(nodeClass === undefined ? {} : { class: nodeClass }),
      ...(uses === undefined ? {} : { uses }),
    };
    const { listen, node, peers } = await client.ask("GET /v1/status");
    const answer = await client.ask("POST /v1/tokens", { body });
    const founders = peers.filter(({ role, tier }) => role === "validator" && tier === 0);
    const running = founders.filter(({ link }) => link === "up" || link === "alive");
    const names = (some: typeof peers) =>
      some.map(({ id }) => calledNode(id, [node, ...peers])).join(" or ");
    const way =
      running.length > 0
        ? `make the token on ${names(running)}`
        : `start ${names(founders)}, or take it out with \`mycelium node remove NAME\`; then make a new token`;
    const isLocal = listen.urls.every((url) => isLoopback(new URL(url).host));
    const isVoteless = answer.role === "validator" && node.tier > 0;
    const machines = answer.uses === 1 ? "one machine" : `${answer.uses} machines`;
    return {
      json: answer,
      text: answer.token,
      hints: [
        `Lets ${machines} join as ${answer.role} until ${timeText(answer.expiresAtMs)}.`,
        "There: mycelium join TOKEN",
        ...(isLocal
          ? [
              "This machine has no network now, so the token only works on itself: connect it, then make a new token.",
            ]
          : []),
        ...(isVoteless ? [`It will never vote. For one that does, ${way}.`] : []),
      ],
    };
  },
});

const listCommand = command({
  name: "list",
  summary: REQUESTS["GET /v1/tokens"].help,
  examples: ["mycelium token list", "mycelium token list --json"],
  args: STATE_ARG,
  run: async (_args, { client }) => {
    const { tokens } = await client.ask("GET /v1/tokens");
    const head = ["ID", "FOR", "RIGHT", "STATE", "USES LEFT", "UNTIL", "MADE ON", "WITH TOKEN"];
    const rows = tokens.map((one) => [
      one.id,
      one.kind,
      one.right,
      one.state,
      one.usesLeft === null ? "any" : String(one.usesLeft),
      one.expiresAtMs === null ? "never ends" : timeText(one.expiresAtMs),
      one.node.slice(-8),
      one.madeWith ?? "",
    ]);
    return { json: tokens, text: alignRows([head, ...rows]) };
  },
});

const revokeCommand = command({
  name: "revoke",
  summary: REQUESTS["DELETE /v1/tokens/{id}"].help,
  examples: ["mycelium token revoke 0f3a5c7e9b1d2f4a"],
  args: {
    id: {
      type: "positional",
      required: true,
      description: "the token itself, or its id as `mycelium token list` shows it",
    },
    ...STATE_ARG,
  },
  run: async ({ id }, { client }) => {
    const answer = await client.ask("DELETE /v1/tokens/{id}", { id: idOf(id.trim()) });
    return { json: answer, text: `Revoked ${answer.revoked}` };
  },
});

/** Accepts a token's id or the whole token, because somebody who finds a leaked token does not know its id. */
function idOf(typed: string): string {
  if (/^[0-9a-f]{16}$/.test(typed)) return typed;
  const id = idOfSqlToken(typed);
  if (id !== null) return id;
  try {
    // At time 0 no token has expired.
    return tokenIdOf(nodeKeyFromSeed(decodeJoinToken(typed, 0).seed).publicKey);
  } catch (error) {
    if (errorCodeOf(error) !== "BAD_TOKEN") throw error;
    throw badArgument(
      "Cannot revoke it: it is neither a whole token nor a token's id; `mycelium token list` shows the ids",
    );
  }
}

export const tokenCommand = commandGroup(
  "token",
  "Tokens to join, or to use the network from elsewhere",
  [createCommand, listCommand, revokeCommand],
);

/** `elsewhere`: the URL for other machines. */
function clientTokenOutcome(answer: Answer<"POST /v1/sql-tokens">, elsewhere: string): Outcome {
  const { expiresAtMs, mode, token, url } = answer;
  const rights = mode === "rw" ? "read and write" : "read";
  const end =
    expiresAtMs === null
      ? ", until it is revoked or this node leaves the network"
      : ` until ${timeText(expiresAtMs)} (--ttl never: without an end)`;
  if (mode === "viewer" || mode === "operator") {
    const allows =
      mode === "viewer"
        ? "see the network and its data"
        : "operate the network through this node, and those of lower trust tiers,";
    return {
      json: answer,
      text: token,
      hints: [
        `Lets its holder ${allows}${end}.`,
        `On another machine: MYCELIUM_TOKEN=TOKEN mycelium --at ${elsewhere} status`,
      ],
    };
  }
  return {
    json: answer,
    text: token,
    hints: [
      `Lets a libSQL client ${rights} at ${url}${end}.`,
      `In it: createClient({ url: "${url}", authToken: TOKEN })`,
      ...(elsewhere.startsWith("https:")
        ? [`On other machines: ${elsewhere}, and the file that \`mycelium ca\` prints`]
        : []),
    ],
  };
}
