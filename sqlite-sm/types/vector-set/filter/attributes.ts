// Finds members in the attributes of an element. These may be any bytes. As in Redis, they are read
// as a JSON object only as far as needed, and what is skipped is hardly checked.

import { filterPrices } from '../../../base/prices/types.js';
import type { Selector } from './parser.js';
import { List, type Meter, parseNumber, type Value } from './values.js';

const words = [
  ['true', 1],
  ['false', 0],
  ['null', null],
] as const;
const escaped: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t' };

const [quote, backslash] = [0x22, 0x5c];
const [openBracket, closeBracket, openBrace, closeBrace] = [0x5b, 0x5d, 0x7b, 0x7d];
const isBlank = (code: number): boolean => code === 0x20 || (code >= 0x09 && code <= 0x0d);
const numberText = /[-+.\deE]+/y;

class Reader {
  readonly #text: string;
  readonly #meter: Meter;
  #at = 0;

  constructor(text: string, meter: Meter) {
    this.#text = text;
    this.#meter = meter;
  }

  members(selectors: ReadonlyMap<string, Selector>): Value[] | undefined {
    this.#meter.spend(selectors.size);
    const values = new Array<Value>(selectors.size);
    let missing = selectors.size;
    if (!this.#takes('{')) return undefined;
    do {
      this.#meter.spend(filterPrices.member);
      const name = this.#next() === '"' ? this.#rawString() : undefined;
      if (name === undefined || !this.#takes(':')) return undefined;
      const selector = selectors.get(name);
      if (selector === undefined || values[selector.index] !== undefined) {
        if (!this.#skipValue()) return undefined;
        continue;
      }
      const value = this.#next() === '[' ? this.#list() : this.#scalar();
      if (value === undefined) return undefined;
      values[selector.index] = value;
      if (--missing === 0) return values;
    } while (this.#takes(','));
    return undefined;
  }

  /** Skips blanks, and returns the next character. */
  #next(): string | undefined {
    while (isBlank(this.#text.charCodeAt(this.#at))) this.#at++;
    return this.#text[this.#at];
  }

  #takes(character: string): boolean {
    if (this.#next() !== character) return false;
    this.#at++;
    return true;
  }

  #skipString(): boolean {
    const text = this.#text;
    for (let at = this.#at + 1; at < text.length; at++) {
      const code = text.charCodeAt(at);
      if (code === backslash) at++;
      else if (code === quote) {
        this.#at = at + 1;
        return true;
      }
    }
    return false;
  }

  /** With its escapes. */
  #rawString(): string | undefined {
    const start = this.#at + 1;
    return this.#skipString() ? this.#text.slice(start, this.#at - 1) : undefined;
  }

  #skipValue(): boolean {
    const first = this.#next();
    if (first === '"') return this.#skipString();
    if (first === '[') return this.#skipNested(openBracket, closeBracket);
    if (first === '{') return this.#skipNested(openBrace, closeBrace);
    return this.#numberText() !== undefined || this.#word() !== undefined;
  }

  #skipNested(open: number, close: number): boolean {
    const text = this.#text;
    for (let at = this.#at, depth = 0; at < text.length; at++) {
      const code = text.charCodeAt(at);
      if (code === quote) {
        this.#at = at;
        if (!this.#skipString()) return false;
        at = this.#at - 1;
      } else if (code === open) depth++;
      else if (code === close && --depth === 0) {
        this.#at = at + 1;
        return true;
      }
    }
    return false;
  }

  #numberText(): string | undefined {
    const start = this.#at;
    numberText.lastIndex = start;
    if (!numberText.test(this.#text)) return undefined;
    this.#at = numberText.lastIndex;
    return this.#text.slice(start, this.#at);
  }

  #word(): Value | undefined {
    const found = words.find(([word]) => this.#text.startsWith(word, this.#at));
    if (found === undefined) return undefined;
    this.#at += found[0].length;
    return /^[\s,\]}]?$/.test(this.#text[this.#at] ?? '') ? found[1] : undefined;
  }

  /** Undefined for an object too. */
  #scalar(): Value | undefined {
    if (this.#next() !== '"') {
      const text = this.#numberText();
      return text === undefined ? this.#word() : parseNumber(text);
    }
    const text = this.#rawString();
    if (text === undefined || !text.includes('\\')) return text;
    this.#meter.spend(filterPrices.escape * text.length);
    return text.replace(/\\(.)/gs, (_, character: string) => escaped[character] ?? character);
  }

  /** A list within the list is equal to 0, whatever it has. */
  #list(): List | undefined {
    const list = new List();
    this.#meter.spend(filterPrices.member);
    this.#at++;
    if (this.#takes(']')) return list;
    do {
      const isList = this.#next() === '[';
      if (isList && !this.#skipValue()) return undefined;
      const item = isList ? 0 : this.#scalar();
      if (item === undefined) return undefined;
      list.add(item, this.#meter);
    } while (this.#takes(','));
    return this.#takes(']') ? list : undefined;
  }
}

/** By `Selector.index`. Undefined if one of them is missing, malformed or an object. */
export function selectMembers(
  text: string,
  selectors: ReadonlyMap<string, Selector>,
  meter: Meter,
): Value[] | undefined {
  return new Reader(text, meter).members(selectors);
}
