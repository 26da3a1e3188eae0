// Decides whether the indexes and graphs of a replica may grow.
//
// Writes are refused at `value-memory`, and indexing stops a little above it. So the writes that
// were accepted last are still indexed, and a server that has filled up goes on answering searches.

import { Mutex, type Scheduler, type Task } from '../base/scheduler.js';
import type { SearchHost } from '../documents/host.js';

const headroom = 1 / 16;
const unreportedBytesMax = 256 * 1024;
const reservationWaitMs = 5;

export class IndexMemory {
  /** A paused read may hold tens of megabytes, so the indexers take turns. */
  readonly longReads = new Mutex();
  /** For work in progress. Many indexers take turns, and each could otherwise pass the limit. */
  reservedBytes = 0;
  readonly #host: SearchHost;
  readonly #scheduler: Scheduler;
  readonly #count: () => number;
  /** Growth that the host has not been told of yet. */
  #unreportedBytes = 0;

  /** `count` adds up all indexes, which is too slow to be done for each document. */
  constructor(host: SearchHost, scheduler: Scheduler, count: () => number) {
    this.#count = count;
    this.#host = host;
    this.#scheduler = scheduler;
  }

  /** Nothing may be added. */
  get isFull(): boolean {
    return this.#host.isMemoryFull && this.#freeBytes < 0;
  }

  /** An index that has stopped growing may try again. */
  get hasSpace(): boolean {
    return !this.#host.isMemoryFull;
  }

  /** Work in progress may need all that is left. */
  get isReserved(): boolean {
    return this.reservedBytes > 0 && this.reservedBytes > this.#freeBytes;
  }

  *awaitReservations(): Task {
    while (this.isReserved) yield this.#scheduler.sleep(reservationWaitMs);
  }

  noteGrowth(bytes: number): void {
    this.#unreportedBytes += Math.max(0, bytes);
    if (this.#unreportedBytes > unreportedBytesMax) this.recount();
  }

  recount(): void {
    this.#unreportedBytes = 0;
    this.#host.setIndexBytes(this.#count());
  }

  get #freeBytes(): number {
    const { limitBytes, neededBytes } = this.#host.memory;
    return (1 + headroom) * limitBytes - neededBytes;
  }
}
