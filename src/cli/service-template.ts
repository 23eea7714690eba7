/** The files that `mycelium service new` writes. The types are those of `adapters/services/environment.ts`, without libSQL's package. */

export const SERVICE_MODULE = `import type { Environment } from "./mycelium.d.ts";

export default {
  async fetch(request: Request, env: Environment): Promise<Response> {
    await env.sql.execute("CREATE TABLE IF NOT EXISTS visits (id INTEGER PRIMARY KEY, path TEXT)");
    const { pathname } = new URL(request.url);
    await env.sql.execute({ sql: "INSERT INTO visits (path) VALUES (?)", args: [pathname] });
    const { rows } = await env.sql.execute("SELECT count(*) AS count FROM visits");
    return new Response(\`Hello, visitor \${rows[0]?.count}\\n\`);
  },
};
`;

export const SERVICE_TYPES = `type Value = null | string | number | bigint | ArrayBuffer | Uint8Array | boolean | Date;
type Arguments = Value[] | Record<string, Value>;
type Statement = string | { sql: string; args?: Arguments };
type Mode = "write" | "read" | "deferred";

interface Result {
  columns: string[];
  columnTypes: string[];
  rows: { length: number; [column: string | number]: any }[];
  rowsAffected: number;
  lastInsertRowid: bigint | undefined;
  toJSON(): any;
}

/** Changes are seen by others after commit(). If they changed what it has read, it fails with SQLITE_BUSY: begin again. */
interface Transaction {
  execute(statement: Statement): Promise<Result>;
  batch(statements: Statement[]): Promise<Result[]>;
  executeMultiple(sql: string): Promise<void>;
  commit(): Promise<void>;
  rollback(): Promise<void>;
  close(): void;
  closed: boolean;
}

/** A client of libSQL, as Drizzle and others take it. */
interface Database {
  execute(statement: Statement): Promise<Result>;
  execute(sql: string, args?: Arguments): Promise<Result>;
  /** Runs all statements or none of them. */
  batch(statements: (Statement | [string, Arguments?])[], mode?: Mode): Promise<Result[]>;
  transaction(mode?: Mode): Promise<Transaction>;
  /** Several statements in one text. */
  executeMultiple(sql: string): Promise<void>;
  /** Works like batch(), but does not check foreign keys. */
  migrate(statements: Statement[]): Promise<Result[]>;
  sync(): Promise<any>;
  reconnect(): void;
  close(): void;
  closed: boolean;
  protocol: string;
}

/** The second argument of fetch(request, env), and the first of run(env, signal). */
export interface Environment {
  /** The service's own database, on three nodes. */
  readonly sql: Database;
  /** The settings that were given with --set NAME=VALUE. */
  readonly settings: Readonly<Record<string, string>>;
  /** Changes of tables of its database, as they are committed, until the loop is left. */
  changes(tables: string | string[], since?: string): AsyncIterable<{
    id: string;
    table: string;
    change: "insert" | "update" | "delete" | "reset";
    key?: Record<string, unknown>;
    row?: Record<string, unknown>;
  }>;
  /** Resolves when no other instance has the lease of this name. */
  lease(name: string): Promise<{
    /** Aborted when the lease is lost. */
    readonly signal: AbortSignal;
    /** Runs statements in one transaction, but only while the lease is held. */
    batch(statements: Statement[]): Promise<Result[]>;
    release(): Promise<void>;
  }>;
  /** Prints a line for \`mycelium service logs NAME\`, as console.log does. */
  log(...values: unknown[]): void;
  /** Small files (at most 4 MiB), in its database. */
  readonly files: {
    /** new Response(file) answers with it. */
    get(name: string): Promise<Blob | null>;
    put(name: string, content: string | ArrayBuffer | Uint8Array | Blob | ReadableStream): Promise<void>;
    list(prefix?: string): Promise<{ name: string; sizeBytes: number; type: string }[]>;
    remove(name: string): Promise<void>;
  };
  /** Messages to its other instances. They can be lost when a node fails; what must not be belongs in the database. */
  readonly peers: {
    /** To one instance (\`from\` of a message), or to all others. Returns how many have got it. */
    send(message: unknown, to?: string): Promise<number>;
    messages(): AsyncIterable<{ from: string; message: any }>;
  };
  /** Turns a request into a WebSocket, as in Deno: return \`response\`. */
  upgradeWebSocket(request: Request): { socket: Socket; response: Response };
}

interface Socket extends EventTarget {
  onopen: ((event: Event) => void) | null;
  onmessage: ((event: MessageEvent<string | ArrayBuffer>) => void) | null;
  onclose: ((event: CloseEvent) => void) | null;
  readonly readyState: number;
  readonly bufferedAmount: number;
  send(message: string | ArrayBuffer | Uint8Array): void;
  close(code?: number, reason?: string): void;
}
`;
