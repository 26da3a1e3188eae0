// Fetches the documents that a task needs and that are not in memory, while the task sleeps.

import type { ColdData, ColdReader } from '../../base/cold-data.js';
import type { Work } from '../../base/work.js';
import { FrozenValue } from '../../keyspace/frozen-value.js';
import { ReadAhead } from '../../storage/read-ahead.js';
import type { Bytes } from '../base/bytes.js';
import { ColdRead } from '../base/long-read.js';
import type { Task, Wait } from '../base/scheduler.js';

interface Documents {
  /** Undefined if the document can be read at once. */
  coldDataOf(key: Bytes): ColdData | FrozenValue | undefined;
}

/** So many of the following keys are looked up for one fetch. A long name counts as more. */
const lookupsMax = 512;
const usualKeyBytes = 256;

export class DocumentFetcher {
  readonly #readAhead: ReadAhead;
  /** For the next yield of the work in `run`. */
  #wait: Wait | undefined;

  /** `cachedCount`: as in `ReadAhead`. */
  constructor(cold: ColdReader, cachedCount = 0) {
    this.#readAhead = new ReadAhead(cold, cachedCount);
  }

  /** For a key that is not in memory. Yield the result at once, and then try the key again. */
  fetch(documents: Documents, key: Bytes, following: Iterable<Bytes>): Wait {
    const data = documents.coldDataOf(key)!;
    if (data instanceof FrozenValue) return (resume) => data.whenReady(resume);
    return (resume) => this.#readAhead.fetch([data], coldAmong(documents, following, key), resume);
  }

  /** As `fetch`, for the work in `run`. */
  coldRead(documents: Documents, key: Bytes): ColdRead {
    return new ColdRead((following) => {
      this.#wait = this.fetch(documents, key, following);
    });
  }

  /** A `Work` cannot sleep by itself. This makes it sleep at the yield of a `ColdRead`. */
  *run<Result>(work: Work<Result>): Task<Result> {
    let step = work.next();
    while (step.done !== true) {
      const wait = this.#wait;
      this.#wait = undefined;
      try {
        yield wait;
      } catch (error) {
        step = work.throw(error);
        continue;
      }
      step = work.next();
    }
    return step.value;
  }

  release(): void {
    this.#readAhead.release();
  }
}

function* coldAmong(documents: Documents, keys: Iterable<Bytes>, except: Bytes) {
  let lookups = 0;
  for (const key of keys) {
    const data = key === except ? undefined : documents.coldDataOf(key);
    if (data !== undefined && !(data instanceof FrozenValue)) yield data;
    lookups += 1 + key.length / usualKeyBytes;
    if (lookups >= lookupsMax) return;
  }
}
