// Reducers that select the values of some rows.

import type { Work } from '../../../base/work.js';
import { Best } from '../../base/sorting.js';
import { compareValues, List, objectBytes, sizeOf, type Value } from '../../expressions/values.js';
import type { HeldMemory } from '../limits.js';
import { compareForSort, type Row } from '../rows.js';
import type { Accumulator } from './accumulator.js';

type Candidate = readonly [value: Value, order: Row['order'], by: Value];

function sizeOfCandidate(candidate: Candidate | undefined): number {
  if (candidate === undefined) return 0;
  return 2 * objectBytes + sizeOf(candidate[0]) + sizeOf(candidate[1]) + sizeOf(candidate[2]);
}

function compare(a: Candidate, b: Candidate, isDescending = false): number {
  return (
    compareForSort(a[2], b[2], isDescending) ||
    compareValues(a[1], b[1]) ||
    compareValues(a[0], b[0])
  );
}

export class FirstValue implements Accumulator {
  readonly #memory: HeldMemory;
  readonly #isDescending: boolean;
  #first: Candidate | undefined;

  constructor(memory: HeldMemory, isDescending: boolean) {
    this.#memory = memory;
    this.#isDescending = isDescending;
  }

  add(...candidate: Candidate): void {
    const first = this.#first;
    if (first !== undefined && compare(candidate, first, this.#isDescending) >= 0) return;
    this.#memory.add(sizeOfCandidate(candidate) - sizeOfCandidate(first));
    this.#first = candidate;
  }

  pieces(): Candidate[] {
    return this.#first === undefined ? [] : [this.#first];
  }

  merge(piece: readonly Value[]): void {
    this.add(...(piece as Candidate));
  }

  result(): Value {
    return this.#first?.[0] ?? null;
  }
}

const emptySampleBytes = 256;

/**
 * RANDOM_SAMPLE: the rows with the lowest hashes of their keys. Such samples can be merged, and
 * need no source of randomness. The same rows always give the same sample.
 */
export class Sample implements Accumulator {
  readonly #memory: HeldMemory;
  readonly #size: number;
  readonly #best: Best<Candidate>;
  #chosen: readonly Candidate[] = [];

  constructor(memory: HeldMemory, size: number) {
    this.#memory = memory;
    this.#size = size;
    this.#best = new Best(size, compare);
    memory.add(emptySampleBytes);
  }

  add(value: Value, order: Row['order']): void {
    if (value !== null) this.merge([value, order, hashOf(String(order))]);
  }

  pieces(): Iterable<Candidate> {
    return this.#best.items;
  }

  merge(piece: readonly Value[]): void {
    const candidate = piece as Candidate;
    const { worst } = this.#best;
    if (this.#size === 0 || (worst !== undefined && compare(candidate, worst) >= 0)) return;
    this.#memory.add(sizeOfCandidate(candidate) - sizeOfCandidate(worst));
    this.#best.offer(candidate);
  }

  *prepare(): Work {
    this.#chosen = yield* this.#best.sorted();
  }

  result(): Value {
    return new List(this.#chosen.map(([value]) => value));
  }
}

/** FNV-1a, with the finalizer of MurmurHash3, so that similar keys get unrelated numbers. */
function hashOf(text: string): number {
  let hash = 0x811c9dc5;
  for (let at = 0; at < text.length; at++) hash = Math.imul(hash ^ text.charCodeAt(at), 0x01000193);
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  return hash ^ (hash >>> 16);
}
