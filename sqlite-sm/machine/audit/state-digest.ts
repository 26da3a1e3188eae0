// A hash of the whole state, to compare replicas.
//
// Everything that is state is included, in an order that the state itself determines: the keys by
// id, the spaces of the databases, slots, their moves, proxies, scripts and libraries, then the
// counters that later entries continue. Positions in memory, what live.db has, and the applied
// index are not included, because replicas may differ in them.
//
// Release 0.1.0 computes the same hash, from rows of SQLite: integers as text, NULL as `null`.

import { Buffer } from 'node:buffer';
import { createHash, type Hash } from 'node:crypto';
import { stringType } from '../../base/type-codes.js';
import type { Collection } from '../../keyspace/containers/collection-type.js';
import { stateOf } from '../../keyspace/group-state/feed-catalog.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import type { Keys } from '../../memory/keys.js';
import { firstSpaceOf } from '../../storage/schema.js';

type Column = number | bigint | Uint8Array | null;

export function stateDigest(keyspace: Keyspace, stamp: number): string {
  const hash = createHash('sha256');
  for (const [keys, entry] of keysById(keyspace.databases.all)) {
    const isString = keys.type(entry) === stringType;
    addRow(hash, [
      keys.entries.id(entry),
      keys.space,
      keys.slot(entry),
      keys.type(entry),
      keys.expiry(entry),
      keys.entries.version(entry),
      keys.blocks.name(entry),
      isString ? keys.blocks.peekValue(entry) : keys.collection(entry),
    ]);
    if (!isString) addElements(hash, keyspace.collections.at(keys, entry));
  }
  for (const [db, { space }] of keyspace.databases.all.entries()) {
    if (space !== firstSpaceOf(db)) addRow(hash, [db, space]);
  }
  for (const range of keyspace.ownedSlots.ranges) addRow(hash, range);
  const { text: slotMoves } = keyspace.slotMoves;
  if (slotMoves !== '') addRow(hash, [Buffer.from(slotMoves)]);
  const { text: importMode } = keyspace.importMode;
  if (importMode !== '') addRow(hash, [Buffer.from(importMode)]);
  const { text: workBudget } = keyspace.workBudget;
  if (workBudget !== '') addRow(hash, [Buffer.from(workBudget)]);
  const { text: indexes } = keyspace.indexes;
  if (indexes !== '') addRow(hash, [Buffer.from(indexes)]);
  for (const feed of keyspace.feeds.all) {
    const { outbox } = feed;
    addRow(hash, [Buffer.from(stateOf(feed)), outbox.first]);
    for (let at = outbox.first; at <= outbox.last; at++) hash.update(outbox.at(at)!, 'latin1');
  }
  const { bytes: twoPhase } = keyspace.twoPhase;
  if (twoPhase.length > 0) addRow(hash, [twoPhase]);
  for (const { index, position } of keyspace.leftOut.passed) addRow(hash, [index, position]);
  for (const row of keyspace.sessions.rows) {
    const { session, incarnation, server, lastTaken, confirmed, replies } = row;
    addRow(hash, [session, incarnation, server, lastTaken, confirmed, replies]);
  }
  for (const { number, sha1, isLoaded } of keyspace.scripts.rows) {
    addRow(hash, [number, Buffer.from(sha1), Number(isLoaded)]);
  }
  for (const { name, source } of keyspace.libraries.libraries.values()) {
    addRow(hash, [Buffer.from(name), Buffer.from(source, 'latin1')]);
  }
  const { numbers, applyVersion } = keyspace;
  hash.update(`stamp ${stamp} counter ${numbers.last} apply version ${applyVersion}`);
  return hash.digest('hex');
}

/** In their order. Their numbers may differ where the last one was deleted before a restart. */
function addElements(hash: Hash, collection: Collection): void {
  collection.walk(Number.NEGATIVE_INFINITY, ({ name, value, detail }) => {
    addRow(hash, [name, value ?? null, detail ?? null]);
    return true;
  });
}

/** The keys of all databases, by rising id. */
function* keysById(databases: readonly Keys[]): IterableIterator<readonly [Keys, number]> {
  const walks = databases.map((keys) => ({ keys, entries: keys.orders.byId() }));
  const heads = walks.flatMap(({ keys, entries }) => {
    const { value, done } = entries.next();
    return done === true ? [] : [{ keys, entries: entries, entry: value }];
  });
  for (;;) {
    let first = heads[0];
    if (first === undefined) return;
    for (const head of heads) {
      if (head.keys.entries.id(head.entry) < first.keys.entries.id(first.entry)) first = head;
    }
    yield [first.keys, first.entry];
    const { value, done } = first.entries.next();
    if (done === true) heads.splice(heads.indexOf(first), 1);
    else first.entry = value;
  }
}

function addRow(hash: Hash, columns: readonly Column[]): void {
  const lengthPrefix = Buffer.alloc(4);
  for (const column of columns) {
    const bytes = column instanceof Uint8Array ? column : Buffer.from(String(column), 'latin1');
    // Each column is preceded by its length, so that moving bytes between neighbouring columns
    // changes the hash.
    lengthPrefix.writeUInt32LE(bytes.length);
    hash.update(lengthPrefix).update(bytes);
  }
}
