// The queue in which the senders of a saturated thread wait for their turn
// (docs/decisions/raft.md#busy-groups). Each sender uses it through its `BatchPace`.
//
// If each group sends as soon as it can, most commands are in flight, and few are left to fill the
// next batches. So only a share of the groups has a batch in flight. The others wait in a queue,
// where their batches keep growing.
//
//   open ── holds() ──▶ queued ── onDue ──▶ in flight ── onAnswered(), or a timeout ──▶ done

import type { Timers } from '../effects/effects.js';

/** The share of the busy groups that may have a batch in flight, rounded up. */
const inFlightShare = 1 / 8;
/** The queue advances at least this often. A commit among saturated servers takes up to 10 ms. */
const timeoutMs = 25;
/** An overlap is forgotten after so many batches. */
const overlapBatches = 32;
/** A follower is busy if it has received entries within so many batches of the leaders. */
const followedBatches = 4;

/** The state of one sender. Only the rotation changes it. */
export interface RotationMember {
  /** The open batch may be sent now. The callback must not send it synchronously. */
  readonly onDue: () => void;
  state: 'open' | 'queued' | 'due';
  /** It has not answered since a timeout. The others do not wait for it meanwhile. */
  isStalled: boolean;
}

export class Rotation {
  readonly #timers: Pick<Timers, 'after'>;
  readonly #isSaturated: () => boolean;
  readonly #queue: RotationMember[] = [];
  readonly #inFlight: RotationMember[] = [];
  #overlapBatchesLeft = 0;
  /** Timeouts since the last answer that came in time. */
  #timeouts = 0;
  /** Batches since a follower on this thread received entries. */
  #sinceFollowed = Number.POSITIVE_INFINITY;
  #lastWriter: object | undefined;
  #cancelTimeout: (() => void) | undefined;

  /** `isSaturated`: whether processor time limits this thread. Otherwise no batch is queued. */
  constructor(timers: Pick<Timers, 'after'>, isSaturated: () => boolean) {
    this.#timers = timers;
    this.#isSaturated = isSaturated;
  }

  /**
   * Whether the thread is saturated and has several busy replicas. A replica asks this after its
   * writes, so another one is busy if it was the last to ask.
   */
  isSharedWithOthers(replica: object): boolean {
    const previous = this.#lastWriter ?? replica;
    this.#lastWriter = replica;
    return previous !== replica && this.#isSaturated();
  }

  /** Whether busy followers compete with the leaders for a saturated thread. */
  get isContended(): boolean {
    return this.#sinceFollowed < followedBatches && this.#isSaturated();
  }

  /** A follower on this thread has received entries. */
  onFollowed(): void {
    this.#sinceFollowed = 0;
  }

  /** Whether the open batch has to wait for `onDue`. `isBusy`: many commands overlap with it. */
  holds(sender: RotationMember, isBusy: boolean): boolean {
    if (isBusy) this.#overlapBatchesLeft = overlapBatches;
    if (sender.state === 'queued') return true;
    if (this.#overlapBatchesLeft === 0 || this.#isAlone(sender)) return false;
    if (!this.#isSaturated()) return false;
    sender.state = 'queued';
    this.#queue.push(sender);
    this.#advance();
    return true;
  }

  /** The open batch was sent, whether it was due or not. */
  onSent(sender: RotationMember): void {
    if (sender.state === 'queued') remove(this.#queue, sender);
    sender.state = 'open';
    this.#sinceFollowed += 1;
    if (this.#overlapBatchesLeft > 0) {
      this.#overlapBatchesLeft -= 1;
      this.#addInFlight(sender);
    }
    this.#advance();
  }

  onAnswered(sender: RotationMember): void {
    sender.isStalled = false;
    if (!remove(this.#inFlight, sender)) return;
    this.#timeouts = 0;
    this.#advance();
  }

  /** The sender has stopped, or has sent nothing that will be answered. */
  leave(sender: RotationMember): void {
    remove(this.#queue, sender);
    remove(this.#inFlight, sender);
    sender.state = 'open';
    this.#advance();
  }

  #isAlone(sender: RotationMember): boolean {
    return this.#queue.length === 0 && this.#inFlight.every((other) => other === sender);
  }

  #addInFlight(sender: RotationMember): void {
    if (!sender.isStalled && !this.#inFlight.includes(sender)) this.#inFlight.push(sender);
  }

  #advance(): void {
    const queue = this.#queue;
    // Repeated timeouts mean a slow disk or network, whose waits should overlap.
    const share = inFlightShare * 2 ** Math.max(0, this.#timeouts - 1);
    const inFlightMax = share * (this.#inFlight.length + queue.length);
    while (queue.length > 0 && this.#inFlight.length < inFlightMax) {
      const sender = queue.shift()!;
      this.#stopTimeout();
      this.#addInFlight(sender);
      sender.state = 'due';
      sender.onDue();
    }
    if (queue.length === 0) this.#stopTimeout();
    else this.#cancelTimeout ??= this.#timers.after(timeoutMs, this.#onTimeout);
  }

  #stopTimeout(): void {
    this.#cancelTimeout?.();
    this.#cancelTimeout = undefined;
  }

  readonly #onTimeout = (): void => {
    this.#cancelTimeout = undefined;
    this.#timeouts += 1;
    for (const sender of this.#inFlight.splice(0)) sender.isStalled = true;
    this.#advance();
  };
}

function remove(senders: RotationMember[], sender: RotationMember): boolean {
  const at = senders.indexOf(sender);
  if (at >= 0) senders.splice(at, 1);
  return at >= 0;
}
