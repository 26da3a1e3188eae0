// A sorted list of rows with up to four numbers each, in as few bytes as the numbers allow.
//
//   runs   │ 512 rows │ 512 rows │ …     each in a block of the slabs
//   row    │ column 0 │ column 1 │ …     each as its distance from a base that the run has
//
// Rows are ordered by their first two columns. The numbers of neighbouring rows are usually close
// to each other, so an id or a time takes two to four bytes instead of eight
// (frame-of-reference encoding). A column with a fraction or a very large number holds doubles.

import assert from 'node:assert/strict';
import { lowerBound } from '../base/lower-bound.js';
import type { Slabs } from './slabs.js';

const rowsMax = 512;
const columnsMax = 4;
/** Blocks grow in steps, or a short run would be copied for each new row. */
const stepBytes = 128;
/** Among random numbers, most rows are at most so far from where even gaps would put them. */
const guessMargin = 14;
const distanceBytesMax = 6;
const doubleBytes = 8;
const distanceLimits = Array.from({ length: distanceBytesMax + 1 }, (_, bytes) => 256 ** bytes);

/** It is valid until the next call of the list. Columns that the list does not have are 0. */
export type Row = Readonly<Float64Array>;

interface Run {
  block: number;
  count: number;
  rowBytes: number;
  /** The bytes of each column, in four bits. */
  widths: number;
  /** A bit for each column that equals its base in all rows, whatever their bytes say. */
  constants: number;
  /** The base of each column, and then the second column of the run's lower bound. */
  readonly bases: number[];
}

const double = new Float64Array(1);
const bytesOfDouble = new Uint8Array(double.buffer);
/** The rows of runs that are being rewritten. */
const unpacked = new Float64Array((rowsMax + 1) * columnsMax);

export class SortedRows {
  readonly #slabs: Slabs;
  readonly #columnCount: number;
  /** None is empty. */
  readonly #runs: Run[] = [];
  /** The first column of each run's lower bound. Searching the runs would miss the cache. */
  readonly #bounds: number[] = [];
  /** How many rows lie before each of the first runs. The others are counted on demand. */
  readonly #starts: number[] = [];
  readonly #row = new Float64Array(columnsMax);
  #length = 0;
  /** No row has a greater first column. Ids are mostly added in order, which needs no search. */
  #greatest = Number.NEGATIVE_INFINITY;

  constructor(slabs: Slabs, columnCount: number) {
    assert(columnCount <= columnsMax, 'A row has too many columns');
    this.#slabs = slabs;
    this.#columnCount = columnCount;
  }

  get length(): number {
    return this.#length;
  }

  /** The memory of its slabs, which it may share with other lists. */
  get usedBytes(): number {
    return this.#slabs.usedBytes;
  }

  /** With a copy of the slabs, whose memory both use until one of them changes it. */
  copy(): SortedRows {
    const copy = new SortedRows(this.#slabs.copy(), this.#columnCount);
    for (const run of this.#runs) copy.#runs.push({ ...run, bases: [...run.bases] });
    for (const bound of this.#bounds) copy.#bounds.push(bound);
    copy.#length = this.#length;
    copy.#greatest = this.#greatest;
    return copy;
  }

  /** No row may have the same first two columns. */
  add(first: number, second = 0, third = 0, fourth = 0): void {
    const row = this.#row;
    row[0] = first;
    row[1] = second;
    row[2] = third;
    row[3] = fourth;
    this.#length++;
    const isLast = first > this.#greatest;
    if (isLast) this.#greatest = first;
    if (this.#runs.length === 0) return this.#appendRun();
    const number = isLast ? this.#runs.length - 1 : this.#runOf(first, second);
    const run = this.#runs[number]!;
    const at = isLast ? run.count : this.#placeIn(number, first, second);
    this.#forgetStartsBehind(number);
    if (run.count < rowsMax && this.#fits(run)) return this.#insert(run, at);
    // Rows that come in order fill their runs completely.
    if (at === rowsMax && number === this.#runs.length - 1) return this.#appendRun();
    const count = this.#unpack(run, 0) + 1;
    unpacked.copyWithin((at + 1) * columnsMax, at * columnsMax, (count - 1) * columnsMax);
    unpacked.set(row, at * columnsMax);
    // Not in the middle. With random rows, all runs would then outgrow their blocks at about the
    // same time. None could use the block that another has left, and all of them would be garbage.
    const end = count > rowsMax ? rowsMax / 4 + (at >>> 1) : count;
    this.#pack(run, 0, end);
    if (end < count) this.#addRun(number + 1, end, count);
  }

  /** The row with these first two columns must exist. */
  remove(first: number, second = 0): void {
    const number = this.#runOf(first, second);
    const run = this.#runs[number]!;
    const at = this.#placeIn(number, first, second);
    const row = at < run.count ? this.#read(run, at) : undefined;
    assert(row?.[0] === first && row[1] === second, 'A row to remove was not there');
    this.#length--;
    this.#forgetStartsBehind(number);
    if (run.count === 1) {
      this.#slabs.free(run.block);
      return this.#dropRun(number);
    }
    this.#slabs.own(run.block);
    const { bytes } = this.#slabs.locate(run.block, false);
    const start = this.#slabs.offset + at * run.rowBytes;
    bytes.copyWithin(start, start + run.rowBytes, this.#slabs.offset + run.count * run.rowBytes);
    this.#setCount(run, run.count - 1);
    const next = this.#runs[number + 1];
    if (next === undefined || run.count + next.count > rowsMax / 2) return;
    this.#pack(run, 0, this.#unpack(next, this.#unpack(run, 0)));
    this.#dropRun(number + 1);
  }

  /**
   * Gives a column the same number in all rows, without visiting them. It must not be sorted by.
   */
  fill(column: number, value: number): void {
    for (const run of this.#runs) {
      run.bases[column] = value;
      run.constants |= 1 << column;
    }
  }

  /** The first row with this first column. */
  find(first: number): Row | undefined {
    let found: Row | undefined;
    this.walk(first, Number.NEGATIVE_INFINITY, (row) => {
      if (row[0] === first) found = row;
      return false;
    });
    return found;
  }

  /** Calls back from the first row that is not before these columns, until it returns false. */
  walk(first: number, second: number, onRow: (row: Row) => boolean): void {
    if (this.#length === 0) return;
    const number = this.#runOf(first, second);
    this.#walk(number, this.#placeIn(number, first, second), onRow);
  }

  /** As `walk`, from the row with this number in the order. */
  walkFrom(rank: number, onRow: (row: Row) => boolean): void {
    if (rank >= this.#length) return;
    const number = this.#runWithRank(rank);
    this.#walk(number, rank - this.#starts[number]!, onRow);
  }

  #walk(firstRun: number, firstAt: number, onRow: (row: Row) => boolean): void {
    for (let number = firstRun, at = firstAt; number < this.#runs.length; number++, at = 0) {
      const run = this.#runs[number]!;
      for (; at < run.count; at++) if (!onRow(this.#read(run, at))) return;
    }
  }

  /** How many rows are before these columns. */
  countBefore(first: number, second: number): number {
    if (this.#length === 0) return 0;
    const number = this.#runOf(first, second);
    while (this.#starts.length <= number) this.#countNextStart();
    return this.#starts[number]! + this.#placeIn(number, first, second);
  }

  get last(): Row | undefined {
    const run = this.#runs.at(-1);
    return run && this.#read(run, run.count - 1);
  }

  /** The row with this number in the order, from 0. */
  at(rank: number): Row {
    assert(rank >= 0 && rank < this.#length, 'There are not that many rows');
    const number = this.#runWithRank(rank);
    return this.#read(this.#runs[number]!, rank - this.#starts[number]!);
  }

  // ---------------------------------------------------------------------------- searching

  #runWithRank(rank: number): number {
    const starts = this.#starts;
    while (starts.length < this.#runs.length && (starts[starts.length - 1] ?? 0) <= rank) {
      this.#countNextStart();
    }
    return lowerBound(starts.length, (each) => starts[each]! <= rank) - 1;
  }

  #countNextStart(): void {
    const last = this.#starts.length - 1;
    this.#starts.push(last < 0 ? 0 : this.#starts[last]! + this.#runs[last]!.count);
  }

  /** The last run whose bound is not behind these columns, or the first run. */
  #runOf(first: number, second: number): number {
    const bounds = this.#bounds;
    let low = 1;
    let high = bounds.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const bound = bounds[middle]!;
      const isBehind =
        bound === first ? this.#runs[middle]!.bases[columnsMax]! > second : bound > first;
      if (isBehind) high = middle;
      else low = middle + 1;
    }
    return low - 1;
  }

  /**
   * How many rows of the run with this number are before these columns. Each step of a binary
   * search would miss the processor's cache, so it begins where evenly spread rows would have them.
   */
  #placeIn(number: number, first: number, second: number): number {
    const run = this.#runs[number]!;
    const { bytes } = this.#slabs.locate(run.block, false);
    const { offset } = this.#slabs;
    const { rowBytes, bases } = run;
    const width = widthOf(run, 0);
    let low = 0;
    let high = run.count;
    const bound = this.#bounds[number]!;
    const nextBound = this.#bounds[number + 1] ?? this.#greatest;
    // It is 0 if the bounds are equal or infinite.
    const guess = (high * ((first - bound) / (nextBound - bound))) | 0;
    for (let probe = guess - guessMargin, step = 0; low < high; probe += 2 * guessMargin, step++) {
      const middle = step < 2 && probe >= low && probe < high ? probe : (low + high) >>> 1;
      const start = offset + middle * rowBytes;
      const value = readNumber(bytes, start, width, bases[0]!);
      const isBefore =
        value === first
          ? readNumber(bytes, start + width, widthOf(run, 1), bases[1]!) < second
          : value < first;
      if (isBefore) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  #forgetStartsBehind(number: number): void {
    if (this.#starts.length > number + 1) this.#starts.length = number + 1;
  }

  // ---------------------------------------------------------------------------- one row

  #read(run: Run, at: number, into = this.#row, position = 0): Row {
    const { bytes } = this.#slabs.locate(run.block, false);
    let start = this.#slabs.offset + at * run.rowBytes;
    for (let column = 0; column < this.#columnCount; column++) {
      const width = widthOf(run, column);
      const base = run.bases[column]!;
      const isConstant = (run.constants & (1 << column)) !== 0;
      into[position + column] = isConstant ? base : readNumber(bytes, start, width, base);
      start += width;
    }
    return into;
  }

  #write(run: Run, at: number, from: Float64Array, position: number): void {
    const { bytes } = this.#slabs.locate(run.block, false);
    let start = this.#slabs.offset + at * run.rowBytes;
    for (let column = 0; column < this.#columnCount; column++) {
      const width = widthOf(run, column);
      writeNumber(bytes, start, width, run.bases[column]!, from[position + column]!);
      start += width;
    }
  }

  /** Whether the run can hold `#row` with its present bases and widths. */
  #fits(run: Run): boolean {
    for (let column = 0; column < this.#columnCount; column++) {
      const width = run.constants & (1 << column) ? 0 : widthOf(run, column);
      if (width === doubleBytes) continue;
      const value = this.#row[column]!;
      const distance = value - run.bases[column]!;
      if (!(isSmallInteger(value) && distance >= 0 && distance < distanceLimits[width]!)) {
        return false;
      }
    }
    return true;
  }

  #insert(run: Run, at: number): void {
    const { count, rowBytes } = run;
    this.#setCount(run, count + 1);
    this.#slabs.own(run.block);
    const { bytes } = this.#slabs.locate(run.block, false);
    const start = this.#slabs.offset + at * rowBytes;
    if (at < count) bytes.copyWithin(start + rowBytes, start, start + (count - at) * rowBytes);
    this.#write(run, at, this.#row, 0);
  }

  // ---------------------------------------------------------------------------- whole runs

  /** Moves the rows to a block of another size if necessary. */
  #setCount(run: Run, count: number): void {
    const slabs = this.#slabs;
    const keptBytes = Math.min(run.count, count) * run.rowBytes;
    run.count = count;
    if (slabs.isSizeFor(run.block, blockBytesOf(run))) return;
    const { bytes } = slabs.locate(run.block, false);
    const kept = bytes.subarray(slabs.offset, slabs.offset + keptBytes);
    const block = slabs.allocate(blockBytesOf(run));
    slabs.locate(block, false).bytes.set(kept, slabs.offset);
    slabs.free(run.block);
    run.block = block;
  }

  /** Puts the rows into `unpacked` from a position on, and frees their block. Returns their end. */
  #unpack(run: Run, first: number): number {
    for (let at = 0; at < run.count; at++) this.#read(run, at, unpacked, (first + at) * columnsMax);
    this.#slabs.free(run.block);
    return first + run.count;
  }

  /** Gives the run a new block with these rows of `unpacked`. */
  #pack(run: Run, first: number, end: number): void {
    run.count = end - first;
    run.rowBytes = run.widths = run.constants = 0;
    for (let column = 0; column < this.#columnCount; column++) {
      const { width, base } = encodingOf(column, first, end);
      run.bases[column] = base;
      run.widths |= width << (4 * column);
      run.rowBytes += width;
    }
    run.block = this.#slabs.allocate(blockBytesOf(run));
    for (let at = first; at < end; at++) this.#write(run, at - first, unpacked, at * columnsMax);
  }

  /** With `#row` alone. */
  #appendRun(): void {
    unpacked.set(this.#row);
    this.#addRun(this.#runs.length, 0, 1);
  }

  #addRun(number: number, first: number, end: number): void {
    const second = this.#columnCount > 1 ? unpacked[first * columnsMax + 1]! : 0;
    const bases = [0, 0, 0, 0, second];
    const run = { block: 0, count: 0, rowBytes: 0, widths: 0, constants: 0, bases };
    this.#pack(run, first, end);
    this.#runs.splice(number, 0, run);
    this.#bounds.splice(number, 0, unpacked[first * columnsMax]!);
  }

  #dropRun(number: number): void {
    this.#runs.splice(number, 1);
    this.#bounds.splice(number, 1);
    if (this.#starts.length > number) this.#starts.length = number;
  }
}

function widthOf({ widths }: Run, column: number): number {
  return (widths >>> (4 * column)) & 15;
}

function blockBytesOf({ count, rowBytes }: Run): number {
  return Math.max(1, Math.ceil((count * rowBytes) / stepBytes)) * stepBytes;
}

/** Differences of such numbers are exact. */
function isSmallInteger(value: number): boolean {
  return Number.isInteger(value) && Math.abs(value) < 2 ** 52;
}

/** For a column of these rows of `unpacked`. */
function encodingOf(column: number, first: number, end: number): { width: number; base: number } {
  let least = Number.POSITIVE_INFINITY;
  let greatest = Number.NEGATIVE_INFINITY;
  for (let at = first; at < end; at++) {
    const value = unpacked[at * columnsMax + column]!;
    if (!isSmallInteger(value)) return { width: doubleBytes, base: 0 };
    least = Math.min(least, value);
    greatest = Math.max(greatest, value);
  }
  const width = distanceLimits.findIndex((limit) => greatest - least < limit);
  if (width < 0) return { width: doubleBytes, base: 0 };
  // With room on both sides. Otherwise falling numbers would each have the run rewritten.
  return { width, base: least - Math.floor((distanceLimits[width]! - 1 - (greatest - least)) / 2) };
}

function readNumber(bytes: Uint8Array, start: number, width: number, base: number): number {
  if (width === doubleBytes) {
    for (let at = 0; at < doubleBytes; at++) bytesOfDouble[at] = bytes[start + at]!;
    return double[0]!;
  }
  let distance = 0;
  for (let at = start + width - 1; at >= start; at--) distance = distance * 256 + bytes[at]!;
  return base + distance;
}

function writeNumber(
  bytes: Uint8Array,
  start: number,
  width: number,
  base: number,
  value: number,
): void {
  if (width === doubleBytes) {
    double[0] = value;
    bytes.set(bytesOfDouble, start);
    return;
  }
  const distance = value - base;
  const high = distance / 2 ** 32;
  for (let at = 0; at < width; at++) {
    bytes[start + at] = at < 4 ? distance >>> (8 * at) : high >>> (8 * (at - 4));
  }
}
