import assert from 'node:assert/strict';
import { seek } from '../base/positions.js';

/** Walks through the rows of some ascending documents. */
export class RowSelection {
  readonly #owners: Uint16Array;
  readonly #documents: ArrayLike<number>;
  #row = 0;
  #inDocuments = 0;

  constructor(owners: Uint16Array, documents: ArrayLike<number>) {
    this.#owners = owners;
    this.#documents = documents;
  }

  /** Puts the next rows into `selected`, and returns their number. */
  fill(selected: Uint32Array): number {
    const owners = this.#owners;
    const documents = this.#documents;
    let row = this.#row;
    let at = this.#inDocuments;
    let count = 0;
    while (count < selected.length && row < owners.length && at < documents.length) {
      const document = documents[at]!;
      const owner = owners[row]!;
      if (owner === document) selected[count++] = row++;
      else if (owner > document) at++;
      else row = seek(owners, row + 1, owners.length, document);
    }
    // Only the ends of each block are compared, to keep the check out of the loop.
    if (at > this.#inDocuments) {
      const last = documents[Math.min(at, documents.length - 1)]!;
      assert(documents[this.#inDocuments]! <= last, 'The documents do not ascend');
    }
    this.#row = row;
    this.#inDocuments = at;
    return count;
  }
}
