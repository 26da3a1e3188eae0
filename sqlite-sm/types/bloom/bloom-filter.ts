// Bloom filters. One is a byte array, with all numbers as doubles:
//
//   │ options │ expansion │ number of sub-filters │ sub-filter │ sub-filter │ …
//
//   sub-filter   │ the eight numbers of `SubFilter` │ bits │ zeros up to a multiple of 8 │

import type { Buffer } from 'node:buffer';
import type { Element } from '../../base/element.js';
import { bloomPrices } from '../../base/prices/types.js';
import { ByteArray } from '../../keyspace/containers/byte-array.js';
import type { CollectionData, ElementNote } from '../../keyspace/containers/collection-data.js';
import type {
  Collection,
  CollectionType,
  Size,
} from '../../keyspace/containers/collection-type.js';
import { Positions } from './positions.js';
import {
  headBytes,
  isTooLarge,
  nextSubFilter,
  nonScalingOption,
  type Shape,
  type SubFilter,
  storedLengthOf,
  subFilterHeadBytes,
} from './shape.js';

export const bloomType: CollectionType<BloomFilter> = {
  code: 7,
  name: 'MBbloom--',
  encodings: ['raw'],
  open: (data) => new BloomFilter(data),
};

const ofHead = { options: 0, expansion: 8, subFilterCount: 16 };
const ofSubFilter: Record<keyof SubFilter, number> = {
  byteLength: 0,
  bitCount: 8,
  hashCount: 16,
  itemCount: 24,
  capacity: 32,
  errorRate: 40,
  bitsPerItem: 48,
  exponent: 56,
};
const subFilterFields = Object.entries(ofSubFilter) as [keyof SubFilter, number][];

/** A filter was created with this shape, or has got this item. */
export type BloomNote = ElementNote & ({ readonly shape: Shape } | { readonly item: Buffer });

/** What is needed to read a filter, whether it is a key or comes from a snapshot. */
export type FilterBytes = Pick<ByteArray, 'numberAt' | 'read'>;

/** `starts` has the position of each sub-filter's bits. */
export function readShape(bytes: FilterBytes): Shape & { readonly starts: readonly number[] } {
  const subFilters: SubFilter[] = [];
  const starts: number[] = [];
  for (let left = bytes.numberAt(ofHead.subFilterCount), at = headBytes; left > 0; left--) {
    const subFilter = {
      byteLength: bytes.numberAt(at + ofSubFilter.byteLength),
      bitCount: bytes.numberAt(at + ofSubFilter.bitCount),
      hashCount: bytes.numberAt(at + ofSubFilter.hashCount),
      itemCount: bytes.numberAt(at + ofSubFilter.itemCount),
      capacity: bytes.numberAt(at + ofSubFilter.capacity),
      errorRate: bytes.numberAt(at + ofSubFilter.errorRate),
      bitsPerItem: bytes.numberAt(at + ofSubFilter.bitsPerItem),
      exponent: bytes.numberAt(at + ofSubFilter.exponent),
    };
    subFilters.push(subFilter);
    starts.push(at + subFilterHeadBytes);
    at += storedLengthOf(subFilter.byteLength);
  }
  const [options, expansion] = [bytes.numberAt(ofHead.options), bytes.numberAt(ofHead.expansion)];
  return { options, expansion, subFilters, starts };
}

export class BloomFilter implements Collection {
  readonly data: CollectionData;
  readonly bytes: ByteArray;

  constructor(data: CollectionData) {
    this.data = data;
    this.bytes = new ByteArray(data);
  }

  /** Of its pages. 0 before `create`. */
  get count(): number {
    return this.bytes.pageCount;
  }

  get shape(): ReturnType<typeof readShape> {
    this.data.owner.budget.spend(bloomPrices.shape * this.bytes.numberAt(ofHead.subFilterCount));
    return readShape(this.bytes);
  }

  /** All bits are 0. */
  create(shape: Shape): void {
    const { bytes, data } = this;
    bytes.grow(headBytes);
    bytes.setNumber(ofHead.options, shape.options);
    bytes.setNumber(ofHead.expansion, shape.expansion);
    for (const subFilter of shape.subFilters) this.#append(subFilter);
    data.owner.notes?.<BloomNote>()?.push({ key: data.name, shape });
  }

  has(item: Buffer): boolean {
    return this.#findPlace(this.#positionsOf(item)) === undefined;
  }

  /** Returns whether the item is new, or why there is no room for it. */
  add(item: Buffer): boolean | 'full' | 'tooLarge' {
    const { bytes, data } = this;
    const positions = this.#positionsOf(item);
    let at = this.#findPlace(positions);
    if (at === undefined) return false;
    if (bytes.numberAt(at + ofSubFilter.itemCount) >= bytes.numberAt(at + ofSubFilter.capacity)) {
      const { shape } = this;
      if (shape.options & nonScalingOption) return 'full';
      data.owner.budget.spend(bloomPrices.sizing);
      const next = nextSubFilter(shape);
      if (next === undefined || isTooLarge([...shape.subFilters, next])) return 'tooLarge';
      at = this.#append(next);
    }
    positions.begin(bytes.numberAt(at + ofSubFilter.bitCount));
    for (let left = bytes.numberAt(at + ofSubFilter.hashCount); left > 0; left--) {
      const bit = positions.next();
      const byte = at + subFilterHeadBytes + (bit >>> 3);
      bytes.setByte(byte, bytes.byteAt(byte) | (1 << (bit & 7)));
    }
    bytes.setNumber(at + ofSubFilter.itemCount, bytes.numberAt(at + ofSubFilter.itemCount) + 1);
    data.owner.notes?.<BloomNote>()?.push({ key: data.name, item });
    return true;
  }

  walk(from: number, onElement: (element: Element) => boolean): void {
    this.bytes.walk(from, onElement);
  }

  measure(): Size {
    return this.bytes.measure();
  }

  load(element: Element): void {
    this.bytes.load(element);
  }

  #positionsOf(item: Buffer): Positions {
    this.data.owner.budget.spend(item.length);
    return new Positions(item);
  }

  /** Where the last sub-filter begins; undefined if one of them has the item. */
  #findPlace(positions: Positions): number | undefined {
    const { bytes } = this;
    for (let at = headBytes; ;) {
      if (this.#hasBits(at, positions)) return undefined;
      const next = at + storedLengthOf(bytes.numberAt(at + ofSubFilter.byteLength));
      if (next === bytes.length) return at;
      this.data.owner.budget.spendFor('furtherSubFilter', 1);
      at = next;
    }
  }

  #hasBits(at: number, positions: Positions): boolean {
    const { bytes } = this;
    positions.begin(bytes.numberAt(at + ofSubFilter.bitCount));
    for (let left = bytes.numberAt(at + ofSubFilter.hashCount); left > 0; left--) {
      const bit = positions.next();
      const byte = bytes.byteAt(at + subFilterHeadBytes + (bit >>> 3));
      if ((byte & (1 << (bit & 7))) === 0) return false;
    }
    return true;
  }

  /** Returns where it begins. */
  #append(subFilter: SubFilter): number {
    const { bytes } = this;
    const at = bytes.length;
    this.data.owner.budget.spend(bloomPrices.sizing);
    bytes.grow(storedLengthOf(subFilter.byteLength));
    for (const [field, offset] of subFilterFields) bytes.setNumber(at + offset, subFilter[field]);
    bytes.setNumber(ofHead.subFilterCount, bytes.numberAt(ofHead.subFilterCount) + 1);
    return at;
  }
}
