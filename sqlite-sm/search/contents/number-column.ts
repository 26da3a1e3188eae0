// The values of a NUMERIC or GEO field in a segment, by document and by value. A document may have
// several. A place is sorted by its latitude, and has its longitude beside it.

import assert from 'node:assert/strict';
import { grown, type PartReader, partOf } from '../base/arrays.js';
import { positionOf } from '../base/positions.js';

/** So many of the newest values are searched one by one. */
const unsortedMax = 512;

export class NumberColumn {
  /** These three are in the order in which they were added. */
  values: Float64Array = new Float64Array(0);
  longitudes: Float64Array = new Float64Array(0);
  documents: Uint16Array = new Uint16Array(0);
  count = 0;
  /** The positions below `#sortedCount`, by value. */
  #order: Uint32Array = new Uint32Array(0);
  #sortedCount = 0;

  static from(parts: PartReader): NumberColumn {
    const column = new NumberColumn();
    column.values = parts.take(Float64Array);
    column.longitudes = parts.take(Float64Array);
    column.documents = parts.take(Uint16Array);
    column.#order = parts.take(Uint32Array);
    column.count = column.values.length;
    column.#sortedCount = column.count;
    return column;
  }

  get byteLength(): number {
    const { values, longitudes, documents } = this;
    return (
      values.byteLength + longitudes.byteLength + documents.byteLength + this.#order.byteLength
    );
  }

  /** `document` never decreases. Either all values have a longitude, or none. */
  add(document: number, value: number, longitude?: number): void {
    const at = this.count++;
    if (at > 0) {
      const hasLongitudes = this.longitudes.length > 0;
      assert(this.documents[at - 1]! <= document, 'Documents are added in order');
      assert(hasLongitudes === (longitude !== undefined), 'A column has numbers or places');
    }
    if (at === this.values.length) {
      this.values = grown(this.values, 0);
      this.documents = grown(this.documents, 0);
      if (longitude !== undefined) this.longitudes = grown(this.longitudes, 0);
    }
    this.values[at] = value;
    this.documents[at] = document;
    if (longitude !== undefined) this.longitudes[at] = longitude;
    if (this.count - this.#sortedCount === unsortedMax) this.#sort();
  }

  /** The position of the document's first value; -1 if it has none. */
  firstOf(document: number): number {
    return positionOf(this.documents, document, this.count);
  }

  /** At least the number of values from `min` to `max`. */
  estimate(min: number, max: number): number {
    const sorted =
      this.#rankOf(max, true, this.#sortedCount) - this.#rankOf(min, false, this.#sortedCount);
    return Math.max(0, sorted) + this.count - this.#sortedCount;
  }

  /** Calls back with the position of each value from `min` to `max`, in no order. */
  visit(min: number, max: number, onValue: (position: number) => void): void {
    const { values, count } = this;
    const order = this.#order;
    const end = this.#rankOf(max, true, this.#sortedCount);
    for (let at = this.#rankOf(min, false, end); at < end; at++) onValue(order[at]!);
    for (let at = this.#sortedCount; at < count; at++) {
      if (values[at]! >= min && values[at]! <= max) onValue(at);
    }
  }

  /** How many of the first `end` sorted values are below `value`, or also equal to it. */
  #rankOf(value: number, countsEqual: boolean, end: number): number {
    const { values } = this;
    const order = this.#order;
    let [low, high] = [0, end];
    while (low < high) {
      const middle = (low + high) >>> 1;
      const found = values[order[middle]!]!;
      if (found < value || (countsEqual && found === value)) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** Merges the newest values into the order, from its end. */
  #sort(): void {
    const { values, count } = this;
    let end = this.#sortedCount;
    const added = Array.from({ length: count - end }, (_, at) => end + at);
    added.sort((a, b) => (values[a]! < values[b]! ? -1 : Number(values[a]! > values[b]!)));
    if (count > this.#order.length) this.#order = grown(this.#order, count);
    for (let left = added.length; left > 0; left--) {
      const position = added[left - 1]!;
      const rank = this.#rankOf(values[position]!, true, end);
      if (rank < end) this.#order.copyWithin(rank + left, rank, end);
      this.#order[rank + left - 1] = position;
      end = rank;
    }
    this.#sortedCount = count;
  }

  trim(): void {
    this.#sort();
    this.values = this.values.slice(0, this.count);
    this.longitudes = this.longitudes.slice(0, this.count);
    this.documents = this.documents.slice(0, this.count);
    this.#order = this.#order.slice(0, this.count);
  }

  parts(): Uint8Array[] {
    return [this.values, this.longitudes, this.documents, this.#order].map(partOf);
  }
}
