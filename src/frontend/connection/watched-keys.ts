// The keys that a client watches, each with the version that it saw.
//
// A key counts as watched as soon as its WATCH is accepted, although its version is read a little
// later: an UNWATCH in between must take effect. Versions are compared where the transaction is
// applied (`sqlite-sm/state-machine.ts`); changes of the keys are not tracked here.
//
// The conditions of EXEC join these keys, because they are checked in the same places.

import assert from 'node:assert/strict';
import { NameMap, slotOf, watchedByteLength } from '../../../sqlite-sm/internal.js';
import { WatchedKey } from '../../link/index.js';

export class WatchedKeys {
  /** By database and name. */
  readonly #keys = new NameMap<WatchedKey>();
  #conditions: readonly WatchedKey[] = [];
  #byteLength = 0;
  readonly #slots = new Set<number>();

  get count(): number {
    return this.#keys.size + this.#conditions.length;
  }

  get hasConditions(): boolean {
    return this.#conditions.length > 0;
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
    return [...this.#keys.values(), ...this.#conditions];
  }

  /** They last until the transaction ends, which it does with the EXEC that has them. */
  addConditions(conditions: readonly WatchedKey[]): void {
    assert(!this.hasConditions, 'A transaction has one EXEC');
    this.#conditions = conditions;
    for (const { db, name, condition } of conditions) {
      this.#slots.add(slotOf(db, name));
      this.#byteLength += watchedByteLength(name) + (condition?.value.length ?? 0);
    }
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
    if (this.count === 0) this.#slots.clear();
  }

  forget(): void {
    if (this.count === 0) return;
    this.#conditions = [];
    this.#keys.clear();
    this.#slots.clear();
    this.#byteLength = 0;
  }
}

function idOf({ db, name }: WatchedKey): string {
  return `${db} ${name.toString('latin1')}`;
}
