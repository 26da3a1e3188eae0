// Some entries of a long stream with all of its other elements, as they are now, for a sample.

import type { Element } from '../../base/element.js';
import type { StreamElements } from './stream-elements.js';
import { entriesPart } from './stream-segment.js';

export class Excerpt {
  /** It has whole segments, whose bounds differ between replicas. */
  readonly #copy: StreamElements;
  readonly #first: number;
  readonly #count: number;
  #firstNumber: number | undefined;
  #lastNumber: number | undefined;

  /** There must be an entry with the rank `first`. */
  constructor(elements: StreamElements, first: number, count: number) {
    this.#count = Math.min(count, elements.entries.length - first);
    this.#copy = elements.copy(first, first + this.#count);
    this.#first = elements.entries.indexInSegment(first);
  }

  /** As in `Collection`. */
  walk(from: number, onElement: (element: Element) => boolean): void {
    const { entries } = this.#copy;
    this.#firstNumber ??= entries.atRank(this.#first).number;
    this.#lastNumber ??= entries.atRank(this.#first + this.#count - 1).number;
    const [first, last] = [this.#firstNumber, this.#lastNumber];
    this.#copy.walk(from, (element) => {
      const isOutside = element.number < first || element.number > last;
      return (isOutside && element.detail === entriesPart) || onElement(element);
    });
  }
}
