// The position of each entry in the files, in a few bytes per entry.
//
// Columns of typed arrays instead of an object per entry: a million entries take 40 MB less, and
// the garbage collector has nothing to traverse.

import assert from 'node:assert/strict';
import type { EntryKind, LogIndex, Term } from '../core/index.js';

export interface EntryLocation {
  readonly segmentNumber: number;
  /** The position of the payload, from the start of the segment. */
  readonly offset: number;
  readonly byteLength: number;
  readonly checksum: number;
  readonly kind: EntryKind;
  readonly term: Term;
  readonly stamp: number;
}

const kinds: readonly EntryKind[] = ['noop', 'command', 'configuration'];

export class LogIndexTable {
  #baseIndex: LogIndex;
  #length = 0;
  #segmentNumbers = new Uint32Array(1024);
  #offsets = new Float64Array(1024);
  #byteLengths = new Uint32Array(1024);
  #checksums = new Uint32Array(1024);
  #kinds = new Uint8Array(1024);
  #terms = new Float64Array(1024);
  #stamps = new Float64Array(1024);

  constructor(baseIndex: LogIndex) {
    this.#baseIndex = baseIndex;
  }

  /** Entries up to here are no longer in the log. */
  get baseIndex(): LogIndex {
    return this.#baseIndex;
  }

  get lastIndex(): LogIndex {
    return this.#baseIndex + this.#length;
  }

  push(location: EntryLocation): void {
    if (this.#length === this.#kinds.length) this.#resize(this.#length * 2, 0);
    const at = this.#length;
    this.#segmentNumbers[at] = location.segmentNumber;
    this.#offsets[at] = location.offset;
    this.#byteLengths[at] = location.byteLength;
    this.#checksums[at] = location.checksum;
    this.#kinds[at] = kinds.indexOf(location.kind);
    this.#terms[at] = location.term;
    this.#stamps[at] = location.stamp;
    this.#length += 1;
  }

  at(index: LogIndex): EntryLocation {
    const at = this.#position(index);
    return {
      segmentNumber: this.#segmentNumbers[at]!,
      offset: this.#offsets[at]!,
      byteLength: this.#byteLengths[at]!,
      checksum: this.#checksums[at]!,
      kind: this.kindAt(index),
      term: this.#terms[at]!,
      stamp: this.#stamps[at]!,
    };
  }

  kindAt(index: LogIndex): EntryKind {
    return kinds[this.#kinds[this.#position(index)]!]!;
  }

  termAt(index: LogIndex): Term {
    return this.#terms[this.#position(index)]!;
  }

  truncateAfter(lastIndex: LogIndex): void {
    assert(lastIndex >= this.#baseIndex && lastIndex <= this.lastIndex);
    this.#length = lastIndex - this.#baseIndex;
  }

  compactTo(index: LogIndex): void {
    assert(index >= this.#baseIndex && index <= this.lastIndex);
    const dropped = index - this.#baseIndex;
    this.#length -= dropped;
    this.#baseIndex = index;
    this.#resize(Math.max(1024, this.#length), dropped);
  }

  #position(index: LogIndex): number {
    assert(index > this.#baseIndex && index <= this.lastIndex, `Index ${index} is not in the log`);
    return index - this.#baseIndex - 1;
  }

  #resize(capacity: number, from: number): void {
    this.#segmentNumbers = moved(this.#segmentNumbers, new Uint32Array(capacity), from);
    this.#offsets = moved(this.#offsets, new Float64Array(capacity), from);
    this.#byteLengths = moved(this.#byteLengths, new Uint32Array(capacity), from);
    this.#checksums = moved(this.#checksums, new Uint32Array(capacity), from);
    this.#kinds = moved(this.#kinds, new Uint8Array(capacity), from);
    this.#terms = moved(this.#terms, new Float64Array(capacity), from);
    this.#stamps = moved(this.#stamps, new Float64Array(capacity), from);
  }
}

function moved<Column extends Uint8Array | Uint32Array | Float64Array>(
  source: Column,
  target: Column,
  from: number,
): Column {
  target.set(source.subarray(from, Math.min(source.length, from + target.length)));
  return target;
}
