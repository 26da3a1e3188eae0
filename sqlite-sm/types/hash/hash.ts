// Hashes: fields with values, in the order in which the fields were added. A field may have a time
// at which it expires.

import { Buffer } from 'node:buffer';
import type { Element, NumberRange, OnStored } from '../../base/element.js';
import { featuresAt } from '../../base/versions.js';
import type { CollectionData, ElementNote } from '../../keyspace/containers/collection-data.js';
import type {
  Collection,
  CollectionType,
  Size,
} from '../../keyspace/containers/collection-type.js';
import { NamedElements, walkCounted } from '../../keyspace/containers/named-elements.js';
import * as parts from '../../keyspace/containers/named-parts.js';
import type { PackedLayout } from '../../keyspace/containers/packed-elements.js';
import type { TimedCollection } from '../shared/expiry-commands.js';
import { isLive, TimedElements } from '../shared/timed-elements.js';

/**
 * Redis' `hash-max-listpack-entries` and `hash-max-listpack-value`. A hash that was larger once
 * stays `hashtable`.
 */
const listpackFieldsMax = 512;
const releasedListpackFieldsMax = 128;
const listpackBytesMax = 64;

const hashtableForm = 1;
/**
 * Added to the form when a field gets a time, and never taken away. In a hash without it, no field
 * needs to be checked for a time.
 */
const timedForm = 2;

const layout: PackedLayout = { hasValues: true, isPageable: true };

export const hashType: CollectionType<Hash> = {
  code: 2,
  name: 'hash',
  encodings: ['listpack', 'hashtable', 'listpackex', 'hashtable'],
  open: (data) => new Hash(data),
};

export interface FieldNote extends ElementNote {
  readonly field: Uint8Array;
}

export class Hash implements TimedCollection {
  readonly data: CollectionData;
  readonly #fields: NamedElements;
  #timed: TimedElements | undefined;

  constructor(data: CollectionData) {
    this.data = data;
    this.#fields = new NamedElements(data, layout);
  }

  get count(): number {
    return this.#fields.count - (this.expiring?.dueCount ?? 0);
  }

  /** A view until the next change. */
  get(field: Uint8Array): Buffer | undefined {
    return this.#find(field) ? this.#fields.value : undefined;
  }

  /** @internal As `get`, also for a field that is due. */
  getStored(field: Uint8Array): Buffer | undefined {
    return this.#fields.find(field) ? this.#fields.value : undefined;
  }

  /** When the field expires: null is never. Undefined when there is no such field. */
  expiryOf(field: Uint8Array): number | null | undefined {
    if (!this.#find(field)) return undefined;
    return this.expiring === undefined ? null : (this.#fields.detail ?? null);
  }

  /** Returns whether the field is new. Without `expiresMs` it stays for ever. */
  set(field: Uint8Array, value: Uint8Array, expiresMs?: number): boolean {
    const isNew = !this.#findPlace(field);
    this.#put(field, value, expiresMs, isNew);
    return isNew;
  }

  /** As `set`, but the field keeps the time that it has. */
  setValue(field: Uint8Array, value: Uint8Array): boolean {
    const isNew = !this.#findPlace(field);
    const expiresMs = this.expiring !== undefined && !isNew ? this.#fields.detail : undefined;
    this.#put(field, value, expiresMs, isNew);
    return isNew;
  }

  /** For a field that exists. Undefined: it stays for ever. */
  setExpiry(field: Uint8Array, expiresMs: number | undefined): void {
    // A command may name the field a thousand times, and the undo keeps each value.
    if (this.data.isChanged && this.expiryOf(field) === (expiresMs ?? null)) return;
    // The value is about to move.
    const value = Buffer.from(this.get(field) as Buffer);
    this.#put(field, value, expiresMs, false);
  }

  /** So many fields are about to come: Redis chooses the encoding by what a command brings. */
  expect(fieldCount: number): void {
    if (fieldCount > this.#listpackFieldsMax()) this.data.form |= hashtableForm;
  }

  /** Returns whether the field existed. */
  delete(field: Uint8Array): boolean {
    if (!this.#find(field)) return false;
    this.#note(field);
    this.#remove(field);
    return true;
  }

  /** The field with this rank, from 0, below `count`; views until the next change. For reads. */
  at(rank: number): Element {
    return (this.expiring ?? this.#fields).at(rank);
  }

  /** HSCAN returns all fields at once, as in Redis. */
  get isScannedAtOnce(): boolean {
    return (this.data.form & hashtableForm) === 0;
  }

  walk(from: number, onElement: (element: Element) => boolean): void {
    walkCounted(this.#fields, this.data, from, onElement);
  }

  /** All fields that are there for commands. */
  visit(onField: OnStored): void {
    this.data.owner.budget.visit(this.#fields.count);
    (this.expiring ?? this.#fields).visit(onField);
  }

  /** Whether a field that `walk` has found is there for commands. */
  isLive({ detail }: Pick<Element, 'detail'>): boolean {
    return isLive(this.data, detail);
  }

  measure(): Size {
    return this.#fields.measure();
  }

  load(element: Element): void {
    this.#fields.load(element);
  }

  /** @internal */
  rangeInMemory(from: number): NumberRange {
    return parts.rangeInMemory(this.#fields, from);
  }

  /** @internal */
  excerpts(beginningCount: number, place: number): Pick<Collection, 'walk'>[] | undefined {
    return parts.excerpts(this.#fields, this.data, beginningCount, place);
  }

  /** @internal */
  measureFrom(from: number): Pick<Size, 'count' | 'byteLength'> {
    return parts.measureFrom(this.#fields, from);
  }

  /** @internal */
  patch(removed: readonly NumberRange[], elements: readonly Element[]): void {
    parts.patch(this.#fields, this.data, removed, elements);
  }

  /** Undefined unless a field has ever had a time. */
  get expiring(): TimedElements | undefined {
    if ((this.data.form & timedForm) === 0) return undefined;
    this.#timed ??= new TimedElements(this.data, this.#fields, (field) => this.#remove(field));
    return this.#timed;
  }

  // ---------------------------------------------------------------------------- inside

  #find(field: Uint8Array): boolean {
    return this.expiring?.search(field) ?? this.#fields.search(field);
  }

  /** As `#find`, before `#put`. */
  #findPlace(field: Uint8Array): boolean {
    return this.expiring?.searchPlace(field) ?? this.#fields.search(field);
  }

  /** Writes to the field that was found just now, or to a new one. */
  #put(field: Uint8Array, value: Uint8Array, expiresMs: number | undefined, isNew: boolean): void {
    this.#note(field);
    this.#capture(field, isNew);
    this.#fields.put(field, value, expiresMs);
    if (expiresMs !== undefined) this.data.form |= timedForm;
    const isLong = field.length > listpackBytesMax || value.length > listpackBytesMax;
    const isLarge = isLong || (isNew && this.#fields.count > this.#listpackFieldsMax());
    if (isLarge) this.data.form |= hashtableForm;
  }

  /** Removes the field that was found just now. */
  #remove(field: Uint8Array): void {
    this.#capture(field, false);
    this.#fields.remove();
  }

  #capture(field: Uint8Array, isNew: boolean): void {
    const { data } = this;
    if (data.entry < 0) return;
    data.owner.fieldCapture?.(data.number)?.onField(field, isNew ? null : this.#fields.value);
  }

  #note(field: Uint8Array): void {
    this.data.owner.notes?.<FieldNote>()?.push({ key: this.data.name, field });
  }

  #listpackFieldsMax(): number {
    const isAligned = featuresAt(this.data.owner.applyVersion()).largerHashListpacks;
    return isAligned ? listpackFieldsMax : releasedListpackFieldsMax;
  }
}
