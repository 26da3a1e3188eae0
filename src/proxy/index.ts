// Plain clients at any server, and the links to the leaders of groups. See README.md.

export { ClusterProxy } from './cluster-proxy.js';
export {
  type Division,
  divide,
  hasWrites,
  type Part,
  recordOf,
} from './crossing/division.js';
export { Placeholders } from './crossing/element-moves.js';
export { isKeylessCall, keylessNeedsUpgrade, slotsInRanges } from './crossing/keyless-commands.js';
export type { LinkRounds, RoundCall } from './crossing/link-rounds.js';
export {
  answerFor,
  type CrossingRequest,
  mustCopy,
  notKnown,
  notReached,
  packAnswer,
  putOff,
  readRequest,
  readTransaction,
  recordWithUser,
} from './crossing/requests.js';
export {
  type Frame,
  FrameError,
  FrameReader,
  frameHeadBytes,
  frameKind,
  writeFrameHead,
} from './frames.js';
export { GroupCommands, otherIdOf } from './group-commands.js';
export { packKeyCounts, packTtls, packUndivided } from './group-keyspaces.js';
export type { Connect } from './group-link.js';
export { connectInProcess } from './in-process.js';
export { LinkPort } from './link-port.js';
export { isGrowing, slotsOf, versionOf } from './records.js';
