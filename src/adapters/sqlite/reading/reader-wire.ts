/**
 * Messages between the agent and its reader processes. Each frame has its length in 4 bytes (little endian), then its
 * content.
 */

import { deserialize, serialize } from "node:v8";
import { freeBytes } from "../../../base/index.ts";
import { PackReader, PackWriter, type SqlRole } from "../../../domain/sql/index.ts";
import type { InteractiveOpening } from "../../../ports/index.ts";
import { packFailure, unpackFailure } from "../call-codec.ts";
import type { ReaderFile } from "./readers.ts";

/** `file` is the number of a file that an earlier call has described. The process opens it when it is first used. */
export type ReaderCall =
  | { readonly name: "file"; readonly file: number; readonly options: ReaderFile }
  | { readonly name: "open-snapshot"; readonly file: number; readonly snapshot: number }
  | { readonly name: "close-snapshot"; readonly file: number; readonly snapshot: number }
  | {
      readonly name: "rehearse";
      readonly file: number;
      readonly opening: Omit<InteractiveOpening, "program">;
      readonly program: readonly Uint8Array[];
    }
  | {
      readonly name: "query";
      readonly file: number;
      /** 0 for the present state. */
      readonly snapshot: number;
      readonly role: SqlRole;
      readonly timeMs: number;
      /** The pieces from `packProgram`. */
      readonly program: readonly Uint8Array[];
    };

const DONE = 0;
const FAILED = 1;
const HEAD_SIZE = 4;

/** Returns the call in pieces, so that the program is not copied. */
export function encodeCall(call: ReaderCall): readonly Uint8Array[] {
  const writer = new PackWriter();
  writer.bytes(serialize({ ...call, program: [] }));
  return [writer.finish(), ...("program" in call ? call.program : [])];
}

export function decodeCall(bytes: Uint8Array): ReaderCall {
  const reader = new PackReader(bytes, "a call of the agent");
  const call = deserialize(reader.bytes());
  return { ...call, program: [bytes.subarray(reader.offset)] };
}

/** The pieces of an answer: of the result, or of the error that was thrown. */
export function encodeAnswer(work: () => readonly Uint8Array[]): readonly Uint8Array[] {
  try {
    return [Uint8Array.of(DONE), ...work()];
  } catch (error) {
    return [Uint8Array.of(FAILED), Buffer.from(JSON.stringify(packFailure(error)))];
  }
}

/** Decodes a reader's answer, and throws the error if it is one. */
export function decodeAnswer(frame: Uint8Array): Uint8Array {
  const bytes = frame.subarray(1);
  if (frame[0] === DONE) return bytes;
  throw unpackFailure(JSON.parse(Buffer.from(bytes).toString()));
}

export function frameHead(pieces: readonly Uint8Array[]): Uint8Array {
  const head = Buffer.allocUnsafe(HEAD_SIZE);
  head.writeUInt32LE(sizeOf(pieces));
  return head;
}

export function sizeOf(pieces: readonly Uint8Array[]): number {
  return pieces.reduce((sum, { length }) => sum + length, 0);
}

/**
 * Joins pieces to frames. PERF: each piece is copied once and its memory freed at once, which else would be needed
 * twice.
 */
export class FrameCutter {
  /** The beginning of an incomplete head. */
  #rest: Uint8Array = new Uint8Array(0);
  #frame: Uint8Array | null = null;
  #filled = 0;

  /** Returns the frames that are complete now. They may share the piece's memory. */
  push(piece: Uint8Array): Uint8Array[] {
    const frames: Uint8Array[] = [];
    let left = this.#rest.length === 0 ? piece : Buffer.concat([this.#rest, piece]);
    this.#rest = left.subarray(0, 0);
    while (left.length > 0) {
      if (this.#frame === null && left.length < HEAD_SIZE) {
        this.#rest = left;
        break;
      }
      if (this.#frame === null) {
        const size = Buffer.from(left.buffer, left.byteOffset, HEAD_SIZE).readUInt32LE();
        left = left.subarray(HEAD_SIZE);
        if (size <= left.length) {
          frames.push(left.subarray(0, size));
          left = left.subarray(size);
          continue;
        }
        this.#frame = Buffer.allocUnsafeSlow(size);
        this.#filled = 0;
      }
      const part = left.subarray(0, this.#frame.length - this.#filled);
      this.#frame.set(part, this.#filled);
      this.#filled += part.length;
      left = left.subarray(part.length);
      if (part.length === part.buffer.byteLength) freeBytes(part);
      if (this.#filled < this.#frame.length) break;
      frames.push(this.#frame);
      this.#frame = null;
    }
    return frames;
  }
}
