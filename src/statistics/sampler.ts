// Picks some hundred of the events of each second, however many there are, so that looking closely
// at an event costs a busy port next to nothing. A port with little to do looks at all of them.

export class Sampler {
  /** On average one of so many is picked. */
  #stride = 1;
  /** Events up to the next pick, and how many there were right after the last one. */
  #left = 1;
  #gap = 1;
  #picks = 0;
  #events = 0;
  #chance = 1;
  readonly #picksOfPeriod: number;

  /** About so many are picked in a period. */
  constructor(picksOfPeriod = 256) {
    this.#picksOfPeriod = picksOfPeriod;
  }

  /** Called for each event. Returns for how many events this one stands; 0: it is not picked. */
  pick(): number {
    this.#left -= 1;
    return this.#left > 0 ? 0 : this.#take();
  }

  #take(): number {
    const weight = this.#gap;
    this.#events += weight;
    this.#picks += 1;
    // The load has risen within the period.
    if (this.#picks % this.#picksOfPeriod === 0) this.#stride *= 2;
    // Equal gaps would always meet the same command of a pipeline that repeats itself.
    this.#chance = (Math.imul(this.#chance, 1_664_525) + 1_013_904_223) >>> 0;
    this.#gap = 1 + Math.floor((this.#chance / 2 ** 32) * (2 * this.#stride - 1));
    this.#left = this.#gap;
    return weight;
  }

  /** Called about once a second. */
  endPeriod(): void {
    const passed = this.#gap - this.#left;
    this.#stride = Math.max(1, Math.ceil((this.#events + passed) / this.#picksOfPeriod));
    // Those that have passed belong to this period, and come again in the weight of the next pick.
    this.#events = -passed;
    this.#picks = 0;
    if (this.#gap < 2 * this.#stride) return;
    // The load has fallen. A lone event must not stand for the end of the burst.
    this.#events = 0;
    this.#gap = this.#stride;
    this.#left = this.#stride;
  }
}
