// A map for objects that come and go at a high rate, such as requests.
//
// V8 replaces the table of a `Map` after every few insertions and deletions. The outdated table
// keeps its entries, and points to its successor. Once one table is in the old generation, every
// minor collection finds all later ones alive, and copies all objects that were ever in them. At
// 1,000 requests a second, that makes its pause ten times as long. A new `Map` ends the chain.

const deletionsMin = 32;

export class ChurnMap<Key, Value> {
  #map = new Map<Key, Value>();
  #deletions = 0;

  get size(): number {
    return this.#map.size;
  }

  has(key: Key): boolean {
    return this.#map.has(key);
  }

  get(key: Key): Value | undefined {
    return this.#map.get(key);
  }

  /** Must not be called during an iteration. */
  set(key: Key, value: Value): this {
    if (this.#deletions >= deletionsMin + this.#map.size) {
      this.#map = new Map(this.#map);
      this.#deletions = 0;
    }
    this.#map.set(key, value);
    return this;
  }

  delete(key: Key): boolean {
    this.#deletions += 1;
    return this.#map.delete(key);
  }

  /** In the order of insertion. */
  keys(): IterableIterator<Key> {
    return this.#map.keys();
  }
}
