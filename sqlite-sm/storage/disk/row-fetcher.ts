// The interface to the threads that read cold data. Each has a `ReadConnection` of its own.

import type { Buffer } from 'node:buffer';
import type { ColdData } from '../../base/cold-data.js';

export interface RowFetch<Bytes = Buffer> {
  readonly wanted: readonly Pick<ColdData, 'rows' | 'byteLength'>[];
  /** An entry waits for it, and with that the whole group. */
  readonly isUrgent: boolean;
  /** Called later, once for each of `wanted`, in any order. */
  onRows(at: number, bytes: Bytes): void;
}

export interface RowFetcher {
  /**
   * The bytes are those of `ReadConnection.read`, or undefined if that failed. Returns a function
   * that cancels the reads which have not begun.
   */
  fetch(path: string, fetch: RowFetch<Buffer | undefined>): () => void;
  /** Cancels the reads of this file, and calls back when no thread has it open. */
  close(path: string, done: () => void): void;
}
