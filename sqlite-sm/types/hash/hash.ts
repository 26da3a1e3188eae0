// Hashes: fields with values, in the order in which the fields were added. A field may have a time
// at which it expires.

import { Buffer } from 'node:buffer';
import type { Element, NumberRange, OnStored } from '../../base/element.js';
import { featuresAt } from '../../base/versions.js';
import type { CollectionData, ElementNote } from '../../keyspace/containers/collection-data.js';
import type {
  Collection,
  CollectionType,
  Expiring,
  Size,
} from '../../keyspace/containers/collection-type.js';
import { NamedElements, walkCounted } from '../../keyspace/containers/named-elements.js';
import * as parts from '../../keyspace/containers/named-parts.js';
import type { PackedLayout } from '../../keyspace/containers/packed-elements.js';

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

/** Counting the fields and finding the first to expire also pass all times. */
const timedPasses = 3;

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

export class Hash implements Collection, Expiring {
  readonly data: CollectionData;
  readonly #fields: NamedElements;
  /** For `at`. */
  #ranksOfLive: readonly number[] | undefined;
  #chargedCommand = -1;

  constructor(data: CollectionData) {
    this.data = data;
    this.#fields = new NamedElements(data, layout);
  }

  get count(): number {
    const { count } = this.#fields;
    return this.#isTimed() ? count - this.dueCount : count;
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
    return this.#isTimed() ? (this.#fields.detail ?? null) : null;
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
    const expiresMs = this.#isTimed() && !isNew ? this.#fields.detail : undefined;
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
    this.chargeTimes();
    if (this.#isTimed()) this.#fields.chargePasses(timedPasses);
    if (this.#isTimed()) this.#ranksOfLive ??= this.#findRanksOfLive();
    return this.#fields.at(this.#ranksOfLive?.[rank] ?? rank);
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
    if (!this.#isTimed()) return this.#fields.visit(onField);
    this.#fields.visit((bytes, start, valueStart, end, detail) => {
      if (this.isLive({ detail })) onField(bytes, start, valueStart, end, detail);
    });
  }

  /** Whether a field that `walk` has found is there for commands. */
  isLive({ detail }: Pick<Element, 'detail'>): boolean {
    return detail === undefined || !this.data.owner.isDue(detail);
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

  // ---------------------------------------------------------------------------- times

  get expiring(): Expiring | undefined {
    return this.#isTimed() ? this : undefined;
  }

  get firstDueMs(): number | undefined {
    return this.#fields.firstDetail;
  }

  get lastDueMs(): number | undefined {
    const { lastDetail } = this.#fields;
    this.chargeTimes();
    return lastDetail;
  }

  get dueCount(): number {
    const { owner } = this.data;
    return this.#fields.countBefore((detail) => owner.isDue(detail));
  }

  removeDue(limit: number): Buffer[] {
    const { owner } = this.data;
    const names = this.#fields.namesBefore((detail) => owner.isDue(detail), limit);
    for (const name of names) {
      this.#fields.find(name);
      this.#remove(name);
    }
    return names;
  }

  /** A command pays once for reading the times of all fields. */
  chargeTimes(): void {
    const { budget, undo } = this.data.owner;
    if (!this.#isTimed() || this.#chargedCommand === undo.commandNumber) return;
    this.#chargedCommand = undo.commandNumber;
    const { timedFieldPasses } = budget.prices;
    if (timedFieldPasses > 0) this.#fields.chargePasses(timedFieldPasses);
  }

  #isTimed(): boolean {
    return (this.data.form & timedForm) !== 0;
  }

  /** Empty when all fields are there. */
  #findRanksOfLive(): number[] {
    const ranks: number[] = [];
    if (this.dueCount === 0) return ranks;
    let rank = 0;
    this.walk(Number.NEGATIVE_INFINITY, (element) => {
      if (this.isLive(element)) ranks.push(rank);
      rank++;
      return true;
    });
    return ranks;
  }

  // ---------------------------------------------------------------------------- inside

  #find(field: Uint8Array): boolean {
    if (this.#isTimed()) {
      this.chargeTimes();
      this.#fields.chargePasses(timedPasses);
    }
    if (!this.#fields.search(field)) return false;
    if (!this.#isTimed()) return true;
    const { detail } = this.#fields;
    return detail === undefined || !this.data.owner.isDue(detail);
  }

  /** As `#find`, before `#put`. An expired field is removed, so that the new one is added last. */
  #findPlace(field: Uint8Array): boolean {
    if (this.#find(field)) return true;
    if (this.#isTimed() && this.#fields.find(field)) {
      this.#remove(field);
      this.#fields.find(field);
    }
    return false;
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
