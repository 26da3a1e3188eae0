// A part of a long list that is in live.db, and in memory only while it is being read.
//
//   page │ block │ block │ block │ …      each block could be a node
//
// A segment has exactly the rows between its first and its last position. It can lose elements at
// its ends, but never gains or changes one: a block that is about to change first becomes a node
// again (`ListNodes.thaw`). So the page can be dropped at any time, also during a command.

import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { type ColdRange, checksumOfElement } from '../../base/cold-range.js';
import { type Element, makeElement } from '../../base/element.js';
import type { CachedSegment } from '../../keyspace/containers/segment-cache.js';
import { type ElementBlock, endOf } from '../../memory/element-block.js';
import {
  elementByteLength,
  elementEnd,
  readElement,
  seekElement,
  writeElement,
} from '../../memory/listpack.js';
import { unpackElements } from '../../storage/disk/element-pack.js';

/** Longer elements have a node of their own. */
export const nodeBytesMax = 2048;

/** What is known of consecutive elements without reading them. */
export interface Extent {
  readonly from: number;
  /** Excluded. */
  readonly to: number;
  readonly count: number;
  /** The size of the packed elements. */
  readonly byteLength: number;
  readonly checksum: number;
}

export interface PageBlock extends ElementBlock {
  readonly checksum: number;
}

export interface ListPage {
  readonly bytes: Buffer;
  readonly blocks: readonly PageBlock[];
}

/** The summary in live.db. */
const ofSummary = { from: 0, count: 8, byteLength: 12, end: 16 };

export class ListSegment implements CachedSegment {
  extent: Extent;
  page: ListPage | undefined;
  /** live.db had all its rows before it was made. */
  readonly writeBack = 0;
  pinCount = 0;
  isUsed = false;
  readingCommand = -1;

  constructor(extent: Extent) {
    this.extent = extent;
  }

  get pageBytes(): number {
    return this.extent.byteLength;
  }

  get firstNumber(): number {
    return this.extent.from;
  }

  get lastNumber(): number {
    return this.extent.to - 1;
  }

  pageFrom(rows: Buffer): ListPage | undefined {
    const elements = unpackElements(rows);
    const { count, byteLength, checksum } = this.extent;
    if (elements.length !== count) return undefined;
    const page = pageOf(elements);
    const found = extentOfBlocks(page.blocks);
    return found.byteLength === byteLength && found.checksum === checksum ? page : undefined;
  }
}

/** The elements must be in the order of their positions. */
export function pageOf(elements: readonly Element[]): ListPage {
  const lengths = elements.map(({ name }) => elementByteLength(name));
  const bytes = Buffer.allocUnsafeSlow(lengths.reduce((sum, length) => sum + length, 0));
  const blocks: PageBlock[] = [];
  let end = 0;
  for (let first = 0; first < elements.length;) {
    const position = elements[first]!.number;
    const start = end;
    let count = 0;
    let checksum = 0;
    do {
      const element = elements[first + count]!;
      end = writeElement(bytes, end, element.name);
      checksum = (checksum + checksumOfElement(element)) >>> 0;
      count++;
    } while (
      elements[first + count]?.number === position + count &&
      end - start + lengths[first + count]! <= nodeBytesMax
    );
    blocks.push({ bytes, start, end, position, count, checksum });
    first += count;
  }
  return { bytes, blocks };
}

/** An element as the number of its block in a page, and its offset there. */
export function findInPage(
  blocks: readonly ElementBlock[],
  index: number,
): { readonly blockAt: number; readonly offset: number } {
  let offset = index;
  for (let blockAt = 0; blockAt < blocks.length; blockAt++) {
    const { count } = blocks[blockAt]!;
    if (offset < count) return { blockAt, offset };
    offset -= count;
  }
  assert.fail('The page has no such element');
}

/** The blocks without so many elements at one end. At least one element must stay. */
export function withoutEnd(
  blocks: readonly PageBlock[],
  count: number,
  isLeft: boolean,
): PageBlock[] {
  const border = isLeft ? count : blocks.reduce((sum, block) => sum + block.count, 0) - count;
  const { blockAt, offset } = findInPage(blocks, border);
  if (offset === 0) return isLeft ? blocks.slice(blockAt) : blocks.slice(0, blockAt);
  const block = blocks[blockAt]!;
  const { bytes, start, end, position } = block;
  const at = seekElement(bytes, start, end, block.count, offset);
  const before = { bytes, start, end: at, position, count: offset };
  const behind = {
    bytes,
    start: at,
    end,
    position: position + offset,
    count: block.count - offset,
  };
  const [gone, kept] = isLeft ? [before, behind] : [behind, before];
  const rest = { ...kept, checksum: (block.checksum - extentOfNode(gone).checksum) >>> 0 };
  return isLeft ? [rest, ...blocks.slice(blockAt + 1)] : [...blocks.slice(0, blockAt), rest];
}

/** Of at least one block. */
export function extentOfBlocks(blocks: readonly PageBlock[]): Extent {
  let count = 0;
  let checksum = 0;
  for (const block of blocks) {
    count += block.count;
    checksum = (checksum + block.checksum) >>> 0;
  }
  const [first, last] = [blocks[0]!, blocks.at(-1)!];
  const byteLength = last.end - first.start;
  return { from: first.position, to: endOf(last), count, byteLength, checksum };
}

export function extentOfNode(block: ElementBlock): Extent {
  const { bytes, start, end, position, count } = block;
  let checksum = 0;
  for (let at = start, number = position; at < end; at = elementEnd(bytes, at), number++) {
    checksum = (checksum + checksumOfElement(makeElement(number, readElement(bytes, at)))) >>> 0;
  }
  return { from: position, to: endOf(block), count, byteLength: end - start, checksum };
}

/** No element may lie between the two. */
export function joinExtents(first: Extent, second: Extent): Extent {
  return {
    from: first.from,
    to: second.to,
    count: first.count + second.count,
    byteLength: first.byteLength + second.byteLength,
    checksum: (first.checksum + second.checksum) >>> 0,
  };
}

/** No element may lie between `from` and the first one of the extent. */
export function rangeOfExtent(extent: Extent, from: number): ColdRange {
  const summary = Buffer.allocUnsafe(ofSummary.end);
  summary.writeDoubleLE(extent.from, ofSummary.from);
  summary.writeUInt32LE(extent.count, ofSummary.count);
  summary.writeUInt32LE(extent.byteLength, ofSummary.byteLength);
  return { from, to: extent.to, checksum: extent.checksum, summary };
}

export function extentOfRange({ to, checksum, summary }: ColdRange): Extent {
  const bytes = Buffer.from(summary);
  return {
    from: bytes.readDoubleLE(ofSummary.from),
    to,
    count: bytes.readUInt32LE(ofSummary.count),
    byteLength: bytes.readUInt32LE(ofSummary.byteLength),
    checksum,
  };
}
