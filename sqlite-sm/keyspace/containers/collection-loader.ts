// Brings elements to the collections of keys that were loaded before, at a start.
//
// Nearly all collections have the id of their key as number, so their keys are found by it.

import type { Buffer } from 'node:buffer';
import { stringType } from '../../base/type-codes.js';
import type { Keys } from '../../memory/keys.js';
import { unpackRange } from '../../storage/disk/cold-range-rows.js';
import { coldRangeKind } from '../../storage/disk/row-codec.js';
import { type LoadedElement, unpackElements } from '../../storage/disk/row-unpacker.js';
import type { Collections } from './collections.js';
import { RangeCheck } from './range-check.js';

interface Place {
  readonly keys: Keys;
  readonly entry: number;
}

/** One slice of eviction makes room for more than so many loaded elements. */
const elementsPerEviction = 256;

export class CollectionLoader {
  readonly #collections: Collections;
  /** The databases that have collections. */
  readonly #databases = new Set<Keys>();
  /** By number: collections whose keys have another id, because they were renamed. */
  readonly #renamed = new Map<number, Place>();
  /** The collection that was loaded last. The next rows may have more of its elements. */
  #last: (Place & { readonly number: number }) | undefined;
  /** By number, in the order of loading: collections whose elements may leave one by one. */
  readonly #pageable = new Map<number, Place>();
  readonly #check = new RangeCheck();

  constructor(collections: Collections) {
    this.#collections = collections;
  }

  /** A key that is no string. */
  add(keys: Keys, entry: number): void {
    this.#databases.add(keys);
    const number = keys.collection(entry);
    if (number !== keys.entries.id(entry)) this.#renamed.set(number, { keys, entry });
  }

  /** Whether it is the collection that has got elements last. */
  isLast(keys: Keys, entry: number): boolean {
    return this.#last?.keys === keys && this.#last.entry === entry;
  }

  /**
   * Packed, by collection and number. Those of dead collections are passed over. When memory
   * `isFull`, collections are left to live.db as soon as they are complete. Small ones take their
   * names along once other keys have done so.
   */
  loadElements(rows: Buffer, isFull: boolean): void {
    let elements: LoadedElement[] = [];
    const loadAll = (): void => {
      const [first] = elements;
      if (first !== undefined) this.#load(first.collection, elements, isFull);
      elements = [];
    };
    let count = 0;
    unpackElements(rows, (element) => {
      if (this.#check.takes(element)) return;
      count++;
      if (element.collection !== elements[0]?.collection) loadAll();
      elements.push(element);
    });
    loadAll();
    if (isFull) this.#evictMembers(Math.ceil(count / elementsPerEviction));
  }

  /** Not all of a collection at once, because other groups of the thread would wait for seconds. */
  #evictMembers(sliceCount: number): void {
    let left = sliceCount;
    for (const [number, { keys, entry }] of this.#pageable) {
      while (left > 0 && this.#collections.cold.evictParts(keys, entry, true)) left--;
      if (left === 0) return;
      this.#pageable.delete(number);
    }
  }

  #load(number: number, elements: readonly LoadedElement[], isFull: boolean): void {
    const place = this.#renamed.get(number) ?? this.#findById(number);
    if (place === undefined) return;
    const { keys, entry } = place;
    const { cold } = this.#collections;
    const last = this.#last;
    if (last !== undefined && last.number !== number) {
      const { paging } = last.keys;
      const hasLeft = paging.cold.count > 0 && paging.evict(last.entry);
      if (isFull && !hasLeft) cold.evict(last.keys, last.entry);
    }
    this.#last = { ...place, number };
    const first = elements[0]!;
    if (first.kind === coldRangeKind && first.number === -Infinity && first.detail === Infinity) {
      return cold.loadSummary(keys, entry, unpackRange(first));
    }
    this.#collections.load(keys, entry, (collection) => {
      for (const element of elements) {
        if (element.kind === coldRangeKind) collection.loadCold!(unpackRange(element));
        else collection.load(element);
      }
    });
    if (isFull) while (cold.evictParts(keys, entry));
    if (keys.large.get(number)?.pageableBytes) this.#pageable.set(number, place);
  }

  #findById(number: number): Place | undefined {
    for (const keys of this.#databases) {
      const entry = keys.orders.findIdInMemory(number);
      if (entry < 0) continue;
      const isItsKey = keys.type(entry) !== stringType && keys.collection(entry) === number;
      return isItsKey ? { keys, entry } : undefined;
    }
    return undefined;
  }
}
