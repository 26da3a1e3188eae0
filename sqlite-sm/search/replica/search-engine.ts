// Search at one replica: its indexes, and the requests that coordinators send (protocol.ts).

import assert from 'node:assert/strict';
import type { Buffer } from 'node:buffer';
import { errorReply, okReply, type Reply } from '../../../resp/internal.js';
import { isFatal } from '../../storage/error-kinds.js';
import { SearchError } from '../base/errors.js';
import { Scheduler, type SchedulerOptions, Signal, type Task } from '../base/scheduler.js';
import { Abort, type SearchHost } from '../documents/host.js';
import { ValueKeeper } from '../documents/kept-values.js';
import { ReplicaGraphs, type ReplicaGraphsOptions } from '../graph/replica-graphs.js';
import { IndexMemory } from '../indexing/index-memory.js';
import type { IndexerOptions } from '../indexing/indexer.js';
import { NeedsNewerStamp } from '../matching/visibility.js';
import { askAgain, packAnswer, type SearchRequest } from '../protocol.js';
import { Cursors } from './cursors.js';
import { deleteDocuments, type Propose } from './deletion.js';
import { backlogLimit, GroupQuery, type QueryEnvironment } from './group-query.js';
import { LocalIndexes } from './local-indexes.js';
import { SetGraphs } from './set-graphs.js';
import type { SearchStatistics } from './statistics.js';
import { type WriteLimit, WritePace } from './write-pace.js';

export interface SearchEngineOptions
  extends SchedulerOptions,
    Pick<IndexerOptions, 'files' | 'random' | 'sizes'>,
    Pick<ReplicaGraphsOptions, 'linkThreads' | 'graphSizes'> {
  /** @internal As in `WritePaceOptions`. */
  readonly onWriteLimit?: (limit: WriteLimit | undefined) => void;
  readonly isLeader: () => boolean;
  /** The log of an earlier run is being applied. Saved segments may be newer than the state. */
  readonly isRecovering: () => boolean;
  readonly propose: Propose;
  /** `holdsWrites` has become false. */
  readonly onSpace: () => void;
  /** A mistake in the code. One request or index has failed, and the replica goes on. */
  readonly onFailure: (error: unknown) => void;
  /** The state machine has failed. */
  readonly onFatal: (error: Error) => void;
}

export interface SearchClient {
  readonly isClosed: boolean;
}

const clientGone = errorReply('ERR The client has left');
const internalError = errorReply('ERR internal error in a search. The log of the server has more');

export class SearchEngine {
  /** Writes come faster than they are indexed. */
  holdsWrites = false;
  readonly #host: SearchHost;
  readonly #options: SearchEngineOptions;
  readonly #scheduler: Scheduler;
  readonly #indexes: LocalIndexes;
  readonly #graphs: ReplicaGraphs;
  readonly #sets: SetGraphs;
  readonly #cursors: Cursors;
  readonly #memory: IndexMemory;
  readonly #pace: WritePace;
  readonly #environment: QueryEnvironment;
  /** By token: whether a query was cancelled. */
  readonly #cancellations = new Map<string, boolean>();
  #isDeleting = false;
  #isUpdateDue = false;
  #queryCount = 0;
  #timeoutCount = 0;

  constructor(host: SearchHost, options: SearchEngineOptions) {
    this.#host = host;
    this.#options = options;
    this.#scheduler = new Scheduler(options);
    this.#cursors = new Cursors(options.timers, () => this.#updateSoon());
    this.#memory = new IndexMemory(host, this.#scheduler, () => this.#byteLength);
    this.#graphs = new ReplicaGraphs({ ...options, scheduler: this.#scheduler });
    this.#sets = new SetGraphs({
      host,
      graphs: this.#graphs,
      memory: this.#memory,
      onProgress: () => this.#updateSoon(),
    });
    this.#indexes = new LocalIndexes(host, {
      ...options,
      // Expensive queries must not spend the budget that all views depend on.
      keeper: new ValueKeeper(host, options.monotonicMs),
      graphs: this.#graphs,
      scheduler: this.#scheduler,
      timeMs: () => host.stampMs,
      isReadable: () => host.isReadable,
      memory: this.#memory,
      onProgress: () => this.#updateSoon(),
      onError: (error) => this.#onError(error),
    });
    this.#pace = new WritePace(this.#indexes.indexers, options);
    this.#environment = {
      host,
      indexes: this.#indexes,
      keeper: new ValueKeeper(host, options.monotonicMs),
      isLeader: options.isLeader,
      monotonicMs: options.monotonicMs,
      progress: new Signal(),
      running: new Set(),
    };
  }

  get statistics(): SearchStatistics {
    const indexers = [...this.#indexes.indexers.values()];
    const sum = (of: (indexer: (typeof indexers)[number]) => number): number =>
      indexers.reduce((all, each) => all + of(each), 0);
    return {
      indexCount: indexers.length,
      singleShardCount: this.#indexes.singleShardCount,
      backfillCount: sum(({ isComplete }) => Number(!isComplete)),
      documentCount: sum(({ contents }) => contents.view.indexedCount),
      failureCount: sum(({ contents }) => contents.view.failedCount),
      backlogCount: sum(({ backlogCount }) => backlogCount),
      byteLength: this.#byteLength,
      cursorCount: this.#cursors.count,
      queryCount: this.#queryCount,
      runningCount: this.#environment.running.size,
      timeoutCount: this.#timeoutCount,
      graphVectorCount: this.#graphs.sum(({ nodeCount }) => nodeCount),
      unlinkedCount: this.#graphs.sum(({ unlinkedCount }) => unlinkedCount),
    };
  }

  /** @internal The indexes that have left out documents. */
  get indexesWithFailures(): { db: number; name: string }[] {
    const { indexers } = this.#indexes;
    if (indexers.size === 0 || !this.#host.isReadable) return [];
    return this.#host.keyspace.indexes.entries
      .filter(({ id }) => (indexers.get(id)?.contents.view.failedCount ?? 0) > 0)
      .map(({ db, name }) => ({ db, name }));
  }

  /** To be called after entries were applied, and when the leadership has changed. */
  onProgress(): void {
    const host = this.#host;
    if (!host.isReadable || host.isMidTransaction) return;
    assert(host.keyspace.undo.isEmpty, 'Searches would run in the middle of a command');
    if (!this.#options.isRecovering()) {
      this.#indexes.follow(host.keyspace);
      this.#sets.follow();
    }
    if (this.#indexes.indexers.size > 0) this.#updateSoon();
    this.#deleteDocuments();
    this.#environment.progress.wakeAll();
  }

  /**
   * The state has all entries up to the read index of the request. `done` gets undefined if the
   * request has to be repeated after an entry with a stamp of at least `clockMs`.
   */
  serve(
    args: readonly Buffer[],
    clockMs: number,
    client: SearchClient,
    done: (reply: Reply | undefined) => void,
  ): void {
    const request = JSON.parse(String(args[1])) as SearchRequest;
    if (request.kind === 'readCursor') return done(this.#cursors.read(request));
    if (request.kind === 'dropCursor') return done(this.#cursors.drop(request.id, request.user));
    if (request.kind === 'cancel') {
      if (this.#cancellations.has(request.token)) this.#cancellations.set(request.token, true);
      return done(okReply);
    }
    const { monotonicMs } = this.#options;
    const untilMs =
      'timeoutMs' in request ? monotonicMs() + request.timeoutMs : Number.POSITIVE_INFINITY;
    const token = request.kind === 'query' ? request.token : '';
    const query =
      request.kind === 'query'
        ? new GroupQuery(this.#environment, request, args.slice(2), clockMs)
        : undefined;
    const guard = (): Error | undefined => {
      if (client.isClosed || this.#cancellations.get(token) === true) return new Abort(clientGone);
      if (!this.#host.isReadable || query?.isObsolete === true) return new Abort(askAgain);
      return monotonicMs() > untilMs ? new Timeout(query?.awaited?.progress) : undefined;
    };
    let task: Task<Reply>;
    if (request.kind === 'keepCursor') task = this.#cursors.keep(request, args.slice(2));
    else if (request.kind === 'query') task = this.#query(query!, token);
    else task = this.#awaitDeletion(request.id);
    this.#scheduler.start(task, guard, (error, reply) =>
      done(error ? this.#replyOf(error) : reply),
    );
  }

  stop(): void {
    this.#cursors.clear();
    this.#indexes.stop();
    this.#sets.stop();
    this.#pace.stop();
    this.#scheduler.stop();
  }

  get #byteLength(): number {
    let bytes = this.#cursors.byteLength + this.#sets.byteLength;
    for (const { contents } of this.#indexes.indexers.values()) bytes += contents.byteLength;
    return bytes;
  }

  *#query(query: GroupQuery, token: string): Task<Reply> {
    this.#queryCount++;
    this.#cancellations.set(token, false);
    try {
      yield* this.#awaitLocks();
      return packAnswer(yield* query.run());
    } finally {
      this.#cancellations.delete(token);
    }
  }

  /** A two-phase commit is acknowledged before it is applied here, but after it is prepared. */
  *#awaitLocks(): Task {
    const last = this.#host.keyspace.numbers.last;
    while (this.#host.keyspace.twoPhase.locks.some(({ number }) => number <= last)) {
      yield this.#environment.progress.wait;
    }
  }

  *#awaitDeletion(id: string): Task<Reply> {
    const host = this.#host;
    yield* this.#awaitLocks();
    while (host.keyspace.indexes.deletions.some((each) => each.id === id)) {
      this.#deleteDocuments();
      yield this.#environment.progress.wait;
    }
    return packAnswer({ slots: host.ownedSlots, results: [], reads: null });
  }

  #replyOf(error: unknown): Reply | undefined {
    if (error instanceof NeedsNewerStamp) return undefined;
    if (error instanceof Timeout) this.#timeoutCount++;
    if (error instanceof Abort) return error.reply;
    if (error instanceof SearchError) return errorReply(error.message);
    this.#onError(error);
    return isFatal(error) ? askAgain : internalError;
  }

  #onError(error: unknown): void {
    if (isFatal(error)) this.#options.onFatal(this.#host.fail(error));
    else this.#options.onFailure(error);
  }

  #deleteDocuments(): void {
    const host = this.#host;
    const { keyspace } = host;
    const [deletion] = keyspace.indexes.deletions;
    const { isLeader, propose } = this.#options;
    if (deletion === undefined || this.#isDeleting || !isLeader()) return;
    this.#isDeleting = true;
    const keys = keyspace.databases.all[deletion.db];
    const guard = (): Error | undefined => {
      const isSame =
        host.isReadable &&
        host.keyspace.databases.all[deletion.db] === keys &&
        host.keyspace.indexes.deletions[0] === deletion;
      return isSame && isLeader() ? undefined : new Abort(askAgain);
    };
    const task = deleteDocuments(host, this.#scheduler, propose, deletion);
    this.#scheduler.startLater(task, guard, (error) => {
      this.#isDeleting = false;
      if (error !== undefined && !(error instanceof Abort)) this.#onError(error);
      else if (host.isReadable) this.#deleteDocuments();
    });
  }

  /** Once in a turn, because it looks at all indexes. */
  #updateSoon(): void {
    if (this.#isUpdateDue) return;
    this.#isUpdateDue = true;
    this.#options.timers.atTurnEnd(() => {
      this.#isUpdateDue = false;
      this.#memory.recount();
      let backlog = 0;
      for (const { backlogCount, isRescanning } of this.#indexes.indexers.values()) {
        backlog += backlogCount;
        if (isRescanning) this.#pace.start();
      }
      const wasHeld = this.holdsWrites;
      this.holdsWrites = backlog > backlogLimit;
      if (this.holdsWrites) this.#pace.start();
      else if (wasHeld) this.#options.onSpace();
    });
  }
}

class Timeout extends Abort {
  constructor(progress: number | undefined) {
    const reason =
      progress === undefined ? '' : `: the index is ${Math.floor(100 * progress)}% built`;
    super(errorReply(`Timeout limit was reached${reason}`));
  }
}
