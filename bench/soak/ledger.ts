// What each key must contain. A key has one writer, which waits for each reply, so its value is
// that of the last acknowledged write, or of a later one whose outcome the writer never learned.
//
// A value is its version, followed by random bytes that the key and the version choose. So no two
// writes are equal, and nothing can be compressed.

import { createCipheriv } from 'node:crypto';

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
  /** By key. 0: the key does not exist. */
  readonly #acknowledged: Uint32Array;
  readonly #uncertain = new Map<number, number[]>();
  #lastVersion = 0;
  checkedCount = 0;
  wrongCount = 0;
  /** The first wrong values, as sentences. */
  readonly wrong: string[] = [];

  constructor(keyCount: number, valueBytes: number) {
    this.keyCount = keyCount;
    this.valueBytes = valueBytes;
    this.#acknowledged = new Uint32Array(keyCount);
  }

  nextVersion(): number {
    this.#lastVersion += 1;
    return this.#lastVersion;
  }

  /** A SET up to and including the version in its value. `tailOf` has the rest. */
  headOfSet(key: number, version: number): string {
    const digits = String(version).padStart(versionDigits, '0');
    return `*3\r\n$3\r\nSET\r\n$16\r\n${nameOf(key)}\r\n$${this.valueBytes}\r\n${digits}`;
  }

  tailOf(key: number, version: number): Buffer {
    const offset = (version * 4099 + key) % offsets;
    return pool.subarray(offset, offset + this.valueBytes - versionDigits);
  }

  requestOfGet(key: number): string {
    return `*2\r\n$3\r\nGET\r\n$16\r\n${nameOf(key)}\r\n`;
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
    const version = value === undefined ? 0 : Number(value.toString('latin1', 0, versionDigits));
    const isAllowed = version === wanted || this.#uncertain.get(key)?.includes(version) === true;
    const isWhole = value?.subarray(versionDigits).equals(this.tailOf(key, version)) ?? true;
    if (isAllowed && isWhole) return;
    this.wrongCount += 1;
    if (this.wrong.length === wrongKeptMax) return;
    const found = isWhole ? `version ${version}` : 'a damaged value';
    this.wrong.push(`${nameOf(key)} has ${found}, and version ${wanted} was acknowledged`);
  }
}

export function nameOf(key: number): string {
  return `key:${String(key).padStart(12, '0')}`;
}
