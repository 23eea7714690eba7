/** The services that the network runs, with what they print. */

import { formatSizeBytes } from "../base/index.ts";
import type { Answer } from "../domain/api/index.ts";
import { togetherOf } from "../domain/system/index.ts";
import { type Child, type Drawn, h } from "./dom.ts";
import {
  ago,
  button,
  count,
  empty,
  facts,
  nameOf,
  type Page,
  sentence,
  type View,
  withCode,
} from "./view.ts";

type Service = Answer<"GET /v1/services">["services"][number];
interface Line {
  readonly atMs: number;
  readonly node: string;
  readonly text: string;
}

const LINES_MAX = 500;

let services: readonly Service[] | null = null;
/** The service whose lines are shown, and how to stop reading them. */
let open: { readonly name: string; readonly lines: Line[]; readonly stop: () => void } | null =
  null;

export const servicesView: View = {
  name: "Services",
  symbol: "M4 4h7v7H4zM13 4h7v7h-7zM4 13h7v7H4zM16.5 13.5v6M13.5 16.5h6",
  load: async ({ api }) => {
    services = (await api.ask("GET /v1/services")).services;
  },
  show: (page) => {
    if (services === null) return [h("p", { class: "quiet" }, "Loading")];
    if (services.length === 0) {
      return [
        empty(
          "No services yet",
          "A service is a small program that answers on every node, also when the one that ran it dies. ",
          withCode(
            "`mycelium service new hello` writes an example, `mycelium service deploy hello` runs it.",
          ),
        ),
      ];
    }
    return [
      h(
        "ul",
        { class: "cards wide" },
        services.map((service) => card(service, page)),
      ),
    ];
  },
  // While the page is hidden, nobody reads a log. Afterwards it is read from its beginning.
  turn: (page) => {
    if (open === null) return;
    if (document.hidden) open.stop();
    else void follow(open.name, page);
  },
  leave: close,
};

function card(service: Service, page: Page): Drawn {
  const { fault, instances, isStopped, memoryBytes, name, nodes, route } = service;
  const running = nodes.filter(({ serving }) => serving !== null);
  const failing = nodes.find(({ failures }) => failures > 0);
  const usedBytes = Math.max(0, ...running.map((one) => one.memoryBytes));
  const state = isStopped ? "stopped" : running.length > 0 ? "runs" : "does not run";
  const url = route.startsWith("/") ? route : `${location.protocol}//${route}:${location.port}`;
  const places = running.map(({ node }) => nameOf(node, page.network)).join(", ");
  return h(
    "li",
    { key: name, class: "card" },
    h(
      "h2",
      {},
      name,
      h("span", { class: `tag${isStopped || running.length > 0 ? "" : " fault"}` }, state),
    ),
    failing !== undefined && h("p", { class: "fault" }, sentence(failing.reason)),
    fault !== "" && h("p", { class: "fault" }, `Back at the version before: ${fault}`),
    facts(
      ["Answers at", h("a", { href: url, target: "_blank", rel: "noreferrer" }, route)],
      ["Runs on", places],
      ["Wanted on", instances === null ? "every node" : count(instances, "node")],
      ["Memory", `${formatSizeBytes(usedBytes)} of ${formatSizeBytes(memoryBytes)}`],
      ["Process", processOf(service, page)],
      ["Deployed", `${ago(service.deployedAtMs)} on ${nameOf(service.deployer, page.network)}`],
    ),
    h("div", { class: "actions" }, actions(service, page)),
    open?.name === name && log(open.lines, name, page),
  );
}

function processOf({ nodes, settings }: Service, { network }: Page): string {
  const together = togetherOf(settings);
  if (together === "") return "its own";
  const alone = nodes.filter(({ isShared, serving }) => serving !== null && !isShared);
  const places = alone.map(({ node }) => nameOf(node, network)).join(", ");
  return `shares ${together}${places === "" ? "" : `, but alone on ${places}`}`;
}

function actions({ canRevert, isStopped, name: service }: Service, page: Page): readonly Child[] {
  const { api } = page;
  const isOpen = open?.name === service;
  const showLog = h(
    "button",
    {
      type: "button",
      "aria-expanded": String(isOpen),
      onclick: () => {
        if (isOpen) close();
        else void follow(service, page);
        page.redraw();
      },
    },
    isOpen ? "Hide log" : "Show log",
  );
  if (!api.session.mayChange) return [showLog];
  const turn = () =>
    api.ask("POST /v1/services/{service}/stop", { service, body: { isStopped: !isStopped } });
  const back = () => api.ask("POST /v1/services/{service}/revert", { service });
  const remove = async () => {
    const detail = "It ends on all nodes. Its database stays.";
    if (!(await page.confirm(`Remove ${service}?`, detail, "Remove"))) return;
    await page.act(`Removing ${service}`, `${service} is removed`, () =>
      api.ask("DELETE /v1/services/{service}", { service }),
    );
  };
  return [
    showLog,
    button(isStopped ? "Start" : "Stop", () =>
      page.act(
        isStopped ? `Starting ${service}` : `Stopping ${service}`,
        `${service} is ${isStopped ? "started" : "stopped"}`,
        turn,
      ),
    ),
    canRevert &&
      button("Go back a version", () =>
        page.act("Going back", `${service} is back at its previous version`, back),
      ),
    button("Remove", remove, "danger"),
  ];
}

function log(lines: readonly Line[], name: string, { network }: Page): Drawn {
  return h(
    "pre",
    { class: "log", tabindex: 0, role: "log", "aria-label": `Log of ${name}` },
    lines.length === 0 && h("span", { class: "quiet" }, "It has printed nothing yet."),
    lines.map(({ atMs, node, text }, i) =>
      h(
        "span",
        { key: i },
        h("time", {}, new Date(atMs).toLocaleTimeString()),
        ` ${nameOf(node, network)}  ${text}\n`,
      ),
    ),
  );
}

function close(): void {
  open?.stop();
  open = null;
}

/** Reads lines as they are printed, until the log is closed. */
async function follow(name: string, page: Page): Promise<void> {
  close();
  const reading = new AbortController();
  const lines: Line[] = [];
  open = { name, lines, stop: () => reading.abort() };
  try {
    const path = `/v1/services/${encodeURIComponent(name)}/lines/follow`;
    const { body } = await page.api.fetch(path, { signal: reading.signal });
    let begun = "";
    const reader = body?.pipeThrough(new TextDecoderStream()).getReader();
    for (;;) {
      const { done = true, value = "" } = (await reader?.read()) ?? {};
      if (done) return;
      const parts = (begun + value).split("\n");
      begun = parts.pop() ?? "";
      lines.push(...parts.map((part) => JSON.parse(part) as Line));
      lines.splice(0, lines.length - LINES_MAX);
      page.redraw();
      const shown = document.querySelector(".log");
      if (shown !== null) shown.scrollTop = shown.scrollHeight;
    }
  } catch (error) {
    if (reading.signal.aborted) return;
    lines.push({ atMs: Date.now(), node: "", text: `The log broke off: ${String(error)}` });
    page.redraw();
  }
}
