// A temporary index of one slot's keys by position, so that a call of SCAN does not hash them all.
// With hash tags, or in a single-shard database, a slot may have millions.
//
// Writes do not maintain it. A new key has a higher id than all others, so `update` finds it.
// The ids of deleted keys stay, and are checked when they are read.
//
// `update` and `read` load cold keys, and can be called again after a `ColdMiss`.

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
/** So many keys are loaded at once. */
const loadedMax = 1024;
/** For each database. Abandoned scans leave their indexes behind. */
const cachedMax = 16;

/** By slot, with the least recently used first. */
const caches = new WeakMap<Keys, Map<number, SlotIndex>>();

export class SlotIndex {
  readonly keys: Keys;
  readonly slot: number;
  readonly #shift: number;
  /** Each bucket is a linked list of nodes, which have an id and the next node. 0 ends it. */
  readonly #heads: Uint32Array;
  #ids: Float64Array;
  #next: Uint32Array;
  #nodeCount = 0;
  /** All keys of the slot up to this id are in the buckets or in `#queued`. */
  #lastId = 0;
  #queued: number[] = [];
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
    this.#ids = new Float64Array(count + 1);
    this.#next = new Uint32Array(count + 1);
    // A walk of the slot cannot pause, so it is only for a small share of the keys.
    if (keys.orders.count <= count * visitsPerKeyMax) return;
    this.#queued = keys.idsInSlot(slot);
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
    for (let work = 0; work < sliceWork;) {
      if (this.#queued.length > 0) {
        work += this.#addQueued(sliceWork - work);
        continue;
      }
      const workBefore = work;
      for (const { id, slot } of this.keys.orders.refsById(this.#lastId)) {
        this.#lastId = id;
        if (slot === this.slot) this.#queued.push(id);
        work += visitWork;
        if (work >= sliceWork || this.#queued.length === loadedMax) break;
      }
      if (work > workBefore) continue;
      this.#isBuilt = true;
      return true;
    }
    return false;
  }

  /**
   * The keys from a position up to the `end` of its bucket, in order. `wanted`: the scan is going
   * to read so many keys, at least one.
   */
  read(
    from: number,
    wanted: number,
  ): { readonly found: readonly PlacedKey[]; readonly end: number } {
    const bucket = from >>> this.#shift;
    const end = (bucket + 1) << this.#shift;
    const ids = this.#idsOf(bucket);
    if (ids.some((id) => this.keys.orders.isCold(id))) {
      const last = Math.min(this.#heads.length, bucket + Math.ceil(wanted / bucketKeys));
      const later = Array.from({ length: last - bucket }, (_, at) => this.#idsOf(bucket + at));
      this.#load(later.flat());
    }
    const found = ids.flatMap((id) => this.#keyOf(id) ?? []).filter((key) => key.position >= from);
    return { found: found.sort((a, b) => a.position - b.position), end };
  }

  /** A scan has left the slot. */
  release(): void {
    caches.get(this.keys)?.delete(this.slot);
  }

  #idsOf(bucket: number): number[] {
    const ids: number[] = [];
    for (let node = this.#heads[bucket]!; node !== 0; node = this.#next[node]!) {
      ids.push(this.#ids[node]!);
    }
    return ids;
  }

  #load(ids: readonly number[]): void {
    const { orders, paging } = this.keys;
    if (paging.cold.count === 0) return;
    paging.load(
      ids.filter((id) => orders.isCold(id)),
      'scattered',
    );
  }

  #keyOf(id: number): PlacedKey | undefined {
    const { keys } = this;
    const entry = keys.orders.findId(id);
    if (entry < 0) return undefined;
    const name = keys.blocks.name(entry);
    return { entry, name, position: positionOf(name) };
  }

  /** These return the work. */
  #addQueued(workMax: number): number {
    const queued = this.#queued;
    const end = Math.max(0, queued.length - loadedMax);
    this.#load(queued.slice(end));
    let work = 0;
    while (queued.length > end && work < workMax) work += this.#add(queued.pop()!);
    return work;
  }

  #add(id: number): number {
    const key = this.#keyOf(id);
    if (key === undefined) return visitWork;
    const node = ++this.#nodeCount;
    if (node === this.#ids.length) {
      const [ids, next] = [this.#ids, this.#next];
      this.#ids = new Float64Array(Math.ceil(1.25 * node));
      this.#next = new Uint32Array(this.#ids.length);
      this.#ids.set(ids);
      this.#next.set(next);
    }
    const bucket = key.position >>> this.#shift;
    this.#ids[node] = id;
    this.#next[node] = this.#heads[bucket]!;
    this.#heads[bucket] = node;
    return hashWork + key.name.length;
  }
}

function highestId({ orders }: Keys): number {
  return orders.idAt(orders.count - 1);
}
