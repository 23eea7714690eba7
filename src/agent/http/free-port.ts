/** Finds out whether a port can be used, and says what to do if not. */

import { MyceliumError, messageOf } from "../../base/index.ts";

/** Returns the port if it can be used, or a free one for 0. Throws PORT_TAKEN. */
export function freePort(host: string, port: number): number {
  try {
    const listener = Bun.listen({ hostname: host, port, socket: { data: () => undefined } });
    listener.stop(true);
    return listener.port;
  } catch (error) {
    throw portError(host, port, error);
  }
}

export function portError(host: string, port: number, error: unknown): MyceliumError {
  const message = messageOf(error);
  if (/in use|EADDRINUSE/i.test(message) || (error as { code?: string }).code === "EADDRINUSE") {
    return new MyceliumError(
      "PORT_TAKEN",
      `Cannot listen on ${host}:${port}: another program uses the port; stop it, or set another with --port, for good as PORT in config.toml of the state directory`,
      { cause: error },
    );
  }
  return new MyceliumError(
    "BAD_CONFIG",
    `Cannot listen on ${host}:${port}: ${message}; check --host and --port`,
    {
      cause: error,
    },
  );
}
