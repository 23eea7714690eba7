/**
 * Backups in a bucket of an S3 service. Bun signs the requests. Each backup is uploaded in one request, so an
 * interrupted upload leaves nothing behind.
 */

import { S3Client } from "bun";
import { lenientUtf8, MyceliumError, readAtMost, reasonOf } from "../../base/index.ts";
import { sha256Of, writePieces } from "../../disk/index.ts";
import type { CopyPlace } from "./copy-place.ts";

/** Null means Bun's default, which is Amazon's service. */
export interface BucketAccess {
  readonly endpoint: string | null;
  readonly region: string | null;
  readonly accessKeyId: string | null;
  readonly secretAccessKey: string | null;
}

/** S3's size limit for one request. */
const SIZE_BYTES_MAX = 5 * 2 ** 30;
/** Size limit for the body of an error answer. */
const ANSWER_SIZE_BYTES_MAX = 65_536;
const NAMES_MAX = 1_000_000;
/** How long an upload's signature is valid, in seconds, and so how long it may take. */
const UPLOAD_TIME_S = 6 * 3_600;

export class BucketPlace implements CopyPlace {
  readonly #bucket: string;
  readonly #prefix: string;
  readonly #client: S3Client;

  constructor(bucket: string, prefix: string, access: BucketAccess) {
    const { accessKeyId, endpoint, region, secretAccessKey } = access;
    if (accessKeyId === null || secretAccessKey === null) {
      throw new MyceliumError(
        "BAD_CONFIG",
        `Cannot use the bucket ${bucket}: no key for it is set; set MYCELIUM_BACKUP_KEY_ID and MYCELIUM_BACKUP_KEY`,
      );
    }
    this.#bucket = bucket;
    this.#prefix = prefix;
    this.#client = new S3Client({
      bucket,
      accessKeyId,
      secretAccessKey,
      ...(region === null ? {} : { region }),
      ...(endpoint === null ? {} : { endpoint }),
    });
  }

  async store(name: string, file: string): Promise<void> {
    const key = this.#prefix + name;
    const what = `store ${this.#bucket}/${key}`;
    const content = Bun.file(file);
    if (content.size > SIZE_BYTES_MAX) {
      throw new MyceliumError(
        "TOO_LARGE",
        `Cannot ${what}: it has ${content.size} bytes, and S3 takes ${SIZE_BYTES_MAX} at once; back up to a file`,
      );
    }
    await this.#try(what, async () => {
      const url = this.#client.presign(key, { method: "PUT", expiresIn: UPLOAD_TIME_S });
      const answer = await fetch(url, { method: "PUT", body: content });
      if (!answer.ok) {
        const said = await readAtMost(answer, ANSWER_SIZE_BYTES_MAX, "the service's answer");
        throw refusalOf(answer.status, lenientUtf8(said));
      }
      const stored = await sha256Of(untilOver(content.size, this.#client.file(key).stream()));
      if (stored === (await sha256Of(content.stream()))) return;
      await this.#client.delete(key);
      throw new MyceliumError("MALFORMED", `Cannot ${what}: reading it back gave other bytes`);
    });
  }

  async fetch(name: string, file: string): Promise<void> {
    const key = this.#prefix + name;
    const pieces = () => this.#client.file(key).stream();
    await this.#try(`read ${this.#bucket}/${key}`, () => writePieces(file, pieces()));
  }

  async list(): Promise<readonly string[]> {
    return this.#try(`list ${this.#bucket}/${this.#prefix}`, async () => {
      const names: string[] = [];
      let startAfter = "";
      for (;;) {
        const options = { prefix: this.#prefix, ...(startAfter === "" ? {} : { startAfter }) };
        const { contents = [], isTruncated } = await this.#client.list(options);
        names.push(...contents.map(({ key }) => key.slice(this.#prefix.length)));
        const last = contents.at(-1)?.key;
        // A wrong service can repeat the same names for ever.
        if (!isTruncated || last === undefined || last <= startAfter) return names;
        if (names.length > NAMES_MAX) throw new Error(`it has over ${NAMES_MAX} files`);
        startAfter = last;
      }
    });
  }

  async remove(name: string): Promise<void> {
    const key = this.#prefix + name;
    await this.#try(`remove ${this.#bucket}/${key}`, () => this.#client.delete(key));
  }

  async #try<T>(what: string, act: () => Promise<T>): Promise<T> {
    try {
      return await act();
    } catch (error) {
      if (error instanceof MyceliumError) throw error;
      const { code } = error as { readonly code?: string };
      const refused = code !== undefined && REFUSALS.has(code);
      throw new MyceliumError(
        code === "NoSuchKey" || code === "NoSuchBucket"
          ? "BAD_ARGUMENT"
          : refused
            ? "FORBIDDEN"
            : "UNREACHABLE",
        `Cannot ${what}: ${refused ? `the service refuses this key (${code})` : reasonOf(error)}`,
        { cause: error },
      );
    }
  }
}

/** Stops soon after `sizeBytes`, because a faulty service can send without end. */
async function* untilOver(sizeBytes: number, pieces: AsyncIterable<Uint8Array>) {
  let leftBytes = sizeBytes;
  for await (const piece of pieces) {
    yield piece;
    leftBytes -= piece.length;
    if (leftBytes < 0) return;
  }
}

const REFUSALS = new Set(["AccessDenied", "InvalidAccessKeyId", "SignatureDoesNotMatch"]);

/** Turns the service's answer, which is XML, into an error. */
function refusalOf(status: number, body: string): Error {
  const code = /<Code>([^<]{1,100})<\/Code>/.exec(body)?.[1] ?? `HTTP ${status}`;
  const message = /<Message>([^<]{1,300})<\/Message>/.exec(body)?.[1] ?? code;
  return Object.assign(new Error(message), { code });
}
