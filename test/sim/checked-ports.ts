/** Wraps a node's ports, so that the invariants see everything that passes through them. Nothing is changed. */

import type { GroupId } from "../../src/base/index.ts";
import type {
  GroupLog,
  LogStore,
  LogWrite,
  StateMachine,
  Transport,
  TransportHandler,
} from "../../src/ports/index.ts";
import {
  Consensus,
  type ConsensusOptions,
  type OpenGroup,
  PROMISES_CHANNEL,
  RAFT_CHANNEL,
} from "../../src/runtime/consensus/index.ts";
import type { Machine } from "./machine.ts";
import { MAIN, type World } from "./world.ts";

export function checkedLogStore(logStore: LogStore, machine: Machine, world: World): LogStore {
  return {
    open: () => logStore.open(),
    create: (group, snapshot) => logStore.create(group, snapshot),
    append: (writes) => {
      for (const write of writes) {
        world.invariants.appends(machine.node, write);
        world.rules.appends(machine, write);
        tellMoments(write, machine, world);
      }
      return logStore.append(writes);
    },
    entries: (group, from, to, sizeBytesMax) => logStore.entries(group, from, to, sizeBytesMax),
    termOf: (group, index) => logStore.termOf(group, index),
    compact: (group, snapshot) => {
      if (group === MAIN) world.rules.cuts(machine, snapshot);
      return logStore.compact(group, snapshot);
    },
    reset: (group, snapshot) => {
      if (group === MAIN) world.rules.cuts(machine, snapshot);
      return logStore.reset(group, snapshot);
    },
    remove: (group) => {
      world.dropped.add(group);
      return logStore.remove(group);
    },
    close: () => logStore.close(),
  };
}

function tellMoments(write: LogWrite, machine: Machine, world: World): void {
  if ((write.hardState?.votedFor ?? null) !== null) world.onMoment?.("vote", machine);
  if (
    write.entries.length > 1 &&
    machine.process?.replica(write.group)?.state.role === "follower"
  ) {
    world.onMoment?.("catch-up", machine);
  }
  if (write.entries.some((entry) => entry.kind === "configuration")) {
    world.onMoment?.("configuration", machine);
  }
}

function checkedStateMachine(
  stateMachine: StateMachine,
  group: GroupId,
  machine: Machine,
  world: World,
): StateMachine {
  return {
    apply: (entries) => {
      const term = machine.process?.leadsIn(group) ?? null;
      const [first] = entries;
      if (term !== null && first !== undefined && first.term < term) {
        world.onMoment?.("old-commit", machine);
      }
      world.invariants.applies(machine.node, group, entries);
      if (group === MAIN) world.committed.applies(entries);
      stateMachine.apply(entries);
      // Entries without an effect may count as applied before the batch ahead of them is committed.
      if (entries.some(({ kind }) => kind !== "command")) {
        world.scheduler.schedule(0, () => machine.process?.checkApplied(group));
      }
    },
    appliedIndex: () => stateMachine.appliedIndex(),
    leadershipChanged: (leadership) => {
      const { term, leader, ready } = leadership;
      const state = ready ? " ready" : "";
      world.trace.add(machine.name, `${group} term ${term} leader ${world.nameOf(leader)}${state}`);
      if (leader === machine.node) world.onMoment?.("lead", machine);
      if (leader === machine.node) world.invariants.leads(machine.node, group, term);
      stateMachine.leadershipChanged(leadership);
    },
    objection: (from, payload, isSettled) =>
      stateMachine.objection?.(from, payload, isSettled) ?? null,
    installSnapshot: (source, atLeast) => {
      world.trace.add(machine.name, `${group} needs a snapshot at ${atLeast}`);
      return stateMachine.installSnapshot(source, atLeast);
    },
  };
}

function checkedGroupLog(log: GroupLog, group: GroupId, machine: Machine, world: World): GroupLog {
  if (group !== MAIN) return log;
  return {
    leadership: () => log.leadership(),
    propose: (payload) => log.propose(payload),
    readIndex: async (timeoutMs) => {
      const confirmed = world.rules.asksForRead(machine);
      const index = await log.readIndex(timeoutMs);
      confirmed(index);
      return index;
    },
    metaAt: (index) => log.metaAt(index),
    entryAt: (index) => log.entryAt(index),
    compact: (durableIndex) => log.compact(durableIndex),
    handOver: (reason, to) => log.handOver(reason, to),
    shun: (node, reason) => log.shun(node, reason),
  };
}

/** Consensus that shows the invariants what passes between the log and each replica. */
export class CheckedConsensus extends Consensus {
  readonly logs = new Map<GroupId, GroupLog>();
  readonly #machine: Machine;
  readonly #world: World;

  constructor(options: ConsensusOptions, machine: Machine, world: World) {
    super(options);
    this.#machine = machine;
    this.#world = world;
  }

  override async open(opened: OpenGroup): Promise<GroupLog> {
    const { group, makeStateMachine } = opened;
    const [machine, world] = [this.#machine, this.#world];
    const log = await super.open({
      ...opened,
      makeStateMachine: (groupLog) => {
        const stateMachine = makeStateMachine(checkedGroupLog(groupLog, group, machine, world));
        return checkedStateMachine(stateMachine, group, machine, world);
      },
    });
    this.logs.set(group, log);
    return log;
  }
}

export function checkedTransport(transport: Transport, machine: Machine, world: World): Transport {
  return {
    start: (handler) => transport.start(checkedHandler(handler, machine, world)),
    setPeers: (peers) => transport.setPeers(peers),
    send: (to, channel, payload) => {
      if (channel === RAFT_CHANNEL) world.rules.sends(machine, to, payload);
      return transport.send(to, channel, payload);
    },
    request: (to, method, payload, timeoutMs) => transport.request(to, method, payload, timeoutMs),
    cut: (node, reason) => transport.cut(node, reason),
    links: () => transport.links(),
    close: () => transport.close(),
  };
}

/** Some nodes answer with lies. They only lie to nodes that can check them with others. */
function checkedHandler(
  handler: TransportHandler,
  machine: Machine,
  world: World,
): TransportHandler {
  return {
    admit: (hello) => handler.admit(hello),
    linkUp: (hello, address) => {
      world.membershipRules?.linkUp(machine, hello.node);
      handler.linkUp(hello, address);
    },
    linkDown: (node, reason) => handler.linkDown(node, reason),
    message: (from, channel, payload) => {
      const hear = () => handler.message(from, channel, payload);
      if (channel === PROMISES_CHANNEL) world.promises.told(machine, from, hear);
      else if (channel === RAFT_CHANNEL) world.rules.receives(machine, from, payload, hear);
      else hear();
    },
    request: (from, method, payload) => {
      const honest = (what: string, how: Uint8Array) => handler.request(from, what, how);
      const { falseLead, forger, node } = machine;
      if (falseLead !== null && method === "system/lead") return falseLead();
      const asking = world.machines.find((one) => one.node === from);
      const isLying = forger !== null && asking?.process?.members?.knowsEqualOf(node) === true;
      return isLying ? forger.answer(method, payload, honest) : honest(method, payload);
    },
  };
}
