// Hashes of parts of the state, by which replicas find out that they differ.
//
//   entries      ──┬────────────────┬───────────────┬──▶     stamps
//   every 10 s     ▼                ▼               ▼
//   a hash of      some keys        some others     …        and of all numbers that go on
//
// Which entries and which keys follows from the stamps and the state, so all replicas choose the
// same without being told. A sample takes about a millisecond, and the samples come by every key in
// time (docs/decisions/0030-samples-of-the-state.md).
//
// Large collections are kept, which costs nothing, and hashed bit by bit afterwards.

import { Buffer } from 'node:buffer';
import { createHash } from 'node:crypto';
import type { MachineTimers } from '../../base/effects.js';
import type { Element } from '../../base/element.js';
import type { NamedKey } from '../../base/named-key.js';
import { stringType } from '../../base/type-codes.js';
import type { Collection } from '../../keyspace/containers/collection-type.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import { valueInFileBytesMin } from '../../memory/entries.js';
import type { Keys } from '../../memory/keys.js';
import type { Disk } from '../../storage/disk/disk.js';
import { StoredValues } from './stored-values.js';

export interface StateSample {
  /** As of this entry. */
  readonly index: number;
  /**
   * Of a sample that was taken while no entries came. It chooses the keys, instead of a stamp.
   * It is 0 if the entry has named the keys.
   */
  readonly period?: number;
  readonly hash: string;
  /**
   * The hash of the long values in the sample. Left out when some are in live.db alone.
   */
  readonly values?: string;
  /**
   * The checksum of the same keys as live.db has them (stored-values.ts). Left out by releases
   * before 0.6.0, and when too much of it would have to be computed in memory.
   */
  readonly stored?: number;
}

export interface SampleOptions {
  /** Milliseconds between two samples; the same at all replicas. */
  readonly everyMs?: number;
  /** False while old entries are applied again: nobody compares their samples. */
  readonly isWanted: (stampMs: number) => boolean;
  readonly onSample: (sample: StateSample) => void;
}

export const sampleEveryMs = 10_000;
/** Keys and elements of a sample, and their kibibytes. */
const stepsMax = 1500;
/** Only the beginning and the end of a long string or element are hashed. */
const endsMax = 32 * 1024;
/**
 * Elements of a collection that are hashed at once. With more it is in a structure of its own at
 * all replicas, and can be kept: a list of 8 KiB has up to 4096 and may be packed.
 */
const promptElementsMax = 5000;
/** Elements of a kept collection that are hashed at once, and the pause then. */
const elementsOfSlice = 500;
const pauseMs = 20;
/** Limits both. No packed collection has as many bytes. */
const bytesOfSlice = 256 * 1024;
/** Its multiples are spread evenly, however many there are. */
const goldenSection = (Math.sqrt(5) - 1) / 2;

export type QuickSample = Pick<StateSample, 'hash' | 'values'>;

/**
 * A sample with only the beginning of each large collection. Archives store these, so the hash of a
 * state must not change without a new apply version.
 */
export function quickSample(keyspace: Keyspace, number: number): QuickSample {
  const sample = new Sample(keyspace, undefined);
  sample.addRange(keyspace, number);
  return sample.hashes;
}

export class StateSampler {
  readonly #timers: MachineTimers;
  readonly #disk: Pick<Disk, 'sumKeys'>;
  readonly #isSaving: () => boolean;
  /** Undefined, there are no samples. */
  options: SampleOptions | undefined;
  #cancel: (() => void) | undefined;

  constructor(timers: MachineTimers, disk: Pick<Disk, 'sumKeys'>, isSaving: () => boolean) {
    this.#timers = timers;
    this.#disk = disk;
    this.#isSaving = isSaving;
  }

  /** An entry was applied, after one with the stamp `beforeMs`. */
  onApplied(keyspace: Keyspace, index: number, stampMs: number, beforeMs: number): void {
    const { options } = this;
    const named = keyspace.comparedKeys.take();
    if (options === undefined) return;
    if (named !== undefined && options.isWanted(stampMs)) {
      // Only the latest sample is reported, so none may follow right away.
      this.stop();
      return this.#take(keyspace, 0, { index, period: 0 }, named);
    }
    const number = Math.floor(stampMs / (options.everyMs ?? sampleEveryMs));
    if (number === Math.floor(beforeMs / (options.everyMs ?? sampleEveryMs))) return;
    if (options.isWanted(stampMs)) this.#take(keyspace, number, { index });
  }

  onIdle(keyspace: Keyspace, index: number, period: number): void {
    this.#take(keyspace, period, { index, period });
  }

  #take(
    keyspace: Keyspace,
    number: number,
    at: Pick<StateSample, 'index' | 'period'>,
    named?: readonly NamedKey[],
  ): void {
    const { options } = this;
    // The last sample is not done.
    if (options === undefined || this.#cancel !== undefined) return;
    const stored = new StoredValues(number, this.#isSaving());
    const sample = new Sample(keyspace, stored);
    if (named === undefined) sample.addRange(keyspace, number);
    else sample.addNamed(keyspace, named);
    this.#sum(stored, (sum) =>
      this.#finish(sample, () =>
        options.onSample({ ...at, ...sample.hashes, ...(sum !== undefined && { stored: sum }) }),
      ),
    );
  }

  stop(): void {
    this.#cancel?.();
    this.#cancel = undefined;
  }

  #sum({ ids, sumInMemory }: StoredValues, done: (sum: number | undefined) => void): void {
    if (sumInMemory === undefined || this.#disk.sumKeys === undefined) return done(undefined);
    if (ids.length === 0) return done(sumInMemory);
    let isCancelled = false;
    this.#cancel = () => {
      isCancelled = true;
    };
    this.#disk.sumKeys(Float64Array.from(ids), (sum) => {
      if (!isCancelled) done(sumInMemory + sum);
    });
  }

  #finish(sample: Sample, done: () => void): void {
    this.#cancel = undefined;
    if (sample.goOn()) return done();
    this.#cancel = this.#timers.after(pauseMs, () => this.#finish(sample, done));
  }
}

class Sample {
  readonly #heads = new Hasher();
  readonly #values = new Hasher();
  #areValuesHere = true;
  /** Undefined in a quick sample. */
  readonly #stored: StoredValues | undefined;
  readonly #isBounded: boolean;
  readonly #kept: Collection[] = [];
  #nextElement = Number.NEGATIVE_INFINITY;
  #steps = 0;

  constructor(keyspace: Keyspace, stored: StoredValues | undefined) {
    this.#stored = stored;
    this.#isBounded = keyspace.features.boundedSamples;
    this.#addRest(keyspace);
  }

  addNamed(keyspace: Keyspace, named: readonly NamedKey[]): void {
    for (const { db, name } of named) {
      const keys = keyspace.databases.all[db];
      if (keys === undefined) continue;
      const entry = keys.find(name);
      this.#heads.addNumbers(entry < 0 ? 0 : keys.entries.version(entry));
      if (entry < 0 || this.#steps >= stepsMax) continue;
      this.#addKey(keyspace, keys, entry);
      this.#stored?.add(keyspace, keys, entry);
    }
  }

  addRange(keyspace: Keyspace, number: number): void {
    const databases = keyspace.databases.all;
    const total = databases.reduce((sum, { orders }) => sum + orders.count, 0);
    // It may begin before the first key, or that would hardly ever be among them.
    const place = ((number * goldenSection) % 1) * (total + stepsMax) - stepsMax;
    let rank = Math.max(0, Math.floor(place));
    for (const keys of databases) {
      const { count } = keys.orders;
      if (rank < count) this.#addKeys(keyspace, keys, rank);
      rank = Math.max(0, rank - count);
      if (this.#steps >= stepsMax) break;
    }
  }

  /** Returns whether it is complete. */
  goOn(): boolean {
    const collection = this.#kept[0];
    if (collection === undefined) return true;
    let left = elementsOfSlice;
    let bytes = 0;
    let next: number | undefined;
    collection.walk(this.#nextElement, (element) => {
      if (left === 0 || bytes >= bytesOfSlice) next = element.number;
      else bytes += this.#addElement(element);
      left -= 1;
      return next === undefined;
    });
    if (next === undefined) this.#kept.shift();
    this.#nextElement = next ?? Number.NEGATIVE_INFINITY;
    return this.#kept.length === 0;
  }

  get hashes(): Omit<StateSample, 'index'> {
    const hash = this.#heads.digest();
    return this.#areValuesHere ? { hash, values: this.#values.digest() } : { hash };
  }

  /** Adds the state besides the keys on which the next entries depend. */
  #addRest({ numbers, applyVersion, ownedSlots, slotMoves, sessions, scripts }: Keyspace): void {
    this.#heads.addNumbers(numbers.last, applyVersion, scripts.count);
    this.#heads.add(Buffer.from(JSON.stringify([ownedSlots.ranges, slotMoves.text])));
    for (const { session, lastTaken } of sessions.all) this.#heads.addNumbers(session, lastTaken);
  }

  #addKeys(keyspace: Keyspace, keys: Keys, rank: number): void {
    const firstId = keys.entries.id(keys.orders.at(rank));
    keys.orders.walkById(firstId - 1, (entry) => {
      this.#addKey(keyspace, keys, entry);
      this.#stored?.add(keyspace, keys, entry);
      return this.#steps < stepsMax;
    });
  }

  #addKey(keyspace: Keyspace, keys: Keys, entry: number): void {
    const { entries, blocks } = keys;
    const { memory, start, nameLength } = blocks.view(entry);
    const expiryMs = entries.expiryMs(entry);
    this.#heads.addNumbers(entries.id(entry), entries.version(entry), keys.type(entry), expiryMs);
    this.#heads.add(memory.bytes.subarray(start, start + nameLength));
    this.#steps += 1;
    if (keys.type(entry) !== stringType) return this.#addCollection(keyspace, keys, entry);
    const length = entries.valueLength(entry);
    this.#heads.addNumbers(length);
    this.#steps += Math.min(length, 2 * endsMax) / 1024;
    if (length < valueInFileBytesMin) return this.#heads.add(blocks.peekValue(entry));
    if (blocks.bytesInFile(entry) > 0) {
      this.#areValuesHere = false;
      return;
    }
    const value = blocks.peekValue(entry);
    this.#values.add(value.subarray(0, endsMax));
    this.#values.add(value.subarray(Math.max(endsMax, length - endsMax)));
  }

  #addCollection({ collections }: Keyspace, keys: Keys, entry: number): void {
    const collection = collections.at(keys, entry);
    let count = 0;
    let bytes = 0;
    const isLarge = () => count === promptElementsMax || bytes >= bytesOfSlice;
    collection.walk(Number.NEGATIVE_INFINITY, (element) => {
      const added = this.#addElement(element);
      if (this.#isBounded) bytes += added;
      count += 1;
      return !isLarge();
    });
    this.#steps += count + bytes / 1024;
    if (isLarge() && this.#stored) this.#kept.push(collections.keep(keys, entry));
  }

  /** Returns the number of bytes that it has hashed. */
  #addElement({ name, value, detail }: Element): number {
    const bytes = this.#addPart(name) + (value === undefined ? 0 : this.#addPart(value));
    if (detail !== undefined) this.#heads.addNumbers(detail);
    return bytes;
  }

  #addPart(bytes: Uint8Array): number {
    if (!this.#isBounded || bytes.length <= 2 * endsMax) {
      this.#heads.add(bytes);
      return bytes.length;
    }
    this.#heads.addNumbers(bytes.length);
    this.#heads.add(bytes.subarray(0, endsMax));
    this.#heads.add(bytes.subarray(-endsMax));
    return 2 * endsMax;
  }
}

const scratchBytes = 64 * 1024;

/** Gathers what is short, because each call of a hash takes as long as some hundred bytes. */
class Hasher {
  readonly #hash = createHash('sha256');
  readonly #scratch = Buffer.allocUnsafe(scratchBytes);
  #end = 0;

  addNumbers(...numbers: number[]): void {
    if (this.#end + 8 * numbers.length > scratchBytes) this.#flush();
    for (const number of numbers) this.#end = this.#scratch.writeDoubleLE(number, this.#end);
  }

  add(bytes: Uint8Array): void {
    this.addNumbers(bytes.length);
    if (this.#end + bytes.length > scratchBytes) this.#flush();
    if (bytes.length > scratchBytes) {
      this.#hash.update(bytes);
      return;
    }
    this.#scratch.set(bytes, this.#end);
    this.#end += bytes.length;
  }

  digest(): string {
    this.#flush();
    return this.#hash.digest('base64');
  }

  #flush(): void {
    this.#hash.update(this.#scratch.subarray(0, this.#end));
    this.#end = 0;
  }
}
