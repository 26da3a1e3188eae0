// The keys of one database, in memory.
//
//   name ─▶ NameTable ─▶ entry ─▶ head (entries.ts)
//                          │        └─▶ block: name and value (blocks.ts)
//                          └─ orders: by id, by expiry (key-orders.ts)
//
// A key may also leave memory as a whole (key-paging.ts). Finding it then brings it back.
//
// Here keys are found, added, changed and removed. Every change is reported to two others before it
// happens: `Undo`, which can undo it, and `ChangeLog`, which brings it to live.db.

import { Buffer } from 'node:buffer';
import { putBytes } from '../base/bytes.js';
import { type ColdReader, collectionHeadBytes, type StoredKey } from '../base/cold-data.js';
import { type ElementChanges, numberBytes } from '../base/element.js';
import { assertFitsRow } from '../base/row-limit.js';
import { keySlot, slotCount } from '../base/slot.js';
import { codeOf, stringType } from '../base/type-codes.js';
import type { AccessClock } from './access-clock.js';
import { Blocks, nameLengthBytes } from './blocks.js';
import { coldKeyBytes } from './cold-keys.js';
import { copyBytes } from './copies.js';
import {
  anyListedFlag,
  Entries,
  type Expiry,
  exactExpiryFlag,
  expiryBytes,
  headBytes,
  inFileFlag,
  largeFlag,
  ownBlockFlag,
  slotMask,
  summarizedFlag,
  textFlag,
  typeMask,
  typeShift,
  valueChangedFlag,
  valueInFileFlag,
  writeBackFlags,
  writtenIntoFlag,
} from './entries.js';
import { EntrySet } from './entry-set.js';
import { KeyOrders } from './key-orders.js';
import { isPageableName, KeyPaging, keyOverheadBytes } from './key-paging.js';
import { ChangeAgain, HeadBefore, Insertion, Removal } from './key-steps.js';
import { LargeValues } from './large-values.js';
import type { NameHash } from './name-hash.js';
import { NameTable } from './name-table.js';
import { Prefetch } from './prefetch.js';
import { Slabs } from './slabs.js';
import type { KeyTouch, Undo } from './undo.js';

const formFlags = writtenIntoFlag | textFlag;

/** Brings changes to live.db. */
export interface ChangeLog {
  /** The key is about to change or to be removed. */
  onChange(keys: Keys, entry: number): void;
  /** The file has a row with this id, which has to be deleted. */
  onRemoved(id: number): void;
  /** The removal was undone. No other key was removed since. */
  onRemovalUndone(id: number): void;
  readonly cold: ColdReader;
  readonly elements: ElementChanges;
}

/** Told of every key that is about to change or to be removed, or is new. */
export interface KeyObserver {
  onChange(keys: Keys, entry: number): void;
  /**
   * Elements of the value may be about to change. In a large value they have changed by the time of
   * `onChange`.
   */
  onEdit?(keys: Keys, entry: number): void;
}

/** `opened`: as `KeyObserver.onEdit`. */
export type TouchKind = KeyTouch['kind'] | 'opened';

/** Unlike an observer, it is the same on all replicas, and may add steps to the undo log. */
export interface KeyCapture {
  /** The key is about to change, or has just been created. */
  onTouch(keys: Keys, entry: number, kind: TouchKind): void;
}

/** Implemented by keyspace/key-changes.ts. */
export interface KeyListeners {
  /** @internal */
  readonly capture?: KeyCapture | undefined;
  readonly observers: ReadonlySet<KeyObserver>;
  readonly hasSubscribers: boolean;
  /** For subscribers: the key is about to change. */
  touch(keys: Keys, entry: number): void;
  /** From then on every change needs a step in the undo log, even one that cannot be undone. */
  readonly isCommandWanted: boolean;
}

export interface KeysOptions {
  /** The `space` of these keys in live.db. */
  readonly space: number;
  /** The slot of all these keys; left out when each key has its own. */
  readonly slot?: number | undefined;
  readonly hash: NameHash;
  readonly undo: Undo;
  readonly changes: ChangeLog;
  readonly listeners: KeyListeners;
  readonly accesses: AccessClock;
  /** As `ColdData.keep`, for a cold collection. */
  readonly keepCollection: (keys: Keys, entry: number, rows: Buffer) => void;
  readonly evictCollection: (keys: Keys, entry: number) => void;
  /** @internal As in `KeyPagingOptions`. */
  readonly isLive: (keys: Keys) => boolean;
  /** @internal As `ColdCollections.headOf`. */
  readonly headOfCollection: (keys: Keys, entry: number) => Buffer | undefined;
  /** @internal As `ColdCollections.loadPacked`. */
  readonly loadCollection: (keys: Keys, entry: number, rows: Buffer) => void;
}

/** A block that is replaced and need not be kept. */
type OwnBlock = Pick<HeadBefore, 'block' | 'info' | 'valueLength'>;

export class Keys {
  readonly entries = new Entries();
  readonly orders: KeyOrders;
  /** @internal */
  readonly paging: KeyPaging;
  /** Names and values. */
  readonly blocks: Blocks;
  readonly large = new LargeValues();
  readonly prefetch: Prefetch;
  /** Keys that the file does not have in their present state, for the write-back. */
  #changed = new EntrySet();
  readonly #slabs = new Slabs();
  readonly #table = new NameTable(this.#slabs);
  readonly #options: KeysOptions;
  /** The name that was looked up last, which is often inserted next. */
  #soughtName: Uint8Array | undefined;
  #soughtSlot = 0;
  #soughtHash = 0;
  /** A value had elements once. */
  #hadCollections = false;
  /** The memory that the strings would free as cold keys, without their values. */
  #stringHeadBytes = 0;
  /** The same for all collections, whatever their size, and their number. */
  #collectionHeadBytes = 0;
  #collectionCount = 0;

  constructor(options: KeysOptions) {
    this.#options = options;
    const { undo, changes } = options;
    const { entries } = this;
    this.blocks = new Blocks({
      entries,
      slabs: this.#slabs,
      undo,
      cold: changes.cold,
      keepCollection: (entry, rows) => options.keepCollection(this, entry, rows),
      evictCollection: (entry) => options.evictCollection(this, entry),
    });
    this.paging = new KeyPaging({
      entries,
      blocks: this.blocks,
      hash: options.hash,
      cold: changes.cold,
      isLive: () => options.isLive(this),
      stored: (entry) => this.#stored(entry),
      attach: (key) => this.#attach(key),
      detach: (entry, hash) => {
        this.#unlink(entry, hash);
        this.forget(entry);
      },
    });
    this.orders = new KeyOrders(entries, this.paging);
    this.prefetch = new Prefetch({
      table: this.#table,
      entries: this.entries,
      slabs: this.#slabs,
      hash: options.hash,
      slotOf: options.slot === undefined ? keySlot : () => options.slot!,
    });
  }

  get space(): number {
    return this.#options.space;
  }

  get changed(): EntrySet {
    return this.#changed;
  }

  /** Begins a new set, and returns the old one. */
  takeChanged(): EntrySet {
    const changed = this.#changed;
    this.#changed = new EntrySet();
    this.blocks.beingSaved = changed;
    return changed;
  }

  // ---------------------------------------------------------------------------- counts

  /** Memory that the keys take. */
  get usedBytes(): number {
    const coldKeysBytes = this.paging.cold.usedBytes;
    return this.#slabs.usedBytes + this.entries.byteLength + this.large.usedBytes + coldKeysBytes;
  }

  /** The part of `usedBytes` that stays when everything is left to live.db that may be. */
  get neededBytes(): number {
    const leavableBytes = this.leavableKeyBytes + this.leavableMemberBytes;
    return this.#withoutLongValuesBytes - leavableBytes + this.paging.cold.usedBytes;
  }

  /** @internal The memory of the elements that may leave it with their names. */
  get leavableMemberBytes(): number {
    return this.#options.changes.cold.keys === undefined ? 0 : this.large.pageableBytes;
  }

  /** @internal About the memory that may still be freed by making keys cold. */
  get leavableKeyBytes(): number {
    const { keptBytes = Infinity } = this.#options.changes.cold.keys ?? {};
    const stringBytes = this.#stringHeadBytes + this.blocks.shortBytes;
    return Math.max(0, stringBytes + this.#smallCollectionBytes - keptBytes);
  }

  /** It takes the small ones to have names of the average length, and all expiring fields. */
  get #smallCollectionBytes(): number {
    const { count, byteLength } = this.blocks.smallCollections;
    const pageableCount = count - this.orders.volatileHashCount;
    if (pageableCount <= 0) return 0;
    const bytesOfEach = this.#collectionHeadBytes / this.#collectionCount + byteLength / count;
    return Math.floor(pageableCount * bytesOfEach);
  }

  /** The memory of the keys that have an entry, without the values that may leave on their own. */
  get #withoutLongValuesBytes(): number {
    const { cold } = this.paging;
    const count = this.orders.count - cold.count;
    const volatileCount = this.orders.volatileCount - cold.byExpiry.length;
    const headsBytes = count * headBytes + volatileCount * expiryBytes;
    return this.blocks.neededBytes + headsBytes + this.large.usedBytes - this.leavableLargeBytes;
  }

  /** @internal The memory of large collections that may be left to live.db. */
  get leavableLargeBytes(): number {
    return this.#options.changes.cold.readsElements ? this.large.leavableBytes : 0;
  }

  /** @internal The memory of the values that may leave it without their names. */
  get leavableValueBytes(): number {
    return this.blocks.longBytes - this.blocks.coldBytes + this.leavableLargeBytes;
  }

  /** The memory of the keys if nothing were cold. */
  get dataBytes(): number {
    return this.#withoutLongValuesBytes + this.leavableValueBytes + this.coldBytes;
  }

  /** @internal The part of `dataBytes` that is only in live.db. */
  get coldBytes(): number {
    return this.blocks.coldBytes + this.large.coldBytes + this.paging.dataBytes;
  }

  /** The part of `dataBytes` that the key takes, roughly. */
  bytesOf(entry: number): number {
    const { nameLength } = this.blocks.view(entry);
    const blockBytes = nameLengthBytes + nameLength + this.entries.valueLength(entry);
    if (this.type(entry) === stringType) return headBytes + blockBytes;
    const large = this.large.get(this.collection(entry));
    return headBytes + blockBytes + (large?.usedBytes ?? 0) + (large?.coldBytes ?? 0);
  }

  /** The key is being used. */
  use(entry: number): void {
    const { entries } = this;
    const { accesses } = this.#options;
    if (accesses.how.ignoresReads === true) return;
    entries.setAccess(entry, accesses.afterUse(entries.access(entry)));
  }

  // ---------------------------------------------------------------------------- one key

  /** -1 when there is no such key. It loads a cold key, and so may throw `ColdMiss`. */
  find(name: Uint8Array): number {
    const entry = this.findInMemory(name);
    if (entry >= 0 || this.paging.cold.count === 0) return entry;
    const ids = this.paging.cold.matches(this.#soughtSlot, this.#soughtHash);
    if (ids.length === 0) return -1;
    this.paging.load(ids, 'named');
    return this.findInMemory(name);
  }

  /** @internal The keys that `find` would have to load. */
  coldIdsOfName(name: Uint8Array): readonly number[] {
    const { cold } = this.paging;
    if (cold.count === 0 || this.findInMemory(name) >= 0) return [];
    return cold.matches(this.#soughtSlot, this.#soughtHash);
  }

  /** @internal -1 also for a cold key. */
  findInMemory(name: Uint8Array): number {
    const likely = this.#seek(name);
    if (likely >= 0 && this.blocks.isNamed(likely, name)) return likely;
    return this.#table.find(this.#soughtSlot, this.#soughtHash, this.blocks, name);
  }

  slot(entry: number): number {
    return this.entries.info(entry) & slotMask;
  }

  type(entry: number): number {
    return (this.entries.info(entry) >>> typeShift) & typeMask;
  }

  /** Rounded beyond 2^53. */
  expiresMs(entry: number): number | null {
    const expiry = this.entries.expiryMs(entry);
    return expiry === 0 ? null : expiry;
  }

  expiry(entry: number): Expiry {
    if (this.entries.info(entry) & exactExpiryFlag) return this.entries.exactExpiry(entry);
    return this.expiresMs(entry);
  }

  // ---------------------------------------------------------------------------- slots

  countInSlot(slot: number): number {
    return this.#table.count(slot) + this.paging.cold.countInSlot(slot);
  }

  /** In any order, until the callback returns false. `limit`: it wants no more keys than these. */
  walkSlot(slot: number, onEntry: (entry: number) => boolean, limit = Infinity): void {
    const missingCount = limit - this.#table.count(slot);
    if (missingCount > 0 && this.paging.cold.countInSlot(slot) > 0) {
      this.paging.load(this.paging.cold.idsInSlot(slot, missingCount), 'scattered');
    }
    this.#table.walk(slot, onEntry);
  }

  /** @internal Up to `limit`, in any order. It reads nothing. */
  idsInSlot(slot: number, limit = Infinity): number[] {
    const ids = this.paging.cold.idsInSlot(slot, limit);
    this.#table.walk(slot, (entry) => ids.length < limit && ids.push(this.entries.id(entry)) > 0);
    return ids;
  }

  /** The slots that have keys, ascending. */
  *usedSlots(): IterableIterator<number> {
    for (let slot = 0; slot < slotCount; slot++) if (this.countInSlot(slot) > 0) yield slot;
  }

  // ---------------------------------------------------------------------------- changes

  /** There must be no key of this name. `version` is also its id, unless one is given. */
  insert(
    name: Uint8Array,
    value: Uint8Array,
    type: number,
    expiry: Expiry,
    version: number,
    id = version,
  ): number {
    const entry = this.#create(name, value, type, expiry, version, id);
    this.orders.add(entry);
    this.#onChange(entry, 'created');
    this.#options.undo.push(new Insertion(this, entry));
    return entry;
  }

  /** Adds a key from the file. When `value` is undefined it stays there, and has this length. */
  load(
    name: Uint8Array,
    value: Uint8Array | undefined,
    valueLength: number,
    type: number,
    expiry: Expiry,
    version: number,
    id: number,
  ): number {
    const entry = this.#create(name, value ?? noBytes, type, expiry, version, id);
    this.orders.addLoaded(entry);
    const flags = value === undefined ? inFileFlag | valueInFileFlag : inFileFlag;
    this.entries.setInfo(entry, (this.entries.info(entry) & ~valueChangedFlag) | flags);
    this.blocks.discount(this.entries.info(entry), this.entries.valueLength(entry));
    this.entries.setValueLength(entry, valueLength);
    this.blocks.count(entry);
    return entry;
  }

  /** @internal As `load`, for a string that stays cold. */
  loadCold(key: StoredKey): void {
    const { slot = keySlot(key.name), accesses } = this.#options;
    this.paging.addCold(key, slot, accesses.ofNewKey);
  }

  /** Adds elements that the file has of the value, without reporting a change. */
  loadValue(entry: number, value: Uint8Array): void {
    this.blocks.discount(this.entries.info(entry), this.entries.valueLength(entry));
    this.blocks.replaceValue(entry, value);
    this.entries.setValueLength(entry, value.length);
    this.blocks.count(entry);
  }

  /**
   * Flags for changes of a string since it was set as a whole: `writtenIntoFlag`, `textFlag`. A
   * restart forgets them.
   */
  form(entry: number): number {
    return this.entries.info(entry) & formFlags;
  }

  /** The key has changed just now. */
  addForm(entry: number, form: number): void {
    this.entries.setInfo(entry, this.entries.info(entry) | form);
  }

  /** The expiry stays. */
  setValue(entry: number, value: Uint8Array, version: number): void {
    const before = this.#beforeNewBlock(entry);
    const old = this.blocks.view(entry);
    const { nameLength } = old;
    const block = this.blocks.make(entry, nameLength + value.length);
    const start = this.#slabs.offset + nameLengthBytes;
    block.words[this.#slabs.offset >>> 2] = nameLength;
    copyBytes(old.memory.bytes, old.start, block.bytes, start, nameLength);
    putBytes(block.bytes, start + nameLength, value);
    this.entries.setInfo(entry, this.entries.info(entry) & ~formFlags);
    this.entries.setValueLength(entry, value.length);
    this.entries.setVersion(entry, version);
    this.blocks.discount(before.info, before.valueLength);
    this.blocks.count(entry);
    this.#replaced(entry, before);
  }

  /**
   * As `setValue` for a string, but in its present block if that has the right size. That cannot be
   * undone, so only `runAlone` and a `Run` may use it.
   */
  overwriteValue(entry: number, value: Uint8Array, version: number): void {
    const { entries, blocks } = this;
    const slabs = this.#slabs;
    const block = entries.block(entry);
    const { memory, start, nameLength } = blocks.view(entry);
    const isInSlab = !(entries.info(entry) & (largeFlag | valueInFileFlag));
    const oldLength = entries.valueLength(entry);
    const byteLength = nameLengthBytes + nameLength + value.length;
    if (!isInSlab || (value.length !== oldLength && !slabs.isSizeFor(block, byteLength))) {
      return this.setValue(entry, value, version);
    }
    this.#beforeOverwrite(entry);
    const info = entries.info(entry);
    putBytes(memory.bytes, start + nameLength, value);
    entries.setInfo(entry, (info & ~formFlags) | valueChangedFlag);
    entries.setVersion(entry, version);
    if (value.length === oldLength) return;
    blocks.discount(info, oldLength);
    entries.setValueLength(entry, value.length);
    blocks.count(entry);
  }

  /** Something of a large value has changed. */
  setVersion(entry: number, version: number): void {
    this.#beforeChange(entry);
    this.entries.setVersion(entry, version);
    this.entries.setInfo(entry, this.entries.info(entry) & ~summarizedFlag);
  }

  /** As `setVersion`, with the restrictions of `overwriteValue`. */
  overwriteVersion(entry: number, version: number): void {
    this.#beforeOverwrite(entry);
    this.entries.setVersion(entry, version);
    this.entries.setInfo(entry, this.entries.info(entry) & ~summarizedFlag);
  }

  /**
   * Writes `piece` into the value, after zeros if the value ends before `position`. `lengthSoon`:
   * the value is known to grow to this length.
   */
  patchValue(
    entry: number,
    position: number,
    piece: Uint8Array,
    version: number,
    lengthSoon = 0,
  ): void {
    const oldLength = this.entries.valueLength(entry);
    const length = Math.max(oldLength, position + piece.length);
    assertFitsRow(this.blocks.view(entry).nameLength + length);
    const before = this.#beforeNewBlock(entry);
    const isInPlace = this.blocks.makeSpace(entry, position, length, lengthSoon);
    const { memory, start, nameLength } = this.blocks.view(entry);
    const valueStart = start + nameLength;
    const end = Math.min(oldLength, position + piece.length);
    if (isInPlace && position < end && before instanceof HeadBefore) {
      before.saveBytes(memory.bytes, valueStart + position, valueStart + end);
    }
    if (position > oldLength) {
      memory.bytes.fill(0, valueStart + oldLength, valueStart + position);
    }
    putBytes(memory.bytes, valueStart + position, piece);
    const changed = valueChangedFlag | writtenIntoFlag;
    this.entries.setInfo(entry, this.entries.info(entry) | changed);
    this.entries.setValueLength(entry, length);
    this.entries.setVersion(entry, version);
    this.blocks.discount(before.info, before.valueLength);
    this.blocks.count(entry);
    if (!isInPlace) this.#replaced(entry, before);
  }

  /** How the value is encoded: part of the type. The key has changed just now. */
  setType(entry: number, type: number): void {
    const info = this.entries.info(entry) & ~(typeMask << typeShift);
    this.entries.setInfo(entry, info | (type << typeShift));
  }

  setExpiry(entry: number, expiry: Expiry, version: number): void {
    this.#beforeChange(entry);
    this.orders.setExpiry(entry, expiry);
    this.entries.setVersion(entry, version);
  }

  /** `movedTo`: the elements of the value are those of a key there from now on. */
  remove(entry: number, movedTo?: Keys, kind: 'removed' | 'expired' = 'removed'): void {
    const { changes, undo } = this.#options;
    this.#tell(entry, kind);
    if (this.type(entry) !== stringType) {
      if (movedTo === undefined) this.dropElements(entry);
      if (movedTo !== this) this.large.remove(this.collection(entry), undo);
    }
    const isInFile = (this.entries.info(entry) & inFileFlag) !== 0;
    if (isInFile) changes.onRemoved(this.entries.id(entry));
    this.#unlink(entry);
    undo.push(new Removal(this, entry, isInFile, kind));
  }

  /** The elements of the value, if it has any, go from live.db. */
  dropElements(entry: number): void {
    const type = this.type(entry);
    if (type === stringType) return;
    this.#options.changes.elements.drop(codeOf(type), this.collection(entry));
  }

  /**
   * All keys are about to go at once, and live.db finds elements by the rows of their keys: those
   * of keys that it does not have are told.
   */
  dropUnsavedElements(): void {
    // With millions of changed strings, looking at each would hold up clients.
    if (!this.#hadCollections) return;
    for (const entries of this.#changed.inPieces()) {
      for (const entry of entries) {
        const info = this.entries.info(entry);
        const isUnsaved = (info & anyListedFlag) !== 0 && !(info & inFileFlag);
        if (isUnsaved) this.dropElements(entry);
      }
    }
  }

  /**
   * 0 when the value is no string. How many bytes a collection has here depends on whether the
   * process was started since it was large, so no result may depend on it.
   */
  stringLength(entry: number): number {
    return this.type(entry) === stringType ? this.entries.valueLength(entry) : 0;
  }

  /** The number of the collection that is the value. */
  collection(entry: number): number {
    const { memory, start, nameLength } = this.blocks.view(entry);
    return memory.bytes.readDoubleLE(start + nameLength);
  }

  // ---------------------------------------------------------------------------- for the undo

  /** Also of a key that was removed, until the command is complete. */
  describe(entry: number, kind: KeyTouch['kind']): KeyTouch {
    const name = this.blocks.name(entry);
    return {
      keys: this,
      name,
      kind,
      expiresMs: this.expiresMs(entry),
      storedType: this.type(entry),
    };
  }

  /** Frees the memory of a removed key, or of an insertion that was undone. */
  forget(entry: number): void {
    this.#countPageable(this.type(entry), this.blocks.view(entry).nameLength, -1);
    this.blocks.discount(this.entries.info(entry), this.entries.valueLength(entry));
    this.blocks.free(this.entries.block(entry), this.entries.info(entry));
    this.entries.free(entry);
  }

  undoInsertion(entry: number): void {
    this.#unlink(entry);
    this.forget(entry);
  }

  undoRemoval(entry: number, wasInFile: boolean): void {
    if (wasInFile) this.#options.changes.onRemovalUndone(this.entries.id(entry));
    this.#table.add(this.slot(entry), this.#hashOf(entry), entry);
    this.orders.add(entry);
  }

  undoChange(entry: number, before: HeadBefore): void {
    const { entries } = this;
    this.blocks.discount(this.entries.info(entry), this.entries.valueLength(entry));
    if (before.isBlockReplaced) this.blocks.free(entries.block(entry), entries.info(entry));
    if (this.expiry(entry) !== before.expiry) this.orders.setExpiry(entry, before.expiry);
    this.orders.setElementsDueMs(entry, before.elementsDueMs);
    entries.setVersion(entry, before.version);
    // The flags of the write-back are still correct: at worst it writes a row once more.
    let keptFlags = writeBackFlags;
    if (before.isBlockReplaced || this.type(entry) === stringType) {
      entries.setBlock(entry, before.block);
      entries.setValueLength(entry, before.valueLength);
    } else {
      // A collection that was cold may have been loaded since, and stays in memory.
      keptFlags |= largeFlag | valueInFileFlag;
    }
    entries.setInfo(entry, (before.info & ~keptFlags) | (entries.info(entry) & keptFlags));
    this.blocks.count(entry);
  }

  // ---------------------------------------------------------------------------- inside

  /** Returns `Prefetch.entry`, or -1. */
  #seek(name: Uint8Array): number {
    const { prefetch } = this;
    const isKnown = prefetch.has(name);
    this.#soughtName = name;
    this.#soughtSlot = isKnown ? prefetch.slot : (this.#options.slot ?? keySlot(name));
    this.#soughtHash = isKnown ? prefetch.hash : this.#options.hash(name);
    return isKnown ? prefetch.entry : -1;
  }

  #create(
    name: Uint8Array,
    value: Uint8Array,
    type: number,
    expiry: Expiry,
    version: number,
    id: number,
  ): number {
    // Checked first, because nothing that an undo does not know of may exist when this throws.
    assertFitsRow(name.length + value.length);
    // Usually it was looked up just before, and not found.
    if (name !== this.#soughtName) this.#seek(name);
    this.#soughtName = undefined;
    const { entries } = this;
    const entry = entries.allocate();
    entries.setId(entry, id);
    entries.setVersion(entry, version);
    entries.setInfo(entry, this.#soughtSlot | (type << typeShift));
    if (type !== stringType) this.#hadCollections = true;
    this.#countPageable(type, name.length, 1);
    const { bytes, words } = this.blocks.make(entry, name.length + value.length);
    const { offset } = this.#slabs;
    words[offset >>> 2] = name.length;
    putBytes(bytes, offset + nameLengthBytes, name);
    putBytes(bytes, offset + nameLengthBytes + name.length, value);
    entries.setValueLength(entry, value.length);
    entries.setAccess(entry, this.#options.accesses.ofNewKey);
    this.blocks.count(entry);
    entries.setExpiry(entry, expiry);
    this.#table.add(this.#soughtSlot, this.#soughtHash, entry);
    return entry;
  }

  #countPageable(type: number, nameLength: number, sign: 1 | -1): void {
    const bytes = isPageableName(nameLength) ? nameLength + keyOverheadBytes - coldKeyBytes : 0;
    if (type === stringType) this.#stringHeadBytes += sign * bytes;
    else {
      this.#collectionHeadBytes += sign * bytes;
      this.#collectionCount += sign;
    }
  }

  #attach({ name, value, valueLength, type, expiry, version, id }: StoredKey): number {
    if (type === stringType) return this.load(name, value, valueLength, type, expiry, version, id);
    const number = value!.subarray(0, numberBytes);
    const entry = this.load(name, number, numberBytes, type, expiry, version, id);
    this.#options.loadCollection(this, entry, value!.subarray(collectionHeadBytes));
    return entry;
  }

  /** Its name and value are views. */
  #stored(entry: number): StoredKey | undefined {
    const { entries, blocks } = this;
    let value: Buffer | undefined;
    if (this.type(entry) !== stringType) {
      value = this.#options.headOfCollection(this, entry);
      if (value === undefined) return undefined;
    } else if (!blocks.isCold(entry)) value = blocks.peekValue(entry);
    const { memory, start, nameLength } = blocks.view(entry);
    return {
      id: entries.id(entry),
      type: this.type(entry),
      version: entries.version(entry),
      expiry: this.expiry(entry),
      name: memory.bytes.subarray(start, start + nameLength),
      value,
      valueLength: entries.valueLength(entry),
    };
  }

  #unlink(entry: number, hash = this.#hashOf(entry)): void {
    this.prefetch.forgetEntries();
    this.#table.remove(this.slot(entry), hash, entry);
    this.orders.remove(entry);
  }

  #hashOf(entry: number): number {
    const { memory, start, nameLength } = this.blocks.view(entry);
    return this.#options.hash(memory.bytes.subarray(start, start + nameLength));
  }

  /** The next value replaces a block that the running command has made. */
  ownsBlock(entry: number): boolean {
    return (this.entries.info(entry) & ownBlockFlag) !== 0;
  }

  disownBlock(entry: number): void {
    this.entries.setInfo(entry, this.entries.info(entry) & ~ownBlockFlag);
  }

  /**
   * As `#beforeChange`, for a change of the value. `#replaced` follows if it gets another block.
   */
  #beforeNewBlock(entry: number): HeadBefore | OwnBlock {
    if (!this.ownsBlock(entry)) return this.#beforeChange(entry);
    this.#onChange(entry);
    this.#options.undo.push(new ChangeAgain(this, entry));
    const { entries } = this;
    return {
      block: entries.block(entry),
      info: entries.info(entry),
      valueLength: entries.valueLength(entry),
    };
  }

  #replaced(entry: number, before: HeadBefore | OwnBlock): void {
    if (!(before instanceof HeadBefore)) return this.blocks.free(before.block, before.info);
    before.isBlockReplaced = true;
    // Most commands change one key once.
    if (this.#options.undo.stepCount === 1) return;
    before.isBlockOwned = true;
    this.entries.setInfo(entry, this.entries.info(entry) | ownBlockFlag);
  }

  #tell(entry: number, kind: TouchKind): void {
    const { changes, listeners } = this.#options;
    const { observers } = listeners;
    if (observers.size > 0) for (const observer of observers) observer.onChange(this, entry);
    if (listeners.hasSubscribers) listeners.touch(this, entry);
    listeners.capture?.onTouch(this, entry, kind);
    changes.onChange(this, entry);
  }

  #beforeOverwrite(entry: number): void {
    const { listeners, undo } = this.#options;
    this.#onChange(entry);
    if (listeners.isCommandWanted) undo.push(new ChangeAgain(this, entry));
  }

  #onChange(entry: number, kind: TouchKind = 'changed'): void {
    const { accesses } = this.#options;
    this.#tell(entry, kind);
    if (accesses.how.ignoresReads === true) this.entries.setAccess(entry, accesses.ofNewKey);
  }

  #beforeChange(entry: number): HeadBefore {
    const { undo } = this.#options;
    this.#onChange(entry);
    if (this.ownsBlock(entry)) this.disownBlock(entry);
    const before = new HeadBefore(this, entry);
    undo.push(before);
    return before;
  }
}

const noBytes = Buffer.alloc(0);
