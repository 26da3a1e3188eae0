// The value that a key has now, for a reader that needs it after the key has changed.
//
// A cold value is read by the disk thread. That works in order, so it reads the rows before the
// write-back that replaces them, and the command that changes the key need not wait.

import { Buffer } from 'node:buffer';
import { stringType } from '../base/type-codes.js';
import type { Keys } from '../memory/keys.js';
import type { Collection } from './containers/collection-type.js';
import type { Keyspace } from './keyspace.js';

export class FrozenValue {
  /** Without the elements that a large collection shares with its key. */
  readonly byteLength: number;
  #load: (() => Buffer | Collection) | undefined;
  #value: Buffer | Collection | undefined;
  readonly #waiting: (() => void)[] = [];

  constructor(keyspace: Keyspace, keys: Keys, entry: number) {
    const { cold, collections } = keyspace;
    const isString = keys.type(entry) === stringType;
    const data = cold.canFetch ? keys.blocks.coldData(entry) : undefined;
    this.byteLength = keys.entries.valueLength(entry);
    if (data === undefined) {
      this.#value = copyOfValue(keyspace, keys, entry);
      return;
    }
    const load = isString ? undefined : collections.cold.loaderOf(keys, entry);
    cold.readInOrder(data, (rows) => {
      this.#load = () => (load === undefined ? rows : collections.freeze(load(rows)));
      for (const callback of this.#waiting.splice(0)) callback();
    });
  }

  get isReady(): boolean {
    return this.#value !== undefined || this.#load !== undefined;
  }

  /** For one that is not ready. It never will be if the state is replaced or closed. */
  whenReady(callback: () => void): void {
    this.#waiting.push(callback);
  }

  /** Needs `isReady`. Throws if the rows are damaged. */
  open(): Buffer | Collection {
    this.#value ??= this.#load!();
    this.#load = undefined;
    return this.#value;
  }
}

/** Later changes of the key do not affect it. A cold value is read as by any command. */
export function copyOfValue(
  { collections }: Keyspace,
  keys: Keys,
  entry: number,
): Buffer | Collection {
  if (keys.type(entry) !== stringType) return collections.keep(keys, entry);
  const { blocks } = keys;
  const large = blocks.largeMemory(entry);
  if (large === undefined) return Buffer.from(blocks.peekValue(entry));
  large.isShown = true;
  return blocks.peekValue(entry);
}
