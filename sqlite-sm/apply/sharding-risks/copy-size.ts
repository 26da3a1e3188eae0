// Estimates what `ContentPacker` would count for some keys, in constant time for each and without
// reading live.db.

import { idOfKey, type NamedKey } from '../../base/named-key.js';
import { slotOf } from '../../base/slot.js';
import { isLongCode, stringType } from '../../base/type-codes.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import { contentBytesMax, headBytes } from '../../sharding/two-phase-commit/contents.js';

/** The shortest list element takes two bytes of memory, and counts about fifty. */
const bytesPerMemoryByteMax = 32;

/** Whether the slots can be assigned so that one group would have too much to copy. */
export function exceedsCopyLimit(keyspace: Keyspace, named: readonly NamedKey[]): boolean {
  let memoryBytes = 0;
  for (const { db, name } of named) {
    const keys = keyspace.databases.all[db]!;
    const entry = keys.find(name);
    memoryBytes += entry < 0 ? name.length : keys.bytesOf(entry);
  }
  if (memoryBytes * bytesPerMemoryByteMax <= contentBytesMax) return false;
  const bySlot = new Map<number, number>();
  for (const key of new Map(named.map((each) => [idOfKey(each), each])).values()) {
    const slot = slotOf(key.db, key.name);
    const bytes = headBytes + key.name.length + valueBytes(keyspace, key);
    bySlot.set(slot, (bySlot.get(slot) ?? 0) + bytes);
  }
  const sizes = [...bySlot.values()];
  // Nothing is copied unless one slot is in another group. It may be that of a watched key.
  const elsewhere = sizes.length > 1 ? sizes.reduce((least, size) => Math.min(least, size)) : 0;
  return sizes.reduce((sum, size) => sum + size) - elsewhere > contentBytesMax;
}

function valueBytes({ databases, collections, budget }: Keyspace, { db, name }: NamedKey): number {
  const keys = databases.all[db]!;
  const entry = keys.find(name);
  if (entry < 0) return 0;
  const type = keys.type(entry);
  if (type === stringType) return headBytes + keys.stringLength(entry);
  const memoryBytes = keys.bytesOf(entry);
  if (isLongCode(type) || keys.blocks.isCold(entry)) return memoryBytes;
  // Looking at elements would copy or format them, for which the command has not paid.
  let count = 0;
  budget.free(() => {
    count = collections.at(keys, entry).count;
  });
  return Math.max(memoryBytes, count * headBytes);
}
