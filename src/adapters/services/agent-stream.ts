/** The service's end of the stream between its process and the agent. */

import { Pipe, type Serve } from "./pipe.ts";

/** The file descriptor of that stream. */
export const AGENT_STREAM = 3;
/** Garbage is collected after this many bytes, because Bun on its own lets large files fill the service's memory first. */
const COLLECT_EVERY_BYTES = 4 * 1_048_576;

/** Returns a function that counts the bytes of the stream, and collects garbage now and then. */
export function garbageCollector(): (passed: Uint8Array) => void {
  let passedBytes = 0;
  return ({ length }) => {
    passedBytes += length;
    if (passedBytes < COLLECT_EVERY_BYTES) return;
    passedBytes = 0;
    Bun.gc(true);
  };
}

/** Answers the agent with what `open` returns, which gets a function to ask it. Ends the process when the agent closes the stream. */
export async function serveAgent(open: (ask: Serve) => Serve): Promise<void> {
  // Ctrl-C reaches all processes of a terminal, but the agent ends its services itself.
  process.on("SIGINT", () => {});
  const closed = Promise.withResolvers<void>();
  const count = garbageCollector();
  /** PERF: the parts are not joined, because many answers at once would be copied again with each one. */
  const unsent: Uint8Array[] = [];
  const pipe: Pipe = new Pipe(
    (bytes) => {
      count(bytes);
      if (unsent.push(bytes) === 1) send();
    },
    open((what, said) => pipe.ask(what, said)),
  );
  const send = () => {
    for (let [next] = unsent; next !== undefined; [next] = unsent) {
      const sentBytes = Math.max(0, socket.write(next));
      if (sentBytes < next.length) {
        unsent[0] = next.subarray(sentBytes);
        return;
      }
      unsent.shift();
    }
  };
  // Missing among the overloads in Bun's types.
  const options: Bun.FdSocketOptions = {
    fd: AGENT_STREAM,
    socket: {
      data: (_, piece) => {
        count(piece);
        pipe.receive(new Uint8Array(piece));
      },
      drain: send,
      close: () => closed.resolve(),
    },
  };
  const socket = await Bun.connect(options as unknown as Bun.UnixSocketOptions);
  await closed.promise;
  process.exit(0);
}
