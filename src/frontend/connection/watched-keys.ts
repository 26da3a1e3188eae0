// The keys that a client watches, each with the version that it saw.
//
// A key counts as watched as soon as its WATCH is accepted, although its version is read a little
// later: an UNWATCH in between must take effect. Versions are compared where the transaction is
// applied (`sqlite-sm/state-machine.ts`); changes of the keys are not tracked here.

import { NameMap, slotOf, watchedByteLength } from '../../../sqlite-sm/internal.js';
import { WatchedKey } from '../../link/index.js';

export class WatchedKeys {
  /** By database and name. */
  readonly #keys = new NameMap<WatchedKey>();
  #byteLength = 0;
  readonly #slots = new Set<number>();

  get count(): number {
    return this.#keys.size;
  }

  /** Their size in a transaction. */
  get byteLength(): number {
    return this.#byteLength;
  }

  /** Their slots, and perhaps those of keys that were removed. Empty when none is watched. */
  get slots(): ReadonlySet<number> {
    return this.#slots;
  }

  list(): WatchedKey[] {
    return [...this.#keys.values()];
  }

  /** Returns those that were not watched before. For the others, the first version counts. */
  add(db: number, names: readonly Uint8Array[]): WatchedKey[] {
    const added: WatchedKey[] = [];
    for (const name of names) {
      const key = new WatchedKey(db, name);
      const id = idOf(key);
      if (this.#keys.has(id)) continue;
      this.#keys.set(id, key);
      this.#slots.add(slotOf(db, key.name));
      this.#byteLength += watchedByteLength(name);
      added.push(key);
    }
    return added;
  }

  /** Their versions could not be read. */
  remove(keys: readonly WatchedKey[]): void {
    for (const key of keys) {
      const id = idOf(key);
      // A key that was forgotten and watched again meanwhile has another object.
      if (this.#keys.get(id) !== key) continue;
      this.#keys.delete(id);
      this.#byteLength -= watchedByteLength(key.name);
    }
    if (this.#keys.size === 0) this.#slots.clear();
  }

  forget(): void {
    if (this.#keys.size === 0) return;
    this.#keys.clear();
    this.#slots.clear();
    this.#byteLength = 0;
  }
}

function idOf({ db, name }: WatchedKey): string {
  return `${db} ${name.toString('latin1')}`;
}
