// Splits commands and transactions among groups, and merges the replies. Base ports and the
// coordinator of two-phase commit share this code.

export {
  type Call,
  type CrossGroupTransaction,
  type Division,
  divide,
  hasWrites,
  type Part,
  recordOf,
} from './division.js';
export { Placeholders } from './element-moves.js';
export { withFewerKeys } from './fewer-keys.js';
export { isKeylessCall, keylessNeedsUpgrade, slotsInRanges } from './keyless-commands.js';
export type { LockAdministration, LockList } from './lock-administration.js';
export {
  answerFor,
  type CoordinatorRequest,
  deferred,
  mustCopy,
  notKnown,
  notReached,
  packAnswer,
  packRequest,
  readAnswer,
  readRequest,
  readTransaction,
  recordWithUser,
} from './requests.js';
export { type Spread, scanStepOf, spreadOf } from './spread.js';
