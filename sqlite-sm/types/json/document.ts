// A JSON document: canonical text in pieces (pieces/piece.ts), which are its elements.
//
// `edit` changes only this object, and `store` changes the collection. So a command that fails
// before `store` has changed nothing, whatever it has edited.
//
// Whether a document is packed depends on memory alone: one that was large once stays so until a
// restart. The pieces, and so all prices, are the same either way.

import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { type Element, makeElement, numberBytes } from '../../base/element.js';
import { jsonPrices } from '../../base/prices/types.js';
import type { CollectionData } from '../../keyspace/containers/collection-data.js';
import type {
  Collection,
  CollectionType,
  Size,
} from '../../keyspace/containers/collection-type.js';
import { documentBytesMax, JsonError, tooLargeText } from './errors.js';
import { JsonText } from './json-text.js';
import { cut, pieceBytesMax, pieceBytesMin } from './pieces/cutting.js';
import { numberPieces } from './pieces/numbering.js';
import {
  detachTogether,
  headBytes,
  type Piece,
  packPiece,
  pieceOf,
  unpackPiece,
} from './pieces/piece.js';
import { LargeDocument, Sequence } from './pieces/sequence.js';
import { Output } from './text/output.js';

/** Each change copies a packed document. */
const packedBytesMax = 32 * 1024;
/** The rows of more pieces are made at once, so that no write-back has to format many floats. */
const deferredPiecesMax = 4;

export const jsonType: CollectionType<JsonDocument> = {
  code: 15,
  name: 'ReJSON-RL',
  encodings: ['raw'],
  open: (data) => new JsonDocument(data),
};

/** Replaces the text from `from` up to `to`. */
export interface Edit {
  readonly from: number;
  readonly to: number;
  readonly text: Uint8Array;
}

export class JsonDocument implements Collection {
  readonly data: CollectionData;
  readonly text: JsonText;
  /** As the collection has it. */
  #stored: Sequence;
  /** `load` has made the sequence, and the memory of a packed document. */
  #isLoading = false;
  #hasUnnumbered = false;

  constructor(data: CollectionData) {
    this.data = data;
    this.#stored = (data.large as LargeDocument | undefined)?.sequence ?? unpack(data);
    this.text = new JsonText(this.#stored, data.owner.budget, data.owner.budget.prices);
  }

  /** 0 if there is no document yet. */
  get count(): number {
    return this.text.sequence.pieces.length;
  }

  get memoryBytes(): number {
    return this.text.sequence.byteLength;
  }

  /** Replaces all of it by canonical text. */
  set(text: Buffer): void {
    const pieces: Piece[] = [];
    this.#addPieces(pieces, text, 0);
    this.#use(pieces);
  }

  /** An edit within the range of another one is left out. The result must be canonical text. */
  edit(unordered: readonly Edit[]): void {
    if (unordered.length === 0) return;
    const { text } = this;
    const { sequence, budget } = text;
    const old = sequence.pieces;
    const edits = unordered.toSorted((a, b) => a.from - b.from || a.to - b.to);
    budget.spend(jsonPrices.edit * edits.length);
    const firstChanged = sequence.indexAt(edits[0]!.from);
    const pieces = old.slice(0, firstChanged);
    let kept = firstChanged;
    let writtenBytes = 0;
    for (let next = 0; next < edits.length;) {
      const first = sequence.indexAt(edits[next]!.from);
      const output = new Output(budget);
      let at = sequence.startOf(first);
      let last = first;
      output.expect(old[first]!.textLength + edits[next]!.text.length);
      for (;;) {
        const edit = edits[next];
        if (edit !== undefined && edit.from < sequence.ends[last]!) {
          next++;
          if (edit.from < at) continue;
          text.writeTo(output, at, edit.from);
          output.add(edit.text);
          if (writtenBytes + output.length > documentBytesMax) throw new JsonError(tooLargeText);
          at = edit.to;
          if (at > sequence.ends[last]!) last = sequence.indexAt(at - 1);
        } else if (isJoined(output.length + sequence.ends[last]! - at, old[last + 1])) last++;
        else break;
      }
      text.writeTo(output, at, sequence.ends[last]!);
      writtenBytes += output.length;
      while (kept < first) pieces.push(old[kept++]!);
      this.#addPieces(pieces, output.written, old[first]!.number);
      kept = last + 1;
    }
    this.#use(pieces.concat(old.slice(kept)));
  }

  /** The first of them gets `number`. */
  #addPieces(pieces: Piece[], text: Buffer, number: number): void {
    const { budget } = this.text;
    budget.spend(jsonPrices.cutByte * text.length);
    for (const [at, each] of cut(text).entries()) {
      budget.spend(jsonPrices.piece);
      budget.copy(0);
      const piece = pieceOf(each, pieces.length === 0);
      if (at === 0) piece.number = number;
      else this.#hasUnnumbered = true;
      if (piece.hasFloats) {
        budget.spend(jsonPrices.storedFloat * piece.commaCount);
        this.text.remember(piece, each);
      }
      pieces.push(piece);
    }
  }

  #use(pieces: Piece[]): void {
    const { budget } = this.text;
    const renumberedBytes = this.#hasUnnumbered ? numberPieces(pieces) : 0;
    this.#hasUnnumbered = false;
    budget.write(renumberedBytes);
    budget.spend(2 * (pieces.length + this.count) + renumberedBytes);
    const sequence = new Sequence(pieces);
    if (sequence.textLength > documentBytesMax) throw new JsonError(tooLargeText);
    this.text.use(sequence);
  }

  /** Keeps the edits, and reports them for live.db. `Keyspace.save` follows. */
  store(): void {
    const { data, text } = this;
    const { sequence } = text;
    if (sequence === this.#stored) return;
    const { added, removed } = difference(this.#stored.pieces, sequence.pieces);
    // All replicas pay for the same work, although only some of them pack or defer.
    if (sequence.byteLength <= packedBytesMax) text.budget.spend(sequence.byteLength / 16);
    for (const piece of added) if (piece.hasFloats) text.textOf(piece);
    const wasLarge = data.large !== undefined;
    if (wasLarge && added.length + removed.length <= deferredPiecesMax) this.#defer(added, removed);
    else {
      for (const number of removed) data.remove(number);
      for (const piece of added) data.put(makeElement(piece.number, text.textOf(piece)));
    }
    if (wasLarge || sequence.byteLength > packedBytesMax) {
      if (wasLarge && added.length < sequence.pieces.length) this.#detachEach(added);
      else detachTogether(sequence.pieces);
      this.#storeLarge(sequence);
    } else this.#pack(sequence.pieces, sequence.byteLength);
    this.#stored = sequence;
    text.use(sequence);
  }

  #detachEach(added: readonly Piece[]): void {
    const before = this.#stored.pieces;
    // Otherwise the pieces that stay would keep the memory of those that go.
    if (before[0]!.isShared) for (const piece of before) piece.detach();
    for (const piece of added) piece.detach();
  }

  #defer(added: readonly Piece[], removed: readonly number[]): void {
    const large = this.data.large as LargeDocument;
    let addedBytes = 0;
    for (const { number, textLength } of added) {
      if (!large.changed.has(number)) addedBytes += textLength;
      large.changed.add(number);
    }
    for (const number of removed) large.changed.add(number);
    this.data.defer(large, addedBytes);
  }

  #storeLarge(sequence: Sequence): void {
    const { undo } = this.data.owner;
    this.data.large ??= new LargeDocument(sequence);
    const large = this.data.large as LargeDocument;
    const before = large.sequence;
    large.sequence = sequence;
    if (large.savedCommand === undo.commandNumber) return;
    large.savedCommand = undo.commandNumber;
    const restore = (): void => {
      large.sequence = before;
    };
    undo.pushUndo(restore);
  }

  #pack(pieces: readonly Piece[], capacity: number): void {
    const { data } = this;
    const bytes = Buffer.allocUnsafe(numberBytes + capacity);
    let end = numberBytes;
    for (const piece of pieces) end = packPiece(bytes, end, piece);
    data.bytes = bytes;
    data.start = numberBytes;
    data.end = end;
  }

  // ---------------------------------------------------------------------------- as a Collection

  /** Floats have to be formatted. */
  get walkWeight(): number {
    return this.text.sequence.pieces.some((piece) => piece.hasFloats) ? 4 : 1;
  }

  walk(from: number, onElement: (element: Element) => boolean): void {
    const { sequence, budget } = this.text;
    for (let at = sequence.indexFrom(from); at < sequence.pieces.length; at++) {
      const piece = sequence.pieces[at]!;
      budget.spend(
        piece.hasFloats ? jsonPrices.storedFloat * piece.commaCount : jsonPrices.storedFloat,
      );
      if (!onElement(makeElement(piece.number, piece.text()))) return;
    }
  }

  measure(): Size {
    const { pieces, textLength, byteLength } = this.text.sequence;
    return {
      count: pieces.length,
      byteLength: textLength,
      mayBePacked: byteLength <= packedBytesMax,
    };
  }

  loadAll(elements: readonly Element[]): void {
    const pieces = elements.map(({ number, name }, at) => {
      const piece = pieceOf(name as Buffer, at === 0);
      piece.number = number;
      return piece;
    });
    const sequence = new Sequence(pieces);
    this.#stored = sequence;
    if (sequence.byteLength <= packedBytesMax) this.#pack(pieces, sequence.byteLength);
    else {
      detachTogether(pieces);
      this.#storeLarge(sequence);
    }
    this.text.use(sequence);
  }

  load({ number, name }: Element): void {
    const { data } = this;
    const wasLoading = this.#isLoading;
    this.#isLoading = true;
    if (!wasLoading) this.#stored = new Sequence([...this.#stored.pieces]);
    const sequence = this.#stored;
    const { pieces } = sequence;
    assert(pieces.length === 0 || number > pieces.at(-1)!.number, 'A piece follows the others');
    const piece = pieceOf(Buffer.from(name), pieces.length === 0);
    piece.number = number;
    sequence.push(piece);
    this.text.use(sequence);
    if (data.large !== undefined || (sequence.byteLength > packedBytesMax && !data.staysPacked)) {
      for (const each of data.large === undefined ? pieces : [piece]) each.detach();
      this.#storeLarge(sequence);
    } else if (wasLoading && data.end + headBytes + piece.byteLength <= data.bytes.length) {
      data.end = packPiece(data.bytes, data.end, piece);
    } else this.#pack(pieces, (wasLoading ? 2 : 1) * sequence.byteLength);
  }
}

function unpack({ bytes, start, end }: CollectionData): Sequence {
  const pieces: Piece[] = [];
  for (let at = start; at < end;) {
    const piece = unpackPiece(bytes, at);
    pieces.push(piece);
    at = piece.start + piece.byteLength;
  }
  return new Sequence(pieces);
}

function isJoined(byteLength: number, next: Piece | undefined): boolean {
  if (next === undefined || byteLength >= pieceBytesMin || next.hasFloats) return false;
  return byteLength + next.textLength <= pieceBytesMax;
}

/** The pieces that are new, and the numbers that no piece has any more. */
function difference(before: readonly Piece[], after: readonly Piece[]) {
  const added: Piece[] = [];
  const removed: number[] = [];
  let at = 0;
  for (const piece of after) {
    if (piece === before[at]) {
      at++;
      continue;
    }
    while (at < before.length && before[at]!.number < piece.number)
      removed.push(before[at++]!.number);
    if (piece !== before[at]) added.push(piece);
    if (piece.number === before[at]?.number) at++;
  }
  while (at < before.length) removed.push(before[at++]!.number);
  return { added, removed };
}
