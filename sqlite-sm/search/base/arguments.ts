import { type Bytes, shown } from './bytes.js';
import { SearchError } from './errors.js';
import { parseNumber } from './numbers.js';

/** Longer than any keyword. */
const keywordBytesMax = 32;

/** Reads the arguments of a command in order. `option` names what is read, for the error. */
export class Arguments {
  readonly #all: readonly Bytes[];
  #at: number;

  constructor(all: readonly Bytes[], at = 0) {
    this.#all = all;
    this.#at = at;
  }

  get isAtEnd(): boolean {
    return this.#at >= this.#all.length;
  }

  /** The next argument in upper case, without taking it. Empty at the end. */
  get keyword(): string {
    return (this.#all[this.#at] ?? '').slice(0, keywordBytesMax).toUpperCase();
  }

  /** Takes the next argument if it is this keyword, which is in upper case. */
  accept(keyword: string): boolean {
    if (this.#all[this.#at]?.length !== keyword.length || this.keyword !== keyword) return false;
    this.#at++;
    return true;
  }

  take(option: string): Bytes {
    if (this.isAtEnd) throw badArguments(option, 'Expected an argument, but none provided');
    return this.#all[this.#at++]!;
  }

  number(option: string): number {
    const value = parseNumber(this.take(option));
    if (value === undefined) throw badArguments(option, notConvertible);
    return value;
  }

  integer(option: string, min = 0, max = Number.MAX_SAFE_INTEGER): number {
    const value = this.number(option);
    if (!Number.isInteger(value)) throw badArguments(option, notConvertible);
    if (value < min || value > max) throw outOfBounds(option);
    return value;
  }

  /** A count, and as many arguments. */
  list(option: string): Bytes[] {
    const count = this.integer(option);
    if (this.#at + count > this.#all.length) {
      throw badArguments(option, 'Expected an argument, but none provided');
    }
    this.#at += count;
    return this.#all.slice(this.#at - count, this.#at);
  }

  /** All that are left. */
  rest(): Bytes[] {
    const from = this.#at;
    this.#at = this.#all.length;
    return this.#all.slice(from);
  }

  /** The error for the next argument. */
  unknown(): SearchError {
    const name = shown(this.#all[this.#at] ?? '');
    return new SearchError(`Unknown argument \`${name}\` at position ${this.#at}`);
  }
}

const notConvertible = 'Could not convert argument to expected type';

export function outOfBounds(option: string): SearchError {
  return badArguments(option, 'Value is outside acceptable bounds');
}

export function badArguments(option: string, reason: string): SearchError {
  return new SearchError(`Bad arguments for ${option}: ${reason}`);
}
