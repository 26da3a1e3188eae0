// What each key, or each element of a collection (shapes.ts), must contain. It has one writer,
// which waits for each reply, so its value is that of the last acknowledged write, or of a later
// one whose outcome the writer never learned.
//
// A value is its version, followed by random bytes that the key and the version choose. So no two
// writes are equal, and nothing can be compressed.

import { createCipheriv } from 'node:crypto';
import { isPresentAt, nameOf, type Shape } from './shapes.js';

const versionDigits = 10;
const offsets = 2 ** 26;
const valueBytesMax = 64 * 1024;
const zeros = Buffer.alloc(16);
const pool = createCipheriv('aes-128-ctr', zeros, zeros).update(
  Buffer.alloc(offsets + valueBytesMax),
);
const wrongKeptMax = 10;

export class Ledger {
  readonly keyCount: number;
  readonly valueBytes: number;
  readonly shape: Shape;
  /** By key. 0: the key does not exist. */
  readonly #acknowledged: Uint32Array;
  readonly #uncertain = new Map<number, number[]>();
  #lastVersion = 0;
  checkedCount = 0;
  wrongCount = 0;
  /** The first wrong values, as sentences. */
  readonly wrong: string[] = [];

  constructor(keyCount: number, valueBytes: number, shape: Shape) {
    this.shape = shape;
    this.keyCount = keyCount;
    this.valueBytes = valueBytes;
    this.#acknowledged = new Uint32Array(keyCount);
  }

  nextVersion(): number {
    this.#lastVersion += 1;
    return this.#lastVersion;
  }

  /** A write up to and including the version in its value. `tailOf` has the rest. */
  headOfSet(key: number, version: number, isFirst = false): string {
    const words = this.shape.write(key, version, isFirst);
    if (this.shape.kindOf(key) !== 'value') return requestOf(words);
    const digits = String(version).padStart(versionDigits, '0');
    return `${requestOf(words, 1)}$${this.valueBytes}\r\n${digits}`;
  }

  /** Undefined if the write has no value. */
  tailOf(key: number, version: number): Buffer | undefined {
    if (this.shape.kindOf(key) !== 'value') return undefined;
    const offset = (version * 4099 + key) % offsets;
    return pool.subarray(offset, offset + this.valueBytes - versionDigits);
  }

  requestOfGet(key: number): string {
    return requestOf(this.shape.read(key));
  }

  onAcknowledged(key: number, version: number): void {
    this.#acknowledged[key] = version;
  }

  /** The write may take effect at any later time, even after the next one. */
  onUncertain(key: number, version: number): void {
    this.#uncertain.set(key, [...(this.#uncertain.get(key) ?? []), version]);
  }

  /** `value` was read while no write of the key was under way. */
  check(key: number, value: Buffer | undefined): void {
    this.checkedCount += 1;
    const wanted = this.#acknowledged[key]!;
    const allowed = [wanted, ...(this.#uncertain.get(key) ?? [])];
    const found = this.#unexpected(key, value, allowed);
    if (found === undefined) return;
    this.wrongCount += 1;
    if (this.wrong.length === wrongKeptMax) return;
    this.wrong.push(`${nameOf(key)} has ${found}, and version ${wanted} was acknowledged`);
  }

  /** What was read, in words, unless one of these versions has written it. */
  #unexpected(key: number, value: Buffer | undefined, allowed: number[]): string | undefined {
    const text = value?.toString('latin1', 0, versionDigits);
    if (this.shape.kindOf(key) === 'presence') {
      const isPresent = text === '1';
      const isAllowed = allowed.some((version) => isPresentAt(version) === isPresent);
      return isAllowed ? undefined : `the membership ${text}`;
    }
    const version = Number(text ?? 0);
    const tail = this.tailOf(key, version);
    if (tail !== undefined && value?.subarray(versionDigits).equals(tail) === false) {
      return 'a damaged value';
    }
    return allowed.includes(version) ? undefined : `version ${version}`;
  }
}

/** The start of a request that has `more` arguments after these words. */
function requestOf(words: readonly string[], more = 0): string {
  let request = `*${words.length + more}\r\n`;
  for (const word of words) request += `$${word.length}\r\n${word}\r\n`;
  return request;
}
