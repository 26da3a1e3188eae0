// Finds the prefixes that a key begins with, in a time that does not depend on how many there are.

import type { Buffer } from 'node:buffer';

/** A radix tree. Prefixes are latin1. */
export class PrefixTree<Value> {
  /** The bytes between its parent and it. */
  #edge: string;
  #values: Value[] = [];
  /** By the first byte of their edge. */
  #children = new Map<number, PrefixTree<Value>>();

  constructor(edge: string = '') {
    this.#edge = edge;
  }

  add(prefix: string, value: Value): void {
    let node: PrefixTree<Value> = this;
    for (let rest = prefix; rest !== ''; rest = rest.slice(node.#edge.length)) {
      const first = rest.charCodeAt(0);
      if (!node.#children.has(first)) node.#children.set(first, new PrefixTree(rest));
      node = node.#children.get(first)!;
      let common = 1;
      while (common < node.#edge.length && node.#edge[common] === rest[common]) common++;
      if (common < node.#edge.length) node.#split(common);
    }
    node.#values.push(value);
  }

  /** Calls back with the value of each prefix of the key. */
  visit(key: Buffer, onValue: (value: Value) => void): void {
    let node: PrefixTree<Value> | undefined = this;
    for (let at = 0; node !== undefined; node = node.#children.get(key[at] ?? -1)) {
      const edge: string = node.#edge;
      for (let i = 0; i < edge.length; i++) if (key[at++] !== edge.charCodeAt(i)) return;
      for (const value of node.#values) onValue(value);
    }
  }

  /** Whether the key from `start` up to `end` has one of the prefixes. */
  covers(bytes: Uint8Array, start: number, end: number): boolean {
    let node: PrefixTree<Value> | undefined = this;
    for (let at = start; node !== undefined; node = node.#children.get(bytes[at] ?? -1)) {
      const edge: string = node.#edge;
      if (at + edge.length > end) return false;
      for (let i = 0; i < edge.length; i++) if (bytes[at++] !== edge.charCodeAt(i)) return false;
      if (node.#values.length > 0) return true;
    }
    return false;
  }

  #split(length: number): void {
    const lower = new PrefixTree<Value>(this.#edge.slice(length));
    [lower.#values, lower.#children] = [this.#values, this.#children];
    this.#children = new Map([[this.#edge.charCodeAt(length), lower]]);
    this.#values = [];
    this.#edge = this.#edge.slice(0, length);
  }
}
