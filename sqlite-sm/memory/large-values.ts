// Values that do not lie in the block of their key, by the number of their collection.

import type { ColdRange } from '../base/element.js';
import type { Undo } from './undo.js';

/**
 * A larger collection does not leave memory as a whole, because other clients wait while one is
 * loaded. Only tests change these.
 */
export const wholeLimits = { bytes: 8 * 1024 * 1024, count: 32 * 1024 };

/** Whether a collection of so many bytes and elements may leave memory as a whole. */
export function fitsOneLoad(byteLength: number, count: number): boolean {
  return byteLength <= wholeLimits.bytes && count <= wholeLimits.count;
}

export interface Eviction {
  /** As in `ElementChanges`. */
  readonly savedWriteBack: number;
  /** Whether live.db has all of the value as it is now. */
  readonly isSaved: boolean;
  /** Whether `Large.pageableBytes` are to leave too. */
  readonly evictsNames: boolean;
  /** False in older apply versions, where `summarize` does nothing. */
  readonly storesSummaries: boolean;
  /** Stores the range with the next write-back. It stays until one of its elements changes. */
  summarize(range: ColdRange): void;
}

/** Elements that are not packed. It tells changes to the `undo` that it was made with. */
export interface Large {
  /** Memory that it takes. */
  readonly usedBytes: number;
  /** @internal The part of `usedBytes` that may leave memory, now or after a write-back. */
  readonly leavableBytes?: number;
  /**
   * @internal Another part of `usedBytes`: elements that may leave with their names. They leave
   * last, as keys do, because even a change of one then has to read its row.
   */
  readonly pageableBytes?: number;
  /** @internal Such elements have begun to leave. */
  readonly isPaged?: boolean;
  /** @internal The memory that its parts would take which are only in live.db. */
  readonly coldBytes?: number;
  /** @internal It leaves memory through `evict`, and not as a whole. */
  readonly leavesInParts?: boolean;
  /**
   * @internal Evicts some parts, between two commands. Returns false if another call cannot free
   * memory before a write-back.
   */
  evict?(eviction: Eviction): boolean;
  /** It is worth a graph, which finds it in `LargeValues.watched`. */
  readonly isWatched?: boolean;
  /** In no time, however large it is. */
  copy(): Large;
  /** @internal Instead of `copy`, for a new key whose rows will have this collection number. */
  copyAs?(collection: number): Large;
}

interface Sizes {
  usedBytes: number;
  leavableBytes: number;
  pageableBytes: number;
  coldBytes: number;
}

const noSizes: Sizes = { usedBytes: 0, leavableBytes: 0, pageableBytes: 0, coldBytes: 0 };

interface Counted extends Sizes {
  readonly large: Large;
  /** The running command has taken it out of this database, and may yet put it back. */
  isRemoved: boolean;
}

export class LargeValues {
  /** The numbers of the values that have had `isWatched` at a `count`. */
  readonly watched = new Set<number>();
  readonly #values = new Map<number, Counted>();
  #usedBytes = 0;
  /** @internal Like `usedBytes`. */
  leavableBytes = 0;
  /** @internal */
  pageableBytes = 0;
  /** @internal */
  coldBytes = 0;
  /** @internal False as long as `pagedCount` has been 0 in every database of this thread. */
  static wasAnyPaged = false;
  /** @internal How many of them have `isPaged`. */
  pagedCount = 0;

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
        undo?.pushUndo(() => {
          before.isRemoved = true;
        });
      }
      const { usedBytes, leavableBytes, pageableBytes, coldBytes } = before;
      this.#count(number, before);
      const isSame = before.leavableBytes === leavableBytes && before.coldBytes === coldBytes;
      if (isSame && before.usedBytes === usedBytes) return;
      return undo?.pushUndo(() =>
        this.#resize(before, usedBytes, leavableBytes, pageableBytes, coldBytes),
      );
    }
    this.delete(number);
    this.#restore(number, { large, ...noSizes, isRemoved: false });
    this.count(number);
    undo?.pushUndo(() => {
      this.delete(number);
      if (before !== undefined) this.#restore(number, before);
    });
  }

  #restore(number: number, counted: Counted): void {
    this.#values.set(number, counted);
    this.#add(counted, 1);
    if (counted.large.isPaged === true) {
      this.pagedCount++;
      LargeValues.wasAnyPaged = true;
    }
    if (counted.large.isWatched === true) this.watched.add(number);
  }

  /** Called when the memory of the collection may have grown or shrunk. */
  count(number: number): void {
    const counted = this.#values.get(number);
    if (counted !== undefined) this.#count(number, counted);
  }

  #count(number: number, counted: Counted): void {
    const { usedBytes, leavableBytes = 0, pageableBytes = 0, coldBytes = 0 } = counted.large;
    if (counted.large.isWatched === true) this.watched.add(number);
    this.#resize(counted, usedBytes, leavableBytes, pageableBytes, coldBytes);
  }

  #resize(
    sizes: Sizes,
    usedBytes: number,
    leavableBytes: number,
    pageableBytes: number,
    coldBytes: number,
  ): void {
    this.#add(sizes, -1);
    sizes.usedBytes = usedBytes;
    sizes.leavableBytes = leavableBytes;
    sizes.pageableBytes = pageableBytes;
    sizes.coldBytes = coldBytes;
    this.#add(sizes, 1);
  }

  #add(sizes: Sizes, sign: 1 | -1): void {
    this.#usedBytes += sign * sizes.usedBytes;
    this.leavableBytes += sign * sizes.leavableBytes;
    this.pageableBytes += sign * sizes.pageableBytes;
    this.coldBytes += sign * sizes.coldBytes;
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
        if (counted.isRemoved && this.#values.get(number) === counted) this.delete(number);
      },
    });
  }

  /** @internal This cannot be undone. */
  delete(number: number): void {
    const counted = this.#values.get(number);
    this.#add(counted ?? noSizes, -1);
    if (counted?.large.isPaged === true) this.pagedCount--;
    this.#values.delete(number);
    this.watched.delete(number);
  }
}
