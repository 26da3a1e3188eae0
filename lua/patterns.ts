// Lua's patterns: https://www.lua.org/manual/5.1/manual.html#5.4.1
//
// A pattern can take very long on a short string, so each attempt costs a step.

import { CallError } from './errors.js';
import type { Heap } from './heap.js';
import { partOf } from './text.js';
import type { Value } from './values.js';

const capturesMax = 32;
/** Lua has no limit but its stack. */
const depthMax = 200;

const percent = 37; // %
const openParenthesis = 40;
const closeParenthesis = 41;
const star = 42;
const plus = 43;
const minus = 45;
const dot = 46;
const question = 63;
const openBracket = 91;
const closeBracket = 93;
const caret = 94;
const dollar = 36;

/** The length of a capture that is still open, and of one that is only a position. */
const unfinished = -1;
const positionOnly = -2;

interface Capture {
  readonly start: number;
  length: number;
}

/** Looks for a pattern in one string. Positions count from 0. */
export class Matcher {
  readonly #heap: Heap;
  readonly #source: string;
  readonly #pattern: string;
  readonly isAnchored: boolean;
  readonly #start: number;
  #captures: Capture[] = [];
  #depth = 0;

  /** `mayBeAnchored`: `^` at the beginning has its meaning. */
  constructor(heap: Heap, source: string, pattern: string, mayBeAnchored = true) {
    const end = pattern.indexOf('\0');
    heap.spend(10 + (pattern.length >> 4));
    this.#heap = heap;
    this.#source = source;
    this.#pattern = end < 0 ? pattern : pattern.slice(0, end);
    this.isAnchored = mayBeAnchored && pattern.charCodeAt(0) === caret;
    this.#start = this.isAnchored ? 1 : 0;
  }

  /** The end of a match that begins here; -1 when there is none. */
  matchAt(start: number): number {
    this.#heap.spend(1);
    this.#captures = [];
    this.#depth = 0;
    try {
      return this.#match(start, this.#start);
    } catch (error) {
      this.#heap.unwind(this.#depth);
      throw error;
    }
  }

  get captureCount(): number {
    return this.#captures.length;
  }

  textOf(start: number, end: number): string {
    return partOf(this.#heap, this.#source, start, end);
  }

  /** All captures, or the whole match when the pattern has none. */
  capturesOf(start: number, end: number): Value[] {
    const count = Math.max(1, this.#captures.length);
    return Array.from({ length: count }, (_, at) => this.capture(at, start, end));
  }

  capture(at: number, start: number, end: number): Value {
    const capture = this.#captures[at];
    if (capture === undefined) {
      if (at > 0) throw new CallError('invalid capture index');
      return this.textOf(start, end);
    }
    if (capture.length === unfinished) throw new CallError('unfinished capture');
    if (capture.length === positionOnly) return capture.start + 1;
    return this.textOf(capture.start, capture.start + capture.length);
  }

  #match(start: number, patternStart: number): number {
    this.#depth++;
    if (this.#depth > depthMax) throw new CallError('pattern too complex');
    const end = this.#matchItems(start, patternStart);
    this.#depth--;
    return end;
  }

  #matchItems(start: number, patternStart: number): number {
    const pattern = this.#pattern;
    let s = start;
    let p = patternStart;
    for (;;) {
      this.#heap.spend(1);
      if (p === pattern.length) return s;
      const code = pattern.charCodeAt(p);
      if (code === openParenthesis) {
        const isPosition = pattern.charCodeAt(p + 1) === closeParenthesis;
        return this.#openCapture(s, p + (isPosition ? 2 : 1), isPosition);
      }
      if (code === closeParenthesis) return this.#closeCapture(s, p + 1);
      if (code === dollar && p + 1 === pattern.length) return s === this.#source.length ? s : -1;
      if (code === percent) {
        const next = pattern[p + 1];
        if (next === 'b') {
          s = this.#matchBalanced(s, p + 2);
          if (s < 0) return -1;
          p += 4;
          continue;
        }
        if (next === 'f') {
          p += 2;
          if (pattern.charCodeAt(p) !== openBracket) {
            throw new CallError("missing '[' after '%f' in pattern");
          }
          const end = this.#itemEnd(p);
          if (!this.#isFrontier(s, p, end)) return -1;
          p = end;
          continue;
        }
        if (next !== undefined && next >= '0' && next <= '9') {
          s = this.#matchCapture(s, Number(next));
          if (s < 0) return -1;
          p += 2;
          continue;
        }
      }
      const end = this.#itemEnd(p);
      const isMatch = s < this.#source.length && this.#fits(this.#source.charCodeAt(s), p, end);
      switch (pattern.charCodeAt(end)) {
        case question: {
          const result = isMatch ? this.#match(s + 1, end + 1) : -1;
          if (result >= 0) return result;
          p = end + 1;
          continue;
        }
        case star:
          return this.#matchMost(s, p, end);
        case plus:
          return isMatch ? this.#matchMost(s + 1, p, end) : -1;
        case minus:
          return this.#matchFewest(s, p, end);
        default:
          if (!isMatch) return -1;
          s++;
          p = end;
      }
    }
  }

  #matchMost(start: number, item: number, itemEnd: number): number {
    const source = this.#source;
    let s = start;
    while (s < source.length && this.#fits(source.charCodeAt(s), item, itemEnd)) s++;
    this.#heap.spend((s - start) >> 2);
    for (; s >= start; s--) {
      const result = this.#match(s, itemEnd + 1);
      if (result >= 0) return result;
    }
    return -1;
  }

  #matchFewest(start: number, item: number, itemEnd: number): number {
    const source = this.#source;
    for (let s = start; ; s++) {
      const result = this.#match(s, itemEnd + 1);
      if (result >= 0) return result;
      if (s >= source.length || !this.#fits(source.charCodeAt(s), item, itemEnd)) return -1;
    }
  }

  // ---------------------------------------------------------------------------- captures

  #openCapture(s: number, p: number, isPosition: boolean): number {
    if (this.#captures.length === capturesMax) throw new CallError('too many captures');
    this.#captures.push({ start: s, length: isPosition ? positionOnly : unfinished });
    const result = this.#match(s, p);
    if (result < 0) this.#captures.pop();
    return result;
  }

  #closeCapture(s: number, p: number): number {
    const capture = this.#captures.findLast(({ length }) => length === unfinished);
    if (capture === undefined) throw new CallError('invalid pattern capture');
    capture.length = s - capture.start;
    const result = this.#match(s, p);
    if (result < 0) capture.length = unfinished;
    return result;
  }

  #matchCapture(s: number, number: number): number {
    const capture = this.#captures[number - 1];
    if (capture === undefined || capture.length === unfinished) {
      throw new CallError('invalid capture index');
    }
    const length = Math.max(0, capture.length);
    this.#heap.spend(length >> 4);
    const text = this.#source.slice(capture.start, capture.start + length);
    return this.#source.startsWith(text, s) ? s + length : -1;
  }

  #matchBalanced(s: number, p: number): number {
    const open = this.#pattern[p];
    const close = this.#pattern[p + 1];
    if (open === undefined || close === undefined) throw new CallError('unbalanced pattern');
    const source = this.#source;
    if (source[s] !== open) return -1;
    let depth = 1;
    for (let at = s + 1; at < source.length; at++) {
      this.#heap.spend(1);
      if (source[at] === close) {
        depth--;
        if (depth === 0) return at + 1;
      } else if (source[at] === open) depth++;
    }
    return -1;
  }

  // ---------------------------------------------------------------------------- single characters

  /** Behind a single character, a class or a set. */
  #itemEnd(start: number): number {
    const pattern = this.#pattern;
    const code = pattern.charCodeAt(start);
    if (code === percent) {
      if (start + 1 === pattern.length) {
        throw new CallError("malformed pattern (ends with '%')");
      }
      return start + 2;
    }
    if (code !== openBracket) return start + 1;
    let at = start + 1;
    if (pattern.charCodeAt(at) === caret) at++;
    do {
      if (at >= pattern.length) throw new CallError("malformed pattern (missing ']')");
      at += pattern.charCodeAt(at) === percent && at + 1 < pattern.length ? 2 : 1;
    } while (pattern.charCodeAt(at) !== closeBracket);
    this.#heap.spend((at - start) >> 4);
    return at + 1;
  }

  #fits(character: number, item: number, itemEnd: number): boolean {
    const code = this.#pattern.charCodeAt(item);
    if (code === dot) return true;
    if (code === percent) return isInClass(character, this.#pattern.charCodeAt(item + 1));
    if (code === openBracket) return this.#isInSet(character, item, itemEnd - 1);
    return code === character;
  }

  /** `end`: that of the closing bracket. */
  #isInSet(character: number, start: number, end: number): boolean {
    this.#heap.spend(1 + ((end - start) >> 4));
    const pattern = this.#pattern;
    const isNegative = pattern.charCodeAt(start + 1) === caret;
    for (let at = start + (isNegative ? 2 : 1); at < end; at++) {
      const code = pattern.charCodeAt(at);
      if (code === percent) {
        at++;
        if (isInClass(character, pattern.charCodeAt(at))) return !isNegative;
      } else if (pattern.charCodeAt(at + 1) === minus && at + 2 < end) {
        at += 2;
        if (code <= character && character <= pattern.charCodeAt(at)) return !isNegative;
      } else if (code === character) return !isNegative;
    }
    return isNegative;
  }

  #isFrontier(s: number, set: number, setEnd: number): boolean {
    const source = this.#source;
    const before = s === 0 ? 0 : source.charCodeAt(s - 1);
    const present = s < source.length ? source.charCodeAt(s) : 0;
    return !this.#isInSet(before, set, setEnd - 1) && this.#isInSet(present, set, setEnd - 1);
  }
}

/** By the small letter of a class. */
const classes: Readonly<Record<string, RegExp>> = {
  a: /[A-Za-z]/,
  c: /[^ -~\x80-\xff]/,
  d: /\d/,
  l: /[a-z]/,
  p: /[!-/:-@[-`{-~]/,
  s: /[ \t-\r]/,
  u: /[A-Z]/,
  w: /[A-Za-z\d]/,
  x: /[\dA-Fa-f]/,
  z: /\0/,
};

/** For each code of a class letter: whether each character is in it. */
const members = new Map<number, readonly boolean[]>();
for (const [letter, expression] of Object.entries(classes)) {
  const isMember = Array.from({ length: 256 }, (_, code) =>
    expression.test(String.fromCharCode(code)),
  );
  members.set(letter.charCodeAt(0), isMember);
  members.set(
    letter.toUpperCase().charCodeAt(0),
    isMember.map((is) => !is),
  );
}

/** A character that names no class stands for itself. */
function isInClass(character: number, letter: number): boolean {
  return members.get(letter)?.[character] ?? letter === character;
}
