/** A console for the database: statements run one after the other on one connection, as in `mycelium sql`. */

import { splitStatements } from "../domain/sql/index.ts";
import { type Child, type Drawn, h } from "./dom.ts";
import { type Rows, runSql, type Shown, textOf, type Value } from "./hrana.ts";
import { count, type Page, type View, withCode } from "./view.ts";

/** More rows than that are not shown: a statement can have a LIMIT. */
const ROWS_MAX = 500;
/** A text of up to this many characters is never broken into lines. */
const SHORT_TEXT = 24;
const TABLES = "SELECT name FROM sqlite_schema WHERE type IN ('table', 'view') ORDER BY name";

let tables: readonly string[] = [];
let results: readonly Shown[] = [];
let problem = "";
let tookMs = 0;
let isBusy = false;
/** Whether to read what this node has, also without the others. */
let isLocal = false;

export const sqlView: View = {
  name: "SQL",
  symbol: "M5 7l5 5-5 5M12 18h7",
  load: async (page) => {
    const [found] = await runSql([TABLES], page.api, { isLocal: true });
    // Those of other shards are not in the schema of this one.
    const { shards } = await page.api.ask("GET /v1/shards");
    const own = (found?.rows?.rows ?? []).map(([name]) => textOf(name));
    tables = [...own, ...shards.flatMap(({ tables }) => tables)].sort();
  },
  show: (page) => [
    h(
      "form",
      {
        class: "console",
        onsubmit: (event) => {
          event.preventDefault();
          void submit(page);
        },
      },
      h("label", { for: "statement" }, "Statement"),
      h("textarea", {
        id: "statement",
        rows: 4,
        spellcheck: "false",
        autocapitalize: "off",
        autocomplete: "off",
        placeholder: "SELECT * FROM notes",
        "aria-describedby": "how",
        onkeydown: (event) => {
          const { ctrlKey, key, metaKey } = event as KeyboardEvent;
          if (key === "Enter" && (ctrlKey || metaKey)) void submit(page);
        },
      }),
      h(
        "div",
        { class: "actions" },
        h("button", { class: "main", disabled: isBusy }, isBusy ? "Running" : "Run"),
        h(
          "span",
          { id: "how", class: "quiet" },
          page.api.session.mayChange ? "Ctrl and Enter" : "Ctrl and Enter. Your token only reads.",
        ),
      ),
    ),
    h(
      "label",
      { class: "choice" },
      h("input", {
        type: "checkbox",
        onchange: ({ target }) => {
          isLocal = (target as HTMLInputElement).checked;
        },
      }),
      "Read what this node has, also without the others",
    ),
    tableList(page),
    h(
      "div",
      { "aria-live": "polite" },
      problem !== "" && h("p", { class: "fault" }, withCode(problem)),
    ),
    results.map((shown, i) => resultOf(shown, i)),
  ],
};

function tableList(page: Page): Child {
  if (tables.length === 0) return null;
  return h(
    "nav",
    { class: "tables", "aria-label": "Tables" },
    tables.map((name) =>
      h(
        "button",
        {
          type: "button",
          key: name,
          onclick: () => {
            field().value = `SELECT * FROM "${name.replaceAll('"', '""')}" LIMIT 100`;
            void submit(page);
          },
        },
        name,
      ),
    ),
  );
}

function field(): HTMLTextAreaElement {
  return document.getElementById("statement") as HTMLTextAreaElement;
}

async function submit(page: Page): Promise<void> {
  const statements = splitStatements(field().value);
  if (statements.length === 0 || isBusy) return;
  isBusy = true;
  page.redraw();
  const startMs = performance.now();
  try {
    results = await runSql(statements, page.api, { isLocal });
    problem = "";
  } catch (error) {
    results = [];
    problem = error instanceof Error ? error.message : String(error);
  }
  tookMs = performance.now() - startMs;
  isBusy = false;
  page.redraw();
}

function resultOf({ error, rows: result, sql }: Shown, i: number): Drawn {
  const head = h("h2", { class: "statement" }, h("code", {}, sql.trim()));
  if (result === null) {
    const why = error?.message ?? "Not run, because the statement before it failed";
    return h("section", { key: i }, head, h("p", { class: error ? "fault" : "quiet" }, why));
  }
  const { affected_row_count: changed, cols, rows } = result;
  const found = cols.length === 0 ? `${count(changed, "row")} changed` : count(rows.length, "row");
  const cut = rows.length > ROWS_MAX ? `, the first ${ROWS_MAX} are shown` : "";
  return h(
    "section",
    { key: i },
    head,
    h("p", { class: "quiet", role: "status" }, `${found}${cut}, ${Math.round(tookMs)} ms`),
    cols.length > 0 && grid(result),
  );
}

function grid({ cols, rows }: Rows): Drawn {
  const head = cols.map(({ name }, i) => {
    const isNumeric =
      rows.length > 0 && rows.every((row) => /^(int|float|null)/.test(row[i]?.type ?? ""));
    return h("th", { scope: "col", class: isNumeric ? "number" : "" }, name ?? "");
  });
  const body = rows.slice(0, ROWS_MAX).map((row) => h("tr", {}, row.map(cell)));
  return h(
    "div",
    { class: "scroll", tabindex: 0, role: "region", "aria-label": "Rows" },
    h("table", {}, h("thead", {}, h("tr", {}, head)), h("tbody", {}, body)),
  );
}

function cell(value: Value): Drawn {
  const isNumber = value.type === "integer" || value.type === "float";
  const text = textOf(value);
  const length = text.length <= SHORT_TEXT ? " short" : "";
  return h("td", { class: `${isNumber ? "number" : value.type}${length}` }, text);
}
