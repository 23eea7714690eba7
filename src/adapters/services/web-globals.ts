/** Replacements for Bun's own `Response` and `fetch` in services, where these differ from Workers and Deno. */

/**
 * A body has its type in the headers, as the standard says. Bun adds that of a text later, when its own server sends the
 * answer, and forgets that of a Blob or a form if the body is touched before the headers.
 */
export const TYPED_RESPONSE = new Proxy(Response, {
  construct: (target, args, made) => {
    const answer: Response = Reflect.construct(target, args, made);
    if (!answer.headers.has("content-type") && typeof args[0] === "string") {
      answer.headers.set("content-type", "text/plain;charset=utf-8");
    }
    return answer;
  },
});

/** Bun unpacks what it fetches but leaves the headers, so nobody could read an answer that a service passes on. */
export const UNPACKING_FETCH = new Proxy(fetch, {
  apply: async (target, self, args) => {
    const answer: Response = await Reflect.apply(target, self, args);
    const isPacked = /^(?:gzip|deflate|br|zstd)$/.test(
      answer.headers.get("content-encoding") ?? "",
    );
    if (isPacked && args[1]?.decompress !== false) {
      answer.headers.delete("content-encoding");
      answer.headers.delete("content-length");
    }
    return answer;
  },
});
