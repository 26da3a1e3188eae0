// Reducers of numbers. Strings count if they are numbers, and the items of a list count one by one.

import type { Work } from '../../../base/work.js';
import type { Bytes } from '../../base/bytes.js';
import { parseNumber } from '../../base/numbers.js';
import { sortInSlices } from '../../base/sorting.js';
import { compareValues, List, sizeOf, type Value } from '../../expressions/values.js';
import type { HeldMemory } from '../limits.js';
import type { Accumulator } from './accumulator.js';

export class Count implements Accumulator {
  #count = 0;

  add(): void {
    this.#count++;
  }

  pieces(): Value[][] {
    return [[this.#count]];
  }

  merge([count]: readonly Value[]): void {
    this.#count += count as number;
  }

  result(): Value {
    return this.#count;
  }
}

abstract class OfNumbers {
  add(value: Value): void {
    if (typeof value === 'number') this.addNumber(value);
    else if (value instanceof List) for (const item of value.items) this.add(item);
    else if (value !== null) {
      const number = parseNumber(value);
      if (number === undefined) this.addText?.(value);
      else this.addNumber(number);
    }
  }

  protected abstract addNumber(value: number): void;
  protected addText?(text: Bytes): void;
}

export class Sum extends OfNumbers implements Accumulator {
  protected sum = 0;
  protected count = 0;

  protected addNumber(value: number): void {
    this.sum += value;
    this.count++;
  }

  pieces(): Value[][] {
    return [[this.sum, this.count]];
  }

  merge([sum, count]: readonly Value[]): void {
    this.sum += sum as number;
    this.count += count as number;
  }

  result(): Value {
    return this.count === 0 ? Number.NaN : this.sum;
  }
}

export class Mean extends Sum {
  override result(): Value {
    return this.sum / this.count;
  }
}

/** That of a sample. Sums of squares would cancel, so it keeps deviations from the mean. */
export class Deviation extends OfNumbers implements Accumulator {
  #count = 0;
  #mean = 0;
  #squaredDeviations = 0;

  protected addNumber(value: number): void {
    this.#combine(1, value, 0);
  }

  pieces(): Value[][] {
    return this.#count === 0 ? [] : [[this.#count, this.#mean, this.#squaredDeviations]];
  }

  merge(piece: readonly Value[]): void {
    this.#combine(...(piece as [number, number, number]));
  }

  /** The formula of Chan, Golub and LeVeque. */
  #combine(count: number, mean: number, squaredDeviations: number): void {
    const share = count / (this.#count + count);
    const difference = mean - this.#mean;
    this.#squaredDeviations += squaredDeviations + this.#count * share * difference * difference;
    this.#mean += share * difference;
    this.#count += count;
  }

  result(): Value {
    return this.#count < 2 ? 0 : Math.sqrt(this.#squaredDeviations / (this.#count - 1));
  }
}

/** MIN or MAX. Other strings than numbers count only in a group that has no number. */
export class Extreme extends OfNumbers implements Accumulator {
  readonly #memory: HeldMemory;
  readonly #sign: -1 | 1;
  #best: number | Bytes | null = null;

  constructor(memory: HeldMemory, sign: -1 | 1) {
    super();
    this.#memory = memory;
    this.#sign = sign;
  }

  protected addNumber(value: number): void {
    if (Number.isNaN(value)) return;
    if (typeof this.#best !== 'number') this.#replace(value);
    else if (this.#sign * value > this.#sign * this.#best) this.#best = value;
  }

  protected override addText(text: Bytes): void {
    if (typeof this.#best === 'number') return;
    if (this.#best === null || this.#sign * compareValues(text, this.#best) > 0)
      this.#replace(text);
  }

  #replace(best: number | Bytes): void {
    this.#memory.add(sizeOf(best) - sizeOf(this.#best));
    this.#best = best;
  }

  pieces(): Value[][] {
    return [[this.#best]];
  }

  merge([best]: readonly Value[]): void {
    this.add(best!);
  }

  result(): Value {
    return this.#best ?? -this.#sign * Number.POSITIVE_INFINITY;
  }
}

/** A number in an array that has room to grow, and its copy for sorting. */
const keptNumberBytes = 20;
/** The first number makes room for 17. */
const firstNumberBytes = 160;
const numbersPerPiece = 256;

/** Exact: the least value that is not exceeded by the given share of the values. */
export class Quantile extends OfNumbers implements Accumulator {
  readonly #memory: HeldMemory;
  readonly #share: number;
  #numbers: number[] = [];

  constructor(memory: HeldMemory, share: number) {
    super();
    this.#memory = memory;
    this.#share = share;
  }

  protected addNumber(value: number): void {
    if (Number.isNaN(value)) return;
    this.#memory.add(this.#numbers.length === 0 ? firstNumberBytes : keptNumberBytes);
    this.#numbers.push(value);
  }

  *pieces(): Iterable<Value[]> {
    for (let at = 0; at < this.#numbers.length; at += numbersPerPiece) {
      yield this.#numbers.slice(at, at + numbersPerPiece);
    }
  }

  merge(piece: readonly Value[]): void {
    for (const value of piece) this.add(value);
  }

  *prepare(): Work {
    this.#numbers = yield* sortInSlices(this.#numbers, (a, b) => (a === b ? 0 : a - b));
  }

  result(): Value {
    // In floating point, 0.07 × 100 is slightly more than 7.
    const rank = Math.ceil(this.#share * this.#numbers.length * (1 - 2 * Number.EPSILON));
    return this.#numbers[Math.max(rank - 1, 0)] ?? Number.NaN;
  }
}
