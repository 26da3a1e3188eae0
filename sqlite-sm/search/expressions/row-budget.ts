import { SearchError } from '../base/errors.js';
import { type Cell, sizeOf } from './values.js';

const rowBytesMax = 1024 * 1024;

/**
 * Bounds the time for one row, which cannot be paused. Every operation is linear in the size of its
 * operands, so it is enough to count the strings and lists that are read or made.
 */
export class RowBudget {
  #bytes = 0;

  /** For the next row. */
  reset(): void {
    this.#bytes = 0;
  }

  spend(bytes: number): void {
    this.#bytes += bytes;
    if (this.#bytes > rowBytesMax) {
      throw new SearchError(
        `A step may process at most ${rowBytesMax} bytes of strings and lists for one row`,
      );
    }
  }

  /** Returns the value. */
  spendOn<Given extends Cell>(value: Given): Given {
    if (typeof value !== 'number') this.spend(sizeOf(value));
    return value;
  }
}
