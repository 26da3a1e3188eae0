// Entries in an order of their own: by id for SCAN, by expiry for the keys that are due, by score.
//
// A list of arrays of up to a thousand numbers: inserting or removing an entry moves part of one
// array. Most come at the end, since ids rise and so do most expiries; then arrays fill up to the
// last place.
//
// A comparison reads two entries, which lie anywhere in memory. Lists that are changed in random
// order therefore keep a numeric sort key beside each entry, and compare entries only when their
// keys are equal. That takes 8 bytes an entry and avoids most cache misses of a search. Equal keys
// are common, because scores are small integers and a batch of commands has one time. So an entry
// that is already in the list is found in its array by its number, without reading other entries.
//
// The rank of an entry is its number in the order, from 0. How many entries lie before each array
// is counted when a rank is asked for, and kept up to the first array that has changed since.

import assert from 'node:assert/strict';

const entriesMax = 1024;
/** Of each entry, a `PrefixBlock` has so many bytes. */
export const cachedPrefixBytes = 8;

interface Run {
  entries: Uint32Array;
  /** The sort keys of the entries, in a list that has them. */
  keys: Float64Array | undefined;
  length: number;
  /** A copy of the list has the same entries: they are not to be written to. */
  isShared: boolean;
  /** Cached by `keyBlocks` until the next change. */
  summary: readonly number[] | undefined;
  /** Likewise by `prefixBlock`. */
  prefixes: Uint8Array | undefined;
}

/** The keys of consecutive entries. Valid until the next change. */
export interface KeyBlock {
  readonly firstRank: number;
  readonly keys: Float64Array;
  /** The part of `keys` that belongs to the block. */
  readonly start: number;
  readonly count: number;
  readonly summary: readonly number[] | undefined;
}

/** A cache for the first bytes of consecutive entries. Valid until the next change. */
export interface PrefixBlock {
  readonly firstRank: number;
  readonly count: number;
  /** Zeros, until the reader fills them in. */
  readonly prefixes: Uint8Array;
}

export type Summarize = (keys: Float64Array) => readonly number[];

/** The position of an entry, or where it would be. Valid until the next change. */
interface Place {
  readonly run: number;
  readonly at: number;
}

type Compare = (a: number, b: number) => number;
type KeyOf = (entry: number) => number;

export class SortedEntries {
  /** No array is empty. */
  readonly #runs: Run[] = [];
  /**
   * Below 0 when the first entry comes first. Never 0 for two different entries. In a list that is
   * sorted by its keys, it only gets entries with the same key.
   */
  readonly #compare: Compare;
  readonly #keyOf: KeyOf | undefined;
  readonly #isSortedByKey: boolean;
  #length = 0;
  /** By run: how many entries lie before it. True of the first `#startsKnown` runs. */
  #starts = new Uint32Array(8);
  #startsKnown = 0;
  /** The run that `#placeOf` found last. Only a hint. */
  #lastPlaced = 0;

  /** `keyOf`: the first criterion of the order, or else only a number for `keyBlocks`. */
  constructor(compare: Compare, keyOf?: KeyOf, isSortedByKey = true) {
    this.#isSortedByKey = isSortedByKey;
    this.#compare = compare;
    this.#keyOf = keyOf;
  }

  /** Returns a list with the same entries. Both share the memory until one of them changes it. */
  copy(compare: Compare, keyOf?: KeyOf): SortedEntries {
    const copy = new SortedEntries(compare, keyOf, this.#isSortedByKey);
    for (const run of this.#runs) {
      run.isShared = true;
      copy.#runs.push({ ...run });
    }
    copy.#length = this.#length;
    return copy;
  }

  get length(): number {
    return this.#length;
  }

  /** @internal About how many entries its arrays have room for. */
  get capacity(): number {
    return Math.max(this.#length, (this.#runs.length - 1) * entriesMax);
  }

  /** The first in the order. */
  get first(): number | undefined {
    return this.#runs[0]?.entries[0];
  }

  get last(): number | undefined {
    const run = this.#runs.at(-1);
    return run?.entries[run.length - 1];
  }

  add(entry: number): void {
    this.#length++;
    const key = this.#keyOf?.(entry) ?? 0;
    const last = this.#runs.at(-1);
    if (last !== undefined && !this.#isBefore(last, last.length - 1, entry, key)) {
      this.#insert(entry, key);
    } else if (last !== undefined && last.length < entriesMax) {
      insertAt(last, last.length, entry, key);
    } else {
      // A start may still be cached for an earlier run at this position.
      this.#forgetStartsBehind(this.#runs.length - 1);
      insertAt(this.#addRun(1), 0, entry, key);
    }
  }

  /** The entry must exist, and its sort keys must not have changed. */
  remove(entry: number): void {
    const place = this.#placeOfEntry(entry);
    const run = this.#runs[place.run] as Run;
    own(run);
    if (place.at < run.length - 1) {
      run.entries.copyWithin(place.at, place.at + 1, run.length);
      run.keys?.copyWithin(place.at, place.at + 1, run.length);
    }
    run.length--;
    this.#length--;
    this.#forgetStartsBehind(place.run);
    if (run.length === 0) this.#runs.splice(place.run, 1);
    else if (run.length < entriesMax / 4) this.#merge(place.run);
  }

  /**
   * Removes all entries that have a mark: `marks` has a place for each entry, which is not 0 then.
   * It looks at all up to the last one of these, of which there are `count` at most, and compares
   * none.
   */
  removeMarked(marks: Uint8Array, count: number): void {
    const runs = this.#runs.splice(0);
    this.#length = 0;
    this.#startsKnown = 0;
    let left = count;
    let last: Run | undefined;
    for (const run of runs) {
      const { entries, keys, length } = run;
      if (left === 0) {
        this.#runs.push(run);
        this.#length += length;
        continue;
      }
      for (let at = 0; at < length; at++) {
        const entry = entries[at] as number;
        if (marks[entry] !== 0) {
          left--;
          continue;
        }
        if (last === undefined || last.length === entriesMax) last = this.#addRun(entriesMax);
        insertAt(last, last.length, entry, keys?.[at] ?? 0);
        this.#length++;
      }
    }
  }

  /**
   * Calls back with the entries after a position, in order, until it returns false. `isBefore` says
   * whether an entry is at or before the position.
   */
  walk(isBefore: (entry: number) => boolean, onEntry: (entry: number) => boolean): void {
    let { run, at } = this.#find((run, at) => isBefore(run.entries[at] as number));
    for (; run < this.#runs.length; run++, at = 0) {
      const { entries, length } = this.#runs[run] as Run;
      for (; at < length; at++) if (!onEntry(entries[at] as number)) return;
    }
  }

  /** In order. Nothing may change meanwhile. */
  *[Symbol.iterator](): IterableIterator<number> {
    for (const { entries, length } of this.#runs) {
      for (let at = 0; at < length; at++) yield entries[at] as number;
    }
  }

  /** The entry with this rank. */
  at(rank: number): number {
    const { run, at } = this.#placeOf(rank);
    return (this.#runs[run] as Run).entries[at] as number;
  }

  /** The rank of an entry that is in the list. */
  rankOf(entry: number): number {
    const { run, at } = this.#placeOfEntry(entry);
    return this.#startOf(run) + at;
  }

  /** The cache of the run with this rank. A search by rank in it has few cache misses. */
  prefixBlock(rank: number): PrefixBlock {
    const { run: number, at } = this.#placeOf(rank);
    const run = this.#runs[number] as Run;
    run.prefixes ??= new Uint8Array(run.length * cachedPrefixBytes);
    return { firstRank: rank - at, count: run.length, prefixes: run.prefixes };
  }

  /** How many entries lie before a position. `isBefore` says whether a given entry does. */
  countBefore(isBefore: (entry: number) => boolean): number {
    const { run, at } = this.#find((run, at) => isBefore(run.entries[at] as number));
    return run === this.#runs.length ? this.#length : this.#startOf(run) + at;
  }

  /** As `countBefore`, in a list with sort keys. A caller that needs only them reads no entry. */
  countBeforeKey(isBefore: (key: number, entry: number) => boolean): number {
    const { run, at } = this.#find(({ keys, entries }, at) =>
      isBefore((keys as Float64Array)[at] as number, entries[at] as number),
    );
    return run === this.#runs.length ? this.#length : this.#startOf(run) + at;
  }

  /** Whether at least one entry, or at least two, have this sort key. */
  hasKey(key: number, count: 1 | 2): boolean {
    const { run, at } = this.#find((run, at) => (run.keys?.[at] as number) < key);
    const last = at + count - 1;
    const found = this.#runs[run];
    if (found === undefined) return false;
    return (last < found.length ? found.keys?.[last] : this.#runs[run + 1]?.keys?.[0]) === key;
  }

  /** Calls back with the entries from a rank on, in their order, until it returns false. */
  walkFrom(rank: number, onEntry: (entry: number) => boolean): void {
    if (rank >= this.#length) return;
    let { run, at } = this.#placeOf(rank);
    for (; run < this.#runs.length; run++, at = 0) {
      const { entries, length } = this.#runs[run] as Run;
      for (; at < length; at++) if (!onEntry(entries[at] as number)) return;
    }
  }

  /** As `walkFrom`, towards the first. */
  walkBackFrom(rank: number, onEntry: (entry: number) => boolean): void {
    if (rank < 0) return;
    let { run, at } = this.#placeOf(rank);
    for (;;) {
      const { entries } = this.#runs[run] as Run;
      for (; at >= 0; at--) if (!onEntry(entries[at] as number)) return;
      run--;
      if (run < 0) return;
      at = (this.#runs[run] as Run).length - 1;
    }
  }

  /**
   * The keys from one rank up to another, which is excluded. Each whole array has a summary. Where
   * the blocks are divided differs between replicas.
   */
  keyBlocks(first: number, end: number, summarize: Summarize): KeyBlock[] {
    const blocks: KeyBlock[] = [];
    let { run: number, at: start } = this.#placeOf(first);
    for (let firstRank = first; firstRank < end; number++, start = 0) {
      const run = this.#runs[number] as Run;
      const keys = run.keys!;
      const count = Math.min(run.length - start, end - firstRank);
      const isWhole = count === run.length;
      if (isWhole) run.summary ??= summarize(keys.subarray(0, count));
      blocks.push({ firstRank, keys, start, count, summary: isWhole ? run.summary : undefined });
      firstRank += count;
    }
    return blocks;
  }

  #placeOf(rank: number): Place {
    assert(rank >= 0 && rank < this.#length, 'There are not that many entries');
    // The last run that begins at or before it.
    let low = 0;
    let high = this.#runs.length - 1;
    // A search by rank asks for ever closer ranks.
    const last = this.#lastPlaced;
    if (last <= high && last < this.#startsKnown) {
      const at = rank - (this.#starts[last] as number);
      if (at >= 0 && at < (this.#runs[last] as Run).length) return { run: last, at };
      // Runs have similar lengths, so the rank is probably in this one or beside it.
      const guess = last + Math.floor((at * this.#runs.length) / this.#length);
      const before = Math.max(low, Math.min(guess - 1, high));
      if (this.#startOf(before) <= rank) low = before;
      if (before + 4 <= high && this.#startOf(before + 4) > rank) high = before + 3;
    }
    while (low < high) {
      const middle = (low + high + 1) >>> 1;
      if (this.#startOf(middle) <= rank) low = middle;
      else high = middle - 1;
    }
    this.#lastPlaced = low;
    return { run: low, at: rank - this.#startOf(low) };
  }

  #startOf(run: number): number {
    if (this.#startsKnown <= run) this.#countStarts(run);
    return this.#starts[run] as number;
  }

  #countStarts(upTo: number): void {
    if (upTo >= this.#starts.length) {
      const longer = new Uint32Array(Math.max(upTo + 1, 2 * this.#starts.length));
      longer.set(this.#starts);
      this.#starts = longer;
    }
    for (let run = Math.max(1, this.#startsKnown); run <= upTo; run++) {
      this.#starts[run] = (this.#starts[run - 1] as number) + (this.#runs[run - 1] as Run).length;
    }
    this.#startsKnown = upTo + 1;
  }

  /** The run has changed. */
  #forgetStartsBehind(run: number): void {
    if (this.#startsKnown > run + 1) this.#startsKnown = run + 1;
  }

  /** Whether what a run has at a position comes before an entry with this key. */
  #isBefore({ entries, keys }: Run, at: number, entry: number, key: number): boolean {
    const other = keys === undefined || !this.#isSortedByKey ? key : (keys[at] as number);
    return other === key ? this.#compare(entries[at] as number, entry) < 0 : other < key;
  }

  /** The position of an entry that is in the list. */
  #placeOfEntry(entry: number): Place {
    const runs = this.#runs;
    if (entry === this.last) return { run: runs.length - 1, at: (runs.at(-1) as Run).length - 1 };
    const key = this.#keyOf?.(entry) ?? 0;
    const number = this.#findRun(entry, key);
    const run = runs[number];
    assert(run !== undefined, 'The entry is not in the list');
    const keys = this.#isSortedByKey ? run.keys : undefined;
    let at = keys === undefined ? this.#findIn(run, entry, key) : firstAtLeast(keys, run, key);
    if (keys !== undefined && run.entries[at] !== entry) at = run.entries.indexOf(entry, at);
    assert(at < run.length && run.entries[at] === entry, 'The entry is not in the list');
    return { run: number, at };
  }

  // These two do the work of `#find`. Every change searches with them, and V8 cannot inline the
  // callbacks of many callers.

  /** The first run whose last entry does not come before this one. */
  #findRun(entry: number, key: number): number {
    const runs = this.#runs;
    let low = 0;
    for (let high = runs.length; low < high;) {
      const middle = (low + high) >>> 1;
      const run = runs[middle] as Run;
      if (this.#isBefore(run, run.length - 1, entry, key)) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** The position for the entry in the run that `#findRun` has found. */
  #findIn(run: Run, entry: number, key: number): number {
    let low = 0;
    for (let high = run.length - 1; low < high;) {
      const middle = (low + high) >>> 1;
      if (this.#isBefore(run, middle, entry, key)) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** The first position for which `isBefore` is false. */
  #find(isBefore: (run: Run, at: number) => boolean): Place {
    let low = 0;
    let high = this.#runs.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const run = this.#runs[middle] as Run;
      if (isBefore(run, run.length - 1)) low = middle + 1;
      else high = middle;
    }
    const run = low;
    const found = this.#runs[run];
    if (found === undefined) return { run, at: 0 };
    low = 0;
    high = found.length - 1;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (isBefore(found, middle)) low = middle + 1;
      else high = middle;
    }
    return { run, at: low };
  }

  #addRun(capacity: number): Run {
    const keys = this.#keyOf === undefined ? undefined : new Float64Array(capacity);
    const run = makeRun(new Uint32Array(capacity), keys, 0);
    this.#runs.push(run);
    return run;
  }

  /** For an entry that does not come last. */
  #insert(entry: number, key: number): void {
    const number = this.#findRun(entry, key);
    const run = this.#runs[number] as Run;
    this.#forgetStartsBehind(number);
    if (run.length < entriesMax) return insertAt(run, this.#findIn(run, entry, key), entry, key);
    const half = entriesMax / 2;
    const entries = run.entries.slice(half);
    const keys = run.keys?.slice(half);
    this.#runs.splice(number + 1, 0, makeRun(entries, keys, half));
    dropCaches(run);
    run.length = half;
    this.#insert(entry, key);
  }

  /** Merges the array with the next one when both together are at most half full. */
  #merge(at: number): void {
    const run = this.#runs[at] as Run;
    const next = this.#runs[at + 1];
    if (next === undefined || run.length + next.length > entriesMax / 2) return;
    reallocate(run, entriesMax);
    run.entries.set(next.entries.subarray(0, next.length), run.length);
    run.keys?.set((next.keys as Float64Array).subarray(0, next.length), run.length);
    run.length += next.length;
    this.#runs.splice(at + 1, 1);
  }
}

function makeRun(entries: Uint32Array, keys: Float64Array | undefined, length: number): Run {
  return { entries, keys, length, isShared: false, summary: undefined, prefixes: undefined };
}

function dropCaches(run: Run): void {
  run.summary = undefined;
  run.prefixes = undefined;
}

/** The run must have fewer than `entriesMax` entries. */
function insertAt(run: Run, at: number, entry: number, key: number): void {
  // The capacity is doubled when needed, because most lists are short.
  if (run.length === run.entries.length) reallocate(run, Math.min(entriesMax, 2 * run.length));
  else own(run);
  const { entries, keys, length } = run;
  if (at < length) {
    entries.copyWithin(at + 1, at, length);
    keys?.copyWithin(at + 1, at, length);
  }
  entries[at] = entry;
  if (keys !== undefined) keys[at] = key;
  run.length++;
}

/** The first position in a run whose key is not below this one. Its last key must not be. */
function firstAtLeast(keys: Float64Array, { length }: Run, key: number): number {
  let low = 0;
  for (let high = length - 1; low < high;) {
    const middle = (low + high) >>> 1;
    if ((keys[middle] as number) < key) low = middle + 1;
    else high = middle;
  }
  return low;
}

function reallocate(run: Run, capacity: number): void {
  const { entries, keys } = run;
  run.entries = new Uint32Array(capacity);
  run.entries.set(entries);
  if (keys !== undefined) {
    run.keys = new Float64Array(capacity);
    run.keys.set(keys);
  }
  run.isShared = false;
  dropCaches(run);
}

/** Before each change. */
function own(run: Run): void {
  dropCaches(run);
  if (run.isShared) reallocate(run, run.entries.length);
}
