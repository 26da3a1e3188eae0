// Finds the suggestions that match a prefix. The sorted names serve as a trie, whose nodes are
// ranges of ranks. Searches go by rank, so every replica reads the same names for the same price.

import { Buffer } from 'node:buffer';
import type { Budget } from '../../base/budget.js';
import { suggestionPrices } from '../../base/prices/types.js';
import { cachedPrefixBytes, type PrefixBlock } from '../../memory/sorted-entries.js';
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

/** Bytes with which the names of a node may continue. */
interface Part {
  readonly bytes: Uint8Array;
  readonly from: number;
  readonly to: number;
}

const noBlock: PrefixBlock = { firstRank: 0, count: 0, prefixes: new Uint8Array(0) };

/** Enough for several thousand different characters along the prefix. */
const fuzzyStepsMax = 5_000_000;

/** Of the UTF-8 character with this first byte. */
function widthOf(byte: number): number {
  return byte < 0x80 ? 1 : Math.clz32(~byte << 24);
}

export class Matcher {
  readonly #rows: SortedRows;
  readonly #prefix: Buffer;
  /** That of the rank that was compared last. */
  #block = noBlock;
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
    for (let node = root; node.first < node.end && node.depth < prefix.length;) {
      const next = node.depth + widthOf(prefix[node.depth]!);
      // A deletion. That of the last character includes its other edits.
      addRest(node, next);
      if (next === prefix.length) break;
      for (let rank = node.first; rank < node.end;) {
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
    const end = this.#endOf(first + 1, node, { bytes, from, to: from + width });
    return { first, end, depth: node.depth + width, isTerminator: bytes[from] === 0 };
  }

  /** The names of a node that continue with this part of the prefix. */
  #descend(node: Node, from: number, to = this.#prefix.length): Node {
    if (from === to) return node;
    const part = { bytes: this.#prefix, from, to };
    const first = this.#firstAbove(-1, node.first, node.end, node.depth, part);
    return { first, end: this.#endOf(first, node, part), depth: node.depth + to - from };
  }

  /** The end of the names from `first` on that continue with the part. It is probably near. */
  #endOf(first: number, { end, depth }: Node, part: Part): number {
    for (let low = first, width = 1; ; low += width, width *= 16) {
      const last = low + width - 1;
      if (last >= end || this.#compare(last, depth, part) > 0) {
        return this.#firstAbove(0, low, Math.min(last, end), depth, part);
      }
    }
  }

  /** The first rank for which `#compare` returns more than `order`. */
  #firstAbove(order: number, low: number, high: number, depth: number, part: Part): number {
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#compare(middle, depth, part) > order) high = middle;
      else low = middle + 1;
    }
    return low;
  }

  /** The zero byte in the name ends the comparison at the latest. */
  #compare(rank: number, depth: number, { bytes, from, to }: Part): number {
    if (rank < this.#block.firstRank || rank >= this.#block.firstRank + this.#block.count) {
      this.#block = this.#rows.prefixBlock(rank);
    }
    let name = this.#block.prefixes;
    let start = (rank - this.#block.firstRank) * cachedPrefixBytes;
    if (name[start] === 0) this.#copyPrefix(rank, name, start);
    let order = 0;
    let at = from;
    for (let position = depth; at < to; at++, position++) {
      if (position >= cachedPrefixBytes && name !== this.#bytes) {
        this.#rows.visitRank(rank, this.#onName);
        name = this.#bytes;
        start = this.#start;
      }
      order = name[start + position]! - bytes[at]!;
      if (order !== 0) break;
    }
    this.#steps += suggestionPrices.probe + ((at - from) >>> 1);
    return order;
  }

  #copyPrefix(rank: number, target: Uint8Array, start: number): void {
    this.#rows.visitRank(rank, this.#onName);
    const length = Math.min(this.#end - this.#start, cachedPrefixBytes);
    for (let at = 0; at < length; at++) target[start + at] = this.#bytes[this.#start + at]!;
  }

  /** Returns the length of the name. */
  #read(rank: number): number {
    this.#steps += suggestionPrices.probe;
    this.#rows.visitRank(rank, this.#onName);
    return this.#end - this.#start;
  }
}
