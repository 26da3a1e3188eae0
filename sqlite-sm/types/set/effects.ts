// How writes to sets reach a Redis replica. It gets no expiry times of members, only an SREM when
// a member has expired.

import type { NamedKey } from '../../base/named-key.js';
import {
  type Applied,
  collectionOf,
  type EffectWriter,
  elementsOf,
  restore,
  rewrite,
  unchanged,
  type Word,
  withNotes,
} from '../shared/effects.js';
import { dumpSet } from './rdb.js';
import type { MemberNote, PlainSet } from './set.js';

const memberTimes = 'expiry times of set members';

export const setEffectRules = {
  spop: rewrite(({ reply }, key) => ['SREM', key, ...elementsOf(reply)]),
  'smove srem': withNotes(putRemoval),
  'saddex sexpire sexpireat spersist spexpire spexpireat': withNotes(putMembers),
};

export function replicateSet(log: EffectWriter, key: NamedKey, set: PlainSet): void {
  if (set.expiring?.firstDueMs !== undefined) log.lose(memberTimes);
  restore(log, key, (writer) => dumpSet(writer, set, 'reduced'));
}

/**
 * A set is deleted with its last live member. The replica still has the members that were due then,
 * and no SREM would follow for them.
 */
function putRemoval(log: EffectWriter, applied: Applied, notes: readonly MemberNote[]): void {
  unchanged(log, applied);
  const [source] = applied.keys;
  if (source === undefined || !notes.some(({ isTimed }) => isTimed)) return;
  if (collectionOf(applied.keyspace, source) === undefined)
    log.add(source.db, ['DEL', source.name]);
}

function putMembers(log: EffectWriter, applied: Applied, notes: readonly MemberNote[]): void {
  const { keyspace, db } = applied;
  const [key] = applied.keys;
  if (key === undefined) return;
  const set = collectionOf(keyspace, key) as PlainSet | undefined;
  if (set === undefined) return log.add(db, ['DEL', key.name]);
  const added: Word[] = [];
  const removed: Word[] = [];
  for (const { member } of notes) {
    const expiresMs = set.expiryOf(member);
    if (typeof expiresMs === 'number') log.lose(memberTimes);
    (expiresMs === undefined ? removed : added).push(member);
  }
  if (added.length > 0) log.add(db, ['SADD', key.name, ...added]);
  if (removed.length > 0) log.add(db, ['SREM', key.name, ...removed]);
}
