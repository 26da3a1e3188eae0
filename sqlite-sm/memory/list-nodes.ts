// The nodes of a long list with what is in them: each change can be taken back.

import type { Buffer } from 'node:buffer';
import type { ElementBlock, Positions } from './element-block.js';
import { ListNode, NodeSequence } from './node-sequence.js';
import { Slabs, slabBlockBytesMax } from './slabs.js';
import type { Undo, UndoStep } from './undo.js';

/** Most long lists are not very long. */
const slabsOptions = { firstSlabBytes: 4096, firstSlabBlocks: 1, growth: 2, keepsLast: false };
/** The memory of a node besides its elements. */
const nodeBytes = 28;

/** The bytes of a block from `start` on. */
export interface SavedBytes {
  readonly bytes: Buffer;
  readonly start: number;
}

export interface LocatedNode extends ElementBlock {
  /** Where its block begins in `bytes`. */
  readonly base: number;
}

type NewBlock = Pick<ListNode, 'block' | 'capacity' | 'start' | 'end'>;

export class ListNodes {
  readonly #undo: Undo;
  readonly #slabs: Slabs;
  readonly #nodes: NodeSequence;

  /**
   * With the elements of another list, whose memory both use until one of them writes, or empty.
   */
  constructor(undo: Undo, source?: ListNodes) {
    this.#undo = undo;
    this.#slabs = source === undefined ? new Slabs(slabsOptions) : source.#slabs.copy();
    this.#nodes = source === undefined ? new NodeSequence() : source.#nodes.copy();
  }

  /** All memory that it takes. */
  get usedBytes(): number {
    return this.#slabs.byteLength + nodeBytes * this.length;
  }

  get length(): number {
    return this.#nodes.length;
  }

  get elementCount(): number {
    return this.#nodes.elementCount;
  }

  /** The size of all elements. */
  get byteLength(): number {
    return this.#nodes.byteLength;
  }

  at(number: number): ListNode {
    return this.#nodes.at(number);
  }

  /** As in `NodeSequence`. */
  findElement(index: number): { readonly number: number; readonly before: number } {
    return this.#nodes.findElement(index);
  }

  /** As in `NodeSequence`. */
  findPosition(position: number): number {
    return this.#nodes.findPosition(position);
  }

  // ---------------------------------------------------------------------------- changes

  /** `changes` with a block of its own: the old one is free when the command is done. */
  change(number: number, before: ListNode, changes: Partial<ListNode>): void {
    const node = changedNode(before, changes);
    this.#nodes.set(number, node);
    const isMadeAnew = changes.block !== undefined;
    this.#undo.push({
      undo: () => {
        if (isMadeAnew) this.#free(node);
        this.#nodes.set(number, before);
      },
      settle: () => {
        if (isMadeAnew) this.#free(before);
      },
    });
  }

  /**
   * A node has more or fewer elements in the same block. This is all that most pushes and pops do,
   * so it does without the merging and the closures of `change`.
   */
  resize(number: number, before: ListNode, node: ListNode, overwritten?: SavedBytes): void {
    this.#nodes.set(number, node);
    this.#undo.push(new Resizing(this, number, before, overwritten));
  }

  undoResizing(number: number, before: ListNode, overwritten: SavedBytes | undefined): void {
    if (overwritten !== undefined) {
      const { bytes, base } = this.locateToWrite(before);
      bytes.set(overwritten.bytes, base + overwritten.start);
    }
    this.#nodes.set(number, before);
  }

  /** Before the node that has this number now, or at the end. */
  insert(number: number, made: NewBlock, { position, count }: Positions): void {
    const node = new ListNode(made, made.start, made.end, count, position);
    this.#nodes.insert(number, node);
    this.#undo.pushUndo(() => {
      this.#free(node);
      this.#nodes.remove(number, number + 1);
    });
  }

  /** Removes the nodes from one number up to another, which is excluded. */
  remove(from: number, to: number): void {
    const removed = this.#nodes.remove(from, to);
    this.#undo.push({
      undo: () => {
        for (const [at, node] of removed.entries()) this.#nodes.insert(from + at, node);
      },
      settle: () => {
        for (const node of removed) this.#free(node);
      },
    });
  }

  // ---------------------------------------------------------------------------- memory

  /** A block with these bytes alone. */
  make(pieces: readonly Uint8Array[]): NewBlock {
    const byteLength = pieces.reduce((sum, piece) => sum + piece.length, 0);
    const made = this.allocate(byteLength, 0, byteLength);
    const { bytes, start } = this.locate(new ListNode(made, 0, byteLength, 0, 0));
    let at = start;
    for (const piece of pieces) {
      bytes.set(piece, at);
      at += piece.length;
    }
    return made;
  }

  /** The caller writes the elements from `start` to `end`. */
  allocate(capacity: number, start: number, end: number): NewBlock {
    const slabs = this.#slabs;
    const isLarge = capacity > slabBlockBytesMax;
    const block = isLarge ? slabs.allocateLarge(capacity) : slabs.allocate(capacity);
    return { block, capacity, start, end };
  }

  #free({ block, capacity }: ListNode): void {
    if (capacity > slabBlockBytesMax) this.#slabs.freeLarge(block);
    else this.#slabs.free(block);
  }

  /** As `locate`, for a caller that writes into the node's free space. */
  locateToWrite(node: ListNode): LocatedNode {
    if (node.capacity <= slabBlockBytesMax) this.#slabs.own(node.block);
    return this.locate(node);
  }

  locate(node: ListNode): LocatedNode {
    const slabs = this.#slabs;
    const { bytes } = slabs.locate(node.block, node.capacity > slabBlockBytesMax);
    const base = slabs.offset;
    const { position, count } = node;
    return { bytes, base, start: base + node.start, end: base + node.end, position, count };
  }
}

class Resizing implements UndoStep {
  readonly #nodes: ListNodes;
  readonly #number: number;
  readonly #before: ListNode;
  readonly #overwritten: SavedBytes | undefined;

  constructor(
    nodes: ListNodes,
    number: number,
    before: ListNode,
    overwritten: SavedBytes | undefined,
  ) {
    this.#nodes = nodes;
    this.#number = number;
    this.#before = before;
    this.#overwritten = overwritten;
  }

  undo(): void {
    this.#nodes.undoResizing(this.#number, this.#before, this.#overwritten);
  }

  settle(): void {}
}

function changedNode(before: ListNode, changes: Partial<ListNode>): ListNode {
  return new ListNode(
    { block: changes.block ?? before.block, capacity: changes.capacity ?? before.capacity },
    changes.start ?? before.start,
    changes.end ?? before.end,
    changes.count ?? before.count,
    changes.position ?? before.position,
  );
}
