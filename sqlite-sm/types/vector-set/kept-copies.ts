// The copies of a large set that searches read between their slices. Writes can make a copy as
// large as the set, so there are only a few, and searches that begin in the same state share one.
//
// A search is abandoned without notice when its client leaves. So the copies are held weakly here,
// and one that nobody reads is taken from its searches when another search needs its place.
//
// A write duplicates the slab that it changes, so a few hundred writes can duplicate a whole set.
// Beyond a limit, the searches lose their copies instead.

import type { Work } from '../../base/work.js';
import type { IndexedVectors } from './view.js';

const keptCopiesMax = 4;
/** Long reads take turns, so a search that is still wanted gets a slice whenever another does. */
const idleTurnsMax = 100;
/** For all sets of the thread, between two slices of searches. It takes about 20 ms. */
const duplicatedBytesMax = 32 * 1024 * 1024;

let duplicatedBytes = 0;

/** A search gets a slice, so the writes before it are complete. */
export function onSearchSlice(): void {
  duplicatedBytes = 0;
}

export interface CopyReader {
  /** It must forget all that refers to its copy. */
  onCopyLost(): void;
}

export interface KeptCopy {
  readonly rows: IndexedVectors;
  /** Of the set, when it was copied. */
  readonly writeCount: number;
  readonly readers: Set<CopyReader>;
  /** Its readers count their slices here. */
  sliceCount: number;
}

const copiesBySet = new WeakMap<IndexedVectors, KeptCopies>();

export class KeptCopies {
  readonly #rows: IndexedVectors;
  #copies: WeakRef<KeptCopy>[] = [];

  static of(rows: IndexedVectors): KeptCopies {
    if (!copiesBySet.has(rows)) copiesBySet.set(rows, new KeptCopies(rows));
    return copiesBySet.get(rows)!;
  }

  private constructor(rows: IndexedVectors) {
    this.#rows = rows;
  }

  /** A copy of the present state, or undefined if there are too many. */
  keep(reader: CopyReader): KeptCopy | undefined {
    if (this.#isFull) return undefined;
    const copy = this.#inUse().find(this.#isCurrent) ?? this.#add();
    copy.readers.add(reader);
    return copy;
  }

  /** Ends when `keep` would succeed. Each yield stands for a turn. */
  *waitForPlace(): Work {
    for (;;) {
      const before = this.#inUse().map((copy) => [copy, copy.sliceCount] as const);
      for (let turn = 0; turn < idleTurnsMax; turn++) {
        if (!this.#isFull) return;
        yield;
      }
      for (const [copy, sliceCount] of before) {
        if (copy.sliceCount === sliceCount) revoke(copy);
      }
    }
  }

  readonly #isCurrent = (copy: KeptCopy): boolean => copy.writeCount === this.#rows.writeCount;

  readonly #keepsCopies = (slabBytes: number): boolean => {
    const copies = this.#inUse();
    if (copies.length === 0) return false;
    duplicatedBytes += slabBytes;
    if (duplicatedBytes <= duplicatedBytesMax) return true;
    for (const copy of copies) revoke(copy);
    return false;
  };

  get #isFull(): boolean {
    const copies = this.#inUse();
    return copies.length === keptCopiesMax && !copies.some(this.#isCurrent);
  }

  #inUse(): KeptCopy[] {
    this.#copies = this.#copies.filter((each) => (each.deref()?.readers.size ?? 0) > 0);
    return this.#copies.map((each) => each.deref()!);
  }

  #add(): KeptCopy {
    const { writeCount } = this.#rows;
    const readers = new Set<CopyReader>();
    const rows = this.#rows.copyRevocably(this.#keepsCopies);
    const copy = { rows, writeCount, readers, sliceCount: 0 };
    this.#copies.push(new WeakRef(copy));
    return copy;
  }
}

function revoke({ readers }: KeptCopy): void {
  for (const reader of readers) reader.onCopyLost();
  readers.clear();
}
