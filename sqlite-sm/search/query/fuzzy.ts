// A Levenshtein automaton, which matches the words within an edit distance of a given one.
//
// After `count` characters of a term, only the prefixes of the word with `count` ± `distance`
// characters can be that close to them. So a state is one small set of bits for each number of
// edits: bit n is set if so many edits give the prefix with `count` + n - `distance` characters.

import { type Bytes, bufferOf } from '../base/bytes.js';
import { hasWholeCharacters, isContinuation } from '../text/utf8.js';
import { checkPatternLength } from './patterns.js';
import type { Pattern } from './syntax.js';

export const fuzzyDistanceMax = 3;

/** No bytes are packed to it. */
const noCharacter = -1;

export class FuzzyPattern implements Pattern {
  readonly source: Bytes;
  readonly #distance: number;
  readonly #length: number;
  /** Padded on both sides, so that bit n of a state expects the character at `count` + n. */
  readonly #characters: number[];
  readonly #isValid: boolean;
  /** For each number of characters of the last term: the state, and the bytes that were read. */
  readonly #states: number[];
  readonly #offsets: number[];
  /** The length of the longest prefix of the last term with which a match can begin. */
  #count = 0;

  constructor(word: Bytes, distance: number) {
    checkPatternLength(word.length);
    this.source = `FUZZY{${word}}`;
    this.#distance = distance;
    const bytes = bufferOf(word);
    const characters: number[] = [];
    for (let at = 0; at < bytes.length;) {
      const next = characterEnd(bytes, at, bytes.length);
      characters.push(packed(bytes, at, next));
      at = next;
    }
    const padding = (length: number) => new Array<number>(length).fill(noCharacter);
    this.#length = characters.length;
    this.#characters = [...padding(distance), ...characters, ...padding(2 * distance + 1)];
    this.#isValid = hasWholeCharacters(bytes, bytes.length);
    this.#offsets = new Array(this.#length + distance + 2).fill(0);
    this.#states = new Array(this.#offsets.length * (distance + 1)).fill(0);
    for (let edits = 0; edits <= distance; edits++) {
      this.#states[edits] = ((2 << Math.min(edits, this.#length)) - 1) << distance;
    }
  }

  matches(bytes: Uint8Array, start: number, end: number): boolean {
    this.#count = 0;
    for (let at = start; at < end;) {
      const next = characterEnd(bytes, at, end);
      this.#offsets[this.#count + 1] = next - start;
      if (!this.#step(this.#count, packed(bytes, at, next))) return false;
      this.#count++;
      at = next;
    }
    return this.#accepts(this.#count);
  }

  skip(bytes: Uint8Array, start: number, end: number, target: Uint8Array): number {
    const offsets = this.#offsets;
    if (!this.#isValid || start + offsets[this.#count]! === end) return 0;
    for (let at = offsets[this.#count]! - 1; at >= 0; at--) target[at] = bytes[start + at]!;
    // Replaces the last character that can be replaced by a greater one.
    for (let count = this.#count; count >= 0; count--) {
      const characterStart = offsets[count]!;
      const nextStart = offsets[count + 1]!;
      if (this.#stateAt(count, this.#distance - 1) !== 0) {
        // An edit is left, so any character will do.
        target[nextStart - 1]!++;
        return nextStart;
      }
      const replaced = packed(bytes, start + characterStart, start + nextStart);
      const next = this.#expected(this.#stateAt(count, this.#distance), count, replaced);
      if (next !== noCharacter) return this.#complete(count, next, target, characterStart);
    }
    return -1;
  }

  /** Appends the character and the least rest of a match. No edit is left. Returns the length. */
  #complete(count: number, first: number, target: Uint8Array, length: number): number {
    const characters = this.#characters;
    const end = this.#length + this.#distance;
    let bits = this.#stateAt(count, this.#distance);
    for (let character = first; ; character = this.#expected(bits, count, noCharacter)) {
      length = unpack(character, target, length);
      bits &= this.#bitsOf(count++, character);
      const furthest = count + 31 - Math.clz32(bits);
      if (furthest < end && (bits & (bits - 1)) !== 0) continue;
      for (let at = furthest; at < end; at++) length = unpack(characters[at]!, target, length);
      return length;
    }
  }

  /** The bits of a state that expect this character. */
  #bitsOf(count: number, character: number): number {
    let bits = 0;
    for (let bit = 2 * this.#distance; bit >= 0; bit--) {
      if (this.#characters[count + bit] === character) bits |= 1 << bit;
    }
    return bits;
  }

  /** The least character above the given one that one of the bits expects. */
  #expected(bits: number, count: number, above: number): number {
    let least = noCharacter;
    for (let at = count; bits !== 0; bits >>= 1, at++) {
      const character = this.#characters[at]!;
      const isLess = least === noCharacter || character < least;
      if ((bits & 1) !== 0 && character > above && isLess) least = character;
    }
    return least;
  }

  /** Computes the state after one more character. Returns false if no match begins like this. */
  #step(count: number, character: number): boolean {
    const distance = this.#distance;
    const states = this.#states;
    const equal = this.#bitsOf(count, character);
    const inWord = (1 << Math.min(this.#length + distance - count, 2 * distance + 1)) - 1;
    let state = 0;
    let edited = 0;
    for (let edits = 0, at = count * (distance + 1); edits <= distance; edits++, at++) {
      const before = states[at]!;
      state = ((before & equal) | edited) & inWord;
      states[at + distance + 1] = state;
      // A substitution, an insertion and a deletion.
      edited = before | (before >> 1) | (state << 1);
    }
    return state !== 0;
  }

  #accepts(count: number): boolean {
    const bit = this.#length + this.#distance - count;
    return bit <= 2 * this.#distance && (this.#stateAt(count, this.#distance) & (1 << bit)) !== 0;
  }

  #stateAt(count: number, edits: number): number {
    return this.#states[count * (this.#distance + 1) + edits]!;
  }
}

function characterEnd(bytes: Uint8Array, start: number, end: number): number {
  let at = start + 1;
  while (at < end && at < start + 4 && isContinuation(bytes[at]!)) at++;
  return at;
}

/** The bytes of a character as one number. Valid characters keep their order. */
function packed(bytes: Uint8Array, start: number, end: number): number {
  let character = 0;
  for (let at = start; at < end; at++) character = (character << 8) | bytes[at]!;
  return character >>> 0;
}

/** Returns the position behind it. */
function unpack(character: number, target: Uint8Array, at: number): number {
  for (let shift = (31 - Math.clz32(character | 1)) & ~7; shift >= 0; shift -= 8) {
    target[at++] = character >>> shift;
  }
  return at;
}
