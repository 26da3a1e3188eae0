// The files of the sealed segments of one index.

import type { Bytes } from '../base/bytes.js';
import { awaited, type Task } from '../base/scheduler.js';
import type { SegmentFiles } from '../base/segment-files.js';
import { type Contents, segmentBytesMax } from '../contents/contents.js';
import type { KeyFacts } from '../contents/document-table.js';
import { Segment } from '../contents/segment.js';
import type { IndexMemory } from './index-memory.js';

type FactsOf = (key: Bytes) => KeyFacts | undefined;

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

  /** Those of an earlier run, or from before a snapshot was installed, as far as they fit. */
  *load(contents: Contents, memory: IndexMemory, factsOf: FactsOf): Task {
    yield* contents.graphs.load();
    const files = this.#files;
    const names = yield* awaited<readonly string[]>((done) => files.list(this.#indexId, done));
    // Those with a dot belong to graphs.
    const own = new Set(this.#names.values());
    for (const name of names.filter((each) => !own.has(each) && !each.includes('.'))) {
      yield* memory.awaitReservations();
      memory.reservedBytes += segmentBytesMax;
      try {
        if (memory.isFull) files.remove(name);
        else yield* this.#adopt(name, contents, factsOf);
      } finally {
        memory.reservedBytes -= segmentBytesMax;
      }
      memory.recount();
    }
  }

  *#adopt(name: string, contents: Contents, factsOf: FactsOf): Task {
    const files = this.#files;
    const parts = yield* awaited<readonly Uint8Array[] | undefined>((done) =>
      files.read(name, done),
    );
    const segment = parts && Segment.from(contents.definition, parts, contents.graphs);
    if (segment === undefined) return files.remove(name);
    this.#names.set(segment, name);
    yield* contents.adopt(segment, factsOf);
  }
}
