// A bucket in memory, with a hook before each operation.

import {
  type Chunks,
  type ObjectStore,
  ObjectStoreError,
  type PutOptions,
} from '../../../src/object-store/object-store.js';

export async function bytesOf(chunks: Chunks): Promise<Buffer> {
  const all: Uint8Array[] = [];
  for await (const chunk of chunks) all.push(chunk);
  return Buffer.concat(all);
}

export class MemoryStore implements ObjectStore {
  readonly objects = new Map<string, { bytes: Buffer; modifiedMs: number }>();
  /** The keys of unfinished multipart uploads. */
  uploads: string[] = [];
  nowMs = 0;
  before: (operation: string, key: string) => unknown = () => {};

  /** With it, a listing begins where it is asked to, as in a bucket but not in a directory. */
  onList: ((prefix: string, after: string | undefined) => void) | undefined;

  keys(pattern = /./): string[] {
    return [...this.objects.keys()].filter((key) => pattern.test(key)).sort();
  }

  urlOf(key: string): string {
    return `memory:${key}`.replace(/\/$/, '');
  }

  async put(key: string, chunks: Chunks, options?: PutOptions): Promise<void> {
    await this.before('put', key);
    const bytes = await bytesOf(chunks);
    if (options?.isExclusive && this.objects.has(key)) throw new ObjectStoreError('exists', key);
    this.objects.set(key, { bytes, modifiedMs: this.nowMs });
    await this.before('acknowledge', key);
  }

  async *get(key: string) {
    await this.before('get', key);
    const bytes = this.objects.get(key)?.bytes;
    if (bytes === undefined) throw new ObjectStoreError('missing', key);
    for (let at = 0; at < bytes.length; at += 4096) yield bytes.subarray(at, at + 4096);
  }

  async *list(prefix: string, after?: string) {
    await this.before('list', prefix);
    this.onList?.(prefix, after);
    const first = (this.onList && after) ?? '';
    for (const [key, { bytes, modifiedMs }] of [...this.objects]) {
      if (key.startsWith(prefix) && key > first)
        yield { key, byteLength: bytes.length, modifiedMs };
    }
  }

  async folders(prefix: string): Promise<string[]> {
    const names = new Set<string>();
    for await (const { key } of this.list(prefix)) {
      const [name, below] = key.slice(prefix.length).split('/');
      if (below !== undefined) names.add(name!);
    }
    return [...names];
  }

  async remove(key: string): Promise<void> {
    await this.before('remove', key);
    this.objects.delete(key);
  }

  async abortUploads(prefix: string, matches: (key: string) => boolean): Promise<void> {
    await this.before('abort', prefix);
    this.uploads = this.uploads.filter((key) => !(key.startsWith(prefix) && matches(key)));
  }
}
