import { shortId } from "./ids.ts";

const NODE_ID = /\b12D3KooW\w{44}\b/g;

/** Formats a line of the log for people. A line that is no JSON object is returned unchanged. */
export function readableLine(line: string): string {
  if (!/^\{.*\}$/.test(line)) return line;
  const { level, message, time, ...fields } = JSON.parse(line) as Readonly<Record<string, unknown>>;
  const facts = Object.entries(fields).flatMap(([name, value]) =>
    value === "" ? [] : [`${name} ${typeof value === "string" ? value : JSON.stringify(value)}`],
  );
  const mark = level === "info" ? "" : `${level}: `;
  const text = `${mark}${message}${facts.length === 0 ? "" : ` (${facts.join(", ")})`}`;
  const when = String(time).slice(0, 19).replace("T", " ");
  return `${when}  ${text.replaceAll("\n", " ").replace(NODE_ID, shortId)}`;
}
