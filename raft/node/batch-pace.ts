// Decides when the open batch of one sender is sent. A sender is a leader, a link to a group, or a
// port that batches its reads.
//
// A batch costs as much as some tens of short commands, so under load it is worth a short wait.
// There are two reasons to wait, and both apply only while many commands overlap:
//
// - For the sender's turn (docs/decisions/raft.md#busy-groups). The senders of a saturated thread
//   share a `Rotation`, and their batches grow while they are queued there.
// - For more commands (docs/decisions/raft.md#batching). Clients that were answered together send
//   their next commands one after another, and the first few would get batches of their own. So a
//   batch waits until it has half of the commands, or for a millisecond. The other half is being
//   replicated meanwhile. If followers compete for the thread, they keep it busy instead, and the
//   batch waits for more commands and for longer.

import type { Timers } from '../effects/effects.js';
import type { Rotation, RotationMember } from './rotation.js';

const usual = { share: 0.5, waitMsMax: 1 };
const contended = { share: 0.8, waitMsMax: 10 };
/** With fewer commands under way the sender is not busy, and a wait would only add latency. */
const busyCommandsMin = 8;
/** A batch of this size gains little from waiting for its turn. */
const fullCommands = 128;
const fullBytes = 64 * 1024;
/** The peak is multiplied by this for each batch, so that it follows a falling load. */
const decay = 0.9;

export class BatchPace {
  readonly #timers: Pick<Timers, 'after'> | undefined;
  readonly #rotation: Rotation | undefined;
  readonly #member: RotationMember;
  /** The most commands that were under way at once, lately. */
  #peak = 0;
  #limits = usual;
  #cancelWait: (() => void) | undefined;
  #hasWaited = false;

  /** `onWaited` is called when a wait has ended. It must not send the batch synchronously. */
  constructor(timers: Pick<Timers, 'after'>, onWaited: () => void);
  /** @internal Without `timers`, a batch waits only for its turn, and never for more commands. */
  constructor(
    timers: Pick<Timers, 'after'> | undefined,
    onWaited: () => void,
    rotation: Rotation | undefined,
  );
  constructor(
    timers: Pick<Timers, 'after'> | undefined,
    onWaited: () => void,
    rotation?: Rotation,
  ) {
    this.#timers = timers;
    this.#rotation = rotation;
    this.#member = { state: 'open', isStalled: false, onDue: onWaited };
  }

  /** Whether a batch of `open` commands should wait, while earlier batches have `pending` ones. */
  waits(open: number, pending: number): boolean;
  /** @internal */
  waits(open: number, pending: number, bytes: number): boolean;
  waits(open: number, pending: number, bytes = 0): boolean {
    if (open === 0) return false;
    const rotation = isFull(open, bytes) ? undefined : this.#rotation;
    const isDue = this.#member.state === 'due';
    const isBusy = overlapOf(open, pending) >= busyCommandsMin;
    if (!isDue && rotation?.holds(this.#member, isBusy)) return true;
    this.#limits = rotation?.isContended ? contended : usual;
    return !isDue && this.#lacksCommands(open, pending);
  }

  /**
   * @internal Whether a batch that has grown just goes on with its wait, so that the sender need
   * not ask `waits` again. It begins no wait.
   */
  keepsWaiting(open: number, pending: number, bytes: number): boolean {
    if (isFull(open, bytes)) return false;
    if (this.#member.state === 'queued') return true;
    return this.#cancelWait !== undefined && this.#lacksCommands(open, pending);
  }

  /** The batch was sent or dropped with so many commands. */
  onClosed(count: number): void {
    // After a timeout the estimate was too high, so it falls to what this batch has reached.
    const reachedPeak = Math.min(this.#peak, count / this.#limits.share);
    this.#peak = this.#hasWaited ? reachedPeak : this.#peak * decay;
    this.#hasWaited = false;
    this.#stopTimer();
    this.#rotation?.onSent(this.#member);
  }

  /** @internal A batch of this sender was answered, so the next sender may have its turn. */
  onAnswered(): void {
    this.#rotation?.onAnswered(this.#member);
  }

  /** Ends any wait. The sender has stopped, or has sent nothing that will be answered. */
  stop(): void {
    this.#stopTimer();
    this.#rotation?.leave(this.#member);
  }

  #lacksCommands(open: number, pending: number): boolean {
    if (this.#timers === undefined || this.#hasWaited) return false;
    this.#peak = Math.max(this.#peak, overlapOf(open, pending));
    const { share, waitMsMax } = this.#limits;
    if (this.#peak < busyCommandsMin || open >= share * this.#peak) return false;
    this.#cancelWait ??= this.#timers.after(waitMsMax, () => {
      this.#hasWaited = true;
      this.#member.onDue();
    });
    return true;
  }

  #stopTimer(): void {
    this.#cancelWait?.();
    this.#cancelWait = undefined;
  }
}

/** A single client that waits for the replies to each pipeline never overlaps. */
function overlapOf(open: number, pending: number): number {
  return pending > 0 ? open + pending : 0;
}

/** @internal */
export function isFull(commands: number, bytes: number): boolean {
  return commands >= fullCommands || bytes >= fullBytes;
}
