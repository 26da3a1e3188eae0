// Intersects common words as bitmaps, 32 documents at a time.

import { type Segment, segmentDocumentsMax } from '../contents/segment.js';
import { copyOfScratch, type Documents, scratch } from './document-sets.js';

/** With fewer documents, looking each of them up takes less time than a pass over a bitmap. */
export const commonDocumentsMin = 512;

const unions = [0, 1].map(() => new Int32Array(segmentDocumentsMax / 32));

const filledWords = new Int32Array(segmentDocumentsMax / 32);

/** The documents below `end` that have a term of each list. */
export function withBoth(
  segment: Segment,
  terms: readonly number[],
  others: readonly number[],
  end: number,
): Documents {
  const [one, other] = [unite(segment, terms, unions[0]!), unite(segment, others, unions[1]!)];
  let count = collectCommon(one, other, Math.ceil(end / 32), scratch);
  while (count > 0 && scratch[count - 1]! >= end) count--;
  return copyOfScratch(count);
}

/** Returns `target`, or the stored bitmap of a single term. */
function unite({ postings, bitmaps }: Segment, terms: readonly number[], target: Int32Array) {
  const { documents, starts, lengths } = postings;
  const stored = terms.map((term) => bitmaps?.of(term, 0)?.bits);
  const copied = stored.find((bits) => bits !== undefined);
  if (copied === undefined) target.fill(0);
  else if (terms.length === 1) return copied;
  else target.set(copied);
  for (const [at, term] of terms.entries()) {
    const bits = stored[at];
    if (bits === undefined)
      setBits(documents, starts[term]!, starts[term]! + lengths[term]!, target);
    else if (bits !== copied) addBits(bits, target);
  }
  return target;
}

function addBits(bits: Int32Array, target: Int32Array): void {
  for (let at = 0, { length } = bits; at < length; at++) target[at]! |= bits[at]!;
}

function setBits(list: Uint16Array, start: number, end: number, bits: Int32Array): void {
  for (let at = start; at < end; at++) bits[list[at]! >>> 5]! |= 1 << list[at]!;
}

function collectCommon(one: Int32Array, other: Int32Array, length: number, found: Documents) {
  // Most words have no common bit, and a branch on that would often be mispredicted.
  const filled = filledWords;
  let filledCount = 0;
  for (let at = 0; at < length; at++) {
    const word = one[at]! & other[at]!;
    filled[filledCount] = at;
    filledCount = (filledCount + ((word | (0 - word)) >>> 31)) | 0;
  }
  let count = 0;
  for (let next = 0; next < filledCount; next++) {
    const at = filled[next]!;
    for (let word = one[at]! & other[at]!; word !== 0; word &= word - 1) {
      found[count++] = 32 * at + 31 - Math.clz32(word & -word);
    }
  }
  return count;
}
