// The pieces of a document, with their positions in its text. A change makes a new sequence, so a
// copy or an undo only has to keep the old one.

import { type DeferredElements, type Element, makeElement } from '../../../base/element.js';
import { lowerBound } from '../../../base/lower-bound.js';
import { fitsOneLoad, type Large } from '../../../memory/large-values.js';
import { headBytes, type Piece } from './piece.js';

export class Sequence {
  readonly pieces: Piece[];
  /** Of each piece, the position after it. */
  readonly ends: number[];
  textLength = 0;
  /** What it takes when it is packed. */
  byteLength = 0;

  constructor(pieces: Piece[]) {
    this.pieces = pieces;
    this.ends = pieces.map((piece) => this.#count(piece));
  }

  /** Only while nothing else has this sequence. */
  push(piece: Piece): void {
    this.pieces.push(piece);
    this.ends.push(this.#count(piece));
  }

  /** Returns the position after it. */
  #count(piece: Piece): number {
    this.byteLength += headBytes + piece.byteLength;
    this.textLength += piece.textLength;
    return this.textLength;
  }

  startOf(index: number): number {
    return index === 0 ? 0 : this.ends[index - 1]!;
  }

  /** The index of the piece that has this byte of the text. */
  indexAt(position: number): number {
    const { ends } = this;
    let low = 0;
    for (let high = ends.length - 1; low < high;) {
      const middle = (low + high) >>> 1;
      if (ends[middle]! <= position) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** The index of the first piece with at least this number. */
  indexFrom(number: number): number {
    const { pieces } = this;
    return lowerBound(pieces.length, (at) => pieces[at]!.number < number);
  }
}

/** The objects of a piece on V8's heap. */
const pieceObjectBytes = 300;

/** A document that is not packed into the value of its key. */
export class LargeDocument implements Large, DeferredElements {
  sequence: Sequence;
  /** The numbers of the rows that live.db lacks. */
  changed = new Set<number>();
  /** The last command for which the undo log has the sequence before it. */
  savedCommand = -1;

  constructor(sequence: Sequence) {
    this.sequence = sequence;
  }

  get usedBytes(): number {
    return this.sequence.byteLength + pieceObjectBytes * this.sequence.pieces.length;
  }

  get leavableBytes(): number {
    const { usedBytes } = this;
    return fitsOneLoad(this.sequence.textLength, this.sequence.pieces.length) ? usedBytes : 0;
  }

  copy(): LargeDocument {
    return new LargeDocument(this.sequence);
  }

  reportChanged(put: (element: Element) => void, remove: (number: number) => void): () => void {
    const { changed, sequence } = this;
    for (const number of changed) {
      const piece = sequence.pieces[sequence.indexFrom(number)];
      if (piece?.number === number) put(makeElement(number, piece.text()));
      else remove(number);
    }
    this.changed = new Set();
    return () => {
      for (const number of this.changed) changed.add(number);
      this.changed = changed;
    };
  }
}
