// The keys that a command or transaction names. They decide where it runs.

import type { Buffer } from 'node:buffer';
import { idOfKey, type NamedKey } from '../../base/named-key.js';
import { slotOf } from '../../base/slot.js';

/** Up to this many keys, a linear search is faster than building a set. */
const searchedKeysMax = 16;

export class DeclaredKeys {
  readonly keys: NamedKey[] = [];
  /** The first slot that was added. */
  slot: number | undefined;
  /** The request needs several groups if its slots are separated. */
  spansSlots = false;
  #ids: ReadonlySet<string> | undefined;

  add(keys: readonly NamedKey[]): this {
    for (const key of keys) {
      this.keys.push(key);
      if (!this.spansSlots) this.addSlot(slotOf(key.db, key.name));
    }
    return this;
  }

  addSlot(slot: number): void {
    this.slot ??= slot;
    if (slot !== this.slot) this.spansSlots = true;
  }

  /** Whether a script of the request can use this key, however the slots are assigned. */
  reaches(db: number, name: Buffer): boolean {
    if (!this.spansSlots) return slotOf(db, name) === this.slot;
    if (this.keys.length <= searchedKeysMax) {
      return this.keys.some(
        (key) => key.name.length === name.length && key.db === db && key.name.equals(name),
      );
    }
    this.#ids ??= new Set(this.keys.map(idOfKey));
    return this.#ids.has(idOfKey({ db, name }));
  }
}
