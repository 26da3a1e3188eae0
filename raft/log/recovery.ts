// Reads a log back after a stop, a crash or a power cut.
//
// Frames are numbered without gaps, chained by their crcs, and at most one was being written at any
// time. So let w be the last sound frame of the unbroken sequence:
//
//     … w-1  w  ✗          nothing sound after it: the write of w+1 was not completed and never
//                          acknowledged, so w+1 is dropped (with a warning)
//     … w-1  w  ✗  w+2     w+2 was written only after w+1 was durable, so w+1 has been damaged
//                          since: refuse
//     … w-1  w  ✗ │ segment that expects w+2      the same
//     … w-1  w  ✗ │ segment that expects w+1      the rest of the segment was never used
//
// A start writes the last frame again (`Journal.#repeatLastFrame`), because what the page cache
// shows of it may not be on the disk. After a later power cut, any copy but the last may be
// missing:
//
//     … w-1  w  w  w+1     copies in one segment are the same bytes: the chain goes on from each
//     … w-1  ✗  w  w+1     the first copy was never on the disk, and is not needed
//     … w-1  w  │ segment that expects w          the copy is there, or was never acknowledged
//
// Nothing is truncated on a guess. Segments that a later one replaces are removed before anything
// is read. Damage confined to the very last frame cannot be told from a torn write; for that reason
// an idle log ends in an empty frame.
//
// Of old segments, a start may read only the frame headers (`skim.ts`).

import type { LogIndex } from '../core/index.js';
import type { EntryRow } from '../entry.js';
import { RaftError, rejoinAdvice } from '../errors.js';
import {
  arePayloadsSound,
  beginsFrame,
  type DecodedFrame,
  decodeFrameHeader,
  frameAlignment,
} from './frame.js';
import type { ScannedFrame, ScannedSegment } from './scanned.js';
import { segmentHeaderBytes } from './segment.js';
import { skimSync } from './skim.js';

export interface ScanResult {
  /** The last sound frame, or its last copy; undefined when there is none yet. */
  readonly last: ScannedFrame | undefined;
  /** Where the next frame of the last segment goes. */
  readonly nextOffset: number;
  readonly nextFrameNumber: number;
  readonly previousCrc: number;
  /** The write of frame w+1 was not completed, and the frame is dropped. */
  readonly isTornFrameDropped: boolean;
}

export function closeAll(segments: readonly ScannedSegment[]): void {
  for (const { file } of segments) file.closeSync();
}

/**
 * Calls `onFrame` for every sound frame in order, including copies. In the first `skimCount`
 * segments payloads may be left unchecked. Throws `RaftError` DAMAGED.
 */
export function scanSegments(
  segments: readonly ScannedSegment[],
  onFrame: (found: ScannedFrame) => void,
  skimCount = 0,
): ScanResult {
  // All segments are read into the same memory: fresh pages take longer than the reading.
  const longest = segments.reduce((most, { byteLength }) => Math.max(most, byteLength), 0);
  const memory = Buffer.allocUnsafeSlow(longest);
  const steps = scanSteps(segments, onFrame);
  let step = steps.next();
  for (let at = 0; !step.done; at += 1) {
    const { file, byteLength } = step.value;
    const frames = at < skimCount ? skimSync(step.value, segments[at + 1]!) : undefined;
    step = steps.next(
      frames ?? memory.subarray(0, file.readSync(memory.subarray(0, byteLength), 0)),
    );
  }
  return step.value;
}

/** The bytes of a segment, or its frames if it was skimmed. */
export type SegmentContents = Buffer | readonly ScannedFrame[];

/** `scanSegments` without the reading: yields each segment, and is given its contents. */
export function* scanSteps(
  segments: readonly ScannedSegment[],
  onFrame: (found: ScannedFrame) => void,
): Generator<ScannedSegment, ScanResult, SegmentContents> {
  const first = segments[0]!;
  let expected = first.firstFrameNumber;
  let previousCrc = first.previousCrc;
  let last: ScannedFrame | undefined;
  let nextOffset = segmentHeaderBytes;
  let isTornFrameDropped = false;
  const take = (found: ScannedFrame): ScannedFrame => {
    onFrame(found);
    expected = found.frame.frameNumber + 1;
    previousCrc = found.frame.crc;
    nextOffset = found.offset + found.frame.byteLength;
    return found;
  };

  for (const [at, segment] of segments.entries()) {
    if (last !== undefined && repeats(segment, last.frame)) {
      expected = last.frame.frameNumber;
      previousCrc = last.frame.previousCrc;
    }
    checkSegmentFollows(segments[at - 1], segment, expected, previousCrc);
    const bytes = yield segment;
    nextOffset = segmentHeaderBytes;
    if (!Buffer.isBuffer(bytes)) {
      for (const found of bytes) last = take(found);
      continue;
    }
    for (let offset = segmentHeaderBytes; offset < bytes.length;) {
      const block = bytes.subarray(offset);
      const frame = decodeFrameHeader(block, segment.segmentId);
      if (frame !== undefined && frame.frameNumber > expected) {
        throw unreadable(segment, nextOffset, expected, frame.frameNumber);
      }
      if (
        frame === undefined ||
        !isNextOrCopy(frame, expected, previousCrc) ||
        !arePayloadsSound(block, frame)
      ) {
        offset += frameAlignment;
        continue;
      }
      last = take({ segment, offset, frame });
      offset = nextOffset;
    }
    // A recycled segment may contain frames from its former use, which are ignored.
    const rest = bytes.subarray(nextOffset);
    isTornFrameDropped = beginsFrame(rest, segment.segmentId);
  }
  return { last, nextOffset, nextFrameNumber: expected, previousCrc, isTornFrameDropped };
}

/**
 * A copy in the same segment has the same crc. A frame with the same number and another crc is from
 * an earlier use of the file.
 */
function isNextOrCopy(frame: DecodedFrame, expected: number, previousCrc: number): boolean {
  const { frameNumber, crc } = frame;
  if (frameNumber === expected) return frame.previousCrc === previousCrc;
  return frameNumber === expected - 1 && crc === previousCrc;
}

/**
 * A start began this segment for another copy of that frame, because the segment before had no room
 * for it.
 */
function repeats(segment: ScannedSegment, { frameNumber, previousCrc }: DecodedFrame): boolean {
  return segment.firstFrameNumber === frameNumber && segment.previousCrc === previousCrc;
}

function checkSegmentFollows(
  previous: ScannedSegment | undefined,
  segment: ScannedSegment,
  expected: number,
  previousCrc: number,
): void {
  if (previous === undefined) return;
  if (segment.segmentNumber !== previous.segmentNumber + 1) {
    throw damaged(`segment ${previous.segmentNumber + 1} of the log is missing`);
  }
  if (segment.firstFrameNumber !== expected || segment.previousCrc !== previousCrc) {
    throw damaged(
      `frame ${expected} in "${previous.path}" was durable and is unreadable now ` +
        `("${segment.path}" continues with frame ${segment.firstFrameNumber})`,
    );
  }
}

function unreadable(
  { path }: ScannedSegment,
  offset: number,
  expected: number,
  found: number,
): RaftError {
  return damaged(
    `frame ${expected} at byte ${offset} of "${path}" was durable and is unreadable now ` +
      `(frame ${found} follows it)`,
  );
}

/** Throws `RaftError` when there is a gap between the last entry and one in the frame. */
export function checkFollows(index: LogIndex, lastIndex: LogIndex, frameNumber: number): void {
  if (index <= lastIndex + 1) return;
  throw damaged(`frame ${frameNumber} leaves a gap before entry ${index}`);
}

export function damaged(what: string): RaftError {
  return new RaftError('DAMAGED', `Cannot trust the log: ${what}. ${rejoinAdvice}`);
}

/** The rows of a frame, with the position of each payload in the segment. */
export function* locateEntries(
  found: ScannedFrame,
): Generator<{ readonly row: EntryRow; readonly offset: number }> {
  let offset = found.offset + found.frame.payloadOffset;
  for (const row of found.frame.rows) {
    yield { row, offset };
    offset += row.byteLength;
  }
}
