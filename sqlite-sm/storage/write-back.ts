// Brings live.db to the state in memory from time to time, as of exactly one entry.
//
//   changes ─▶ listed by key ─▶ begin: the lists are put aside, new changes go to new ones
//                               rows are handed to the disk in slices, between which commands run
//                               commit
//
// The state goes on changing while rows are handed over. So a key that is about to change, and
// whose row was not handed over yet, is handed over first: the file gets the state of every key as
// of `begin`. Keys that do not change are not copied.
//
// Changes of the elements of collections are listed one by one (element-log.ts). The changes before
// `begin` belong to this write-back, and the row of the key has only the number of its collection.
//
// A key is listed once, however often it changes. Its entry has the flag of the list: there are two
// lists and two flags, used in turns. An entry in a list without the list's flag was already handed
// over, or removed. Lists are in the order of the entries, because rows of neighbouring keys share
// pages of the file.

import assert from 'node:assert/strict';
import type { Buffer } from 'node:buffer';
import type { ColdReader } from '../base/cold-data.js';
import { stringType } from '../base/type-codes.js';
import {
  exactExpiryFlag,
  inFileFlag,
  listedFlags,
  slotMask,
  typeMask,
  typeShift,
  valueChangedFlag,
  valueInFileFlag,
} from '../memory/entries.js';
import type { EntrySet } from '../memory/entry-set.js';
import { IdList } from '../memory/id-list.js';
import type { ChangeLog, Keys } from '../memory/keys.js';
import { ChangeCounter } from './change-counter.js';
import { pageBytes } from './database.js';
import type { Disk, LibraryRow, ScriptRow, SessionRow, StateHead } from './disk/disk.js';
import {
  insertKind,
  numberBytes,
  rowByteLength,
  updateHeadKind,
  updateKind,
} from './disk/row-codec.js';
import { RowPacker } from './disk/row-packer.js';
import { ElementLog } from './element-log.js';
import { HeldRows } from './held-rows.js';
import type { LongChanges } from './write-back-pace.js';
import { type GiveWay, partBytesDefault, WriteBackParts } from './write-back-parts.js';

/** Size of a slice: a fraction of a millisecond's work. */
const sliceBytesDefault = 256 * 1024;
/**
 * How many slices may be on their way: one is written while the next is packed. Their memory is
 * shared with the disk's thread and used again, because the first use of new memory takes longer
 * than copying the rows.
 */
const slicesMax = 2;
/** From this length on, applying a SET is mostly copying its value. */
const longValueBytesMin = 2048;
/** What a new key adds to the data besides its value, with a name of a usual length. */
const newRowBytes = 80;

export interface ChangedRows {
  readonly sessions: readonly SessionRow[];
  readonly closedSessions: readonly number[];
  readonly scripts: readonly ScriptRow[];
  readonly removedScripts: readonly number[];
  readonly libraries?: readonly LibraryRow[];
}

export interface WriteBackOptions {
  readonly disk: Disk;
  /**
   * Everything but the keys, as of now. Only sessions and scripts that changed since the last call.
   */
  readonly head: () => StateHead & ChangedRows;
  /** All databases, as of now. */
  readonly databases: () => Iterable<Keys>;
  readonly cold: ColdReader;
  /** Size of a slice; a single row may be longer. */
  readonly sliceBytes?: number | undefined;
  /** As in `WriteBackSize`. */
  readonly partBytes?: number | undefined;
  readonly dataBytes: () => number;
  readonly giveWay: GiveWay;
}

/** Keys of one database whose rows are handed over, one after another. */
interface KeyRange {
  readonly keys: Keys;
  readonly entries: Uint32Array;
  next: number;
}

export class WriteBack implements ChangeLog {
  readonly elements = new ElementLog();
  readonly counter = new ChangeCounter();
  readonly cold: ColdReader;
  readonly #options: WriteBackOptions;
  /** The flag of the list that gets new changes. */
  #flag: number = listedFlags[0];
  /** The flag of the list that is being handed over; 0 when there is none. */
  #pendingFlag = 0;
  #deleted = new IdList();
  #generation: number | undefined;
  /** Of the listed keys as they were when they were listed: their values, or the pages of them. */
  #changedBytes = 0;
  #longBytes = 0;
  #repeatedBytes = 0;
  #parts: WriteBackParts | undefined;
  #range: KeyRange | undefined;
  /** The ranges after `#range`. */
  #ranges: Iterator<KeyRange, undefined> = rangesOf([]);
  /** Slices of the log that are still to leave, before the keys. */
  #elementSlices: Buffer[] = [];
  /** Some rows were not handed over yet. */
  #isHandingOver = false;
  #rows: RowPacker;
  #held = new HeldRows();
  /** Empty slices that the disk has done with. */
  #idleSlices: RowPacker[] = [];
  /** Slices that were sent since the start. */
  #sliceCount = 0;
  #slicesOnTheWay = 0;
  #onCommitted: (() => void) | undefined;

  constructor(options: WriteBackOptions) {
    this.#options = options;
    this.#rows = this.#newSlice();
    this.cold = options.cold;
  }

  /** Between `begin` and the commit. */
  get isUnderWay(): boolean {
    return this.#onCommitted !== undefined;
  }

  /** Since the last call, for the pace. */
  takeLongChanges(): LongChanges {
    const changes = { bytes: this.#longBytes, repeatedBytes: this.#repeatedBytes };
    this.#longBytes = 0;
    this.#repeatedBytes = 0;
    return changes;
  }

  // ---------------------------------------------------------------------------- changes

  onChange(keys: Keys, entry: number): void {
    this.counter.onKey(keys.entries.id(entry));
    let info = keys.entries.info(entry);
    if (info & this.#pendingFlag) {
      this.#handOver(keys, entry, this.#parts?.isLarge ? this.#held : undefined);
      info = keys.entries.info(entry);
    }
    const valueLength = keys.entries.valueLength(entry);
    if (valueLength >= longValueBytesMin && ((info >>> typeShift) & typeMask) === stringType) {
      this.#longBytes += valueLength;
      if (info & this.#flag) this.#repeatedBytes += valueLength;
    }
    if (info & this.#flag) return;
    keys.entries.setInfo(entry, info | this.#flag);
    keys.changed.add(entry);
    // Scattered changes of short values rewrite a page each. In one transaction they could make a
    // WAL as large as the database.
    this.#changedBytes +=
      info & inFileFlag ? Math.max(valueLength, pageBytes) : valueLength + newRowBytes;
  }

  onRemoved(id: number): void {
    this.#deleted.push(id);
  }

  onRemovalUndone(id: number): void {
    assert.equal(this.#deleted.pop(), id, 'Removals are undone in their order');
  }

  /**
   * Removes all rows of the file, which become the table of this generation. Returns a function
   * that undoes it.
   */
  onFlushAll(generation: number): () => void {
    const deleted = this.#deleted;
    const before = this.#generation;
    this.#deleted = new IdList();
    // The file puts a single table aside, however often the keys in memory were flushed.
    this.#generation ??= generation;
    return () => {
      this.#deleted = deleted;
      this.#generation = before;
    };
  }

  // ---------------------------------------------------------------------------- handing over

  /** Begins to write the present state to the file. Calls `onCommitted` when that is done. */
  begin(onCommitted: () => void): void {
    assert(!this.isUnderWay, 'One write-back at a time');
    const { disk, head, databases } = this.#options;
    this.#onCommitted = onCommitted;
    this.#parts = this.#makeParts();
    const changedBytes = this.#changedBytes;
    this.#changedBytes = 0;
    this.#ranges = rangesOf(
      [...databases()].map((keys) => ({ keys, changed: keys.takeChanged() })),
    );
    this.#range = this.#ranges.next().value;
    this.#elementSlices = this.elements.take();
    const deleted = this.#deleted.chunks;
    const generation = this.#generation;
    this.#deleted = new IdList();
    this.#generation = undefined;
    this.#isHandingOver = true;
    this.#pendingFlag = this.#flag;
    this.#flag = this.#flag === listedFlags[0] ? listedFlags[1] : listedFlags[0];
    disk.begin({ ...head(), generation, deleted, changedBytes });
    this.#goOn();
  }

  #makeParts(): WriteBackParts {
    const { disk, dataBytes, giveWay, partBytes = partBytesDefault } = this.#options;
    const size = { changedBytes: this.#changedBytes, dataBytes: dataBytes(), partBytes };
    const parts = new WriteBackParts(disk, size, giveWay, () => {
      if (this.#parts !== parts) return;
      if (this.#isHandingOver) this.#goOn();
      else this.#commit();
    });
    return parts;
  }

  /** For a disk that works synchronously: what `begin` began is committed on return. */
  finish(): void {
    while (this.#isHandingOver) this.#handOverSlice();
    this.#complete(this.#onCommitted);
  }

  /** The file is replaced or closed: nothing more is handed over. */
  abandon(): void {
    this.#range = undefined;
    this.#ranges = rangesOf([]);
    this.#elementSlices = [];
    this.#isHandingOver = false;
    this.#pendingFlag = 0;
    this.#slicesOnTheWay = 0;
    this.#parts = undefined;
    this.#rows = this.#newSlice();
    this.#held = new HeldRows();
    this.#onCommitted = undefined;
  }

  #goOn(): void {
    const parts = this.#parts!;
    while (this.#isHandingOver && this.#slicesOnTheWay < slicesMax && !parts.isFull) {
      parts.commitIfDue();
      this.#handOverSlice();
    }
  }

  /** Hands over rows until a slice is sent or there are no more. */
  #handOverSlice(): void {
    const elements = this.#elementSlices.shift();
    if (elements !== undefined) {
      this.#options.disk.write(elements, this.#sliceOnTheWay(elements.length));
      return;
    }
    const sliceCount = this.#sliceCount;
    while (this.#sliceCount === sliceCount) {
      const range = this.#range;
      if (range === undefined) return this.#endHandingOver();
      if (range.next === range.entries.length) {
        this.#range = this.#ranges.next().value;
        for (const rows of this.#held.takeNear(range.keys, range.entries[0] as number)) {
          this.#options.disk.write(rows, this.#sliceOnTheWay(rows.length));
        }
        // Also when it is empty, because commands have handed over all keys of this range. Passing
        // over millions of them takes time, too, and clients get their turn between two slices.
        this.#send();
        return;
      }
      const entry = range.entries[range.next] as number;
      range.next++;
      const isPending = range.keys.entries.info(entry) & this.#pendingFlag;
      if (isPending) this.#handOver(range.keys, entry);
    }
  }

  #endHandingOver(): void {
    assert(this.#held.isEmpty, 'Every row that was held back has left with its range');
    if (!this.#rows.isEmpty) this.#send();
    this.#isHandingOver = false;
    this.#pendingFlag = 0;
    if (!this.#parts!.isSyncing) this.#commit();
  }

  #commit(): void {
    const onCommitted = this.#onCommitted;
    this.#options.disk.commit(() => this.#complete(onCommitted));
  }

  #complete(onCommitted: (() => void) | undefined): void {
    // This write-back was completed or given up before.
    if (this.#onCommitted !== onCommitted) return;
    this.#onCommitted = undefined;
    this.elements.onSaved();
    for (const { blocks } of this.#options.databases()) blocks.beingSaved = undefined;
    onCommitted?.();
  }

  /** With `held`, the row may wait there until its range has its turn. */
  #handOver(keys: Keys, entry: number, held?: HeldRows): void {
    const { entries } = keys;
    const info = entries.info(entry);
    const isValueNew = (info & valueChangedFlag) !== 0 && !(info & valueInFileFlag);
    const kind = !(info & inFileFlag) ? insertKind : isValueNew ? updateKind : updateHeadKind;
    const type = (info >>> typeShift) & typeMask;
    // For a collection, only its number is written here.
    const isNumber = type !== stringType;
    const large = kind === updateHeadKind || isNumber ? undefined : keys.blocks.largeMemory(entry);
    const { memory, start, nameLength } = keys.blocks.view(entry);
    const packedName = kind === insertKind ? nameLength : 0;
    const wholeLength = isNumber ? numberBytes : entries.valueLength(entry);
    const valueLength = kind === updateHeadKind ? 0 : wholeLength;
    const packedValue = large === undefined ? valueLength : 0;
    const byteLength = rowByteLength(packedName, packedValue);
    const rows =
      large === undefined
        ? (held?.roomFor(keys, entry, byteLength) ?? this.#sliceWithRoomFor(byteLength))
        : new RowPacker(byteLength);
    rows.add({
      kind,
      type,
      slot: info & slotMask,
      id: entries.id(entry),
      version: entries.version(entry),
      expiry: info & exactExpiryFlag ? entries.exactExpiry(entry) : entries.expiry(entry),
      space: keys.space,
      nameLength: packedName,
      valueLength,
      isValueApart: large !== undefined,
      isNumber: isNumber && kind !== updateHeadKind,
    });
    const dataStart = kind === insertKind ? start : start + nameLength;
    rows.addData(memory.bytes, dataStart, packedName + packedValue);
    entries.setInfo(entry, (info | inFileFlag) & ~(valueChangedFlag | this.#pendingFlag));
    if (large === undefined) return;
    const valueStart = start + nameLength;
    const value = large.bytes.subarray(valueStart, valueStart + valueLength);
    large.isBeingSaved = true;
    const onDone = this.#sliceOnTheWay(valueLength);
    this.#options.disk.writeLong(rows.take(), value, () => {
      large.isBeingSaved = false;
      onDone();
    });
  }

  #sliceWithRoomFor(rowBytes: number): RowPacker {
    if (this.#rows.hasRoom(rowBytes)) return this.#rows;
    if (this.#rows.isEmpty) this.#rows = this.#newSlice(rowBytes);
    else this.#send(rowBytes);
    return this.#rows;
  }

  /** The slice is large enough for a row of `rowBytes`. */
  #newSlice(rowBytes = 0): RowPacker {
    const sliceBytes = this.#options.sliceBytes ?? sliceBytesDefault;
    if (rowBytes > sliceBytes) return new RowPacker(rowBytes);
    // V8 does not count shared memory, and would collect it late: there are only as many such
    // slices as are used in turns. Commands, and `finish`, may send more of them at once.
    const isOneMore = this.#slicesOnTheWay >= slicesMax;
    return (
      this.#idleSlices.pop() ??
      new RowPacker(sliceBytes, isOneMore ? ArrayBuffer : SharedArrayBuffer)
    );
  }

  /** `rowBytes`: the size of a row that did not fit. */
  #send(rowBytes = 0): void {
    const rows = this.#rows;
    this.#rows = this.#newSlice(rowBytes);
    this.#options.disk.write(rows.take(), this.#sliceOnTheWay(rows.byteLength, rows));
  }

  /** Returns a function to be called when the slice was written. */
  #sliceOnTheWay(byteLength: number, rows?: RowPacker): () => void {
    const onCommitted = this.#onCommitted;
    this.#parts!.onWritten(byteLength);
    this.#sliceCount++;
    this.#slicesOnTheWay++;
    return () => {
      // Another state was installed meanwhile.
      if (this.#onCommitted !== onCommitted) return;
      this.#slicesOnTheWay--;
      if (rows?.isShared && this.#idleSlices.length < slicesMax) {
        rows.truncate(0);
        this.#idleSlices.push(rows);
      }
      this.#goOn();
    };
  }
}

function* rangesOf(
  databases: readonly { readonly keys: Keys; readonly changed: EntrySet }[],
): Generator<KeyRange, undefined> {
  for (const { keys, changed } of databases) {
    for (const entries of changed.inPieces()) yield { keys, entries, next: 0 };
  }
}
