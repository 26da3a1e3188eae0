// A replica's log and its links to other groups, shared by the coordinator and the participant.

import type { RaftNode, Timers } from '../../../raft/internal.js';
import type { Reply } from '../../../resp/internal.js';
import type { SqliteStateMachine } from '../../../sqlite-sm/internal.js';
import {
  frameKind,
  type GroupCommands,
  internalCaller,
  type ReplyTarget,
} from '../../link/index.js';
import { propose } from '../proposals.js';
import { CommitCommand, noAuthors } from './authors.js';
import { type LeaderMessage, packMessage } from './messages.js';

export interface CommitLogOptions {
  readonly log: Pick<
    RaftNode,
    'isServing' | 'term' | 'nowMs' | 'raiseStamp' | 'reserve' | 'batchBuffer'
  >;
  readonly machine: Pick<SqliteStateMachine, 'isMidEntry'>;
  readonly timers: Pick<Timers, 'atTurnEnd'>;
  readonly connect: (group: number) => GroupCommands;
  /** Sends the answers that are ready. */
  readonly flush: () => void;
}

export class CommitLog {
  readonly #options: CommitLogOptions;
  readonly #links = new Map<number, GroupCommands>();
  #isStopped = false;

  constructor(options: CommitLogOptions) {
    this.#options = options;
  }

  get isServing(): boolean {
    return this.#options.log.isServing && !this.#isStopped;
  }

  get term(): number {
    return this.#options.log.term;
  }

  /** Only while it serves. */
  nowMs(): number {
    return this.#options.log.nowMs();
  }

  /**
   * Advances the log's clock to another group's timestamp. With timestamps in causal order, the
   * logs of all groups up to any time contain no effect without its cause.
   */
  hear(stampMs: number): void {
    this.#options.log.raiseStamp(stampMs);
  }

  /**
   * Only while it serves. `done` is called between two entries, with the reply when the command was
   * applied here. Undefined: it may or may not be applied by a later leader.
   */
  propose(
    args: readonly Buffer[],
    done: (reply: Reply | undefined) => void,
    authors = noAuthors,
  ): void {
    const { log } = this.#options;
    const target: ReplyTarget = {
      session: internalCaller(),
      isClosed: false,
      isDirty: true,
      asksAgain: true,
      settle: (_pending, reply) => this.atTurnEnd(() => done(reply)),
      destroy: () => this.atTurnEnd(() => done(undefined)),
      flush: () => {},
    };
    const pending = new CommitCommand(target);
    pending.authors = authors;
    propose(log, args, pending);
  }

  /** At the end of a turn in which no entry is half applied. */
  atTurnEnd(callback: () => void): void {
    const { timers, machine, flush } = this.#options;
    timers.atTurnEnd(() => {
      if (this.#isStopped) return;
      if (machine.isMidEntry) return this.atTurnEnd(callback);
      callback();
      flush();
    });
  }

  /** Whether the group's leader is connected. If not, starts connecting. */
  reaches(group: number): boolean {
    const link = this.#linkTo(group);
    link.wake();
    return link.isOpen;
  }

  /** `done` is called once, at the end of a turn. The message is repeated for a new leader. */
  send(group: number, message: LeaderMessage, done: (answer: Reply) => void): void {
    this.#linkTo(group).call(frameKind.twoPhase, packMessage(message), (answer) =>
      this.atTurnEnd(() => done(answer)),
    );
  }

  /** Messages without an answer get an error. */
  disconnect(): void {
    const links = [...this.#links.values()];
    this.#links.clear();
    for (const link of links) link.stop();
  }

  stop(): void {
    this.#isStopped = true;
    this.disconnect();
  }

  #linkTo(group: number): GroupCommands {
    if (!this.#links.has(group)) this.#links.set(group, this.#options.connect(group));
    return this.#links.get(group)!;
  }
}
