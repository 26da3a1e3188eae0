import assert from 'node:assert/strict';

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
      else row = firstRowFrom(owners, row, document);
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

/** The first row after `before` whose owner is at least `document`, by exponential search. */
export function firstRowFrom(owners: Uint16Array, before: number, document: number): number {
  const isBefore = (row: number): boolean => row < owners.length && owners[row]! < document;
  let step = 1;
  for (; isBefore(before + step); step *= 2) before += step;
  for (step >>= 1; step > 0; step >>= 1) if (isBefore(before + step)) before += step;
  return before + 1;
}
