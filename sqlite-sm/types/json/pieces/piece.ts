// A piece of a document's canonical text: some kilobytes of whole tokens, and one row in live.db.
//
// Each piece but the first has a summary, by which a search skips it without reading it: how deep
// it goes, and the commas and names of its outermost level. A piece of nothing but floats keeps
// them in 8 bytes each. Both follow from the text alone, so they are the same on every replica.
//
//   in memory    │ text or floats │ Bloom filter of the outermost names │
//   packed       │ head │ the same │ head │ …                          in the value of the key

import { Buffer } from 'node:buffer';
import { numberBytes } from '../../../base/element.js';
import * as c from '../text/characters.js';
import { textOfFloat } from '../text/numbers.js';

const floatsMin = 16;
export const headBytes = 24;
export const floatBytes = 8;
const wordBytes = 4;
/** The first edit copies a shared buffer, and is not charged for that. */
const sharedBytesMax = 256 * 1024;

export class Piece {
  /** Of its row. NaN until it has one. */
  number = Number.NaN;
  memory: Buffer;
  start: number;
  /** The filter begins here. */
  end: number;
  textLength: number;
  /** The lowest depth within it, and the depth at its end, each from that at its start. */
  depthMin = 0;
  depthChange = 0;
  /** At the lowest depth. */
  commaCount = 0;
  filterWords = 0;

  constructor(memory: Buffer, start: number, end: number, textLength: number) {
    this.memory = memory;
    this.start = start;
    this.end = end;
    this.textLength = textLength;
  }

  get hasFloats(): boolean {
    return this.end - this.start < this.textLength;
  }

  /** In memory. */
  get byteLength(): number {
    return this.end - this.start + wordBytes * this.filterWords;
  }

  /** A view, unless it has floats. */
  text(): Buffer {
    const { memory, start, end } = this;
    if (!this.hasFloats) return memory.subarray(start, end);
    let text = '';
    for (let at = start; at < end; at += floatBytes)
      text += `${textOfFloat(memory.readDoubleLE(at))},`;
    return Buffer.from(text, 'latin1');
  }

  /** False: no name at its lowest depth has this hash. */
  mayHaveName(hash: number): boolean {
    if (this.filterWords === 0) return false;
    const { memory } = this;
    const at = this.#wordOf(hash);
    for (let byte = 0; byte < wordBytes; byte++)
      if ((memory[at + byte]! & bitOf(hash, byte)) === 0) return false;
    return true;
  }

  addName(hash: number): void {
    const at = this.#wordOf(hash);
    for (let byte = 0; byte < wordBytes; byte++) this.memory[at + byte]! |= bitOf(hash, byte);
  }

  #wordOf(hash: number): number {
    return this.end + wordBytes * (((hash >>> 20) * this.filterWords) >>> 10);
  }

  /** A copy that shares the memory, and has no number. */
  copy(): Piece {
    const { depthMin, depthChange, commaCount, filterWords } = this;
    const copy = new Piece(this.memory, this.start, this.end, this.textLength);
    return Object.assign(copy, { depthMin, depthChange, commaCount, filterWords });
  }

  /** Copies it to a buffer of its own, so that it does not refer to shared or reused memory. */
  detach(): void {
    this.moveTo(Buffer.allocUnsafeSlow(this.byteLength), 0);
  }

  /** Whether its buffer has more than this piece. */
  get isShared(): boolean {
    return this.memory.length > this.byteLength;
  }

  moveTo(memory: Buffer, start: number): void {
    this.memory.copy(memory, start, this.start, this.start + this.byteLength);
    this.end += start - this.start;
    this.start = start;
    this.memory = memory;
  }
}

/**
 * Detaches all pieces of a document. Many are never edited, and one buffer for all pieces takes
 * much less time and less of V8's heap.
 */
export function detachTogether(pieces: readonly Piece[]): void {
  const byteLength = pieces.reduce((sum, piece) => sum + piece.byteLength, 0);
  const memory = byteLength <= sharedBytesMax ? Buffer.allocUnsafeSlow(byteLength) : undefined;
  let start = 0;
  for (const piece of pieces) {
    if (memory === undefined) piece.detach();
    else piece.moveTo(memory, start);
    start += piece.byteLength;
  }
}

/** A name has one bit in each byte of its word. */
function bitOf(hash: number, byte: number): number {
  return 1 << ((hash >>> (3 * byte)) & 7);
}

/** The piece may refer to the memory of `text`. */
export function pieceOf(text: Buffer, isFirst: boolean): Piece {
  if (isFirst) return new Piece(text, 0, text.length, text.length);
  return floatsOf(text) ?? summarized(text);
}

export function isFloat(text: Buffer, start: number, end: number): boolean {
  if (text[start] === c.quote || text[start]! > c.nine) return false;
  for (let at = start; at < end; at++) if (text[at] === c.point || text[at] === 0x65) return true;
  return false;
}

/**
 * Undefined unless it is floats with a comma after each, which take less memory than their text.
 */
function floatsOf(text: Buffer): Piece | undefined {
  let count = 0;
  for (let at = 0; at < text.length; count++) {
    const end = c.endOfToken(text, at, text.length);
    if (!isFloat(text, at, end) || text[end] !== c.comma) return undefined;
    at = end + 1;
  }
  if (count < floatsMin || floatBytes * count >= text.length) return undefined;
  const memory = Buffer.allocUnsafe(floatBytes * count);
  const floats = text.toString('latin1').split(',');
  for (let at = 0; at < count; at++) memory.writeDoubleLE(Number(floats[at]), floatBytes * at);
  const piece = new Piece(memory, 0, memory.length, text.length);
  piece.commaCount = count;
  return piece;
}

function summarized(text: Buffer): Piece {
  const { length } = text;
  const hashes: number[] = [];
  let [depth, depthMin, commaCount] = [0, 0, 0];
  for (let at = 0; at < length;) {
    const byte = text[at]!;
    if (byte === c.quote) {
      const start = at;
      at = c.endOfToken(text, at, length);
      if (depth === depthMin && text[at - 1] === c.colon) hashes.push(c.hashOf(text, start, at));
      continue;
    }
    at++;
    if (byte === c.comma && depth === depthMin) commaCount++;
    else if (c.isOpening(byte)) depth++;
    else if (c.isClosing(byte) && --depth < depthMin) {
      depthMin = depth;
      commaCount = hashes.length = 0;
    }
  }
  const filterWords = hashes.length;
  const memory = filterWords === 0 ? text : Buffer.concat([text], length + wordBytes * filterWords);
  const piece = new Piece(memory, 0, length, length);
  Object.assign(piece, { depthMin, depthChange: depth, commaCount, filterWords });
  for (const hash of hashes) piece.addName(hash);
  return piece;
}

/** Returns the position after it. */
export function packPiece(target: Buffer, at: number, piece: Piece): number {
  target.writeDoubleLE(piece.number, at);
  target.writeUInt32LE(piece.end - piece.start, at + numberBytes);
  target.writeUInt32LE(piece.textLength, at + 12);
  target.writeInt16LE(piece.depthMin, at + 16);
  target.writeInt16LE(piece.depthChange, at + 18);
  target.writeUInt16LE(piece.commaCount, at + 20);
  target.writeUInt16LE(piece.filterWords, at + 22);
  const { memory, start, byteLength } = piece;
  return at + headBytes + memory.copy(target, at + headBytes, start, start + byteLength);
}

/** The piece refers to the memory. */
export function unpackPiece(memory: Buffer, at: number): Piece {
  const start = at + headBytes;
  const end = start + memory.readUInt32LE(at + numberBytes);
  const piece = new Piece(memory, start, end, memory.readUInt32LE(at + 12));
  piece.number = memory.readDoubleLE(at);
  piece.depthMin = memory.readInt16LE(at + 16);
  piece.depthChange = memory.readInt16LE(at + 18);
  piece.commaCount = memory.readUInt16LE(at + 20);
  piece.filterWords = memory.readUInt16LE(at + 22);
  return piece;
}
