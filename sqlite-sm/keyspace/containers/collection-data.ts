// The memory of one collection, between its key and its type.
//
//   value of the key   │ f64 number of the collection │ packed elements … │
//                      │ f64 number of the collection │     with the elements in a `Large`
//
// A command asks the keyspace to open it, changes it through its type, and asks the keyspace to
// save it. Each changed element becomes a row for live.db at once.

import { Buffer } from 'node:buffer';
import type { Budget } from '../../base/budget.js';
import type { ColdReader } from '../../base/cold-data.js';
import type { DeferredElements, Element } from '../../base/element.js';
import { type ElementChanges, numberBytes } from '../../base/element.js';
import type { Large } from '../../memory/large-values.js';
import type { NameHash } from '../../memory/name-hash.js';
import type { Undo } from '../../memory/undo.js';

/** Fewer elements are removed one by one: live.db writes all that waits before each range. */
export const rangeMin = 32;

/**
 * What a command has done inside a collection, where neither its arguments nor its reply show it.
 * Each type defines its own notes, and takes them only while a Redis replica is connected.
 */
export interface ElementNote {
  readonly key: Uint8Array;
}

/** Takes the changes of a hash for change feeds. */
export interface FieldCapture {
  /** The field is about to change. `old` is null for a new one. */
  onField(field: Uint8Array, old: Uint8Array | null): void;
}

export interface CollectionOwner {
  readonly hash: NameHash;
  readonly undo: Undo;
  readonly budget: Budget;
  readonly elements: ElementChanges;
  /** @internal */
  readonly cold: ColdReader;
  /** @internal Parts of this large collection have come into memory. */
  recount(collection: number): void;
  /** The group's agreement on what commands mean. */
  applyVersion(): number;
  /** Returns a new number each time. */
  drawNumber(): number;
  /** Whether what expires then is gone for the running command. */
  isDue(expiresMs: number): boolean;
  /** Returns undefined unless notes of the running command are wanted. */
  notes?<Note extends ElementNote>(): Note[] | undefined;
  /** @internal Undefined unless a feed wants the changed fields of this collection. */
  fieldCapture?(collection: number): FieldCapture | undefined;
}

/** The value of a key, as it is stored in memory. */
export interface StoredValue {
  readonly bytes: Buffer;
  readonly start: number;
  readonly end: number;
}

export class CollectionData {
  readonly owner: CollectionOwner;
  readonly typeCode: number;
  #number: number;
  /** The name of the key; empty if it was not opened by name. */
  readonly name: Uint8Array;
  readonly entry: number;
  /**
   * The encoding that Redis would use, as an index into `CollectionType.encodings`. Part of the
   * state.
   */
  form: number;
  /**
   * The packed elements are between `start` and `end`. The memory belongs to the key until the
   * first change.
   */
  bytes: Buffer;
  start: number;
  end: number;
  /**
   * Set by the type when there are too many elements to be packed. The packed ones no longer count.
   */
  large: Large | undefined;
  /** Elements that were packed before are being loaded, and must be packed again. */
  staysPacked = false;
  #isChanged = false;

  /** `value` is undefined when the key does not exist yet. */
  constructor(
    owner: CollectionOwner,
    typeCode: number,
    name: Uint8Array,
    entry: number,
    form: number,
    value: StoredValue | undefined,
  ) {
    this.owner = owner;
    this.typeCode = typeCode;
    this.name = name;
    this.entry = entry;
    this.form = form;
    this.#number = value === undefined ? 0 : value.bytes.readDoubleLE(value.start);
    this.bytes = value?.bytes ?? noBytes;
    this.start = value === undefined ? 0 : value.start + numberBytes;
    this.end = value?.end ?? 0;
  }

  /**
   * The number in the rows of the elements in live.db. For a new collection it is also the id of
   * its key.
   */
  get number(): number {
    if (this.#number === 0) this.#number = this.owner.drawNumber();
    return this.#number;
  }

  get isChanged(): boolean {
    return this.#isChanged;
  }

  /** The value for the key: its old value, or memory that belongs to the caller. */
  get value(): Buffer {
    if (this.large !== undefined) return numberValue(this.number);
    this.bytes.writeDoubleLE(this.number, this.start - numberBytes);
    return this.bytes.subarray(this.start - numberBytes, this.end);
  }

  /** To be called for each element that is new or has changed. */
  put(element: Element): void {
    this.#isChanged = true;
    this.owner.elements.put(this.typeCode, this.number, element);
  }

  /** Instead of `put` and `remove`: see `ElementChanges.defer`. */
  defer(source: DeferredElements, addedBytes: number): void {
    this.#isChanged = true;
    this.owner.elements.defer(this.typeCode, this.number, source, addedBytes);
  }

  /** To be called for each element that was removed. */
  remove(number: number): void {
    this.#isChanged = true;
    this.owner.elements.remove(this.typeCode, this.number, number);
  }

  /** As `remove`, for many whose numbers follow each other: from the first one up to the second. */
  removeRange(from: number, to: number): void {
    this.#isChanged = true;
    this.owner.elements.removeRange(this.typeCode, this.number, from, to);
  }
}

const noBytes = Buffer.alloc(0);

/** The value of a key whose elements are not packed. */
export function numberValue(number: number): Buffer {
  const value = Buffer.allocUnsafe(numberBytes);
  value.writeDoubleLE(number);
  return value;
}
