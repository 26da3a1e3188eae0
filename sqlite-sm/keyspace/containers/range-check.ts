// Verifies elements at a start against a checksum that live.db has for their range.
//
// The row of such a range comes twice, before and behind its elements (summarized-rows.ts).

import { checksumOfElement } from '../../base/cold-range.js';
import { unpackRange } from '../../storage/disk/cold-range-rows.js';
import { damaged } from '../../storage/disk/page-file.js';
import { coldRangeKind } from '../../storage/disk/row-codec.js';
import type { LoadedElement } from '../../storage/disk/row-unpacker.js';

export class RangeCheck {
  /** Undefined outside a range. */
  #sum: number | undefined;

  /** Returns true for the row of a range that has only a checksum, which is not to be loaded. */
  takes(row: LoadedElement): boolean {
    if (row.kind !== coldRangeKind) {
      if (this.#sum !== undefined) this.#sum = (this.#sum + checksumOfElement(row)) >>> 0;
      return false;
    }
    const { collection, checksum, summary } = unpackRange(row);
    if (summary.length > 0) return false;
    if (this.#sum !== undefined && this.#sum !== checksum) {
      throw damaged(`the elements of collection ${collection} do not match their checksum`);
    }
    this.#sum = this.#sum === undefined ? 0 : undefined;
    return true;
  }
}
