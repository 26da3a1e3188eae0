// Puts keys that another group has sent into the keyspace. They stay hidden until the group owns
// their slots.
//
// The last piece about a key replaces what was there, and more elements follow those of the piece
// before them. So it depends on the bytes and the state alone that all replicas come to the same.

import assert from 'node:assert/strict';
import type { Buffer } from 'node:buffer';
import type { Element } from '../../base/element.js';
import { slotOf } from '../../base/slot.js';
import { type SlotRange, slotsIn } from '../../base/slot-ranges.js';
import { formOf, stringType } from '../../base/type-codes.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import type { Keys } from '../../memory/keys.js';
import { collectionDefinitionOf } from '../../types/registry.js';
import { type KeyPiece, unpackPieces } from './moved-keys.js';

/**
 * Only keys of `slots` may be among them. Returns false if the move has to begin again, because a
 * collection has expired here, or was emptied, before all of its pieces came.
 */
export function putArrivedKeys(
  keyspace: Keyspace,
  slots: readonly SlotRange[],
  packed: Buffer,
): boolean {
  const isMoving = slotsIn(slots);
  for (const piece of unpackPieces(packed)) {
    const { db, name } = piece.head;
    assert(isMoving[slotOf(db, name)] === 1, 'A key has come that is of another slot');
    const keys = keyspace.databases.all[db] as Keys;
    if (piece.kind === 'patch' && keys.find(name) < 0) return false;
    put(keyspace, keys, piece);
  }
  return true;
}

export function putPieces(keyspace: Keyspace, pieces: readonly KeyPiece[]): void {
  for (const piece of pieces) put(keyspace, keyspace.databases.all[piece.head.db] as Keys, piece);
}

function put(keyspace: Keyspace, keys: Keys, piece: KeyPiece): void {
  const { name } = piece.head;
  const entry = keys.find(name);
  if (piece.kind === 'moreElements' || piece.kind === 'patch')
    return addElements(keyspace, keys, entry, piece);
  if (piece.kind === 'moreBytes') return addBytes(keys, entry, piece);
  if (entry >= 0) keys.remove(entry);
  if (piece.kind === 'removed') return;
  if (piece.kind === 'elements') return addElements(keyspace, keys, -1, piece);
  const { type, expiry, version } = piece.head;
  keys.insert(name, piece.value, type, expiry, version, keyspace.numbers.draw());
}

function addBytes(
  keys: Keys,
  entry: number,
  { head, value, length }: Extract<KeyPiece, { readonly kind: 'moreBytes' }>,
): void {
  const isString = entry >= 0 && keys.type(entry) === stringType;
  assert(isString, 'More bytes have come of a key that is no string');
  keys.patchValue(entry, keys.stringLength(entry), value, head.version, length);
}

/** Adds elements to a key that exists, or to a new one when `entry` is -1. */
function addElements(
  keyspace: Keyspace,
  keys: Keys,
  entry: number,
  piece: Extract<KeyPiece, { readonly elements: readonly Element[] }>,
): void {
  const { head, elements } = piece;
  const { collections } = keyspace;
  const { name, type, expiry, version } = head;
  const { type: ofValue } = collectionDefinitionOf(type);
  if (entry >= 0) keyspace.tellEdit(keys, entry);
  const collection =
    entry < 0 ? collections.create(ofValue, name) : collections.open(keys, entry, ofValue, name);
  assert(collection !== null, 'More elements have come of a key of another type');
  collection.data.form = formOf(type);
  if (piece.kind === 'patch') collection.patch!(piece.removed, elements);
  else {
    // Behind the others, in memory and for live.db.
    for (const element of elements) {
      collection.load(element);
      collection.data.put(element);
    }
  }
  collections.save(keys, collection);
  // Elements that are due do not count, and there may be no others.
  const saved = keys.find(name);
  if (saved >= 0) keys.setExpiry(saved, expiry, version);
  else
    keyspace.propagation?.onExpired(
      keys,
      name,
      elements.map((each) => each.name),
    );
}
