// The keys of commands that were skipped because they threw. Other replicas may have executed
// them, so the group compares these keys (docs/decisions/snapshots.md#local-failures).

import { Buffer } from 'node:buffer';
import type { NamedKey } from '../base/named-key.js';

const keysMax = 100;
const nameBytesMax = 4096;

/** A bounded list. A write to a key that it omits still shows in the counter of versions. */
export class SuspectKeys {
  #keys: NamedKey[] | undefined;

  add(db: number, names: readonly Buffer[]): void {
    this.#keys ??= [];
    for (const name of names.slice(0, keysMax - this.#keys.length))
      if (name.length <= nameBytesMax) this.#keys.push({ db, name: Buffer.from(name) });
  }

  /** Undefined if `add` was not called since the last time. */
  take(): NamedKey[] | undefined {
    const keys = this.#keys;
    this.#keys = undefined;
    return keys;
  }
}
