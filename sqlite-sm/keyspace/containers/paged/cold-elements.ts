// What memory knows of the elements of one collection that are only in live.db.
//
//   by name     fingerprint, number                       which rows may have a name
//   by number   number, checksum, length                  for walks, and to notice damage
//   by rank     detail, tie place, number, fingerprint    only of elements with a score or time
//
// As for cold keys (memory/cold-keys.ts), the fingerprint never decides a result. The last list has
// it too, so that a range of ranks can be removed without reading its names.

import assert from 'node:assert/strict';
import type { Budget } from '../../../base/budget.js';
import { checksumOfElement } from '../../../base/cold-range.js';
import type { Element } from '../../../base/element.js';
import { lowerBound } from '../../../base/lower-bound.js';
import { Slabs } from '../../../memory/slabs.js';
import { type Row, SortedRows } from '../../../memory/sorted-rows.js';
import { type TieGroups, tieGroupSize } from './tie-groups.js';

export interface ColdElement {
  readonly number: number;
  readonly checksum: number;
  /** Of its name and value. */
  readonly byteLength: number;
}

/** The columns of `ColdElements.byRank`. */
export const ofRanked = { detail: 0, place: 1, number: 2, fingerprint: 3, end: 4 };

interface Lists {
  readonly byName: SortedRows;
  readonly byNumber: SortedRows;
  readonly byRank: SortedRows;
  byteLength: number;
}

/** Blocks of some thirty sizes are in use, and the last slab of each is partly empty. */
const slabsOptions = {
  firstSlabBytes: 1024,
  firstSlabBlocks: 2,
  growth: 2,
  wholeBytes: 256 * 1024,
  keepsLast: false,
};
/** Passing so many rows takes about as long as finding and removing one. */
const passedWhileOneIsRemoved = 8;
/** For `Budget.noteWork`. */
const rowSteps = 50;

function emptyLists(): Lists {
  const list = (columnCount: number) => new SortedRows(new Slabs(slabsOptions), columnCount);
  return { byName: list(2), byNumber: list(3), byRank: list(ofRanked.end), byteLength: 0 };
}

export class ColdElements {
  readonly ties: TieGroups;
  /** No element has had a longer name. */
  nameLengthMax = 0;
  readonly #fingerprintOf: (name: Uint8Array) => number;
  #lists = emptyLists();

  constructor(fingerprintOf: (name: Uint8Array) => number, ties: TieGroups) {
    this.#fingerprintOf = fingerprintOf;
    this.ties = ties;
  }

  /** Both share their memory until one of them changes it. */
  copy(): ColdElements {
    const copy = new ColdElements(this.#fingerprintOf, this.ties);
    const { byName, byNumber, byRank, byteLength } = this.#lists;
    copy.#lists = {
      byName: byName.copy(),
      byNumber: byNumber.copy(),
      byRank: byRank.copy(),
      byteLength,
    };
    copy.nameLengthMax = this.nameLengthMax;
    return copy;
  }

  /** A copy that can only be walked, and only has these numbers. `to` is excluded. */
  copyBetween(from: number, to: number): ColdElements {
    const copy = new ColdElements(this.#fingerprintOf, this.ties);
    this.walk(from, ({ number, checksum, byteLength }) => {
      if (number < to) copy.#lists.byNumber.add(number, checksum, byteLength);
      return number < to;
    });
    return copy;
  }

  get count(): number {
    return this.#lists.byNumber.length;
  }

  /** Of all names and values. */
  get byteLength(): number {
    return this.#lists.byteLength;
  }

  get usedBytes(): number {
    const { byName, byNumber, byRank } = this.#lists;
    return byName.usedBytes + byNumber.usedBytes + byRank.usedBytes;
  }

  /** Others only read it. */
  get byRank(): SortedRows {
    return this.#lists.byRank;
  }

  // ---------------------------------------------------------------------------- finding

  /** The numbers of the elements that may have this name. */
  matches(name: Uint8Array): number[] {
    const numbers: number[] = [];
    if (name.length > this.nameLengthMax) return numbers;
    const fingerprint = this.#fingerprintOf(name);
    this.#lists.byName.walk(
      fingerprint,
      -Infinity,
      (row) => row[0] === fingerprint && numbers.push(row[1]!) > 0,
    );
    return numbers;
  }

  find(number: number): ColdElement | undefined {
    const row = this.#lists.byNumber.find(number);
    return row && elementOf(row);
  }

  /** As `find`, for one that must be cold. */
  get(number: number): ColdElement {
    const element = this.find(number);
    assert(element !== undefined, 'The lists of cold elements agree');
    return element;
  }

  /** From a number on, until the callback returns false. */
  walk(from: number, onElement: (element: ColdElement) => boolean): void {
    this.#lists.byNumber.walk(from, -Infinity, (row) => onElement(elementOf(row)));
  }

  walkNumbers(from: number, onNumber: (number: number) => boolean): void {
    this.#lists.byNumber.walk(from, -Infinity, (row) => onNumber(row[0]!));
  }

  countBelow(number: number): number {
    return this.#lists.byNumber.countBefore(number, -Infinity);
  }

  /** 0 when there are none. */
  get lastNumber(): number {
    return this.#lists.byNumber.last?.[0] ?? 0;
  }

  // ---------------------------------------------------------------------------- changes

  /** Returns false if it has to stay in memory, because its tie group is full. */
  add(element: Element): boolean {
    const { number, name, value, detail } = element;
    const lists = this.#lists;
    const fingerprint = this.#fingerprintOf(name);
    if (detail !== undefined) {
      const group = this.ties.groupOf(name);
      let place = group;
      lists.byRank.walk(detail, group, (row) => {
        if (row[ofRanked.detail] !== detail || row[ofRanked.place] !== place) return false;
        return ++place < group + tieGroupSize;
      });
      if (place === group + tieGroupSize) return false;
      lists.byRank.add(detail, place, number, fingerprint);
    }
    const byteLength = name.length + (value?.length ?? 0);
    this.#addNamed({ number, checksum: checksumOfElement(element), byteLength }, fingerprint);
    this.nameLengthMax = Math.max(this.nameLengthMax, name.length);
    return true;
  }

  /** Returns a function that undoes it. */
  remove({ number, name, detail }: Element): () => void {
    if (detail !== undefined) return this.#removeRanked(this.#rankedRowOf(detail, name, number));
    const fingerprint = this.#fingerprintOf(name);
    const removed = this.#removeNamed(number, fingerprint);
    return () => this.#addNamed(removed, fingerprint);
  }

  /** As `remove`, for rows of `byRank`, one behind the other. */
  removeRanked(rows: Float64Array, budget: Budget): () => void {
    const count = rows.length / ofRanked.end;
    if (count * passedWhileOneIsRemoved > this.count) return this.#rebuildWithout(rows, budget);
    const steps: (() => void)[] = [];
    for (let at = 0; at < rows.length; at += ofRanked.end) {
      budget.noteWork(passedWhileOneIsRemoved * rowSteps);
      steps.push(this.#removeRanked(rows.subarray(at, at + ofRanked.end)));
    }
    return () => {
      for (const undo of steps) undo();
    };
  }

  #rankedRowOf(detail: number, name: Uint8Array, number: number): Row {
    let found: Row | undefined;
    this.byRank.walk(detail, this.ties.groupOf(name), (row) => {
      if (row[ofRanked.number] === number) found = row;
      return found === undefined;
    });
    assert(found !== undefined, 'A cold element with a detail has a rank');
    return found;
  }

  #removeRanked(row: Row): () => void {
    const [detail, place] = [row[ofRanked.detail]!, row[ofRanked.place]!];
    const [number, fingerprint] = [row[ofRanked.number]!, row[ofRanked.fingerprint]!];
    this.byRank.remove(detail, place);
    const removed = this.#removeNamed(number, fingerprint);
    return () => {
      this.byRank.add(detail, place, number, fingerprint);
      this.#addNamed(removed, fingerprint);
    };
  }

  #addNamed({ number, checksum, byteLength }: ColdElement, fingerprint: number): void {
    const lists = this.#lists;
    lists.byName.add(fingerprint, number);
    lists.byNumber.add(number, checksum, byteLength);
    lists.byteLength += byteLength;
  }

  #removeNamed(number: number, fingerprint: number): ColdElement {
    const lists = this.#lists;
    const removed = this.get(number);
    lists.byName.remove(fingerprint, number);
    lists.byNumber.remove(number, removed.checksum);
    lists.byteLength -= removed.byteLength;
    return removed;
  }

  #rebuildWithout(rows: Float64Array, budget: Budget): () => void {
    const before = this.#lists;
    const after = emptyLists();
    const removed = rows.filter((_, at) => at % ofRanked.end === ofRanked.number).sort();
    const copy = (from: SortedRows, to: SortedRows, numberColumn: number): void => {
      from.walk(-Infinity, -Infinity, (row) => {
        budget.noteWork(rowSteps);
        const number = row[numberColumn]!;
        if (removed[lowerBound(removed.length, (at) => removed[at]! < number)] === number) {
          return true;
        }
        to.add(row[0]!, row[1], row[2], row[3]);
        if (to === after.byNumber) after.byteLength += row[2]!;
        return true;
      });
    };
    copy(before.byName, after.byName, 1);
    copy(before.byNumber, after.byNumber, 0);
    copy(before.byRank, after.byRank, ofRanked.number);
    this.#lists = after;
    return () => {
      this.#lists = before;
    };
  }
}

function elementOf(row: Row): ColdElement {
  return { number: row[0]!, checksum: row[1]!, byteLength: row[2]! };
}
