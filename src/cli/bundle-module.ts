/** Turns a module with all that it imports into one file. The executable has the bundler that this needs. */

import { existsSync, readFileSync, statSync } from "node:fs";
import { basename, dirname, join, relative, resolve } from "node:path";
import { reasonOf, utf8 } from "../base/index.ts";
import { badArgument } from "./arguments.ts";

/** Where a directory without package.json begins. */
const ENTRIES = ["index", "src/index", "main"].flatMap((name) =>
  ["ts", "tsx", "js", "mjs"].map((ending) => `${name}.${ending}`),
);

export interface Bundle {
  /** The name of the file or directory, as a service's name. */
  readonly name: string;
  readonly code: Uint8Array<ArrayBuffer>;
}

/** Throws BAD_ARGUMENT with the bundler's words. */
export async function bundleModule(source: string): Promise<Bundle> {
  const entry = entryOf(source);
  const { logs, outputs, success } = await Bun.build({
    ...{ entrypoints: [entry], target: "bun", format: "esm", throw: false, sourcemap: "external" },
    // Packages that are native for Node have a part of their own for places without files, as libSQL's client.
    conditions: ["edge-light"],
    // Else packages show their errors to visitors, and leave out what protects a site.
    define: { "process.env.NODE_ENV": '"production"' },
  });
  const [file, ...others] = outputs.filter(({ kind }) => kind !== "sourcemap");
  if (!success || file === undefined) {
    throw badArgument(`Cannot bundle ${source}: ${logs.map(placedMessage).join("\n")}`);
  }
  if (others.length > 0) {
    throw badArgument(
      `Cannot bundle ${source}: it imports files that are no code; import their text: \`import page from "./page.html" with { type: "text" }\``,
    );
  }
  const lines = JSON.parse((await file.sourcemap?.text()) ?? "{}") as SourceMap;
  const code = `${await file.text()}\n${linesComment(lines, dirname(entry))}\n`;
  return { name: nameOf(source), code: new Uint8Array(utf8(code)) };
}

interface SourceMap {
  readonly sources: readonly string[];
}

/**
 * Builds the source map comment, so that errors name the author's lines. PERF: it omits the sources, which a service would keep in memory.
 */
function linesComment(map: SourceMap, directory: string): string {
  const sources = map.sources.map((path) => relative(directory, resolve(path)));
  const json = JSON.stringify({ ...map, sources, sourcesContent: sources.map(() => "") });
  return `//# sourceMappingURL=data:application/json;base64,${Buffer.from(json).toString("base64")}`;
}

function placedMessage({ message, position }: BuildMessage | ResolveMessage): string {
  if (position === null) return message;
  return `${relative("", position.file)}:${position.line}:${position.column}: ${message}`;
}

function entryOf(source: string): string {
  const found = statSync(source, { throwIfNoEntry: false });
  if (found === undefined) throw badArgument(`Cannot bundle ${source}: there is no such file`);
  if (found.isFile()) return resolve(source);
  const entry = [...mainOf(source), ...ENTRIES].find((name) => existsSync(join(source, name)));
  if (entry !== undefined) return resolve(source, entry);
  throw badArgument(
    `Cannot bundle ${source}: it has no index.ts, and no package.json that names a "module" or "main"; name the file`,
  );
}

function mainOf(directory: string): readonly string[] {
  const path = join(directory, "package.json");
  if (!existsSync(path)) return [];
  try {
    const { main, module } = JSON.parse(readFileSync(path, "utf8")) as Record<string, unknown>;
    return [module, main].filter((one) => typeof one === "string");
  } catch (error) {
    throw badArgument(`Cannot read ${path}: ${reasonOf(error)}`);
  }
}

function nameOf(source: string): string {
  const word = basename(resolve(source)).replace(/\.\w+$/, "");
  return word
    .toLowerCase()
    .replace(/[^a-z0-9]+/g, "-")
    .replace(/^[^a-z]+|-+$/g, "")
    .slice(0, 22);
}
