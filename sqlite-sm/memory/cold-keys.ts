// What memory knows of the keys whose names are only in live.db.
//
//   by name     slot and fingerprint, id      which rows may have a name
//   by id       id, slot, checksum, access    for walks, counts and eviction, and to notice damage
//   by expiry   time, id                      only of keys that expire
//
// The fingerprint is the name's seeded hash (name-hash.ts). It never decides a result: a name
// without a match does not exist, and the rows of matches are read and compared (key-paging.ts).

import { slotCount } from '../base/slot.js';
import { Slabs } from './slabs.js';
import { type Row, SortedRows } from './sorted-rows.js';

/** About the memory of a cold key without an expiry. */
export const coldKeyBytes = 18;

/** The part of a key that stays in memory. */
export interface ColdKey {
  readonly id: number;
  readonly slot: number;
  /** Of its row and elements, in 24 bits. */
  readonly checksum: number;
  /** The memory that a collection has taken; 0 for a string, whose row says it. */
  readonly collectionBytes: number;
  /** As in its head (entries.ts). */
  readonly access: number;
  /** Two bits of its head that live.db does not have. */
  readonly marks: number;
}

const accessColumn = 3;
const hashCount = 2 ** 32;
const checksumCount = 2 ** 24;
const slabsOptions = { firstSlabBytes: 1024, firstSlabBlocks: 4, growth: 4, keepsLast: true };

export class ColdKeys {
  /** Each has slabs of its own, because their blocks grow and shrink at different times. */
  readonly #slabs = [0, 1, 2].map(() => new Slabs(slabsOptions));
  readonly #byName = new SortedRows(this.#slabs[0]!, 2);
  readonly #byId = new SortedRows(this.#slabs[1]!, 4);
  /** Rows of the time and the id. Others only read it. */
  readonly byExpiry = new SortedRows(this.#slabs[2]!, 2);
  #slotCounts: Uint32Array | undefined;
  readonly #droppedBits: number;
  count = 0;
  collectionCount = 0;

  constructor(fingerprintBits: number) {
    this.#droppedBits = 32 - fingerprintBits;
  }

  get usedBytes(): number {
    return this.count === 0 ? 0 : this.#slabs.reduce((sum, slabs) => sum + slabs.usedBytes, 0);
  }

  /** `expiryMs`: 0 if the key does not expire. */
  add(key: ColdKey, hash: number, expiryMs: number): void {
    const { id, slot, checksum, collectionBytes, access, marks } = key;
    this.#byName.add(this.#placeOf(slot, hash), id);
    this.#byId.add(
      id,
      marks * slotCount + slot,
      collectionBytes * checksumCount + checksum,
      access,
    );
    if (expiryMs !== 0) this.byExpiry.add(expiryMs, id);
    this.#slotCounts ??= new Uint32Array(slotCount);
    this.#slotCounts[slot]! += 1;
    this.count += 1;
    if (collectionBytes > 0) this.collectionCount += 1;
  }

  /** With the arguments of `add`. */
  remove({ id, slot, collectionBytes, marks }: ColdKey, hash: number, expiryMs: number): void {
    this.#byName.remove(this.#placeOf(slot, hash), id);
    this.#byId.remove(id, marks * slotCount + slot);
    if (expiryMs !== 0) this.byExpiry.remove(expiryMs, id);
    this.#slotCounts![slot]! -= 1;
    this.count -= 1;
    if (collectionBytes > 0) this.collectionCount -= 1;
  }

  setAllAccesses(access: number): void {
    this.#byId.fill(accessColumn, access);
  }

  /** The ids of the keys that may have a name with this hash. */
  matches(slot: number, hash: number): number[] {
    const place = this.#placeOf(slot, hash);
    return this.#idsBetween(place, place + 1, Number.POSITIVE_INFINITY);
  }

  idsInSlot(slot: number, limit: number): number[] {
    return this.#idsBetween(slot * hashCount, (slot + 1) * hashCount, limit);
  }

  countInSlot(slot: number): number {
    return this.#slotCounts?.[slot] ?? 0;
  }

  find(id: number): ColdKey | undefined {
    const row = this.#byId.find(id);
    return row && keyOf(row);
  }

  /** The key with this number, from 0, in the order of ids. */
  at(rank: number): ColdKey {
    return keyOf(this.#byId.at(rank));
  }

  /** Up to `limit` keys with the next higher ids. */
  after(afterId: number, limit: number): ColdKey[] {
    const found: ColdKey[] = [];
    this.#byId.walk(afterId, Number.POSITIVE_INFINITY, (row) => found.push(keyOf(row)) < limit);
    return found;
  }

  #placeOf(slot: number, hash: number): number {
    return slot * hashCount + (hash >>> this.#droppedBits);
  }

  #idsBetween(from: number, to: number, limit: number): number[] {
    const ids: number[] = [];
    this.#byName.walk(from, 0, (row) => row[0]! < to && ids.push(row[1]!) < limit);
    return ids;
  }
}

function keyOf(row: Row): ColdKey {
  return {
    id: row[0]!,
    slot: row[1]! % slotCount,
    checksum: row[2]! % checksumCount,
    collectionBytes: Math.floor(row[2]! / checksumCount),
    access: row[accessColumn]!,
    marks: Math.floor(row[1]! / slotCount),
  };
}
