// The saved segments and graphs of a replica's indexes: files in `search/` of its directory.
//
//   │ length of the header u32 │ header: JSON │ parts, each padded to 8 bytes │ CRC-32 │
//
// They are a cache. A file that is incomplete, damaged or of another replica is not used, and its
// keys are indexed again. That may take long for a graph, so files are synced and then renamed.

import fs from 'node:fs/promises';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { crc32 } from 'node:zlib';
import type { SegmentFiles } from '../../../sqlite-sm/internal.js';

interface Header {
  /** The cluster, the group and the replica: versions of keys mean nothing elsewhere. */
  readonly owner: string;
  readonly name: string;
  readonly lengths: readonly number[];
}

const alignment = 8;
const unfinishedName = 'unfinished.tmp';
/** The checksum of so many bytes takes about a millisecond. */
const sliceBytes = 1024 * 1024;

export class SegmentDirectory implements SegmentFiles {
  readonly #path: string;
  readonly #owner: string;
  readonly #onError: (error: unknown) => void;
  readonly #hasSpace: () => boolean;
  #last: Promise<unknown> = Promise.resolve();
  #isClosed = false;

  constructor(options: {
    readonly directory: string;
    readonly owner: string;
    /** False: the disk is nearly full, and is left to the log. */
    readonly hasSpace: () => boolean;
    readonly onError: (error: unknown) => void;
  }) {
    this.#path = join(options.directory, 'search');
    this.#owner = options.owner;
    this.#hasSpace = options.hasSpace;
    this.#onError = options.onError;
  }

  list(indexId: string, done: (names: readonly string[]) => void): void {
    void this.#inTurn(() => this.#names()).then((names = []) =>
      done(names.filter((name) => name.startsWith(`${indexId}-`))),
    );
  }

  read(name: string, done: (parts: readonly Uint8Array[] | undefined) => void): void {
    void this.#inTurn(() => this.#read(name)).then(done);
  }

  write(name: string, parts: readonly Uint8Array[], done?: (isWritten: boolean) => void): void {
    void this.#inTurn(() => this.#write(name, parts)).then((isWritten) =>
      done?.(isWritten === true),
    );
  }

  remove(name: string): void {
    void this.#inTurn(() => fs.rm(join(this.#path, name), { force: true }));
  }

  keepOnly(indexIds: readonly string[]): void {
    void this.#inTurn(async () => {
      const others = (await this.#names()).filter(
        (name) => !indexIds.includes(name.split('-')[0]!),
      );
      for (const name of others) await fs.rm(join(this.#path, name), { force: true });
    });
  }

  /** Resolves when no file is in use any more. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#last;
  }

  #inTurn<Result>(work: () => Promise<Result>): Promise<Result | undefined> {
    const result = this.#last
      .then(() => (this.#isClosed ? undefined : work()))
      .catch((error: unknown) => void this.#onError(error));
    this.#last = result.then(() => {});
    return result;
  }

  async #names(): Promise<string[]> {
    try {
      return await fs.readdir(this.#path);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return [];
      throw error;
    }
  }

  async #write(name: string, parts: readonly Uint8Array[]): Promise<boolean> {
    if (!this.#hasSpace()) return false;
    const header: Header = { owner: this.#owner, name, lengths: parts.map(({ length }) => length) };
    const text = Buffer.from(JSON.stringify(header));
    const padded = [Buffer.concat([uint32(text.length), text]), ...parts].flatMap((part) => [
      part,
      Buffer.alloc(aligned(part.length) - part.length),
    ]);
    const path = join(this.#path, unfinishedName);
    await fs.mkdir(this.#path, { recursive: true });
    try {
      const pieces = padded.filter(({ length }) => length > 0);
      await fs.writeFile(path, [...pieces, uint32(await checksumOf(pieces))], { flush: true });
      await fs.rename(path, join(this.#path, name));
      return true;
    } catch (error) {
      await fs.rm(path, { force: true });
      throw error;
    }
  }

  async #read(name: string): Promise<Uint8Array[]> {
    const file = await fs.readFile(join(this.#path, name));
    const bytes =
      file.byteOffset % alignment === 0 ? file : Buffer.from(new Uint8Array(file).buffer);
    const end = bytes.length - 4;
    const isIntact =
      end >= 4 && bytes.readUInt32LE(end) === (await checksumOf([bytes.subarray(0, end)]));
    if (!isIntact) throw new Error(`The index file ${name} is damaged or incomplete`);
    let at = 4 + bytes.readUInt32LE(0);
    const header = JSON.parse(bytes.toString('utf8', 4, at)) as Header;
    if (header.owner !== this.#owner || header.name !== name) {
      throw new Error(`The index file ${name} belongs to another replica or index`);
    }
    return header.lengths.map((length) => {
      at = aligned(at) + length;
      return bytes.subarray(at - length, at);
    });
  }
}

function aligned(position: number): number {
  return Math.ceil(position / alignment) * alignment;
}

function uint32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32LE(value);
  return bytes;
}

async function checksumOf(parts: readonly Uint8Array[]): Promise<number> {
  let sum = 0;
  for (const part of parts) {
    for (let at = 0; at < part.length; at += sliceBytes) {
      sum = crc32(part.subarray(at, at + sliceBytes), sum);
      await setImmediate();
    }
  }
  return sum;
}
