// Reducers of distinct values. The items of a list count one by one, and null does not count.

import type { Work } from '../../../base/work.js';
import { sortInSlices } from '../../base/sorting.js';
import {
  compareValues,
  List,
  type Scalar,
  scalarsOf,
  sizeOf,
  type Value,
} from '../../expressions/values.js';
import { entryBytes, identityOf, LargeMap } from '../large-map.js';
import type { HeldMemory } from '../limits.js';
import type { Accumulator } from './accumulator.js';

const emptyMapBytes = 320;
/** An array with room for its first 17 items. */
const shortArrayBytes = 192;

/** It keeps only identities, which are short also for long strings. */
export class DistinctCount implements Accumulator {
  readonly #memory: HeldMemory;
  readonly #seen = new LargeMap<true>();

  constructor(memory: HeldMemory) {
    this.#memory = memory;
    memory.add(emptyMapBytes);
  }

  add(value: Value): void {
    for (const scalar of scalarsOf(value)) if (scalar !== null) this.#note(identityOf([scalar]));
  }

  #note(identity: string): void {
    if (this.#seen.get(identity) !== undefined) return;
    this.#memory.add(entryBytes + sizeOf(identity));
    this.#seen.add(identity, true);
  }

  *pieces(): Iterable<Value[]> {
    for (const [identity] of this.#seen) yield [identity];
  }

  merge([identity]: readonly Value[]): void {
    this.#note(identity as string);
  }

  result(): Value {
    return this.#seen.size;
  }
}

/** TOLIST. The list is sorted. */
export class DistinctValues implements Accumulator {
  readonly #memory: HeldMemory;
  readonly #seen = new LargeMap<true>();
  #values: Scalar[] = [];

  constructor(memory: HeldMemory) {
    this.#memory = memory;
    memory.add(emptyMapBytes + shortArrayBytes);
  }

  add(value: Value): void {
    for (const scalar of scalarsOf(value)) {
      const identity = identityOf([scalar]);
      if (scalar === null || this.#seen.get(identity) !== undefined) continue;
      this.#memory.add(entryBytes + sizeOf(identity) + sizeOf(scalar));
      this.#seen.add(identity, true);
      this.#values.push(scalar);
    }
  }

  *pieces(): Iterable<Value[]> {
    for (const value of this.#values) yield [value];
  }

  merge([value]: readonly Value[]): void {
    this.add(value!);
  }

  *prepare(): Work {
    this.#values = yield* sortInSlices(this.#values, compareValues);
  }

  result(): Value {
    return new List(this.#values);
  }
}
