// Warnings that anybody who reaches a port can cause, as often as they like. Without a limit a
// stranger could fill the disk with the log.
//
// Each reason has a limit of its own, so that one client which fails again and again does not hide
// the problems of others.

const periodMs = 60_000;
const sameReasonMax = 3;
const linesMax = 20;

export class WarningLimit {
  readonly #monotonicMs: () => number;
  /** The lines of this period, by reason. */
  readonly #counts = new Map<string, number>();
  #lineCount = 0;
  #periodEndMs = Number.NEGATIVE_INFINITY;
  #omittedCount = 0;

  constructor(monotonicMs: () => number) {
    this.#monotonicMs = monotonicMs;
  }

  /**
   * Calls `warn` unless there have been too many warnings. It gets the number of those that were
   * omitted since the last call.
   */
  pass(reason: string, warn: (omittedCount: number) => void): void {
    const nowMs = this.#monotonicMs();
    if (nowMs >= this.#periodEndMs) {
      this.#periodEndMs = nowMs + periodMs;
      this.#counts.clear();
      this.#lineCount = 0;
    }
    const count = this.#counts.get(reason) ?? 0;
    if (count >= sameReasonMax || this.#lineCount >= linesMax) {
      this.#omittedCount += 1;
      return;
    }
    this.#counts.set(reason, count + 1);
    this.#lineCount += 1;
    const omittedCount = this.#omittedCount;
    this.#omittedCount = 0;
    warn(omittedCount);
  }

  /** As `pass`, for logs without fields: the number becomes a part of the text. */
  passText(text: string, warn: (text: string) => void): void {
    this.pass(text, (omitted) =>
      warn(omitted === 0 ? text : `${text} (${omitted} refusals before it were not logged)`),
    );
  }
}
