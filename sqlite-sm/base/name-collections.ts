// A `Map` and a `Set` for names that clients choose, as latin1. They store a long name under its
// digest (see map-key.ts), and still iterate over the whole names.

import { mapKeyOfText } from './map-key.js';

export class NameMap<Value> implements ReadonlyMap<string, Value> {
  readonly #values = new Map<string, Value>();
  /** By their digests. */
  #longNames: Map<string, string> | undefined;

  constructor(entries: Iterable<readonly [string, Value]> = []) {
    for (const [name, value] of entries) this.set(name, value);
  }

  get size(): number {
    return this.#values.size;
  }

  has(name: string): boolean {
    return this.#values.has(mapKeyOfText(name));
  }

  get(name: string): Value | undefined {
    return this.#values.get(mapKeyOfText(name));
  }

  set(name: string, value: Value): void {
    const key = mapKeyOfText(name);
    this.#values.set(key, value);
    if (key === name) return;
    this.#longNames ??= new Map();
    this.#longNames.set(key, name);
  }

  delete(name: string): boolean {
    const key = mapKeyOfText(name);
    this.#longNames?.delete(key);
    return this.#values.delete(key);
  }

  clear(): void {
    this.#values.clear();
    this.#longNames = undefined;
  }

  *keys(): MapIterator<string> {
    for (const key of this.#values.keys()) yield this.#longNames?.get(key) ?? key;
  }

  values(): MapIterator<Value> {
    return this.#values.values();
  }

  *entries(): MapIterator<[string, Value]> {
    for (const [key, value] of this.#values) yield [this.#longNames?.get(key) ?? key, value];
  }

  [Symbol.iterator](): MapIterator<[string, Value]> {
    return this.entries();
  }

  forEach(visit: (value: Value, name: string, map: this) => void, thisArg?: unknown): void {
    for (const [name, value] of this) visit.call(thisArg, value, name, this);
  }
}

export class NameSet {
  readonly #names = new Map<string, string>();

  constructor(names: Iterable<string> = []) {
    for (const name of names) this.add(name);
  }

  get size(): number {
    return this.#names.size;
  }

  has(name: string): boolean {
    return this.#names.has(mapKeyOfText(name));
  }

  add(name: string): this {
    this.#names.set(mapKeyOfText(name), name);
    return this;
  }

  delete(name: string): boolean {
    return this.#names.delete(mapKeyOfText(name));
  }

  clear(): void {
    this.#names.clear();
  }

  [Symbol.iterator](): MapIterator<string> {
    return this.#names.values();
  }
}
