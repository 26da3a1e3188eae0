// Elements of a list that are next to each other in memory: a short list, or a node of a long one.
//
// A change makes a new block out of pieces of the old one and tells the rows that live.db gets.
// There an element has a position, by which the list is in order. In a block positions follow each
// other, so a change moves those behind it, or those in front of it: whatever is less.

import type { Buffer } from 'node:buffer';
import { isSameName } from '../base/bytes.js';
import { type Element, makeElement } from '../base/element.js';
import {
  countElements,
  elementEnd,
  type OnElement,
  packElement,
  readElement,
  seekElement,
  walkBackwards,
  walkForwards,
} from './listpack.js';

/** The positions of a block's elements, which are those of their rows. */
export interface Positions {
  /** The position of the first element. */
  readonly position: number;
  readonly count: number;
}

export interface ElementBlock extends Positions {
  /** The elements lie from `start` to `end`. */
  readonly bytes: Buffer;
  readonly start: number;
  readonly end: number;
}

/** Brings rows to live.db. */
export interface RowLog {
  /** The element at this position is new, or has changed. */
  put(position: number, element: Uint8Array): void;
  /**
   * No element is at these positions any more, from the first one up to the second. There may have
   * been none at some of them.
   */
  remove(from: number, to: number): void;
}

/** A block to be made. */
export interface ChangedBlock {
  /** The contents of its memory. They may be views into the old memory. */
  readonly pieces: readonly Uint8Array[];
  readonly count: number;
  /** Elements in front of all changes, and behind them. */
  readonly leading: number;
  readonly trailing: number;
}

/** Elements that lie one behind the other; false ends the walk. */
export type OnElements = (bytes: Buffer, start: number, end: number) => boolean;

/** Calls back with the element at `index` and all behind it, or all in front of it. */
export function walkFrom(
  { bytes, start, end, count }: ElementBlock,
  index: number,
  isBackwards: boolean,
  onElements: OnElements,
): boolean {
  const at = seekElement(bytes, start, end, count, index);
  return isBackwards ? onElements(bytes, start, elementEnd(bytes, at)) : onElements(bytes, at, end);
}

/** As `Collection.walk`, for blocks in their order. */
export function walkElements(
  blocks: Iterable<ElementBlock>,
  from: number,
  onElement: (element: Element) => boolean,
): void {
  for (const { bytes, start, end, position } of blocks) {
    let next = position;
    const isGoingOn = walkForwards(bytes, start, end, (_, at) => {
      const number = next++;
      return number < from || onElement(makeElement(number, readElement(bytes, at)));
    });
    if (!isGoingOn) return;
  }
}

/** `values` take the place of so many elements from `index` on. */
export function splice(
  block: ElementBlock,
  index: number,
  removedCount: number,
  values: readonly Uint8Array[],
): ChangedBlock {
  const { bytes, start, end, count } = block;
  const at = seekElement(bytes, start, end, count, index);
  const behind =
    removedCount === 1
      ? elementEnd(bytes, at)
      : seekElement(bytes, start, end, count, index + removedCount);
  const pieces = values.map(packElement);
  // A push or a pop has nothing on one side, and an empty view costs as much as any other.
  if (start < at) pieces.unshift(bytes.subarray(start, at));
  if (behind < end) pieces.push(bytes.subarray(behind, end));
  return {
    pieces,
    count: count + values.length - removedCount,
    leading: index,
    trailing: count - index - removedCount,
  };
}

/** Without up to `limit` elements that have these bytes. Undefined: there is none. */
export function withoutEqual(
  block: ElementBlock,
  packed: Buffer,
  limit: number,
  isBackwards: boolean,
): ChangedBlock | undefined {
  const { bytes, start, end, count } = block;
  const found: number[] = [];
  const onElement: OnElement = (_, at, behind) => {
    if (isElement(bytes, at, behind, packed)) found.push(at);
    return found.length < limit;
  };
  if (isBackwards) walkBackwards(bytes, start, end, onElement);
  else walkForwards(bytes, start, end, onElement);
  if (found.length === 0) return undefined;
  if (isBackwards) found.reverse();
  const pieces: Buffer[] = [];
  let from = start;
  for (const at of found) {
    pieces.push(bytes.subarray(from, at));
    from = at + packed.length;
  }
  pieces.push(bytes.subarray(from, end));
  // Only the elements that the search has passed are counted.
  const outer = count - countElements(bytes, found[0]!, from);
  const leading = isBackwards
    ? outer - countElements(bytes, from, end)
    : countElements(bytes, start, found[0]!);
  return { pieces, count: count - found.length, leading, trailing: outer - leading };
}

/** How many elements of the block `withoutEqual` has passed, up to the last one that it removed. */
export function passedCount({ count }: Positions, changed: ChangedBlock, isBackwards: boolean) {
  return count - (isBackwards ? changed.leading : changed.trailing);
}

/** The size of the elements that `passedCount` counts. */
export function passedBytes(block: ElementBlock, { pieces }: ChangedBlock, isBackwards: boolean) {
  return block.end - block.start - pieces.at(isBackwards ? 0 : -1)!.length;
}

/** Whether the element between `start` and `end` has these bytes. */
export function isElement(bytes: Buffer, start: number, end: number, packed: Buffer): boolean {
  return end - start === packed.length && isSameName(packed, bytes, start);
}

/** Fewer rows change when those in front keep their positions than when those behind do. */
export function keepsLeading({ leading, trailing }: ChangedBlock): boolean {
  return leading >= trailing;
}

/** Where the positions of its elements end. */
export function endOf({ position, count }: Positions): number {
  return position + count;
}

/** Tells what became of the rows of a block; `next` has the elements of `changed`. */
export function tellRows(
  rows: RowLog,
  before: Positions,
  next: ElementBlock,
  changed: ChangedBlock,
): void {
  const isLeadingKept = keepsLeading(changed);
  const isInPlace = next.position === before.position && next.count === before.count;
  const from = isLeadingKept || isInPlace ? changed.leading : 0;
  const to = isLeadingKept && !isInPlace ? next.count : next.count - changed.trailing;
  tellElements(rows, next, from, to);
  leave(rows, before, next);
}

/** Elements by their numbers in the block, from the first one up to the second. */
export function tellElements(rows: RowLog, block: ElementBlock, from: number, to: number): void {
  if (from >= to) return;
  const { bytes, start, end, count } = block;
  let at = seekElement(bytes, start, end, count, from);
  for (let index = from; index < to; index++) {
    rows.put(block.position + index, readElement(bytes, at));
    at = elementEnd(bytes, at);
  }
}

/** Tells the positions that a block does not have any more. */
export function leave(rows: RowLog, before: Positions, next: Positions): void {
  const end = endOf(before);
  removeRows(rows, before.position, Math.min(next.position, end));
  removeRows(rows, Math.max(endOf(next), before.position), end);
}

function removeRows(rows: RowLog, from: number, to: number): void {
  if (from < to) rows.remove(from, to);
}
