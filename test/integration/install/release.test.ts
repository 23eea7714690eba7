/**
 * Tests the published install.sh with a release on loopback: `curl | sh`, offline, upgrades, and machines and mirrors
 * with many kinds of faults. A script replaces the node (fake-mycelium.sh). The real node is installed in
 * install.test.ts and by `build/run test:rootfs`.
 */

import { afterAll, afterEach, beforeEach, describe, expect, test } from "bun:test";
import {
  appendFileSync,
  chmodSync,
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { OWN_NAMES } from "../../../src/agent/state/node-state.ts";
import { makeRelease, makeReleaseKey, putSums, sha256 } from "./release-fixture.ts";

const FAKE = readFileSync(join(import.meta.dir, "fake-mycelium.sh"), "utf8");
const NAME = `mycelium-linux-${process.arch}`;
const TOOLS =
  "sh cksum awk cat chmod chown cmp cp curl cut date df dirname env find getconf grep head id ls mkdir mv openssl printf rm rmdir sed sha256sum sleep sync tail timeout tr uname wget";
const key = makeReleaseKey();
const root = mkdtempSync(join(tmpdir(), "mycelium-release-"));
const served = join(root, "served");
/** Answers of the mirror that replace files, by name. */
const altered = new Map<string, () => Response>();
const server = Bun.serve({
  port: 0,
  hostname: "127.0.0.1",
  fetch(request) {
    const name = decodeURIComponent(new URL(request.url).pathname.slice(1));
    const file = Bun.file(join(served, name));
    return (
      altered.get(name)?.() ??
      new Response(file.size > 0 ? file : null, { status: file.size > 0 ? 200 : 404 })
    );
  },
});
const url = `http://127.0.0.1:${server.port}`;

let machine = "";
let tools = "";

beforeEach(() => {
  machine = mkdtempSync(join(root, "machine-"));
  tools = join(machine, "tools");
  mkdirSync(tools);
  for (const tool of TOOLS.split(" ")) {
    const path = Bun.which(tool);
    if (path !== null) symlinkSync(path, join(tools, tool));
  }
  publish({ "0.1.0": "one" });
});
afterEach(() => {
  altered.clear();
  rmSync(served, { recursive: true });
  rmSync(machine, { recursive: true });
});
afterAll(async () => {
  await server.stop(true);
  rmSync(root, { recursive: true });
});

/** Publishes programs by version. `marks` are texts that make them different. */
function publish(marks: Record<string, string>): void {
  const versions = Object.fromEntries(
    Object.entries(marks).map(([version, mark]) => [version, Buffer.from(`${FAKE}# ${mark}\n`)]),
  );
  makeRelease({ directory: served, key, url, versions });
}

/** Writes what the launcher records when it reverts a version. */
function takeBack(refused: string, payload: string): void {
  mkdirSync(join(state(), "slots"), { recursive: true });
  const lines = [`payload ${payload}`, `refused ${refused}`, "reason it hung", ""];
  writeFileSync(join(state(), "slots/record"), lines.join("\n"));
}

/** Replaces a tool of the machine, or removes it if `script` is null. */
function tool(name: string, script: string | null): void {
  rmSync(join(tools, name), { force: true });
  if (script === null) return;
  writeFileSync(join(tools, name), `#!/bin/sh\n${script}\n`);
  chmodSync(join(tools, name), 0o755);
}

const prefix = () => join(machine, "prefix");
const state = () => join(machine, "state");
const program = () => join(prefix(), "bin/mycelium");
const places = () => ["--prefix", prefix(), "--state", state()];

interface Run {
  readonly flags?: readonly string[];
  readonly fails?: string;
  readonly environment?: Record<string, string>;
  readonly script?: string;
}

/** Runs `curl -fsSL URL/install.sh | sh -s -- FLAGS` with this machine's tools. */
async function install({ flags = [], fails = "", environment = {}, script }: Run = {}) {
  const child = Bun.spawn([join(tools, "sh"), "-s", "--", ...places(), ...flags], {
    cwd: machine,
    env: {
      PATH: tools,
      HOME: machine,
      FAKE_CALLS: join(machine, "calls"),
      FAKE_FAILS: fails,
      no_proxy: "127.0.0.1",
      ...environment,
    },
    stdin: Buffer.from(script ?? readFileSync(join(served, "install.sh"))),
    stdout: "pipe",
    stderr: "pipe",
  });
  const [out, error, status] = await Promise.all([
    new Response(child.stdout).text(),
    new Response(child.stderr).text(),
    child.exited,
  ]);
  return { status, out, error };
}

const calls = () => readFileSync(join(machine, "calls"), "utf8");

/** Expects a refusal with these words, and that nothing is left behind. */
async function expectRefused(words: string, run: Run = {}, status = 1): Promise<void> {
  const ending = await install(run);
  expect(ending).toMatchObject({ status, error: expect.stringContaining(words) });
  expect(existsSync(prefix())).toBe(false);
  expect(existsSync(state())).toBe(false);
}

describe("curl | sh", () => {
  test("installs a signed release, and starts a node that knows where to find updates", async () => {
    const { status, out, error } = await install();
    expect({ status, error }).toEqual({ status: 0, error: "" });
    expect(out).toContain("token create");
    expect(readFileSync(program(), "utf8")).toContain("# one");
    expect(readFileSync(join(prefix(), "lib/mycelium/release.pem"), "utf8")).toBe(key.publicPem);
    expect(calls()).toContain(`init --network=home --update-url=${url} --state=${state()}`);
    expect(readdirSync(join(prefix(), "bin"))).toEqual(["mycelium"]);
  });

  test("join TOKEN joins", async () => {
    expect((await install({ flags: ["join", "token-1"] })).status).toBe(0);
    expect(calls()).toContain(`join token-1 --update-url=${url}`);
  });

  test("does nothing the second time: no download and no restart", async () => {
    await install();
    const before = calls();
    altered.set(NAME, () => new Response("not to be asked", { status: 500 }));
    const { status, out } = await install();
    expect(status).toBe(0);
    expect(out).toContain("installed already");
    expect(calls().slice(before.length)).not.toContain("run ");
  });

  test("a newer release replaces the program, and the old one is kept", async () => {
    await install();
    publish({ "0.1.0": "one", "0.2.0": "two" });
    const { status, out } = await install();
    expect(status).toBe(0);
    expect(out).toContain("on trial");
    expect(readFileSync(program(), "utf8")).toContain("# two");
    expect(readFileSync(`${program()}.previous`, "utf8")).toContain("# one");
    expect(
      calls()
        .split("\n")
        .filter((call) => call.startsWith("run ")),
    ).toHaveLength(2);
  });

  test("refuses a version that this node has reverted, and says why", async () => {
    await install();
    publish({ "0.1.0": "one", "0.2.0": "two" });
    expect((await install()).status).toBe(0);
    const digest = sha256(readFileSync(program()));
    const before = calls();
    takeBack(digest, digest);
    for (const put of [() => {}, () => renameSync(`${program()}.previous`, program())]) {
      put();
      const bytes = readFileSync(program());
      const { status, error } = await install();
      expect({ status, error }).toMatchObject({
        status: 1,
        error: expect.stringContaining("taken back (it hung)"),
      });
      expect(readFileSync(program()).equals(bytes)).toBe(true);
    }
    expect(calls().slice(before.length)).not.toMatch(/^(run|stop) /m);
  });

  test("fails if a version is reverted before install.sh has checked it", async () => {
    await install();
    publish({ "0.1.0": "one", "0.2.0": "two" });
    const digest = sha256(Buffer.from(`${FAKE}# two\n`));
    const { status, error } = await install({ environment: { FAKE_REVERTS: digest } });
    expect({ status, error }).toMatchObject({
      status: 1,
      error: expect.stringContaining("the one before runs: it hung"),
    });
    expect(readFileSync(program(), "utf8")).toContain("# one");
  });

  test("replaces a reverted version by another one, and does not keep it as the old program", async () => {
    await install();
    publish({ "0.1.0": "one", "0.2.0": "two" });
    await install();
    const digest = sha256(readFileSync(program()));
    takeBack(digest, digest);
    publish({ "0.1.0": "one", "0.2.0": "two", "0.3.0": "three" });
    expect(await install()).toMatchObject({ status: 0 });
    expect(readFileSync(program(), "utf8")).toContain("# three");
    expect(readFileSync(`${program()}.previous`, "utf8")).toContain("# one");
  });

  test("installs a version that only the network has reverted", async () => {
    await install();
    publish({ "0.1.0": "one", "0.2.0": "two" });
    takeBack(sha256(Buffer.from(`${FAKE}# two\n`)), "0".repeat(64));
    expect(await install()).toMatchObject({ status: 0 });
    expect(readFileSync(program(), "utf8")).toContain("# two");
  });

  test("--version installs an older version", async () => {
    publish({ "0.1.0": "one", "0.2.0": "two" });
    expect((await install({ flags: ["--version", "0.1.0"] })).status).toBe(0);
    expect(readFileSync(program(), "utf8")).toContain("# one");
  });

  test("an unknown --version is refused with the known ones", () =>
    expectRefused("0.1.0/mycelium-linux-x64", { flags: ["--version=9.9.9"] }));

  test("--from installs from a directory and asks no server", async () => {
    altered.set("SHA256SUMS", () => new Response(null, { status: 500 }));
    const { status, out } = await install({ flags: ["--from", served] });
    expect({ status, out }).toMatchObject({ status: 0, out: expect.stringContaining(served) });
    expect(calls()).not.toContain("--update-url");
  });

  test("install.sh in a release directory installs that release", () => {
    const { exitCode } = Bun.spawnSync(["sh", join(served, "install.sh"), ...places()], {
      env: { PATH: tools, HOME: machine, FAKE_CALLS: join(machine, "calls") },
    });
    expect(exitCode).toBe(0);
    expect(calls()).not.toContain("--update-url");
  });

  test("four copied files are enough for an installation without a network", () => {
    const copied = join(machine, "copied");
    mkdirSync(copied);
    for (const name of ["install.sh", "SHA256SUMS", "SHA256SUMS.sig", NAME]) {
      copyFileSync(join(served, name), join(copied, name));
    }
    const check = ["--quiet", "--strict", "--ignore-missing", "-c", "SHA256SUMS"];
    expect(Bun.spawnSync(["sha256sum", ...check], { cwd: copied }).exitCode).toBe(0);
    const unshare = Bun.which("unshare") ?? "unshare";
    const apart = process.getuid?.() === 0 ? [unshare, "-n"] : [unshare, "-rn"];
    if (!existsSync(unshare) || Bun.spawnSync([...apart, "true"]).exitCode !== 0) {
      console.log("not tested: no network namespace to be had here");
      return;
    }
    const words = [join(tools, "sh"), join(copied, "install.sh"), ...places()];
    const { exitCode, stderr } = Bun.spawnSync([...apart, ...words], {
      env: { PATH: tools, HOME: machine, FAKE_CALLS: join(machine, "calls") },
    });
    expect({ exitCode, error: stderr.toString() }).toEqual({ exitCode: 0, error: "" });
    expect(calls()).toContain("init --network=home --state");
  });

  test("--dry-run changes nothing and asks no server", async () => {
    altered.set("SHA256SUMS", () => new Response(null, { status: 500 }));
    const { status, out } = await install({ flags: ["--dry-run"] });
    expect({ status, out }).toMatchObject({
      status: 0,
      out: expect.stringContaining("SHA256SUMS"),
    });
    expect(existsSync(prefix())).toBe(false);
    expect(existsSync(state())).toBe(false);
  });

  test("`join TOKEN` starts an existing node and lets it join, and keeps it if the join is refused", async () => {
    await install();
    expect((await install({ flags: ["--uninstall"] })).status).toBe(0);
    const { status, out } = await install({ flags: ["join", "token-2"] });
    expect({ status, out }).toMatchObject({ status: 0 });
    expect(calls()).toContain(`\njoin token-2 --state=${state()}\nstatus --check`);
    const refused = await install({ flags: ["join", "token-3"], fails: "join" });
    expect(refused.status).toBe(1);
    expect(refused.error).toContain("the node is as it was before");
    expect(existsSync(program())).toBe(true);
  });

  test("--purge after --uninstall gets the program once more, so that the node leaves its network", async () => {
    await install();
    const { out } = await install({ flags: ["--uninstall"] });
    expect(out).toContain("--purge");
    expect(existsSync(program())).toBe(false);
    expect(await install({ flags: ["--purge"] })).toMatchObject({ status: 0, error: "" });
    expect(calls()).toContain(`leave --yes --abandon --wipe --state=${state()}`);
    expect(existsSync(state())).toBe(false);
    expect(readdirSync(join(prefix(), "bin"))).toEqual([]);
  });

  test("a node that root made by hand is given to the service's user with all its files", async () => {
    if (process.getuid?.() !== 0) {
      console.log("not tested: only root makes such a node");
      return;
    }
    await install();
    mkdirSync(join(state(), "slots"), { mode: 0o700 });
    symlinkSync(program(), join(state(), "link"));
    const before = calls();
    // As on a machine whose own node is in this state directory, and whose service runs as nobody.
    const script = readFileSync(join(served, "install.sh"), "utf8")
      .replace("system_state=/var/lib/mycelium", `system_state=${state()}`)
      .replace("owner=mycelium;", "owner=nobody;")
      .replaceAll("/run/systemd/system", "/nowhere");
    expect(await install({ script })).toMatchObject({ status: 0, error: "" });
    const found = (...words: string[]) =>
      Bun.spawnSync(["find", state(), ...words]).stdout.toString();
    expect(found("!", "-user", "nobody", "!", "-name", "mycelium.pid")).toBe("");
    expect(statSync(program()).uid).toBe(0);
    // It stops before it is given away, and runs again.
    expect(calls().slice(before.length)).toMatch(/^stop (.|\n)*^run --background/m);
    const second = calls();
    expect(await install({ script })).toMatchObject({ status: 0 });
    expect(calls().slice(second.length)).not.toMatch(/^(run|stop) /m);
  });

  test("a user's node starts at boot by cron, or by the user's systemd if it exists", async () => {
    const line = `@reboot ${program()} run --background --state=${state()}\n`;
    const take = `cat >${machine}/cron.new && mv ${machine}/cron.new ${machine}/cron`;
    tool("crontab", `if [ "$1" = -l ]; then cat ${machine}/cron; else ${take}; fi`);
    const cron = () => readFileSync(join(machine, "cron"), "utf8");
    writeFileSync(join(machine, "cron"), "@daily true\n");
    expect((await install()).out).toContain("It starts at boot, by cron");
    await install();
    expect(cron()).toBe(`@daily true\n${line}`);
    await install({ flags: ["--uninstall"] });
    expect(cron()).toBe("@daily true\n");

    tool("systemctl", `echo "$*" >>${machine}/systemd`);
    tool("loginctl", `echo "$*" >>${machine}/systemd`);
    expect((await install()).out).toContain("It starts at boot, by its systemd unit mycelium-");
    expect(cron()).toBe("@daily true\n");
    const units = join(machine, ".config/systemd/user");
    const [unit = ""] = readdirSync(units);
    expect(readFileSync(join(units, unit), "utf8")).toContain(
      `ExecStart=${program()} run --background --state=${state()}\n`,
    );
    const said = readFileSync(join(machine, "systemd"), "utf8");
    expect(said).toContain(`--user enable -q ${unit}\nenable-linger\n`);
    await install({ flags: ["--uninstall"] });
    expect(readdirSync(units)).toEqual([]);
  });

  test("a node that stays installed starts at boot, also if its join was refused", async () => {
    tool("crontab", `[ "$1" = -l ] || cat >${machine}/cron`);
    await install();
    await install({ flags: ["--uninstall"] });
    rmSync(join(machine, "cron"));
    expect((await install({ flags: ["join", "token"], fails: "join" })).status).toBe(1);
    expect(readFileSync(join(machine, "cron"), "utf8")).toContain("@reboot");
  });

  test("if nothing starts the node at boot, says what to type", async () => {
    expect((await install()).out).toContain(`after a reboot type ${program()} run --background`);
  });

  test("--uninstall --purge first leaves the network, and says what to do if that fails", async () => {
    await install();
    await install({ flags: ["--uninstall", "--purge"] });
    expect(calls()).toContain(`leave --yes --abandon --wipe --state=${state()}\n`);
    await install();
    const { status, out } = await install({ flags: ["--uninstall", "--purge"], fails: "leave" });
    expect(status).toBe(0);
    expect(out).toContain("`mycelium node remove ID`");
    expect(existsSync(state())).toBe(false);
  });

  test("--uninstall keeps the data, --purge does not", async () => {
    await install();
    expect((await install({ flags: ["--uninstall"] })).status).toBe(0);
    expect(existsSync(program())).toBe(false);
    expect(existsSync(join(prefix(), "lib/mycelium"))).toBe(false);
    expect(existsSync(join(state(), "node.key"))).toBe(true);
    expect((await install({ flags: ["--uninstall", "--purge"] })).status).toBe(0);
    expect(existsSync(state())).toBe(false);
  });

  test("--purge deletes all that a node makes, and nothing that people have put beside it", async () => {
    await install();
    const others = [".env", "mycelium.copy.2026.db", "my notes.sqlite"];
    for (const name of [...OWN_NAMES, ...others]) writeFileSync(join(state(), name), "");
    for (const name of ["db", "db.left-0f3a5c7e-1", "logs.2.db", "old.1.db.dropped-1"]) {
      mkdirSync(join(state(), `mycelium.${name}`));
    }
    const { out, status } = await install({ flags: ["--purge"] });
    expect(status).toBe(0);
    expect(out).toContain("my notes.sqlite");
    expect(readdirSync(state()).sort()).toEqual(others.sort());
  });

  test("--purge leaves a directory alone that never had a node, whatever its files are called", async () => {
    mkdirSync(join(state(), "files"), { recursive: true });
    writeFileSync(join(state(), "config.toml"), "");
    expect((await install({ flags: ["--purge"] })).status).toBe(0);
    expect(readdirSync(state()).sort()).toEqual(["config.toml", "files"]);
  });

  test("a directory with other files becomes no state directory, and --purge leaves it as it is", async () => {
    const photo = join(state(), "photo.jpg");
    mkdirSync(state(), { recursive: true });
    writeFileSync(photo, "moss");
    expect(await install({ flags: ["--purge"] })).toMatchObject({ status: 0 });
    expect(readFileSync(photo, "utf8")).toBe("moss");
    const { error, status } = await install();
    expect(status).toBe(1);
    expect(error).toContain(`choose a directory of its own, as --state ${state()}/mycelium`);
    expect(readdirSync(state())).toEqual(["photo.jpg"]);
    expect(existsSync(program())).toBe(false);
    // An empty USB stick.
    rmSync(photo);
    tool("mountpoint", "exit 0");
    expect((await install()).error).toContain("choose a directory of its own");
  });

  test("--uninstall speaks of data only if there is some", async () => {
    const { out, status } = await install({ flags: ["--uninstall"] });
    expect(status).toBe(0);
    expect(out).toContain(`There is no node in ${state()}`);
    expect(out).not.toContain("The data stays");
  });

  test("where a new login finds the program, says that", async () => {
    const there = ["--prefix", join(machine, ".local")];
    expect((await install({ flags: there })).out).toContain("is not in your PATH: add it");
    writeFileSync(join(machine, ".profile"), 'PATH="$HOME/.local/bin:$PATH"\n');
    expect((await install({ flags: there })).out).toContain("log out and in again");
  });

  test("uses wget if there is no curl", async () => {
    tool("curl", null);
    expect((await install()).status).toBe(0);
  });

  test("an incomplete copy of install.sh does nothing", async () => {
    const whole = readFileSync(join(served, "install.sh"), "utf8").trimEnd();
    for (let cut = whole.length - 1; cut > 0; cut -= cut > whole.length - 40 ? 1 : 997) {
      const { out } = await install({ script: whole.slice(0, cut) });
      expect(out).toBe("");
    }
    expect(existsSync(prefix())).toBe(false);
  });
});

describe("an unsuitable machine: install.sh says why and leaves nothing behind", () => {
  test("a 32-bit processor", () => {
    tool("uname", '[ "$1" = -s ] && echo Linux || echo armv7l');
    return expectRefused("found armv7l");
  });

  test("a 32-bit system on a 64-bit processor", () => {
    tool("getconf", "echo 32");
    return expectRefused("32-bit system");
  });

  test("another system", () => {
    tool("uname", "echo Darwin");
    return expectRefused("found Darwin");
  });

  test("musl", () => {
    const script = readFileSync(join(served, "install.sh"), "utf8");
    return expectRefused("not musl", { script: script.replaceAll("loader=/lib", "loader=/none") });
  });

  test("a full disk", () => {
    tool("df", 'echo "Filesystem MB Used Available Capacity Mounted"; echo "d 9 9 300 9 /"');
    return expectRefused("300 MB free, 690 MB are needed");
  });

  test("no openssl", () => {
    tool("openssl", null);
    return expectRefused("openssl is missing");
  });

  test("neither curl nor wget", () => {
    tool("curl", null);
    tool("wget", null);
    return expectRefused("curl or wget is missing");
  });

  test("a port that is taken", () => expectRefused("not ready", { fails: "doctor" }));

  test("a program that does not run here", () =>
    expectRefused("does not run on this machine", { fails: "--launcher-verify" }));

  test("wrong values are refused before anything is done", async () => {
    for (const [flag, value] of [
      ...["abc", "0", "-1", "65536", "08080", "80 80", "999999999999"].map((one) => [
        "--port",
        one,
      ]),
      ...["65535", "x"].map((one) => ["--p2p-port", one]),
      ...["my home", "a'b", "x".repeat(64)].map((one) => ["--network", one]),
      ...["release", "file:///release", "https://"].map((one) => ["--url", one]),
    ] as [string, string][]) {
      await expectRefused(`${flag} needs`, { flags: [flag, value] }, 2);
    }
    for (const flags of [["--port=9091"], ["--port=8000", "--p2p-port=8000"]]) {
      await expectRefused("ports of their own", { flags }, 2);
    }
  });

  test("a token that is refused", () =>
    expectRefused("the join was refused", { flags: ["join", "t"], fails: "join" }));

  test("a proxy that is wrong", () =>
    expectRefused("a proxy is set in the environment", {
      environment: { no_proxy: "", http_proxy: "http://127.0.0.1:9" },
    }));

  test("no network", () =>
    expectRefused("without Internet use --from", { flags: ["--url", "http://127.0.0.1:9"] }));
});

describe("a mirror with wrong files is refused, and nothing is kept", () => {
  const sums = () => readFileSync(join(served, "SHA256SUMS"), "utf8");

  test("altered sums", () => {
    writeFileSync(
      join(served, "SHA256SUMS"),
      sums().replace(/^./, (digit) => (digit === "0" ? "1" : "0")),
    );
    return expectRefused("not signed by the release key");
  });

  test("sums signed by another key", () => {
    putSums(served, makeReleaseKey(), sums());
    return expectRefused("not signed by the release key");
  });

  test("a page of a captive portal", () => {
    altered.set("SHA256SUMS", () => new Response("<html>log in</html>"));
    return expectRefused("not signed by the release key");
  });

  test("an altered program", () => {
    appendFileSync(join(served, NAME), "# more\n");
    return expectRefused("was altered");
  });

  test("a program that is cut off", () => {
    altered.set(NAME, () => new Response(FAKE.slice(0, 100)));
    return expectRefused("was altered");
  });

  test("an endless download ends", () => {
    const chunk = new Uint8Array(1 << 20);
    altered.set(
      NAME,
      () => new Response(new ReadableStream({ pull: (controller) => controller.enqueue(chunk) })),
    );
    return expectRefused("cannot download");
  });

  test("the program of another architecture under this one's name", async () => {
    const other = process.arch === "x64" ? "arm64" : "x64";
    publish({ "0.1.0": "one" });
    appendFileSync(join(served, `mycelium-linux-${other}`), "# other\n");
    altered.set(NAME, () => new Response(Bun.file(join(served, `mycelium-linux-${other}`))));
    await expectRefused("was altered");
  });

  test("a refused upgrade does not change the running program", async () => {
    await install();
    publish({ "0.2.0": "two" });
    appendFileSync(join(served, NAME), "# more\n");
    const before = calls();
    expect((await install()).status).toBe(1);
    expect(readFileSync(program(), "utf8")).toContain("# one");
    expect(existsSync(`${program()}.previous`)).toBe(false);
    expect(calls()).toBe(before);
  });
});
