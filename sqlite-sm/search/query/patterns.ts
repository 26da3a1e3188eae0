// Prefixes, suffixes, infixes and wildcard patterns. All take linear time.

import type { Bytes } from '../base/bytes.js';
import { SearchError } from '../base/errors.js';
import { isContinuation } from '../text/utf8.js';
import type { Pattern } from './syntax.js';

/** Of infixes, wildcard patterns and fuzzy words, whose cost grows with their length. */
export const patternBytesMax = 127;

/** Symbols of a pattern besides bytes. */
const anyCharacter = -1;
const anyText = -2;

export function checkPatternLength(length: number): void {
  if (length > patternBytesMax) {
    throw new SearchError(
      `Infix, wildcard and fuzzy terms are limited to ${patternBytesMax} bytes`,
    );
  }
}

/** `text*`, `*text` or `*text*`. */
export function affixPattern(text: Bytes, isOpenAtStart: boolean, isOpenAtEnd: boolean): Pattern {
  if (!isOpenAtStart || !isOpenAtEnd) return new Affix(text, isOpenAtEnd);
  checkPatternLength(text.length);
  const bytes = Array.from(text, (character) => character.charCodeAt(0));
  return new Automaton(`INFIX{*${text}*}`, [anyText, ...bytes, anyText]);
}

/** `?` is any character, `*` is any text, and a backslash protects the byte behind it. */
export function wildcardPattern(text: Bytes): Pattern {
  checkPatternLength(text.length);
  const symbols: number[] = [];
  for (let at = 0; at < text.length; at++) {
    if (text[at] === '*') symbols.push(anyText);
    else if (text[at] === '?') symbols.push(anyCharacter);
    else symbols.push(text.charCodeAt(text[at] === '\\' && at + 1 < text.length ? ++at : at));
  }
  return new Automaton(`WILDCARD{${text}}`, symbols);
}

class Affix implements Pattern {
  readonly source: Bytes;
  readonly #text: Bytes;
  readonly #isPrefix: boolean;

  constructor(text: Bytes, isPrefix: boolean) {
    this.source = isPrefix ? `PREFIX{${text}*}` : `SUFFIX{*${text}}`;
    this.#text = text;
    this.#isPrefix = isPrefix;
  }

  matches(bytes: Uint8Array, start: number, end: number): boolean {
    const text = this.#text;
    if (end - start < text.length) return false;
    const from = this.#isPrefix ? start : end - text.length;
    for (let at = 0; at < text.length; at++) {
      if (bytes[from + at] !== text.charCodeAt(at)) return false;
    }
    return true;
  }

  skip(bytes: Uint8Array, start: number, end: number, target: Uint8Array): number {
    return this.#isPrefix ? skipToPrefix(this.#text, bytes, start, end, target) : 0;
  }
}

/** As `Pattern.skip`, if all matches begin with the prefix. */
function skipToPrefix(
  prefix: Bytes,
  bytes: Uint8Array,
  start: number,
  end: number,
  target: Uint8Array,
): number {
  const length = Math.min(prefix.length, target.length);
  let at = 0;
  while (at < length && start + at < end && bytes[start + at] === prefix.charCodeAt(at)) at++;
  if (at === length) return 0;
  if (start + at < end && bytes[start + at]! > prefix.charCodeAt(at)) return -1;
  for (at = 0; at < length; at++) target[at] = prefix.charCodeAt(at);
  return length;
}

/**
 * Runs all states at once, as bits ("shift-and"). State n is active when the first n symbols other
 * than `*` have matched.
 */
class Automaton implements Pattern {
  readonly source: Bytes;
  /** The bytes before the first wildcard. */
  readonly #prefix: Bytes;
  readonly #lastState: number;
  /** The number of 32-bit integers in a set of states. */
  readonly #width: number;
  /** For each byte, the states that it enters from the state before. */
  readonly #entered: Int32Array;
  /** The states that the first byte of a character keeps active, then those for its other bytes. */
  readonly #kept: Int32Array;
  readonly #active: Int32Array;

  constructor(source: Bytes, symbols: readonly number[]) {
    this.source = source;
    const prefixLength = [...symbols, anyText].findIndex((symbol) => symbol < 0);
    this.#prefix = String.fromCharCode(...symbols.slice(0, prefixLength));
    this.#lastState = symbols.filter((symbol) => symbol !== anyText).length;
    const width = (this.#lastState >> 5) + 1;
    this.#width = width;
    this.#entered = new Int32Array(256 * width);
    this.#kept = new Int32Array(2 * width);
    this.#active = new Int32Array(width);
    let state = 0;
    const add = (sets: Int32Array, row: number): void => {
      sets[row * width + (state >> 5)]! |= 1 << state;
    };
    const anyEntered = new Int32Array(width);
    for (const symbol of symbols) {
      if (symbol !== anyText) state++;
      if (symbol >= 0) add(this.#entered, symbol);
      else {
        add(symbol === anyText ? this.#kept : anyEntered, 0);
        add(this.#kept, 1);
      }
    }
    if (!symbols.includes(anyCharacter)) return;
    for (let byte = 0; byte < 256; byte++) {
      if (isContinuation(byte)) continue;
      for (let at = 0; at < width; at++) this.#entered[byte * width + at]! |= anyEntered[at]!;
    }
  }

  matches(bytes: Uint8Array, start: number, end: number): boolean {
    const lastState = this.#lastState;
    if (end - start < lastState) return false;
    const width = this.#width;
    const entered = this.#entered;
    const kept = this.#kept;
    // Nearly all patterns are so short, and a variable is faster than an array.
    if (width === 1) {
      let states = 1;
      for (let at = start; at < end && states !== 0; at++) {
        const byte = bytes[at]!;
        states = ((states << 1) & entered[byte]!) | (states & kept[isContinuation(byte) ? 1 : 0]!);
      }
      return (states & (1 << lastState)) !== 0;
    }
    const active = this.#active;
    for (let part = 0; part < width; part++) active[part] = part === 0 ? 1 : 0;
    for (let at = start; at < end; at++) {
      const byte = bytes[at]!;
      const keptRow = isContinuation(byte) ? width : 0;
      let carry = 0;
      let any = 0;
      for (let part = 0; part < width; part++) {
        const before = active[part]!;
        const after =
          (((before << 1) | carry) & entered[byte * width + part]!) |
          (before & kept[keptRow + part]!);
        active[part] = after;
        carry = before >>> 31;
        any |= after;
      }
      if (any === 0) return false;
    }
    return (active[lastState >> 5]! & (1 << lastState)) !== 0;
  }

  skip(bytes: Uint8Array, start: number, end: number, target: Uint8Array): number {
    return skipToPrefix(this.#prefix, bytes, start, end, target);
  }
}
