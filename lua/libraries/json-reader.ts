// Reads JSON as `cjson.decode` does: besides what the standard allows, also numbers like `nan` and
// `0x1f`.

import { CallError } from '../errors.js';
import type { Heap } from '../heap.js';
import { parseNumber } from '../numbers.js';
import { prices } from '../prices.js';
import { LuaTable } from '../table.js';
import type { Value } from '../values.js';

export interface JsonReaderOptions {
  readonly heap: Heap;
  /** Stands for `null`, because a table cannot contain nil. */
  readonly nullValue: Value;
  readonly depthMax: number;
  readonly takesInvalidNumbers: boolean;
  /** For the tables that arrays become. */
  readonly arrayMetatable: LuaTable | undefined;
}

/** By the code of the character. Names as messages show them. */
const symbols: (string | undefined)[] = Array.from({ length: 128 }, () => undefined);
for (const [character, name] of Object.entries({
  '{': 'T_OBJ_BEGIN',
  '}': 'T_OBJ_END',
  '[': 'T_ARR_BEGIN',
  ']': 'T_ARR_END',
  ',': 'T_COMMA',
  ':': 'T_COLON',
})) {
  symbols[character.charCodeAt(0)] = name;
}
const quote = 0x22;
const backslash = 0x5c;
const point = 0x2e;
const exactDigitsMax = 15;
/** Up to this length, a loop finds the end of a text sooner than a pattern does. */
const shortTextMax = 24;
const words: readonly (readonly [string, string, Value])[] = [
  ['true', 'T_BOOLEAN', true],
  ['false', 'T_BOOLEAN', false],
  ['null', 'T_NULL', undefined],
];

interface Token {
  /** One of the names above, `T_STRING`, `T_NUMBER`, `T_END` or, for an error, its text. */
  readonly type: string;
  readonly value: Value;
  readonly start: number;
}

const plainText = /[^"\\\0]*/y;
const numeral =
  /[+-]?(?:0x(?:[\da-f]+\.?[\da-f]*|\.[\da-f]+)(?:p[+-]?\d+)?|(?:\d+\.?\d*|\.\d+)(?:e[+-]?\d+)?|inf(?:inity)?|nan(?:\(\w*\))?)/iy;
const strictNumeral = /^-?(?:0(?![\dx])|[1-9.])/i;

const escapes: Readonly<Record<string, string>> = {
  '"': '"',
  '\\': '\\',
  '/': '/',
  b: '\b',
  t: '\t',
  n: '\n',
  f: '\f',
  r: '\r',
};

export class JsonReader {
  readonly #text: string;
  readonly #options: JsonReaderOptions;
  #at = 0;
  #depth = 0;

  constructor(text: string, options: JsonReaderOptions) {
    this.#text = text;
    this.#options = options;
  }

  read(): Value {
    const text = this.#text;
    if (text.length >= 2 && (text[0] === '\0' || text[1] === '\0')) {
      throw new CallError('JSON parser does not support UTF-16 or UTF-32');
    }
    this.#options.heap.spend(text.length >> 3);
    const value = this.#readValue(this.#next());
    const token = this.#next();
    if (token.type !== 'T_END') throw this.#expected('the end', token);
    return value;
  }

  #expected(what: string, { type, start }: Token): CallError {
    return new CallError(`Expected ${what} but found ${type} at character ${start + 1}`);
  }

  #readValue(token: Token): Value {
    const { heap, nullValue } = this.#options;
    heap.spend(10);
    switch (token.type) {
      case 'T_STRING':
        heap.allocate(24 + (token.value as string).length);
        return token.value;
      case 'T_NUMBER':
      case 'T_BOOLEAN':
        return token.value;
      case 'T_NULL':
        return nullValue;
      case 'T_OBJ_BEGIN':
        return this.#readObject();
      case 'T_ARR_BEGIN':
        return this.#readArray();
      default:
        throw this.#expected('value', token);
    }
  }

  #descend(): void {
    this.#depth++;
    if (this.#depth <= this.#options.depthMax) return;
    throw new CallError(
      `Found too many nested data structures (${this.#depth}) at character ${this.#at}`,
    );
  }

  #readObject(): LuaTable {
    this.#descend();
    const table = new LuaTable(this.#options.heap);
    let token = this.#next();
    if (token.type !== 'T_OBJ_END') {
      for (;;) {
        if (token.type !== 'T_STRING') throw this.#expected('object key string', token);
        const key = token.value;
        token = this.#next();
        if (token.type !== 'T_COLON') throw this.#expected('colon', token);
        table.set(key, this.#readValue(this.#next()));
        token = this.#next();
        if (token.type === 'T_OBJ_END') break;
        if (token.type !== 'T_COMMA') throw this.#expected('comma or object end', token);
        token = this.#next();
      }
    }
    this.#depth--;
    return table;
  }

  #readArray(): LuaTable {
    this.#descend();
    const values: Value[] = [];
    let token = this.#next();
    if (token.type !== 'T_ARR_END') {
      for (;;) {
        values.push(this.#readValue(token));
        token = this.#next();
        if (token.type === 'T_ARR_END') break;
        if (token.type !== 'T_COMMA') throw this.#expected('comma or array end', token);
        token = this.#next();
      }
    }
    this.#depth--;
    const table = LuaTable.of(this.#options.heap, values);
    table.metatable = this.#options.arrayMetatable;
    return table;
  }

  // ---------------------------------------------------------------------------- tokens

  #next(): Token {
    const text = this.#text;
    let start = this.#at;
    while (start < text.length && isBlank(text.charCodeAt(start))) start++;
    this.#at = start;
    const code = start < text.length ? text.charCodeAt(start) : 0;
    if (code === 0) return token('T_END', start);
    const symbol = code < symbols.length ? symbols[code] : undefined;
    if (symbol !== undefined) {
      this.#at++;
      return token(symbol, start);
    }
    if (code === quote) return this.#readText(start);
    if (isDigit(code)) return this.#readShortNumber(start) ?? this.#readNumber(start);
    return this.#readWord(start);
  }

  #readWord(start: number): Token {
    const text = this.#text;
    const word = words.find(([each]) => text.startsWith(each, start));
    if (word !== undefined) {
      this.#at += word[0].length;
      return token(word[1], start, word[2]);
    }
    return this.#readNumber(start);
  }

  /**
   * Reads digits with an optional fraction, without patterns. With so few digits, both terms of the
   * division are exact, so it rounds as `strtod` does. Undefined for all other numbers.
   */
  #readShortNumber(start: number): Token | undefined {
    const text = this.#text;
    const last = Math.min(text.length - 1, start + exactDigitsMax);
    let digits = 0;
    let scale = 0;
    for (let at = start; at <= last; at++) {
      const code = text.charCodeAt(at);
      if (isDigit(code)) {
        if (at === start + 1 && digits === 0) return undefined;
        digits = 10 * digits + code - 0x30;
        scale *= 10;
      } else if (code === point && scale === 0) scale = 1;
      else if (isBlank(code) || symbols[code] !== undefined) {
        this.#at = at;
        return token('T_NUMBER', start, scale === 0 ? digits : digits / scale);
      } else break;
    }
    return undefined;
  }

  #readNumber(start: number): Token {
    const text = this.#text;
    numeral.lastIndex = start;
    const found = numeral.test(text) ? text.slice(start, numeral.lastIndex) : '';
    const isTaken =
      this.#options.takesInvalidNumbers || strictNumeral.test(text.slice(start, start + 3));
    if (found === '' || !isTaken) {
      const mustBeNumber = /[-\d]/.test(text[start]!);
      return token(mustBeNumber ? 'invalid number' : 'invalid token', start);
    }
    this.#at += found.length;
    return token('T_NUMBER', start, parseNumber(found));
  }

  #readText(start: number): Token {
    const text = this.#text;
    const last = Math.min(text.length - 1, start + shortTextMax);
    for (let at = start + 1; at <= last; at++) {
      const code = text.charCodeAt(at);
      if (code === backslash || code === 0) break;
      if (code !== quote) continue;
      this.#at = at + 1;
      return token('T_STRING', start, text.slice(start + 1, at));
    }
    let value = '';
    this.#at++;
    for (;;) {
      plainText.lastIndex = this.#at;
      plainText.test(text);
      value += text.slice(this.#at, plainText.lastIndex);
      this.#at = plainText.lastIndex;
      const character = text[this.#at];
      if (character === '"') break;
      if (character !== '\\') return token('unexpected end of string', this.#at);
      this.#options.heap.spend(prices.decodedJsonEscape);
      const letter = text[this.#at + 1] ?? '';
      if (letter === 'u') {
        const code = this.#readCode();
        if (code === undefined) return token('invalid unicode escape code', this.#at);
        value += code;
        continue;
      }
      const meaning = Object.hasOwn(escapes, letter) ? escapes[letter] : undefined;
      if (meaning === undefined) return token('invalid escape code', this.#at);
      value += meaning;
      this.#at += 2;
    }
    this.#at++;
    return token('T_STRING', start, value);
  }

  /** `\uXXXX`, or two of them for one character, as the bytes of UTF-8. */
  #readCode(): string | undefined {
    const first = this.#unitAt(this.#at);
    if (first === undefined || (first & 0xfc00) === 0xdc00) return undefined;
    if ((first & 0xfc00) !== 0xd800) {
      this.#at += 6;
      return utf8(first);
    }
    const second = this.#unitAt(this.#at + 6);
    if (second === undefined || (second & 0xfc00) !== 0xdc00) return undefined;
    this.#at += 12;
    return utf8((((first & 0x3ff) << 10) | (second & 0x3ff)) + 0x10000);
  }

  #unitAt(start: number): number | undefined {
    const digits = /^\\u([\da-f]{4})$/i.exec(this.#text.slice(start, start + 6))?.[1];
    return digits === undefined ? undefined : Number.parseInt(digits, 16);
  }
}

function isBlank(code: number): boolean {
  return code === 0x20 || code === 0x09 || code === 0x0a || code === 0x0d;
}

function isDigit(code: number): boolean {
  return code >= 0x30 && code <= 0x39;
}

function token(type: string, start: number, value?: Value): Token {
  return { type, start, value };
}

function utf8(code: number): string {
  const rest = (shift: number): number => ((code >> shift) & 0x3f) | 0x80;
  if (code < 0x80) return String.fromCharCode(code);
  if (code < 0x800) return String.fromCharCode((code >> 6) | 0xc0, rest(0));
  if (code < 0x10000) return String.fromCharCode((code >> 12) | 0xe0, rest(6), rest(0));
  return String.fromCharCode((code >> 18) | 0xf0, rest(12), rest(6), rest(0));
}
