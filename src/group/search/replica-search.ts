// Connects a replica's search engine with its log and its confirmed reads.

import type { RaftNode } from '../../../raft/internal.js';
import type { Reply } from '../../../resp/internal.js';
import {
  type SearchEngine,
  type SearchEngineOptions,
  type SqliteStateMachine,
  searchRequestName,
  type WriteLimit,
} from '../../../sqlite-sm/internal.js';
import type { PendingRead } from '../../link/index.js';
import { InternalCommand, propose } from '../proposals.js';

/** What the server or the simulator provides. */
export type SearchSurroundings = Pick<
  SearchEngineOptions,
  | 'timers'
  | 'files'
  | 'random'
  | 'isRecovering'
  | 'onFailure'
  | 'sizes'
  | 'yieldsMax'
  | 'linkThreads'
  | 'graphSizes'
>;

export interface ReplicaSearchOptions extends SearchSurroundings {
  readonly node: RaftNode;
  readonly machine: SqliteStateMachine;
  readonly monotonicMs: () => number;
  readonly onWriteLimit: (limit: WriteLimit | undefined) => void;
  /** Sends the reply. */
  readonly answer: (pending: PendingRead, reply: Reply) => void;
  readonly requestNewerStamp: (pending: PendingRead) => void;
}

export class ReplicaSearch {
  readonly engine: SearchEngine;
  readonly #options: ReplicaSearchOptions;
  /**
   * Of reads that wait for a newer stamp: the clock that they first came with. They come back with
   * a later one, by which more keys may have expired, so they might wait again and again.
   */
  readonly #firstClocks = new WeakMap<PendingRead, number>();

  constructor(options: ReplicaSearchOptions) {
    const { node, machine, timers } = options;
    this.#options = options;
    this.engine = machine.openSearch({
      ...options,
      // Writers wait at their ports, and not for the engine.
      onSpace: () => {},
      isLeader: () => node.isServing,
      // The command is answered in the middle of its entry.
      propose: (db, args, done) =>
        propose(node, args, new InternalCommand(() => timers.atTurnEnd(done)), db),
      // The node may be in the middle of its turn.
      onFatal: (error) => timers.after(0, () => node.fail(error)),
    });
  }

  /** Returns false if the read is no search. */
  take(pending: PendingRead): boolean {
    const { args, connection } = pending;
    if (args[0]?.length !== searchRequestName.length || !args[0].equals(searchRequestName))
      return false;
    const clockMs = this.#firstClocks.get(pending) ?? pending.clockMs;
    this.engine.serve(args, clockMs, connection, (reply) => {
      if (reply !== undefined) return this.#options.answer(pending, reply);
      this.#firstClocks.set(pending, clockMs);
      this.#options.requestNewerStamp(pending);
    });
    return true;
  }
}
