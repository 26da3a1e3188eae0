// Deletes keys that now belong to another group, some with each entry.
//
// They are found by walking through all keys by id, because that order is the same on every
// replica.

import { slotsIn } from '../../base/slot-ranges.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import type { Keys } from '../../memory/keys.js';

/** All of these are part of the meaning of an entry, and so no options. */
const visitedMax = 20_000;
const removedMax = 200;
const removedBytesMax = 4 * 1024 * 1024;

/** The keys that the next `purgeSlots` deletes at most, with their databases. It reads nothing. */
export function* nextPurged({ slotMoves, databases }: Keyspace): Iterable<[Keys, id: number]> {
  const { purge } = slotMoves;
  if (purge === undefined) return;
  const isPurged = slotsIn(purge.slots);
  let [visited, removed] = [0, 0];
  for (const [at, keys] of databases.all.slice(purge.db).entries()) {
    for (const { id, slot } of keys.orders.refsById(at === 0 ? purge.afterId : 0)) {
      if (visited++ === visitedMax || removed === removedMax) return;
      if (isPurged[slot] === 0) continue;
      removed++;
      yield [keys, id];
    }
  }
}

/** Returns how many keys it deleted. */
export function purgeSlots(keyspace: Keyspace): number {
  const { slotMoves } = keyspace;
  const databases = keyspace.databases.all;
  const { purge } = slotMoves;
  if (purge === undefined) return 0;
  const isPurged = slotsIn(purge.slots);
  let { afterId } = purge;
  let visited = 0;
  let removed = 0;
  let bytes = 0;
  for (let db = purge.db; db < databases.length; db++) {
    const keys = databases[db] as Keys;
    const found: number[] = [];
    let isWhole = true;
    for (const key of keys.orders.refsById(afterId)) {
      isWhole = visited < visitedMax && removed < removedMax && bytes < removedBytesMax;
      if (!isWhole) break;
      visited++;
      afterId = key.id;
      if (isPurged[key.slot] === 0) continue;
      const entry = keys.orders.entryOf(key);
      removed++;
      bytes += keys.stringLength(entry);
      found.push(entry);
    }
    for (const entry of found) keys.remove(entry);
    if (!isWhole) {
      slotMoves.goOnPurging(db, afterId);
      return removed;
    }
    afterId = 0;
  }
  slotMoves.endPurge();
  return removed;
}
