// The changes of collections since the last write-back, as rows for live.db in the order of the
// changes.
//
// A row is packed when its element changes, so that there is no need to remember what the file has
// of a collection. An element that changes ten times has ten rows here, and the file gets the last
// one. A collection whose elements are large for their changes defers its rows until they are
// taken.

import type { Buffer } from 'node:buffer';
import type {
  ColdRange,
  DeferredElements,
  Element,
  ElementChanges,
  ElementWatcher,
} from '../base/element.js';
import { assertFitsRow } from '../base/row-limit.js';
import { packRange, rangeByteLength } from './disk/cold-range-rows.js';
import {
  copyElementsKind,
  dropElementsKind,
  putElementKind,
  removeElementKind,
  removeRangeKind,
  rowByteLength,
} from './disk/row-codec.js';
import { RowPacker } from './disk/row-packer.js';

/** The size of the first slice. Each further one is twice as large. */
const sliceBytesMin = 4 * 1024;
const sliceBytesMax = 256 * 1024;

/** From here on a write-back is due, however short the log is. */
const rowBytesMax = 512 * 1024 * 1024;
/** These are packed at once, while clients wait. */
const deferredBytesMax = 32 * 1024 * 1024;

interface Deferred {
  readonly typeCode: number;
  readonly source: DeferredElements;
}

export class ElementLog implements ElementChanges {
  nextWriteBack = 0;
  savedWriteBack = 0;
  /** The cold ranges since the last `take`. */
  rangeCount = 0;
  /** The rows that the write-back under way has taken. */
  takenBytes = 0;
  #slices: RowPacker[] = [];
  #sliceBytes = sliceBytesMin;
  #byteLength = 0;
  /** The number of slices after the last completed command. */
  #doneSlices = 0;
  #doneEnd = 0;
  #doneByteLength = 0;
  /** By collection. */
  readonly #deferred = new Map<number, Deferred>();
  #deferredBytes = 0;
  /** They undo what the running command has done to deferred rows. */
  #undoSteps: (() => void)[] = [];
  /** By collection. */
  readonly #watchers = new Map<number, Set<ElementWatcher>>();
  /** What the watchers do if the running command succeeds. */
  readonly #settleSteps: (() => void)[] = [];

  get isFull(): boolean {
    return this.#byteLength > rowBytesMax || this.#deferredBytes > deferredBytesMax;
  }

  get byteLength(): number {
    return this.#byteLength;
  }

  put(typeCode: number, collection: number, element: Element): void {
    if (this.#watchers.size > 0) this.#tellPut(collection, element);
    const { name, value, detail } = element;
    const valueLength = value?.length ?? 0;
    const slice = this.#sliceFor(rowByteLength(name.length, valueLength));
    slice.addElement({
      kind: putElementKind,
      kindCode: typeCode,
      collection,
      number: element.number,
      detail: detail ?? Number.NaN,
      nameLength: name.length,
      valueLength,
    });
    slice.addBytes(name);
    if (value !== undefined) slice.addBytes(value);
  }

  remove(typeCode: number, collection: number, number: number): void {
    if (this.#watchers.size > 0) this.#tellRemoved(collection, number, number + 1);
    this.#addWithoutData(removeElementKind, typeCode, collection, number);
  }

  removeRange(typeCode: number, collection: number, from: number, to: number): void {
    if (this.#watchers.size > 0) this.#tellRemoved(collection, from, to);
    this.#addWithoutData(removeRangeKind, typeCode, collection, from, to);
  }

  defer(typeCode: number, collection: number, source: DeferredElements, addedBytes: number): void {
    this.#deferredBytes += addedBytes;
    if (this.#deferred.has(collection)) return;
    this.#undoSteps.push(() => this.#deferred.delete(collection));
    this.#deferred.set(collection, { typeCode, source });
  }

  drop(typeCode: number, collection: number): void {
    const before = this.#deferred.get(collection);
    if (before !== undefined) this.#undoSteps.push(() => this.#deferred.set(collection, before));
    this.#deferred.delete(collection);
    this.#addWithoutData(dropElementsKind, typeCode, collection, 0);
  }

  copy(typeCode: number, collection: number, source: number): void {
    const undo = this.#addDeferred(source);
    if (undo !== undefined) this.#undoSteps.push(undo);
    this.#addWithoutData(copyElementsKind, typeCode, collection, source);
  }

  summarize(typeCode: number, collection: number, range: ColdRange): void {
    packRange(this.#sliceFor(rangeByteLength(range)), { ...range, typeCode, collection });
    this.rangeCount++;
  }

  /** A start has loaded all elements. */
  onLoaded(): void {
    this.nextWriteBack = 1;
  }

  /** The rows of the last `take` are committed. */
  onSaved(): void {
    this.savedWriteBack = this.nextWriteBack - 1;
    this.takenBytes = 0;
  }

  /** The running command has succeeded. */
  settle(): void {
    if (this.#settleSteps.length > 0) for (const step of this.#settleSteps.splice(0)) step();
    if (this.#undoSteps.length > 0) this.#undoSteps = [];
    if (this.#byteLength === this.#doneByteLength) return;
    this.#doneSlices = this.#slices.length;
    this.#doneEnd = this.#slices.at(-1)?.byteLength ?? 0;
    this.#doneByteLength = this.#byteLength;
  }

  /** The running command is undone. */
  rollBack(): void {
    this.#settleSteps.length = 0;
    for (const undo of this.#undoSteps.splice(0).reverse()) undo();
    this.#slices.length = this.#doneSlices;
    this.#slices.at(-1)?.truncate(this.#doneEnd);
    this.#byteLength = this.#doneByteLength;
  }

  /** Returns all rows and removes them. To be called between two commands. */
  take(): Buffer[] {
    for (const collection of this.#deferred.keys()) this.#addDeferred(collection);
    this.#deferred.clear();
    this.#deferredBytes = 0;
    const slices = this.#slices.map((slice) => slice.take());
    this.nextWriteBack++;
    this.rangeCount = 0;
    this.takenBytes = this.#byteLength;
    this.#slices = [];
    this.#sliceBytes = sliceBytesMin;
    this.#byteLength = 0;
    this.#doneSlices = 0;
    this.#doneEnd = 0;
    this.#doneByteLength = 0;
    return slices;
  }

  watch(collection: number, watcher: ElementWatcher): () => void {
    const watchers = this.#watchers.get(collection) ?? new Set();
    this.#watchers.set(collection, watchers.add(watcher));
    return () => {
      if (watchers.delete(watcher) && watchers.size === 0) this.#watchers.delete(collection);
    };
  }

  #tellPut(collection: number, element: Element): void {
    this.#tell(collection, (watcher) => watcher.onPut(element));
  }

  #tellRemoved(collection: number, from: number, to: number): void {
    this.#tell(collection, (watcher) => watcher.onRemove(from, to));
  }

  #tell(collection: number, tell: (watcher: ElementWatcher) => (() => void) | undefined): void {
    for (const watcher of this.#watchers.get(collection) ?? []) {
      const step = tell(watcher);
      if (step !== undefined) this.#settleSteps.push(step);
    }
  }

  #addDeferred(collection: number): (() => void) | undefined {
    const deferred = this.#deferred.get(collection);
    return deferred?.source.reportChanged(
      (element) => this.put(deferred.typeCode, collection, element),
      (number) => this.remove(deferred.typeCode, collection, number),
    );
  }

  #addWithoutData(
    kind: number,
    typeCode: number,
    collection: number,
    number: number,
    detail = Number.NaN,
  ): void {
    const slice = this.#sliceFor(rowByteLength(0, 0));
    slice.addElement({
      kind,
      kindCode: typeCode,
      collection,
      number,
      detail,
      nameLength: 0,
      valueLength: 0,
    });
  }

  #sliceFor(byteLength: number): RowPacker {
    assertFitsRow(byteLength);
    this.#byteLength += byteLength;
    const last = this.#slices.at(-1);
    if (last?.hasRoom(byteLength) === true) return last;
    const slice = new RowPacker(Math.max(this.#sliceBytes, byteLength));
    this.#sliceBytes = Math.min(sliceBytesMax, 2 * this.#sliceBytes);
    this.#slices.push(slice);
    return slice;
  }
}
