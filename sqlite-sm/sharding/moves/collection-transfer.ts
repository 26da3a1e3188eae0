// Sends a large collection to another group while it changes, without ever beginning again.
//
//   numbers  ├── sent; their changes are recorded ──┤ next ├── not sent yet ──┤ ◀─ XADD, RPUSH
//
// Recorded changes go before any further element. So after each of them the target has exactly the
// present elements below `next`.

import { ColdMiss } from '../../base/cold-data.js';
import {
  copyElement,
  type Element,
  type ElementWatcher,
  type NumberRange,
} from '../../base/element.js';
import type { Collection } from '../../keyspace/containers/collection-type.js';
import { byteLengthOfElement, headBytes, type KeyPiece, type MovedHead } from './moved-keys.js';

export class CollectionTransfer implements ElementWatcher {
  readonly collection: number;
  /** The last piece did not have all that was left. */
  hasMore = true;
  readonly end: () => void;
  #next: number;
  readonly #removed: [from: number, to: number][] = [];
  /** By number, and all later than the removals. New elements are in their order. */
  readonly #changed = new Map<number, Element>();
  /** The target may have deleted the key, which only a `patch` notices. */
  #mayBeGone: boolean;

  /** The first piece was sent with this head, and had the elements below `next`. */
  constructor({ data }: Collection, head: MovedHead, next: number) {
    this.collection = data.number;
    this.#next = next;
    this.#mayBeGone = head.expiry !== null;
    this.end = data.owner.elements.watch!(data.number, this);
  }

  onPut(element: Element): (() => void) | undefined {
    if (element.number >= this.#next) return undefined;
    const copy = copyElement(element);
    return () => this.#changed.set(copy.number, copy);
  }

  onRemove(from: number, end: number): (() => void) | undefined {
    const to = Math.min(end, this.#next);
    return from < to ? () => this.#remove(from, to) : undefined;
  }

  #remove(from: number, to: number): void {
    const changed = this.#changed;
    if (to - from < changed.size)
      for (let number = from; number < to; number++) changed.delete(number);
    else
      for (const number of changed.keys())
        if (number >= from && number < to) changed.delete(number);
    const last = this.#removed.at(-1);
    if (last?.[1] === from) last[1] = to;
    else if (last?.[0] === to) last[0] = from;
    else this.#removed.push([from, to]);
  }

  /** Roughly, and without reading cold data. */
  bytesLeft(collection: Collection): number {
    const { count, byteLength } = collection.measureFrom!(this.#next);
    let bytes = byteLength + headBytes * (count + this.#removed.length);
    for (const element of this.#changed.values()) bytes += byteLengthOfElement(element);
    return bytes;
  }

  /** It changes nothing if it throws `ColdMiss`. */
  nextPiece(collection: Collection, head: MovedHead, bytesMax: number, itemsMax: number): KeyPiece {
    const removed: NumberRange[] = this.#removed.slice(0, itemsMax);
    const elements: Element[] = [];
    let bytes = 0;
    let isFull = removed.length < this.#removed.length;
    const add = (element: Element): boolean => {
      isFull ||= bytes >= bytesMax || elements.length >= itemsMax;
      if (isFull) return false;
      elements.push(copyElement(element));
      bytes += byteLengthOfElement(element);
      return true;
    };
    for (const element of this.#changed.values()) if (!add(element)) break;
    const changedCount = elements.length;
    if (!isFull && walkUntilCold(collection, this.#next, add)) isFull = true;

    this.#removed.splice(0, removed.length);
    for (const { number } of elements.slice(0, changedCount)) this.#changed.delete(number);
    if (elements.length > changedCount) this.#next = elements.at(-1)!.number + 1;
    this.hasMore = isFull;
    this.#mayBeGone ||= head.expiry !== null || removed.length > 0;
    // A target with an older apply version can still take a collection that does not change.
    if (changedCount === 0 && !this.#mayBeGone) return { kind: 'moreElements', head, elements };
    return { kind: 'patch', head, removed, elements };
  }
}

/**
 * Returns true if the walk has ended at a cold segment. `ColdMiss` is thrown only before the first
 * element, so that a piece never needs two fetches in memory at once.
 */
export function walkUntilCold(
  collection: Collection,
  from: number,
  onElement: (element: Element) => boolean,
): boolean {
  let hasBegun = false;
  try {
    collection.walk(from, (element) => {
      hasBegun = true;
      return onElement(element);
    });
    return false;
  } catch (thrown) {
    if (hasBegun && thrown instanceof ColdMiss) return true;
    throw thrown;
  }
}
