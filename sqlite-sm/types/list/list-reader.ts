// Reads the elements of a long list, whether their nodes are hot or cold.
//
// Whatever needs the page of a segment may throw `ColdMiss`.

import type { Buffer } from 'node:buffer';
import type { ColdData } from '../../base/cold-data.js';
import { type ElementBlock, type OnElements, walkFrom } from '../../memory/element-block.js';
import { readElement, seekElement } from '../../memory/listpack.js';
import type { ListNode } from '../../memory/node-sequence.js';
import { isCold, type ListNodes } from './list-nodes.js';
import { findInPage } from './list-segment.js';

/** A walk whose length is not known fetches the segments among so many nodes together. */
const walkAhead = 16;

export class ListReader {
  readonly #nodes: ListNodes;

  constructor(nodes: ListNodes) {
    this.#nodes = nodes;
  }

  /** A copy. The element must be there. */
  read(index: number): Buffer {
    const { block, offset } = this.#find(index);
    const { bytes, start, end, count } = block;
    return readElement(bytes, seekElement(bytes, start, end, count, offset));
  }

  /** The element must be there. */
  positionOf(index: number): number {
    const { block, offset } = this.#find(index);
    return block.position + offset;
  }

  /** The size of the packed elements before this index, which may be the length. */
  bytesBefore(index: number): number {
    const nodes = this.#nodes;
    if (index === 0) return 0;
    if (index === nodes.elementCount) return nodes.byteLength;
    const { number } = nodes.findElement(index);
    const { block, offset } = this.#find(index);
    const { bytes, start, end, count } = block;
    const ofNode = this.#blocksOf(nodes.at(number))[0]!.start;
    return (
      nodes.sizeBefore(number).byteLength + seekElement(bytes, start, end, count, offset) - ofNode
    );
  }

  #find(index: number): { readonly block: ElementBlock; readonly offset: number } {
    const nodes = this.#nodes;
    const { number, before } = nodes.findElement(index);
    const node = nodes.at(number);
    if (!isCold(node)) return { block: nodes.locate(node), offset: index - before };
    const { blocks } = nodes.pageOf(node);
    const { blockAt, offset } = findInPage(blocks, index - before);
    return { block: blocks[blockAt]!, offset };
  }

  #blocksOf(node: ListNode, following?: () => Iterable<ColdData>): readonly ElementBlock[] {
    const nodes = this.#nodes;
    return isCold(node) ? nodes.pageOf(node, following).blocks : [nodes.locate(node)];
  }

  /**
   * Blocks with all elements from a position on; the first may have some before it. Nothing may
   * change.
   */
  *blocks(from: number): IterableIterator<ElementBlock> {
    const nodes = this.#nodes;
    for (let number = nodes.findPosition(from); number < nodes.length; number++) {
      const following = () => this.#coldDataOf(number + 1, number + 1 + walkAhead);
      for (const block of this.#blocksOf(nodes.at(number), following)) {
        if (block.position + block.count > from) yield block;
      }
    }
  }

  /**
   * From an element on, to the last or to the first: each call has those of one block. `length`:
   * how many elements the caller is going to take, if it knows.
   */
  walkBlocks(index: number, isBackwards: boolean, onElements: OnElements, length?: number): void {
    const nodes = this.#nodes;
    if (index < 0 || index >= nodes.elementCount) return;
    const step = isBackwards ? -1 : 1;
    const found = nodes.findElement(index);
    // Only in the first node does the walk begin in the middle.
    let offset: number | undefined = index - found.before;
    for (let number = found.number; number >= 0 && number < nodes.length; number += step) {
      const node = nodes.at(number);
      const isGoingOn = isCold(node)
        ? walkPage(
            nodes.pageOf(node, this.#following(number, index, isBackwards, length)).blocks,
            offset,
            isBackwards,
            onElements,
          )
        : walkBlock(nodes.locate(node), offset, isBackwards, onElements);
      if (!isGoingOn) return;
      offset = undefined;
    }
  }

  #following(
    number: number,
    index: number,
    isBackwards: boolean,
    length: number | undefined,
  ): () => Iterable<ColdData> {
    if (length !== undefined) {
      const first = isBackwards ? index + 1 - length : index;
      return () => this.coldData(first, first + length, isBackwards);
    }
    const first = isBackwards ? number - walkAhead : number + 1;
    return () => this.#coldDataOf(first, first + walkAhead);
  }

  /** What is missing in memory of the elements from one index up to another. */
  coldData(first: number, end: number, isBackwards = false): Iterable<ColdData> {
    const nodes = this.#nodes;
    const from = Math.max(0, first);
    const to = Math.min(nodes.elementCount, end);
    if (from >= to) return [];
    const last = nodes.findElement(to - 1).number;
    return this.#coldDataOf(nodes.findElement(from).number, last + 1, isBackwards);
  }

  *#coldDataOf(first: number, end: number, isBackwards = false): Generator<ColdData> {
    const nodes = this.#nodes;
    const from = Math.max(0, first);
    const to = Math.min(nodes.length, end);
    for (let at = 0; at < to - from; at++) {
      const data = nodes.coldData(nodes.at(isBackwards ? to - 1 - at : from + at));
      if (data !== undefined) yield data;
    }
  }

  /** As in `Collection`. */
  rangeInMemory(from: number): readonly [from: number, last: number] {
    const nodes = this.#nodes;
    const { length } = nodes;
    const number = nodes.findPosition(from);
    const hot = nodes.findNode(number, length, (capacity) => capacity > 0);
    const cold = nodes.findNode(hot, length, (capacity) => capacity === 0);
    const first = hot > number ? nodes.endOf(nodes.at(hot - 1)) : from;
    return [first, cold === length ? Infinity : nodes.endOf(nodes.at(cold - 1)) - 1];
  }

  /** As in `Collection`. The node that has this position counts as a whole. */
  measureFrom(from: number): { count: number; byteLength: number } {
    const nodes = this.#nodes;
    const { count, byteLength } = nodes.sizeBefore(nodes.findPosition(from));
    return { count: nodes.elementCount - count, byteLength: nodes.byteLength - byteLength };
  }
}

/** From the element with this offset on, or else all of them. Returns false if it was ended. */
function walkBlock(
  block: ElementBlock,
  offset: number | undefined,
  isBackwards: boolean,
  onElements: OnElements,
): boolean {
  if (offset !== undefined) return walkFrom(block, offset, isBackwards, onElements);
  return onElements(block.bytes, block.start, block.end);
}

/** As `walkBlock`. */
function walkPage(
  blocks: readonly ElementBlock[],
  index: number | undefined,
  isBackwards: boolean,
  onElements: OnElements,
): boolean {
  const first = index === undefined ? undefined : findInPage(blocks, index);
  const begin = first?.blockAt ?? (isBackwards ? blocks.length - 1 : 0);
  for (let at = begin; at >= 0 && at < blocks.length; at += isBackwards ? -1 : 1) {
    const offset = at === begin ? first?.offset : undefined;
    if (!walkBlock(blocks[at]!, offset, isBackwards, onElements)) return false;
  }
  return true;
}
