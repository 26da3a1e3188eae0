// Decides when a link sends its new commands: at the end of the turn, or later if the links of a
// saturated port take turns.

import { PacedSender, type SharedPace, type Timers } from '../../raft/internal.js';
import type { SentCommands } from './sent-commands.js';

export interface FlushScheduleOptions {
  readonly timers: Pick<Timers, 'atTurnEnd'>;
  readonly pace: SharedPace | undefined;
  readonly sent: Pick<SentCommands, 'confirmed' | 'count' | 'newBytes' | 'newCount'>;
  /** Whether there are frames that must not wait for other links. */
  readonly isUrgent: () => boolean;
  readonly isOpen: () => boolean;
  readonly flush: (confirmed: number) => void;
}

export class FlushSchedule {
  readonly #options: FlushScheduleOptions;
  readonly #sender = new PacedSender(() => this.#schedule());
  #isPending = false;
  #isScheduled = false;
  #confirmed = 0;

  constructor(options: FlushScheduleOptions) {
    this.#options = options;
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
    if (!this.#sender.staysQueued(sent.newCount, sent.newBytes) || isUrgent()) this.#schedule();
  }

  onAnswers(): void {
    this.#options.pace?.onAnswered(this.#sender);
  }

  stop(): void {
    this.#options.pace?.leave(this.#sender);
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#options.timers.atTurnEnd(this.#onTurnEnd);
  }

  readonly #onTurnEnd = (): void => {
    const { pace, sent, isUrgent, isOpen, flush } = this.#options;
    const { count, newCount, newBytes } = sent;
    this.#isScheduled = false;
    if (!isUrgent() && pace?.waits(this.#sender, newCount, newBytes, count - newCount)) return;
    this.#isPending = false;
    if (newCount > 0 && isOpen()) pace?.onClosed(this.#sender);
    else pace?.leave(this.#sender);
    flush(this.#confirmed);
  };
}
