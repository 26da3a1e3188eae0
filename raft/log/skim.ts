// Reads only the frame headers of an old segment, so that a start need not read the whole log.
// If the segment has an index (`segment-index.ts`), that is read instead.
//
// The headers have everything but the payloads, and their own chain of checksums. Payloads are
// checked whenever they are read (`Journal.read`), and all of them soon after the start
// (`raft/node/log-check.ts`).
//
// Skimming never decides that a frame is torn or damaged. It succeeds only for a regular segment:
// an unbroken chain without copies, from the segment's header to exactly the frame that the next
// segment's header proves durable. Everything else is left to the full scan in `recovery.ts`.

import { entryCountMax, entryRowBytes } from '../entry.js';
import { attempt } from '../errors.js';
import {
  arePayloadsSound,
  beginsFrame,
  decodeFrameHeader,
  frameAlignment,
  frameHeaderBytes,
  readEntryCount,
} from './frame.js';
import type { ScannedFrame, ScannedSegment } from './scanned.js';
import { segmentHeaderBytes } from './segment.js';
import { type Read, readSegmentIndex } from './segment-index.js';

/** The frames of a regular segment; undefined for any other. */
export type Skimmed = readonly ScannedFrame[] | undefined;

/**
 * Shorter frames are read together, which is faster than skipping from header to header. The reads
 * grow with the run of such frames, because a single one may be followed by long ones.
 */
const skippedFrameBytesMin = 32 * 1024;
const windowBytesMax = 1024 * 1024;

/**
 * How many of the oldest segments may be skimmed. The others are checked in full: at least
 * `tailBytes`, and back to the segment that has the last frame known to be durable. That frame may
 * have copies in several segments, of which only one needs to be intact. After a segment with an
 * index only the last one is checked, because the index was written when all frames were durable.
 */
export function countSkimmable(segments: readonly ScannedSegment[], tailBytes: number): number {
  const [previous, last] = [segments.at(-2), segments.at(-1)!];
  let indexed: Skimmed;
  // The scan reports an error of the file.
  attempt(() => {
    indexed = previous && runSync(previous, readSegmentIndex(previous, last));
  });
  if (indexed !== undefined) return segments.length - 1;
  const { firstFrameNumber } = last;
  let byteLength = 0;
  for (let at = segments.length - 1; at > 0; at -= 1) {
    const segment = segments[at]!;
    byteLength += segment.byteLength;
    if (byteLength >= tailBytes && segment.firstFrameNumber < firstFrameNumber) return at;
  }
  return 0;
}

/** Throws the errors of the file, and `RaftError` for frames of an unknown version. */
export function skimSync(segment: ScannedSegment, next: ScannedSegment): Skimmed {
  return runSync(segment, skimSteps(segment, next));
}

function runSync(segment: ScannedSegment, steps: Generator<Read, Skimmed, void>): Skimmed {
  for (let step = steps.next(); ; step = steps.next()) {
    if (step.done) return step.value;
    const { target, position } = step.value;
    if (segment.file.readSync(target, position) < target.length) return undefined;
  }
}

/** As `skimSync`. When `done` is called, no read is under way. */
export function skim(
  segment: ScannedSegment,
  next: ScannedSegment,
  done: (error: Error | undefined, frames: Skimmed) => void,
): void {
  const steps = skimSteps(segment, next);
  const goOn = (readError: Error | undefined): void => {
    let step: IteratorResult<Read, Skimmed> | undefined;
    const error =
      readError ??
      attempt(() => {
        step = steps.next();
      });
    if (step === undefined) done(error, undefined);
    else if (step.done) done(undefined, step.value);
    else segment.file.read(step.value.target, step.value.position, goOn);
  };
  goOn(undefined);
}

function* skimSteps(segment: ScannedSegment, next: ScannedSegment): Generator<Read, Skimmed, void> {
  const indexed = yield* readSegmentIndex(segment, next);
  if (indexed !== undefined) return indexed;
  const window = new Window(segment.byteLength);
  const frames: ScannedFrame[] = [];
  let offset = segmentHeaderBytes;
  let { previousCrc } = segment;
  let runBytes = 0;
  for (let number = segment.firstFrameNumber; number < next.firstFrameNumber; number += 1) {
    let bytes = yield* window.read(offset, frameAlignment, Math.min(runBytes, windowBytesMax));
    if (!beginsFrame(bytes, segment.segmentId)) return undefined;
    const entryCount = Math.min(readEntryCount(bytes), entryCountMax);
    const rowsEnd = frameHeaderBytes + entryCount * entryRowBytes;
    if (rowsEnd > bytes.length) bytes = yield* window.read(offset, rowsEnd);
    const frame = decodeFrameHeader(bytes, segment.segmentId, segment.byteLength - offset);
    if (frame?.frameNumber !== number || frame.previousCrc !== previousCrc) return undefined;
    frames.push({ segment, offset, frame });
    previousCrc = frame.crc;
    offset += frame.byteLength;
    runBytes = frame.byteLength < skippedFrameBytesMin ? runBytes + frame.byteLength : 0;
  }
  if (previousCrc !== next.previousCrc) return undefined;
  const last = frames.at(-1);
  if (last === undefined) return frames;
  // It may be a first copy that is not on the disk, or only in part, with the good one after it.
  const bytes = yield* window.read(last.offset, last.frame.byteLength + frameAlignment);
  if (beginsFrame(bytes.subarray(last.frame.byteLength), segment.segmentId)) return undefined;
  return arePayloadsSound(bytes, last.frame) ? frames : undefined;
}

/** The part of a file that was read last. */
class Window {
  readonly #fileBytes: number;
  #memory = Buffer.alloc(0);
  #start = 0;
  #end = 0;

  constructor(fileBytes: number) {
    this.#fileBytes = fileBytes;
  }

  /**
   * At least `byteLength` bytes from `position` on, or up to the end of the file. They are valid
   * until the next call. If they have to be read, at least `readBytesMin` are.
   */
  *read(position: number, byteLength: number, readBytesMin = 0): Generator<Read, Buffer, void> {
    const rest = this.#fileBytes - position;
    if (position < this.#start || position + Math.min(byteLength, rest) > this.#end) {
      const readBytes = Math.min(Math.max(byteLength, readBytesMin), rest);
      if (this.#memory.length < readBytes) this.#memory = Buffer.allocUnsafeSlow(readBytes);
      this.#start = position;
      this.#end = position + readBytes;
      if (readBytes > 0) yield { target: this.#memory.subarray(0, readBytes), position };
    }
    return this.#memory.subarray(position - this.#start, this.#end - this.#start);
  }
}
