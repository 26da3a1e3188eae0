// Rows that a large write-back had to take early, because their keys were about to change.
//
// The write-back passes through the file once, in the order of the entries. A short row that is
// written out of this order costs a page of its own, and the same page is written again when its
// neighbours have their turn. So such rows wait here for their neighbours.

import type { Buffer } from 'node:buffer';
import { pieceOf } from '../memory/entry-set.js';
import type { Keys } from '../memory/keys.js';
import { RowPacker } from './disk/row-packer.js';

/** A longer row shares its page with few others, so waiting saves little. */
const rowBytesMax = 1024;
const chunkBytes = 16 * 1024;
/** Beyond this, rows are written at once. */
const heldBytesMax = 64 * 1024 * 1024;

export class HeldRows {
  /** For each database, by the piece of `EntrySet` that has their entries. */
  readonly #chunks = new Map<Keys, Map<number, RowPacker[]>>();
  #byteLength = 0;

  /** Returns where to pack the row of this entry, or undefined if the row should not wait. */
  roomFor(keys: Keys, entry: number, rowBytes: number): RowPacker | undefined {
    if (rowBytes > rowBytesMax) return undefined;
    const pieces = this.#chunks.get(keys) ?? new Map<number, RowPacker[]>();
    const chunks = pieces.get(pieceOf(entry)) ?? [];
    const last = chunks.at(-1);
    if (last?.hasRoom(rowBytes)) return last;
    if (this.#byteLength >= heldBytesMax) return undefined;
    const chunk = new RowPacker(chunkBytes);
    this.#byteLength += chunkBytes;
    chunks.push(chunk);
    this.#chunks.set(keys, pieces.set(pieceOf(entry), chunks));
    return chunk;
  }

  /** Removes and returns the rows in the same piece as this entry. */
  takeNear(keys: Keys, entry: number): Buffer[] {
    const pieces = this.#chunks.get(keys);
    const chunks = pieces?.get(pieceOf(entry)) ?? [];
    pieces?.delete(pieceOf(entry));
    if (pieces?.size === 0) this.#chunks.delete(keys);
    this.#byteLength -= chunks.length * chunkBytes;
    return chunks.map((chunk) => chunk.take());
  }

  get isEmpty(): boolean {
    return this.#byteLength === 0;
  }
}
