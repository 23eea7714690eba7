/** Files that the network keeps: to get, to add and to remove. */

import { formatSizeBytes } from "../base/index.ts";
import type { Answer } from "../domain/api/index.ts";
import { SERVICES_HOLDER } from "../domain/system/index.ts";
import { type Drawn, h } from "./dom.ts";
import { ago, button, count, empty, facts, type Page, type View } from "./view.ts";

type Held = Answer<"GET /v1/files">["files"][number];

/** The same defaults as `mycelium file put` has. */
const HOLDER = "operator";
const COPIES = 3;

let files: readonly Held[] | null = null;

export const filesView: View = {
  name: "Files",
  symbol: "M6 3h8l5 5v13H6zM14 3v5h5",
  load: async ({ api }) => {
    files = (await api.ask("GET /v1/files")).files;
  },
  show: (page) => {
    if (files === null) return [h("p", { class: "quiet" }, "Loading")];
    const isProgram = ({ holders }: Held) =>
      holders.every(({ holder }) => holder === SERVICES_HOLDER);
    const list = files.filter((one) => !isProgram(one)).sort((a, b) => b.addedAtMs - a.addedAtMs);
    const hidden = files.length - list.length;
    return [
      page.api.session.mayChange && adding(page),
      list.length === 0
        ? empty(
            "No files yet",
            "Several nodes keep a copy of each file, and every node can read it.",
          )
        : h(
            "ul",
            { class: "cards wide" },
            list.map((file) => card(file, page)),
          ),
      hidden > 0 &&
        h("p", { class: "quiet" }, `And ${count(hidden, "program")}, which services need.`),
    ];
  },
};

function adding(page: Page): Drawn {
  return h(
    "label",
    { class: "button" },
    "Add a file",
    h("input", {
      type: "file",
      class: "unseen",
      onchange: ({ target }) => {
        const input = target as HTMLInputElement;
        const [file] = input.files ?? [];
        if (file !== undefined) void put(file, page).finally(() => (input.value = ""));
      },
    }),
  );
}

function put(body: File, page: Page): Promise<void> {
  const { api } = page;
  return page.act(`Adding ${body.name}`, `The network keeps ${body.name}`, async () => {
    // The request table has a stream here, which browsers can only send over HTTPS.
    const answer = await api.fetch("/v1/uploads", { method: "POST", body });
    const { file } = (await answer.json()) as Answer<"POST /v1/uploads">;
    const held = { copies: COPIES, name: body.name };
    await api.ask("POST /v1/files/{file}/holders/{holder}", { file, holder: HOLDER, body: held });
  });
}

function card({ addedAtMs, copies, file, holders, name, sizeBytes }: Held, page: Page): Drawn {
  const wanted = Math.max(...holders.map((one) => one.copies));
  const isMine = holders.some(({ holder }) => holder === HOLDER);
  return h(
    "li",
    { key: file, class: "card" },
    h("h2", {}, name),
    facts(
      ["Size", formatSizeBytes(sizeBytes)],
      ["Copies", `${copies} of ${wanted}`],
      ["Added", ago(addedAtMs)],
      ["For", holders.map(({ holder }) => holder).join(", ")],
    ),
    h(
      "div",
      { class: "actions" },
      button("Download", () =>
        page.act(`Reading ${name}`, `${name} is here`, () => download(file, name, page)),
      ),
      page.api.session.mayChange &&
        isMine &&
        button("Remove", () => remove(file, name, page), "danger"),
    ),
  );
}

async function download(file: string, name: string, { api }: Page): Promise<void> {
  const answer = await api.ask("GET /v1/files/{file}", { file });
  const href = URL.createObjectURL(await answer.blob());
  const link = Object.assign(document.createElement("a"), { href, download: name });
  link.click();
  setTimeout(() => URL.revokeObjectURL(href), 60_000);
}

async function remove(file: string, name: string, page: Page): Promise<void> {
  const detail = "Nodes delete their copies a day after the last use, or earlier.";
  if (!(await page.confirm(`Remove ${name}?`, detail, "Remove"))) return;
  await page.act(`Removing ${name}`, `${name} is removed`, () =>
    page.api.ask("DELETE /v1/files/{file}/holders/{holder}", { file, holder: HOLDER }),
  );
}
