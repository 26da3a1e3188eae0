// A temporary index of one slot's keys by position, so that a call of SCAN does not hash them all.
// With hash tags, or in a single-shard database, a slot may have millions.
//
// Writes do not maintain it. A new key has a higher id than all others, so `update` finds it.
// Entries of deleted keys stay, and are checked when they are read.

import type { Buffer } from 'node:buffer';
import type { Keys } from '../../memory/keys.js';
import { positionBits, positionOf } from './slot-cursor.js';

export interface PlacedKey {
  readonly entry: number;
  readonly name: Buffer;
  readonly position: number;
}

const bucketKeys = 16;
/** Work is counted in hashed bytes. A slice takes a few milliseconds. */
const sliceWork = 512 * 1024;
const visitWork = 16;
const hashWork = 128;
/** A walk by id also visits other slots. It may visit this many keys per key of the slot. */
const visitsPerKeyMax = 16;
/** For each database. Abandoned scans leave their indexes behind. */
const cachedMax = 16;

/** By slot, with the least recently used first. */
const caches = new WeakMap<Keys, Map<number, SlotIndex>>();

export class SlotIndex {
  readonly keys: Keys;
  readonly slot: number;
  readonly #shift: number;
  /** Each bucket is a linked list in `#nodes`, of pairs of entry and next node. 0 ends it. */
  readonly #heads: Uint32Array;
  #nodes: Uint32Array;
  #nodeCount = 0;
  /** All keys of the slot up to this id are in the buckets or in `#queued`. */
  #lastId = 0;
  readonly #queued: number[] = [];
  #isBuilt = false;

  /** The slot must have keys. */
  static of(keys: Keys, slot: number): SlotIndex {
    const cache = caches.get(keys) ?? new Map<number, SlotIndex>();
    const known = cache.get(slot);
    const index = known === undefined || known.#isStale ? new SlotIndex(keys, slot) : known;
    cache.delete(slot);
    if (cache.size === cachedMax) cache.delete(cache.keys().next().value!);
    caches.set(keys, cache.set(slot, index));
    return index;
  }

  private constructor(keys: Keys, slot: number) {
    this.keys = keys;
    this.slot = slot;
    const count = keys.countInSlot(slot);
    const bits = Math.min(positionBits, Math.max(0, Math.ceil(Math.log2(count / bucketKeys))));
    this.#shift = positionBits - bits;
    this.#heads = new Uint32Array(2 ** bits);
    this.#nodes = new Uint32Array(2 * (count + 1));
    // A walk of the slot cannot pause, so it is only for a small share of the keys.
    if (keys.orders.count <= count * visitsPerKeyMax) return;
    keys.walkSlot(slot, (entry) => this.#queued.push(entry) > 0);
    this.#lastId = highestId(keys);
  }

  /** A new index is cheaper than this one. */
  get #isStale(): boolean {
    if (!this.#isBuilt) return false;
    const count = this.keys.countInSlot(this.slot);
    const capacity = this.#heads.length * bucketKeys;
    if (Math.max(count, this.#nodeCount) > 4 * capacity || 16 * count < capacity) return true;
    return highestId(this.keys) - this.#lastId > count * visitsPerKeyMax;
  }

  /** Does one slice of work. Returns true when the index has all present keys. */
  update(): boolean {
    let work = 0;
    while (this.#queued.length > 0) {
      work += this.#add(this.#queued.pop()!);
      if (work >= sliceWork) return false;
    }
    this.keys.orders.walkById(this.#lastId, (entry) => {
      this.#lastId = this.keys.entries.id(entry);
      work += this.#add(entry);
      return work < sliceWork;
    });
    this.#isBuilt ||= work < sliceWork;
    return work < sliceWork;
  }

  /** The keys from a position up to the `end` of its bucket, in order. */
  read(from: number): { readonly found: readonly PlacedKey[]; readonly end: number } {
    const bucket = from >>> this.#shift;
    const end = (bucket + 1) << this.#shift;
    // An entry that was reused for another key may be listed twice, or in a wrong bucket.
    const found = new Map<number, PlacedKey>();
    for (let node = this.#heads[bucket]!; node !== 0; node = this.#nodes[2 * node + 1]!) {
      const key = this.#keyAt(this.#nodes[2 * node]!);
      if (key !== undefined && key.position >= from && key.position < end)
        found.set(key.entry, key);
    }
    return { found: [...found.values()].sort((a, b) => a.position - b.position), end };
  }

  /** A scan has left the slot. */
  release(): void {
    caches.get(this.keys)?.delete(this.slot);
  }

  #keyAt(entry: number): PlacedKey | undefined {
    const { keys } = this;
    if (keys.type(entry) === 0 || keys.slot(entry) !== this.slot) return undefined;
    const name = keys.blocks.name(entry);
    return { entry, name, position: positionOf(name) };
  }

  /** Returns the work. */
  #add(entry: number): number {
    const key = this.#keyAt(entry);
    if (key === undefined) return visitWork;
    const node = ++this.#nodeCount;
    if (2 * node === this.#nodes.length) {
      const grown = new Uint32Array(2 * Math.ceil(1.25 * node));
      grown.set(this.#nodes);
      this.#nodes = grown;
    }
    const bucket = key.position >>> this.#shift;
    this.#nodes[2 * node] = entry;
    this.#nodes[2 * node + 1] = this.#heads[bucket]!;
    this.#heads[bucket] = node;
    return hashWork + key.name.length;
  }
}

function highestId({ entries, orders }: Keys): number {
  return entries.id(orders.at(orders.count - 1));
}
