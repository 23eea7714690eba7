/** The programs of services: files of the network, signed by the validator that deployed them (`domain/system/program-proof.ts`). */

import { equalBytes, MyceliumError, utf8 } from "../../base/index.ts";
import type { Network, NodeKey } from "../../domain/identity/index.ts";
import {
  programProblem,
  proveProgram,
  type Said,
  togetherLine,
  togetherOf,
} from "../../domain/system/index.ts";
import type { SystemService } from "../../ports/index.ts";

export interface ProgramParts {
  readonly node: {
    ask(name: "GET /v1/files/{file}", question: { readonly file: string }): Promise<Response>;
  };
  /** This node's identity. */
  readonly state: {
    readonly key: NodeKey;
    readonly grant: Uint8Array;
    readonly network: Network;
  };
  readonly system: Pick<SystemService, "ask" | "state">;
}

export class Programs {
  readonly #parts: ProgramParts;

  constructor(parts: ProgramParts) {
    this.#parts = parts;
  }

  /** Signs a program with this node's key, and has the network run it. */
  async deploy(said: Omit<Said<"deployService">, "proof">): Promise<void> {
    const { state, system } = this.#parts;
    const proof = proveProgram(state.key, state.grant, this.#nameOf(said.name, said.file));
    await system.ask("deployService", { ...said, proof });
  }

  /** Throws FORBIDDEN if no validator has signed this program of the service, or not for the process that it is to share. */
  async load(service: string, file: string): Promise<Uint8Array> {
    const { node, state, system } = this.#parts;
    const record = system.state().services.get(service);
    const problem =
      record?.file === file
        ? programProblem(
            record.proof,
            this.#nameOf(service, file),
            state.network,
            record.deployedAtMs,
          )
        : "another version has replaced it";
    if (problem !== null) throw new MyceliumError("FORBIDDEN", `Cannot run it: ${problem}`);
    const code = await (await node.ask("GET /v1/files/{file}", { file })).bytes();
    const together = togetherOf(record?.settings ?? {});
    const end = utf8(togetherLine(together));
    if (equalBytes(code.subarray(code.length - end.length), end)) return code;
    const message = `Cannot run it: its program was not signed for the shared process ${together}`;
    throw new MyceliumError("FORBIDDEN", message);
  }

  #nameOf(service: string, file: string) {
    return { network: this.#parts.state.network.id, service, file };
  }
}
