// Finds values in the pieces of a document, and charges for what it reads. A value is known by the
// position of its first byte in the canonical text.

import type { Buffer } from 'node:buffer';
import type { Budget } from '../../base/budget.js';
import { isSameName } from '../../base/bytes.js';
import { jsonPrices } from '../../base/prices/types.js';
import type { Prices } from '../../base/versions.js';
import { documentBytesMax } from './errors.js';
import { type Piece, pieceOf } from './pieces/piece.js';
import { Sequence } from './pieces/sequence.js';
import * as c from './text/characters.js';
import { type JsonNumber, numberOf } from './text/numbers.js';
import { Output } from './text/output.js';

/** The work between two pauses of a search. */
const pauseSteps = 20_000;

/** `from` is the position of its name in an object, and otherwise `start`. False ends the walk. */
export type OnChild = (from: number, start: number, end: number) => boolean | undefined;

export class JsonText {
  readonly budget: Budget;
  sequence: Sequence;
  readonly comparisonSteps: number;
  readonly #byteSteps: number;
  readonly #lookupSteps: number;
  /** The texts of pieces with floats, as far as the command has needed them. */
  #decoded: Map<Piece, Buffer> | undefined;
  // The piece that was read last. The byte at a position is `#bytes[position + #offset]`.
  #index = -1;
  #start = 0;
  #end = 0;
  #bytes: Buffer = c.noBytes;
  #offset = 0;
  // How deep a scan is within its container, and how many commas of that it has passed.
  #depth = 0;
  #passed = 0;
  /** What was left of the budget at the last pause. */
  #stepsAtPause: number | undefined;

  /** A search passes no `prices`: with them, its indexes would lose large documents. */
  constructor(sequence: Sequence, budget: Budget, prices?: Prices) {
    this.comparisonSteps = prices?.jsonComparison ?? 0;
    this.#byteSteps = jsonPrices.scannedByte + (prices?.scannedJsonByte ?? 0);
    this.#lookupSteps = prices?.jsonLookup ?? 0;
    this.sequence = sequence;
    this.budget = budget;
  }

  /** `text` is canonical. */
  static of(text: Buffer, budget: Budget, prices?: Prices): JsonText {
    return new JsonText(new Sequence([pieceOf(text, true)]), budget, prices);
  }

  get length(): number {
    return this.sequence.textLength;
  }

  /** True once after each `pauseSteps` of the budget. The caller then yields. */
  isPauseDue(): boolean {
    const { steps } = this.budget.left;
    this.#stepsAtPause ??= steps;
    if (steps >= this.#stepsAtPause - pauseSteps) return false;
    this.#stepsAtPause = steps;
    return true;
  }

  /** The document has changed. */
  use(sequence: Sequence): void {
    this.sequence = sequence;
    this.#index = -1;
    this.#end = 0;
  }

  /** Saves decoding a new piece. */
  remember(piece: Piece, text: Buffer): void {
    this.#decoded ??= new Map();
    this.#decoded.set(piece, text);
  }

  textOf(piece: Piece): Buffer {
    if (!piece.hasFloats) return piece.text();
    const known = this.#decoded?.get(piece);
    if (known !== undefined) return known;
    this.budget.spend(jsonPrices.readFloat * piece.commaCount);
    const text = piece.text();
    this.remember(piece, text);
    return text;
  }

  byteAt(position: number): number {
    this.#seek(position);
    return this.#bytes[position + this.#offset]!;
  }

  kindAt(start: number): c.JsonKind {
    return c.kindOf(this.byteAt(start));
  }

  /** It may be a view, which is valid until the document is saved. */
  slice(start: number, end = this.endOf(start)): Buffer {
    this.budget.spend(jsonPrices.view + jsonPrices.scannedByte * (end - start));
    this.#seek(start);
    if (end <= this.#end) return this.#bytes.subarray(start + this.#offset, end + this.#offset);
    const output = new Output(this.budget);
    this.writeTo(output, start, end);
    return output.written;
  }

  writeTo(output: Output, start: number, end: number): void {
    output.expect(end - start);
    for (let at = start; at < end; at = this.#end) {
      this.budget.spend(jsonPrices.view);
      this.#seek(at);
      const offset = this.#offset;
      output.add(this.#bytes.subarray(at + offset, Math.min(end, this.#end) + offset));
    }
  }

  numberAt(start: number, end?: number): JsonNumber {
    this.budget.spend(jsonPrices.readFloat);
    return numberOf(this.slice(start, end).toString('latin1'));
  }

  /** The UTF-8 bytes of a string. */
  stringAt(start: number, end?: number): Buffer {
    const token = this.slice(start, end);
    this.budget.handle(token.length);
    return c.contentsOf(token);
  }

  /** The position after a value. */
  endOf(start: number): number {
    return start === 0 ? this.length : this.#scan(start, 0, undefined);
  }

  // ---------------------------------------------------------------------------- arrays and objects

  isEmpty(container: number): boolean {
    return c.isClosing(this.byteAt(container + 1));
  }

  /** The number of its elements or members, and the position of its closing bracket or brace. */
  measure(container: number): { readonly count: number; readonly closeAt: number } {
    if (this.isEmpty(container)) return { count: 0, closeAt: container + 1 };
    const closeAt = this.#scan(container + 1, documentBytesMax, undefined);
    return { count: this.#passed + 1, closeAt };
  }

  /** The start of an array's element; -1 if there is none. A negative index counts from the end. */
  elementAt(array: number, index: number): number {
    if (this.#lookupSteps > 0) this.budget.spend(this.#lookupSteps);
    const rank = index < 0 ? index + this.measure(array).count : index;
    if (rank < 0 || this.isEmpty(array)) return -1;
    if (rank === 0) return array + 1;
    const end = this.#scan(array + 1, Math.min(rank - 1, documentBytesMax) | 0, undefined);
    return this.byteAt(end) === c.comma ? end + 1 : -1;
  }

  /** The position of a member's name; -1 if there is none. Its value follows the token. */
  findMember(object: number, token: Buffer): number {
    this.budget.handle(token.length);
    if (this.#lookupSteps > 0) this.budget.spend(this.#lookupSteps);
    const at = this.#scan(object + 1, documentBytesMax, token);
    return this.byteAt(at) === c.quote ? at : -1;
  }

  /** Calls back with the elements or members, from the one at `first` on. */
  walk(container: number, onChild: OnChild, first = container + 1): void {
    if (this.isEmpty(container)) return;
    const isObject = this.byteAt(container) === c.openBrace;
    for (let from = first; from >= 0;) {
      const start = isObject ? this.endOfName(from) : from;
      const end = this.endOf(start);
      if (onChild(from, start, end) === false) return;
      from = this.nextChild(end);
    }
  }

  /** The position of its first element or member; -1 if there is none. */
  firstChild(container: number): number {
    return this.isEmpty(container) ? -1 : container + 1;
  }

  /** The position of the element or member after the one that ends here; -1 if there is none. */
  nextChild(end: number): number {
    return this.byteAt(end) === c.comma ? end + 1 : -1;
  }

  /** The position after the colon. */
  endOfName(from: number): number {
    this.#seek(from);
    const end = c.endOfString(this.#bytes, from + this.#offset) + 1 - this.#offset;
    this.budget.spend(jsonPrices.scannedByte * (end - from));
    return end;
  }

  // ---------------------------------------------------------------------------- inside

  /**
   * Goes on from `from`, within the array or object around it. Returns the position of the comma
   * after `commasMax` others, of the member with this name, or of the closing bracket or brace.
   */
  #scan(from: number, commasMax: number, name: Buffer | undefined): number {
    this.#depth = 0;
    this.#passed = 0;
    const { sequence } = this;
    let index = from >= this.#start && from < this.#end ? this.#index : sequence.indexAt(from);
    let steps: number = jsonPrices.search;
    for (let position = from; ; position = this.#end) {
      // The first piece has no summary, but no scan begins at position 0.
      if (position === sequence.startOf(index)) {
        const first = index;
        index = this.#skip(first, commasMax, name);
        position = sequence.startOf(index);
        steps += jsonPrices.skippedPiece * (index - first);
      }
      if (index !== this.#index) this.#enter(index);
      const end = this.#read(position + this.#offset, commasMax, name) - this.#offset;
      steps += this.#byteSteps * (end - position);
      index++;
      if (end === this.#end) continue;
      this.budget.spend(steps);
      return end;
    }
  }

  /** Returns the index of the first piece in which the scan may end. */
  #skip(first: number, commasMax: number, name: Buffer | undefined): number {
    const { pieces } = this.sequence;
    const hash = name === undefined ? -1 : c.hashOf(name, 0, name.length);
    for (let index = first; ; index++) {
      const piece = pieces[index]!;
      const outermost = this.#depth + piece.depthMin;
      if (outermost < 0) return index;
      if (outermost === 0) {
        if (this.#passed + piece.commaCount > commasMax) return index;
        if (hash >= 0 && piece.mayHaveName(hash)) return index;
        this.#passed += piece.commaCount;
      }
      this.#depth += piece.depthChange;
    }
  }

  /** The scan within the present piece. Returns an offset in its memory. */
  #read(start: number, commasMax: number, name: Buffer | undefined): number {
    const bytes = this.#bytes;
    const end = this.#end + this.#offset;
    let depth = this.#depth;
    let at = start;
    for (; at < end; at++) {
      const byte = bytes[at]!;
      if (byte === c.quote) {
        if (
          depth === 0 &&
          name !== undefined &&
          at + name.length <= end &&
          isSameName(name, bytes, at)
        )
          break;
        at = c.endOfString(bytes, at) - 1;
      } else if (byte === c.comma) {
        if (depth === 0 && this.#passed++ === commasMax) break;
      } else if (c.isOpening(byte)) depth++;
      else if (c.isClosing(byte) && depth-- === 0) break;
    }
    this.#depth = depth;
    return at;
  }

  #seek(position: number): void {
    if (position < this.#start || position >= this.#end)
      this.#enter(this.sequence.indexAt(position));
  }

  #enter(index: number): void {
    const piece = this.sequence.pieces[index]!;
    const { hasFloats } = piece;
    this.#bytes = hasFloats ? this.textOf(piece) : piece.memory;
    this.#index = index;
    this.#end = this.sequence.ends[index]!;
    this.#start = this.#end - piece.textLength;
    this.#offset = (hasFloats ? 0 : piece.start) - this.#start;
  }
}
