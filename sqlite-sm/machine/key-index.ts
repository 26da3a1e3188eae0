// Counts and sizes of the applied keys, for statistics, admission and slot moves. Unlike reads,
// these may see a part of an entry, and do not count as a use of a key.

import type { Buffer } from 'node:buffer';
import { slotCount } from '../base/slot.js';
import type { SlotRange } from '../base/slot-ranges.js';
import type { Work } from '../base/work.js';
import type { Collection } from '../keyspace/containers/collection-type.js';
import type { KeyContents } from '../keyspace/databases.js';
import type { Keyspace } from '../keyspace/keyspace.js';
import { type Stream, streamType } from '../types/stream/stream.js';
import type { LiveState } from './live-state.js';

/** About a millisecond of work. */
const keysPerStep = 8192;

export class KeyIndex {
  readonly #state: LiveState;

  constructor(state: LiveState) {
    this.#state = state;
  }

  /** Keys of a database, including expired ones that are not deleted yet. */
  keyCount(db: number): number {
    return this.#state.keyspace.databases.count(db);
  }

  /** Keys of a database that have an expiry. */
  expiresCount(db: number): number {
    return this.#state.keyspace.databases.volatileCount(db);
  }

  /** Hashes of a database that have a field with an expiry. */
  volatileHashCount(db: number): number {
    return this.#state.keyspace.databases.volatileHashCount(db);
  }

  /** How long the keys with an expiry have left on average, in milliseconds: an estimate. */
  averageTtlMs(db: number, nowMs: number): number {
    return Math.max(0, Math.round(this.#state.keyspace.databases.averageExpiryMs(db) - nowMs));
  }

  keysInSlot(db: number, slot: number): number {
    return this.#state.keyspace.databases.countInSlot(db, slot);
  }

  /** Counts all databases, and keys that are not served here as well. */
  get totalKeyCount(): number {
    return this.#state.keyspace.databases.all.reduce((sum, keys) => sum + keys.orders.count, 0);
  }

  /** The keys of all databases, also when the slot is not served here. */
  countInSlot(slot: number): number {
    let count = 0;
    for (const keys of this.#state.keyspace.databases.all) count += keys.countInSlot(slot);
    return count;
  }

  /** @internal As `countInSlot`, for all slots. */
  countBySlot(): Float64Array {
    const counts = new Float64Array(slotCount);
    for (const keys of this.#state.keyspace.databases.all) {
      if (keys.orders.count === 0) continue;
      for (let slot = 0; slot < slotCount; slot++) counts[slot]! += keys.countInSlot(slot);
    }
    return counts;
  }

  /**
   * @internal Adds the memory that the keys of each slot would take if nothing were cold. It reads
   * nothing from disk, and takes all cold keys to be of one size. Entries may be applied between
   * its steps; keys that they add are left out.
   */
  *addBytesBySlot(bytes: Float64Array): Work {
    const lastId = this.#state.keyspace.numbers.last;
    for (const db of this.#state.keyspace.databases.all.keys()) {
      for (let id = 0; ; yield) {
        const keys = this.#state.keyspace.databases.all[db]!;
        let left = keysPerStep;
        keys.orders.walkInMemory(id, (entry) => {
          id = keys.entries.id(entry);
          if (id > lastId) return false;
          bytes[keys.slot(entry)]! += keys.bytesOf(entry);
          return --left > 0;
        });
        if (left > 0) break;
      }
      const { cold, dataBytes } = this.#state.keyspace.databases.all[db]!.paging;
      for (let slot = 0; cold.count > 0 && slot < slotCount; slot++) {
        bytes[slot]! += Math.round((dataBytes * cold.countInSlot(slot)) / cold.count);
      }
    }
  }

  /** The memory of the keys of some slots, if all keys of the group are of about the same size. */
  estimateBytes(slots: readonly SlotRange[]): number {
    let inSlots = 0;
    for (const keys of this.#state.keyspace.databases.all) {
      if (keys.orders.count === 0) continue;
      for (const [first, last] of slots) {
        for (let slot = first; slot <= last; slot += 1) inSlots += keys.countInSlot(slot);
      }
    }
    const { dataBytes } = this.#state.valueMemory;
    return inSlots === 0 ? 0 : Math.round((dataBytes * inSlots) / this.totalKeyCount);
  }

  /** Up to `limit` names of keys in a slot, including expired ones that are not deleted yet. */
  namesInSlot(db: number, slot: number, limit: number): Buffer[] {
    if (this.#state.isIncomplete) return [];
    return this.#state.keyspace.databases.readNamesInSlot(db, slot, limit);
  }

  /** The type and size of a key's value, as applied. */
  contentsOf(db: number, name: Buffer): KeyContents | undefined {
    return this.#look(({ databases }) => databases.contentsIn(db, name));
  }

  /** The oldest delivery time that XREADGROUP CLAIM would find in a consumer group. */
  firstClaimMs(db: number, name: Buffer, groupName: Buffer): number | undefined {
    if (this.contentsOf(db, name)?.type !== streamType.name) return undefined;
    const { databases, collections } = this.#state.keyspace;
    const keys = databases.all[db]!;
    const stream: Collection = collections.at(keys, keys.find(name));
    const { groups } = stream as Stream;
    const group = groups.find(groupName);
    return group && groups.firstClaimMs(group);
  }

  /** @internal At least `stringLength`, which may have to read the disk. */
  stringLengthBound(db: number, name: Buffer): number {
    return this.#state.isIncomplete ? 0 : this.#state.keyspace.databases.lengthBoundIn(db, name);
  }

  /** The length of a string as applied; 0 when there is no such key. */
  stringLength(db: number, name: Buffer): number {
    return this.#look(({ databases }) => databases.lengthIn(db, name)) ?? 0;
  }

  /** Undefined while the keys are incomplete, and if a damaged one has just stopped the replica. */
  #look<Result>(look: (keyspace: Keyspace) => Result): Result | undefined {
    if (this.#state.isIncomplete) return undefined;
    try {
      return look(this.#state.keyspace);
    } catch (error) {
      if (this.#state.hasFailed && this.#state.cold.canFetch) return undefined;
      throw error;
    }
  }
}
