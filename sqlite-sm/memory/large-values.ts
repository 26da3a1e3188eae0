// Values that do not lie in the block of their key, by the number of their collection.

import type { Buffer } from 'node:buffer';
import type { ColdData } from '../base/cold-data.js';
import type { Undo } from './undo.js';

/** Elements that are not packed. It tells changes to the `undo` that it was made with. */
export interface Large {
  /** Memory that it takes. */
  readonly usedBytes: number;
  /** It is worth a graph, which finds it in `LargeValues.watched`. */
  readonly isWatched?: boolean;
  /** In no time, however large it is. */
  copy(): Large;
  /**
   * @internal The cold data that a command is likely to read of this value, whose key is one of its
   * arguments. They are not validated yet. Without them: all of the value, unless it is a stream.
   */
  coldData?(args?: readonly Buffer[], key?: Buffer): Iterable<ColdData>;
}

interface Counted {
  readonly large: Large;
  usedBytes: number;
  /** The running command has taken it out of this database, and may yet put it back. */
  isRemoved: boolean;
}

export class LargeValues {
  /** The numbers of the values that have had `isWatched` at a `count`. */
  readonly watched = new Set<number>();
  readonly #values = new Map<number, Counted>();
  #usedBytes = 0;

  /** Memory of all of them, each as of its last `count`. */
  get usedBytes(): number {
    return this.#usedBytes;
  }

  get(number: number): Large | undefined {
    return this.#values.get(number)?.large;
  }

  /**
   * The collection may have had another large value before. Without `undo`, the change is final.
   */
  set(number: number, large: Large, undo?: Undo): void {
    const before = this.#values.get(number);
    if (before?.large === large) {
      if (before.isRemoved) {
        before.isRemoved = false;
        undo?.push({
          undo: () => {
            before.isRemoved = true;
          },
          settle: () => {},
        });
      }
      const { usedBytes } = before;
      this.count(number);
      if (before.usedBytes === usedBytes) return;
      const uncount = (): void => {
        this.#usedBytes += usedBytes - before.usedBytes;
        before.usedBytes = usedBytes;
      };
      return undo?.push({ undo: uncount, settle: () => {} });
    }
    this.#delete(number);
    this.#values.set(number, { large, usedBytes: 0, isRemoved: false });
    this.count(number);
    undo?.push({
      undo: () => {
        this.#delete(number);
        if (before !== undefined) this.#restore(number, before);
      },
      settle: () => {},
    });
  }

  #restore(number: number, counted: Counted): void {
    this.#values.set(number, counted);
    this.#usedBytes += counted.usedBytes;
    if (counted.large.isWatched === true) this.watched.add(number);
  }

  /** Called when the memory of the collection may have grown or shrunk. */
  count(number: number): void {
    const counted = this.#values.get(number);
    if (counted === undefined) return;
    const { usedBytes, isWatched } = counted.large;
    if (isWatched === true) this.watched.add(number);
    this.#usedBytes += usedBytes - counted.usedBytes;
    counted.usedBytes = usedBytes;
  }

  /** It goes when the running command is done. */
  remove(number: number, undo: Undo): void {
    const counted = this.#values.get(number);
    if (counted === undefined || counted.isRemoved) return;
    counted.isRemoved = true;
    undo.push({
      undo: () => {
        counted.isRemoved = false;
      },
      settle: () => {
        if (counted.isRemoved && this.#values.get(number) === counted) this.#delete(number);
      },
    });
  }

  #delete(number: number): void {
    this.#usedBytes -= this.#values.get(number)?.usedBytes ?? 0;
    this.#values.delete(number);
    this.watched.delete(number);
  }
}
