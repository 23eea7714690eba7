/** An attacker with a copy of a node's state directory: its key, its grant and the network's isolation key. */

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { makeTestNode } from "../../../src/adapters/link/testing/testbed.ts";
import { errorCodeOf, type NodeId } from "../../../src/base/index.ts";
import { VERSION } from "../../../src/domain/api/index.ts";
import {
  decodeNetwork,
  grantChainCodec,
  type Network,
  type NodeKey,
  nodeKeyFromSeed,
  signGrantStatement,
} from "../../../src/domain/identity/index.ts";
import { type CommandType, type Said, signCommand } from "../../../src/domain/system/index.ts";
import { partCodec } from "../../../src/runtime/system/rpc.ts";
import type { Machine } from "./lab.ts";

const NOTHING = new Uint8Array(0);

export class Thief {
  readonly key: NodeKey;
  readonly network: Network;
  readonly #grant: Uint8Array;
  readonly #isolationKey: Uint8Array;
  readonly #transport;
  #seq = Date.now() + 1_000_000;

  constructor(
    key: NodeKey,
    stolen: { grant: Uint8Array; isolationKey: Uint8Array; network: Network },
  ) {
    this.key = key;
    this.network = stolen.network;
    this.#grant = stolen.grant;
    this.#isolationKey = stolen.isolationKey;
    const hello = { grant: stolen.grant, release: VERSION };
    const limits = { retryInitialMs: 50, retryMaxMs: 50 };
    this.#transport = makeTestNode({
      key,
      isolationKey: this.#isolationKey,
      hello,
      limits,
    }).transport;
  }

  static of({ state }: Machine): Thief {
    const read = (name: string) => new Uint8Array(readFileSync(join(state, name)));
    const stolen = { grant: read("grant.cbor"), isolationKey: read("isolation.key") };
    const network = decodeNetwork(read("genesis.cbor"));
    return new Thief(nodeKeyFromSeed(read("node.key")), { ...stolen, network });
  }

  /** Makes another "validator" with only the stolen data. */
  mint(seed: number): Thief {
    const key = nodeKeyFromSeed(new Uint8Array(32).fill(seed));
    const statement = signGrantStatement(this.key, {
      ...{ networkId: this.network.id, subject: key.publicKey, class: "sclerotium" },
      ...{ role: "validator", tier: 2, serial: "1", issuedAtMs: Date.now(), expiresAtMs: null },
      ...{ redeemByMs: null, sponsor: this.key.nodeId },
    });
    const links = [{ statement, redemption: null }, ...grantChainCodec.decode(this.#grant).links];
    const grant = grantChainCodec.encode({ member: key.nodeId, links });
    const { network } = this;
    return new Thief(key, { grant, isolationKey: this.#isolationKey, network });
  }

  async start(): Promise<this> {
    await this.#transport.start({
      admit: () => ({ ok: true }),
      linkUp: () => {},
      linkDown: () => {},
      message: () => {},
      request: async () => NOTHING,
    });
    return this;
  }

  dial(nodes: readonly Machine[]): void {
    this.#transport.setPeers(
      nodes.map(({ id, place }) => ({
        node: id as NodeId,
        addresses: [`127.0.0.1:${place.peerPort}`],
      })),
    );
  }

  /** Returns "up", or the code with which the node refuses the link. */
  link({ id }: Machine): string {
    const link = this.#transport.links().find(({ node }) => node === id);
    return link?.state === "up" ? "up" : (link?.lastErrorCode ?? "none");
  }

  send({ id }: Machine, channel: string, payload: Uint8Array): void {
    this.#transport.send(id as NodeId, channel, payload);
  }

  /** Rejects if the node refuses to answer. */
  request({ id }: Machine, method: string, payload: Uint8Array = NOTHING): Promise<Uint8Array> {
    return this.#transport.request(id as NodeId, method, payload, 5_000);
  }

  /** Returns "answered", or the code of the refusal. */
  async ask(node: Machine, method: string, payload: Uint8Array = NOTHING): Promise<string> {
    try {
      await this.request(node, method, payload);
      return "answered";
    } catch (error) {
      const code = errorCodeOf(error);
      if (code === undefined) throw error;
      return code;
    }
  }

  /** Sends a command that is signed with the thief's key: to any node, or with "lead" to the leader. */
  command<T extends CommandType>(
    node: Machine,
    type: T,
    said: Said<T>,
    verb: "ask" | "lead" = "ask",
  ): Promise<string> {
    const command = { network: this.network.id, seq: ++this.#seq, type, said };
    return this.ask(node, `system/${verb}`, partCodec.encode(signCommand(this.key, command)));
  }

  async close(): Promise<void> {
    await this.#transport.close();
  }
}
