// A follower's log as the leader believes it to be.
//
// A leader does not know where a follower's log ends. It guesses (probe), one message at a time.
// After a confirmed guess it sends entries without waiting for each answer (replicate), within a
// window. A follower that needs entries which are compacted away waits for a snapshot. A follower
// that lost entries which it had acknowledged is refused until it comes back under a new id.
//
//   probe ──accepted──▶ replicate ──rejected, silent or cut off──▶ probe
//     ├──lacks what is compacted away──▶ snapshot ──accepted──▶ replicate
//     │◀──────────────────installed, or failed──────┘
//     └──its log ends below what it acknowledged──▶ refused
//
// Invariant: match < next.

import assert from 'node:assert/strict';
import { Patience } from './patience.js';
import type { LogIndex } from './types.js';

/** A message in flight: its last entry and its payload bytes. */
interface InFlight {
  readonly lastIndex: LogIndex;
  readonly byteLength: number;
}

export type ProgressState =
  | {
      readonly kind: 'probe';
      /** The guess was sent together with entries. */
      hasSentEntries: boolean;
      /** The guess is not answered yet. */
      isWaiting: boolean;
      /** Ticks since the guess was sent. */
      silentTicks: number;
    }
  | {
      readonly kind: 'replicate';
      readonly inFlight: InFlight[];
      inFlightBytes: number;
      /** Ticks since the window last moved. */
      silentTicks: number;
    }
  | { readonly kind: 'snapshot' }
  | { readonly kind: 'refused' };

export class Progress {
  /** Durable on the follower and equal to the leader's log. */
  match: LogIndex = 0;
  /** The next index to send. */
  next: LogIndex;
  state: ProgressState = { kind: 'probe', hasSentEntries: false, isWaiting: false, silentTicks: 0 };
  /** The follower was heard from since the last quorum check. */
  isActive = false;
  /** Its silence was borne since then. */
  isExcused = false;
  readonly patience = new Patience();
  /** Ticks since the follower was heard from. */
  unheardTicks = Number.POSITIVE_INFINITY;
  /** Its state machine lacks much of the log, as it said last. */
  isBehind = false;
  /** Ticks since the follower's removal was committed. */
  departedTicks = 0;
  /** The highest commit index that the follower was sent. */
  toldCommit: LogIndex = 0;
  /** The latest ReadIndex round that the follower confirmed. */
  round = 0;
  /** What it has promised with that round; 0 for nothing. */
  promiseMs = 0;
  /** The follower's start count when it acknowledged `match`. */
  incarnation = 0;

  constructor(next: LogIndex) {
    this.next = next;
  }

  /**
   * Whether the follower could execute entries up to `index` and was not told that they are
   * committed. A follower to which nothing is streamed may lack these entries.
   */
  lacksCommit(index: LogIndex): boolean {
    return this.state.kind === 'replicate' && this.toldCommit < index;
  }

  onHeard(): void {
    this.isActive = true;
    this.unheardTicks = 0;
    this.patience.onHeard();
  }

  becomeProbe(): void {
    this.next = this.match + 1;
    this.state = { kind: 'probe', hasSentEntries: false, isWaiting: false, silentTicks: 0 };
  }

  /** Entries that the follower has received need not be sent again, durable or not. */
  becomeReplicate(receivedIndex: LogIndex): void {
    const isAhead = receivedIndex > this.match;
    this.next = Math.max(this.match, receivedIndex) + 1;
    const inFlight = isAhead ? [{ lastIndex: receivedIndex, byteLength: 0 }] : [];
    this.state = { kind: 'replicate', inFlight, inFlightBytes: 0, silentTicks: 0 };
  }

  becomeSnapshot(): void {
    this.state = { kind: 'snapshot' };
  }

  /**
   * The follower has lost entries that it had acknowledged: its acknowledgements no longer count.
   */
  becomeRefused(): void {
    this.match = 0;
    this.next = 1;
    this.state = { kind: 'refused' };
  }

  /** Whether another message with entries may be sent. */
  mayAppend(limits: { readonly inFlightMax: number; readonly inFlightBytesMax: number }): boolean {
    switch (this.state.kind) {
      case 'probe':
        return !this.state.isWaiting;
      case 'replicate':
        return (
          this.state.inFlight.length < limits.inFlightMax &&
          this.state.inFlightBytes < limits.inFlightBytesMax
        );
      case 'snapshot':
      case 'refused':
        return false;
    }
  }

  /**
   * Whether the next message repeats a guess. It is then sent without entries: a follower with a
   * slow disk already has them, and a large command would be sent many times.
   */
  get isRepeat(): boolean {
    return this.state.kind === 'probe' && this.state.hasSentEntries;
  }

  /** A message with the entries next … lastIndex was sent (lastIndex = next - 1: none). */
  onSent(lastIndex: LogIndex, byteLength: number): void {
    assert(lastIndex >= this.next - 1);
    if (this.state.kind === 'probe') {
      if (lastIndex >= this.next) this.state.hasSentEntries = true;
      this.state.isWaiting = true;
      this.state.silentTicks = 0;
      return;
    }
    assert(this.state.kind === 'replicate');
    if (lastIndex < this.next) return;
    this.next = lastIndex + 1;
    this.state.inFlight.push({ lastIndex, byteLength });
    this.state.inFlightBytes += byteLength;
  }

  /** True when `match` moved. Late and repeated acknowledgements change nothing. */
  onAccepted(reply: {
    readonly index: LogIndex;
    /** How far the follower has received the leader's log. */
    readonly hintIndex: LogIndex;
    readonly incarnation: number;
  }): boolean {
    const { index, incarnation } = reply;
    const moved = index > this.match;
    if (moved) {
      this.match = index;
      this.incarnation = incarnation;
    }
    this.next = Math.max(this.next, index + 1);
    if (this.state.kind === 'probe') {
      // Also when `match` did not move: the guess was confirmed.
      if (index === this.match) this.becomeReplicate(reply.hintIndex);
    } else if (this.state.kind === 'snapshot') {
      if (moved) this.becomeReplicate(reply.hintIndex);
    } else if (this.state.kind === 'replicate') {
      const { inFlight } = this.state;
      while (inFlight.length > 0 && inFlight[0]!.lastIndex <= index) {
        this.state.inFlightBytes -= inFlight.shift()!.byteLength;
        this.state.silentTicks = 0;
      }
      // After a restart it commits nothing until an append has verified its log again.
      if (incarnation > this.incarnation && index < this.match) this.becomeProbe();
    }
    return moved;
  }

  /** True when the rejection answers the present guess and `next` moved back to `hintIndex + 1`. */
  onRejected(rejectedIndex: LogIndex, hintIndex: LogIndex): boolean {
    if (this.state.kind === 'replicate') {
      if (rejectedIndex <= this.match) return false;
      this.becomeProbe();
      return true;
    }
    if (this.state.kind !== 'probe') return false;
    // The answer belongs to an older guess.
    if (this.next - 1 !== rejectedIndex) return false;
    this.next = Math.max(this.match + 1, Math.min(rejectedIndex, hintIndex + 1));
    this.state = { kind: 'probe', hasSentEntries: false, isWaiting: false, silentTicks: 0 };
    return true;
  }

  /**
   * The snapshot was installed, or failed. The leader has to find out where the follower's log ends
   * now.
   */
  onSnapshotEnded(isInstalled: boolean): void {
    if (this.state.kind !== 'snapshot') return;
    this.next = this.match + 1;
    // After a failure the guess will most likely be rejected, so it is sent without entries.
    const hasSentEntries = !isInstalled;
    this.state = { kind: 'probe', hasSentEntries, isWaiting: false, silentTicks: 0 };
  }

  /**
   * One tick. When the window had no answer for a whole election timeout, the leader guesses again.
   */
  onTick(silentTicksMax: number): void {
    this.unheardTicks += 1;
    if (this.patience.onTick()) this.isExcused = true;
    if (this.state.kind === 'probe') this.state.silentTicks += 1;
    if (this.state.kind !== 'replicate' || this.state.inFlight.length === 0) return;
    this.state.silentTicks += 1;
    if (this.state.silentTicks >= silentTicksMax) this.becomeProbe();
  }

  /** The follower is alive, so a guess that had no answer for that long is repeated. */
  onAlive(silentTicksMax: number): void {
    if (this.state.kind !== 'probe' || this.state.silentTicks < silentTicksMax) return;
    this.state.isWaiting = false;
  }

  /** Messages in flight may be lost. */
  onLinkLost(): void {
    if (this.state.kind === 'replicate') this.becomeProbe();
    else if (this.state.kind === 'probe') {
      this.state.hasSentEntries = false;
      this.state.isWaiting = false;
    }
  }
}
