// Decides when a link sends its new commands: at the end of the turn, or later if the links of a
// saturated port take turns.

import { BatchPace, type Rotation, type Timers } from '../../raft/internal.js';
import type { SentCommands } from './sent-commands.js';

export interface FlushScheduleOptions {
  readonly timers: Pick<Timers, 'atTurnEnd'>;
  readonly rotation: Rotation | undefined;
  readonly sent: Pick<SentCommands, 'confirmed' | 'count' | 'newBytes' | 'newCount'>;
  /** Whether there are frames that must not wait for other links. */
  readonly isUrgent: () => boolean;
  readonly isOpen: () => boolean;
  readonly flush: (confirmed: number) => void;
}

export class FlushSchedule {
  readonly #options: FlushScheduleOptions;
  readonly #pace: BatchPace;
  #isPending = false;
  #isScheduled = false;
  #confirmed = 0;

  constructor(options: FlushScheduleOptions) {
    this.#options = options;
    // The commands will wait for more at the leader, and should not do so twice.
    this.#pace = new BatchPace(undefined, () => this.#schedule(), options.rotation);
  }

  /** Something waits to be sent. */
  get isPending(): boolean {
    return this.#isPending;
  }

  /** To be called after a command or a frame was added. */
  request(): void {
    if (this.#isScheduled) return;
    const { sent, isUrgent } = this.#options;
    // This is the state before further answers, which the reserved commands do not know. A command
    // that was sent back must not count as known to later commands for the same group.
    if (!this.#isPending) this.#confirmed = sent.confirmed;
    this.#isPending = true;
    const { count, newCount, newBytes } = sent;
    if (!this.#pace.keepsWaiting(newCount, count - newCount, newBytes) || isUrgent())
      this.#schedule();
  }

  onAnswers(): void {
    this.#pace.onAnswered();
  }

  stop(): void {
    this.#pace.stop();
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#options.timers.atTurnEnd(this.#onTurnEnd);
  }

  readonly #onTurnEnd = (): void => {
    const { sent, isUrgent, isOpen, flush } = this.#options;
    const { count, newCount, newBytes } = sent;
    this.#isScheduled = false;
    if (!isUrgent() && this.#pace.waits(newCount, count - newCount, newBytes)) return;
    this.#isPending = false;
    if (newCount > 0 && isOpen()) this.#pace.onClosed(newCount);
    else this.#pace.stop();
    flush(this.#confirmed);
  };
}
