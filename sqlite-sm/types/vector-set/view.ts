// Reads a vector set without a keyspace and free of charge: for searches, and for a graph.
//
// The number of an element stands for its vector. A new or changed vector gets a number above all
// that the collection ever had, and a change of the attributes keeps the number.

import assert from 'node:assert/strict';
import type { Buffer } from 'node:buffer';
import type { Element } from '../../base/element.js';
import { IndexedElements } from '../../keyspace/containers/indexed-elements.js';
import type { NamedElements } from '../../keyspace/containers/named-elements.js';
import type { PackedLayout } from '../../keyspace/containers/packed-elements.js';
import type { Large } from '../../memory/large-values.js';
import type { NameHash } from '../../memory/name-hash.js';
import type { Undo } from '../../memory/undo.js';
import { type Header, headRowCount, readHeader, type Shape } from './shape.js';
import { vectorEnd, vectorStart } from './vectors.js';

/** A set gets its graph with twice as many elements, and loses it below this. */
const watchedCountMin = 512;

/** The rows of a large vector set. */
export class IndexedVectors extends IndexedElements {
  /** It rises with every change. */
  writeCount = 0;
  readonly #copy: () => IndexedVectors;

  constructor(hash: NameHash, undo: Undo, layout: PackedLayout, source?: IndexedVectors) {
    super(hash, undo, layout, source);
    this.#copy = () => new IndexedVectors(hash, undo, layout, this);
  }

  /** Graphs and running searches refer to the places of its elements. */
  override get leavableBytes(): number {
    return 0;
  }

  get isWatched(): boolean {
    return this.count >= watchedCountMin;
  }

  override copy(): IndexedVectors {
    return this.#copy();
  }

  override put(element: Element): void {
    this.writeCount++;
    super.put(element);
  }

  override load(element: Element): void {
    this.writeCount++;
    super.load(element);
  }

  override remove(): void {
    this.writeCount++;
    super.remove();
  }
}

type Rows = IndexedElements | NamedElements;

/** It shows later changes too. The elements that it gives are views until the next change. */
export class VectorSetView {
  readonly shape: Shape;
  #rows: Rows;

  static of(large: Large): VectorSetView {
    assert(large instanceof IndexedVectors, 'The value is a vector set');
    return new VectorSetView(large);
  }

  constructor(rows: Rows) {
    this.#rows = rows;
    this.shape = this.header;
  }

  get header(): Header {
    return readHeader(this.#rowAt(1)!.value as Buffer);
  }

  /** Undefined for the standard matrix, and without a projection. */
  get matrix(): Uint8Array | undefined {
    return this.shape.hasMatrix ? this.#rowAt(2)!.value : undefined;
  }

  get count(): number {
    return this.#rows.count - headRowCount(this.shape);
  }

  /** Of all elements that the set ever had. */
  get highestNumber(): number {
    return Math.max(this.header.removedNumber, this.#rows.at(this.#rows.count - 1).number);
  }

  /** As in `Collection`, without the rows of the shape. Names are as they are stored. */
  walk(from: number, onElement: (element: Element) => boolean): void {
    this.#rows.walk(Math.max(from, headRowCount(this.shape) + 1), onElement);
  }

  elementAt(number: number): Element | undefined {
    return number > headRowCount(this.shape) ? this.#rowAt(number) : undefined;
  }

  /** For a large set, as `elementAt`, with the place that `walkPlaces` has given. */
  elementIn(place: number, number: number): Element | undefined {
    const rows = this.#rows instanceof IndexedElements ? this.#rows : this.#rows.indexed!;
    return rows.isIn(place, number) ? rows.elementIn(place) : undefined;
  }

  /** The float32, int8 or bits, as VEMB RAW answers them. */
  vectorOf({ value }: Element): Uint8Array {
    return value!.subarray(vectorStart, vectorEnd(this.shape));
  }

  /** Empty if it has none. */
  attributesOf({ value }: Element): Buffer {
    return value!.subarray(vectorEnd(this.shape)) as Buffer;
  }

  /** From now on it shows a copy of its rows. */
  moveTo(copy: IndexedVectors): void {
    this.#rows = copy;
  }

  #rowAt(number: number): Element | undefined {
    let found: Element | undefined;
    this.#rows.walk(number, (row) => {
      if (row.number === number) found = row;
      return false;
    });
    return found;
  }
}
