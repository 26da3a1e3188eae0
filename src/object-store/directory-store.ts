// A directory that is used like a bucket. Keys are paths below it.

import { randomBytes } from 'node:crypto';
import fs from 'node:fs';
import { dirname, join } from 'node:path';
import {
  type Chunks,
  type ObjectStore,
  ObjectStoreError,
  type StoredObject,
} from './object-store.js';

const unfinished = /\.tmp-[0-9a-f]{16}$/;

/** Rejects if the object should not be written into this directory, which exists. */
export type SpaceCheck = (key: string, directory: string) => Promise<void>;

/** It has no exclusive writes. A prefix is empty or ends with a slash. */
export class DirectoryStore implements ObjectStore {
  readonly #root: string;
  readonly #checkSpace: SpaceCheck;

  constructor(root: string, checkSpace: SpaceCheck = async () => {}) {
    this.#checkSpace = checkSpace;
    this.#root = root;
  }

  urlOf(key: string): string {
    return join(this.#root, key).replace(/(?<=.)\/$/, '');
  }

  async put(key: string, chunks: Chunks): Promise<void> {
    const path = this.urlOf(key);
    const temporary = `${path}.tmp-${randomBytes(8).toString('hex')}`;
    try {
      await makeDirectory(dirname(path));
      await this.#checkSpace(key, dirname(path));
      await fs.promises.writeFile(temporary, chunks, { mode: 0o600, flush: true });
      await fs.promises.rename(temporary, path);
      await syncDirectory(dirname(path));
    } catch (error) {
      await fs.promises.rm(temporary, { force: true }).catch(() => {});
      throw this.#failure('write', key, error);
    }
  }

  async *get(key: string): AsyncIterable<Uint8Array> {
    yield await fs.promises.readFile(this.urlOf(key)).catch((error) => {
      throw this.#failure('read', key, error);
    });
  }

  async *list(prefix: string): AsyncIterable<StoredObject> {
    for await (const object of this.#files(prefix)) if (!unfinished.test(object.key)) yield object;
  }

  async folders(prefix: string): Promise<string[]> {
    const entries = await this.#entries(prefix);
    return entries.filter((entry) => entry.isDirectory()).map(({ name }) => name);
  }

  async remove(key: string): Promise<void> {
    await fs.promises.rm(this.urlOf(key), { force: true }).catch((error) => {
      throw this.#failure('delete', key, error);
    });
  }

  async abortUploads(prefix: string, matches: (key: string) => boolean): Promise<void> {
    for await (const { key } of this.#files(prefix)) {
      if (unfinished.test(key) && matches(key.replace(unfinished, ''))) await this.remove(key);
    }
  }

  async *#files(prefix: string): AsyncIterable<StoredObject> {
    for (const { name } of await this.#entries(prefix)) {
      const key = prefix + name;
      const stat = await this.#unlessMissing(key, fs.promises.stat(this.urlOf(key)));
      if (stat?.isDirectory()) yield* this.#files(`${key}/`);
      else if (stat !== undefined) yield { key, byteLength: stat.size, modifiedMs: stat.mtimeMs };
    }
  }

  async #entries(prefix: string): Promise<fs.Dirent[]> {
    const reading = fs.promises.readdir(this.urlOf(prefix), { withFileTypes: true });
    return (await this.#unlessMissing(prefix, reading)) ?? [];
  }

  #unlessMissing<Result>(key: string, reading: Promise<Result>): Promise<Result | undefined> {
    return reading.catch((error) => {
      if (error.code === 'ENOENT') return undefined;
      throw this.#failure('list', key, error);
    });
  }

  #failure(verb: string, key: string, error: unknown): ObjectStoreError {
    const { code, message } = error as NodeJS.ErrnoException;
    return new ObjectStoreError(
      code === 'ENOENT' && verb === 'read' ? 'missing' : 'failed',
      `Cannot ${verb} "${this.urlOf(key)}": ${message.split(',')[0]}`,
    );
  }
}

async function makeDirectory(path: string): Promise<void> {
  const first = await fs.promises.mkdir(path, { recursive: true, mode: 0o700 });
  if (first === undefined) return;
  // `first` is the topmost new directory. Each new one is durable only once its parent is synced.
  for (let made = path; made.length >= first.length; made = dirname(made)) {
    await syncDirectory(dirname(made));
  }
}

async function syncDirectory(path: string): Promise<void> {
  const handle = await fs.promises.open(path, 'r');
  await handle.sync().finally(() => handle.close());
}
