// The interface of a type whose values have elements, as far as the keyspace needs it. The rest is
// in types/definition.ts.

import type { ColdRange, Element, NumberRange } from '../../base/element.js';
import type { CollectionData } from './collection-data.js';

/**
 * Elements that expire one by one. For commands, an element that is due does not exist. It is
 * deleted by a command that needs its place, or by active expiry.
 */
export interface Expiring {
  /** When the first element is due; undefined when none ever is. */
  readonly firstDueMs: number | undefined;
  /**
   * When the last element is due, and with it the value; undefined when an element stays for ever.
   */
  readonly lastDueMs: number | undefined;
  /** How many elements are due. */
  readonly dueCount: number;
  /**
   * Deletes up to `limit` elements that are due, those first that have been due longest. Returns
   * their names.
   */
  removeDue(limit: number): Uint8Array[];
}

/** How much a collection stores, whatever its layout in memory. */
export interface Size {
  /** With elements that are due. */
  readonly count: number;
  /** The names and values of the elements. */
  readonly byteLength: number;
  /** Whether so much may be packed into the value of the key, on this or another replica. */
  readonly mayBePacked: boolean;
}

/** A value while a command or the keyspace works on it. */
export interface Collection {
  readonly data: CollectionData;
  /** Without elements that are due. */
  readonly count: number;
  /** Elements were added that clients may wait for, although the key existed before. */
  readonly hasNewElements?: boolean;
  /** Keyspace events of the running command besides its own: `xtrim` of an XADD. */
  readonly events?: readonly string[];
  /** Nothing has changed that WATCH looks at. */
  readonly keepsVersion?: boolean;
  /** For MEMORY USAGE, if the elements do not show it. It is the same on every replica. */
  readonly memoryBytes?: number;
  /** @internal How much more a byte of `walk` costs than usual, because it has to be computed. */
  readonly walkWeight?: number;
  /** Undefined when no element has ever had a time. */
  readonly expiring?: Expiring | undefined;
  /**
   * @internal For a type whose elements can expire: when this one does. Null means never, and
   * undefined that there is no such element.
   */
  expiryOf?(name: Uint8Array): number | null | undefined;
  /**
   * Calls back with the elements in their order, from the first whose number is at least `from`,
   * until the callback returns false. Those that are due are among them. An element is valid until
   * the callback returns.
   */
  walk(from: number, onElement: (element: Element) => boolean): void;
  /** It may visit all elements, and charges nothing for that. */
  measure(): Size;
  /** Adds the element at the end: its number is above all others. The change is not reported. */
  load(element: Element): void;
  /** @internal As `load` for all elements of an empty collection, if that is faster. */
  loadAll?(elements: readonly Element[]): void;
  /** @internal As `load`, at a start, for a range that `Large.evict` has summarized. */
  loadCold?(range: ColdRange): void;
  /** @internal The first numbers from `from` on that `walk` can visit without reading live.db. */
  rangeInMemory?(from: number): readonly [from: number, last: number];
  /**
   * @internal Of a value that is too long for a sample: frozen copies of at least its first
   * elements, and of a part that `place` in [0, 1) chooses. They are the same on all replicas.
   */
  excerpts?(beginningCount: number, place: number): readonly Pick<Collection, 'walk'>[] | undefined;
  /** @internal Roughly the size of the elements from a number on. It reads nothing of live.db. */
  measureFrom?(from: number): Pick<Size, 'count' | 'byteLength'>;
  /**
   * @internal For a slot move: removes elements by number, and then adds or replaces others. The
   * changes are reported, and not charged.
   */
  patch?(removed: readonly NumberRange[], elements: readonly Element[]): void;
}

export interface CollectionType<Value extends Collection = Collection> {
  /** See base/type-codes.ts. It is stored in files and never reused. */
  readonly code: number;
  /** As TYPE prints it. */
  readonly name: string;
  /**
   * As OBJECT ENCODING prints them, by `CollectionData.form`. A new value has the first encoding.
   * Four at most.
   */
  readonly encodings: readonly string[];
  open(data: CollectionData): Value;
}
