// Sets of the documents of one segment, as ascending arrays. No operation takes more than some
// tenths of a millisecond, because a segment is small.

import assert from 'node:assert/strict';
import { seek } from '../base/positions.js';
import { segmentDocumentsMax } from '../contents/segment.js';

/** It may be a view of a posting list, so it is never changed. */
export type Documents = Uint16Array;

export const noDocuments: Documents = new Uint16Array(0);

/** For building a set, without a yield in between. */
export const scratch = new Uint16Array(segmentDocumentsMax);

/** Small sets share memory, because allocating it costs more than computing them. */
const sharedCountMax = 1024;
let shared = noDocuments;
let sharedEnd = 0;

export function copyOfScratch(count: number): Documents {
  if (count === 0) return noDocuments;
  if (count > sharedCountMax) return scratch.slice(0, count);
  if (sharedEnd + count > shared.length)
    [shared, sharedEnd] = [new Uint16Array(8 * sharedCountMax), 0];
  for (let at = 0; at < count; at++) shared[sharedEnd++] = scratch[at]!;
  return shared.subarray(sharedEnd - count, sharedEnd);
}

let everything: Documents | undefined;

export function firstDocuments(count: number): Documents {
  everything ??= new Uint16Array(segmentDocumentsMax).map((_, at) => at);
  return everything.subarray(0, count);
}

/** The result of `findCommon`, until the next yield: positions in its list. */
export const inList = new Int32Array(segmentDocumentsMax + 1);

/** If one input is so many times as long as the other, searching in it beats reading it. */
const searchedRatio = 32;
/** Searching for fewer documents takes less time than clearing the marks. */
const markedMin = 64;
/** By document: whether `marked` has it. One set is usually compared with several lists. */
const marks = new Uint8Array(segmentDocumentsMax);
let marked = noDocuments;

/** Returns the number of documents that are in a part of `list` and in `others`. */
export function findCommon(
  list: Uint16Array,
  start: number,
  end: number,
  others: Documents,
): number {
  const isShort = others !== marked && end - start < markedMin + others.length / searchedRatio;
  if (isShort || end - start > searchedRatio * others.length) {
    return searchCommon(list, start, end, others);
  }
  if (others !== marked) mark(others, marks);
  return collectMarked(list, start, end, marks, inList);
}

function searchCommon(list: Uint16Array, start: number, end: number, others: Documents): number {
  let count = 0;
  for (let at = start, otherAt = 0; at < end && otherAt < others.length;) {
    const document = list[at]!;
    const other = others[otherAt]!;
    if (document < other) at = seek(list, at + 1, end, other);
    else if (other < document) otherAt = seek(others, otherAt + 1, others.length, document);
    else inList[count++] = at++;
  }
  return count;
}

// The arrays are parameters, because V8 checks a variable of the module at each use.
function mark(documents: Documents, target: Uint8Array): void {
  target.fill(0);
  for (let at = 0, { length } = documents; at < length; at++) target[documents[at]!] = 1;
  marked = documents;
}

/** A merge would mispredict every other branch. This loop has none. */
function collectMarked(
  list: Uint16Array,
  start: number,
  end: number,
  isMarked: Uint8Array,
  found: Int32Array,
): number {
  let count = 0;
  for (let at = start; at < end; at++) {
    found[count] = at;
    count = (count + isMarked[list[at]!]!) | 0;
  }
  return count;
}

export function intersection(first: Documents, second: Documents | undefined): Documents {
  if (second === undefined) return first;
  return foundIn(first, findCommon(first, 0, first.length, second));
}

/** The documents at the first `count` positions of `inList`. */
export function foundIn(documents: Documents, count: number): Documents {
  for (let at = 0; at < count; at++) scratch[at] = documents[inList[at]!]!;
  return copyOfScratch(count);
}

/** `removed` is a subset of `all`. */
export function difference(all: Documents, removed: Documents): Documents {
  if (removed.length === 0) return all;
  let count = 0;
  for (let at = 0, next = 0; at < all.length; at++) {
    if (next < removed.length && all[at] === removed[next]) next++;
    else scratch[count++] = all[at]!;
  }
  assert(count === all.length - removed.length, 'The removed documents are a subset');
  return copyOfScratch(count);
}

export function filtered(documents: Documents, isKept: (document: number) => boolean): Documents {
  let count = 0;
  for (let at = 0; at < documents.length; at++) {
    if (isKept(documents[at]!)) scratch[count++] = documents[at]!;
  }
  return count === documents.length ? documents : copyOfScratch(count);
}

function merged(first: Documents, second: Documents): Documents {
  if (first.length === 0) return second;
  const target = scratch;
  let count = 0;
  let at = 0;
  let otherAt = 0;
  // Without branches, as in `collectMarked`. A shift by 31 gives -1 for a negative number, or 0.
  while (at < first.length && otherAt < second.length) {
    const other = second[otherAt]!;
    const difference = first[at]! - other;
    target[count++] = other + (difference & (difference >> 31));
    at -= (difference - 1) >> 31;
    otherAt += 1 + (difference >> 31);
  }
  while (at < first.length) target[count++] = first[at++]!;
  while (otherAt < second.length) target[count++] = second[otherAt++]!;
  return copyOfScratch(count);
}

/** Sorting so many documents takes about as long as a pass over a bit for each possible one. */
const listedMax = 64;
/** A word and its stem are three sets. */
const mergedSetsMax = 3;

/** Collects documents in any order, also repeatedly. */
export class Union {
  /** The union of the first sets. */
  #merged = noDocuments;
  #setCount = 0;
  readonly #listed: number[] = [];
  #bits: Int32Array | undefined;

  add(document: number): void {
    if (this.#bits !== undefined) this.#bits[document >>> 5]! |= 1 << (document & 31);
    else if (this.#listed.push(document) > listedMax) {
      this.#bits = new Int32Array(segmentDocumentsMax / 32);
      for (const each of this.#listed) this.add(each);
    }
  }

  addAll(documents: Documents): void {
    if (documents.length === 0) return;
    if (this.#setCount++ < mergedSetsMax) this.#merged = merged(this.#merged, documents);
    else for (let at = 0; at < documents.length; at++) this.add(documents[at]!);
  }

  finish(): Documents {
    if (this.#listed.length === 0) return this.#merged;
    for (let at = 0; at < this.#merged.length; at++) this.add(this.#merged[at]!);
    const bits = this.#bits;
    if (bits === undefined) {
      let last = -1;
      return filtered(new Uint16Array(this.#listed).sort(), (document) => {
        const isNew = document !== last;
        last = document;
        return isNew;
      });
    }
    let count = 0;
    for (let at = 0; at < bits.length; at++) {
      for (let word = bits[at]!; word !== 0; word &= word - 1) {
        scratch[count++] = 32 * at + 31 - Math.clz32(word & -word);
      }
    }
    return copyOfScratch(count);
  }
}
