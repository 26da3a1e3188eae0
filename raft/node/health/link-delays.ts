// Whether the link from one peer holds messages up, as TCP does when packets are lost.
//
// Each message has the time at which it was sent. The difference to its arrival is the delay of the
// link plus an unknown offset between the clocks, so only the excess over the smallest recent
// difference says anything. A link that is merely long has no excess.
//
// A message also waits while this event loop is busy, and a large one takes time to arrive. Neither
// is held against the link.

import { Evidence } from './evidence.js';
import type { LoopClock } from './loop-clock.js';

/** More than a thread waits for a processor, and less than the time between two heartbeats. */
const lateMsMin = 60;
/** A link with 1 MiB/s is not narrow. */
const bytesPerMsMin = 1024;
/** The smallest difference is that of one to two such periods, because clocks drift. */
const baseSeconds = 10;

export class LinkDelays {
  /** A link that loses a tenth of its packets holds a message up in about every other second. */
  readonly evidence = new Evidence({ needed: 3.5, relief: 0.2 });
  readonly #clock: LoopClock;
  #leastMs = Number.POSITIVE_INFINITY;
  #earlierLeastMs = Number.POSITIVE_INFINITY;
  #seconds = 0;
  #wasLate = false;
  /** Of the last message. */
  #sentMs = 0;
  #arrivedMs = 0;
  #idleMs = 0;

  constructor(clock: LoopClock) {
    this.#clock = clock;
  }

  /** `sentMs` is by the wall clock of the peer. */
  onMessage(sentMs: number, byteLength: number): void {
    const nowMs = this.#clock.monotonicMs();
    const idleMs = this.#clock.idleMs();
    // The clock of the peer was set back, which would make all further messages seem late.
    if (sentMs < this.#sentMs) this.#leastMs = this.#earlierLeastMs = Number.POSITIVE_INFINITY;
    const differenceMs = nowMs - sentMs;
    this.#leastMs = Math.min(this.#leastMs, differenceMs);
    const excessMs = differenceMs - Math.min(this.#leastMs, this.#earlierLeastMs);
    // Any delay from before the last arrival was counted for the last message.
    const gapMs = nowMs - this.#arrivedMs;
    const busyMs = gapMs - (idleMs - this.#idleMs);
    const lateMs = Math.min(excessMs, gapMs) - busyMs - byteLength / bytesPerMsMin;
    this.#wasLate ||= lateMs >= lateMsMin;
    this.#sentMs = sentMs;
    this.#arrivedMs = nowMs;
    this.#idleMs = idleMs;
  }

  /** `weight` as in `Evidence`. */
  onSecond(weight: number): void {
    this.evidence.onSecond(this.#wasLate, weight);
    this.#wasLate = false;
    this.#seconds += 1;
    if (this.#seconds % baseSeconds !== 0) return;
    this.#earlierLeastMs = this.#leastMs;
    this.#leastMs = Number.POSITIVE_INFINITY;
  }

  /** No message has arrived for so long that nothing is known of the link any more. */
  get isForgotten(): boolean {
    return Math.min(this.#leastMs, this.#earlierLeastMs) === Number.POSITIVE_INFINITY;
  }
}
