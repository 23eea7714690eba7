/**
 * Settings that the network gives a node (`mycelium config set NAME=VALUE`). They stand in a file of its state directory, between the
 * defaults and the node's own settings. New ones are on trial: the node goes back to the former ones if it does not become ready.
 */

import { fromUtf8, MyceliumError, sha256Hex, utf8 } from "../../base/index.ts";
import {
  added,
  integer,
  list,
  nullable,
  object,
  record,
  type TypeOf,
  text,
} from "../wire/index.ts";
import type { Setting } from "./setting.ts";
import { SETTINGS } from "./settings.ts";

export const ASSIGNED_FILE = "network-settings.json";

/** The values of settings, by name. */
export const assignedSettingsShape = record(text(4_096), 100);
export type AssignedSettings = TypeOf<typeof assignedSettingsShape>;

const assignedShape = object({
  settings: assignedSettingsShape,
  /** The former settings while these are on trial, and how often the node has started with these. */
  former: nullable(assignedSettingsShape),
  starts: integer(),
  /** The last settings that this node could not run with, and why; null if there are none. */
  refused: nullable(object({ digest: text(64), reason: text(1_000) })),
  /** When the node was given the last ones, in Unix milliseconds, and by which nodes. */
  changesAtMs: added(list(integer(), 1_000), []),
  changedBy: added(list(text(64), 1_000), []),
});
export type Assigned = TypeOf<typeof assignedShape>;

export const NOTHING_ASSIGNED: Assigned = {
  ...{ settings: {}, former: null, starts: 0, refused: null },
  ...{ changesAtMs: [], changedBy: [] },
};

export function encodeAssigned(assigned: Assigned): Uint8Array {
  return utf8(`${JSON.stringify(assigned, null, 2)}\n`);
}

/** Throws BAD_CONFIG. */
export function decodeAssigned(content: Uint8Array): Assigned {
  try {
    return assignedShape(JSON.parse(fromUtf8(content)), ASSIGNED_FILE);
  } catch (error) {
    const message = `Cannot read ${ASSIGNED_FILE} in the state directory: it is damaged; delete it, and the network sends it again`;
    throw new MyceliumError("BAD_CONFIG", message, { cause: error });
  }
}

/** Returns a digest that is equal for equal settings. */
export function digestOfSettings(settings: AssignedSettings): string {
  return sha256Hex(JSON.stringify(Object.entries(settings).sort(([a], [b]) => (a < b ? -1 : 1))));
}

const SHARED: readonly Setting<unknown>[] = Object.values(SETTINGS).filter(({ shared }) => shared);

/** Lists the problems in settings for other nodes: unknown names, settings that only apply to one machine, and bad values. */
export function assignmentProblems(settings: AssignedSettings): readonly string[] {
  return Object.entries(settings).flatMap(([name, value]) => {
    const row = SHARED.find((one) => one.name === name);
    if (!Object.values(SETTINGS).some((one) => one.name === name)) {
      return [`there is no setting ${name}; \`mycelium config\` lists all`];
    }
    if (row === undefined) {
      const names = SHARED.map((one) => one.name).join(", ");
      return [
        `${name} cannot be set for others, only ${names}; write it into config.toml in that node's state directory, as ` +
          `${name} = "VALUE", and restart the node`,
      ];
    }
    if (row.type.parse(value) !== undefined) return [];
    return [`${name}: found "${value}", needed ${row.type.kind}: ${row.type.allowed}`];
  });
}

/** The settings of a node, from those for the whole network (""), its class, and itself, by which the others are replaced. */
export function settingsFor(
  wanted: Readonly<Record<string, AssignedSettings>>,
  node: { readonly id: string; readonly class: string },
): AssignedSettings {
  return { ...wanted[""], ...wanted[node.class], ...wanted[node.id] };
}
