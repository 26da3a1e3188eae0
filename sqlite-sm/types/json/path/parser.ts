// Parses the paths of Redis 8.8: its JSONPath, and the legacy paths that do not begin with `$`.
// https://redis.io/docs/latest/develop/data-types/json/path/

import { Buffer, isUtf8 } from 'node:buffer';
import type { Budget } from '../../../base/budget.js';
import { jsonPrices } from '../../../base/prices/types.js';
import { finish, type Work } from '../../../base/work.js';
import { depthMax, JsonError, tooDeepText } from '../errors.js';
import { JsonText } from '../json-text.js';
import { Patterns } from '../regex/patterns.js';
import { nameToken } from '../text/characters.js';
import { parseJson } from '../text/parser.js';
import { type Condition, operators, type Path, type Step, type Term } from './syntax.js';

export const rootPath: Path = { steps: [], isLegacy: true, shown: '$' };
const dollarPath: Path = { steps: [], isLegacy: false, shown: '$' };

/** Also for all paths of a command together, because a parsed one takes 250 times its bytes. */
export const pathBytesMax = 64 * 1024;
const shownLengthMax = 200;
/** So many characters are parsed between two pauses. */
const pauseLength = 512;

const bareName = /[\w\-+~$#:/^`\\@%\u0080-\uffff]+/y;
/** `@.a+1` and `@.a+@.b` are sums in Redis 8.10, and must not silently select nothing. */
const bareNameInFilter = /(?:[\w\-~$#:/^`\\@%\u0080-\uffff]|\+(?![-\d@$]))+/y;
const releasedBareName = /[\w\-$#:/^`\\@%\u0080-\uffff]+/y;
const integer = /[-+]?\d+/y;
const literal = /-?\d+(?:\.\d+)?(?:[eE][-+]?\d+)?|true|false|null/y;

/** Throws `JsonError`. The paths of one command share their `patterns`. */
export function parsePath(bytes: Buffer, budget: Budget, patterns?: Patterns): Path {
  return rootOf(bytes) ?? finish(parsePathWithPauses(bytes, budget, patterns));
}

function rootOf(bytes: Buffer): Path | undefined {
  if (bytes.length !== 1) return undefined;
  return bytes[0] === 0x24 ? dollarPath : bytes[0] === 0x2e ? rootPath : undefined;
}

export function* parsePathWithPauses(
  bytes: Buffer,
  budget: Budget,
  patterns?: Patterns,
): Work<Path> {
  const root = rootOf(bytes);
  if (root !== undefined) return root;
  if (bytes.length > pathBytesMax) throw new JsonError('ERR a path can have at most 64 KiB');
  if (!isUtf8(bytes)) throw new JsonError('ERR the path is not valid UTF-8');
  budget.spend(jsonPrices.pathByte * bytes.length);
  budget.copy(bytes.length, 1 + (bytes.length >>> 2));
  const given = bytes.toString();
  const isLegacy = !/^\$[.[]/.test(given);
  const text = isLegacy ? `${given.startsWith('.') ? '$' : '$.'}${given}` : given;
  const shown = text.length > shownLengthMax ? `${text.slice(0, shownLengthMax)}...` : text;
  const parser = new Parser(text, shown, budget, patterns);
  const steps = yield* parser.steps();
  parser.expectEnd();
  return { steps, isLegacy, shown };
}

class Parser {
  readonly #text: string;
  readonly #shown: string;
  readonly #budget: Budget;
  #patterns: Patterns | undefined;
  /** After the `$`. */
  #at = 1;
  #depth = 0;
  #pauseAt = pauseLength;

  constructor(text: string, shown: string, budget: Budget, patterns: Patterns | undefined) {
    this.#text = text;
    this.#shown = shown;
    this.#budget = budget;
    this.#patterns = patterns;
  }

  expectEnd(): void {
    if (this.#at < this.#text.length) throw this.#error('`.` or `[`');
  }

  *steps(): Work<Step[]> {
    const steps: Step[] = [];
    for (;;) {
      if (this.#isPauseDue()) yield;
      const isDescent = this.#take('..');
      const hasDot = isDescent || this.#take('.');
      if (isDescent) steps.push({ kind: 'descent' });
      if (this.#take('[')) {
        steps.push(yield* this.#selector());
        if (!this.#take(']')) throw this.#error('`]`');
      } else if (!hasDot) return steps;
      else if (this.#take('*')) steps.push({ kind: 'wildcard' });
      else steps.push({ kind: 'names', names: [nameToken(this.#bareName())] });
    }
  }

  #bareName(): string {
    if (!this.#budget.features.correctedPaths) return this.#expect(releasedBareName, 'a name');
    return this.#expect(this.#depth === 0 ? bareName : bareNameInFilter, 'a name');
  }

  *#selector(): Work<Step> {
    if (this.#take('*')) return { kind: 'wildcard' };
    if (this.#take('?')) return { kind: 'filter', condition: yield* this.#or() };
    if (this.#isAtString()) {
      return { kind: 'names', names: yield* this.#list(() => nameToken(this.#string())) };
    }
    const start = this.#at;
    const first = this.#match(integer);
    if (this.#take(':')) {
      const end = Number(this.#match(integer) ?? Number.POSITIVE_INFINITY);
      const step = Number((this.#take(':') && this.#match(integer)) || 1);
      if (step < 1) throw this.#error('a positive step');
      return { kind: 'slice', start: Number(first ?? 0), end, step };
    }
    this.#at = start;
    return {
      kind: 'indexes',
      indexes: yield* this.#list(() => Number(this.#expect(integer, 'an index'))),
    };
  }

  // ---------------------------------------------------------------------------- filters

  *#or(): Work<Condition> {
    if (++this.#depth > depthMax) throw new JsonError(tooDeepText);
    const parts: Condition[] = [];
    do {
      const tests: Condition[] = [];
      do {
        tests.push(yield* this.#test());
        if (this.#isPauseDue()) yield;
      } while (this.#take('&&'));
      parts.push({ kind: 'and', parts: tests });
    } while (this.#take('||'));
    this.#depth--;
    return { kind: 'or', parts };
  }

  *#test(): Work<Condition> {
    if (this.#take('(')) {
      const condition = yield* this.#or();
      if (!this.#take(')')) throw this.#error('a comparison, `&&`, `||` or `)`');
      return condition;
    }
    const left = yield* this.#term();
    const operator = operators.find((each) => this.#take(each));
    if (operator === undefined) return { kind: 'exists', term: left };
    const right = yield* this.#term();
    if (operator !== '=~') return { kind: 'comparison', operator, left, right };
    this.#patterns ??= new Patterns(this.#budget);
    return { kind: 'match', left, right, patterns: this.#patterns };
  }

  *#term(): Work<Term> {
    if (this.#take('@')) return { kind: 'current', steps: yield* this.steps() };
    if (this.#take('$')) return { kind: 'root', steps: yield* this.steps() };
    const json = this.#isAtString()
      ? JSON.stringify(this.#string())
      : this.#expect(literal, '`@`, `$` or a literal');
    const { text } = parseJson(Buffer.from(json), this.#budget);
    return { kind: 'literal', text: JsonText.of(text, this.#budget) };
  }

  // ---------------------------------------------------------------------------- tokens

  #isPauseDue(): boolean {
    if (this.#at < this.#pauseAt) return false;
    this.#pauseAt = this.#at + pauseLength;
    return true;
  }

  *#list<Item>(readItem: () => Item): Work<Item[]> {
    const items = [readItem()];
    while (this.#take(',')) {
      items.push(readItem());
      if (this.#isPauseDue()) yield;
    }
    return items;
  }

  #isAtString(): boolean {
    this.#skipSpace();
    return this.#text[this.#at] === '"' || this.#text[this.#at] === "'";
  }

  /** As in Redis, only its quote and a backslash can be escaped. Other backslashes stay. */
  #string(): string {
    if (!this.#isAtString()) throw this.#error('a string');
    const text = this.#text;
    const quote = text[this.#at++];
    let value = '';
    for (; text[this.#at] !== quote; this.#at++) {
      if (this.#at >= text.length) throw this.#error('a closing quote');
      const next = text[this.#at + 1];
      if (text[this.#at] === '\\' && (next === quote || next === '\\')) this.#at++;
      value += text[this.#at];
    }
    this.#at++;
    return value;
  }

  #skipSpace(): void {
    while (this.#text.charCodeAt(this.#at) === 0x20) this.#at++;
  }

  #take(token: string): boolean {
    this.#skipSpace();
    if (!this.#text.startsWith(token, this.#at)) return false;
    this.#at += token.length;
    return true;
  }

  #match(pattern: RegExp): string | undefined {
    this.#skipSpace();
    const start = this.#at;
    pattern.lastIndex = start;
    if (!pattern.test(this.#text)) return undefined;
    this.#at = pattern.lastIndex;
    return this.#text.slice(start, this.#at);
  }

  #expect(pattern: RegExp, what: string): string {
    const found = this.#match(pattern);
    if (found === undefined) throw this.#error(what);
    return found;
  }

  #error(what: string): JsonError {
    return new JsonError(
      `ERR invalid path '${this.#shown}': expected ${what} at position ${this.#at + 1}`,
    );
  }
}
