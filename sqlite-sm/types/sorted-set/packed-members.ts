// Sorts the members of a small sorted set, which are packed in the order in which they were added.
//
// Each command that needs the order sorts them again, and most want only a few members. So they are
// compared where they lie, and copied only on demand.

import { Buffer } from 'node:buffer';
import type { NamedElements } from '../../keyspace/containers/named-elements.js';
import { copyBytes } from '../../memory/copies.js';

/** Longer members are compared by a native call. */
const loopedLengthMax = 64;

/** Valid until the sorted set changes. */
export interface PackedMember {
  readonly bytes: Buffer;
  readonly start: number;
  readonly end: number;
  readonly score: number;
}

export function sortedMembers(elements: NamedElements): PackedMember[] {
  const members: PackedMember[] = [];
  elements.visit((bytes, start, end, _, score) => {
    members.push({ bytes: bytes as Buffer, start, end, score: score as number });
  });
  return members.sort(compare);
}

export function copyOfMember({ bytes, start, end }: PackedMember): Buffer {
  const copy = Buffer.allocUnsafe(end - start);
  copyBytes(bytes, start, copy, 0, copy.length);
  return copy;
}

function compare(a: PackedMember, b: PackedMember): number {
  if (a.score !== b.score) return a.score < b.score ? -1 : 1;
  const length = Math.min(a.end - a.start, b.end - b.start);
  if (length > loopedLengthMax) return a.bytes.compare(b.bytes, b.start, b.end, a.start, a.end);
  for (let at = 0; at < length; at++) {
    const difference = a.bytes[a.start + at]! - b.bytes[b.start + at]!;
    if (difference !== 0) return difference;
  }
  return a.end - a.start - (b.end - b.start);
}
