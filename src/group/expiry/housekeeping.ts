// The leader's work without a client: it proposes to delete keys that have expired and to forget
// the sessions of proxies whose server was removed, to delete keys of slots that have moved away,
// and to abort moves that do not go on. The first leader of a group makes it take its first slots.
//
// Keys are deleted by entries with a limited number each, one at a time. The next entry is proposed
// when the last one is applied, so that a million keys that expire at once do not delay the
// commands of clients.
//
// The leader uses its clock only to find that there is something to do. The keys to be deleted are
// chosen when the entry is applied, by its stamp (docs/decisions/memory.md#expiry).

import type { Timers } from '../../../raft/internal.js';
import {
  closeSessionArgs,
  expireDueCommand,
  type IncomingMove,
  type ProxySession,
  type SlotRange,
  slotMoveArgs,
  takeSlotsArgs,
} from '../../../sqlite-sm/internal.js';
import { InternalCommand, type ProposalLog, propose } from '../proposals.js';

/** The part of the state machine that housekeeping needs. */
export interface KeptMachine {
  hasDueKeys(stamp: number): boolean;
  readonly ownedSlots: readonly SlotRange[];
  readonly proxySessions: Iterable<ProxySession>;
  /** The group has given slots away or got some, and takes no first ones any more. */
  readonly hasMovedSlots: boolean;
  readonly hasKeysToPurge: boolean;
  readonly incomingMoves: readonly IncomingMove[];
}

export interface HousekeepingOptions {
  readonly machine: KeptMachine;
  readonly log: ProposalLog;
  readonly timers: Timers;
  /** The slots that the cluster map has for a group that owns none yet. */
  readonly firstSlots: () => readonly SlotRange[];
  /**
   * For a new group, before it takes its slots. Returns false until all members have been heard.
   */
  readonly beginVersion?: () => boolean;
  /** Called once a minute, also while this replica does not lead. */
  readonly onMinute?: () => void;
  readonly onSlotsTaken: () => void;
  /** Whether commands of the session may still arrive. */
  readonly isSessionInUse: (session: ProxySession) => boolean;
  /**
   * Clients are paused and were promised that the data does not change: no key is deleted because
   * it has expired.
   */
  readonly isPaused: () => boolean;
}

/** How often the leader looks for expired keys, and so how long one may stay when there are few. */
const lookMs = 100;
/** Some things are looked at once a minute, such as the sessions of proxies. */
const looksPerMinute = 600;
/** A new group waits this many looks for its last members. */
const slotLooksMax = 20;
/** The pause between an applied entry and the next one. */
const pauseMs = 5;

const expireDueArgs = [Buffer.from(expireDueCommand.name)];

export class Housekeeping {
  readonly #options: HousekeepingOptions;
  #looks = 0;
  /** Sessions of proxies that were not in use at the last look. */
  #unusedSessions = new Set<number>();
  #isTakingSlots = false;
  /** The number of looks since this replica began to lead a new group. */
  #slotLooks = 0;
  /** An entry is on its way, or the pause after it is not over. */
  #isExpiring = false;
  /** Keys of slots that have moved away are being deleted, in the same way. */
  #isPurging = false;
  /** Moves of slots to this group at the last look, each with the batches that had come. */
  #movesBefore = new Map<number, number>();
  /** Cancel the timers that are running. */
  readonly #cancels = new Set<() => void>();

  constructor(options: HousekeepingOptions) {
    this.#options = options;
  }

  start(): void {
    const look = (): void => {
      this.#takeSlots();
      if (!this.#isExpiring) this.#expire();
      if (!this.#isPurging) this.#purge();
      this.#looks += 1;
      if (this.#looks % looksPerMinute !== 0) return;
      this.#options.onMinute?.();
      this.#closeUnusedSessions();
      this.#abortSilentMoves();
    };
    this.#cancels.add(this.#options.timers.every(lookMs, look));
  }

  /**
   * Appends an entry that does nothing but what has to be done anyway. `done` is called once: the
   * entry was applied, or certainly never will be here. Only while the replica serves.
   */
  passEntry(done: () => void): void {
    this.#propose(expireDueArgs, done);
  }

  /** The clients of a new group need not wait for the next periodic check. */
  onServing(): void {
    this.#afterPause(() => this.#takeSlots());
  }

  /** Nothing more is proposed after this. */
  stop(): void {
    for (const cancel of this.#cancels) cancel();
    this.#cancels.clear();
  }

  #takeSlots(): void {
    if (this.#isTakingSlots) return;
    const { ownedSlots, hasMovedSlots } = this.#options.machine;
    if (ownedSlots.length > 0 || hasMovedSlots || !this.#options.log.isServing) return;
    const slots = this.#options.firstSlots();
    if (slots.length === 0) return;
    this.#slotLooks += 1;
    if (this.#options.beginVersion?.() === false && this.#slotLooks < slotLooksMax) return;
    this.#isTakingSlots = true;
    this.#propose(takeSlotsArgs(slots), () => {
      this.#isTakingSlots = false;
      this.#options.onSlotsTaken();
    });
  }

  /**
   * A session is forgotten when it was not in use for a minute. Between two links a proxy may still
   * ask for the outcome of its commands, but it gives them up much sooner.
   */
  #closeUnusedSessions(): void {
    const before = this.#unusedSessions;
    this.#unusedSessions = new Set();
    if (!this.#options.log.isServing) return;
    for (const session of this.#options.machine.proxySessions) {
      if (this.#options.isSessionInUse(session)) continue;
      this.#unusedSessions.add(session.session);
      if (before.has(session.session)) this.#propose(closeSessionArgs(session.session), () => {});
    }
  }

  #expire(): void {
    const { log, machine, isPaused } = this.#options;
    this.#isExpiring = log.isServing && !isPaused() && machine.hasDueKeys(log.nowMs());
    if (!this.#isExpiring) return;
    this.#propose(expireDueArgs, () => this.#afterPause(() => this.#expire()));
  }

  #purge(): void {
    this.#isPurging = this.#options.log.isServing && this.#options.machine.hasKeysToPurge;
    if (!this.#isPurging) return;
    this.#propose(slotMoveArgs.purge(), () => this.#afterPause(() => this.#purge()));
  }

  /**
   * Slots come from another group, and nothing was heard of them for a minute. Their source
   * begins again when it can: aborting a move is always safe.
   */
  #abortSilentMoves(): void {
    const before = this.#movesBefore;
    this.#movesBefore = new Map();
    if (!this.#options.log.isServing) return;
    for (const { number, batches, isDone } of this.#options.machine.incomingMoves) {
      if (isDone) continue;
      this.#movesBefore.set(number, batches);
      if (before.get(number) === batches) this.#propose(slotMoveArgs.abort(number), () => {});
    }
  }

  #propose(args: readonly Buffer[], done: () => void): void {
    propose(this.#options.log, args, new InternalCommand(done));
  }

  #afterPause(callback: () => void): void {
    const cancel = this.#options.timers.after(pauseMs, () => {
      this.#cancels.delete(cancel);
      callback();
    });
    this.#cancels.add(cancel);
  }
}
