// Deletes keys and elements that are due, though no command has asked for them.

import { Buffer } from 'node:buffer';
import { numberBytes } from '../base/element.js';
import { countSlots } from '../base/slot-ranges.js';
import { stringType } from '../base/type-codes.js';
import type { KeyRef } from '../memory/key-orders.js';
import type { Keys } from '../memory/keys.js';
import { isColdAndLarge } from './containers/cold-collections.js';
import { elementExpiryOf } from './element-expiry.js';
import type { Keyspace } from './keyspace.js';

/** When one `removeDue` has deleted values of this size, it leaves the rest to the next. */
const dueBytesMax = 4 * 1024 * 1024;
/** The search stops after this many due keys of locked slots. Later keys wait for the unlock. */
const lockedKeysMax = 10_000;
/** The same for moving keys with due elements, which are passed again for each key behind them. */
const movingKeysMax = 500;

/** Whether the leader should log a `removeDue`, which would delete something at this stamp. */
export function hasDue(keyspace: Keyspace, stampMs: number): boolean {
  if (keyspace.importMode.isOn || areAllSlotsLocked(keyspace)) return false;
  return keyspace.databases.all.some((keys) => {
    if (dueKeys(keyspace, keys, stampMs, 1).length > 0) return true;
    return firstWithElementsDue(keyspace, keys, stampMs) !== undefined;
  });
}

/** A command such as FT.CREATE locks all slots. A search would then pass thousands of keys. */
function areAllSlotsLocked({ twoPhase, ownedSlots }: Keyspace): boolean {
  const lockedCount = twoPhase.locks.reduce((sum, { slots }) => sum + slots.length, 0);
  return lockedCount > 0 && lockedCount >= countSlots(ownedSlots.ranges);
}

/**
 * Keys of locked slots stay: a two-phase commit has read them at an earlier time. With change
 * feeds, so do keys between two groups, because only the owner of a slot reports its changes.
 */
function isDeferred({ twoPhase, slotMoves, feeds }: Keyspace, slot: number): boolean {
  if (!slotMoves.isHidden(slot)) return twoPhase.isHeld(slot);
  const incoming = slotMoves.incoming.filter(({ isDone, defersExpiry }) => defersExpiry && !isDone);
  return [...incoming, ...(feeds.all.length > 0 ? slotMoves.outgoing : [])].some(({ slots }) =>
    slots.some(([first, last]) => slot >= first && slot <= last),
  );
}

/** Up to `limit`, in the order in which `removeDue` deletes them. It reads nothing. */
export function dueKeys(keyspace: Keyspace, keys: Keys, stampMs: number, limit: number): KeyRef[] {
  const due: KeyRef[] = [];
  if (keys.orders.firstExpiryMs > stampMs) return due;
  let lockedCount = 0;
  for (const key of keys.orders.refsByExpiry()) {
    if (key.expiresMs > stampMs) break;
    const isEnough = isDeferred(keyspace, key.slot)
      ? ++lockedCount >= lockedKeysMax
      : due.push(key) >= limit;
    if (isEnough) break;
  }
  return due;
}

export function firstWithElementsDue(
  keyspace: Keyspace,
  keys: Keys,
  stampMs: number,
): number | undefined {
  if (keys.orders.firstWithElementsDue === undefined) return undefined;
  let found: number | undefined;
  let movingCount = 0;
  keys.orders.walkElementsDue(stampMs, (entry) => {
    const slot = keys.slot(entry);
    if (!isDeferred(keyspace, slot)) found = entry;
    // A lock ends soon, but a move may take long.
    return found === undefined && !keyspace.twoPhase.isHeld(slot) && ++movingCount < movingKeysMax;
  });
  return found;
}

/**
 * Deletes up to `limit` keys and elements that are due at the stamp, in an order that the state
 * determines. Returns their number.
 */
export function removeDue(keyspace: Keyspace, limit: number): number {
  if (keyspace.importMode.isOn) return 0;
  let count = removeDueKeys(keyspace, limit);
  for (const keys of keyspace.databases.all) {
    for (;;) {
      const entry = firstWithElementsDue(keyspace, keys, keyspace.stampMs);
      if (entry === undefined) break;
      if (count === limit) return count;
      count += removeDueElements(keyspace, keys, entry, limit - count);
    }
  }
  return count;
}

function removeDueKeys(keyspace: Keyspace, limit: number): number {
  let count = 0;
  let bytes = 0;
  for (const keys of keyspace.databases.all) {
    for (const key of dueKeys(keyspace, keys, keyspace.stampMs, limit - count)) {
      if (bytes >= dueBytesMax) return count;
      const entry = keys.orders.entryOf(key);
      // Groups with replicas of older releases go on as these do.
      const isOld = !keyspace.features.expiryCountsOnlyStrings;
      bytes += isOld ? lengthInMemory(keys, entry) : keys.stringLength(entry);
      keyspace.expireEntry(keys, entry);
      count++;
    }
    if (count === limit) break;
  }
  return count;
}

function lengthInMemory(keys: Keys, entry: number): number {
  const isLarge = keys.type(entry) !== stringType && isColdAndLarge(keys, entry);
  return isLarge ? numberBytes : keys.entries.valueLength(entry);
}

/**
 * Returns the number of removed elements. When all elements are due, the whole key is removed, and
 * counts as one.
 */
export function removeDueElements(
  keyspace: Keyspace,
  keys: Keys,
  entry: number,
  limit: number,
): number {
  const endMs = keyspace.endMs(keys, entry);
  if (endMs !== null && endMs <= keyspace.stampMs) {
    keyspace.expireEntry(keys, entry);
    return 1;
  }
  keyspace.collections.use(keys, entry);
  keyspace.tellEdit(keys, entry);
  const collection = keyspace.collections.at(keys, entry);
  const names = collection.expiring?.removeDue(limit) ?? [];
  keyspace.counts.expiredElements += names.length;
  const name = Buffer.from(keys.blocks.name(entry));
  const { event } = elementExpiryOf(keys.type(entry));
  keyspace.propagation?.onExpiredFields(keys, name, names);
  keyspace.collections.save(keys, collection);
  if (names.length > 0) keyspace.addEventIn(keys, name, event);
  return names.length;
}
