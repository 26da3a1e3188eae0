// Turns the text of a filter into postfix order. It uses a stack and does not recurse, so any depth
// of parentheses will do. It accepts what Redis 8.8 accepts, and its errors name the same places.

import { Buffer } from 'node:buffer';
import type { Work } from '../../../base/work.js';
import { QueryError } from '../query-error.js';
import { List, not, Operator, operators, parseNumber, raise, type Value } from './values.js';

/** Stands for a member of the attributes. */
export class Selector {
  /** From 0, in the order in which the names first appear. */
  readonly index: number;

  constructor(index: number) {
    this.index = index;
  }
}

export interface Program {
  readonly terms: readonly (Value | Selector | Operator)[];
  readonly selectors: ReadonlyMap<string, Selector>;
}

const tokensBetweenPauses = 1000;
const quotedLengthMax = 256;
/** The caller pays for the whole text beforehand. */
const unmetered = { spend() {} };

const blanks = /[ \t-\r]*/y;
const numberStart = /-?\d/y;
const number = /-?[\d.eE]*/y;
const selector = /\.[\w-]*/y;
/** Of which the longest operator at the front is taken. Five characters tell `null` apart. */
const wordStart = /[a-zA-Z+\-*%/!()<>=|&]{1,5}/y;
const word = /[a-zA-Z+\-*%/!()<>=|&]+/y;

class Parser {
  readonly #text: string;
  #at = 0;
  #tokenCount = 0;
  readonly #terms: (Value | Selector | Operator)[] = [];
  readonly #selectors = new Map<string, Selector>();
  /** Operators that lack their second operand, and open parentheses. */
  readonly #waiting: (Operator | '(')[] = [];
  /** How many values the terms so far leave on the stack. */
  #depth = 0;
  /** Reported at the end, because an invalid token comes first. */
  #isMalformed = false;

  constructor(text: string) {
    this.#text = text;
  }

  *parse(): Work<Program> {
    let mayBeNegative = true;
    while (this.#skipBlanks() !== undefined) {
      const first = this.#text[this.#at]!;
      const token: Token = first === '[' ? yield* this.#list() : this.#token(first, mayBeNegative);
      mayBeNegative = token instanceof Operator || token === open;
      if (token === open) this.#waiting.push('(');
      else if (token === close) {
        this.#release(0);
        if (this.#waiting.pop() === undefined) this.#isMalformed = true;
      } else if (token instanceof Operator) {
        this.#release(token.precedence + Number(token === raise));
        this.#waiting.push(token);
      } else {
        this.#terms.push(token);
        this.#depth++;
      }
      if (++this.#tokenCount % tokensBetweenPauses === 0) yield;
    }
    this.#release(0);
    if (this.#isMalformed || this.#waiting.length > 0 || this.#depth !== 1) throw this.#error();
    return { terms: this.#terms, selectors: this.#selectors };
  }

  /** Moves the waiting operators that bind at least so tightly to the terms. */
  #release(precedence: number): void {
    for (;;) {
      const operator = this.#waiting.at(-1);
      if (!(operator instanceof Operator) || operator.precedence < precedence) return;
      this.#waiting.pop();
      this.#terms.push(operator);
      if (operator !== not) this.#depth--;
      if (this.#depth < 1) this.#isMalformed = true;
    }
  }

  #token(first: string, mayBeNegative: boolean): Token {
    if (first === '"' || first === "'") return this.#string(first);
    if (first === '.') return this.#selector();
    if ((first !== '-' || mayBeNegative) && this.#peek(numberStart) !== '') return this.#number();
    if (first === '(' || first === ')') {
      this.#at++;
      return first === '(' ? open : close;
    }
    const start = this.#peek(wordStart);
    if (start === 'null') {
      this.#at += start.length;
      return null;
    }
    for (let length = Math.min(start.length, 3); length > 0; length--) {
      const operator = operators.get(start.slice(0, length));
      if (operator === undefined) continue;
      this.#at += length;
      return operator;
    }
    this.#take(word);
    throw this.#error();
  }

  #selector(): Selector {
    const name = this.#take(selector).slice(1);
    if (!this.#selectors.has(name)) this.#selectors.set(name, new Selector(this.#selectors.size));
    return this.#selectors.get(name)!;
  }

  #number(): number {
    const value = parseNumber(this.#take(number));
    if (value === undefined) throw this.#error();
    return value;
  }

  /** A backslash protects the next character, and stays in the string. */
  #string(quote: string): string {
    const text = this.#text;
    const start = this.#at + 1;
    let end = start;
    while (end < text.length && text[end] !== quote) end += text[end] === '\\' ? 2 : 1;
    this.#at = end + 1;
    if (end >= text.length) throw this.#error();
    return text.slice(start, end);
  }

  *#list(): Work<List> {
    const list = new List();
    this.#at++;
    for (let first = this.#skipBlanks(); first !== ']'; first = this.#skipBlanks()) {
      if (first === undefined || !/["'\d-]/.test(first)) throw this.#error();
      list.add(first === '"' || first === "'" ? this.#string(first) : this.#number(), unmetered);
      const next = this.#skipBlanks();
      if (next === ',') this.#at++;
      else if (next !== ']') throw this.#error();
      if (++this.#tokenCount % tokensBetweenPauses === 0) yield;
    }
    this.#at++;
    return list;
  }

  /** Returns the next character. */
  #skipBlanks(): string | undefined {
    if (this.#text.charCodeAt(this.#at) <= 0x20) this.#take(blanks);
    return this.#text[this.#at];
  }

  #peek(pattern: RegExp): string {
    pattern.lastIndex = this.#at;
    return pattern.test(this.#text) ? this.#text.slice(this.#at, pattern.lastIndex) : '';
  }

  #take(pattern: RegExp): string {
    const taken = this.#peek(pattern);
    this.#at += taken.length;
    return taken;
  }

  /** It quotes the rest of the text, or at the end all of it. */
  #error(): QueryError {
    const start = this.#at < this.#text.length ? this.#at : 0;
    const rest = Buffer.from(this.#text.slice(start, start + quotedLengthMax), 'latin1');
    return new QueryError(`syntax error in FILTER expression near: ${rest}`);
  }
}

const open = Symbol('(');
const close = Symbol(')');
type Token = Value | Selector | Operator | typeof open | typeof close;

/** The text ends at a zero byte. Throws `QueryError`. */
export function parseFilter(text: Buffer): Work<Program> {
  const end = text.indexOf(0);
  return new Parser(text.toString('latin1', 0, end < 0 ? text.length : end)).parse();
}
