// The links for the RDB form. Redis searches the graph that it loads and never repairs it: without
// links, VSIM finds one element. The graph of a replica is no part of the state, and a proper one
// takes a millisecond for each element. So this one is made from sign bits, in linear time:
//
// 1. A vector gets a signature: the signs of 512 random projections.
// 2. The elements are sorted by 32 of these bits, which puts similar ones near each other.
// 3. A path goes through them, always on to the most similar of the next few. Its steps are links.
//
// Each level has several such paths, for different bits. So links are mutual, as Redis requires,
// and every element can be reached.

import { seededRandom } from '../../base/random-ranks.js';
import type { Work } from '../../base/work.js';
import type { Shape } from './shape.js';
import { decode } from './vectors.js';

const signatureWords = 16;
const signatureBits = 32 * signatureWords;
/** The elements among which a path chooses its next one. */
const lookahead = 24;
/** The elements whose mean is taken for the centre of all. */
const centreSampleMax = 256;
const elementsBetweenPauses = 500;

/** The price of the links of one element. */
export function linkSteps({ dimensions }: Shape): number {
  return 3000 + 4 * dimensions;
}

/** As `Links.of`, for a single path in the order of the elements. Only a full search finds them. */
export function chainLinks(element: number, count: number): Uint32Array[] {
  return [Uint32Array.of(element, element + 2).filter((end) => end >= 1 && end <= count)];
}

interface Level {
  /** It has the elements that are multiples of this. */
  readonly stride: number;
  /** The places of each element in `ends`: its neighbours plus 1, and then zeros. */
  readonly width: number;
  readonly ends: Uint32Array;
}

/** Every M-th element of a level is in the next one too. Elements are counted from 0. */
export class Links {
  readonly #shape: Shape;
  readonly #count: number;
  readonly #signatures: Int32Array;
  readonly #levels: Level[] = [];

  constructor(shape: Shape, count: number) {
    this.#shape = shape;
    this.#count = count;
    this.#signatures = new Int32Array(count * signatureWords);
  }

  /** Each call of `values` gives the values of all elements. */
  *build(values: () => Iterable<Uint8Array>): Work {
    // Two elements have no choice.
    if (this.#count > 2) yield* this.#sign(values);
    const { m } = this.#shape;
    for (let stride = 1; stride === 1 || stride < this.#count; stride *= m) {
      const size = Math.ceil(this.#count / stride);
      const pathCount = Math.min(signatureWords, size - 1, stride === 1 ? m : m >>> 1);
      const level = { stride, width: 2 * pathCount, ends: new Uint32Array(size * 2 * pathCount) };
      this.#levels.push(level);
      const members = Uint32Array.from({ length: size }, (_, at) => at * stride);
      for (let word = 0; word < pathCount; word++) {
        const path = yield* this.#sortBy(members, word);
        for (let at = 1; at < size; at++) {
          this.#extend(path, at, level);
          if (at % elementsBetweenPauses === 0) yield;
        }
      }
    }
  }

  /** For each level of the element, the numbers of its neighbours, counted from 1. */
  of(element: number): Uint32Array[] {
    return this.#levels
      .filter(({ stride }) => element % stride === 0)
      .map(({ stride, width, ends }) => {
        const own = ends.subarray((element / stride) * width, (element / stride + 1) * width);
        return own.includes(0) ? own.subarray(0, own.indexOf(0)) : own;
      });
  }

  *#sign(values: () => Iterable<Uint8Array>): Work {
    const shape = this.#shape;
    const { dimensions } = shape;
    const vector = new Float32Array(dimensions);
    // Vectors without negative values would otherwise agree in most signs.
    const centre = new Float32Array(dimensions);
    const sampleCount = Math.min(centreSampleMax, this.#count);
    let sampled = 0;
    for (const value of values()) {
      decode(shape, value, vector);
      for (let at = 0; at < dimensions; at++) centre[at]! += vector[at]! / sampleCount;
      if (++sampled === sampleCount) break;
    }
    // A vector is repeated or folded to the length of a signature, with random factors.
    const random = seededRandom(1);
    const factors = Float32Array.from(
      { length: Math.max(dimensions, signatureBits) },
      () => random() + random() - 1,
    );
    if (dimensions >= signatureBits) factors.set(factors.map(Math.sign));
    const sums = new Float32Array(signatureBits);
    let start = 0;
    for (const value of values()) {
      decode(shape, value, vector);
      sums.fill(0);
      for (let at = 0, from = 0; at < factors.length; at++) {
        sums[at & (signatureBits - 1)]! += (vector[from]! - centre[from]!) * factors[at]!;
        if (++from === dimensions) from = 0;
      }
      transform(sums);
      for (let at = 0; at < signatureBits; at++)
        this.#signatures[start + (at & 15)]! |= +(sums[at]! > 0) << (at >>> 4);
      start += signatureWords;
      yield;
    }
  }

  /** A radix sort, by one word of the signatures. */
  *#sortBy(members: Uint32Array, word: number): Work<Uint32Array> {
    const keyOf = (element: number, shift: number): number =>
      (this.#signatures[element * signatureWords + word]! >>> shift) & 0xff;
    let [source, target] = [members.slice(), members.slice()];
    if (members.length <= lookahead) return source;
    for (let shift = 0; shift < 32; shift += 8) {
      const starts = new Uint32Array(257);
      for (const element of members) starts[keyOf(element, shift) + 1]!++;
      for (let key = 1; key < 256; key++) starts[key]! += starts[key - 1]!;
      for (const element of source) target[starts[keyOf(element, shift)]!++] = element;
      [source, target] = [target, source];
      yield;
    }
    return source;
  }

  /** Chooses the element at `at` of the path, and links it with the one before. */
  #extend(path: Uint32Array, at: number, { stride, width, ends }: Level): void {
    const from = path[at - 1]!;
    const fromStart = (from / stride) * width;
    let [best, bestDistance] = [at, Number.POSITIVE_INFINITY];
    for (let next = at; next < Math.min(path.length, at + lookahead); next++) {
      const distance = this.#distance(from, path[next]!);
      if (distance >= bestDistance || placeOf(ends, fromStart, path[next]! + 1) < 0) continue;
      best = next;
      bestDistance = distance;
    }
    const to = path[best]!;
    path[best] = path[at]!;
    path[at] = to;
    const place = placeOf(ends, fromStart, to + 1);
    if (place < 0) return;
    ends[place] = to + 1;
    ends[placeOf(ends, (to / stride) * width, from + 1)] = from + 1;
  }

  /** Unrolled, because V8 checks the array again in each iteration. */
  #distance(a: number, b: number): number {
    const words = this.#signatures;
    let count = 0;
    for (let i = a * signatureWords, j = b * signatureWords, end = i + signatureWords; i < end;) {
      const first =
        nibbleCounts(words[i]! ^ words[j]!) + nibbleCounts(words[i + 1]! ^ words[j + 1]!);
      const second =
        nibbleCounts(words[i + 2]! ^ words[j + 2]!) + nibbleCounts(words[i + 3]! ^ words[j + 3]!);
      count += Math.imul(byteCounts(first) + byteCounts(second), 0x01010101) >>> 24;
      i += 4;
      j += 4;
    }
    return count;
  }
}

/** Each four bits are replaced by the number of ones in them. */
const nibbleCounts = (word: number): number => {
  const pairs = (word - ((word >>> 1) & 0x55555555)) | 0;
  return (pairs & 0x33333333) + ((pairs >>> 2) & 0x33333333);
};
const byteCounts = (nibbles: number): number =>
  (nibbles & 0x0f0f0f0f) + ((nibbles >>> 4) & 0x0f0f0f0f);

/** The first free place from `start` on, or -1 if the link exists. No path overfills an element. */
function placeOf(ends: Uint32Array, start: number, end: number): number {
  let at = start;
  for (; ends[at] !== 0; at++) if (ends[at] === end) return -1;
  return at;
}

/** The Walsh-Hadamard transform of a signature's sums, in place, two stages at a time. */
function transform(values: Float32Array): void {
  const half = signatureBits / 2;
  for (let gap = 1; gap < half; gap *= 4) {
    for (let start = 0; start < signatureBits; start += 4 * gap) {
      for (let at = start; at < start + gap; at++) {
        const a = Math.fround(values[at]! + values[at + gap]!);
        const b = Math.fround(values[at]! - values[at + gap]!);
        const c = Math.fround(values[at + 2 * gap]! + values[at + 3 * gap]!);
        const d = Math.fround(values[at + 2 * gap]! - values[at + 3 * gap]!);
        values[at] = a + c;
        values[at + gap] = b + d;
        values[at + 2 * gap] = a - c;
        values[at + 3 * gap] = b - d;
      }
    }
  }
  for (let at = 0; at < half; at++) {
    const first = values[at]!;
    values[at] = first + values[at + half]!;
    values[at + half] = first - values[at + half]!;
  }
}
