/**
 * Returns memory that an idle process does not need: garbage from loading, and unused pages of the executable. Small
 * boards need it for other programs. Also limits how many connections are accepted at once.
 */

import { dlopen, FFIType } from "bun:ffi";
import { closeSync, openSync, readFileSync, readSync } from "node:fs";
import { assert } from "../../base/index.ts";

/** madvise(2): drops the pages of an unchanged file mapping from memory; the next access reads them again. */
const MADV_DONTNEED = 4;
/** ELF section of the compiled program and its bytecode, which is read only once. */
const PROGRAM_SECTION = ".bun";
/** proc_pid_pagemap(5) has 8 bytes per page: bit 63 means present, bit 61 unchanged from the file. */
const PRESENT_BIT = 63n;
const FILE_BIT = 61n;

interface Range {
  readonly from: bigint;
  readonly to: bigint;
}

/** Collects garbage and drops all caches, including compiled code, which is compiled again when needed. */
export function collectGarbage(): void {
  Bun.gc(true);
  Bun.shrink();
}

/** Drops the executable's unchanged pages from memory; they are read again from the file when used. */
export function dropFilePages(): void {
  const libc = dlopen("libc.so.6", {
    madvise: { args: [FFIType.u64, FFIType.u64, FFIType.i32], returns: FFIType.i32 },
    getpagesize: { args: [], returns: FFIType.i32 },
  });
  const pageBytes = BigInt(libc.symbols.getpagesize());
  // The result is ignored: failure only means that the memory stays in use.
  for (const { from, to } of [...unchangedMappings(process.execPath), ...programRange(pageBytes)]) {
    libc.symbols.madvise(from, to - from, MADV_DONTNEED);
  }
  libc.close();
}

/** Read-only mappings of a file, whose pages equal the file. */
function unchangedMappings(file: string): Range[] {
  const ranges: Range[] = [];
  let current: Range | null = null;
  for (const line of readFileSync("/proc/self/smaps", "utf8").split("\n")) {
    const [, from, to, path] =
      /^([0-9a-f]+)-([0-9a-f]+) r-[-x]p \S+ \S+ \d+ +(\S.*)$/.exec(line) ?? [];
    if (from !== undefined && path === file) {
      current = { from: BigInt(`0x${from}`), to: BigInt(`0x${to}`) };
    } else if (/^[0-9a-f]+-/.test(line)) current = null;
    else if (current !== null && /^Anonymous:\s+0 kB/.test(line)) ranges.push(current);
  }
  return ranges;
}

/** The section with the program. Its mapping is writable, so pages that were changed must be kept. */
function programRange(pageBytes: bigint): Range[] {
  const section = sectionRange(process.execPath, PROGRAM_SECTION);
  if (section === null) return [];
  const first = (section.from + pageBytes - 1n) / pageBytes;
  const end = section.to / pageBytes;
  if (end <= first || !areUnchanged(first, end)) return [];
  return [{ from: first * pageBytes, to: end * pageBytes }];
}

function areUnchanged(firstPage: bigint, endPage: bigint): boolean {
  const entries = Buffer.alloc(Number((endPage - firstPage) * 8n));
  const file = openSync("/proc/self/pagemap", "r");
  try {
    const readBytes = readSync(file, entries, 0, entries.length, firstPage * 8n);
    if (readBytes !== entries.length) return false;
  } finally {
    closeSync(file);
  }
  for (let at = 0; at < entries.length; at += 8) {
    const entry = entries.readBigUInt64LE(at);
    const isPresent = ((entry >> PRESENT_BIT) & 1n) === 1n;
    if (isPresent && ((entry >> FILE_BIT) & 1n) === 0n) return false;
  }
  return true;
}

// Accepting few connections per turn of the event loop, so that a flood does not block it (native/accept-turns.h).

/** Accepting one takes up to 0.2 ms, and a client's write needs a dozen turns of the event loop. */
export const ACCEPTS_PER_TURN_MAX = 4;

/** Sets the limit for all listeners of this process. */
export function boundAccepts(guardPath: string): void {
  const { symbols } = dlopen(guardPath, {
    mycelium_bound_accepts: { args: [FFIType.i32], returns: FFIType.i32 },
  });
  const isBound = symbols.mycelium_bound_accepts(ACCEPTS_PER_TURN_MAX) === 1;
  assert(isBound, "this runtime accepts connections by another call than accept4()");
}

/** Sets the port on which remote clients that do not speak TLS are told to use it (native/tell-of-tls.h); 0 for none. */
export function tellOfTlsOn(port: number, guardPath: string): void {
  const { symbols } = dlopen(guardPath, {
    mycelium_tls_port: { args: [FFIType.i32], returns: FFIType.void },
  });
  symbols.mycelium_tls_port(port);
}

// Finding a section of the executable in memory (elf(5)): 64-bit, little-endian, not relocated.

const HEADER_BYTES = 64;
const MAGIC = 0x464c457f;
const CLASS_64 = 2;
const LITTLE_ENDIAN = 1;
/** Files with more sections are not ours. */
const SECTION_COUNT_MAX = 256;
const NAMES_BYTES_MAX = 65_536;

/** The section's addresses; null when it or a suitable ELF file does not exist. */
export function sectionRange(path: string, name: string): { from: bigint; to: bigint } | null {
  const file = openSync(path, "r");
  const read = (offset: bigint, sizeBytes: number): Buffer => {
    const bytes = Buffer.alloc(sizeBytes);
    return bytes.subarray(0, readSync(file, bytes, 0, sizeBytes, offset));
  };
  try {
    return find(read, name);
  } finally {
    closeSync(file);
  }
}

function find(
  read: (offset: bigint, sizeBytes: number) => Buffer,
  name: string,
): { from: bigint; to: bigint } | null {
  const header = read(0n, HEADER_BYTES);
  const isElf = header.length === HEADER_BYTES && header.readUInt32LE(0) === MAGIC;
  if (!isElf || header[4] !== CLASS_64 || header[5] !== LITTLE_ENDIAN) return null;
  const entryBytes = header.readUInt16LE(0x3a);
  const count = header.readUInt16LE(0x3c);
  const namesAt = header.readUInt16LE(0x3e);
  if (entryBytes < 64 || count > SECTION_COUNT_MAX || namesAt >= count) return null;
  const table = read(header.readBigUInt64LE(0x28), count * entryBytes);
  if (table.length < count * entryBytes) return null;
  const sections = Array.from({ length: count }, (_, i) => table.subarray(i * entryBytes));
  const strings = sections[namesAt];
  if (strings === undefined) return null;
  const namesBytes = Math.min(NAMES_BYTES_MAX, Number(strings.readBigUInt64LE(0x20)));
  const names = read(strings.readBigUInt64LE(0x18), namesBytes).toString("latin1");
  for (const section of sections) {
    if (!names.startsWith(`${name}\0`, section.readUInt32LE(0))) continue;
    const from = section.readBigUInt64LE(0x10);
    return { from, to: from + section.readBigUInt64LE(0x20) };
  }
  return null;
}
