// Confirmed reads that wait for cold data, while those of other clients go on.
//
//   client 1   GET cold │ GET hot │ GET cold     one queue for each client that waits
//              fetching             fetching
//
// The reads of a client run in the order in which it sent them, or a later one could see an older
// state. Their data is fetched in parallel. A read that resumes passes all checks again.

import assert from 'node:assert/strict';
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
  /** One for each fetch. They are called after the read has run, and unpin the fetched data. */
  readonly releases: (() => void)[];
  byteLength: number;
}

interface Queue {
  readonly connection: ReplyTarget;
  readonly client: number;
  readonly reads: Waiting[];
  /** How many reads, from the first one on, have been examined for cold data. */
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

/** Added to the size of each fetch, so that a lane also limits the number of small fetches. */
const fetchOverheadBytes = 32 * 1024;
const readsAheadMax = 32;
/** A read that still lacks data after this many fetches gets the rest with blocking reads. */
const fetchesPerReadMax = 16;

export class ColdReads {
  readonly #options: ColdReadsOptions;
  readonly #queues = new ChurnMap<ReplyTarget, ChurnMap<number, Queue>>();
  /**
   * Large reads pause while slow clients have many unsent replies. Small reads have a lane of their
   * own, so that they do not wait behind those.
   */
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
    // If fetching ahead has stopped at an earlier read, such as for lack of space, another attempt
    // would stop there too.
    const areAllExamined = queue.examined === queue.reads.length;
    queue.reads.push(waitingOf(pending));
    if (areAllExamined) this.#fetchAhead(queue);
    return true;
  }

  /**
   * Whether the cold reads of a batch should be set aside as parts (postponed-reads.ts). A part
   * runs only once and cannot wait again, so it is useful only if its fetch can begin now.
   */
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
    // A queue that already holds fetched data may exceed the limit. Its memory is freed only when
    // its reads run, so postponing such queues could leave the lane full for ever.
    const holdsData = queue.byteLength > 0;
    if (holdsData || (isNext && lane.hasSpace)) {
      this.#fetch(queue, firstReadOf(queue), needed);
    } else {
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
    ofConnection.set(client, queue);
    this.#queues.set(connection, ofConnection);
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

  /**
   * Polls while the lane of large reads is paused. No event says that clients have taken their
   * replies, and if the lane has no fetch either, nothing else would resume its postponed queues.
   */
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
    if (!firstReadOf(queue).isFetching || !this.#options.machine.cold.isFetchUseful) return;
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
    while (reads.length > 0) {
      const read = firstReadOf(queue);
      const hasRun = this.#run(read);
      if (!hasRun) break;
      reads.shift();
      queue.examined = Math.max(1, queue.examined - 1);
      for (const release of read.releases) release();
    }
    if (reads.length > 0) return this.#fetchAhead(queue);
    const ofConnection = this.#queues.get(connection);
    assert(ofConnection !== undefined, 'A queue is registered until its last read has run');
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

function firstReadOf({ reads }: Queue): Waiting {
  const first = reads[0];
  assert(first !== undefined, 'A queue exists only while it has a read');
  return first;
}

function waitingOf(pending: PendingRead): Waiting {
  return { pending, isFetching: false, releases: [], byteLength: 0 };
}
