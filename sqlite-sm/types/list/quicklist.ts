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
// Memory. Nodes that live.db has can leave memory, as segments (`list-eviction.ts`). A push reads
// none of them. Whatever changes an element first makes its node hot.
//
// Undo. A block is overwritten only where no element is. An element that a pop has taken out is
// still there, and comes back with its node; a push of the same command saves what it overwrites.

import { Buffer } from 'node:buffer';
import type { ColdRange, Element, NumberRange } from '../../base/element.js';
import type { SegmentHome } from '../../keyspace/containers/row-source.js';
import {
  type ChangedBlock,
  type ElementBlock,
  endOf,
  keepsLeading,
  leave,
  passedBytes,
  passedCount,
  type RowLog,
  splice,
  tellRows,
  withoutEqual,
} from '../../memory/element-block.js';
import { type Eviction, fitsOneLoad, type Large } from '../../memory/large-values.js';
import {
  elementByteLength,
  elementEnd,
  packElement,
  seekElement,
  writeElement,
} from '../../memory/listpack.js';
import { ListNode } from '../../memory/node-sequence.js';
import type { Undo, UndoStep } from '../../memory/undo.js';
import { ListEviction } from './list-eviction.js';
import { isCold, ListNodes, type NodesCopy, type SavedBytes } from './list-nodes.js';
import { patchNodes } from './list-patch.js';
import { ListReader } from './list-reader.js';
import { extentOfRange, findInPage, nodeBytesMax } from './list-segment.js';
import {
  freeBefore,
  freeBehind,
  gap,
  gapMin,
  makeSpace,
  spread,
  thawAll,
} from './node-positions.js';
import type { SearchPrice } from './search-price.js';

/** The positions of a queue move on until it is empty. Beyond this, all its rows are rewritten. */
const positionMax = 2 ** 52;
/** A node that is filled no more is made shorter when this share of it is free. */
const spareShare = 1 / 16;

export class Quicklist implements Large {
  readonly reader: ListReader;
  readonly #undo: Undo;
  readonly #nodes: ListNodes;
  /** Undefined until it is first asked to evict. */
  #eviction: ListEviction | undefined;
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

  /** With elements of another list, or empty. */
  constructor(home: SegmentHome, copy?: NodesCopy) {
    this.#undo = home.owner.undo;
    this.#nodes = new ListNodes(home, copy);
    this.reader = new ListReader(this.#nodes);
    if (this.#nodes.segmentCount > 0) this.#eviction = new ListEviction(this.#nodes);
  }

  get usedBytes(): number {
    return this.#nodes.usedBytes;
  }

  get leavesInParts(): boolean {
    return this.#nodes.segmentCount > 0 || !fitsOneLoad(this.usedBytes, this.length);
  }

  get leavableBytes(): number {
    return this.#nodes.hotBytes;
  }

  get coldBytes(): number {
    return this.#nodes.segments?.cache.coldBytes ?? 0;
  }

  evict(eviction: Eviction): boolean {
    this.#eviction ??= new ListEviction(this.#nodes);
    return this.#eviction.evict(eviction);
  }

  get length(): number {
    return this.#nodes.elementCount;
  }

  /** The size of the packed elements. */
  get byteLength(): number {
    return this.#nodes.byteLength;
  }

  // ---------------------------------------------------------------------------- as a whole

  /** Adds elements that have their positions already, without reporting a change. */
  take(block: ElementBlock): void {
    const { bytes, start, end, position } = block;
    for (let at = start, before = 0; at < end;) {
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
    const isNext = last >= 0 && this.#nodes.endOf(this.#nodes.at(last)) === position;
    if (!isNext || this.#fillLast([element], 0) === 0) {
      if (last >= 0) this.#trim(last);
      this.#addEmpty(last + 1, position, element, false);
      this.#fillLast([element], 0);
    }
    this.rows = rows;
  }

  /** As `load`, for a segment. */
  loadCold(range: ColdRange): void {
    const nodes = this.#nodes;
    if (nodes.length > 0) this.#trim(nodes.length - 1);
    nodes.putSegment(nodes.length, nodes.length, extentOfRange(range));
    this.#eviction ??= new ListEviction(nodes);
  }

  /** As in `Collection`. */
  patch(removed: readonly NumberRange[], elements: readonly Element[]): void {
    patchNodes(this.#nodes, this.rows, removed, elements);
  }

  /** As cheap for millions of elements as for thousands. */
  copy(): Quicklist {
    return this.#copy(0, this.#nodes.length, undefined);
  }

  copyAs(collection: number): Quicklist {
    return this.#copy(0, this.#nodes.length, collection);
  }

  /**
   * As `copy`, of the nodes that have the elements from one index up to another. `before`: how many
   * elements are before those nodes.
   */
  copyAround(first: number, end: number): { readonly copy: Quicklist; readonly before: number } {
    const { number, before } = this.#nodes.findElement(first);
    const last = this.#nodes.findElement(end - 1).number;
    return { copy: this.#copy(number, last + 1, undefined), before };
  }

  #copy(from: number, to: number, collection: number | undefined): Quicklist {
    const source = this.#nodes;
    return new Quicklist(source.home, { source, from, to, collection });
  }

  /** The element with this index, in a hot node. */
  #findHot(index: number): { number: number; before: number } {
    const nodes = this.#nodes;
    const found = nodes.findElement(index);
    if (nodes.segmentCount === 0) return found;
    const node = nodes.at(found.number);
    if (!isCold(node)) return found;
    const { blockAt, offset } = findInPage(nodes.pageOf(node).blocks, index - found.before);
    return { number: nodes.thaw(found.number, blockAt, false), before: index - offset };
  }

  // ---------------------------------------------------------------------------- ends

  /** One after the other, so that the last one is the outermost. */
  push(values: readonly Uint8Array[], isLeft: boolean): void {
    for (let next = 0; next < values.length;) {
      next = isLeft ? this.#fillFirst(values, next) : this.#fillLast(values, next);
      if (next < values.length) this.#addNode(values[next] as Uint8Array, isLeft);
    }
  }

  /** Takes out so many elements, which must be there. */
  drop(count: number, isLeft: boolean): void {
    if (count === 0) return;
    const { byteLength } = this;
    this.#drop(count, isLeft);
    this.#eviction?.onDropped(byteLength - this.byteLength, isLeft);
  }

  #drop(count: number, isLeft: boolean): void {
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
    if (isCold(node)) return first;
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
    if (isCold(node)) return first;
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
      // Narrow gaps make the rest of the positions last for trillions of pushes.
      const space = Math.abs(node.position) > positionMax / 2 ? gapMin : gap;
      position = isLeft ? node.position - space : nodes.endOf(node) + space;
      if (Math.abs(position) > positionMax) {
        spread(nodes, this.rows, 0, thawAll(nodes, 0, nodes.length));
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
    if (isCold(node)) return this.rows.remove(...this.#nodes.dropInSegment(number, count, isLeft));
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
    const { number, before } = this.#findHot(index);
    const { count } = this.#nodes.at(number);
    const offset = index - before;
    if (count === 1 || this.#hasSpace(number, value)) return this.#splice(number, offset, 1, value);
    this.#nodes.split(number, Math.max(1, offset));
    this.set(index, value);
  }

  /** Before the element that has this index now, or at the end. */
  insert(index: number, value: Uint8Array): void {
    if (index === 0 || index === this.length) return this.push([value], index === 0);
    const { number, before } = this.#findHot(index);
    const offset = index - before;
    if (this.#hasSpace(number, value)) return this.#splice(number, offset, 0, value);
    if (offset > 0) {
      this.#nodes.split(number, offset);
      return this.insert(index, value);
    }
    if (!this.#hasSpace(number - 1, value)) return this.#insertBetween(number, value);
    this.#splice(number - 1, this.#nodes.at(number - 1).count, 0, value);
  }

  /**
   * Takes out up to `limit` elements that are equal to this one. Returns how many it has passed.
   */
  removeEqual(value: Uint8Array, limit: number, isBackwards: boolean, price: SearchPrice): number {
    const nodes = this.#nodes;
    const sought = packElement(value);
    let rest = limit;
    let passed = 0;
    let number = isBackwards ? nodes.length - 1 : 0;
    while (rest > 0 && number >= 0 && number < nodes.length) {
      if (isCold(nodes.at(number))) number = this.#thawEqual(number, sought, isBackwards);
      const node = nodes.at(number);
      const block = isCold(node) ? undefined : nodes.locate(node);
      const changed = block && withoutEqual(block, sought, rest, isBackwards);
      const removed = node.count - (changed ?? node).count;
      rest -= removed;
      if (rest > 0 || block === undefined || changed === undefined) {
        passed += node.count;
        price.pass(node.end - node.start, removed);
      } else {
        passed += passedCount(node, changed, isBackwards);
        price.pass(passedBytes(block, changed, isBackwards), removed);
      }
      if (changed !== undefined) this.#replace(number, changed);
      // Without the node, the next one has its number.
      if (isBackwards) number--;
      else if (changed?.count !== 0) number++;
    }
    return passed;
  }

  /**
   * Makes the nearest block of a cold node hot that has this element, if one has. Returns the node
   * with which the search goes on, which is hot or lacks the element.
   */
  #thawEqual(number: number, sought: Buffer, isBackwards: boolean): number {
    const nodes = this.#nodes;
    const { blocks } = nodes.pageOf(nodes.at(number));
    const hasIt = (block: ElementBlock) => withoutEqual(block, sought, 1, false) !== undefined;
    const blockAt = isBackwards ? blocks.findLastIndex(hasIt) : blocks.findIndex(hasIt);
    if (blockAt < 0) return number;
    const behind = nodes.length - number;
    nodes.thaw(number, blockAt, isBackwards);
    return isBackwards ? nodes.length - behind : number;
  }

  /** In a node, `value` takes the place of so many elements. */
  #splice(number: number, offset: number, removedCount: number, value: Uint8Array): void {
    const block = this.#nodes.locate(this.#nodes.at(number));
    this.#replace(number, splice(block, offset, removedCount, [value]));
  }

  #insertBetween(number: number, value: Uint8Array): void {
    const before = this.#nodes.endOf(this.#nodes.at(number - 1));
    const free = this.#nodes.at(number).position - before;
    if (free < gapMin) return this.#insertBetween(makeSpace(this.#nodes, this.rows, number), value);
    const position = before + Math.floor(free / 2);
    this.#nodes.insert(number, this.#nodes.make([packElement(value)]), { position, count: 1 });
    this.rows.put(position, value);
  }

  #hasSpace(number: number, value: Uint8Array): boolean {
    const node = this.#nodes.at(number);
    return !isCold(node) && node.end - node.start + elementByteLength(value) <= nodeBytesMax;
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
      return this.#replace(makeSpace(this.#nodes, this.rows, number), changed);
    }
    const position = isLeadingKept ? node.position : node.position - more;
    const next = { ...this.#nodes.make(changed.pieces), count, position };
    this.#nodes.change(number, node, next);
    tellRows(this.rows, node, this.#nodes.locate(this.#nodes.at(number)), changed);
  }

  /** A node that gets no more pushes keeps only the space that it needs. */
  #trim(number: number): void {
    const node = this.#nodes.at(number);
    if (isCold(node)) return;
    const { bytes, start, end } = this.#nodes.locate(node);
    if (end - start >= node.capacity * (1 - spareShare)) return;
    this.#nodes.change(number, node, this.#nodes.make([bytes.subarray(start, end)]));
  }

  /** Nodes from one number up to another. Between them there are no rows. */
  #remove(from: number, to: number): void {
    if (from === to) return;
    this.rows.remove(this.#nodes.at(from).position, this.#nodes.endOf(this.#nodes.at(to - 1)));
    this.#nodes.remove(from, to);
  }
}

const noRows: RowLog = { put: () => {}, remove: () => {} };
