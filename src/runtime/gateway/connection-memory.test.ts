import { expect, test } from "bun:test";
import { type StepOutcome, statement } from "../../domain/sql/index.ts";
import { ConnectionMemory } from "./connection-memory.ts";
import { kindOf } from "./plan.ts";

function done(affectedRowCount: number, lastInsertRowid: bigint | null): StepOutcome {
  return { ok: true, result: { columns: [], rows: [], affectedRowCount, lastInsertRowid } };
}

const FAILED: StepOutcome = {
  ok: false,
  error: { code: "SQLITE_ERROR", extendedCode: 1, message: "" },
};

function prepared(memory: ConnectionMemory, inTransaction: boolean, ...texts: string[]) {
  const program = { steps: texts.map((sql) => ({ statement: statement(sql), condition: null })) };
  return memory.prepare(program, texts.map(kindOf), inTransaction).connection;
}

test("counts are given to programs that ask, and to writes, whose triggers may ask", () => {
  const memory = new ConnectionMemory(null);
  expect(memory.state).toBeNull();
  expect(() => prepared(memory, false, "SELECT last_insert_rowid()")).toThrow(
    "nothing was inserted",
  );
  memory.learn([kindOf("INSERT INTO t VALUES (1)")], [done(2, 7n)], false);
  const state = { foreignKeys: true, lastInsertRowid: 7n, changes: 2 };
  expect(memory.state).toEqual(state);
  expect(prepared(memory, false, "SELECT changes()")).toEqual(state);
  expect(prepared(memory, false, "DELETE FROM t", "SELECT last_insert_rowid()")).toEqual(state);
  expect(prepared(memory, false, "SELECT changes FROM t")).toBeUndefined();
  expect(prepared(memory, false, "UPDATE t SET a = 1")).toEqual(state);
  memory.learn([kindOf("UPDATE t SET a = 1")], [FAILED], false);
  expect(memory.state).toEqual({ ...state, changes: 0 });
});

test("what a program writes itself it may count without knowing what was before", () => {
  const memory = new ConnectionMemory(null);
  expect(prepared(memory, false, "INSERT INTO t VALUES (1)", "SELECT changes()")).toBeUndefined();
  expect(() => prepared(memory, false, "SELECT changes()", "DELETE FROM t")).toThrow();
  const afterUpdate = (sql: string) => () => prepared(memory, false, "UPDATE t SET a = 1", sql);
  expect(afterUpdate("SELECT changes()")).not.toThrow();
  expect(afterUpdate("SELECT changes(), last_insert_rowid()")).toThrow("nothing was inserted");
  memory.learn([kindOf("UPDATE t SET a = 1")], [done(1, null)], true);
  expect(() => prepared(memory, true, "SELECT last_insert_rowid()")).toThrow(
    "nothing was inserted",
  );
});

test("after a row with the rowid 0, that of an earlier row is not given out", () => {
  const memory = new ConnectionMemory({ foreignKeys: true, lastInsertRowid: 7n, changes: 2 });
  memory.learn([kindOf("INSERT INTO t(rowid) VALUES (0)")], [done(1, null)], false);
  expect(memory.state?.lastInsertRowid).toBe(0n);
});

test("the total is known within a request and a transaction alone", () => {
  const memory = new ConnectionMemory({ foreignKeys: true, lastInsertRowid: 7n, changes: 2 });
  expect(() => prepared(memory, false, "SELECT total_changes()")).toThrow("total_changes()");
  expect(prepared(memory, true, "SELECT total_changes()")).toBeDefined();
  expect(prepared(memory, false, "DELETE FROM t", "SELECT total_changes()")).toBeDefined();
});

test("foreign keys stay as they were set, and are not switched inside a transaction", () => {
  const memory = new ConnectionMemory(null);
  const off = kindOf("PRAGMA foreign_keys = OFF");
  memory.learn([off], [done(0, null)], true);
  memory.learn(
    [kindOf("BEGIN"), off, kindOf("COMMIT")],
    [done(0, null), done(0, null), done(0, null)],
    false,
  );
  expect(memory.state).toBeNull();
  memory.learn([off], [done(0, null)], false);
  expect(prepared(memory, false, "DELETE FROM t")).toMatchObject({ foreignKeys: false });
  memory.learn([kindOf("PRAGMA foreign_keys(1)")], [done(0, null)], false);
  expect(memory.state).toBeNull();
});
