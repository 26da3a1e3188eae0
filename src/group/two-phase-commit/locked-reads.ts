// Confirmed reads of locked slots, at the leader and at followers. They wait for the commit or
// abort: the batch's clients may already have replies to writes that are not applied here yet.
//
// Creating a search index or a change feed locks all slots, but changes no key. Simple commands
// such as GET cannot see that change, so they do not wait for it.

import type { Timers } from '../../../raft/internal.js';
import type { Reply } from '../../../resp/internal.js';
import {
  changesOnlyCatalog,
  findCommand,
  type SlotLock,
  type TwoPhaseWork,
} from '../../../sqlite-sm/internal.js';
import {
  isOfKeyspace,
  isSimple,
  type PendingRead,
  slotsLockedReply,
  TransactionRead,
} from '../../link/index.js';
import { readTransaction } from '../../transactions/index.js';
import { isChangeOfFeeds } from './reported-keys.js';

export interface LockedReadsOptions {
  readonly twoPhase: Pick<TwoPhaseWork, 'locks' | 'isHeld'>;
  readonly settings: { readonly electionHoldMs: number };
  readonly timers: Pick<Timers, 'every'>;
  readonly monotonicMs: () => number;
  readonly run: (reads: readonly PendingRead[]) => void;
  readonly settle: (pending: PendingRead, reply: Reply) => void;
  readonly flush: () => void;
}

const checkMs = 50;
/** Clients of a proxy do not retry, so they wait longer, as they do for a leader. */
const proxyTimeoutFactor = 4;

export class LockedReads {
  readonly #options: LockedReadsOptions;
  #waiting: PendingRead[] = [];
  /** The deadline of each read, on the monotonic clock. */
  readonly #untilMs = new WeakMap<PendingRead, number>();
  #cancelChecks: (() => void) | undefined;

  constructor(options: LockedReadsOptions) {
    this.#options = options;
  }

  /** Returns true when the read has to wait. It is then run again, or answered with an error. */
  holdsBack(pending: PendingRead): boolean {
    const { twoPhase, settings, timers, monotonicMs } = this.#options;
    if (twoPhase.locks.length === 0) return false;
    const slots = pending.neededSlots;
    const isLocked = slots.some((slot) => twoPhase.isHeld(slot)) || looksAtAllKeys(pending, slots);
    if (!isLocked) return false;
    if (isSimpleRead(pending) && twoPhase.locks.every(changesOnlyDefinitions)) return false;
    if (!this.#untilMs.has(pending)) {
      const factor = pending.connection.asksAgain === true ? proxyTimeoutFactor : 1;
      this.#untilMs.set(pending, monotonicMs() + factor * settings.electionHoldMs);
    }
    this.#waiting.push(pending);
    this.#cancelChecks ??= timers.every(checkMs, () => this.#check());
    return true;
  }

  /** Called when a lock was released. */
  goOn(): void {
    if (this.#waiting.length > 0) this.#options.run(this.#waiting.splice(0));
  }

  stop(): void {
    this.#cancelChecks?.();
    this.#cancelChecks = undefined;
  }

  #check(): void {
    const { monotonicMs, settle, flush } = this.#options;
    // A snapshot may have replaced the state, with its locks.
    this.goOn();
    const nowMs = monotonicMs();
    const isLate = (pending: PendingRead): boolean => this.#untilMs.get(pending)! <= nowMs;
    const late = this.#waiting.filter(isLate);
    this.#waiting = this.#waiting.filter((pending) => !isLate(pending));
    if (this.#waiting.length === 0) this.stop();
    for (const pending of late) settle(pending, slotsLockedReply);
    flush();
  }
}

function looksAtAllKeys(pending: PendingRead, slots: readonly number[]): boolean {
  if (pending instanceof TransactionRead) return pending.looksAtAllKeys;
  const [name] = pending.args;
  if (slots.length > 0 || name === undefined) return false;
  const command = findCommand(name);
  // An internal read, such as that of the feeds' backlog, must also see every acknowledged write.
  return command === undefined || isOfKeyspace(command);
}

function isSimpleRead({ args: [name] }: PendingRead): boolean {
  const command = name && findCommand(name);
  return command !== undefined && isSimple(command);
}

/** Many reads may ask about one lock, and its parts may be long. */
const knownLocks = new WeakMap<SlotLock, boolean>();

function changesOnlyDefinitions(lock: SlotLock): boolean {
  return knownLocks.getOrInsertComputed(
    lock,
    ({ parts }) => parts.length > 0 && parts.every(isChangeOfDefinitions),
  );
}

function isChangeOfDefinitions(part: Buffer): boolean {
  const { commands } = readTransaction(part);
  const isDefining = ({ args }: (typeof commands)[number]): boolean =>
    isChangeOfFeeds(args) || changesOnlyCatalog(args);
  return commands.length > 0 && commands.every(isDefining);
}
