// The nodes of a long list with what is in them. Each change by a command can be taken back.
//
// A hot node has a block in the slabs, and its elements have consecutive positions. A cold node
// stands for a segment (list-segment.ts), which was many nodes. Reading a segment leaves the nodes
// as they are. So their numbers change only by steps that are in the undo log, and by eviction,
// which runs between commands.

import assert from 'node:assert/strict';
import type { Buffer } from 'node:buffer';
import type { ColdData } from '../../base/cold-data.js';
import type { NumberRange } from '../../base/element.js';
import { lowerBound } from '../../base/lower-bound.js';
import type { SegmentHome } from '../../keyspace/containers/row-source.js';
import { type ElementBlock, endOf, type Positions } from '../../memory/element-block.js';
import { seekElement } from '../../memory/listpack.js';
import { ListNode, NodeSequence } from '../../memory/node-sequence.js';
import { Slabs, slabBlockBytesMax } from '../../memory/slabs.js';
import type { Undo, UndoStep } from '../../memory/undo.js';
import {
  type Extent,
  extentOfBlocks,
  type ListPage,
  type PageBlock,
  withoutEnd,
} from './list-segment.js';
import { ListSegments } from './list-segments.js';

/** Most long lists are not very long. */
const slabsOptions = { firstSlabBytes: 4096, firstSlabBlocks: 1, growth: 2, keepsLast: false };
/** The memory of a node besides its elements. */
const nodeBytes = 32;

/** In the place of a write-back: a segment that eviction need not look at again. */
export const settled = 0xffff_ffff;

/** The bytes of a block from `start` on. */
export interface SavedBytes {
  readonly bytes: Buffer;
  readonly start: number;
}

export interface LocatedNode extends ElementBlock {
  /** Where its block begins in `bytes`. */
  readonly base: number;
}

/** What `copy` takes: the nodes from one number up to another, for a new key or for none. */
export interface NodesCopy {
  readonly source: ListNodes;
  readonly from: number;
  readonly to: number;
  /** As in `Large.copyAs`. */
  readonly collection: number | undefined;
}

type NewBlock = Pick<ListNode, 'block' | 'capacity' | 'start' | 'end'>;

export function isCold({ capacity }: ListNode): boolean {
  return capacity === 0;
}

export class ListNodes {
  readonly home: SegmentHome;
  /** The write-back that makes the rows of a list that COPY has made; otherwise 0. */
  readonly copiedAt: number = 0;
  /** Undefined until a part of the list leaves memory. */
  segments: ListSegments | undefined;
  readonly #undo: Undo;
  readonly #slabs: Slabs;
  readonly #nodes: NodeSequence;

  /** Empty, or with elements of another list, whose memory both use until one of them writes. */
  constructor(home: SegmentHome, copy?: NodesCopy) {
    this.home = { ...home, collection: copy?.collection ?? home.collection };
    this.#undo = home.owner.undo;
    this.#slabs = copy === undefined ? new Slabs(slabsOptions) : copy.source.#slabs.copy();
    this.#nodes =
      copy === undefined ? new NodeSequence() : copy.source.#nodes.copy(copy.from, copy.to);
    if (copy === undefined) return;
    this.copiedAt = home.owner.elements.nextWriteBack;
    this.segments = copy.source.segments?.copy(this.#nodes.coldNodes(), copy.collection);
  }

  /** All memory that it takes. */
  get usedBytes(): number {
    return this.#slabs.byteLength + nodeBytes * this.length + (this.segments?.usedBytes ?? 0);
  }

  /** The memory of hot nodes and of pages. */
  get hotBytes(): number {
    const hotCount = this.length - this.segmentCount;
    return this.#slabs.byteLength + nodeBytes * hotCount + (this.segments?.cache.hotBytes ?? 0);
  }

  get segmentCount(): number {
    return this.segments?.count ?? 0;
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

  /** Where the positions of its elements end. */
  endOf(node: ListNode): number {
    return isCold(node) ? this.#ownSegments.of(node).extent.to : endOf(node);
  }

  /** As in `NodeSequence`. */
  findElement(index: number): { readonly number: number; readonly before: number } {
    return this.#nodes.findElement(index);
  }

  /** As in `NodeSequence`. */
  findNode(...search: Parameters<NodeSequence['findNode']>): number {
    return this.#nodes.findNode(...search);
  }

  /** As in `NodeSequence`. */
  sizeBefore(number: number): { readonly count: number; readonly byteLength: number } {
    return this.#nodes.sizeBefore(number);
  }

  /** The number of the first node that ends behind this position. */
  findPosition(position: number): number {
    return lowerBound(this.length, (number) => this.endOf(this.at(number)) <= position);
  }

  /** The write-back that takes the last change in the node or just before it, or `settled`. */
  writeBackOf(number: number): number {
    return this.#nodes.writeBackOf(number);
  }

  /** A list that is loaded as a whole is not changed by that. */
  get #writeBack(): number {
    return this.#undo.isAside ? 0 : this.home.owner.elements.nextWriteBack;
  }

  // ---------------------------------------------------------------------------- changes

  /** Of a hot node. `changes` with a block of its own: the old one is free after the command. */
  change(number: number, before: ListNode, changes: Partial<ListNode>): void {
    assert(!isCold(before), 'Only a hot node changes');
    const node = changedNode(before, changes);
    this.#nodes.set(number, node, this.#writeBack);
    const isMadeAnew = changes.block !== undefined;
    this.#undo.push({
      undo: () => {
        if (isMadeAnew) this.#free(node);
        this.#nodes.set(number, before, this.#writeBack);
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
    this.#nodes.set(number, node, this.#writeBack);
    this.#undo.push(new Resizing(this, number, before, overwritten));
  }

  undoResizing(number: number, before: ListNode, overwritten: SavedBytes | undefined): void {
    if (overwritten !== undefined) {
      const { bytes, base } = this.locateToWrite(before);
      bytes.set(overwritten.bytes, base + overwritten.start);
    }
    this.#nodes.set(number, before, this.#writeBack);
  }

  /** Before the node that has this number now, or at the end. */
  insert(number: number, made: NewBlock, { position, count }: Positions): void {
    this.#insert(number, new ListNode(made, made.start, made.end, count, position));
  }

  #insert(number: number, node: ListNode): void {
    this.#nodes.insert(number, node, this.#writeBack);
    this.#undo.pushUndo(() => {
      this.#release(node);
      this.#nodes.remove(number, number + 1);
    });
  }

  /** Removes the nodes from one number up to another, which is excluded. */
  remove(from: number, to: number): void {
    const removed = this.#nodes.remove(from, to);
    // Until their rows are deleted too, the two neighbours must not become one segment.
    if (from > 0 && from < this.length) this.#nodes.setWriteBack(from, this.#writeBack);
    const { segments } = this;
    const gone = segments && removed.map((node) => isCold(node) && segments.remove(node));
    this.#undo.push({
      undo: () => {
        for (const [at, node] of removed.entries()) {
          const segment = gone?.[at];
          if (segment) this.#ownSegments.restore(node.block, segment);
          this.#nodes.insert(from + at, node, this.#writeBack);
        }
      },
      settle: () => {
        for (const node of removed) if (!isCold(node)) this.#free(node);
      },
    });
  }

  /** Divides a hot node before one of its elements. No element changes, nor its position. */
  split(number: number, offset: number): void {
    const node = this.at(number);
    const { bytes, start, end } = this.locate(node);
    const at = seekElement(bytes, start, end, node.count, offset);
    const first = this.make([bytes.subarray(start, at)]);
    const second = this.make([bytes.subarray(at, end)]);
    this.change(number, node, { ...first, count: offset });
    const position = node.position + offset;
    this.insert(number + 1, second, { position, count: node.count - offset });
  }

  // ---------------------------------------------------------------------------- segments

  get #ownSegments(): ListSegments {
    this.segments ??= new ListSegments(this.home);
    return this.segments;
  }

  /** Of a cold node. May throw `ColdMiss`. `following` is as in `ColdReader.read`. */
  pageOf(node: ListNode, following: () => Iterable<ColdData> = () => []): ListPage {
    const segments = this.#ownSegments;
    const segment = segments.of(node);
    segment.isUsed = true;
    return segment.page ?? segments.cache.read(segment, following);
  }

  /** Undefined if the node is hot, or its page is in memory. */
  coldData(node: ListNode): ColdData | undefined {
    if (!isCold(node)) return undefined;
    const segments = this.#ownSegments;
    return segments.cache.coldData(segments.of(node));
  }

  /**
   * Makes a hot node of one block of a cold node's page, and returns its number. The blocks on both
   * sides stay cold. The page stays with those that a walk in this direction reaches next.
   */
  thaw(number: number, blockAt: number, isBackwards: boolean): number {
    const node = this.at(number);
    const { bytes, blocks } = this.pageOf(node);
    const block = blocks[blockAt];
    assert(block !== undefined, 'The page has this block');
    const made = this.make([bytes.subarray(block.start, block.end)]);
    const before = blocks.slice(0, blockAt);
    const behind = blocks.slice(blockAt + 1);
    if (blocks.length === 1) {
      this.remove(number, number + 1);
      this.insert(number, made, block);
    } else if (behind.length === 0 || (isBackwards && before.length > 0)) {
      this.#shrink(number, node, { bytes, blocks: before });
      this.insert(number + 1, made, block);
      this.#insertCold(number + 2, behind);
    } else {
      this.#shrink(number, node, { bytes, blocks: behind });
      this.insert(number, made, block);
      this.#insertCold(number, before);
    }
    return before.length > 0 ? number + 1 : number;
  }

  /** Takes fewer elements than it has from one end of a cold node. Returns their positions. */
  dropInSegment(number: number, count: number, isLeft: boolean): NumberRange {
    const node = this.at(number);
    const { bytes, blocks } = this.pageOf(node);
    const segment = this.#ownSegments.of(node);
    const { from, to } = segment.extent;
    this.#shrink(number, node, { bytes, blocks: withoutEnd(blocks, count, isLeft) });
    // With the gap behind it, a single row would be deleted as a range, which takes longer.
    if (count === 1) return isLeft ? [from, from + 1] : [to - 1, to];
    return isLeft ? [from, segment.extent.from] : [segment.extent.to, to];
  }

  #shrink(number: number, node: ListNode, page: ListPage): void {
    const segments = this.#ownSegments;
    const segment = segments.of(node);
    const { extent } = segment;
    segments.resize(segment, extentOfBlocks(page.blocks), page);
    this.#nodes.set(number, coldNode(node.block, segment.extent), this.#writeBack);
    this.#undo.pushUndo(() => {
      segments.resize(segment, extent, undefined);
      this.#nodes.set(number, node, this.#writeBack);
    });
  }

  #insertCold(number: number, blocks: readonly PageBlock[]): void {
    if (blocks.length === 0) return;
    const extent = extentOfBlocks(blocks);
    this.#insert(number, coldNode(this.#ownSegments.add(extent), extent));
  }

  /**
   * Between two commands, puts a segment in the place of the nodes from one number up to another,
   * or behind all nodes. live.db must have exactly its elements there.
   */
  putSegment(from: number, to: number, extent: Extent): void {
    for (const node of this.#nodes.remove(from, to)) this.#release(node);
    this.#nodes.insert(from, coldNode(this.#ownSegments.add(extent), extent), settled);
  }

  /** Of a cold node whose summary was stored. */
  settle(number: number): void {
    this.#nodes.setWriteBack(number, settled);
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
    assert(capacity > 0, 'A hot node has a block');
    const slabs = this.#slabs;
    const isLarge = capacity > slabBlockBytesMax;
    const block = isLarge ? slabs.allocateLarge(capacity) : slabs.allocate(capacity);
    return { block, capacity, start, end };
  }

  #release(node: ListNode): void {
    if (isCold(node)) this.#ownSegments.remove(node);
    else this.#free(node);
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

  /** Of a hot node. */
  locate(node: ListNode): LocatedNode {
    assert(node.capacity > 0, 'Only a hot node has a block');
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

function coldNode(id: number, { from, count, byteLength }: Extent): ListNode {
  return new ListNode({ block: id, capacity: 0 }, 0, byteLength, count, from);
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
