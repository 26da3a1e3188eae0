// Turns one observation a second into a verdict that a few bad seconds cannot cause, and a few good
// ones cannot hide.

export interface Weights {
  /** The verdict needs this many bad seconds in a row. */
  readonly needed: number;
  /** How much of a bad second each good one cancels. */
  readonly relief: number;
}

export class Evidence {
  readonly #weights: Weights;
  #score = 0;

  constructor(weights: Weights) {
    this.#weights = weights;
  }

  get isConclusive(): boolean {
    return this.#score >= this.#weights.needed;
  }

  get isEmpty(): boolean {
    return this.#score === 0;
  }

  /** `weight` is below 1 if a bad second may have a harmless cause. */
  onSecond(isBad: boolean, weight = 1): void {
    const { needed, relief } = this.#weights;
    // Without the upper bound, an hour of trouble would take hours to be forgotten.
    this.#score = isBad
      ? Math.min(2 * needed, this.#score + weight)
      : Math.max(0, this.#score - relief);
  }

  clear(): void {
    this.#score = 0;
  }
}
