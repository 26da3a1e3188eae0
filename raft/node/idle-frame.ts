// An idle log ends in an empty frame, so that damage to the last full one can be detected.

import type { Timers } from '../effects/effects.js';
import type { Journal, LogWriter } from '../log/index.js';

/**
 * The log is idle when nothing was written between two checks. Longer than a leader defers entries,
 * or a follower would write twice for each message.
 */
const checkMs = 25;
/** The groups of a saturated thread take turns, and each would write twice for every entry. */
const saturatedCheckMs = 250;

export class IdleFrame {
  readonly #journal: Pick<Journal, 'endsInEmptyFrame' | 'lastFrameNumber'>;
  readonly #writer: Pick<LogWriter, 'isBusy' | 'writeEmptyFrame'>;
  readonly #timers: Pick<Timers, 'after'>;
  readonly #isRunning: () => boolean;
  readonly #takesTurns: () => boolean;
  #cancel: (() => void) | undefined;

  /** `isRunning`: false when the replica stops, which ends the log itself. */
  constructor(
    journal: Pick<Journal, 'endsInEmptyFrame' | 'lastFrameNumber'>,
    writer: Pick<LogWriter, 'isBusy' | 'writeEmptyFrame'>,
    timers: Pick<Timers, 'after'>,
    isRunning: () => boolean,
    takesTurns: () => boolean,
  ) {
    this.#journal = journal;
    this.#writer = writer;
    this.#timers = timers;
    this.#isRunning = isRunning;
    this.#takesTurns = takesTurns;
  }

  /** To be called in each turn, when its writes have begun. */
  onTurn(): void {
    if (this.#cancel !== undefined || this.#writer.isBusy || this.#journal.endsInEmptyFrame) return;
    // The timer is not restarted for each write, which would cost more than the checks.
    const { lastFrameNumber } = this.#journal;
    this.#cancel = this.#timers.after(this.#takesTurns() ? saturatedCheckMs : checkMs, () => {
      this.#cancel = undefined;
      if (!this.#isRunning() || this.#writer.isBusy) return;
      if (this.#journal.lastFrameNumber === lastFrameNumber) this.#writer.writeEmptyFrame();
      else this.onTurn();
    });
  }

  /** None is written until the next turn. */
  stop(): void {
    this.#cancel?.();
    this.#cancel = undefined;
  }
}
