// A histogram of the times for which somebody has waited, with bounds that people read easily.
// `time-histogram.ts` has the bounds of Redis, for the time to execute a command.

/** From a read in memory to the election of a leader. */
export const durationBoundsMs: readonly number[] = [
  0.1, 0.25, 0.5, 1, 2, 3, 5, 7.5, 10, 15, 25, 50, 100, 250, 500, 1000, 2500, 5000, 10_000,
];

export class Durations {
  readonly #counts: number[] = new Array(durationBoundsMs.length + 1).fill(0);
  #totalMs = 0;

  /** `count`: for how many waits it stands. */
  add(milliseconds: number, count = 1): void {
    let bucket = 0;
    while (bucket < durationBoundsMs.length && milliseconds > durationBoundsMs[bucket]!) bucket++;
    this.#counts[bucket]! += count;
    this.#totalMs += milliseconds * count;
  }

  /** By bucket; the last one has those beyond all bounds. */
  get counts(): readonly number[] {
    return this.#counts;
  }

  get totalMs(): number {
    return this.#totalMs;
  }
}
