// Some consecutive elements of a long list, as they are now, for a sample.

import type { Element } from '../../base/element.js';
import { walkElements } from '../../memory/element-block.js';
import type { Quicklist } from './quicklist.js';

export class Excerpt {
  /** It has whole nodes, whose bounds differ between replicas. */
  readonly #copy: Quicklist;
  /** The indexes in the copy. */
  readonly #first: number;
  readonly #last: number;

  /** There must be an element with the index `first`. */
  constructor(list: Quicklist, first: number, count: number) {
    const end = Math.min(list.length, first + count);
    const { copy, before } = list.copyAround(first, end);
    this.#copy = copy;
    this.#first = first - before;
    this.#last = end - 1 - before;
  }

  /** As in `Collection`. */
  walk(from: number, onElement: (element: Element) => boolean): void {
    const { reader } = this.#copy;
    const first = Math.max(from, reader.positionOf(this.#first));
    const last = reader.positionOf(this.#last);
    walkElements(
      reader.blocks(first),
      first,
      (element) => element.number <= last && onElement(element),
    );
  }
}
