// Which labels have which node. Equal vectors share one node, so each node has a doubly linked list
// of its owners. An owner is a number from 1 on, and 0 stands for none.

import assert from 'node:assert/strict';

const chunkBits = 10;
const chunkMask = 2 ** chunkBits - 1;

/** Records of some int32, which grow without being copied. What was never set is 0. */
class Records {
  byteLength = 0;
  readonly #width: number;
  readonly #chunks: (Int32Array | undefined)[] = [];

  constructor(width: number) {
    this.#width = width;
  }

  get(record: number, field: number): number {
    return this.#chunks[record >>> chunkBits]?.[(record & chunkMask) * this.#width + field] ?? 0;
  }

  set(record: number, field: number, value: number): void {
    let chunk = this.#chunks[record >>> chunkBits];
    if (chunk === undefined) {
      chunk = new Int32Array(this.#width << chunkBits);
      this.#chunks[record >>> chunkBits] = chunk;
      this.byteLength += chunk.byteLength;
    }
    chunk[(record & chunkMask) * this.#width + field] = value;
  }
}

const fields = { node: 0, next: 1, previous: 2, label: 3 };

export class Owners {
  count = 0;
  /** No owner has ever had a number from here on. */
  end = 1;
  readonly #owners = new Records(Object.keys(fields).length);
  readonly #firstByNode = new Records(1);
  /** Unused owners are a list too. */
  #firstUnused = 0;

  get byteLength(): number {
    return this.#owners.byteLength + this.#firstByNode.byteLength;
  }

  firstOf(node: number): number {
    return this.#firstByNode.get(node, 0);
  }

  next(owner: number): number {
    return this.#owners.get(owner, fields.next);
  }

  /** 0 if the owner is unused. */
  nodeOf(owner: number): number {
    return this.#owners.get(owner, fields.node);
  }

  labelOf(owner: number): number {
    return this.#owners.get(owner, fields.label);
  }

  /** `label` is an int32 that is not negative. */
  add(node: number, label: number): number {
    assert(label >= 0 && label === (label | 0), 'The label is out of range');
    const owners = this.#owners;
    const owner = this.#firstUnused || this.end++;
    this.#firstUnused = this.next(owner);
    const next = this.firstOf(node);
    owners.set(owner, fields.node, node);
    owners.set(owner, fields.next, next);
    owners.set(owner, fields.previous, 0);
    owners.set(owner, fields.label, label);
    if (next > 0) owners.set(next, fields.previous, owner);
    this.#firstByNode.set(node, 0, owner);
    this.count++;
    return owner;
  }

  remove(owner: number): void {
    assert(this.nodeOf(owner) !== 0, 'The owner is unused');
    const owners = this.#owners;
    const [next, previous] = [this.next(owner), owners.get(owner, fields.previous)];
    if (next > 0) owners.set(next, fields.previous, previous);
    if (previous > 0) owners.set(previous, fields.next, next);
    else this.#firstByNode.set(this.nodeOf(owner), 0, next);
    owners.set(owner, fields.node, 0);
    owners.set(owner, fields.next, this.#firstUnused);
    this.#firstUnused = owner;
    this.count--;
  }
}
