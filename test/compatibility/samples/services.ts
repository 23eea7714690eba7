/** What nodes tell each other of services, and the requests that they pass on. */

import { encodeAnswer, encodeRequest, OpenBodies, splitHead } from "../../../src/base/index.ts";
import { linesCodec, viewCodec } from "../../../src/runtime/services/service-news.ts";
import type { Sample } from "../sample.ts";
import { hex, NOW_MS } from "./world.ts";

const BODIES = new OpenBodies({ after: () => ({ cancel: () => {} }) }, () => "a body");

export const serviceSamples: readonly Sample[] = [
  {
    name: "what a node runs",
    form: "cbor",
    writers: ["runtime/services/service-news.ts viewCodec"],
    write: () =>
      viewCodec.encode({
        obstacle: "its kernel has no Landlock",
        running: [
          {
            ...{ name: "shop", wanted: hex("a"), serving: hex("b"), failures: 2 },
            ...{ process: "4711", reason: "it ended with status 1", memoryBytes: 4_194_304 },
            ...{ wasKilled: false, isShared: false },
          },
        ],
      }),
    read: viewCodec.decode,
  },
  {
    name: "lines of a service",
    form: "cbor",
    writers: ["linesCodec", "numberCodec"].map((one) => `runtime/services/service-news.ts ${one}`),
    write: () => linesCodec.encode([{ number: 7, atMs: NOW_MS, text: "sold out" }]),
    read: linesCodec.decode,
  },
  {
    name: "an HTTP request to a service",
    form: "other",
    writers: ["base/relayed-http.ts encodeRequest"],
    write: () => {
      const headers = { "content-type": "text/plain", host: "attic:8080" };
      const request = new Request("http://attic:8080/shop?id=1", {
        ...{ method: "POST", headers, body: "one" },
      });
      return encodeRequest(request, BODIES, "192.0.2.7");
    },
    read: splitHead,
  },
  {
    name: "a service's answer",
    form: "other",
    writers: ["base/relayed-http.ts encodeAnswer"],
    write: () => encodeAnswer(new Response("sold out", { status: 404 }), BODIES),
    read: splitHead,
  },
];
