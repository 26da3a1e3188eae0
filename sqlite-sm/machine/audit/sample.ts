// The hashes of one sample (state-samples.ts). What they cover follows from the state alone, and
// must not change without a new apply version, because archives store them.

import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { createHash } from 'node:crypto';
import type { Element } from '../../base/element.js';
import type { NamedKey } from '../../base/named-key.js';
import { stringType } from '../../base/type-codes.js';
import type { Collection } from '../../keyspace/containers/collection-type.js';
import { type Excerpts, KeyQueue, QueuedKey } from '../../keyspace/key-queue.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import { valueInFileBytesMin } from '../../memory/entries.js';
import { summedElementsMax } from '../../storage/disk/key-sums.js';
import type { StoredValues } from './stored-values.js';

/** Keys and elements of a sample, and their kibibytes. */
const stepsMax = 1500;
/** Only the beginning and the end of a long string or element are hashed. */
const endsMax = 32 * 1024;
/**
 * Elements of a collection that are hashed at once. With more it is in a structure of its own at
 * all replicas, and can be kept: a list of 8 KiB has up to 4096 and may be packed.
 */
const promptElementsMax = 5000;
/** Elements of a kept collection that are hashed at once. */
const elementsOfSlice = 500;
/** Limits both. No packed collection has as many bytes. */
const bytesOfSlice = 256 * 1024;
/** Its multiples are spread evenly, however many there are. */
const goldenSection = (Math.sqrt(5) - 1) / 2;

type Walkable = Pick<Collection, 'walk'>;

/** A walk through a collection. That of a large one may be interrupted by a `ColdMiss`. */
interface Walk {
  readonly collection: Walkable;
  /** Returns what is hashed later if the collection is large. */
  readonly keep: () => Walkable;
  next: number;
  count: number;
  bytes: number;
}

type Parts = Pick<Walk, 'collection' | 'keep'>;

export class Sample {
  /** The keys that it may still include. How many it does depends on their values. */
  readonly queue: KeyQueue;
  readonly #keyspace: Keyspace;
  readonly #heads = new Hasher();
  readonly #values = new Hasher();
  #areValuesHere = true;
  /** Undefined in a quick sample. */
  readonly #stored: StoredValues | undefined;
  readonly #isBounded: boolean;
  /** The named keys whose versions are not hashed yet; undefined for one that does not exist. */
  readonly #named: (QueuedKey | undefined)[];
  /** Through the beginning of the last key. */
  #walk: Walk | undefined;
  readonly #kept: Walkable[] = [];
  /** Chooses the part of a large collection. */
  readonly #place: number;
  #nextElement = Number.NEGATIVE_INFINITY;
  #steps = 0;

  /** As of now. `choice`: the keys, or a number that selects a range of them. */
  constructor(keyspace: Keyspace, choice: number | readonly NamedKey[], stored?: StoredValues) {
    this.#keyspace = keyspace;
    this.#stored = stored;
    this.#isBounded = keyspace.features.boundedSamples;
    // Independent of the range of keys, or a stream would always get the same part.
    this.#place = typeof choice === 'number' ? (choice * Math.SQRT2) % 1 : 0;
    this.#named = typeof choice === 'number' ? [] : findNamed(keyspace, choice);
    const keys = typeof choice === 'number' ? findRange(keyspace, choice) : this.#named;
    this.queue = new KeyQueue(
      keyspace,
      keys.filter((key) => key !== undefined),
      (collection) => (hasMembers(collection) ? this.#excerptsOf(collection) : undefined),
    );
    this.#addRest(keyspace);
  }

  /**
   * Adds the keys, with the beginning of each large collection. Returns false if the next is frozen
   * and not ready. It can be called again then, and after a `ColdMiss`.
   */
  addKeys(): boolean {
    const { queue } = this;
    if (this.#walk !== undefined) this.#addBeginning(this.#walk);
    while (this.#steps < stepsMax) {
      const key = queue.first;
      if (key === undefined) break;
      if (key.frozen?.isReady === false) return false;
      const isLeftOut = key.type === stringType && key.isCold;
      const { excerpts } = key;
      const value = isLeftOut || excerpts ? undefined : key.value(this.#keyspace);
      if (this.#named.length > 0) this.#addVersions(this.#named.indexOf(key) + 1);
      this.#stored?.add(key, excerpts?.[0] ?? value);
      queue.shift();
      this.#addKey(key, value);
    }
    queue.clear();
    this.#addVersions(this.#named.length);
    return true;
  }

  /** After `addKeys`. Returns whether it is complete. It can be called again after a `ColdMiss`. */
  goOn(): boolean {
    const collection = this.#kept[0];
    if (collection === undefined) return true;
    let left = elementsOfSlice;
    let bytes = 0;
    let next: number | undefined;
    collection.walk(this.#nextElement, (element) => {
      if (left === 0 || bytes >= bytesOfSlice) next = element.number;
      else bytes += this.#addElement(element);
      this.#nextElement = element.number + 1;
      left -= 1;
      return next === undefined;
    });
    if (next === undefined) this.#kept.shift();
    this.#nextElement = next ?? Number.NEGATIVE_INFINITY;
    return this.#kept.length === 0;
  }

  get hashes(): { readonly hash: string; readonly values?: string } {
    const hash = this.#heads.digest();
    return this.#areValuesHere ? { hash, values: this.#values.digest() } : { hash };
  }

  /** Adds the state besides the keys on which the next entries depend. */
  #addRest({ numbers, applyVersion, ownedSlots, slotMoves, sessions, scripts }: Keyspace): void {
    this.#heads.addNumbers(numbers.last, applyVersion, scripts.count);
    this.#heads.add(Buffer.from(JSON.stringify([ownedSlots.ranges, slotMoves.text])));
    for (const { session, lastTaken } of sessions.all) this.#heads.addNumbers(session, lastTaken);
  }

  #addVersions(count: number): void {
    for (const key of this.#named.splice(0, count)) this.#heads.addNumbers(key?.version ?? 0);
  }

  /** `value`: undefined for a string that is not in memory, and for a key that has excerpts. */
  #addKey(key: QueuedKey, value: Buffer | Collection | undefined): void {
    this.#heads.addNumbers(key.id, key.version, key.type, key.expiryMs);
    this.#heads.add(key.name);
    this.#steps += 1;
    if (key.excerpts !== undefined) return this.#addCollection(partsIn(key.excerpts));
    if (value !== undefined && !Buffer.isBuffer(value)) {
      return this.#addCollection(this.#partsOf(value));
    }
    const length = key.stringLength;
    this.#heads.addNumbers(length);
    this.#steps += stepsOfString(length);
    if (value === undefined) this.#areValuesHere = false;
    else if (length < valueInFileBytesMin) this.#heads.add(value);
    else {
      this.#values.add(value.subarray(0, endsMax));
      this.#values.add(value.subarray(Math.max(endsMax, length - endsMax)));
    }
  }

  #addCollection(parts: Parts): void {
    this.#walk = { ...parts, next: Number.NEGATIVE_INFINITY, count: 0, bytes: 0 };
    this.#addBeginning(this.#walk);
  }

  #excerptsOf(value: Collection): Excerpts {
    return value.excerpts?.(Math.max(promptElementsMax, summedElementsMax), this.#place);
  }

  #partsOf(value: Collection): Parts {
    const excerpts = this.#excerptsOf(value);
    if (excerpts !== undefined) return partsIn(excerpts);
    const { collections } = this.#keyspace;
    const mayWait = (value.data.large?.coldBytes ?? 0) > 0;
    const collection = mayWait ? collections.freeze(value) : value;
    const isFrozen = collection.data.entry < 0;
    return { collection, keep: () => (isFrozen ? collection : collections.freeze(collection)) };
  }

  #addBeginning(walk: Walk): void {
    const { collection } = walk;
    const isLarge = () => walk.count === promptElementsMax || walk.bytes >= bytesOfSlice;
    collection.walk(walk.next, (element) => {
      const added = this.#addElement(element);
      if (this.#isBounded) walk.bytes += added;
      walk.count += 1;
      walk.next = element.number + 1;
      return !isLarge();
    });
    this.#walk = undefined;
    this.#steps += walk.count + walk.bytes / 1024;
    if (isLarge() && this.#stored !== undefined) this.#kept.push(walk.keep());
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

/**
 * The first excerpt of a hash, set or sorted set also has all that `StoredValues` sums. That of a
 * stream would lack its consumer groups.
 */
function hasMembers({ data }: Collection): boolean {
  return data.large?.pageableBytes !== undefined;
}

function partsIn([beginning, chosen]: NonNullable<Excerpts>): Parts {
  assert(beginning !== undefined && chosen !== undefined, 'A collection has two excerpts');
  return { collection: beginning, keep: () => chosen };
}

function stepsOfString(length: number): number {
  return Math.min(length, 2 * endsMax) / 1024;
}

function findNamed({ databases }: Keyspace, named: readonly NamedKey[]): (QueuedKey | undefined)[] {
  return named.flatMap(({ db, name }) => {
    const keys = databases.all[db];
    if (keys === undefined) return [];
    const entry = keys.find(name);
    return [entry < 0 ? undefined : new QueuedKey(keys, keys.entries.id(entry), entry)];
  });
}

/** As many keys as fill a sample even if collections and cold keys have no length. */
function findRange({ databases }: Keyspace, number: number): QueuedKey[] {
  const total = databases.all.reduce((sum, { orders }) => sum + orders.count, 0);
  // It may begin before the first key, or that would hardly ever be among them.
  const place = ((number * goldenSection) % 1) * (total + stepsMax) - stepsMax;
  let rank = Math.max(0, Math.floor(place));
  let steps = 0;
  const found: QueuedKey[] = [];
  for (const keys of databases.all) {
    const { orders } = keys;
    for (const { id, entry } of rank < orders.count ? orders.refsById(orders.idAt(rank) - 1) : []) {
      if (steps >= stepsMax) return found;
      const key = new QueuedKey(keys, id, entry);
      found.push(key);
      steps += 1 + stepsOfString(key.stringLength);
    }
    rank = Math.max(0, rank - orders.count);
  }
  return found;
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
