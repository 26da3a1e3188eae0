// Finds the keys in which an index differs from its database: for a new index, after a start, and
// when more keys have changed than could be noted.

import type { Work } from '../../base/work.js';
import type { Bytes } from '../base/bytes.js';
import { type Contents, isVersion } from '../contents/contents.js';
import type { DocumentSource } from '../documents/document-source.js';

export const keysPerStep = 128;

export class KeyScan {
  readonly steps: Work;
  readonly #source: DocumentSource;
  readonly #contents: Contents;
  readonly #note: (key: Bytes) => void;
  readonly isFirst: boolean;
  #visitedCount = 0;
  #hasBegun = false;

  /** `isFirst`: the contents may lack keys, but have no outdated one that is not noted. */
  constructor(
    source: DocumentSource,
    contents: Contents,
    isFirst: boolean,
    note: (key: Bytes) => void,
  ) {
    this.#source = source;
    this.#contents = contents;
    this.#note = note;
    this.isFirst = isFirst;
    this.steps = this.#run();
  }

  /** From 0 to 1. */
  get progress(): number {
    const { orders, paging } = this.#source.keys;
    const { count, collectionCount } = paging.cold;
    const total = orders.count - (collectionCount === 0 ? count : 0);
    return Math.min(1, this.#visitedCount / Math.max(1, total));
  }

  /** It will find a key that changes now. */
  get findsAll(): boolean {
    return !this.isFirst && !this.#hasBegun;
  }

  *#run(): Work {
    this.#hasBegun = true;
    if (!this.isFirst) yield* this.#checkDocuments();
    yield* this.#checkKeys();
  }

  /** Notes the documents whose keys have changed or are gone. */
  *#checkDocuments(): Work {
    for (const segment of this.#contents.segments) {
      const { documents } = segment;
      for (let document = 0; document < documents.count; document++) {
        if (document % keysPerStep === 0) yield;
        if (!documents.isCurrent(document)) continue;
        const key = documents.keys.at(document);
        const facts = this.#source.findFacts(key);
        if (!facts || !isVersion(segment, document, facts.id, facts.version)) this.#note(key);
      }
    }
  }

  /** Notes the keys that the index lacks. Those that are created meanwhile are noted anyway. */
  *#checkKeys(): Work {
    const source = this.#source;
    const { orders, entries } = source.keys;
    const lastId = source.keyspace.numbers.last;
    for (let afterId = 0, count = keysPerStep; count === keysPerStep && afterId < lastId; yield) {
      count = 0;
      orders.walkCollections(afterId, (entry) => {
        afterId = entries.id(entry);
        const key = source.keyOf(entry);
        if (key !== undefined && !this.#contents.has(source.factsOf(key, entry))) this.#note(key);
        return ++count < keysPerStep;
      });
      this.#visitedCount += count;
    }
  }
}
