/** What a service cannot do, tried by real ones. Over 400 lines, because all of it runs twice: with and without Landlock. */

import { dlopen, ptr } from "bun:ffi";
import { afterAll, expect, test } from "bun:test";
import { spawnSync } from "node:child_process";
import {
  chmodSync,
  closeSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  readSync,
  rmSync,
  writeFileSync,
  writeSync,
} from "node:fs";
import { networkInterfaces, tmpdir } from "node:os";
import { join } from "node:path";
import { buildGuard } from "../../../build/native.ts";
import { until } from "../../../test/until.ts";
import { asNodeId, EMPTY_BYTES, present, splitHead, utf8, withHead } from "../../base/index.ts";
import type { ServiceProcess } from "../../ports/index.ts";
import { ConfinedServices } from "./index.ts";

/** Makes the kernel answer this thread, and all processes that it starts, as if it had no Landlock. */
function forgetLandlock(): void {
  const [NO_NEW_PRIVS, SET_SECCOMP, FILTER, CREATE_RULESET] = [38, 22, 2, 444n];
  const [isThis, missing, allow] = [0x01000015n, 0x00050026n, 0x7fff0000n];
  const steps = [
    0x20n,
    (CREATE_RULESET << 32n) | isThis,
    (missing << 32n) | 6n,
    (allow << 32n) | 6n,
  ];
  const filter = new BigUint64Array(steps);
  const program = new BigUint64Array([BigInt(steps.length), BigInt(ptr(filter))]);
  const libc = dlopen("libc.so.6", {
    prctl: { args: ["i32", "i64", "ptr", "i64", "i64"], returns: "i32" },
  });
  expect(libc.symbols.prctl(NO_NEW_PRIVS, 1, null, 0, 0)).toBe(0);
  expect(libc.symbols.prctl(SET_SECCOMP, FILTER, ptr(program), 0, 0)).toBe(0);
}

const WITHOUT_LANDLOCK = "TEST_WITHOUT_LANDLOCK";
const hasLandlock = process.env[WITHOUT_LANDLOCK] === undefined;
if (!hasLandlock) forgetLandlock();

const directory = mkdtempSync(join(tmpdir(), "mycelium-services-"));
const guard = join(directory, "guard.so");
await buildGuard(guard);
const host = new ConfinedServices(guard);
afterAll(() => rmSync(directory, { recursive: true }));
const PROGRAM = {
  ...{ name: "test", memoryBytes: 67_108_864, settings: {}, together: "" },
  node: asNodeId("12D3KooWFHoQ4ZjssjfVMFzic8S6YGeihhinAVwioSMkme4NUj5r"),
};
const BACKING = {
  onLine: () => {},
  fetch: async () => new Response("nothing", { status: 404 }),
  readBody: async () => EMPTY_BYTES,
};

/** Starts a service whose answer is what `body` returns. */
function serviceOf(body: string, lines: string[] = []): ServiceProcess {
  const code = utf8(`import * as fs from "node:fs";
    import { spawnSync } from "node:child_process";
    export default { async fetch(request) { ${body} } }`);
  return host.start({ ...PROGRAM, code }, { ...BACKING, onLine: (line) => lines.push(line) });
}

async function answerOf(service: ServiceProcess): Promise<string> {
  await service.ready;
  const request = { method: "GET", url: "http://attic:8080/test", headers: [] };
  const answer = await service.ask("fetch", withHead(request, new Uint8Array(0)));
  return new TextDecoder().decode(splitHead(answer).content);
}

/** What each of these expressions throws or returns inside a service, by its name. */
async function tried(expressions: Readonly<Record<string, string>>) {
  const tries = Object.entries(expressions).map(
    ([name, one]) =>
      `try { found[${JSON.stringify(name)}] = String(await (${one})); } catch (error) { found[${JSON.stringify(name)}] = error.code ?? error.message; }`,
  );
  const service = serviceOf(`const found = {}; ${tries.join("\n")} return Response.json(found);`);
  const found = JSON.parse(await answerOf(service));
  await service.stop(1_000);
  return found as Record<string, string>;
}

test("a service reaches no files, no processes and no Unix sockets", async () => {
  expect(host.obstacle).toBeNull();
  const agent = process.pid;
  expect(
    await tried({
      read: `fs.readFileSync("/etc/passwd")`,
      list: `fs.readdirSync("/")`,
      write: `fs.writeFileSync("/tmp/service-was-here", "")`,
      mode: `fs.chmodSync("/tmp", 0o777)`,
      shorten: `fs.truncateSync(${JSON.stringify(import.meta.path)}, 0)`,
      environment: `fs.readFileSync("/proc/${agent}/environ")`,
      signal: `process.kill(${agent}, 0)`,
      spawn: `spawnSync("/bin/true").error?.code`,
      socket: `fetch("http://agent/v1/status", { unix: "/tmp/any.sock" }).catch(({ code }) => code)`,
    }),
  ).toEqual({
    ...{ read: "EACCES", list: "EACCES", write: "EACCES", mode: "EPERM", shorten: "EPERM" },
    ...{ environment: "EACCES", signal: "EPERM", spawn: "EPERM", socket: "EPERM" },
  });
});

test("a service reads what names servers, by whatever path, and nothing beside that", async () => {
  const agent = process.pid;
  const readFrom = (path: string) => `fs.readFileSync(${JSON.stringify(path)}).length > 0`;
  const path = JSON.stringify(guard);
  const refused = hasLandlock ? "EACCES" : "EPERM";
  expect(
    await tried({
      hosts: readFrom("/usr/lib/../../etc/hosts"),
      own: `fs.readFileSync("/proc/self/status", "latin1").includes("\\nPid:\\t" + process.pid + "\\n")`,
      libraries: `fs.readdirSync("/usr/lib").length > 0`,
      keys: `fs.readdirSync("/etc/ssl")`,
      above: readFrom("/usr/lib/../../etc/passwd"),
      root: readFrom("/proc/self/root/etc/passwd"),
      agent: readFrom(`/proc/${agent}/maps`),
      threads: readFrom(`/proc/${agent}/task/${agent}/environ`),
      written: `fs.openSync("/dev/null", "w")`,
      made: `fs.mkdirSync(${path} + ".folder")`,
      moved: `fs.renameSync(${path}, ${path} + ".moved")`,
      removed: `fs.unlinkSync(${path})`,
      linked: `fs.symlinkSync(${path}, ${path} + ".link")`,
      many: `(() => { for (;;) fs.openSync("/etc/hosts"); })()`,
    }),
  ).toEqual({
    ...{ hosts: "true", own: "true", libraries: "true" },
    ...{ above: "EACCES", root: "EACCES", agent: "EACCES", threads: "EACCES", written: "EACCES" },
    ...{ made: refused, moved: refused, removed: refused, linked: refused },
    ...{ keys: "EACCES", many: "EMFILE" },
  });
});

test("root's agent opens no files for a service that only root may read, and stays root", () => {
  const secret = join(directory, "secret");
  writeFileSync(secret, "", { mode: 0 });
  chmodSync(directory, 0o755);
  const { symbols } = dlopen(guard, { mycelium_connector: { args: ["ptr"], returns: "i32" } });
  const stream = symbols.mycelium_connector(ptr(utf8(`${directory}\0`)));
  const resultOf = (path: string) => {
    writeSync(stream, path);
    const result = new Int32Array(1);
    readSync(stream, result);
    return result[0];
  };
  const [EACCES, EMFILE] = [13, 24];
  // It opened this one, but read() takes no files.
  expect(resultOf(guard)).toBe(-EMFILE);
  expect(resultOf(secret)).toBe(-EACCES);
  const users = readdirSync("/proc/self/task").map(
    (thread) => /Uid:\t(\d+)/.exec(readFileSync(`/proc/self/task/${thread}/status`, "latin1"))?.[1],
  );
  expect([...new Set(users)]).toEqual([String(process.getuid?.())]);
  closeSync(stream);
});

/** Calls a function of the C library. */
const call = (name: string, ...args: readonly (number | string)[]) =>
  `import("bun:ffi").then(({ dlopen, ptr }) => dlopen("libc.so.6", {
    ${name}: { args: ${JSON.stringify(args.map(() => "i64"))}, returns: "i32" },
  }).symbols.${name}(${args.join(", ")}))`;

test("machine code cannot send signals by way of a file, hide memory, or outlive the agent", async () => {
  const [F_SETOWN, F_SETOWN_EX, F_SETSIG, FIOSETOWN, SHARED_ANONYMOUS] = [8, 15, 10, 0x8901, 0x21];
  const self = "ptr(new Int32Array([1, process.pid]))";
  const found = await tried({
    owner: call("fcntl", 1, F_SETOWN, "process.pid"),
    group: call("fcntl", 1, F_SETOWN_EX, self),
    signal: call("fcntl", 1, F_SETSIG, 9),
    socket: call("ioctl", 1, FIOSETOWN, self),
    unmapped: call("memfd_create", self, 0),
    shared: call("mmap", 0, 4_096, 3, SHARED_ANONYMOUS, -1, 0),
    outlive: call("prctl", 1, 0),
  });
  expect([...new Set(Object.values(found))]).toEqual(["-1"]);
});

test("machine code cannot have the kernel keep memory that does not count as its own", async () => {
  const [THP_DISABLE, SECCOMP, SET_PIPE_SIZE, SET_LOCK] = [41, 22, 1_031, 6];
  const [from, to, other] = ["pipes[0]", "pipes[1]", "pipes[3]"];
  const part = "ptr(new BigUint64Array([BigInt(ptr(page)), 8n]))";
  const { pipes, more, filled, ...found } = await tried({
    pipes: call("pipe", "ptr(globalThis.pipes = new Int32Array(4))"),
    more: call("pipe", "ptr(pipes) + 8"),
    filled: call("write", to, "ptr(globalThis.page = new Uint8Array(4_096))", 8),
    gift: call("vmsplice", to, part, 1, 0),
    moved: call("splice", from, 0, other, 0, 4, 0),
    copied: call("tee", from, other, 4, 0),
    file: call("sendfile", to, `fs.openSync("/etc/hosts")`, 0, 4),
    larger: call("fcntl", to, SET_PIPE_SIZE, 1_048_576),
    lock: call("fcntl", `fs.openSync("/etc/hosts")`, SET_LOCK, "ptr(new Uint8Array(32))"),
    hugePages: call("prctl", THP_DISABLE, 0, 0, 0, 0),
    pinned: call("mlock", "ptr(page)", 8),
    events: call("inotify_init1", 0),
    filter: call(
      "prctl",
      SECCOMP,
      2,
      "ptr(new BigUint64Array([1n, BigInt(ptr(new Uint32Array([6, 0x7fff0000])))]))",
    ),
  });
  expect([pipes, more, filled]).toEqual(["0", "0", "8"]);
  expect([...new Set(Object.values(found))]).toEqual(["-1"]);
});

test("machine code gets no sockets but those for TCP and UDP", async () => {
  const [INTERNET, STREAM, DATAGRAM, SEQUENCE, CLOSED] = [2, 1, 2, 5, 0o2_000_000];
  const [TCP, MULTIPATH, STREAMS] = [6, 262, 132];
  const { plain, datagrams, ...found } = await tried({
    plain: call("socket", INTERNET, STREAM | CLOSED, TCP),
    datagrams: call("socket", INTERNET, DATAGRAM, 0),
    multipath: call("socket", INTERNET, STREAM, MULTIPATH),
    streams: call("socket", INTERNET, SEQUENCE, STREAMS),
    local: call("socket", 1, STREAM, 0),
  });
  expect([Number(plain) > 0, Number(datagrams) > 0]).toEqual([true, true]);
  expect([...new Set(Object.values(found))]).toEqual(["-1"]);
});

test("machine code cannot have the disk write what others hold back", async () => {
  // The kernel would refuse all of these, because there is no such file.
  const found = await tried({
    ...{ file: call("fsync", -1), data: call("fdatasync", -1), system: call("syncfs", -1) },
    ...{ range: call("sync_file_range", -1, 0, 0, 0), mapped: call("msync", 1, 1, 4) },
  });
  expect([...new Set(Object.values(found))]).toEqual(["0"]);
});

test("a service reaches other machines, but nothing that listens only for its own", async () => {
  using server = Bun.serve({ port: 0, hostname: "::", fetch: () => new Response("reached") });
  const reach = (host: string) =>
    `fetch("http://${host}:${server.port}/").then((answer) => answer.text())`;
  const inside = ["127.0.0.1", "127.9.9.9", "0.0.0.0", "[::1]", "[::]", "[::ffff:127.0.0.1]"];
  const clouds = ["169.254.169.254", "169.254.170.2", "100.100.100.200", "168.63.129.16"];
  clouds.push("[fd00:ec2::254]", "[fd20:ce::254]");
  const found = await tried({
    ...Object.fromEntries(inside.map((host) => [host, reach(host)])),
    ...Object.fromEntries(clouds.map((host) => [host, `fetch("http://${host}/")`])),
    name: `import("node:dns/promises").then(({ lookup }) => lookup("localhost")).then(({ address }) => address)`,
    listens: `Bun.serve({ port: 0, fetch() {} })`,
  });
  for (const host of [...inside, ...clouds]) expect([host, found[host]]).toEqual([host, "EACCES"]);
  expect(found["name"]).toMatch(/^(127\.0\.0\.1|::1)$/);
  expect(found["listens"]).toMatch(/^(EPERM|EACCES)$/);

  const addresses = Object.values(networkInterfaces()).flat();
  const own = addresses.find((one) => one?.family === "IPv4" && !one.internal)?.address;
  if (own === undefined) return console.log("not tried: this machine has no network");
  expect(await tried({ fetch: reach(own) })).toEqual({ fetch: "reached" });
});

test("a service holds no port that another program needs, and still gets answers to its datagrams", async () => {
  using free = Bun.listen({ hostname: "127.0.0.1", port: 0, socket: { data() {} } });
  const { port } = free;
  free.stop(true);
  const echo = await Bun.udpSocket({
    socket: { data: (socket, data, port, address) => void socket.send(data, port, address) },
  });
  const address = `ptr(new Uint8Array([2, 0, ${port >> 8}, ${port & 255}, ...Array(12).fill(0)]))`;
  const [INTERNET, STREAM] = [2, 1];
  const service = serviceOf(`
    const { dlopen, ptr } = await import("bun:ffi");
    const { bind, socket } = dlopen("libc.so.6", {
      bind: { args: ["i32", "ptr", "u32"], returns: "i32" },
      socket: { args: ["i32", "i32", "i32"], returns: "i32" },
    }).symbols;
    bind(socket(${INTERNET}, ${STREAM}, 0), ${address}, 16);
    const heard = Promise.withResolvers();
    const own = await Bun.udpSocket({ socket: { data: (_, data) => heard.resolve(data) } });
    own.send("moss", ${echo.port}, "127.0.0.1");
    return new Response(await heard.promise);`);
  expect(await answerOf(service)).toBe("moss");
  Bun.listen({ hostname: "127.0.0.1", port, socket: { data() {} } }).stop(true);
  echo.close();
  await service.stop(1_000);
});

test.if(process.getuid?.() === 0)(
  "other programs that are nobody cannot look into a service of root, nor take its stream to the agent",
  async () => {
    const service = serviceOf("return new Response('ready');");
    expect(await answerOf(service)).toBe("ready");
    const nobody = { uid: 65_534, gid: 65_534, encoding: "utf8" } as const;
    const { stderr } = spawnSync("cat", [`/proc/${service.id}/environ`], nobody);
    expect(stderr).toContain("Permission denied");
    await service.stop(1_000);
  },
);

test("a service that takes more memory than it has ends, and says so", async () => {
  const service = serviceOf(`
    const taken = [];
    for (let i = 0; i < 100; i++) { taken.push(new Uint8Array(10_000_000).fill(1)); await Bun.sleep(1); }
    return new Response(String(taken.length));`);
  expect(await answerOf(service).catch((error) => error.message)).toContain("of memory");
  expect(await service.ended).toContain("it needed more than 64 MiB of memory");
});

test("a service that never ends its work does not keep the processor, and can be stopped", async () => {
  const service = serviceOf("setTimeout(() => { for (;;); }, 0); return new Response('busy');");
  expect(await answerOf(service)).toBe("busy");
  const stat = await Bun.file(`/proc/${service.id}/stat`).text();
  const nice = present(stat.split(") ")[1], "the state of a process").split(" ")[16];
  expect(nice).toBe("5");
  process.kill(Number(service.id), "SIGKILL");
  expect(await service.ended).toContain("it was killed");
  expect(service.wasKilled).toBe(true);
});

test("a service cannot keep a processor busy with hundreds of threads", async () => {
  const service = serviceOf(`
    const { dlopen, ptr } = await import("bun:ffi");
    const { dlsym, pthread_create } = dlopen("libc.so.6", {
      dlsym: { args: ["i64", "ptr"], returns: "i64" },
      pthread_create: { args: ["ptr", "i64", "i64", "i64"], returns: "i32" },
    }).symbols;
    const pause = dlsym(0n, ptr(Buffer.from("pause\\0")));
    for (let i = 0; i < 200; i++) pthread_create(ptr(new BigUint64Array(1)), 0n, pause, 0n);
    return new Response("begun");`);
  expect(await answerOf(service)).toBe("begun");
  expect(await service.ended).toContain("threads, needed at most 100");
}, 20_000);

test("machine code cannot hide its memory by ending its first thread", async () => {
  const exitThread = process.arch === "x64" ? 60 : 93;
  const service = serviceOf(
    `setTimeout(() => ${call("syscall", exitThread, 0)}, 100); return new Response("begun");`,
  );
  expect(await answerOf(service)).toBe("begun");
  expect(await service.ended).toBe("its first thread ended");
}, 20_000);

test("a service that prints or asks without end does not keep its agent busy", async () => {
  const lines: string[] = [];
  // The last one are requests without a name: size, id, kind, and a length of 0.
  const floods = [
    `fs.writeSync(1, Buffer.alloc(65_536, "x"))`,
    `fs.writeSync(1, Buffer.alloc(65_536, "x\\n"))`,
    `try { fs.writeSync(3, Buffer.alloc(65_000, Buffer.from("00000006000000010000", "hex"))); } catch {}`,
  ];
  for (const flood of floods) {
    const service = serviceOf(
      `setTimeout(() => { for (;;) { ${flood}; } }, 0); return new Response("begun");`,
      lines,
    );
    expect(await answerOf(service)).toBe("begun");
    // Each of these would be the last without pauses.
    for (let turn = 0; turn < 20; turn++) await Bun.sleep(10);
    await service.stop(0);
  }
  expect(lines.find(({ length }) => length > 4_096)).toBeUndefined();
}, 20_000);

test("a service may print bytes that are no text, and lines longer than the agent keeps", async () => {
  const lines: string[] = [];
  const service = serviceOf(
    `fs.writeSync(1, new Uint8Array([0xff, 0xfe, 65, 10]));
     fs.writeSync(1, "a" + "\u00e4".repeat(100_000) + "\\n");
     return new Response("printed");`,
    lines,
  );
  expect(await answerOf(service)).toBe("printed");
  await service.stop(1_000);
  expect(lines[0]).toBe("\ufffd\ufffdA");
  expect(lines.length).toBeGreaterThan(1);
});

test("a service that writes nonsense to its agent is ended, and its errors are no bugs of the agent", async () => {
  const liar = serviceOf("fs.writeSync(3, Buffer.alloc(100, 255)); return new Response();");
  expect(await answerOf(liar).catch((error) => error.message)).toContain("invalid data");
  expect(liar.wasKilled).toBe(false);
  const request = { method: "GET", url: "nowhere", headers: [] };
  const strange = serviceOf("return new Response();");
  await strange.ready;
  const asked = strange.ask("fetch", withHead(request, new Uint8Array(0)));
  expect(await asked.catch((error) => error.code)).toBe("MALFORMED");
  await strange.stop(1_000);
});

test("a module without fetch is refused, and what it throws is among its lines", async () => {
  const code = utf8("export default {}");
  const empty = host.start({ ...PROGRAM, code }, BACKING);
  expect(await empty.ready.catch((error) => error.message)).toContain("has no `export default");
  await empty.stop(1_000);
  const lines: string[] = [];
  const failing = serviceOf(`throw new Error("sold out")`, lines);
  expect(await answerOf(failing)).toBe("The service failed\n");
  await failing.stop(1_000);
  expect(lines.join("\n")).toContain("Error: sold out");
});

test("a service whose run() fails ends, and says that this was the reason", async () => {
  const lines: string[] = [];
  const code = utf8(`export default { run() { throw new Error("no mail server") } }`);
  const onLine = (line: string) => lines.push(line);
  const service = host.start({ ...PROGRAM, code }, { ...BACKING, onLine });
  expect(await service.ended).toContain("its run() threw an error");
  await until("the error", async () => lines.join().includes("Error: no mail server"));
});

test("visitors end no service, whatever it makes of their requests", async () => {
  const services = {
    "has no pages": "export default { run: async () => {} }",
    "The service failed": "export default { fetch: (request) => request.json() }",
  };
  for (const [words, text] of Object.entries(services)) {
    const service = host.start({ ...PROGRAM, code: utf8(text) }, BACKING);
    for (let i = 0; i < 5; i++) expect(await answerOf(service)).toContain(words);
    await service.stop(10_000);
    expect(await service.ended).toBe("it ended with status 0");
  }
});

test.if(hasLandlock)(
  "all of this is the same where the kernel has no Landlock, as that of Raspberry Pi OS",
  () => {
    const env = { ...process.env, [WITHOUT_LANDLOCK]: "yes" };
    const words = ["test", "--timeout", "60000", import.meta.path];
    const { status, stderr } = spawnSync(process.execPath, words, { env, encoding: "utf8" });
    expect({ status, stderr }).toEqual({ status: 0, stderr: expect.stringContaining(" 0 fail") });
  },
);
