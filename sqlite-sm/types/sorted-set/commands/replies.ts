// Members as replies, and as a new sorted set.

import type { Buffer } from 'node:buffer';
import { type BulksReply, BulkWriter } from '../../../../resp/internal.js';
import type { Keyspace } from '../../../keyspace/keyspace.js';
import {
  objectsOfMember,
  type ScoredMember,
  type SortedSet,
  sortedSetType,
} from '../sorted-set.js';

/** The members from one rank up to another, with their scores. `isReverse`: the last one first. */
export function scoredMembers(
  set: SortedSet | undefined,
  first: number,
  end: number,
  isReverse: boolean,
): BulksReply {
  const members = new BulkWriter();
  set?.visitStored(first, end, isReverse, (bytes, start, nameEnd, _, score) => {
    // As `slice` does: both are the same to the budget.
    set.data.owner.budget.copy(nameEnd - start, objectsOfMember);
    members.add(bytes, start, nameEnd);
    members.addDouble(score as number);
  });
  return members.reply('pairs');
}

/**
 * Replaces the value of the key. Members may be views of it. Returns the number of members, which
 * differ.
 */
export function storeMembers(
  keyspace: Keyspace,
  key: Buffer,
  members: readonly ScoredMember[],
): number {
  const set = keyspace.create(key, sortedSetType);
  for (const { member, score } of members) set.set(member, score);
  keyspace.putInPlace(set);
  return members.length;
}
