import type { Work } from '../../../base/work.js';
import type { Value } from '../../expressions/values.js';
import type { Row } from '../rows.js';

/** The state of one reducer for one group. The order of rows changes at most its rounding. */
export interface Accumulator {
  /** `value` and `by` are null if the row lacks them, or if the reducer has no such argument. */
  add(value: Value, order: Row['order'], by: Value): void;
  /** Its state, in pieces that are no larger than a row. */
  pieces(): Iterable<readonly Value[]>;
  /** Adds a piece of another accumulator of the same reducer. */
  merge(piece: readonly Value[]): void;
  /** Does the long part of `result`, if there is one. Nothing is added afterwards. */
  prepare?(): Work;
  result(): Value;
}
