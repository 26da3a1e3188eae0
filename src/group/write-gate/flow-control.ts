// Connects the write gate with its backlogs, and says in the log what it does. It needs no files or
// sockets, so the simulator runs it unchanged.

import type { Clock, RaftNode, ReplicaId, Storage, Timers } from '../../../raft/internal.js';
import type { WriteLimit } from '../../../sqlite-sm/internal.js';
import type { BacklogName, WriteFlowReport } from '../../link/index.js';
import type { DiskKeeper } from '../disk/disk-keeper.js';
import { FollowerBacklog, type LeftBehind, type LeftBehindCause } from './follower-backlog.js';
import {
  UnappliedBacklog,
  type UnappliedOptions,
  UnsavedBacklog,
  type UnsavedOptions,
} from './memory-backlogs.js';
import { WriteGate } from './write-gate.js';

export interface FlowControlOptions extends Pick<UnsavedOptions, 'machine' | 'budget'> {
  readonly node: Pick<
    RaftNode,
    'appliedIndex' | 'followers' | 'lagEntries' | 'pendingBytes' | 'proposedBytes'
  >;
  readonly journal: Pick<Storage['journal'], 'bytesBehind'>;
  readonly keeper: DiskKeeper;
  readonly shares: UnappliedOptions['shares'] & UnsavedOptions['shares'];
  readonly pendingBytesMax: UnappliedOptions['pendingBytesMax'];
  readonly serverOf: (replicaId: ReplicaId) => number | undefined;
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly timers: Pick<Timers, 'after'>;
  readonly onOpen: () => void;
  readonly onKeyLimit: (limit: WriteLimit | undefined) => void;
  readonly onEvent: (level: 'info' | 'warn', text: string, fields: object) => void;
}

const slowedTexts: Record<BacklogName, string> = {
  unapplied: 'commands arrive faster than they are executed',
  unsaved: 'values change faster than they are saved to live.db',
  log: 'the log would fill its share of the disk before the next snapshot ends',
  followers: 'a follower cannot keep up',
  indexing: 'a search index is behind, which slows only its keys',
  feeds: 'a change feed is behind, which slows only its keys',
};

const leftTexts: Record<LeftBehindCause, string> = {
  slow: 'it is too slow',
  silent: 'it stores nothing',
  disk: 'its disk is too small for the data',
};

export class FlowControl {
  readonly gate: WriteGate;
  readonly followers: FollowerBacklog;
  readonly #unsaved: UnsavedBacklog;
  readonly #options: FlowControlOptions;

  constructor(options: FlowControlOptions) {
    this.#options = options;
    const { node, keeper, onEvent } = options;
    this.followers = new FollowerBacklog({
      ...options,
      delayedMs: () => this.gate.delayedMsOf('followers'),
      onChange: (replicaId, left) => this.#onFollowerChange(replicaId, left),
    });
    this.#unsaved = new UnsavedBacklog(options);
    const unapplied = new UnappliedBacklog({ ...options, log: node });
    this.gate = new WriteGate({
      ...options,
      log: node,
      backlogs: [keeper, this.followers, this.#unsaved, unapplied],
      onSlowed: (backlog) =>
        onEvent('warn', `writes are slowed: ${slowedTexts[backlog]}`, {
          backlog,
          server: this.#slowServer(backlog),
        }),
      onRecovered: (backlog, seconds) =>
        onEvent('info', 'writes are no longer slowed', { backlog, seconds }),
    });
  }

  /** To be called several times a second. */
  look(): void {
    this.followers.look();
    this.#options.keeper.look();
    this.#unsaved.look(this.#options.clock.monotonicMs());
    this.gate.look();
  }

  /** Another server whose disk is low or full, and without which there is no majority. */
  get shortDisk(): { readonly server: number | undefined; readonly isFull: boolean } | undefined {
    const voter = this.followers.shortVoter;
    return voter && { server: this.#options.serverOf(voter.replicaId), isFull: voter.isFull };
  }

  get report(): WriteFlowReport {
    const { report } = this.gate;
    const slowServer = report.slowed && this.#slowServer(report.slowed.by);
    const leftBehind = this.followers.leftBehind.flatMap(({ replicaId, cause, share }) => {
      const server = this.#options.serverOf(replicaId);
      return server === undefined ? [] : { server, cause, percent: Math.round(100 * share) };
    });
    return { ...report, ...(slowServer !== undefined && { slowServer }), leftBehind };
  }

  #slowServer(backlog: BacklogName): number | undefined {
    const { slowest } = this.followers;
    return backlog === 'followers' && slowest ? this.#options.serverOf(slowest) : undefined;
  }

  #onFollowerChange(replicaId: ReplicaId, left: LeftBehind | undefined): void {
    const { onEvent, serverOf } = this.#options;
    const fields = { server: serverOf(replicaId) };
    if (left === undefined) onEvent('info', 'the group waits for a follower again', fields);
    else onEvent('warn', `a follower is left behind: ${leftTexts[left.cause]}`, fields);
  }
}
