// The digests of DEBUG DIGEST, with the very digits of Redis: xorDigest, mixDigest and
// computeDatasetDigest in its debug.c.

import { Buffer } from 'node:buffer';
import { createHash } from 'node:crypto';
import type { Collection } from '../keyspace/containers/collection-type.js';
import { collectionDefinitionOf, collectionDefinitions } from '../types/registry.js';
import { Digest, sha1 } from '../types/shared/digest.js';

const stringHash = sha1(bigEndian(0));
const typeHashes = new Map(
  collectionDefinitions.map(({ type, digestNumber }) => [type.code, sha1(bigEndian(digestNumber))]),
);
const expiryHash = sha1(Buffer.from('!!expire!!'));

function bigEndian(number: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32BE(number);
  return bytes;
}

/** Bytes whose digest takes as long as an element of a few bytes. */
const bytesPerStep = 1024;

export interface DigestedKey {
  /** Left out in DEBUG DIGEST-VALUE. */
  readonly name?: Uint8Array;
  readonly hasExpiry: boolean;
  /** It must not change before the digest is complete. */
  readonly value: Buffer | Collection;
  /** Fields of hashes that expire up to this time are left out. */
  readonly stampMs: number;
}

/** The digest of a key, made step by step. */
export class KeyDigest {
  readonly #key: DigestedKey;
  readonly #digest = new Digest();
  readonly #ofString = createHash('sha1');
  #at = 0;
  #nextNumber = Number.NEGATIVE_INFINITY;
  #isEmpty = true;
  #isDone = false;

  constructor(key: DigestedKey) {
    this.#key = key;
    if (key.name !== undefined) this.#digest.mix(key.name);
    const { value } = key;
    const typeHash = Buffer.isBuffer(value) ? stringHash : typeHashes.get(value.data.typeCode)!;
    this.#digest.mixHash(typeHash);
  }

  get isDone(): boolean {
    return this.#isDone;
  }

  /** Undefined: all elements have expired, and so there is no such key. */
  get bytes(): Buffer | undefined {
    return this.#isEmpty ? undefined : this.#digest.bytes;
  }

  /**
   * Goes on for about so many steps, of a microsecond or some. Returns how many there were.
   * It can be called again after a `ColdMiss`.
   */
  add(stepsMax: number): number {
    const { value, hasExpiry } = this.#key;
    const steps = Buffer.isBuffer(value)
      ? this.#addBytes(value, stepsMax)
      : this.#addElements(value, stepsMax);
    if (this.#isDone && hasExpiry) this.#digest.xorHash(expiryHash);
    return steps;
  }

  #addBytes(value: Buffer, stepsMax: number): number {
    const end = Math.min(value.length, this.#at + stepsMax * bytesPerStep);
    this.#ofString.update(value.subarray(this.#at, end));
    const steps = 1 + (end - this.#at) / bytesPerStep;
    this.#at = end;
    this.#isDone = end === value.length;
    this.#isEmpty = false;
    if (this.#isDone) this.#digest.mixHash(this.#ofString.digest());
    return steps;
  }

  #addElements(value: Collection, stepsMax: number): number {
    const { stampMs } = this.#key;
    const definition = collectionDefinitionOf(value.data.typeCode);
    let steps = 1;
    let isDone = true;
    value.walk(this.#nextNumber, (element) => {
      if (steps > stepsMax) {
        this.#nextNumber = element.number;
        isDone = false;
        return false;
      }
      steps += 1 + (element.name.length + (element.value?.length ?? 0)) / bytesPerStep;
      if (definition.addToDigest(this.#digest, element, stampMs)) this.#isEmpty = false;
      this.#nextNumber = element.number + 1;
      return true;
    });
    this.#isDone = isDone;
    return steps;
  }
}

/** Each database with its sum. */
export type PackedSums = readonly (readonly [database: number, sum: Uint8Array])[];

/** The sum of the keys' digests, for each database. */
export class DatabaseSums {
  readonly #sums = new Map<number, Digest>();

  get packed(): PackedSums {
    return [...this.#sums].map(([database, { bytes }]) => [database, bytes]);
  }

  /** Adds those of another group. */
  add(packed: PackedSums): void {
    for (const [database, sum] of packed) this.#of(database).xorHash(sum);
  }

  addKey(database: number, digest: Buffer): void {
    this.#of(database).xor(digest);
  }

  /** 40 hexadecimal digits. */
  get text(): string {
    const whole = new Digest();
    for (const [database, { bytes }] of [...this.#sums].sort(([a], [b]) => a - b)) {
      whole.mix(bigEndian(database));
      whole.xorHash(bytes);
    }
    return whole.bytes.toString('hex');
  }

  #of(database: number): Digest {
    let sum = this.#sums.get(database);
    if (sum === undefined) {
      sum = new Digest();
      this.#sums.set(database, sum);
    }
    return sum;
  }
}
