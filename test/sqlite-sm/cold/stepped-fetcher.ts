// Fetch threads whose steps the caller schedules. Each read takes two: SQLite reads the rows, and
// they arrive.

import type { RowFetch, RowFetcher } from '../../../sqlite-sm/internal.js';
import { ReadConnection } from '../../../sqlite-sm/storage/disk/read-connection.js';

export class SteppedFetcher implements RowFetcher {
  /** Reads fail, as in a thread without file descriptors. */
  fails = false;
  readonly #later: (step: () => void) => void;
  #connection: ReadConnection | undefined;
  #closings = 0;

  constructor(later: (step: () => void) => void) {
    this.#later = later;
  }

  fetch(path: string, fetch: RowFetch<Buffer | undefined>): () => void {
    const closings = this.#closings;
    let isCancelled = false;
    for (const [at, { rows }] of fetch.wanted.entries()) {
      this.#later(() => {
        if (isCancelled || closings !== this.#closings) return;
        let bytes: Buffer | undefined;
        try {
          this.#connection ??= new ReadConnection(path);
          if (!this.fails) bytes = this.#connection.read(rows);
        } catch {
          // The owner reads again.
          bytes = undefined;
        }
        this.#later(() => fetch.onRows(at, bytes));
      });
    }
    return () => {
      isCancelled = true;
    };
  }

  close(_path: string, done: () => void): void {
    this.#closings += 1;
    this.#connection?.close();
    this.#connection = undefined;
    done();
  }
}
