/**
 * Requests to a member of a growing network, as operators, joining nodes and hostile members send them, and the state
 * that the simulator checks.
 */

import { Admission } from "../../src/agent/admission.ts";
import { Members } from "../../src/agent/members.ts";
import { RaftGroups } from "../../src/agent/raft-groups.ts";
import type { RunningNode } from "../../src/agent/running-node.ts";
import { Search } from "../../src/agent/search.ts";
import { ShardServices } from "../../src/agent/shards/shard-services.ts";
import { Store } from "../../src/agent/shards/store.ts";
import { assert, type NodeId, present } from "../../src/base/index.ts";
import type { Answer } from "../../src/domain/api/index.ts";
import type { SignedPart } from "../../src/domain/identity/index.ts";
import { decodeSignedRecord, type NodeRecord } from "../../src/domain/spore/index.ts";
import {
  type CommandType,
  type Said,
  type SystemState,
  tokenIdOf,
} from "../../src/domain/system/index.ts";
import { BUNDLE_BYTES_MAX, decodeBundle } from "../../src/runtime/discovery/spore-records.ts";
import { Services } from "../../src/runtime/services/index.ts";
import { isForged } from "./actors/forger.ts";

export class MemberNode {
  readonly #node: RunningNode;
  readonly #self: NodeId;

  constructor(node: RunningNode, self: NodeId) {
    this.#node = node;
    this.#self = self;
  }

  get membership() {
    return present(this.#node.part(Members), "the members of a running node").list;
  }

  /** The state of shard `system` on this node. */
  get state(): SystemState {
    return this.#system.state();
  }

  get shards(): ShardServices {
    return present(this.#node.part(ShardServices), "the shards of a running node");
  }

  get hasForgedBooks(): boolean {
    return isForged(this.#system.state());
  }

  /** Whether it knows another validator that is trusted as much as `node`. Otherwise it must believe `node`. */
  knowsEqualOf(node: NodeId): boolean {
    const { membership } = this;
    const tier = membership.member(node)?.tier ?? 0;
    return membership
      .members()
      .filter(({ id, role, state }) => role === "validator" && state === "active" && id !== node)
      .some((other) => other.id !== this.#self && other.tier <= tier);
  }

  /** Any request of the request table. */
  get request(): RunningNode["ask"] {
    return this.#node.ask.bind(this.#node);
  }

  async enrol(body: Uint8Array): Promise<Uint8Array> {
    const enrolment = this.#node.part(Admission)?.enrolment;
    return present(enrolment, "a validator that runs").handleEnrol(body);
  }

  /** Creates a join token. */
  async invite(role: "validator" | "miner", uses: number): Promise<string> {
    return (await this.#node.ask("POST /v1/tokens", { body: { role, uses } })).token;
  }

  /** Sends any command with this node's signature. */
  async ask<T extends CommandType>(type: T, said: Said<T>): Promise<SystemState> {
    return this.#system.ask(type, said);
  }

  /** Passes on a command that another node signed. */
  async relay(command: SignedPart): Promise<SystemState> {
    return this.#system.relay(command);
  }

  /** What others cannot do without a node. */
  async dutiesOf(node: NodeId): Promise<readonly string[]> {
    return (await this.#node.ask("GET /v1/nodes/{node}/duties", { node })).duties;
  }

  async appoint(node: NodeId, role: "validator" | "miner"): Promise<void> {
    await this.#node.ask("POST /v1/nodes/{node}/role", { node, body: { role } });
  }

  async leave(): Promise<void> {
    await this.#node.ask("POST /v1/leave", { body: { abandon: false, wipe: false } });
  }

  async remove(node: NodeId): Promise<Answer<"DELETE /v1/nodes/{node}">> {
    return this.#node.ask("DELETE /v1/nodes/{node}", { node });
  }

  /** How often a token may still be used. */
  async usesLeft(tokenKey: Uint8Array): Promise<number | null> {
    const { tokens } = await this.#node.ask("GET /v1/tokens", {});
    return tokens.find(({ id }) => id === tokenIdOf(tokenKey))?.usesLeft ?? null;
  }

  /** Puts the file that was left under this name, and returns its id. */
  async putFile(name: string, copies: number): Promise<string> {
    const body = { copies, holder: "operator", incoming: name, name };
    return (await this.#node.ask("POST /v1/files", { body })).file;
  }

  async readFile(file: string): Promise<Uint8Array> {
    return (await this.#node.ask("GET /v1/files/{file}", { file })).bytes();
  }

  async removeFile(file: string): Promise<void> {
    await this.#node.ask("DELETE /v1/files/{file}/holders/{holder}", { file, holder: "operator" });
  }

  /** Whether a node votes, as far as this one knows. */
  votes(node: NodeId): boolean {
    return present(this.#node.part(RaftGroups), "the groups of a running node").weightOf(node) > 0;
  }

  /** Whether a process of the service runs here. */
  runs(service: string): boolean {
    return this.#services.status().services?.here.includes(service) === true;
  }

  async deploy(said: Parameters<Services["programs"]["deploy"]>[0]): Promise<void> {
    await this.#services.programs.deploy(said);
  }

  /** What a client of this node gets from a service. */
  async get(path: string): Promise<Uint8Array> {
    const answer = this.#services.answer(new Request(`http://node${path}`), path);
    return present(await answer, "a service at this path").bytes();
  }

  /** The address records that this node gives to others. */
  async records(): Promise<readonly NodeRecord[]> {
    const search = this.#node.part(Search);
    if (search === null) return [];
    const reply = search.answers["spore/records"]();
    assert(reply.length <= BUNDLE_BYTES_MAX, "a bundle within its bound");
    return decodeBundle(reply).map(({ record }) => decodeSignedRecord(record).record);
  }

  authority(): string {
    return this.#node.part(Search)?.status().spores.authority ?? "none";
  }

  get #services() {
    return present(this.#node.part(Services), "the services of a running node");
  }

  get #system() {
    return present(this.#node.part(Store), "the store of a running node").system.service;
  }
}
