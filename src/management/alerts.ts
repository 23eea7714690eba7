/**
 * Tells people what is wrong in the network, when it begins and when it is over. Each event is a row, and each address to which
 * events are sent remembers the last one that it got. So nothing is lost when the managers move to another node, or when an
 * address cannot be reached for a while.
 */

import { lookup } from "node:dns/promises";
import { Socket } from "node:net";
import type { InStatement } from "@libsql/client/http";
import { messageOf, reasonOf } from "../base/index.ts";
import { alertText } from "../domain/api/index.ts";
import type { ManagerLease, ManagerNode } from "./index.ts";

/** Something that is wrong now. */
export interface Trouble {
  /** The node's name. */
  readonly node: string;
  readonly what: string;
  readonly why: string;
  readonly todo: string;
}

export const ALERT_TABLES = [
  `CREATE TABLE IF NOT EXISTS events (
    id INTEGER PRIMARY KEY, at_ms INTEGER, node TEXT, what TEXT, why TEXT, todo TEXT, is_over INTEGER)`,
  /** \`told\`: the last event that was sent there. */
  "CREATE TABLE IF NOT EXISTS alert_addresses (url TEXT PRIMARY KEY, told INTEGER, problem TEXT)",
];

const KEPT_MS = 90 * 86_400_000;
const KEPT_MAX = 10_000;
/** A trouble begins or ends when this many looks in a row agree, so that short disturbances are not reported. */
const LOOKS = 2;
/** Events in one message: after a long time without a connection there may be many. */
const EVENTS_MAX = 20;
const SEND_TIMEOUT_MS = 10_000;

interface Event extends Trouble {
  readonly id: number;
  readonly atMs: number;
  readonly isOver: boolean;
}

export class Alerts {
  readonly #node: Pick<ManagerNode, "log" | "sql">;
  readonly #lease: ManagerLease;
  /** Troubles that were reported and are not over, by their keys. */
  #open = new Map<string, Trouble>();
  /** Counts, for each trouble that seems to begin or end, how many checks in a row have shown that. */
  #doubts = new Map<string, number>();

  private constructor(node: Pick<ManagerNode, "log" | "sql">, lease: ManagerLease) {
    this.#node = node;
    this.#lease = lease;
  }

  /** Goes on where the last manager has ended. */
  static async open(node: Pick<ManagerNode, "log" | "sql">, lease: ManagerLease): Promise<Alerts> {
    const alerts = new Alerts(node, lease);
    const { rows } = await node.sql.execute(
      "SELECT node, what, why, todo, is_over, max(id) FROM events GROUP BY node, what",
    );
    for (const { is_over, node, todo, what, why } of rows) {
      const trouble = { node, what, why, todo } as unknown as Trouble;
      if (!is_over) alerts.#open.set(keyOf(trouble), trouble);
    }
    return alerts;
  }

  /** Compares with what was wrong before, records what has changed, and sends it. */
  async look(troubles: readonly Trouble[], nowMs: number): Promise<void> {
    const seen = new Map(troubles.map((one) => [keyOf(one), one]));
    const doubts = new Map<string, number>();
    const changed: InStatement[] = [];
    for (const [key, trouble] of new Map([...this.#open, ...seen])) {
      if (this.#open.has(key) === seen.has(key)) continue;
      const count = (this.#doubts.get(key) ?? 0) + 1;
      if (count < LOOKS) {
        doubts.set(key, count);
        continue;
      }
      const isOver = !seen.has(key);
      const { node, todo, what, why } = trouble;
      changed.push({
        sql: "INSERT INTO events (at_ms, node, what, why, todo, is_over) VALUES (?, ?, ?, ?, ?, ?)",
        args: [nowMs, node, what, why, todo, isOver ? 1 : 0],
      });
    }
    if (changed.length > 0) {
      const old = {
        sql: "DELETE FROM events WHERE at_ms < ? OR id <= (SELECT max(id) FROM events) - ?",
        args: [nowMs - KEPT_MS, KEPT_MAX],
      };
      await this.#lease.batch([...changed, old]);
      for (const [key, trouble] of seen) {
        if (!doubts.has(key)) this.#open.set(key, trouble);
      }
      for (const key of [...this.#open.keys()]) {
        if (!seen.has(key) && !doubts.has(key)) this.#open.delete(key);
      }
    }
    this.#doubts = doubts;
    await this.#sendAll();
  }

  async #sendAll(): Promise<void> {
    const { rows } = await this.#node.sql.execute(
      "SELECT url, told, problem FROM alert_addresses WHERE told < (SELECT max(id) FROM events)",
    );
    await Promise.all(
      rows.map((row) =>
        this.#send(String(row["url"]), Number(row["told"]), String(row["problem"])),
      ),
    );
  }

  async #send(url: string, told: number, before: string): Promise<void> {
    const { rows } = await this.#node.sql.execute({
      sql: "SELECT * FROM events WHERE id > ? ORDER BY id LIMIT ?",
      args: [told, EVENTS_MAX],
    });
    const events = rows.map((row): Event => {
      const { at_ms, id, is_over, node, todo, what, why } = row as Record<string, unknown>;
      const trouble = { node, what, why, todo } as Trouble;
      return { ...trouble, id: Number(id), atMs: Number(at_ms), isOver: Boolean(is_over) };
    });
    let problem = "";
    try {
      await sendEvents(url, events);
    } catch (error) {
      problem = (await leadsBack(error, url)) ? LEADS_BACK : reasonOf(error);
    }
    if (problem !== "" && problem === before) return;
    if (problem !== "") this.#node.log(`cannot send alerts to ${URL.parse(url)?.host}: ${problem}`);
    const last = problem === "" ? (events.at(-1)?.id ?? told) : told;
    await this.#lease.batch([
      {
        sql: "UPDATE alert_addresses SET told = ?, problem = ? WHERE url = ?",
        args: [last, problem, url],
      },
    ]);
  }
}

function keyOf({ node, what }: Trouble): string {
  return `${node}: ${what}`;
}

function textOf(events: readonly Event[]): string {
  return events.map(alertText).join("\n");
}

/** Services, and so the managers, reach nothing that may listen only for their own machine (native/connections.h). */
const LEADS_BACK =
  "for the node that sends it, it leads to that machine itself; use the machine's address in your network";

/** Whether there was no connection because of that. Many machines know their own name as 127.0.1.1. */
async function leadsBack(error: unknown, url: string): Promise<boolean> {
  if (/\bEACCES\b/.test(messageOf(error))) return true;
  if (!/ECONNREFUSED|ConnectionRefused/.test(String((error as { code?: unknown }).code)))
    return false;
  const { address } = await lookup(URL.parse(url)?.hostname ?? "").catch(() => ({ address: "" }));
  return /^(127\.|::1$)/.test(address);
}

/** Sends events to an address: `smtp` and `smtps` for mail, else a request. Throws if the other side does not accept them. */
async function sendEvents(url: string, events: readonly Event[]): Promise<void> {
  if (!url.startsWith("smtp")) return postEvents(url, events);
  const { createTransport } = await import("nodemailer");
  const server = new URL(url);
  const { from, to } = Object.fromEntries(server.searchParams);
  server.search = "";
  const [first] = events;
  const more = events.length > 1 ? ` and ${events.length - 1} more` : "";
  // An event without a reason is only a message.
  const isOver = first?.isOver === true && first.why !== "";
  const subject = `${first?.node}: ${isOver ? "over: " : ""}${first?.what}${more}`;
  // The library alone would wait ten minutes for each further line of a slow server.
  const socket = new Socket();
  const isLate = Promise.withResolvers<never>();
  const timer = setTimeout(() => {
    socket.destroy();
    isLate.reject(new Error("the mail server did not take it in time"));
  }, SEND_TIMEOUT_MS);
  const sent = createTransport({ url: server.href, socket }).sendMail({
    ...{ from, to, subject, text: textOf(events) },
  });
  await Promise.race([sent, isLate.promise]).finally(() => clearTimeout(timer));
}

/**
 * Sends JSON that Slack, Mattermost, Discord and programs understand, or text to the services that show a body as it is. Throws
 * if the other side does not accept it.
 */
async function postEvents(url: string, events: readonly Event[]): Promise<void> {
  const text = textOf(events);
  const isPlain = /(^|\.)ntfy\./.test(new URL(url).host) || new URL(url).hash === "#text";
  const response = await fetch(url, {
    method: "POST",
    body: isPlain ? text : JSON.stringify({ text, content: text, events }),
    headers: { "content-type": isPlain ? "text/plain; charset=utf-8" : "application/json" },
    signal: AbortSignal.timeout(SEND_TIMEOUT_MS),
  });
  if (!response.ok) throw new Error(`it answered with status ${response.status}`);
}
