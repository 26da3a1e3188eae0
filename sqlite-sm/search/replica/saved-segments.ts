// The files of the sealed segments of one index.

import type { Work } from '../../base/work.js';
import { awaited, type Task } from '../base/scheduler.js';
import { Segment } from '../contents/segment.js';
import type { IndexDefinition } from '../schema/definition.js';

/**
 * Saves sealed segments, so that a start need not index all keys again. It is a cache: whatever
 * fails or is damaged is just not there. Calls take effect in order, and call back in a later turn.
 */
export interface SegmentFiles {
  /** The names that begin with the id of an index. */
  list(indexId: string, done: (names: readonly string[]) => void): void;
  /** The parts as they were written, each aligned to 8 bytes. */
  read(name: string, done: (parts: readonly Uint8Array[] | undefined) => void): void;
  /** The parts never change. */
  write(name: string, parts: readonly Uint8Array[]): void;
  remove(name: string): void;
  /** Removes the segments of all other indexes. */
  keepOnly(indexIds: readonly string[]): void;
}

export class SavedSegments {
  readonly #indexId: string;
  readonly #files: SegmentFiles;
  readonly #random: () => number;
  readonly #names = new Map<Segment, string>();

  constructor(indexId: string, files: SegmentFiles, random: () => number) {
    this.#indexId = indexId;
    this.#files = files;
    this.#random = random;
  }

  add(segment: Segment): void {
    const name = `${this.#indexId}-${Math.floor(this.#random() * 2 ** 52).toString(36)}`;
    this.#names.set(segment, name);
    this.#files.write(name, segment.parts());
  }

  remove(segment: Segment): void {
    const name = this.#names.get(segment);
    if (name !== undefined) this.#files.remove(name);
    this.#names.delete(segment);
  }

  /** Those of an earlier run, or from before a snapshot was installed. */
  *load(definition: IndexDefinition, adopt: (segment: Segment) => Work): Task {
    const files = this.#files;
    const names = yield* awaited<readonly string[]>((done) => files.list(this.#indexId, done));
    const own = new Set(this.#names.values());
    for (const name of names.filter((each) => !own.has(each))) {
      const parts = yield* awaited<readonly Uint8Array[] | undefined>((done) =>
        files.read(name, done),
      );
      const segment = parts && Segment.from(definition, parts);
      if (segment === undefined) {
        files.remove(name);
        continue;
      }
      this.#names.set(segment, name);
      yield* adopt(segment);
    }
  }
}
