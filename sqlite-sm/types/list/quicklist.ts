// A long list: blocks of elements, one behind the other.
//
//   node │ free │ element │ element │ element │ ─▶ node │ element │ … │ free │
//
// The first and the last node have free space, so a push or a pop at either end touches no other
// element. All nodes in between are as long as their elements. A change in the middle makes its
// node anew: a node is short.
//
// Rows. A node has the position of its first element, and the others follow it
// (`element-block.ts`). Between two nodes a stretch of positions is left out, for what is inserted
// there. So a push or a pop changes one row, and a change in the middle those of half a node at
// most.
//
// Undo. A block is overwritten only where no element is. An element that a pop has taken out is
// still there, and comes back with its node; a push of the same command saves what it overwrites.

import { Buffer } from 'node:buffer';
import {
  type ChangedBlock,
  type ElementBlock,
  endOf,
  keepsLeading,
  leave,
  type OnElements,
  passedCount,
  type RowLog,
  splice,
  tellRows,
  walkFrom,
  withoutEqual,
} from '../../memory/element-block.js';
import { fitsOneLoad, type Large } from '../../memory/large-values.js';
import { ListNodes, type SavedBytes } from '../../memory/list-nodes.js';
import {
  elementByteLength,
  elementEnd,
  packElement,
  readElement,
  seekElement,
  writeElement,
} from '../../memory/listpack.js';
import { ListNode } from '../../memory/node-sequence.js';
import type { Undo, UndoStep } from '../../memory/undo.js';
import { freeBefore, freeBehind, gap, gapMin, makeSpace, spread } from './node-positions.js';

/** Longer elements have a node of their own. */
const nodeBytesMax = 2048;
const positionMax = 2 ** 52;
/** A node that is filled no more is made shorter when this share of it is free. */
const spareShare = 1 / 16;

export class Quicklist implements Large {
  readonly #undo: Undo;
  readonly #nodes: ListNodes;
  /** The running command has taken out elements that an undo may want. */
  #hasDropped = false;
  /** Made once, because every pop needs it. */
  readonly #endOfDrops: UndoStep = {
    undo: () => {
      this.#hasDropped = false;
    },
    settle: () => {
      this.#hasDropped = false;
    },
  };
  /** The log of the caller that changes the list. It is set before each change. */
  rows: RowLog = noRows;

  /** With the elements of another list, or empty. */
  constructor(undo: Undo, source?: Quicklist) {
    this.#undo = undo;
    this.#nodes = new ListNodes(undo, source === undefined ? undefined : source.#nodes);
  }

  get usedBytes(): number {
    return this.#nodes.usedBytes;
  }

  get leavableBytes(): number {
    const { usedBytes } = this;
    return fitsOneLoad(usedBytes, this.length) ? usedBytes : 0;
  }

  get length(): number {
    return this.#nodes.elementCount;
  }

  /** The size of the packed elements. */
  get byteLength(): number {
    return this.#nodes.byteLength;
  }

  // ---------------------------------------------------------------------------- as a whole

  /**
   * Blocks with all elements from a position on; the first may have some before it. Nothing may
   * change.
   */
  *blocks(from = Number.NEGATIVE_INFINITY): IterableIterator<ElementBlock> {
    const nodes = this.#nodes;
    for (let number = nodes.findPosition(from); number < nodes.length; number++) {
      yield this.#nodes.locate(nodes.at(number));
    }
  }

  /** Adds elements that have their positions already, without reporting a change. */
  take(block: ElementBlock): void {
    const { bytes, start, end, position } = block;
    for (let at = start, before = 0; at < end; ) {
      const from = at;
      const first = before;
      do {
        at = elementEnd(bytes, at);
        before++;
      } while (at < end && elementEnd(bytes, at) - from <= nodeBytesMax);
      const made = this.#nodes.make([bytes.subarray(from, at)]);
      this.#nodes.insert(this.#nodes.length, made, {
        position: position + first,
        count: before - first,
      });
    }
  }

  /** Adds the last element as the file has it, without reporting a change. */
  load(position: number, element: Uint8Array): void {
    const { rows } = this;
    this.rows = noRows;
    const last = this.#nodes.length - 1;
    const isNext = last >= 0 && endOf(this.#nodes.at(last)) === position;
    if (!isNext || this.#fillLast([element], 0) === 0) {
      if (last >= 0) this.#trim(last);
      this.#addEmpty(last + 1, position, element, false);
      this.#fillLast([element], 0);
    }
    this.rows = rows;
  }

  /** As cheap for millions of elements as for thousands. */
  copy(): Quicklist {
    return new Quicklist(this.#undo, this);
  }

  // ---------------------------------------------------------------------------- reads

  /** A copy. The element must be there. */
  read(index: number): Buffer {
    const { number, before } = this.#nodes.findElement(index);
    const { bytes, start, end, count } = this.#nodes.locate(this.#nodes.at(number));
    return readElement(bytes, seekElement(bytes, start, end, count, index - before));
  }

  /** From an element on, to the last or to the first: each call has those of one node. */
  walkBlocks(index: number, isBackwards: boolean, onElements: OnElements): void {
    if (index < 0 || index >= this.length) return;
    const nodes = this.#nodes;
    const { number, before } = nodes.findElement(index);
    let isGoingOn = walkFrom(
      nodes.locate(nodes.at(number)),
      index - before,
      isBackwards,
      onElements,
    );
    const step = isBackwards ? -1 : 1;
    for (let next = number + step; isGoingOn && next >= 0 && next < nodes.length; next += step) {
      const { bytes, start, end } = nodes.locate(nodes.at(next));
      isGoingOn = onElements(bytes, start, end);
    }
  }

  // ---------------------------------------------------------------------------- ends

  /** One after the other, so that the last one is the outermost. */
  push(values: readonly Uint8Array[], isLeft: boolean): void {
    for (let next = 0; next < values.length; ) {
      next = isLeft ? this.#fillFirst(values, next) : this.#fillLast(values, next);
      if (next < values.length) this.#addNode(values[next] as Uint8Array, isLeft);
    }
  }

  /** Takes out so many elements, which must be there. */
  drop(count: number, isLeft: boolean): void {
    if (count === 0) return;
    if (count === this.length) return this.#remove(0, this.#nodes.length);
    // The node with the first element behind the border between what goes and what stays.
    const border = isLeft ? count : this.length - count;
    const { number, before } = this.#nodes.findElement(border);
    const inFront = border - before;
    if (isLeft) this.#remove(0, number);
    else this.#remove(inFront > 0 ? number + 1 : number, this.#nodes.length);
    if (inFront === 0) return;
    const at = isLeft ? 0 : number;
    const node = this.#nodes.at(at);
    this.#dropInNode(at, node, isLeft ? inFront : node.count - inFront, isLeft);
  }

  /** Adds as many values as fit. Returns the index of the first one that did not. */
  #fillLast(values: readonly Uint8Array[], first: number): number {
    const number = this.#nodes.length - 1;
    if (number < 0) return first;
    const node = this.#nodes.at(number);
    const { bytes, base } = this.#nodes.locateToWrite(node);
    const overwritten = this.#saved(node, node.end, node.capacity);
    let { end } = node;
    let next = first;
    for (; next < values.length; next++) {
      const value = values[next] as Uint8Array;
      if (end + elementByteLength(value) > node.capacity) break;
      end = writeElement(bytes, base + end, value) - base;
      this.rows.put(endOf(node) + next - first, value);
    }
    if (next === first) return next;
    const { start, position } = node;
    const count = node.count + next - first;
    this.#nodes.resize(number, node, new ListNode(node, start, end, count, position), overwritten);
    return next;
  }

  #fillFirst(values: readonly Uint8Array[], first: number): number {
    if (this.#nodes.length === 0) return first;
    const node = this.#nodes.at(0);
    const { bytes, base } = this.#nodes.locateToWrite(node);
    const overwritten = this.#saved(node, 0, node.start);
    let { start } = node;
    let next = first;
    for (; next < values.length; next++) {
      const value = values[next] as Uint8Array;
      const byteLength = elementByteLength(value);
      if (byteLength > start) break;
      start -= byteLength;
      writeElement(bytes, base + start, value);
      this.rows.put(node.position - 1 - (next - first), value);
    }
    if (next === first) return next;
    const position = node.position - (next - first);
    const count = node.count + next - first;
    this.#nodes.resize(0, node, new ListNode(node, start, node.end, count, position), overwritten);
    return next;
  }

  /** Free space of a node that is about to be written. Its old bytes are rarely needed again. */
  #saved(node: ListNode, start: number, end: number): SavedBytes | undefined {
    if (!this.#hasDropped) return undefined;
    const { bytes, base } = this.#nodes.locate(node);
    return { bytes: Buffer.from(bytes.subarray(base + start, base + end)), start };
  }

  /** The node that was the outermost so far releases its free space. */
  #addNode(value: Uint8Array, isLeft: boolean): void {
    const nodes = this.#nodes;
    const number = isLeft ? 0 : nodes.length;
    let position = 0;
    if (nodes.length > 0) {
      const at = isLeft ? 0 : nodes.length - 1;
      this.#trim(at);
      const node = nodes.at(at);
      position = isLeft ? node.position - gap : node.position + node.count + gap;
      if (Math.abs(position) > positionMax) {
        spread(nodes, this.rows, 0, nodes.length);
        return this.#addNode(value, isLeft);
      }
    }
    this.#addEmpty(number, position, value, isLeft);
  }

  /** The new node has free space at one end, at least for this element. */
  #addEmpty(number: number, position: number, value: Uint8Array, isLeft: boolean): void {
    const byteLength = elementByteLength(value);
    const capacity = byteLength > nodeBytesMax / 2 ? byteLength : nodeBytesMax;
    const edge = isLeft ? capacity : 0;
    this.#nodes.insert(number, this.#nodes.allocate(capacity, edge, edge), { position, count: 0 });
  }

  #dropInNode(number: number, node: ListNode, count: number, isLeft: boolean): void {
    const { bytes, base, start, end } = this.#nodes.locate(node);
    const at = seekElement(bytes, start, end, node.count, isLeft ? count : node.count - count);
    const left = node.count - count;
    const next = isLeft
      ? new ListNode(node, at - base, node.end, left, node.position + count)
      : new ListNode(node, node.start, at - base, left, node.position);
    leave(this.rows, node, next);
    this.#nodes.resize(number, node, next);
    this.#noteDropped();
  }

  #noteDropped(): void {
    if (this.#hasDropped) return;
    this.#hasDropped = true;
    this.#undo.push(this.#endOfDrops);
  }

  // ---------------------------------------------------------------------------- the middle

  /** The element must be there. */
  set(index: number, value: Uint8Array): void {
    const { number, before } = this.#nodes.findElement(index);
    const { count } = this.#nodes.at(number);
    const offset = index - before;
    if (count === 1 || this.#hasSpace(number, value)) return this.#splice(number, offset, 1, value);
    this.#split(number, Math.max(1, offset));
    this.set(index, value);
  }

  /** Before the element that has this index now, or at the end. */
  insert(index: number, value: Uint8Array): void {
    if (index === 0 || index === this.length) return this.push([value], index === 0);
    const { number, before } = this.#nodes.findElement(index);
    const offset = index - before;
    if (this.#hasSpace(number, value)) return this.#splice(number, offset, 0, value);
    if (offset > 0) {
      this.#split(number, offset);
      return this.insert(index, value);
    }
    if (!this.#hasSpace(number - 1, value)) return this.#insertBetween(number, value);
    this.#splice(number - 1, this.#nodes.at(number - 1).count, 0, value);
  }

  /**
   * Takes out up to `limit` elements that are equal to this one. Returns how many it has passed.
   */
  removeEqual(value: Uint8Array, limit: number, isBackwards: boolean): number {
    const nodes = this.#nodes;
    const sought = packElement(value);
    let rest = limit;
    let passed = 0;
    let number = isBackwards ? nodes.length - 1 : 0;
    while (rest > 0 && number >= 0 && number < nodes.length) {
      const node = nodes.at(number);
      const changed = withoutEqual(nodes.locate(node), sought, rest, isBackwards);
      rest -= node.count - (changed ?? node).count;
      passed += rest > 0 ? node.count : passedCount(node, changed!, isBackwards);
      if (changed !== undefined) this.#replace(number, changed);
      // Without the node, the next one has its number.
      if (isBackwards) number--;
      else if (changed?.count !== 0) number++;
    }
    return passed;
  }

  /** In a node, `value` takes the place of so many elements. */
  #splice(number: number, offset: number, removedCount: number, value: Uint8Array): void {
    const block = this.#nodes.locate(this.#nodes.at(number));
    this.#replace(number, splice(block, offset, removedCount, [value]));
  }

  /** No element changes, nor its position. */
  #split(number: number, offset: number): void {
    const node = this.#nodes.at(number);
    const { bytes, start, end } = this.#nodes.locate(node);
    const at = seekElement(bytes, start, end, node.count, offset);
    const first = this.#nodes.make([bytes.subarray(start, at)]);
    const second = this.#nodes.make([bytes.subarray(at, end)]);
    this.#nodes.change(number, node, { ...first, count: offset });
    const position = node.position + offset;
    const count = node.count - offset;
    this.#nodes.insert(number + 1, second, { position, count });
  }

  #insertBetween(number: number, value: Uint8Array): void {
    const before = endOf(this.#nodes.at(number - 1));
    const free = this.#nodes.at(number).position - before;
    if (free < gapMin) {
      makeSpace(this.#nodes, this.rows, number);
      return this.#insertBetween(number, value);
    }
    const position = before + Math.floor(free / 2);
    this.#nodes.insert(number, this.#nodes.make([packElement(value)]), { position, count: 1 });
    this.rows.put(position, value);
  }

  #hasSpace(number: number, value: Uint8Array): boolean {
    const { start, end } = this.#nodes.at(number);
    return end - start + elementByteLength(value) <= nodeBytesMax;
  }

  // ---------------------------------------------------------------------------- nodes

  #replace(number: number, changed: ChangedBlock): void {
    const node = this.#nodes.at(number);
    const { count } = changed;
    if (count === 0) return this.#remove(number, number + 1);
    const more = count - node.count;
    const isLeadingKept = keepsLeading(changed);
    if (
      more > (isLeadingKept ? freeBehind(this.#nodes, number) : freeBefore(this.#nodes, number))
    ) {
      makeSpace(this.#nodes, this.rows, number);
      return this.#replace(number, changed);
    }
    const position = isLeadingKept ? node.position : node.position - more;
    const next = { ...this.#nodes.make(changed.pieces), count, position };
    this.#nodes.change(number, node, next);
    tellRows(this.rows, node, this.#nodes.locate(this.#nodes.at(number)), changed);
  }

  /** A node that gets no more pushes keeps only the space that it needs. */
  #trim(number: number): void {
    const node = this.#nodes.at(number);
    const { bytes, start, end } = this.#nodes.locate(node);
    if (end - start >= node.capacity * (1 - spareShare)) return;
    this.#nodes.change(number, node, this.#nodes.make([bytes.subarray(start, end)]));
  }

  /** Nodes from one number up to another. Between them there are no rows. */
  #remove(from: number, to: number): void {
    if (from === to) return;
    this.rows.remove(this.#nodes.at(from).position, endOf(this.#nodes.at(to - 1)));
    this.#nodes.remove(from, to);
  }
}

const noRows: RowLog = { put: () => {}, remove: () => {} };
