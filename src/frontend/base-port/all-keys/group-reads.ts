// Asks groups on behalf of one read of all keys, and finds the owners of slots that have moved.

import type { Timers } from '../../../../raft/internal.js';
import { isErrorReply, type Reply } from '../../../../resp/internal.js';
import {
  type CoveredReply,
  countSlots,
  readKind,
  type SlotRange,
  singleShardSlot,
  slotCount,
  unpackCoverage,
} from '../../../../sqlite-sm/internal.js';
import type { ClusterView } from '../../../cluster/index.js';
import {
  coverageDetail,
  encodedCommand,
  frameKind,
  type GroupLink,
  type GroupLinkOptions,
  PendingCommand,
  probeDetail,
  slotNotServedReply,
} from '../../../link/index.js';
import { StandIn } from '../cross-group/stand-in.js';

export interface GroupReadsOptions
  extends Pick<GroupLinkOptions, 'monotonicMs' | 'settings' | 'settle' | 'onAnswers'> {
  readonly view: ClusterView;
  readonly timers: Pick<Timers, 'after'>;
  readonly linkOf: (group: number) => GroupLink;
}

interface GroupReply extends CoveredReply {
  /** By the map if the leader is too old to report them. */
  readonly slots: readonly SlotRange[];
}

/** The cheapest read whose reply has the coverage. */
export const probe = [Buffer.from('dbsize')];
const retryMs = 20;

export class GroupReads {
  readonly view: ClusterView;
  /** In a single-shard database. Its reads follow the slot like those of a key (redirects.ts). */
  readonly onlySlot: number | undefined;
  readonly #options: GroupReadsOptions;
  readonly #pending: PendingCommand;
  /** When the client stops waiting for slots without an owner, on the monotonic clock. */
  #untilMs: number | undefined;

  constructor(options: GroupReadsOptions, pending: PendingCommand) {
    this.view = options.view;
    this.onlySlot = singleShardSlot(pending.database);
    this.#options = options;
    this.#pending = pending;
  }

  answer(reply: Reply): void {
    this.#options.settle(this.#pending, reply);
  }

  /** Calls back with the groups that have the database by the map, in ascending order. */
  withOwners(done: (groups: readonly number[]) => void): void {
    const { view, onlySlot } = this;
    const onlyOwner = onlySlot === undefined ? undefined : view.ownerOf(onlySlot);
    if (onlyOwner !== undefined) return done([onlyOwner.group]);
    const owners = view.map.groups.filter(({ slots }) => slots.length > 0);
    if (countSlots(owners.flatMap(({ slots }) => slots)) < slotCount)
      return this.retry(() => this.withOwners(done));
    done(owners.map(({ group }) => group).sort((a, b) => a - b));
  }

  /** If a group replies with an error, the client gets it, and `done` is not called. */
  ask(
    groups: readonly number[],
    args: readonly Buffer[] | ((at: number) => readonly Buffer[]),
    done: (replies: readonly GroupReply[]) => void,
  ): void {
    const replies: GroupReply[] = [];
    let left = groups.length;
    for (const [at, group] of groups.entries()) {
      this.#send(group, typeof args === 'function' ? args(at) : args, (reply) => {
        replies[at] = reply;
        if (--left > 0) return;
        const error = replies.map((each) => each.reply).find(isErrorReply);
        if (error === undefined) done(replies);
        else this.answer(error);
      });
    }
  }

  /**
   * Polls all groups until one owns the slot, which none does during a handover. A group that does
   * not answer delays nothing.
   */
  findOwner(slot: number, done: (group: number) => void): void {
    const asked = new Set<number>();
    let isFound = false;
    const isOver = (): boolean => isFound || this.#pending.isSettled;
    const poll = (): void => {
      for (const { group } of this.view.map.groups) {
        if (asked.has(group)) continue;
        asked.add(group);
        this.#send(group, probe, ({ reply, slots }) => {
          asked.delete(group);
          if (isOver() || isErrorReply(reply)) return;
          isFound = slots.some(([first, last]) => first <= slot && slot <= last);
          if (isFound) done(group);
        });
      }
      this.retry(poll, isOver);
    };
    if (this.#isLate) this.answer(slotNotServedReply);
    else poll();
  }

  /** The time limit begins anew. */
  onProgress(): void {
    this.#untilMs = undefined;
  }

  /** Calls back after a pause, unless the client has waited for too long. */
  retry(again: () => void, isOver = (): boolean => false): void {
    this.#options.timers.after(retryMs, () => {
      if (isOver()) return;
      if (!this.#isLate) return again();
      this.answer(slotNotServedReply);
      this.#options.onAnswers();
    });
  }

  get #isLate(): boolean {
    const { monotonicMs, settings } = this.#options;
    this.#untilMs ??= monotonicMs() + settings.electionHoldMs;
    return monotonicMs() > this.#untilMs || this.#pending.connection.isClosed;
  }

  #send(group: number, args: readonly Buffer[], done: (reply: GroupReply) => void): void {
    const { connection, database } = this.#pending;
    const target = new StandIn(connection, (reply) => {
      const covered = unpackCoverage(reply);
      done({ ...covered, slots: covered.coverage?.slots ?? this.view.slotsOf(group) });
    });
    const part = new PendingCommand(Object.assign(target, { takesBulks: true as const }), database);
    const link = this.#options.linkOf(group);
    const detail = args === probe ? coverageDetail | probeDetail : coverageDetail;
    link.wake();
    link.send(frameKind.read, encodedCommand(readKind, database, args), part, detail);
  }
}
