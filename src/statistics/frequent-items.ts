// Finds the heaviest items of a stream in a table of a fixed size (Misra and Gries).
//
// When a new item comes and the table is full, all counts fall by its weight. With a table of N
// items, one that has more than 1/N of the total weight is never lost, and its count is too low by
// at most 1/N of the total.

export class FrequentItems {
  /** Objects, so that all counts can fall without a lookup each. */
  readonly counts = new Map<string, { count: number }>();
  total = 0;
  readonly #countedMax: number;

  constructor(countedMax: number) {
    this.#countedMax = countedMax;
  }

  add(id: string, weight: number): void {
    const { counts } = this;
    this.total += weight;
    const known = counts.get(id);
    if (known !== undefined) {
      known.count += weight;
      return;
    }
    const fall = counts.size < this.#countedMax ? 0 : this.#makeSpace(weight);
    if (weight > fall) counts.set(id, { count: weight - fall });
  }

  /** Returns by how much all counts have fallen. */
  #makeSpace(weight: number): number {
    const { counts } = this;
    let fall = weight;
    for (const { count } of counts.values()) fall = Math.min(fall, count);
    counts.forEach((counted, id) => {
      counted.count -= fall;
      if (counted.count === 0) counts.delete(id);
    });
    return fall;
  }
}
