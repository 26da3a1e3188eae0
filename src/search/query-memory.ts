// Limits what the queries of one coordinator hold together: the parts of the groups, the working
// memory of their pipelines, and their replies until these are complete.

import { SearchError } from '../../sqlite-sm/internal.js';

const totalBytesMax = 256 * 1024 * 1024;
/** A query that holds no more is never refused, so large queries cannot fail the usual ones. */
const smallBytesMax = 256 * 1024;

/** Only `QueryMemory` changes the count. A map of all queries would keep the collector busy. */
export interface MemoryHolder {
  heldBytes: number;
}

export class QueryMemory {
  #totalBytes = 0;
  /** In the order in which they became large. */
  readonly #large = new Set<MemoryHolder>();

  /**
   * Negative bytes are given back. Throws `SearchError`, but never for the first of the large
   * queries: one of them always finishes, within the limits of a single query.
   */
  add(query: MemoryHolder, bytes: number): void {
    query.heldBytes += bytes;
    this.#totalBytes += bytes;
    if (bytes <= 0 || query.heldBytes <= smallBytesMax) return;
    this.#large.add(query);
    if (this.#totalBytes <= totalBytesMax || this.#large.values().next().value === query) return;
    throw new SearchError(
      'TRYAGAIN The running queries of this port need more than 256 MiB. Run fewer at a time',
    );
  }

  release(query: MemoryHolder): void {
    this.#totalBytes -= query.heldBytes;
    query.heldBytes = 0;
    this.#large.delete(query);
  }
}
