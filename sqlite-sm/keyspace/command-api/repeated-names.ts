// Keys and fields that one command names many times. A repeated name must cost no more time and
// memory than its place in the answer needs.

import type { Buffer } from 'node:buffer';
import type { Reply } from '../../../resp/internal.js';
import { mapKeyOf } from '../../base/map-key.js';

/**
 * A short answer is made again, which is quicker than remembering it. So many bytes take little
 * more memory than an object.
 */
const shortBytes = 128;

/**
 * An answer for each name. When a name with a long answer is repeated, its answer is the same
 * object.
 */
export function answerEach(names: readonly Buffer[], answer: (name: Buffer) => Reply): Reply[] {
  const known = new Map<string, Reply>();
  return names.map((name) => {
    const before = known.size > 0 ? known.get(mapKeyOf(name)) : undefined;
    if (before !== undefined) return before;
    const reply = answer(name);
    const isLong = reply instanceof Uint8Array && reply.length > shortBytes;
    if (isLong) known.set(mapKeyOf(name), reply);
    return reply;
  });
}

/** How often each name comes, by `mapKeyOf`. */
export function countNames(names: readonly Buffer[]): Map<string, number> {
  const counts = new Map<string, number>();
  for (const name of names) {
    const text = mapKeyOf(name);
    counts.set(text, (counts.get(text) ?? 0) + 1);
  }
  return counts;
}
