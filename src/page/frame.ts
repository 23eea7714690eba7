/** The frame around every view: the network's state, the navigation, notes, questions, and who is signed in. */

import { PAGE_PATH } from "../domain/system/index.ts";
import type { Session } from "./api.ts";
import { type Child, type Drawn, h } from "./dom.ts";
import { networkView, verdict } from "./network.ts";
import { button, nameOf, type Page, type View, withCode } from "./view.ts";

export interface Question {
  readonly text: string;
  readonly detail: string;
  readonly verb: string;
  answer(isYes: boolean): void;
}

export interface Frame {
  readonly session: Session;
  readonly views: readonly View[];
  readonly view: View;
  /** Null until the node has answered for the first time. */
  readonly page: Page | null;
  /** Since when the node has not answered, in Unix milliseconds. */
  readonly silentSinceMs: number | null;
  readonly note: { readonly text: string; readonly isFault: boolean } | null;
  readonly question: Question | null;
  closeNote(): void;
  signOut(why: string): void;
}

export function drawn(frame: Frame): readonly Child[] {
  const { closeNote, note, page, silentSinceMs, view, views } = frame;
  const close = note?.isFault === true && button("Close", closeNote);
  return [
    header(frame),
    h(
      "nav",
      { class: "views", "aria-label": "Views" },
      views.map((one) => tab(one, one === view)),
    ),
    h(
      "main",
      {},
      h("h1", { tabindex: -1 }, view.name),
      silentSinceMs !== null && silence(silentSinceMs, frame),
      page === null ? h("p", { class: "quiet" }, "Asking the node") : view.show(page),
    ),
    footer(frame),
    h(
      "div",
      { class: "note", role: "status" },
      note !== null &&
        h("p", { class: note.isFault ? "fault" : "" }, h("span", {}, withCode(note.text)), close),
    ),
    dialog(frame),
  ];
}

function header({ page, silentSinceMs }: Frame): Drawn {
  const found = page === null ? null : verdict(page.network);
  const skip = (event: Event) => {
    event.preventDefault();
    focusView();
  };
  return h(
    "header",
    {},
    h("a", { class: "skip", href: "#", onclick: skip }, "To the content"),
    h(
      "strong",
      { class: "brand" },
      symbolOf(networkView),
      page?.network.own.network.name ?? "Mycelium",
    ),
    h(
      "span",
      {
        class: `verdict ${silentSinceMs === null ? (found?.tone ?? "") : "fault"}`,
        role: "status",
      },
      silentSinceMs === null ? (found?.text ?? "") : "No answer",
    ),
  );
}

/** Moves the focus to the view's heading for keyboards and screen readers, as if another page had been loaded. */
export function focusView(): void {
  document.querySelector<HTMLElement>("main h1")?.focus();
}

function tab(view: View, isOpen: boolean): Drawn {
  const { name } = view;
  const current = isOpen && "page";
  return h(
    "a",
    { href: `#${name.toLowerCase()}`, key: name, "aria-current": current },
    symbolOf(view),
    name,
  );
}

function symbolOf({ symbol }: View): Drawn {
  return h("svg", { viewBox: "0 0 24 24", "aria-hidden": "true" }, h("path", { d: symbol }));
}

/** The other nodes serve the same page, and accept the same token. */
function silence(sinceMs: number, { page, session }: Frame): Drawn {
  const { own, said } = page?.network ?? {};
  // A miner could name any address, and get the token there.
  const validators = own?.peers.filter(({ role }) => role === "validator") ?? [];
  const others = validators.flatMap(({ id }) => said?.get(id) ?? []);
  const links = others.flatMap(({ listen, node }) =>
    listen.urls
      .slice(0, 1)
      .map((url) =>
        h("a", { key: node.id, href: `${url}${PAGE_PATH}#${session.token}` }, node.name),
      ),
  );
  return h(
    "section",
    { class: "problem fault", role: "alert" },
    h("h2", {}, "This node does not answer"),
    h(
      "p",
      {},
      `Silent since ${new Date(sinceMs).toLocaleTimeString()}. This page goes on as soon as it is back.`,
    ),
    links.length > 0 && h("p", { class: "ways" }, "Go on with another node: ", links),
  );
}

function footer({ page, session, signOut }: Frame): Drawn {
  const { endsAtMs, mayChange } = session;
  const { node } = page?.network.own ?? {};
  const time = { dateStyle: "medium", timeStyle: "short" } as const;
  const end = endsAtMs === null ? "" : ` until ${new Date(endsAtMs).toLocaleString([], time)}`;
  return h(
    "footer",
    {},
    node !== undefined &&
      page !== null &&
      h("span", {}, `Shown by ${nameOf(node.id, page.network)}, version ${node.version}`),
    h("span", {}, `Signed in as ${mayChange ? "operator" : "viewer"}${end}`),
    button("Sign out", () => signOut("You have signed out.")),
  );
}

function dialog({ question }: Frame): Drawn {
  return h(
    "dialog",
    { "aria-labelledby": "question", oncancel: () => question?.answer(false) },
    h("h2", { id: "question" }, question?.text ?? ""),
    h("p", {}, question?.detail ?? ""),
    h(
      "div",
      { class: "actions" },
      button("Cancel", () => question?.answer(false)),
      button(question?.verb ?? "", () => question?.answer(true), "danger"),
    ),
  );
}

/** The sign-in page, which is all that can be shown without a token. */
export function welcome(why: string | null, signIn: (token: string) => void): Drawn {
  const submit = (event: Event) => {
    event.preventDefault();
    signIn(document.querySelector("input")?.value.trim() ?? "");
  };
  return h(
    "main",
    { class: "welcome" },
    h("h1", {}, "Mycelium"),
    why !== null && h("p", { role: "status" }, withCode(why)),
    h(
      "p",
      {},
      withCode("Run `mycelium open` on one of the nodes, and open the link that it prints."),
    ),
    h(
      "form",
      { onsubmit: submit },
      h("label", { for: "token" }, "Or paste the link or a token"),
      h("input", {
        id: "token",
        type: "password",
        autocomplete: "off",
        required: true,
      }),
      h("button", { class: "main" }, "Sign in"),
    ),
  );
}
