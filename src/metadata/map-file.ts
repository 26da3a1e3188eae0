// `map.json`: the newest cluster map that a server has received. With it the server starts and
// serves without the metadata group. The file may be old or missing.
//
// It is written in the background, because a disk that is slow to sync must not delay clients. Of
// the maps that arrive while one is written, only the newest is kept.

import { join } from 'node:path';
import { promisify } from 'node:util';
import { type Files, readText, replaceText } from '../../raft/internal.js';
import { type ClusterMap, parseObject } from '../cluster/index.js';
import type { User } from '../users/index.js';

export function mapPath(directory: string): string {
  return join(directory, 'map.json');
}

/** Undefined when there is no readable map of this cluster. */
export function readMap(
  files: Files,
  directory: string,
  clusterId: string,
): ClusterMap | undefined {
  const text = readText(files, mapPath(directory));
  if (text === undefined) return undefined;
  const map = parseObject<ClusterMap>(text);
  const isMap = Array.isArray(map?.servers) && Array.isArray(map.groups);
  return isMap && map.clusterId === clusterId ? map : undefined;
}

/** The file is durable when this returns. */
export function writeMap(files: Files, directory: string, map: ClusterMap): void {
  replaceText(files, mapPath(directory), JSON.stringify(map));
}

const bytesOfUsers = new WeakMap<User, Buffer>();

/** There may be thousands of users, of which few change: so the JSON of each is kept, as bytes. */
function mapBytes({ users, ...map }: ClusterMap): Buffer {
  const text = JSON.stringify(map);
  if (users === undefined) return Buffer.from(text);
  const [first, ...others] = users.map(bytesOf);
  const head = Buffer.from(`${text.slice(0, -1)},"users":[`);
  return Buffer.concat([head, first!.subarray(1), ...others, Buffer.from(']}')]);
}

/** After a comma. */
function bytesOf(user: User): Buffer {
  const known = bytesOfUsers.get(user);
  if (known !== undefined) return known;
  const bytes = Buffer.from(`,${JSON.stringify(user)}`);
  bytesOfUsers.set(user, bytes);
  return bytes;
}

export class MapFile {
  readonly #files: Files;
  readonly #path: string;
  readonly #onFailed: (error: Error) => void;
  #next: ClusterMap | undefined;
  #writing: Promise<void> | undefined;

  constructor(files: Files, directory: string, onFailed: (error: Error) => void) {
    this.#files = files;
    this.#path = mapPath(directory);
    this.#onFailed = onFailed;
  }

  save(map: ClusterMap): void {
    this.#next = map;
    this.#writing ??= this.#writeAll();
  }

  /** Resolves when no map is being written. */
  async whenSaved(): Promise<void> {
    await this.#writing;
  }

  async #writeAll(): Promise<void> {
    while (this.#next !== undefined) {
      const map = this.#next;
      this.#next = undefined;
      try {
        await this.#write(mapBytes(map));
      } catch (error) {
        this.#onFailed(error as Error);
      }
    }
    this.#writing = undefined;
  }

  /**
   * The bytes become durable under another name before the rename. A lost rename leaves the older
   * map.
   */
  async #write(bytes: Buffer): Promise<void> {
    const temporary = `${this.#path}.tmp`;
    // A crash has left this file.
    if (this.#files.stat(temporary) !== undefined) this.#files.remove(temporary);
    const file = this.#files.open(temporary, 'create');
    try {
      await promisify(file.write).call(file, [bytes], 0);
      await promisify(file.sync).call(file);
    } finally {
      file.closeSync();
    }
    this.#files.rename(temporary, this.#path);
  }
}
