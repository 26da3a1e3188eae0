// Confirmed reads that wait for cold data, while those of other clients go on.
//
//   client 1   GET cold │ GET hot │ GET cold     one queue for each client that waits
//              fetching             fetching
//
// The reads of a client run in the order in which it sent them, or a later one could see an older
// state. Their data is fetched in parallel. A read that resumes passes all checks again.

import {
  type ColdData,
  coldByteLength,
  type SqliteStateMachine,
} from '../../../sqlite-sm/internal.js';
import {
  type PendingRead,
  ReadBatch,
  type ReplyTarget,
  TransactionRead,
  WatchRead,
} from '../../link/index.js';
import { memoryShares } from '../../options/index.js';

export interface ColdReadsOptions {
  readonly machine: Pick<SqliteStateMachine, 'cold' | 'coldForecast'>;
  /** Runs the read again, which may call `setAside`. */
  readonly run: (pending: PendingRead) => void;
  readonly flush: () => void;
}

interface Waiting {
  readonly pending: PendingRead;
  isFetching: boolean;
  /** Its data stays in memory until it has run. */
  readonly releases: (() => void)[];
  byteLength: number;
}

interface Queue {
  readonly connection: ReplyTarget;
  readonly client: number;
  readonly reads: Waiting[];
  /** So many of the first reads were examined for cold data. */
  examined: number;
  byteLength: number;
}

/** Each fetch counts as this much more, which limits the number of small ones. */
const fetchOverheadBytes = 32 * 1024;
const readsAheadMax = 32;
/** A read that still lacks data after so many fetches reads the rest at once. */
const fetchesPerReadMax = 16;

export class ColdReads {
  readonly #options: ColdReadsOptions;
  readonly #queues = new Map<ReplyTarget, Map<number, Queue>>();
  /** Queues that may not fetch yet, because the others have too much memory. Oldest first. */
  readonly #postponed = new Set<Queue>();
  #byteLength = 0;
  #resumed: Waiting | undefined;

  constructor(options: ColdReadsOptions) {
    this.#options = options;
  }

  /** Returns true if an earlier read of its client waits. It is then run after that one. */
  holdsBack(pending: PendingRead): boolean {
    if (this.#queues.size === 0 || pending === this.#resumed?.pending) return false;
    const queue = this.#queues.get(pending.connection)?.get(pending.client);
    if (queue === undefined) return false;
    queue.reads.push(waitingOf(pending));
    this.#fetchAhead(queue);
    return true;
  }

  /** Whether the running read may be set aside. */
  mayWait(pending: PendingRead): boolean {
    if (!this.#options.machine.cold.isFetchUseful) return false;
    const resumed = this.#resumed;
    if (resumed?.pending !== pending) return true;
    const { releases, byteLength } = resumed;
    return releases.length < fetchesPerReadMax && byteLength < memoryShares.pinnedBytes;
  }

  /** The cold data of the keys that the read names. */
  forecast(pending: PendingRead): readonly ColdData[] {
    const { coldForecast } = this.#options.machine;
    if (pending instanceof TransactionRead) return coldForecast.ofRecords(pending.record);
    if (pending instanceof WatchRead || pending instanceof ReadBatch) return [];
    return coldForecast.ofCommand(pending.database, pending.args);
  }

  setAside(pending: PendingRead, needed: readonly ColdData[]): void {
    const queue = this.#queues.get(pending.connection)?.get(pending.client) ?? this.#open(pending);
    // A queue that has memory must be able to go on, because only that frees it.
    const isNext = this.#postponed.size === 0 || this.#postponed.values().next().value === queue;
    if (queue.byteLength > 0 || (isNext && this.#hasSpace)) {
      this.#postponed.delete(queue);
      this.#fetch(queue, queue.reads[0]!, needed);
    } else this.#postponed.add(queue);
    if (this.#resumed?.pending === pending) this.#resumed = undefined;
  }

  get #hasSpace(): boolean {
    return this.#byteLength < memoryShares.fetchBytes;
  }

  #open(pending: PendingRead): Queue {
    const { connection, client } = pending;
    const queue = { connection, client, reads: [waitingOf(pending)], examined: 1, byteLength: 0 };
    const ofConnection = this.#queues.get(connection) ?? new Map<number, Queue>();
    this.#queues.set(connection, ofConnection.set(client, queue));
    return queue;
  }

  #fetch(queue: Queue, read: Waiting, needed: readonly ColdData[]): void {
    this.#count(queue, read, fetchOverheadBytes + coldByteLength(needed));
    read.isFetching = true;
    const release = this.#options.machine.cold.fetch(needed, () => {
      read.isFetching = false;
      if (queue.reads[0] !== read) return;
      this.#resume(queue);
      for (const postponed of this.#postponed) {
        if (!this.#hasSpace) break;
        this.#resume(postponed);
      }
      this.#options.flush();
    });
    read.releases.push(release);
  }

  #count(queue: Queue, read: Waiting, change: number): void {
    read.byteLength += change;
    queue.byteLength += change;
    this.#byteLength += change;
  }

  #fetchAhead(queue: Queue): void {
    if (this.#postponed.size > 0 || !this.#options.machine.cold.isFetchUseful) return;
    while (queue.examined < Math.min(queue.reads.length, readsAheadMax) && this.#hasSpace) {
      const read = queue.reads[queue.examined++]!;
      const needed = this.forecast(read.pending);
      if (needed.length > 0) this.#fetch(queue, read, needed);
    }
  }

  #resume(queue: Queue): void {
    const { reads, connection, client } = queue;
    while (reads.length > 0 && this.#run(reads[0]!)) {
      const read = reads.shift()!;
      queue.examined = Math.max(1, queue.examined - 1);
      this.#count(queue, read, -read.byteLength);
      for (const release of read.releases) release();
    }
    if (reads.length > 0) return this.#fetchAhead(queue);
    this.#postponed.delete(queue);
    const ofConnection = this.#queues.get(connection)!;
    ofConnection.delete(client);
    if (ofConnection.size === 0) this.#queues.delete(connection);
  }

  /** Returns false if the read still waits. */
  #run(read: Waiting): boolean {
    if (read.isFetching) return false;
    this.#resumed = read;
    this.#options.run(read.pending);
    const hasRun = this.#resumed !== undefined;
    this.#resumed = undefined;
    return hasRun;
  }
}

function waitingOf(pending: PendingRead): Waiting {
  return { pending, isFetching: false, releases: [], byteLength: 0 };
}
