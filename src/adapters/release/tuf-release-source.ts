/**
 * Reads releases, secured by TUF, from the network's own store and from the configured URL or directory. Every origin
 * is fully verified against the same trusted metadata, and the newest valid repository is used.
 */

import path from "node:path";
import { MyceliumError, unlessRefused } from "../../base/index.ts";
import {
  ARCHITECTURES,
  CHANNEL_FILE_SIZE_MAX,
  CHUNK_INDEX_SIZE_MAX,
  type Channel,
  type ChannelFile,
  channelTargetName,
  type Release,
  readChannelFile,
  readRelease,
  requireFile,
  type TargetFile,
  targetDigest,
  targetNames,
  targetPath,
  tufReasonOf,
  tufRefusal,
  versionOfTarget,
} from "../../domain/update/index.ts";
import type { OriginProblem, ReleaseFile, ReleaseSource } from "../../ports/index.ts";
import { HttpOrigin } from "./http-origin.ts";
import { MetadataDirectory } from "./metadata-directory.ts";
import {
  collect,
  DirectoryOrigin,
  fromFirst,
  type Origin,
  StoreOrigin,
  worstOf,
} from "./origin.ts";
import { notThere, TargetDownloads, type WantedFile } from "./target-downloads.ts";
import { TufClient } from "./tuf-client.ts";
import type { TufRepository } from "./tuf-repository.ts";

export interface TufReleaseSourceOptions {
  /** The directory STATE/update, for trusted metadata and downloads. */
  readonly directory: string;
  readonly channel: Channel;
  /** The first trusted root.json: the file of UPDATE_ROOT, else the one in the executable. */
  readonly trustedRoot: Uint8Array;
  /** Unix milliseconds. An earlier current time is wrong and is raised to this. */
  readonly builtAtMs: number;
  /** At least one; asked in this order. */
  readonly origins: readonly Origin[];
}

export class TufReleaseSource implements ReleaseSource {
  readonly #options: TufReleaseSourceOptions;
  readonly #metadata: MetadataDirectory;
  readonly #client: TufClient;
  readonly #downloads: TargetDownloads;
  #repository: TufRepository | null = null;
  #problems: readonly OriginProblem[] = [];
  /** The last refresh. They run one by one, because they share the trusted metadata. */
  #last: Promise<unknown> = Promise.resolve();

  constructor(options: TufReleaseSourceOptions) {
    this.#options = options;
    this.#metadata = new MetadataDirectory(path.join(options.directory, "metadata"));
    this.#client = new TufClient({ metadata: this.#metadata, trustedRoot: options.trustedRoot });
    this.#downloads = new TargetDownloads(path.join(options.directory, "downloads"));
  }

  refresh(nowMs: number): Promise<Release | null> {
    const refreshed = this.#last.then(() => this.#refresh(nowMs));
    this.#last = refreshed.catch(() => {});
    return refreshed;
  }

  problems(): readonly OriginProblem[] {
    return this.#problems;
  }

  async release(version: string): Promise<Release | null> {
    const repository = await this.#verified();
    const names = ARCHITECTURES.map((arch) => targetNames(version, arch).shipped);
    const files = await Promise.all(names.map((name) => repository.find(name)));
    if (files.every((file) => file === null)) return null;
    return this.#readRelease({ version, notes: "" });
  }

  async versions(): Promise<readonly string[]> {
    const names = await (await this.#verified()).topTargets();
    const found = names.flatMap((name) => versionOfTarget(name) ?? []);
    return [...new Set(found)];
  }

  async files(release: Release): Promise<readonly ReleaseFile[]> {
    const repository = await this.#verified();
    const indexes = release.targets.map(({ arch }) => targetNames(release.version, arch).chunks);
    const files: ReleaseFile[] = [];
    for (const target of [channelTargetName(this.#options.channel), ...indexes]) {
      const wanted = await this.#wanted(target);
      files.push({ path: wanted.path, content: await this.read(target, CHUNK_INDEX_SIZE_MAX) });
    }
    for (const [path, content] of repository.metadataFiles()) files.push({ path, content });
    return files;
  }

  async read(target: string, sizeBytesMax: number): Promise<Uint8Array> {
    const { name, file, path } = await this.#wanted(target);
    if (file.length > sizeBytesMax) throw tooLong(name, file, sizeBytesMax);
    return fromFirst(this.#options.origins, async (origin) => {
      const content = await origin.read(path, file.length);
      if (content === null) throw notThere(name, origin);
      requireFile(name, content, file);
      return content;
    });
  }

  async readRange(target: string, offset: number, sizeBytes: number): Promise<Uint8Array> {
    const { name, file, path } = await this.#wanted(target);
    if (offset + sizeBytes > file.length) throw tooLong(name, file, offset + sizeBytes);
    return fromFirst(this.#options.origins, async (origin) => {
      const opened = await origin.open(path, { offset, sizeBytes });
      if (opened === null) throw notThere(name, origin);
      if (opened.offset !== offset) throw noRanges(name, origin);
      const content = await collect(opened.pieces, sizeBytes, () => noRanges(name, origin));
      if (content.length !== sizeBytes) throw cutOff(name, origin, content.length, sizeBytes);
      return content;
    });
  }

  readBeside(path: string, sizeBytesMax: number): Promise<Uint8Array> {
    return fromFirst(this.#options.origins, async (origin) => {
      const content = await origin.read(path, sizeBytesMax);
      if (content === null) throw notThere(path, origin);
      return content;
    });
  }

  async download(target: string, progress?: (sizeBytes: number) => void): Promise<string> {
    const wanted = await this.#wanted(target);
    return this.#downloads.fetch(wanted, this.#options.origins, progress);
  }

  discardDownloads(): Promise<void> {
    return this.#downloads.discard();
  }

  async #refresh(nowMs: number): Promise<Release | null> {
    const { origins, builtAtMs } = this.#options;
    const timeMs = Math.max(nowMs, builtAtMs, this.#metadata.savedTimeMs());
    const problems: OriginProblem[] = [];
    let newest: TufRepository | null = null;
    for (const origin of origins) {
      const found = await unlessRefused(this.#client.refresh(origin, timeMs), (error) => {
        if (!isLag(origin, error)) problems.push({ origin: origin.name, error });
      });
      if (found !== null && found.version >= (newest?.version ?? 0)) newest = found;
    }
    this.#problems = problems;
    if (newest !== null) {
      this.#repository = newest;
      return this.#current(newest);
    }
    // The repository of an earlier refresh stays readable, so that a running download can continue.
    if (problems.length > 0) throw worstOf(problems.map(({ error }) => error));
    return null;
  }

  /** The channel's current release; null when it has none. */
  async #current(repository: TufRepository): Promise<Release | null> {
    const name = channelTargetName(this.#options.channel);
    if ((await repository.find(name)) === null) return null;
    const bytes = await this.read(name, CHANNEL_FILE_SIZE_MAX);
    return this.#readRelease(readChannelFile(name, bytes));
  }

  async #readRelease(channelFile: ChannelFile): Promise<Release> {
    const repository = await this.#verified();
    const found = new Map<string, TargetFile | null>();
    for (const arch of ARCHITECTURES) {
      const { shipped } = targetNames(channelFile.version, arch);
      found.set(shipped, await repository.find(shipped));
    }
    return readRelease(channelFile, this.#options.channel, (name) => found.get(name) ?? null);
  }

  async #wanted(target: string): Promise<WantedFile> {
    const repository = await this.#verified();
    const file = await repository.find(target);
    if (file === null) throw tufRefusal("missing", `no signed metadata names ${target}`);
    const digest = targetDigest(target, file);
    const path = targetPath(target, repository.isConsistent ? digest : null);
    return { name: target, file, digest, path };
  }

  /**
   * The current repository. After a restart, before the first refresh, it is restored from disk and checked at the
   * saved time.
   */
  async #verified(): Promise<TufRepository> {
    if (this.#repository === null) await this.#last;
    if (this.#repository === null) await this.refresh(0);
    if (this.#repository !== null) return this.#repository;
    throw new MyceliumError(
      "UNREACHABLE",
      "Cannot read a release: no origin has any metadata yet; check the setting UPDATE_URL",
    );
  }
}

/** An origin that members fill may be behind or still empty, which is not a problem. */
function isLag(origin: Origin, error: MyceliumError): boolean {
  const reason = tufReasonOf(error);
  return origin.mayLag && (reason === "rollback" || reason === "missing");
}

function tooLong(name: string, file: TargetFile, sizeBytesMax: number): MyceliumError {
  return new MyceliumError(
    "TOO_LARGE",
    `Cannot read ${name}: it has ${file.length} bytes, found a limit of ${sizeBytesMax}`,
  );
}

function noRanges(name: string, origin: Origin): MyceliumError {
  return new MyceliumError(
    "UNREACHABLE",
    `Cannot fetch a part of ${name} from ${origin.name}: the server sends whole files only; use one that supports ` +
      "Range requests",
  );
}

function cutOff(name: string, origin: Origin, found: number, needed: number): MyceliumError {
  return new MyceliumError(
    "UNREACHABLE",
    `Cannot fetch a part of ${name} from ${origin.name}: found ${found} bytes, needed ${needed}; try again`,
  );
}

export interface ReleaseSourceSettings extends Omit<TufReleaseSourceOptions, "origins"> {
  /** UPDATE_URL: https://, http:// or file:// URL of the release directory, or its path; null for none. */
  readonly url: string | null;
  /** Reads a file that another member stored in the network; null when there is none. */
  readonly readFromNetwork: (path: string) => Promise<Uint8Array | null>;
}

/**
 * The network's own store is asked first. Throws UPDATE_REFUSED (`malformed`, `signatures`) when the trusted root is
 * invalid.
 */
export function releaseSource(settings: ReleaseSourceSettings): ReleaseSource {
  const { url, readFromNetwork, ...options } = settings;
  const origins: Origin[] = [new StoreOrigin(readFromNetwork)];
  if (url !== null) origins.push(originOf(url));
  return new TufReleaseSource({ ...options, origins });
}

function originOf(url: string): Origin {
  if (/^https?:\/\//.test(url)) return new HttpOrigin(url);
  return new DirectoryOrigin(url.startsWith("file://") ? Bun.fileURLToPath(url) : url);
}
