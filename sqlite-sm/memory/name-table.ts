// Finds keys by their names: a table of hashes for each slot.
//
//   slot ─▶ segment   │ hash │ entry │ 0 │ 0 │ hash │ entry │ …      up to 1024 places
//     or ─▶ directory ─▶ segments, by the first bits of the hash
//
// With a table for each slot it is easy to count, visit or move the keys of one. A slot with many
// keys, as with hash tags, has several segments. A full segment is split in two, so no growth moves
// more than a thousand entries (https://en.wikipedia.org/wiki/Extendible_hashing).
//
// Within a segment, the position is proportional to the hash, and an entry whose position is taken
// comes after it (linear probing). Segments are in slabs.
//
// Entries are numbers. The caller knows their names.

import assert from 'node:assert/strict';
import { slotCount } from '../base/slot.js';
import type { Slabs } from './slabs.js';

const capacityMin = 4;
const capacityMax = 1024;
/** A segment is split when more of its places are taken. */
const fullness = 0.8;
const emptiness = 0.25;
/** In words, before the pairs of hash and entry: capacity and depth, number of entries. */
const headWords = 2;
const depthShift = 16;
const capacityMask = 0xffff;

/** Of a slot: number of entries, segment. */
const slotWords = 2;
/** Shared by databases that never had a key, which are most of them. Never written. */
const noSlots = new Uint32Array(slotWords * slotCount);

export class NameTable {
  readonly #slabs: Slabs;
  readonly #slotCount: number;
  /**
   * For each slot the number of entries, and its segment, which has no meaning when the slot is
   * empty or has several.
   */
  #slots = noSlots;
  /**
   * For slots with several segments: the segments by the first bits of the hash. The length is a
   * power of two.
   */
  readonly #directories = new Map<number, Uint32Array>();

  /** An owner without slots has one slot, 0, for all names. */
  constructor(slabs: Slabs, ownSlotCount = slotCount) {
    this.#slabs = slabs;
    this.#slotCount = ownSlotCount;
  }

  /** The same entries, in a copy of the slabs. */
  copy(slabs: Slabs): NameTable {
    const copy = new NameTable(slabs, this.#slotCount);
    copy.#slots = this.#slots.slice();
    for (const [slot, directory] of this.#directories) {
      copy.#directories.set(slot, directory.slice());
    }
    return copy;
  }

  count(slot: number): number {
    return this.#slots[slotWords * slot]!;
  }

  /** The entry with this hash for which `isWanted` returns true; -1 when there is none. */
  find<Name>(
    slot: number,
    hash: number,
    isWanted: { isNamed(entry: number, name: Name): boolean },
    name: Name,
  ): number {
    if (this.count(slot) === 0) return -1;
    const slabs = this.#slabs;
    const { words } = slabs.locate(this.#segmentOf(slot, hash), false);
    const base = slabs.offset >>> 2;
    const head = words[base] as number;
    const capacity = head & capacityMask;
    const first = base + headWords;
    let place = homeOf(hash, head >>> depthShift, capacity);
    for (;;) {
      const entry = words[first + 2 * place + 1] as number;
      if (entry === 0) return -1;
      if (words[first + 2 * place] === hash && isWanted.isNamed(entry - 1, name)) return entry - 1;
      place++;
      if (place === capacity) place = 0;
    }
  }

  /**
   * Puts into `found` for each hash the entry that has it, most likely that of the name, plus 1; 0
   * when there is none. One step after the other is taken for all of them: see prefetch.ts.
   */
  findLikely(slots: Uint32Array, hashes: Uint32Array, count: number, found: Uint32Array): void {
    const slabs = this.#slabs;
    const table = this.#slots;
    for (let at = 0; at < count; at++) found[at] = table[slotWords * slots[at]!]!;
    let segments = 0;
    for (let at = 0; at < count; at++) {
      if (found[at] !== 0) found[segments++] = this.#segmentOf(slots[at]!, hashes[at]!);
    }
    slabs.prefetch(found, segments);
    // Backwards, because the results replace the list of segments.
    for (let at = count - 1; at >= 0; at--) {
      if (this.count(slots[at]!) === 0) {
        found[at] = 0;
        continue;
      }
      const hash = hashes[at]!;
      const { words } = slabs.locate(found[--segments]!, false);
      const base = slabs.offset >>> 2;
      const first = base + headWords;
      const head = words[base]!;
      const capacity = head & capacityMask;
      let place = homeOf(hash, head >>> depthShift, capacity);
      while (words[first + 2 * place + 1] !== 0 && words[first + 2 * place] !== hash) {
        place = place + 1 === capacity ? 0 : place + 1;
      }
      found[at] = words[first + 2 * place + 1]!;
    }
  }

  /** The entry must not be there. */
  add(slot: number, hash: number, entry: number): void {
    const slabs = this.#slabs;
    if (this.#slots === noSlots) this.#slots = new Uint32Array(slotWords * this.#slotCount);
    if (this.count(slot) === 0) this.#setSegment(slot, this.#makeSegment(capacityMin, 0));
    for (;;) {
      const segment = this.#segmentOf(slot, hash);
      const { words } = slabs.locate(segment, false);
      const base = slabs.offset >>> 2;
      const head = words[base] as number;
      const capacity = head & capacityMask;
      const count = words[base + 1] as number;
      if (count + 1 <= capacity * fullness) {
        slabs.own(segment);
        put(slabs.locate(segment, false).words, base, hash, entry + 1);
        break;
      }
      if (capacity < capacityMax) this.#resize(slot, hash, segment, grown(capacity));
      else this.#split(slot, hash, segment);
    }
    this.#setCount(slot, this.count(slot) + 1);
  }

  /** The entry must be there. */
  remove(slot: number, hash: number, entry: number): void {
    const slabs = this.#slabs;
    const segment = this.#segmentOf(slot, hash);
    slabs.own(segment);
    const { words } = slabs.locate(segment, false);
    const base = slabs.offset >>> 2;
    takeOut(words, base, hash, entry + 1);
    words[base + 1] = (words[base + 1] as number) - 1;
    this.#setCount(slot, this.count(slot) - 1);
    if (this.count(slot) === 0) return this.#clear(slot);
    this.#shrink(slot, hash, segment);
  }

  /**
   * Removes the entries of a slot that have a mark: `marks` has a place for each entry, which is
   * not 0 then. It looks at all that there are, and needs no hashes of them.
   */
  removeMarked(slot: number, marks: Uint8Array): void {
    if (this.count(slot) === 0) return;
    const slabs = this.#slabs;
    const segments = new Set(this.#directories.get(slot) ?? [this.#segment(slot)]);
    let left = 0;
    for (const segment of segments) {
      slabs.own(segment);
      const { words } = slabs.locate(segment, false);
      const base = slabs.offset >>> 2;
      const first = base + headWords;
      const pairs = words.slice(first, first + 2 * ((words[base] as number) & capacityMask));
      words.fill(0, base + 1, first + pairs.length);
      let hash: number | undefined;
      for (let at = 0; at < pairs.length; at += 2) {
        const entry = pairs[at + 1] as number;
        if (entry === 0) continue;
        hash = pairs[at] as number;
        if (marks[entry - 1] === 0) put(words, base, hash, entry);
      }
      left += words[base + 1] as number;
      // Any hash of the segment finds its place.
      if (hash !== undefined) this.#shrink(slot, hash, segment);
    }
    this.#setCount(slot, left);
    if (left === 0) this.#clear(slot);
  }

  /** After a removal. */
  #shrink(slot: number, hash: number, segment: number): void {
    const { words } = this.#slabs.locate(segment, false);
    const base = this.#slabs.offset >>> 2;
    const capacity = (words[base] as number) & capacityMask;
    const count = words[base + 1] as number;
    if (capacity > capacityMin && count < capacity * emptiness) {
      this.#resize(slot, hash, segment, Math.max(capacityMin, Math.ceil((2 * count) / fullness)));
    }
  }

  /** Calls back with each entry of a slot, until it returns false. Nothing may change meanwhile. */
  walk(slot: number, onEntry: (entry: number) => boolean): void {
    if (this.count(slot) === 0) return;
    const directory = this.#directories.get(slot);
    const segments = new Set(directory ?? [this.#segment(slot)]);
    for (const segment of segments) {
      const { words } = this.#slabs.locate(segment, false);
      const base = this.#slabs.offset >>> 2;
      const end = base + headWords + 2 * ((words[base] as number) & capacityMask);
      for (let at = base + headWords; at < end; at += 2) {
        const entry = words[at + 1] as number;
        if (entry !== 0 && !onEntry(entry - 1)) return;
      }
    }
  }

  #setCount(slot: number, count: number): void {
    this.#slots[slotWords * slot] = count;
  }

  /** Of a slot that has only one. */
  #segment(slot: number): number {
    return this.#slots[slotWords * slot + 1]!;
  }

  #setSegment(slot: number, segment: number): void {
    this.#slots[slotWords * slot + 1] = segment;
  }

  #segmentOf(slot: number, hash: number): number {
    if (this.#directories.size > 0) {
      const directory = this.#directories.get(slot);
      if (directory !== undefined) {
        return directory[Math.floor((hash / 2 ** 32) * directory.length)] as number;
      }
    }
    return this.#segment(slot);
  }

  #makeSegment(capacity: number, depth: number): number {
    const segment = this.#slabs.allocate(4 * (headWords + 2 * capacity));
    const { words } = this.#slabs.locate(segment, false);
    const base = this.#slabs.offset >>> 2;
    words.fill(0, base, base + headWords + 2 * capacity);
    words[base] = capacity | (depth << depthShift);
    return segment;
  }

  #resize(slot: number, hash: number, segment: number, capacity: number): void {
    const { words } = this.#slabs.locate(segment, false);
    const depth = (words[this.#slabs.offset >>> 2] as number) >>> depthShift;
    const next = this.#makeSegment(capacity, depth);
    this.#moveEntries(segment, () => next);
    this.#replaceSegment(slot, hash, depth, () => next);
  }

  /** Distributes the entries of a full segment by the next bit of their hashes. */
  #split(slot: number, hash: number, segment: number): void {
    const { words } = this.#slabs.locate(segment, false);
    const depth = (words[this.#slabs.offset >>> 2] as number) >>> depthShift;
    assert(depth < 31, 'Too many names have the same hash');
    const low = this.#makeSegment(capacityMax, depth + 1);
    const high = this.#makeSegment(capacityMax, depth + 1);
    const isHigh = (bits: number): boolean => ((bits << depth) & 0x80000000) !== 0;
    this.#moveEntries(segment, (bits) => (isHigh(bits) ? high : low));
    const directory = this.#directories.get(slot) ?? Uint32Array.of(segment);
    if (directory.length === 2 ** depth) {
      const doubled = new Uint32Array(2 * directory.length);
      for (let i = 0; i < doubled.length; i++) doubled[i] = directory[i >>> 1] as number;
      this.#directories.set(slot, doubled);
    }
    this.#replaceSegment(slot, hash, depth, (isSecondHalf) => (isSecondHalf ? high : low));
  }

  /** Updates the directory, or the slot, where it names the segment of `hash`. */
  #replaceSegment(
    slot: number,
    hash: number,
    depth: number,
    next: (isSecondHalf: boolean) => number,
  ): void {
    const directory = this.#directories.get(slot);
    if (directory === undefined) {
      this.#setSegment(slot, next(false));
      return;
    }
    const length = directory.length / 2 ** depth;
    const first = Math.floor((hash / 2 ** 32) * 2 ** depth) * length;
    for (let i = 0; i < length; i++) directory[first + i] = next(i >= length / 2);
  }

  /** Moves all entries and frees the segment. */
  #moveEntries(segment: number, targetOf: (hash: number) => number): void {
    const slabs = this.#slabs;
    const from = slabs.locate(segment, false).words;
    const base = slabs.offset >>> 2;
    const end = base + headWords + 2 * ((from[base] as number) & capacityMask);
    for (let at = base + headWords; at < end; at += 2) {
      const entry = from[at + 1] as number;
      if (entry === 0) continue;
      const hash = from[at] as number;
      const { words } = slabs.locate(targetOf(hash), false);
      put(words, slabs.offset >>> 2, hash, entry);
    }
    slabs.free(segment);
  }

  #clear(slot: number): void {
    const directory = this.#directories.get(slot);
    if (directory === undefined) return this.#slabs.free(this.#segment(slot));
    for (const segment of new Set(directory)) this.#slabs.free(segment);
    this.#directories.delete(slot);
  }
}

/** The first position of an entry. Bits of the hash that select the segment are ignored. */
function homeOf(hash: number, depth: number, capacity: number): number {
  return Math.floor((((hash << depth) >>> 0) / 2 ** 32) * capacity);
}

/** Half as much again: 4, 6, 9, 14, 21, … */
function grown(capacity: number): number {
  return Math.min(capacityMax, Math.ceil(capacity * 1.5));
}

/** There must be a free place. */
function put(words: Uint32Array, base: number, hash: number, entry: number): void {
  const head = words[base] as number;
  const capacity = head & capacityMask;
  const first = base + headWords;
  let place = homeOf(hash, head >>> depthShift, capacity);
  while (words[first + 2 * place + 1] !== 0) place = place + 1 === capacity ? 0 : place + 1;
  words[first + 2 * place] = hash;
  words[first + 2 * place + 1] = entry;
  words[base + 1] = (words[base + 1] as number) + 1;
}

/** Entries after it that belong further to the front move up. */
function takeOut(words: Uint32Array, base: number, hash: number, entry: number): void {
  const head = words[base] as number;
  const capacity = head & capacityMask;
  const depth = head >>> depthShift;
  const first = base + headWords;
  const after = (place: number): number => (place + 1 === capacity ? 0 : place + 1);
  let hole = homeOf(hash, depth, capacity);
  while (words[first + 2 * hole + 1] !== entry) {
    assert(words[first + 2 * hole + 1] !== 0, 'An entry to remove was not there');
    hole = after(hole);
  }
  for (let place = after(hole); words[first + 2 * place + 1] !== 0; place = after(place)) {
    const home = homeOf(words[first + 2 * place] as number, depth, capacity);
    const fromHome = place >= home ? place - home : place - home + capacity;
    const fromHole = place >= hole ? place - hole : place - hole + capacity;
    if (fromHome < fromHole) continue;
    words[first + 2 * hole] = words[first + 2 * place] as number;
    words[first + 2 * hole + 1] = words[first + 2 * place + 1] as number;
    hole = place;
  }
  words[first + 2 * hole] = 0;
  words[first + 2 * hole + 1] = 0;
}
