// The elements of collections, which are the values of all types but strings.

import { Buffer } from 'node:buffer';

/** One element, as in its row in live.db and wherever else a collection is copied to. */
export interface Element {
  /** Its place in the order of the collection. It is unique within the collection. */
  readonly number: number;
  /** A field, a member, an item. */
  readonly name: Uint8Array;
  /** The value of a field. Undefined for types whose elements have only a name. */
  readonly value: Uint8Array | undefined;
  /** A score or a time. Undefined when the element has none. */
  readonly detail: number | undefined;
}

/**
 * Elements are not object literals, because V8 stores the number of a literal as a small integer
 * until the first larger one appears. Code that was optimized before then keeps making objects of
 * the old layout, and converting each of them makes a walk several times slower. A declared field
 * begins as undefined, so its layout never changes.
 */
class PlainElement implements Element {
  readonly number: number;
  readonly name: Uint8Array;
  readonly value: Uint8Array | undefined;
  readonly detail: number | undefined;

  constructor(number: number, name: Uint8Array, value?: Uint8Array, detail?: number) {
    this.number = number;
    this.name = name;
    this.value = value;
    this.detail = detail;
  }
}

export function makeElement(
  number: number,
  name: Uint8Array,
  value?: Uint8Array,
  detail?: number,
): Element {
  return new PlainElement(number, name, value, detail);
}

export interface CopiedElement extends Element {
  readonly name: Buffer;
  readonly value: Buffer | undefined;
}

/** An element that a walk shows is valid only during the call. */
export function copyElement({ number, name, value, detail }: Element): CopiedElement {
  const copy = makeElement(number, Buffer.from(name), value && Buffer.from(value), detail);
  return copy as CopiedElement;
}

/**
 * Called with an element where it lies in memory: the name begins at `start`, the value behind it
 * at `valueStart`. Long collections are read so, without an object for each element.
 */
export type OnStored = (
  bytes: Uint8Array,
  start: number,
  valueStart: number,
  end: number,
  detail: number | undefined,
) => void;

/** The value of a key with elements begins with the number of its collection. */
export const numberBytes = 8;

/** Remembers which elements have changed, so that one that changes often gets only one row. */
export interface DeferredElements {
  /** Reports them as they are now, and forgets them. Returns a function that undoes the latter. */
  reportChanged(put: (element: Element) => void, remove: (number: number) => void): () => void;
}

/**
 * Elements that have left memory: all those of a collection with the numbers from `from` up to
 * `to`, which is excluded. A start loads this instead of their rows.
 */
export interface ColdRange {
  readonly from: number;
  readonly to: number;
  /** See cold-range.ts. */
  readonly checksum: number;
  /**
   * What the collection has to know of the elements without reading them. If it is empty, a start
   * reads the elements after all, and verifies them.
   */
  readonly summary: Uint8Array;
}

/** `to` is excluded. */
export type NumberRange = readonly [from: number, to: number];

/** Told of each change of one collection. What it returns is called when the change is final. */
export interface ElementWatcher {
  onPut(element: Element): (() => void) | undefined;
  onRemove(from: number, to: number): (() => void) | undefined;
}

/** Brings changes of elements to live.db. */
export interface ElementChanges {
  /** The element is new, or has changed. */
  put(typeCode: number, collection: number, element: Element): void;
  remove(typeCode: number, collection: number, number: number): void;
  /** Removes all elements with the numbers from `from` up to `to`, which is excluded. */
  removeRange(typeCode: number, collection: number, from: number, to: number): void;
  /**
   * The source is asked when a write-back begins. It has `addedBytes` more to report than before.
   */
  defer(typeCode: number, collection: number, source: DeferredElements, addedBytes: number): void;
  /** The collection was deleted. */
  drop(typeCode: number, collection: number): void;
  /** `collection` is new, and has all elements of `source`. */
  copy(typeCode: number, collection: number, source: number): void;
  /** @internal The number of the write-back that takes a change made now; 0 during a start. */
  readonly nextWriteBack: number;
  /** @internal The number of the last write-back that is committed. */
  readonly savedWriteBack: number;
  /** @internal Stores a range as it is after the changes so far. Needs `coldStorage`. */
  summarize(typeCode: number, collection: number, range: ColdRange): void;
  /** @internal Until the returned function is called. */
  watch?(collection: number, watcher: ElementWatcher): () => void;
  /** @internal The changes so far are final. */
  settle(): void;
}
