// Confirmed reads that wait for cold data, while those of other clients go on.
//
//   client 1   GET cold │ GET hot │ GET cold     one queue for each client that waits
//              fetching             fetching
//
// The reads of a client run in the order in which it sent them, or a later one could see an older
// state. Their data is fetched in parallel. A read that resumes passes all checks again.

import {
  ChurnMap,
  type ColdData,
  coldByteLength,
  type SqliteStateMachine,
} from '../../../sqlite-sm/internal.js';
import {
  largeReplyBytes,
  type PendingRead,
  ReadBatch,
  type ReplyTarget,
  TransactionRead,
  unsentReplies,
  WatchRead,
} from '../../link/index.js';
import { memoryShares } from '../../options/index.js';

export interface ColdReadsOptions {
  readonly machine: Pick<SqliteStateMachine, 'cold' | 'coldForecast' | 'isMidEntry'>;
  /** Runs the read again, which may call `setAside`. */
  readonly run: (pending: PendingRead) => void;
  readonly later: (callback: () => void) => void;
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

/** Limits the memory of fetched data whose reads have not run yet. */
class Lane {
  /** The queues whose first read may not fetch yet, oldest first. */
  readonly postponed = new Set<Queue>();
  byteLength = 0;
  readonly #isPaused: () => boolean;

  constructor(isPaused: () => boolean) {
    this.#isPaused = isPaused;
  }

  get hasSpace(): boolean {
    return this.byteLength < memoryShares.fetchBytes && !this.#isPaused();
  }
}

/** Each fetch counts as this much more, which limits the number of small ones. */
const fetchOverheadBytes = 32 * 1024;
const readsAheadMax = 32;
/** A read that still lacks data after so many fetches reads the rest at once. */
const fetchesPerReadMax = 16;

export class ColdReads {
  readonly #options: ColdReadsOptions;
  readonly #queues = new ChurnMap<ReplyTarget, ChurnMap<number, Queue>>();
  /** Small reads do not wait behind large ones, which also wait for slow clients. */
  readonly #small = new Lane(() => false);
  readonly #large = new Lane(() => unsentReplies.byteLength >= memoryShares.pinnedBytes);
  #isCheckDue = false;
  /** The postponed queue whose turn it is. */
  #admitted: Queue | undefined;
  /** The read that `#run` is running again, and whether it had to be set aside once more. */
  #resumed: { readonly read: Waiting; waitsAgain: boolean } | undefined;

  constructor(options: ColdReadsOptions) {
    this.#options = options;
  }

  /** Returns true if an earlier read of its client waits. It is then run after that one. */
  holdsBack(pending: PendingRead): boolean {
    if (this.#queues.size === 0 || pending === this.#resumed?.read.pending) return false;
    const queue = this.#queues.get(pending.connection)?.get(pending.client);
    if (queue === undefined) return false;
    // If earlier reads are not examined yet, they have found no space.
    if (queue.reads.push(waitingOf(pending)) === queue.examined + 1) this.#fetchAhead(queue);
    return true;
  }

  /** A part of a batch runs only once, so it is useful only if its fetch can begin now. */
  get takesParts(): boolean {
    const { isFetchUseful, isStalled } = this.#options.machine.cold;
    return isFetchUseful && !isStalled && this.#small.postponed.size === 0 && this.#small.hasSpace;
  }

  /** Whether the running read may be set aside. */
  mayWait(pending: PendingRead): boolean {
    if (!this.#options.machine.cold.isFetchUseful) return false;
    const resumed = this.#resumed?.read;
    if (resumed?.pending !== pending) return true;
    const { releases, byteLength } = resumed;
    return releases.length < fetchesPerReadMax && byteLength < memoryShares.pinnedBytes;
  }

  /** The cold data of the keys that the read names. */
  forecast(pending: PendingRead): readonly ColdData[] {
    const { coldForecast } = this.#options.machine;
    if (pending instanceof TransactionRead) return coldForecast.ofTransaction(pending.record);
    if (pending instanceof WatchRead || pending instanceof ReadBatch) return [];
    return coldForecast.ofCommand(pending.database, pending.args);
  }

  setAside(pending: PendingRead, needed: readonly ColdData[]): void {
    const queue = this.#queues.get(pending.connection)?.get(pending.client) ?? this.#open(pending);
    const lane = this.#laneOf(needed);
    const isNext = lane.postponed.size === 0 || queue === this.#admitted;
    // A queue that has memory must be able to go on, because only that frees it.
    if (queue.byteLength > 0 || (isNext && lane.hasSpace))
      this.#fetch(queue, queue.reads[0]!, needed);
    else {
      lane.postponed.add(queue);
      this.#checkLater();
    }
    if (this.#resumed?.read.pending === pending) this.#resumed.waitsAgain = true;
  }

  #laneOf(needed: readonly ColdData[]): Lane {
    return coldByteLength(needed) < largeReplyBytes ? this.#small : this.#large;
  }

  #open(pending: PendingRead): Queue {
    const { connection, client } = pending;
    const queue = { connection, client, reads: [waitingOf(pending)], examined: 1, byteLength: 0 };
    const ofConnection = this.#queues.get(connection) ?? new ChurnMap<number, Queue>();
    this.#queues.set(connection, ofConnection.set(client, queue));
    return queue;
  }

  #fetch(queue: Queue, read: Waiting, needed: readonly ColdData[]): void {
    const bytes = fetchOverheadBytes + coldByteLength(needed);
    const counts = [read, queue, this.#laneOf(needed)];
    for (const count of counts) count.byteLength += bytes;
    read.isFetching = true;
    const release = this.#options.machine.cold.fetch(needed, () => {
      read.isFetching = false;
      if (queue.reads[0] !== read) return;
      this.#resume(queue);
      this.#admitPostponed();
    });
    read.releases.push(() => {
      for (const count of counts) count.byteLength -= bytes;
      release();
    });
  }

  #admitPostponed(): void {
    for (const lane of [this.#small, this.#large]) {
      for (const queue of lane.postponed) {
        if (!lane.hasSpace) break;
        lane.postponed.delete(queue);
        this.#admitted = queue;
        this.#resume(queue);
      }
    }
    this.#admitted = undefined;
    this.#checkLater();
    this.#options.flush();
  }

  /** Nothing reports that the clients have taken their replies. */
  #checkLater(): void {
    if (this.#isCheckDue || this.#large.postponed.size === 0 || this.#large.byteLength > 0) return;
    this.#isCheckDue = true;
    this.#options.later(() => {
      this.#isCheckDue = false;
      if (this.#options.machine.isMidEntry) this.#checkLater();
      else this.#admitPostponed();
    });
  }

  #fetchAhead(queue: Queue): void {
    if (!queue.reads[0]!.isFetching || !this.#options.machine.cold.isFetchUseful) return;
    for (; queue.examined < Math.min(queue.reads.length, readsAheadMax); queue.examined++) {
      const read = queue.reads[queue.examined]!;
      const needed = this.forecast(read.pending);
      if (needed.length === 0) continue;
      const lane = this.#laneOf(needed);
      if (lane.postponed.size > 0 || !lane.hasSpace) return;
      this.#fetch(queue, read, needed);
    }
  }

  #resume(queue: Queue): void {
    const { reads, connection, client } = queue;
    while (reads.length > 0 && this.#run(reads[0]!)) {
      const read = reads.shift()!;
      queue.examined = Math.max(1, queue.examined - 1);
      for (const release of read.releases) release();
    }
    if (reads.length > 0) return this.#fetchAhead(queue);
    const ofConnection = this.#queues.get(connection)!;
    ofConnection.delete(client);
    if (ofConnection.size === 0) this.#queues.delete(connection);
  }

  /** Returns false if the read still waits. */
  #run(read: Waiting): boolean {
    if (read.isFetching) return false;
    const resumed = { read, waitsAgain: false };
    this.#resumed = resumed;
    this.#options.run(read.pending);
    this.#resumed = undefined;
    return !resumed.waitsAgain;
  }
}

function waitingOf(pending: PendingRead): Waiting {
  return { pending, isFetching: false, releases: [], byteLength: 0 };
}
