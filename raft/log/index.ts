// The data that a replica must not lose: its log, and its term and vote. Other folders import this
// file only.

export { EntryCache } from './entry-cache.js';
export {
  alignFrame,
  frameAlignment,
  frameBytes,
  frameHeaderBytes,
  writeEntryRows,
} from './frame.js';
export { inspectLog, type LogContents } from './inspect.js';
export type { LogDiskUse } from './journal.js';
export { Journal } from './journal.js';
export { LogView } from './log-view.js';
export type { JournalOptions } from './opening.js';
export { openSegmentFile, packedSuffix, packSegment } from './packed-segment.js';
export { LogReader } from './reader.js';
export { findSeal, isSameFile, Seal } from './seal.js';
export { segmentPath } from './segment.js';
export {
  packedNameOf,
  plainNameOf,
  readFirstStamp,
  readSegmentFile,
  type SegmentFile,
} from './segment-file.js';
export {
  breakSeal,
  inspectVoteFile,
  lastWrite,
  VoteFile,
  type VoteFileContents,
} from './vote-file.js';
export { LogWriter } from './writer.js';
