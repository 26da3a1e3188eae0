// What the rest of Holt imports. The package does not export this file, so new names go here.
// Those of index.ts are public as `holt/raft`, and must keep working.

export type { Ailment, BacklogReport, TermReport } from './core/index.js';
export { crc32 } from './crc32.js';
export {
  DirectWrite,
  onTlsError,
  readIntoBuffer,
  verificationError,
} from './effects/nodejs-internals.js';
export { isThreadSaturated } from './effects/nodejs-saturation.js';
export { sleep } from './effects/sleep.js';
export { type Entry, entryRowBytes, readEntryRow, writeEntryRow } from './entry.js';
export { rejoinAdvice } from './errors.js';
export {
  type AcquiredHistory,
  History,
  listHistory,
  segmentsAfter,
  withoutGap,
} from './history/index.js';
export * from './index.js';
export { inspectVoteAndLog } from './inspection.js';
export { type LogDiskUse, openSegmentFile, plainNameOf, segmentPath } from './log/index.js';
export {
  type FollowerProgress,
  type LogSpace,
  membershipsAtStart,
  PacedSender,
  SharedPace,
  uncheckedSlice,
} from './node/index.js';
export { checkStateJoinsLog, membershipAtStart, verifySnapshot } from './snapshot/index.js';
