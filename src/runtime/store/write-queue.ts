/**
 * The writes that wait for a batch of the leader. The nodes that sent them take turns, so one that sends thousands keeps only its
 * own clients waiting.
 */

import type { MyceliumError, NodeId } from "../../base/index.ts";
import type { ProgramResult } from "../../domain/sql/index.ts";
import type { LongWork } from "./transactions/writer-time.ts";

/** Requests that one node has sent together. */
export interface Bundle {
  readonly payload: Uint8Array;
  readonly requestCount: number;
  /** The client of a long write that was set aside; null for first attempts. */
  readonly sender: string | null;
}

export interface WriteTask {
  /** The node that sent it. */
  readonly from: NodeId;
  readonly bundle: Bundle;
  /** Position of the request in its bundle. */
  readonly position: number;
  /** Whether it is known to need a transaction of its own. */
  alone: boolean;
  /** The long work for which this request had to wait. */
  heldUpBy: LongWork | null;
  readonly resolve: (result: ProgramResult) => void;
  /** NOT_LEADER means certainly not applied; OUTCOME_UNKNOWN that it may have been or still will be. */
  readonly reject: (error: MyceliumError) => void;
}

interface Limits {
  readonly countMax: number;
  readonly bytesMax: number;
}

/** The waiting tasks of one node, in order of arrival. */
class Line {
  tasks: WriteTask[] = [];
  bytes = 0;
}

export class WriteQueue {
  /** The queue of each node with waiting requests. The node whose turn is next comes first. */
  readonly #lines = new Map<NodeId, Line>();
  #hadLarge = false;
  #count = 0;
  #bytes = 0;

  get count(): number {
    return this.#count;
  }

  /** Whether this node has to wait until it may send more. While others fill the queue, it still gets its share. */
  isFullFor(from: NodeId, { countMax, bytesMax }: Limits): boolean {
    if (this.#count < countMax && this.#bytes < bytesMax) return false;
    const line = this.#lines.get(from);
    if (line === undefined) return false;
    const { size } = this.#lines;
    return line.tasks.length * size >= countMax || line.bytes * size >= bytesMax;
  }

  push(task: WriteTask): void {
    this.#lineOf(task).tasks.push(task);
  }

  /** Makes it the next one of its node. */
  putBack(task: WriteTask): void {
    this.#lineOf(task).tasks.unshift(task);
  }

  /** Notes that all waiting tasks were delayed by this work. */
  heldUpBy(work: LongWork): void {
    for (const { tasks } of this.#lines.values()) for (const task of tasks) task.heldUpBy = work;
  }

  /**
   * Takes the next batch: one task that is large or needs its own transaction, or as many others as the limits allow. After a large
   * one come all others that wait.
   */
  take({ countMax, bytesMax }: Limits): readonly WriteTask[] {
    const isLarge = (task: WriteTask) => weigh(task) > bytesMax;
    const waiting = this.#inTurns();
    const small = this.#hadLarge ? waiting.find((task) => !isLarge(task)) : undefined;
    const first = small ?? waiting[0];
    if (first === undefined) return [];
    this.#hadLarge = isLarge(first);
    const taken = new Set([first]);
    let room = first.alone || this.#hadLarge ? 0 : bytesMax - weigh(first);
    for (const task of waiting) {
      if (room <= 0 || taken.size >= countMax) break;
      if (task.alone || weigh(task) > room || taken.has(task)) continue;
      taken.add(task);
      room -= weigh(task);
    }
    return this.#remove(taken, first.from);
  }

  drain(): readonly WriteTask[] {
    const all = [...this.#lines.values()].flatMap(({ tasks }) => tasks);
    this.#lines.clear();
    this.#count = 0;
    this.#bytes = 0;
    return all;
  }

  /** The line that this task enters now. */
  #lineOf(task: WriteTask): Line {
    const line = this.#lines.getOrInsertComputed(task.from, () => new Line());
    line.bytes += weigh(task);
    this.#bytes += weigh(task);
    this.#count++;
    return line;
  }

  /** The first task of each node, then their second ones, and so on. */
  #inTurns(): readonly WriteTask[] {
    const lines = [...this.#lines.values()].map(({ tasks }) => tasks);
    if (lines.length === 1) return lines[0] ?? [];
    const longest = Math.max(0, ...lines.map(({ length }) => length));
    const waiting: WriteTask[] = [];
    for (let i = 0; i < longest; i++) {
      for (const line of lines) if (line[i] !== undefined) waiting.push(line[i] as WriteTask);
    }
    return waiting;
  }

  /** Removes a batch. In it, the nodes with the fewest tasks come first, because its time may end before all have run. */
  #remove(taken: ReadonlySet<WriteTask>, served: NodeId): readonly WriteTask[] {
    const batch: (readonly WriteTask[])[] = [];
    for (const [from, line] of [...this.#lines]) {
      const own = line.tasks.filter((task) => taken.has(task));
      batch.push(own);
      line.tasks = line.tasks.filter((task) => !taken.has(task));
      for (const task of own) {
        line.bytes -= weigh(task);
        this.#bytes -= weigh(task);
      }
      this.#count -= own.length;
      // Whose turn it was comes last now.
      if (from === served || line.tasks.length === 0) this.#lines.delete(from);
      if (line.tasks.length > 0) this.#lines.set(from, line);
    }
    return batch.sort((a, b) => a.length - b.length).flat();
  }
}

/** A task's share of its bundle's bytes. */
function weigh({ bundle }: WriteTask): number {
  return Math.ceil(bundle.payload.length / Math.max(1, bundle.requestCount));
}
