// The nodes of a long list, in their order, as numbers in typed arrays.
//
//   runs │ up to 256 nodes │ up to 256 nodes │ …     each knows how many elements its nodes have
//
// A node is found by its number or by that of an element: run by run from the nearer end, then node
// by node. Inserting or removing a node moves part of one run. So both ends are as near as they can
// be, and a list of millions has a few hundred runs.
//
// Beside each node is the number of the write-back that takes its last change.

import assert from 'node:assert/strict';

/**
 * Elements that lie one behind the other in one block.
 *
 * It is a class so that all nodes have one shape for good. `...` gives each result a shape of its
 * own, and that of a literal is replaced when positions outgrow small integers: code that V8 has
 * compiled before then converts every object that it makes.
 */
export class ListNode {
  /** In the slabs, or the id of a segment: see `types/list/list-nodes.ts`. */
  readonly block: number;
  /** The length of the block in bytes. 0 for a segment. */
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
/** Neighbours that have no more nodes together become one run. */
const mergedNodesMax = 192;
const wordsPerNode = 6;
const capacityWord = 1;
const startWord = 2;
const endWord = 3;
const countWord = 4;
const writeBackWord = 5;

export class NodeSequence {
  /** None is empty. */
  readonly #runs: Run[] = [];
  #length = 0;
  #elementCount = 0;
  #byteLength = 0;

  /** Of the nodes from one number up to another. */
  copy(from: number, to: number): NodeSequence {
    const copy = new NodeSequence();
    this.#visitRuns(from, to, ({ words, positions }, first, end) => {
      const run = makeRun(positions.length);
      run.words.set(words.subarray(wordsPerNode * first, wordsPerNode * end));
      run.positions.set(positions.subarray(first, end));
      run.length = end - first;
      run.elementCount = sumOf(run, 0, run.length, countWord);
      copy.#runs.push(run);
      copy.#length += run.length;
      copy.#elementCount += run.elementCount;
      copy.#byteLength += bytesOf(run, 0, run.length);
      return true;
    });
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

  /** The nodes that stand for segments. */
  *coldNodes(): Generator<ListNode> {
    for (const run of this.#runs) {
      for (let at = 0; at < run.length; at++) {
        if (run.words[wordsPerNode * at + capacityWord] === 0) yield readNode(run, at);
      }
    }
  }

  writeBackOf(number: number): number {
    const { run, at } = this.#find(number);
    return run.words[wordsPerNode * at + writeBackWord] as number;
  }

  setWriteBack(number: number, writeBack: number): void {
    const { run, at } = this.#find(number);
    run.words[wordsPerNode * at + writeBackWord] = writeBack;
  }

  set(number: number, node: ListNode, writeBack: number): void {
    const { run, at } = this.#find(number);
    this.#count(run, readNode(run, at), -1);
    writeNode(run, at, node, writeBack);
    this.#count(run, node, 1);
  }

  /** Before the node that has this number now, or at the end. */
  insert(number: number, node: ListNode, writeBack: number): void {
    const { run, at } = this.#findSpace(number);
    if (run.length * wordsPerNode === run.words.length) lengthen(run, 2 * run.length);
    move(run, at, at + 1);
    run.length++;
    this.#length++;
    writeNode(run, at, node, writeBack);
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
    if (from > 0 && from < this.#length) this.#mergeAround(this.#find(from).run);
    return removed;
  }

  /** Eviction leaves a few nodes of each run, and each run has the memory for 256. */
  #mergeAround(run: Run): void {
    const runAt = this.#runs.indexOf(run);
    this.#mergeWithNext(runAt);
    if (runAt > 0) this.#mergeWithNext(runAt - 1);
  }

  #mergeWithNext(runAt: number): void {
    const run = this.#runs[runAt] as Run;
    const next = this.#runs[runAt + 1];
    if (next === undefined || run.length + next.length > mergedNodesMax) return;
    if (run.positions.length < runNodesMax) lengthen(run, runNodesMax);
    run.words.set(next.words.subarray(0, wordsPerNode * next.length), wordsPerNode * run.length);
    run.positions.set(next.positions.subarray(0, next.length), run.length);
    run.length += next.length;
    run.elementCount += next.elementCount;
    this.#runs.splice(runAt + 1, 1);
  }

  /** The number of the first such node from one number up to another, or else `to`. */
  findNode(
    from: number,
    to: number,
    isWanted: (capacity: number, writeBack: number) => boolean,
  ): number {
    let number = from;
    this.#visitRuns(from, to, ({ words }, first, end) => {
      for (let word = wordsPerNode * first; word < wordsPerNode * end; word += wordsPerNode) {
        if (isWanted(words[word + capacityWord] as number, words[word + writeBackWord] as number))
          return false;
        number++;
      }
      return true;
    });
    return number;
  }

  /** How many elements and bytes the nodes before this one have. */
  sizeBefore(number: number): { readonly count: number; readonly byteLength: number } {
    const size = { count: 0, byteLength: 0 };
    this.#visitRuns(0, number, (run, first, end) => {
      size.count += sumOf(run, first, end, countWord);
      size.byteLength += bytesOf(run, first, end);
      return true;
    });
    return size;
  }

  /** Calls back with the part of each run that has nodes from one number up to another. */
  #visitRuns(
    from: number,
    to: number,
    onRun: (run: Run, first: number, end: number) => boolean,
  ): void {
    let before = 0;
    for (const run of this.#runs) {
      if (before >= to) return;
      const first = Math.max(0, from - before);
      const end = Math.min(run.length, to - before);
      if (first < end && !onRun(run, first, end)) return;
      before += run.length;
    }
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
    second.elementCount = sumOf(second, 0, second.length, countWord);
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

function sumOf({ words }: Run, first: number, end: number, word: number): number {
  let sum = 0;
  for (let at = first; at < end; at++) sum += words[wordsPerNode * at + word] as number;
  return sum;
}

function bytesOf(run: Run, first: number, end: number): number {
  return sumOf(run, first, end, endWord) - sumOf(run, first, end, startWord);
}

function lengthen(run: Run, nodesMax: number): void {
  const longer = makeRun(nodesMax);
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
    { block: words[word] as number, capacity: words[word + capacityWord] as number },
    words[word + startWord] as number,
    words[word + endWord] as number,
    words[word + countWord] as number,
    positions[at] as number,
  );
}

function writeNode({ words, positions }: Run, at: number, node: ListNode, writeBack: number): void {
  const word = wordsPerNode * at;
  words[word] = node.block;
  words[word + capacityWord] = node.capacity;
  words[word + startWord] = node.start;
  words[word + endWord] = node.end;
  words[word + countWord] = node.count;
  words[word + writeBackWord] = writeBack;
  positions[at] = node.position;
}
