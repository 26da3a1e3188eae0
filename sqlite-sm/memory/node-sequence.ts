// The nodes of a long list, in their order, as numbers in typed arrays.
//
//   runs │ up to 256 nodes │ up to 256 nodes │ …     each knows how many elements its nodes have
//
// A node is found by its number or by that of an element: run by run from the nearer end, then node
// by node. Inserting or removing a node moves part of one run. So both ends are as near as they can
// be, and a list of millions has a few hundred runs.

import assert from 'node:assert/strict';

/**
 * Elements that lie one behind the other in one block.
 *
 * It is a class so that all nodes have one shape for good. `...` gives each result a shape of its
 * own, and that of a literal is replaced when positions outgrow small integers: code that V8 has
 * compiled before then converts every object that it makes.
 */
export class ListNode {
  /** In the slabs: see `quicklist.ts`. */
  readonly block: number;
  /** The length of the block in bytes. */
  readonly capacity: number;
  /** Where the elements are in the block. */
  readonly start: number;
  readonly end: number;
  readonly count: number;
  /** The position of the first element; the others follow it. */
  readonly position: number;

  constructor(
    { block, capacity }: Block,
    start: number,
    end: number,
    count: number,
    position: number,
  ) {
    this.block = block;
    this.capacity = capacity;
    this.start = start;
    this.end = end;
    this.count = count;
    this.position = position;
  }
}

type Block = Pick<ListNode, 'block' | 'capacity'>;

interface Run {
  length: number;
  elementCount: number;
  words: Uint32Array;
  positions: Float64Array;
}

/** The run of a node, and its place there. No tuple: V8 would take that apart with an iterator. */
interface Place {
  readonly run: Run;
  readonly at: number;
}

const runNodesMax = 256;
/** Most lists have few. */
const firstRunNodes = 4;
const wordsPerNode = 5;
const countWord = 4;

export class NodeSequence {
  /** None is empty. */
  readonly #runs: Run[] = [];
  #length = 0;
  #elementCount = 0;
  #byteLength = 0;

  copy(): NodeSequence {
    const copy = new NodeSequence();
    for (const run of this.#runs) {
      copy.#runs.push({ ...run, words: run.words.slice(), positions: run.positions.slice() });
    }
    copy.#length = this.#length;
    copy.#elementCount = this.#elementCount;
    copy.#byteLength = this.#byteLength;
    return copy;
  }

  get length(): number {
    return this.#length;
  }

  get elementCount(): number {
    return this.#elementCount;
  }

  /** The size of all elements. */
  get byteLength(): number {
    return this.#byteLength;
  }

  at(number: number): ListNode {
    const { run, at } = this.#find(number);
    return readNode(run, at);
  }

  set(number: number, node: ListNode): void {
    const { run, at } = this.#find(number);
    this.#count(run, readNode(run, at), -1);
    writeNode(run, at, node);
    this.#count(run, node, 1);
  }

  /** Before the node that has this number now, or at the end. */
  insert(number: number, node: ListNode): void {
    const { run, at } = this.#findSpace(number);
    if (run.length * wordsPerNode === run.words.length) lengthen(run);
    move(run, at, at + 1);
    run.length++;
    this.#length++;
    writeNode(run, at, node);
    this.#count(run, node, 1);
  }

  /** Takes out the nodes from one number up to another, and returns them. */
  remove(from: number, to: number): ListNode[] {
    const removed: ListNode[] = [];
    while (removed.length < to - from) {
      const { run, at } = this.#find(from);
      const end = Math.min(run.length, at + to - from - removed.length);
      for (let next = at; next < end; next++) {
        const node = readNode(run, next);
        this.#count(run, node, -1);
        removed.push(node);
      }
      move(run, end, at);
      run.length -= end - at;
      this.#length -= end - at;
      if (run.length === 0) this.#runs.splice(this.#runs.indexOf(run), 1);
    }
    return removed;
  }

  /** The number of the first node with elements at this position or behind it. */
  findPosition(position: number): number {
    let low = 0;
    let high = this.#length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const node = this.at(middle);
      if (node.position + node.count <= position) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** The number of the node that has this element, and how many elements are before that node. */
  findElement(index: number): { readonly number: number; readonly before: number } {
    assert(index >= 0 && index < this.#elementCount, 'There is no such element');
    // Pops want the last node, and the search in a run below begins at its first.
    const last = this.#runs[this.#runs.length - 1] as Run;
    const lastCount = last.words[wordsPerNode * (last.length - 1) + countWord] as number;
    if (index >= this.#elementCount - lastCount) {
      return { number: this.#length - 1, before: this.#elementCount - lastCount };
    }
    const isNearEnd = index > this.#elementCount / 2;
    let runAt = isNearEnd ? this.#runs.length : 0;
    let number = isNearEnd ? this.#length : 0;
    let before = isNearEnd ? this.#elementCount : 0;
    while (isNearEnd && before > index) {
      runAt--;
      const run = this.#runs[runAt] as Run;
      number -= run.length;
      before -= run.elementCount;
    }
    for (;;) {
      const run = this.#runs[runAt] as Run;
      if (before + run.elementCount > index) break;
      number += run.length;
      before += run.elementCount;
      runAt++;
    }
    const { words } = this.#runs[runAt] as Run;
    for (let at = countWord; ; at += wordsPerNode) {
      const count = words[at] as number;
      if (before + count > index) return { number, before };
      before += count;
      number++;
    }
  }

  /** `sign`: 1 for a node that is there now, -1 for one that is no more. */
  #count(run: Run, { count, start, end }: ListNode, sign: 1 | -1): void {
    run.elementCount += sign * count;
    this.#elementCount += sign * count;
    this.#byteLength += sign * (end - start);
  }

  #find(number: number): Place {
    assert(number >= 0 && number < this.#length, 'There is no such node');
    if (number > this.#length / 2) {
      let end = this.#length;
      for (let runAt = this.#runs.length - 1; ; runAt--) {
        const run = this.#runs[runAt] as Run;
        end -= run.length;
        if (number >= end) return { run, at: number - end };
      }
    }
    let rest = number;
    for (let runAt = 0; ; runAt++) {
      const run = this.#runs[runAt] as Run;
      if (rest < run.length) return { run, at: rest };
      rest -= run.length;
    }
  }

  #findSpace(number: number): Place {
    if (number === this.#length) {
      let last = this.#runs.at(-1);
      if (last === undefined || last.length === runNodesMax) {
        last = makeRun(last === undefined ? firstRunNodes : runNodesMax);
        this.#runs.push(last);
      }
      return { run: last, at: last.length };
    }
    const found = this.#find(number);
    if (found.run.length < runNodesMax) return found;
    this.#split(found.run);
    return this.#find(number);
  }

  #split(run: Run): void {
    const half = run.length / 2;
    const second = makeRun(runNodesMax);
    second.words.set(run.words.subarray(wordsPerNode * half, wordsPerNode * run.length));
    second.positions.set(run.positions.subarray(half, run.length));
    second.length = run.length - half;
    for (let at = 0; at < second.length; at++) {
      second.elementCount += second.words[wordsPerNode * at + countWord] as number;
    }
    run.length = half;
    run.elementCount -= second.elementCount;
    this.#runs.splice(this.#runs.indexOf(run) + 1, 0, second);
  }
}

function makeRun(nodesMax: number): Run {
  return {
    length: 0,
    elementCount: 0,
    words: new Uint32Array(wordsPerNode * nodesMax),
    positions: new Float64Array(nodesMax),
  };
}

function lengthen(run: Run): void {
  const longer = makeRun(2 * run.length);
  longer.words.set(run.words);
  longer.positions.set(run.positions);
  run.words = longer.words;
  run.positions = longer.positions;
}

/** All nodes from `from` on, to `to`. */
function move(run: Run, from: number, to: number): void {
  run.words.copyWithin(wordsPerNode * to, wordsPerNode * from, wordsPerNode * run.length);
  run.positions.copyWithin(to, from, run.length);
}

function readNode({ words, positions }: Run, at: number): ListNode {
  const word = wordsPerNode * at;
  return new ListNode(
    { block: words[word] as number, capacity: words[word + 1] as number },
    words[word + 2] as number,
    words[word + 3] as number,
    words[word + countWord] as number,
    positions[at] as number,
  );
}

function writeNode({ words, positions }: Run, at: number, node: ListNode): void {
  const word = wordsPerNode * at;
  words[word] = node.block;
  words[word + 1] = node.capacity;
  words[word + 2] = node.start;
  words[word + 3] = node.end;
  words[word + countWord] = node.count;
  positions[at] = node.position;
}
