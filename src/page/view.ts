/** Shared code of the page's views: how they ask nodes and run actions, and small parts that several of them show. */

import { calledNode, formatDurationMs } from "../base/index.ts";
import type { Status } from "../domain/api/index.ts";
import type { Api } from "./api.ts";
import { type Child, type Drawn, h } from "./dom.ts";

/** The network as its nodes describe it. */
export interface Network {
  /** The status of the node that served this page. */
  readonly own: Status;
  /** The status of each node that can be asked, by id. */
  readonly said: ReadonlyMap<string, Status>;
}

export interface Page {
  readonly api: Api;
  readonly network: Network;
  /** Draws everything again. */
  redraw(): void;
  /** Runs a change, tells how it went, and loads the view again. `done` is empty if the view itself shows the result. */
  act(doing: string, done: string, work: () => Promise<unknown>): Promise<void>;
  /** Asks before something that cannot be undone. */
  confirm(question: string, detail: string, verb: string): Promise<boolean>;
}

export interface View {
  readonly name: string;
  /** The outline of its symbol, in a square of 24. */
  readonly symbol: string;
  /** Fetches what it shows; called every few seconds while it is visible. */
  load?(page: Page): Promise<void>;
  show(page: Page): readonly Child[];
  /** Called when the page is hidden, and when it is seen again. */
  turn?(page: Page): void;
  /** Called when another view is opened. */
  leave?(): void;
}

export function nameOf(id: string, { own }: Network): string {
  return calledNode(id, [own.node, ...own.peers]);
}

/** Always in the same order. PERF: localeCompare() would take a phone 100 ms when it is first called. */
export function nodesOf({ own }: Network): readonly (Status["node"] | Status["peers"][number])[] {
  const place = ({ id, name }: { readonly id: string; readonly name: string }) => `${name} ${id}`;
  return [own.node, ...own.peers].sort((a, b) => (place(a) < place(b) ? -1 : 1));
}

/** Whether neither the node itself nor a link to it says that it is there. */
export function isAway(id: string, { own, said }: Network): boolean {
  const link = own.peers.find((one) => one.id === id)?.link;
  return !said.has(id) && link !== "up" && link !== "alive";
}

export function button(label: string, onclick: () => void, more: string = ""): Drawn {
  return h("button", { type: "button", class: more, onclick }, label);
}

/** Shown in place of an empty list: what belongs there, and how it gets there. */
export function empty(title: string, ...advice: readonly Child[]): Drawn {
  return h("div", { class: "empty" }, h("h2", {}, title), h("p", {}, ...advice));
}

/** Commands in backquotes become code, which a click selects. */
export function withCode(text: string): readonly Child[] {
  return text.split("`").map((part, i) => (i % 2 === 1 ? h("code", {}, part) : part));
}

/** The texts of `mycelium status` begin in the middle of a line. */
export function sentence(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}

/** Facts with their names. Those without a value are left out. */
export function facts(...rows: readonly (readonly [name: string, value: Child])[]): Drawn {
  const shown = rows.filter(([, value]) => value !== null && value !== false && value !== "");
  return h(
    "dl",
    {},
    shown.map(([name, value]) => h("div", { key: name }, h("dt", {}, name), h("dd", {}, value))),
  );
}

/** "12 m ago": the largest unit is enough. */
export function ago(atMs: number): string {
  const [number = "", unit = ""] = formatDurationMs(Math.max(1_000, Date.now() - atMs)).split(" ");
  return `${Math.floor(Number(number))} ${unit} ago`;
}

export function count(number: number, one: string, many = `${one}s`): string {
  return `${number} ${number === 1 ? one : many}`;
}
