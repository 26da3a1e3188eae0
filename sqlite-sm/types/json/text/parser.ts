// Checks JSON, and rewrites it as canonical text (characters.ts) in one pass. It builds no tree.
//
// The output always has space for the rest of the input, so only what grows has to check for space.

import { Buffer, isUtf8 } from 'node:buffer';
import type { Budget } from '../../../base/budget.js';
import { jsonPrices } from '../../../base/prices/types.js';
import { depthMax, documentBytesMax, JsonError, tooDeepText, tooLargeText } from '../errors.js';
import * as c from './characters.js';
import { MemberNames } from './member-names.js';
import { canonicalNumber, type FloatFormat, inFormat, isExactIn, textOfFloat } from './numbers.js';

export interface JsonValue {
  /** Canonical. */
  readonly text: Buffer;
  /** Levels of arrays and objects. */
  readonly depth: number;
}

/** A decimal with at most so many significant digits, and no zero at its end, prints as itself. */
const exactDigitsMax = 15;
/** With more zeros behind the point, the canonical text has an exponent: 0.000001 is 1e-6. */
const leadingZerosMax = 4;
const safeIntegerDigitsMax = 18;
/** For short documents. */
const reused = Buffer.allocUnsafeSlow(64 * 1024);

/** With `format`, arrays of numbers become arrays of floats of that format. Throws `JsonError`. */
export function parseJson(input: Buffer, budget: Budget, format?: FloatFormat): JsonValue {
  // White space and escapes may make it longer than its canonical text.
  if (input.length > 2 * documentBytesMax) throw new JsonError(tooLargeText);
  budget.spend(jsonPrices.parsedValue + jsonPrices.parsedByte * input.length);
  budget.write(input.length);
  if (!isUtf8(input)) throw new JsonError('ERR the JSON text is not valid UTF-8');
  return new Parser(input, budget, format).parse();
}

class Parser {
  readonly #input: Buffer;
  readonly #budget: Budget;
  readonly #format: FloatFormat | undefined;
  #at = 0;
  #output: Buffer;
  #end = 0;
  #depth = 0;
  #names: MemberNames | undefined;

  constructor(input: Buffer, budget: Budget, format: FloatFormat | undefined) {
    this.#input = input;
    this.#budget = budget;
    this.#format = format;
    this.#output = input.length <= reused.length ? reused : Buffer.allocUnsafe(input.length);
  }

  parse(): JsonValue {
    this.#value(0);
    if (this.#peek() !== undefined) throw this.#error('trailing characters');
    if (this.#end > documentBytesMax) throw new JsonError(tooLargeText);
    if (this.#output !== reused)
      return { text: this.#output.subarray(0, this.#end), depth: this.#depth };
    const text = Buffer.allocUnsafe(this.#end);
    reused.copy(text, 0, 0, this.#end);
    return { text, depth: this.#depth };
  }

  /** Returns whether it is a number. */
  #value(level: number): boolean {
    const byte = this.#peek();
    if (byte === c.quote) this.#string();
    else if (byte === c.openBrace) this.#object(level + 1);
    else if (byte === c.openBracket) this.#array(level + 1);
    else if (byte === 0x74) this.#word('true');
    else if (byte === 0x66) this.#word('false');
    else if (byte === 0x6e) this.#word('null');
    else if (byte === c.minus || c.isDigit(byte!)) return this.#number();
    else throw this.#error('expected value');
    return false;
  }

  #array(level: number): void {
    const start = this.#open(level);
    if (this.#take(c.closeBracket)) return;
    let hasOnlyNumbers = true;
    do if (!this.#value(level)) hasOnlyNumbers = false;
    while (this.#take(c.comma));
    if (!this.#take(c.closeBracket)) throw this.#error('expected `,` or `]`');
    if (hasOnlyNumbers && this.#format !== undefined) this.#round(start, this.#format);
  }

  #object(level: number): void {
    this.#open(level);
    if (this.#take(c.closeBrace)) return;
    this.#names ??= new MemberNames(this.#budget);
    const names = this.#names;
    const first = names.count;
    do {
      if (this.#peek() !== c.quote) throw this.#error('key must be a string');
      const start = this.#end;
      this.#string();
      names.add(this.#output, start, this.#end);
      if (!this.#take(c.colon)) throw this.#error('expected `:`');
      this.#value(level);
    } while (this.#take(c.comma));
    this.#end = names.endObject(this.#output, first, this.#end);
    if (!this.#take(c.closeBrace)) throw this.#error('expected `,` or `}`');
  }

  /** Returns the position of the contents in the output. */
  #open(level: number): number {
    if (level > depthMax) throw new JsonError(tooDeepText);
    if (level > this.#depth) this.#depth = level;
    this.#output[this.#end++] = this.#input[this.#at++]!;
    return this.#end;
  }

  #string(): void {
    const input = this.#input;
    const output = this.#output;
    output[this.#end++] = c.quote;
    this.#at++;
    for (;;) {
      let at = this.#at;
      let end = this.#end;
      let byte = 0;
      while (at < input.length) {
        byte = input[at]!;
        if (byte === c.quote || byte === c.backslash || byte < 0x20) break;
        output[end++] = byte;
        at++;
      }
      this.#at = at;
      this.#end = end;
      if (byte === c.quote) break;
      if (byte !== c.backslash) throw this.#error('control character in a string');
      this.#escape();
    }
    output[this.#end++] = c.quote;
    this.#at++;
  }

  #escape(): void {
    const letter = this.#input[++this.#at];
    if (letter === 0x75) return this.#unicodeEscape();
    if (letter === undefined || !'"\\/bfnrt'.includes(String.fromCharCode(letter))) {
      throw this.#error('invalid escape');
    }
    if (letter !== 0x2f) this.#output[this.#end++] = c.backslash;
    this.#output[this.#end++] = letter;
    this.#at++;
  }

  #unicodeEscape(): void {
    this.#budget.spend(jsonPrices.rewrittenToken);
    const first = this.#hexUnit();
    let text = String.fromCharCode(first);
    if (first >= 0xd800 && first < 0xe000) {
      const hasSecond = this.#input[this.#at] === c.backslash && this.#input[++this.#at] === 0x75;
      const second = first < 0xdc00 && hasSecond ? this.#hexUnit() : 0;
      if (second < 0xdc00 || second >= 0xe000) throw this.#error('lone surrogate in hex escape', 0);
      text += String.fromCharCode(second);
    }
    this.#end += this.#output.write(JSON.stringify(text).slice(1, -1), this.#end);
  }

  /** Reads `u` and four digits. */
  #hexUnit(): number {
    const digits = this.#input.toString('latin1', this.#at + 1, this.#at + 5);
    if (!/^[\da-f]{4}$/i.test(digits)) throw this.#error('invalid escape');
    this.#at += 5;
    return Number.parseInt(digits, 16);
  }

  #number(): true {
    const input = this.#input;
    const start = this.#at;
    if (input[start] === c.minus) this.#at++;
    const isBelowOne = input[this.#at] === c.zero;
    const whole = this.#digits();
    if (isBelowOne && whole > 1) throw this.#error('invalid number', 0);
    let isInteger = true;
    let isCanonical = whole <= safeIntegerDigitsMax && !(isBelowOne && input[start] === c.minus);
    if (this.#next() === c.point) {
      const first = ++this.#at;
      const fraction = this.#digits();
      let zeros = 0;
      while (isBelowOne && zeros < fraction && input[first + zeros] === c.zero) zeros++;
      const isShortest = fraction === 1 || input[this.#at - 1] !== c.zero;
      isInteger = false;
      isCanonical =
        isShortest && zeros <= leadingZerosMax && whole + fraction - zeros <= exactDigitsMax;
    }
    if ((this.#next() | 0x20) === 0x65) {
      const sign = input[++this.#at];
      if (sign === c.minus || sign === 0x2b) this.#at++;
      this.#digits();
      isInteger = isCanonical = false;
    }
    if (isCanonical) {
      for (let at = start; at < this.#at; at++) this.#output[this.#end++] = input[at]!;
      return true;
    }
    this.#budget.spend(jsonPrices.rewrittenToken);
    const text = canonicalNumber(input.toString('latin1', start, this.#at), isInteger);
    if (text === undefined) throw this.#error('number out of range', 0);
    this.#write(text);
    return true;
  }

  /** Reads at least one digit, and returns how many there were. */
  #digits(): number {
    const start = this.#at;
    while (c.isDigit(this.#next())) this.#at++;
    if (this.#at === start) throw this.#error('invalid number');
    return this.#at - start;
  }

  /** Rewrites the numbers of the array that has just ended. */
  #round(start: number, format: FloatFormat): void {
    this.#budget.spend((jsonPrices.roundedNumber * (this.#end - start)) / 4);
    const numbers = this.#output.toString('latin1', start, this.#end - 1);
    this.#end = start;
    const keepsExact = this.#budget.features.exactJsonNumbers;
    for (const [text] of numbers.matchAll(/[^,]+/g)) {
      const given = Number(text);
      const value =
        keepsExact && isExactIn(given, format) ? given : inFormat(given, format, keepsExact);
      if (value === undefined) throw this.#error(`value out of range for ${format.name}`, 0);
      this.#write(`${textOfFloat(value)},`);
    }
    this.#output[this.#end - 1] = c.closeBracket;
  }

  #word(word: string): void {
    for (let at = 0; at < word.length; at++) {
      if (this.#next() !== word.charCodeAt(at)) throw this.#error('expected value');
      this.#output[this.#end++] = this.#input[this.#at++]!;
    }
  }

  #write(text: string): void {
    if (this.#end > documentBytesMax) throw new JsonError(tooLargeText);
    const needed = this.#end + text.length + this.#input.length - this.#at;
    if (needed > this.#output.length) {
      const output = Buffer.allocUnsafe(needed + Math.min(needed, documentBytesMax));
      this.#output.copy(output, 0, 0, this.#end);
      this.#output = output;
    }
    for (let at = 0; at < text.length; at++) this.#output[this.#end++] = text.charCodeAt(at);
  }

  /** 0 at the end. */
  #next(): number {
    return this.#at < this.#input.length ? this.#input[this.#at]! : 0;
  }

  /** Skips white space. */
  #peek(): number | undefined {
    const input = this.#input;
    for (; this.#at < input.length; this.#at++) {
      const byte = input[this.#at]!;
      if (byte > 0x20 || (byte !== 0x20 && byte !== 0x0a && byte !== 0x09 && byte !== 0x0d))
        return byte;
    }
    return undefined;
  }

  #take(byte: number): boolean {
    if (this.#peek() !== byte) return false;
    this.#output[this.#end++] = byte;
    this.#at++;
    return true;
  }

  /** `ahead`: 1 if the next byte is to blame, and 0 for the last one. */
  #error(reason: string, ahead = 1): JsonError {
    const input = this.#input;
    const end = Math.min(input.length, this.#at + ahead);
    let line = 1;
    for (let at = 0; at < end; at++) if (input[at] === 0x0a) line++;
    const column = end - 1 - input.subarray(0, end).lastIndexOf(0x0a);
    const text = this.#at + ahead > input.length ? 'EOF while parsing a value' : reason;
    return new JsonError(`ERR ${text} at line ${line} column ${column}`);
  }
}
