// The limits of FT.AGGREGATE. Those of expressions are in `../expressions/`.

import { SearchError } from '../base/errors.js';

const mebibyte = 1024 * 1024;

export const stepsMax = 100;
/** In LOAD, GROUPBY and SORTBY, and reducers. Each costs time for every row. */
export const propertiesMax = 500;
/** Of all expressions and names. */
export const pipelineBytesMax = 32 * 1024;
export const sampleSizeMax = 1000;

/** Of a hash, for `LOAD *`. */
export const loadedFieldsMax = 10_000;

export const groupsMax = 500_000;
/**
 * For sorted rows, groups and the states of reducers: in each Raft group, and at the coordinator.
 */
export const heldBytesMax = 128 * mebibyte;
/** Of the part of a Raft group, and of the result. These two also limit the hits of FT.SEARCH. */
export const packedBytesMax = 64 * mebibyte;
export const packedRowBytesMax = 16 * mebibyte;

/** Of one page of a cursor. */
export const pageRowsMax = 20_000;

/** Counts what one aggregation holds on V8's heap. */
export class HeldMemory {
  #bytes = 0;
  readonly #onChange: ((bytes: number) => void) | undefined;

  constructor(onChange?: (bytes: number) => void) {
    this.#onChange = onChange;
  }

  /** A negative number releases bytes. */
  add(bytes: number): void {
    this.#bytes += bytes;
    this.#onChange?.(bytes);
    if (this.#bytes > heldBytesMax) {
      throw new SearchError(
        `An aggregation may hold at most ${heldBytesMax} bytes for sorting and grouping`,
      );
    }
  }
}
