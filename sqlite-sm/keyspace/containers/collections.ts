// Values with elements, between their keys (memory/keys.ts) and their types (types/).
//
// A small collection is in the value of its key. For a large one the value has only the number, and
// `Keys.large` has the elements. A change of a key changes both, and the rows of the elements in
// live.db. A collection that has left memory is loaded from these rows (cold-collections.ts).

import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { type Element, numberBytes } from '../../base/element.js';
import { packedPrices } from '../../base/prices/keyspace.js';
import { codeOf, formOf, storedTypeOf } from '../../base/type-codes.js';
import { featuresAt } from '../../base/versions.js';
import { usedFlag, valueInFileFlag } from '../../memory/entries.js';
import type { Keys } from '../../memory/keys.js';
import { damaged } from '../../storage/disk/page-file.js';
import { ColdCollections } from './cold-collections.js';
import {
  CollectionData,
  type CollectionOwner,
  numberValue,
  type StoredValue,
} from './collection-data.js';
import type { Collection, CollectionType, Size } from './collection-type.js';
import type { LoadedCollection } from './recent-loads.js';

const noName = Buffer.alloc(0);
/** What the row of a copied element is charged, besides its name and value. */
const rowBytes = 16;
/** No collection with more elements is packed. A short list has the most. */
const packedListCountMax = 4096;

export class Collections {
  /** @internal */
  readonly cold: ColdCollections;
  readonly #owner: CollectionOwner;
  readonly #typesByCode: (CollectionType | undefined)[] = [];

  constructor(owner: CollectionOwner, types: readonly CollectionType[]) {
    this.#owner = owner;
    this.cold = new ColdCollections(owner, (keys, entry, instead) =>
      this.#open(keys, entry, this.typeOf(keys.type(entry)), noName, instead),
    );
    for (const type of types) this.#typesByCode[type.code] = type;
  }

  /** The type of a value that is no string. */
  typeOf(storedType: number): CollectionType {
    const type = this.#typesByCode[codeOf(storedType)];
    assert(type !== undefined, 'The value has a known type with elements');
    return type;
  }

  /** Null: the key holds another type. */
  open<Value extends Collection>(
    keys: Keys,
    entry: number,
    type: CollectionType<Value>,
    name: Uint8Array,
  ): Value | null {
    if (codeOf(keys.type(entry)) !== type.code) return null;
    this.use(keys, entry);
    return this.#open(keys, entry, type, name);
  }

  /** @internal As `open`, for a caller that does not change it. */
  read<Value extends Collection>(
    keys: Keys,
    entry: number,
    type: CollectionType<Value>,
    name: Uint8Array,
  ): Value | null {
    if (codeOf(keys.type(entry)) !== type.code) return null;
    this.use(keys, entry, true);
    return this.#open(keys, entry, type, name);
  }

  /** @internal Marks it as used, and brings it into memory: see `ColdCollections.bringBack`. */
  use(keys: Keys, entry: number, isOnlyRead = false): void {
    const { entries } = keys;
    if (entries.info(entry) & valueInFileFlag) this.cold.bringBack(keys, entry, isOnlyRead);
    entries.setInfo(entry, entries.info(entry) | usedFlag);
  }

  /** The value of a key that is no string. One that has left memory is read, but not kept. */
  at(keys: Keys, entry: number): Collection {
    return this.#open(keys, entry, this.typeOf(keys.type(entry)), noName);
  }

  #open<Value extends Collection>(
    keys: Keys,
    entry: number,
    type: CollectionType<Value>,
    name: Uint8Array,
    loaded = keys.blocks.isCold(entry) ? this.cold.peek(keys, entry) : undefined,
  ): Value {
    const form = formOf(keys.type(entry));
    const data = new CollectionData(
      this.#owner,
      type.code,
      name,
      entry,
      form,
      storedValue(keys, entry, loaded),
    );
    if (loaded !== undefined) data.large = loaded.large;
    else if (data.start === data.end) data.large = keys.large.get(data.number);
    return type.open(data);
  }

  /** Packs elements into the value of a key. Only users of the library call this. */
  pack(
    storedType: number,
    number: number,
    elements: readonly Element[],
    byteLength: number,
  ): Buffer {
    const type = this.typeOf(storedType);
    const empty = { bytes: numberValue(number), start: 0, end: numberBytes };
    const data = new CollectionData(this.#owner, type.code, noName, -1, formOf(storedType), empty);
    data.staysPacked = true;
    const collection = type.open(data);
    for (const element of elements) collection.load(element);
    const { value } = data;
    if (value.length !== byteLength) throw damaged(`collection ${number} has other elements`);
    return value;
  }

  /** The value of a key that is no string, as it is now, whatever changes later. */
  keep(keys: Keys, entry: number): Collection {
    return this.freeze(this.at(keys, entry));
  }

  /** @internal As `keep`, for an opened collection. A large one shares its memory with the copy. */
  freeze({ data: { typeCode, form, large, bytes, start, end } }: Collection): Collection {
    const packed = large ? undefined : Buffer.from(bytes.subarray(start - numberBytes, end));
    const value = packed && { bytes: packed, start: 0, end: packed.length };
    const data = new CollectionData(this.#owner, typeCode, noName, -1, form, value);
    data.large = large?.copy();
    return this.#typesByCode[typeCode]!.open(data);
  }

  /** Without elements. There is no key before `save`. */
  create<Value extends Collection>(type: CollectionType<Value>, name: Uint8Array): Value {
    return type.open(new CollectionData(this.#owner, type.code, name, -1, 0, undefined));
  }

  /** As `Keyspace.save`. `keepsVersion`: of a key that exists. */
  save(keys: Keys, collection: Collection, keepsVersion = false): void {
    const { data, count, expiring } = collection;
    if (!data.isChanged) return;
    const { name, number, large } = data;
    let { entry } = data;
    // A command of the library's user may have changed a value that it got from `read`.
    if (entry >= 0 && keys.blocks.isCold(entry)) this.use(keys, entry);
    const storedType = storedTypeOf(data.typeCode, data.form);
    if (entry < 0) {
      // All of them are due, or were removed again.
      if (count === 0) return this.#owner.elements.drop(data.typeCode, number);
      entry = keys.insert(name, data.value, storedType, null, number);
    } else if (count === 0) {
      return keys.remove(entry);
    } else {
      const isLarge = large !== undefined && keys.large.get(number) !== undefined;
      const version = keepsVersion ? keys.entries.version(entry) : this.#owner.drawNumber();
      if (isLarge) keys.setVersion(entry, version);
      else keys.setValue(entry, data.value, version);
      keys.setType(entry, storedType);
    }
    if (expiring !== undefined) keys.orders.setElementsDueMs(entry, expiring.firstDueMs ?? 0);
    if (large !== undefined) keys.large.set(number, large, this.#owner.undo);
  }

  /** A value that `create` gave is not wanted after all. */
  discard({ data }: Collection): void {
    if (data.isChanged) this.#owner.elements.drop(data.typeCode, data.number);
  }

  /** Packed elements are copied with the value of their key, and an undo keeps the original. */
  chargeMove(keys: Keys, entry: number): void {
    const size = this.#measurePacked(keys, entry);
    if (size !== undefined) this.#owner.budget.write(size.byteLength + size.count);
  }

  /**
   * A change of the collection was undone. It may have copied the packed elements or built their
   * index, and the next script can do that again.
   */
  chargeUndo(keys: Keys, entry: number): void {
    const size = this.#measurePacked(keys, entry);
    if (size !== undefined)
      this.#owner.budget.spend(size.byteLength + packedPrices.index * size.count);
  }

  /** Undefined when no replica has the elements packed, or the apply version has no such price. */
  #measurePacked(keys: Keys, entry: number): Size | undefined {
    if (!featuresAt(this.#owner.applyVersion()).chargedCopies) return undefined;
    this.use(keys, entry, true);
    const collection = this.at(keys, entry);
    if (collection.count > packedListCountMax) return undefined;
    const size = collection.measure();
    this.#owner.budget.spend(packedPrices.measure * size.count);
    return size.mayBePacked ? size : undefined;
  }

  /** The collection belongs to another key from now on, maybe in another database. */
  move(keys: Keys, entry: number, target: Keys): void {
    if (target === keys) return;
    const number = keys.collection(entry);
    const large = keys.large.get(number);
    if (large !== undefined) target.large.set(number, large, this.#owner.undo);
  }

  /**
   * Makes a key with the same elements. `number` is its id, its version and the number of its
   * collection.
   */
  copy(keys: Keys, entry: number, target: Keys, name: Uint8Array, number: number): void {
    const { elements, undo, budget } = this.#owner;
    const storedType = keys.type(entry);
    const expiry = keys.expiry(entry);
    const source = keys.collection(entry);
    this.use(keys, entry);
    const large = keys.large.get(source);
    if (featuresAt(this.#owner.applyVersion()).chargedCopies) {
      // Large collections share their memory, but not their rows, nor the memory after a restart.
      const { count, byteLength } = this.at(keys, entry).measure();
      budget.write(byteLength + rowBytes * count);
      budget.visit(count);
    }
    if (large !== undefined) {
      elements.copy(codeOf(storedType), number, source);
      const copy = target.insert(name, numberValue(number), storedType, expiry, number);
      target.large.set(number, large.copyAs?.(number) ?? large.copy(), undo);
      target.orders.setElementsDueMs(copy, keys.entries.elementsDueMs(entry));
      return;
    }
    budget.free(() => {
      this.at(keys, entry).walk(Number.NEGATIVE_INFINITY, (element) => {
        elements.put(codeOf(storedType), number, element);
        return true;
      });
    });
    const value = Buffer.from(keys.blocks.peekValue(entry));
    value.writeDoubleLE(number);
    const copy = target.insert(name, value, storedType, expiry, number);
    target.orders.setElementsDueMs(copy, keys.entries.elementsDueMs(entry));
  }

  /** Adds elements that live.db has, each behind all others, without reporting a change. */
  load(keys: Keys, entry: number, load: (collection: Collection) => void): void {
    const collection = this.at(keys, entry);
    load(collection);
    const { expiring } = collection;
    const { value, large, number } = collection.data;
    if (large !== undefined) keys.large.set(number, large);
    keys.loadValue(entry, value);
    if (expiring !== undefined) keys.orders.setElementsDueMs(entry, expiring.firstDueMs ?? 0);
    // Frees the memory that a large value keeps for an undo.
    this.#owner.undo.settle();
  }
}

function storedValue(
  { blocks, entries }: Keys,
  entry: number,
  loaded: LoadedCollection | undefined,
): StoredValue {
  if (loaded !== undefined) return { bytes: loaded.value, start: 0, end: loaded.value.length };
  const { memory, start, nameLength } = blocks.view(entry);
  const valueStart = start + nameLength;
  return { bytes: memory.bytes, start: valueStart, end: valueStart + entries.valueLength(entry) };
}
