// Evicts collections from memory, and loads them again from their rows in live.db.
//
// The key of a cold collection has `valueInFileFlag`, the length of the memory that the collection
// took, and a stub as its value:
//
//   │ f64 number of the collection │ u32 checksum of the elements │ u8 whether it was packed │
//
// Loading is what a start does, and no result depends on whether there was one. It is not charged,
// and leaves no step in the undo log.

import { Buffer } from 'node:buffer';
import { collectionHeadBytes } from '../../base/cold-data.js';
import { type ColdRange, checksumOf, checksumOfAll } from '../../base/cold-range.js';
import { type Element, numberBytes } from '../../base/element.js';
import { codeOf } from '../../base/type-codes.js';
import { featuresAt } from '../../base/versions.js';
import { summarizedFlag, valueInFileBytesMin } from '../../memory/entries.js';
import type { Keys } from '../../memory/keys.js';
import type { Eviction } from '../../memory/large-values.js';
import { unpackElements } from '../../storage/disk/element-pack.js';
import { damaged } from '../../storage/disk/page-file.js';
import { type CollectionOwner, numberValue } from './collection-data.js';
import type { Collection } from './collection-type.js';
import { IndexedElements } from './indexed-elements.js';
import { PagedElements } from './paged/paged-elements.js';
import { type LoadedCollection, RecentLoads } from './recent-loads.js';

const ofStub = { checksum: numberBytes, wasPacked: numberBytes + 4, end: numberBytes + 5 };
/** The summary in live.db. */
const ofSummary = { firstDueMs: 0, byteLength: 8, wasPacked: 12, end: 13 };
/** Loading an element takes about as long as so many steps. */
const loadSteps = 100;

/** Opens the key's collection, or one of its type with another value. */
type Open = (keys: Keys, entry: number, instead?: LoadedCollection) => Collection;

export class ColdCollections {
  readonly recent = new RecentLoads();
  readonly #owner: CollectionOwner;
  readonly #open: Open;

  constructor(owner: CollectionOwner, open: Open) {
    this.#owner = owner;
    this.#open = open;
  }

  // ---------------------------------------------------------------------------- eviction

  /** As `Blocks.leaveToFile`, between two commands. `evictsNames` is as in `Eviction`. */
  evict(keys: Keys, entry: number, evictsNames = false): boolean {
    const { blocks, entries } = keys;
    if (blocks.isCold(entry) || !this.#owner.cold.readsElements) return false;
    const length = entries.valueLength(entry);
    const large = length === numberBytes ? keys.large.get(keys.collection(entry)) : undefined;
    const mayLeave =
      large === undefined
        ? length >= valueInFileBytesMin
        : large.leavesInParts !== true && (large.leavableBytes ?? 0) > 0;
    if (!mayLeave || !blocks.isEvictable(entry)) {
      return large !== undefined && this.evictParts(keys, entry, evictsNames);
    }
    if (blocks.takeUse(entry)) return true;
    const byteLength = Math.max(valueInFileBytesMin, length + (large?.usedBytes ?? 0));
    const range = this.#summarize(keys, entry, byteLength, large === undefined);
    const eviction = this.#evictionOf(keys, entry);
    if (!(entries.info(entry) & summarizedFlag)) eviction.summarize(range);
    if (large !== undefined) keys.large.delete(keys.collection(entry));
    makeCold(keys, entry, range, eviction.storesSummaries);
    return true;
  }

  /** As `Large.evict`. */
  evictParts(keys: Keys, entry: number, mayEvictNames = false): boolean {
    if (!this.#owner.cold.readsElements) return false;
    const number = keys.collection(entry);
    let large = keys.large.get(number);
    const evictsNames = mayEvictNames && keys.leavableMemberBytes > 0 && !!large?.pageableBytes;
    if (evictsNames && large instanceof IndexedElements) {
      large = PagedElements.of(large, this.#owner, codeOf(keys.type(entry)), number);
      keys.large.set(number, large);
    }
    if (large?.evict === undefined || !large.leavesInParts) return false;
    if (!large.leavableBytes && !evictsNames) return false;
    const hasProgressed = large.evict(this.#evictionOf(keys, entry, evictsNames));
    keys.large.count(number);
    return hasProgressed;
  }

  /** What a cold key verifies of it: see `collectionHeadBytes`. Undefined unless it is packed. */
  headOf(keys: Keys, entry: number): Buffer | undefined {
    if (isColdAndLarge(keys, entry)) return undefined;
    if (keys.blocks.isCold(entry)) return stubOf(keys, entry).subarray(0, collectionHeadBytes);
    const head = Buffer.allocUnsafe(collectionHeadBytes);
    head.writeDoubleLE(keys.collection(entry));
    head.writeUInt32LE(this.#checksumOf(keys, entry), ofStub.checksum);
    return head;
  }

  #checksumOf(keys: Keys, entry: number): number {
    let checksum = 0;
    this.#owner.budget.free(() => {
      checksum = checksumOf((add) => this.#open(keys, entry).walk(-Infinity, add));
    });
    return checksum;
  }

  #summarize(keys: Keys, entry: number, byteLength: number, isPacked: boolean): ColdRange {
    const checksum = this.#checksumOf(keys, entry);
    const summary = Buffer.allocUnsafe(ofSummary.end);
    summary.writeDoubleLE(keys.entries.elementsDueMs(entry), ofSummary.firstDueMs);
    summary.writeUInt32LE(byteLength, ofSummary.byteLength);
    summary[ofSummary.wasPacked] = Number(isPacked);
    return { from: -Infinity, to: Infinity, checksum, summary };
  }

  #evictionOf(keys: Keys, entry: number, evictsNames = false): Eviction {
    const { elements } = this.#owner;
    const storesSummaries = featuresAt(this.#owner.applyVersion()).coldStorage;
    return {
      savedWriteBack: elements.savedWriteBack,
      isSaved: keys.blocks.isEvictable(entry),
      evictsNames,
      storesSummaries,
      summarize: (range) => {
        if (!storesSummaries) return;
        elements.summarize(codeOf(keys.type(entry)), keys.collection(entry), range);
        // Otherwise the next command that fails would take the row back.
        elements.settle();
      },
    };
  }

  // ---------------------------------------------------------------------------- loading

  /** At a start, for a range that is the whole collection. */
  loadSummary(keys: Keys, entry: number, range: ColdRange): void {
    makeCold(keys, entry, range, true);
    const firstDueMs = Buffer.from(range.summary).readDoubleLE(ofSummary.firstDueMs);
    if (firstDueMs !== 0) keys.orders.setElementsDueMs(entry, firstDueMs);
  }

  /** Loads a cold collection, which stays cold and must not be changed. */
  peek(keys: Keys, entry: number): LoadedCollection {
    return this.recent.get(keys.collection(entry), keys.entries.valueLength(entry), () =>
      this.#load(keys, entry, this.#owner.cold.read(keys.blocks.coldData(entry)!)),
    );
  }

  /** Brings a cold collection into memory. One that is only read may stay cold instead. */
  bringBack(keys: Keys, entry: number, isOnlyRead: boolean): void {
    const loaded = this.peek(keys, entry);
    if (!isOnlyRead || this.recent.admit(keys.collection(entry))) this.#keep(keys, entry, loaded);
  }

  /** As `ColdData.keep`. */
  keepRows(keys: Keys, entry: number, rows: Buffer): void {
    this.#keep(keys, entry, this.#load(keys, entry, rows));
  }

  /** For a cold key that has come back with these rows, which are verified. */
  loadPacked(keys: Keys, entry: number, rows: Buffer): void {
    const empty = { value: numberValue(keys.collection(entry)), large: undefined };
    const collection = this.#open(keys, entry, empty);
    this.#keep(keys, entry, this.#add(collection, unpackElements(rows), true, rows.length));
  }

  #keep(keys: Keys, entry: number, { value, large }: LoadedCollection): void {
    const number = keys.collection(entry);
    this.recent.delete(number);
    keys.loadValue(entry, value);
    if (large !== undefined) keys.large.set(number, large);
  }

  #load(keys: Keys, entry: number, rows: Buffer): LoadedCollection {
    const empty = { value: numberValue(keys.collection(entry)), large: undefined };
    return this.#fill(this.#open(keys, entry, empty), stubOf(keys, entry), rows);
  }

  /** The result loads a cold collection from its rows, once, even if the key is gone by then. */
  loaderOf(keys: Keys, entry: number): (rows: Buffer) => Collection {
    const empty = { value: numberValue(keys.collection(entry)), large: undefined };
    const collection = this.#open(keys, entry, empty);
    const stub = Buffer.from(stubOf(keys, entry));
    return (rows) => {
      this.#fill(collection, stub, rows);
      return collection;
    };
  }

  #fill(collection: Collection, stub: Buffer, rows: Buffer): LoadedCollection {
    const { data } = collection;
    const elements = unpackElements(rows);
    if (checksumOfAll(elements) !== stub.readUInt32LE(ofStub.checksum)) {
      throw damaged(`collection ${data.number} has other elements than it had in memory`);
    }
    return this.#add(collection, elements, stub[ofStub.wasPacked] === 1, rows.length);
  }

  #add(
    collection: Collection,
    elements: Element[],
    isPacked: boolean,
    byteLength: number,
  ): LoadedCollection {
    const { budget, undo } = this.#owner;
    const { data } = collection;
    data.staysPacked = isPacked;
    budget.free(() =>
      undo.aside(() => {
        if (collection.loadAll !== undefined) collection.loadAll(elements);
        else for (const element of elements) collection.load(element);
      }),
    );
    budget.noteWork(loadSteps * elements.length + byteLength);
    return { value: data.value, large: data.large };
  }
}

/** Whether the value is a collection that was not packed when it left memory. */
export function isColdAndLarge(keys: Keys, entry: number): boolean {
  return keys.blocks.isCold(entry) && stubOf(keys, entry)[ofStub.wasPacked] === 0;
}

function stubOf({ blocks }: Keys, entry: number): Buffer {
  const { memory, start, nameLength } = blocks.view(entry);
  return memory.bytes.subarray(start + nameLength, start + nameLength + ofStub.end);
}

function makeCold(keys: Keys, entry: number, range: ColdRange, isSummarized: boolean): void {
  const summary = Buffer.from(range.summary);
  const stub = Buffer.allocUnsafe(ofStub.end);
  stub.writeDoubleLE(keys.collection(entry));
  stub.writeUInt32LE(range.checksum, ofStub.checksum);
  stub[ofStub.wasPacked] = summary[ofSummary.wasPacked]!;
  keys.blocks.makeCold(entry, stub, summary.readUInt32LE(ofSummary.byteLength));
  if (isSummarized) keys.entries.setInfo(entry, keys.entries.info(entry) | summarizedFlag);
}
