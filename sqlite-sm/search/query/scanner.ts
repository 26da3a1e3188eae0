// The position in the text of a query, its smallest parts, and its limits.

import { type Bytes, bufferOf, shown } from '../base/bytes.js';
import { SearchError } from '../base/errors.js';
import { isWordByte } from '../text/words.js';
import type { QueryOptions } from './options.js';

const queryBytesMax = 256 * 1024;
/** A parameter counts each time it is used. */
const parameterBytesMax = 1024 * 1024;
/** Of words, tags, ranges, fields and attributes. */
export const itemCountMax = 10_000;
/** Each pattern has a table, and may be compared with all words or tags of the index. */
const patternCountMax = 256;
const shapeCountMax = 16;
/** The work between two pauses, in bytes that are read. An item counts as `itemBytes` more. */
const pauseBytes = 4096;
const itemBytes = 64;

const backslash = 0x5c;
const underscore = 0x5f;
/** Other punctuation only separates words. */
const operators = '"$%()*-:;@[]{|}~';
const isOperator = Uint8Array.from({ length: 256 }, (_, byte) =>
  Number(operators.includes(String.fromCharCode(byte))),
);

/** A backslash before a letter or digit stays. `replace` is too slow for a megabyte of escapes. */
export function unescaped(text: Bytes): Bytes {
  if (!text.includes('\\')) return text;
  const bytes = bufferOf(text);
  let end = 0;
  for (let at = 0; at < bytes.length; at++) {
    if (bytes[at] === backslash && at + 1 < bytes.length) {
      const next = bytes[at + 1]!;
      if (next === underscore || !isWordByte(next)) at++;
    }
    bytes[end++] = bytes[at]!;
  }
  return bytes.toString('latin1', 0, end);
}

export class Scanner {
  readonly text: Bytes;
  /** Dialect 1 has other precedences, and no parameters, vectors or single quotes. */
  readonly isDialect1: boolean;
  at = 0;
  readonly #parameters: ReadonlyMap<Bytes, Bytes>;
  readonly #isLegacy: boolean;
  #parameterBytes = 0;
  #itemCount = 0;
  #patternCount = 0;
  #shapeCount = 0;
  #pauseAt = pauseBytes;

  constructor(text: Bytes, options: QueryOptions, isLegacy: boolean) {
    if (text.length > queryBytesMax) throw new SearchError('A query is limited to 256 KiB');
    this.text = text;
    this.isDialect1 = options.dialect === 1;
    this.#parameters = options.parameters;
    this.#isLegacy = isLegacy;
  }

  /** The character at the position. Empty at the end. */
  get current(): string {
    return this.at < this.text.length ? this.text[this.at]! : '';
  }

  /** Moves to the next word or operator, and returns its first character. Empty at the end. */
  peek(): string {
    const { text } = this;
    for (; this.at < text.length; this.at++) {
      const byte = text.charCodeAt(this.at);
      if (isOperator[byte] === 1 || isWordByte(byte)) break;
      if (byte === backslash && this.at + 1 < text.length) break;
      if (byte === 0x3d && text[this.at + 1] === '>') break;
      if (byte === 0x27 && !this.isDialect1 && this.closingQuote(this.at) >= 0) break;
    }
    return this.current;
  }

  /** As `peek`, but passes over spaces and control characters only. */
  peekPunctuation(): string {
    while (this.at < this.text.length && this.text.charCodeAt(this.at) <= 0x20) this.at++;
    return this.current;
  }

  /** Takes the text if it stands right at the position. */
  acceptHere(expected: string): boolean {
    if (!this.text.startsWith(expected, this.at)) return false;
    this.at += expected.length;
    return true;
  }

  accept(character: string): boolean {
    if (this.peek() !== character) return false;
    this.at++;
    return true;
  }

  expect(character: string): void {
    if (!this.accept(character)) throw this.error();
  }

  /** Takes the next word if it is this keyword, which is in upper case. */
  acceptKeyword(keyword: string): boolean {
    this.peekPunctuation();
    const end = this.wordEnd(this.at);
    if (end - this.at !== keyword.length) return false;
    if (this.text.slice(this.at, end).toUpperCase() !== keyword) return false;
    this.at = end;
    return true;
  }

  /** The end of the word that begins at `start`, or `start`. */
  wordEnd(start: number): number {
    const { text } = this;
    let at = start;
    for (; at < text.length; at++) {
      const byte = text.charCodeAt(at);
      if (byte === backslash && at + 1 < text.length) at++;
      else if (!isWordByte(byte)) break;
    }
    return at;
  }

  /**
   * Takes the text up to `end`, which must not be empty, and removes its escapes. `keepsPaths`: a
   * backslash before a letter or digit of ASCII stays.
   */
  takeUpTo(end: number, keepsPaths = false): Bytes {
    if (end === this.at) throw this.error();
    const raw = this.text.slice(this.at, end);
    this.at = end;
    if (!raw.includes('\\')) return raw;
    return raw.replace(keepsPaths ? /\\([^A-Za-z0-9])/g : /\\(.)/gs, '$1');
  }

  word(): Bytes {
    return this.takeUpTo(this.wordEnd(this.at));
  }

  /** The name of a field or result. LangChain does not escape dots and hyphens in them. */
  name(): Bytes {
    let end = this.wordEnd(this.at);
    while (end > this.at && (this.text[end] === '.' || this.text[end] === '-')) {
      end = this.wordEnd(end + 1);
    }
    return this.takeUpTo(end);
  }

  /** The position of the quote that closes the one at `start`, or -1. */
  closingQuote(start: number): number {
    const { text } = this;
    const quote = text.charCodeAt(start);
    for (let at = start + 1; at < text.length; at++) {
      const byte = text.charCodeAt(at);
      if (byte === quote) return at;
      if (byte === backslash) at++;
    }
    return -1;
  }

  /** What stands between the quote at the position and its partner, with its escapes. */
  quoted(): Bytes {
    const end = this.closingQuote(this.at);
    if (end < 0) throw this.error();
    const contents = this.text.slice(this.at + 1, end);
    this.at = end + 1;
    return contents;
  }

  /** Whether `w'…'` begins at the position. */
  get isAtWildcard(): boolean {
    if (this.isDialect1 || !this.text.startsWith("w'", this.at)) return false;
    return this.closingQuote(this.at + 1) >= 0;
  }

  /** The pattern of `w'…'`, with its escapes. */
  wildcard(): Bytes {
    this.at++;
    const pattern = this.quoted();
    return this.wholeParameter(pattern) ?? pattern;
  }

  /** The value of `$name` at the position. */
  parameter(): Bytes {
    if (this.isDialect1 || !this.acceptHere('$')) throw this.error();
    return this.#valueOf(this.word());
  }

  /** As `parameter`, for a word or tag, whose punctuation clients may have escaped. */
  termParameter(): Bytes {
    return this.#isLegacy ? this.parameter() : unescaped(this.parameter());
  }

  /** The value of the parameter, if the contents of quotes are just one. */
  wholeParameter(contents: Bytes): Bytes | undefined {
    if (this.isDialect1 || contents[0] !== '$') return undefined;
    const name = contents.slice(1);
    return this.#parameters.has(name) ? this.#valueOf(name) : undefined;
  }

  /** The caller then yields. `otherBytes`: what it has read that does not move the position. */
  isPauseDue(otherBytes = 0): boolean {
    const done = this.at + this.#parameterBytes + itemBytes * this.#itemCount;
    this.#pauseAt -= otherBytes;
    if (done < this.#pauseAt) return false;
    this.#pauseAt = done + pauseBytes;
    return true;
  }

  countItem(): void {
    if (++this.#itemCount > itemCountMax) {
      throw new SearchError(`A query is limited to ${itemCountMax} words, tags and other terms`);
    }
  }

  countPattern(): void {
    if (++this.#patternCount > patternCountMax) {
      throw new SearchError(`A query is limited to ${patternCountMax} patterns`);
    }
  }

  countShape(): void {
    if (++this.#shapeCount > shapeCountMax) {
      throw new SearchError(`A query is limited to ${shapeCountMax} shapes`);
    }
  }

  /** Clients look for the default text at the start of the message. */
  error(at = this.at, text = 'Syntax error'): SearchError {
    const rest = this.text.slice(at, at + 64);
    const before = this.text.slice(Math.max(0, at - 64), at);
    const word =
      /^@?([\w\x80-\xff]+)/.exec(rest) ?? /([\w\x80-\xff]+)[^\w\x80-\xff]*$/.exec(before);
    return new SearchError(`${text} at offset ${at} near ${shown(word?.[1] ?? '')}`);
  }

  #valueOf(name: Bytes): Bytes {
    const value = this.#parameters.get(name);
    if (value === undefined) throw new SearchError(`No such parameter \`${shown(name)}\``);
    this.#parameterBytes += value.length;
    if (this.#parameterBytes > parameterBytesMax) {
      throw new SearchError('A query is limited to 1 MiB of parameters, counted at each use');
    }
    return value;
  }
}
