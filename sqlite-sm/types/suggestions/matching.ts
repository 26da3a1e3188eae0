// Finds the suggestions that match a prefix. The sorted names serve as a trie, whose nodes are
// ranges of ranks. Searches go by rank, so every replica reads the same names for the same price.

import { Buffer } from 'node:buffer';
import type { Budget } from '../../base/budget.js';
import { suggestionPrices } from '../../base/prices/types.js';
import { foldCase } from './case-folding.js';
import type { SortedRows } from './dictionary.js';

interface Range {
  readonly first: number;
  /** Excluded. */
  readonly end: number;
}

export interface Matches extends Range {
  readonly kind: 'equal' | 'prefix' | 'fuzzy';
}

/** The names that share their first `depth` bytes. */
interface Node extends Range {
  readonly depth: number;
}

/** Enough for several thousand different characters along the prefix. */
const fuzzyStepsMax = 5_000_000;

/** Of the UTF-8 character with this first byte. */
function widthOf(byte: number): number {
  return byte < 0x80 ? 1 : Math.clz32(~byte << 24);
}

export class Matcher {
  readonly #rows: SortedRows;
  readonly #prefix: Buffer;
  readonly #readPrefix: (rank: number) => void;
  #steps = 0;
  /** Where the name lies that was read last. */
  #bytes: Uint8Array;
  #start = 0;
  #end = 0;
  readonly #onName = (bytes: Uint8Array, start: number, end: number): void => {
    this.#bytes = bytes;
    this.#start = start;
    this.#end = end;
  };

  /** The prefix is UTF-8 without zero bytes. */
  constructor(rows: SortedRows, prefix: Buffer) {
    this.#rows = rows;
    this.#prefix = Buffer.from(foldCase(prefix.toString()));
    this.#bytes = prefix;
    this.#readPrefix = rows.prefixReader(this.#onName);
  }

  /** Disjoint ranges, none of them empty. Undefined if a fuzzy search takes too long. */
  find(isFuzzy: boolean, budget: Budget): Matches[] | undefined {
    const root = { first: 0, end: this.#rows.count, depth: 0 };
    const { first, end, depth } = this.#descend(root, 0);
    const near = isFuzzy ? this.#withinOneEdit(root) : [];
    const equalEnd = first + Number(first < end && this.#read(first) === depth + 1);
    budget.spend(this.#steps);
    if (near === undefined) return undefined;
    const all: Matches[] = [
      { first, end: equalEnd, kind: 'equal' },
      { first: equalEnd, end, kind: 'prefix' },
    ];
    let covered = 0;
    for (const range of near.sort((a, b) => a.first - b.first)) {
      const from = Math.max(covered, range.first);
      all.push({ first: from, end: Math.min(range.end, first), kind: 'fuzzy' });
      all.push({ first: Math.max(from, end), end: range.end, kind: 'fuzzy' });
      covered = Math.max(covered, range.end);
    }
    return all.filter((range) => range.first < range.end);
  }

  /** The ranges may overlap. */
  #withinOneEdit(root: Node): Range[] | undefined {
    const prefix = this.#prefix;
    const found: Range[] = [];
    const addRest = (node: Node, from: number): void => {
      const range = this.#descend(node, from);
      if (range.first === range.end) return;
      found.push(range);
      this.#steps += 10 * suggestionPrices.probe;
    };
    for (let node = root; node.first < node.end && node.depth < prefix.length; ) {
      const next = node.depth + widthOf(prefix[node.depth]!);
      // A deletion. That of the last character includes its other edits.
      addRest(node, next);
      if (next === prefix.length) break;
      for (let rank = node.first; rank < node.end; ) {
        if (this.#steps > fuzzyStepsMax) return undefined;
        const child = this.#childAt(node, rank);
        rank = child.end;
        if (child.isTerminator) continue;
        // A substitution, and an insertion.
        addRest(child, next);
        addRest(child, node.depth);
      }
      node = this.#descend(node, node.depth, next);
    }
    return found;
  }

  #childAt(node: Node, first: number): Node & { isTerminator: boolean } {
    this.#read(first);
    const bytes = this.#bytes;
    const from = this.#start + node.depth;
    const width = widthOf(bytes[from]!);
    const isInside = (rank: number) =>
      this.#compare(rank, node.depth, bytes, from, from + width) === 0;
    const end = gallop(first + 1, node.end, isInside);
    return { first, end, depth: node.depth + width, isTerminator: bytes[from] === 0 };
  }

  /** The names of a node that continue with this part of the prefix. */
  #descend(node: Node, from: number, to = this.#prefix.length): Node {
    if (from === to) return node;
    const orderAt = (rank: number) => this.#compare(rank, node.depth, this.#prefix, from, to);
    const first = bisect(node.first, node.end, (rank) => orderAt(rank) < 0);
    const end = gallop(first, node.end, (rank) => orderAt(rank) === 0);
    return { first, end, depth: node.depth + to - from };
  }

  /** The zero byte in the name ends the comparison at the latest. */
  #compare(rank: number, depth: number, other: Uint8Array, from: number, to: number): number {
    this.#readPrefix(rank);
    let order = 0;
    let at = from;
    for (; at < to; at++) {
      const position = depth + at - from;
      if (this.#start + position >= this.#end) this.#rows.visitRank(rank, this.#onName);
      order = this.#bytes[this.#start + position]! - other[at]!;
      if (order !== 0) break;
    }
    this.#steps += suggestionPrices.probe + ((at - from) >>> 1);
    return order;
  }

  /** Returns the length of the name. */
  #read(rank: number): number {
    this.#steps += suggestionPrices.probe;
    this.#rows.visitRank(rank, this.#onName);
    return this.#end - this.#start;
  }
}

/** The first position for which `isBefore` is false. */
export function bisect(first: number, end: number, isBefore: (at: number) => boolean): number {
  let low = first;
  for (let high = end; low < high; ) {
    const middle = (low + high) >>> 1;
    if (isBefore(middle)) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** As `bisect`, for a result that is probably near `first`. */
function gallop(first: number, end: number, isBefore: (at: number) => boolean): number {
  for (let low = first, width = 1; ; low += width, width *= 16) {
    const last = low + width - 1;
    if (last >= end || !isBefore(last)) return bisect(low, Math.min(last, end), isBefore);
  }
}
