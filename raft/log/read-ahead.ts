// Scans the log at a start without blocking the loop: the next segment is read while this one is
// checked.
//
// The log was written past the page cache, so after a crash all of it comes from the disk. That
// takes several times as long as its checksums, and other replicas of the process may be serving.

import { attempt } from '../errors.js';
import { type ScannedFrame, type ScannedSegment, type ScanResult, scanSteps } from './recovery.js';

/** A segment is read in this many parts at once, which keeps a disk and two processors busy. */
const partCount = 4;
const partBytesMin = 4096;

/** As `scanSegments`. When `done` is called, no read is under way. */
export function scanWithReadAhead(
  segments: readonly ScannedSegment[],
  onFrame: (found: ScannedFrame) => void,
  done: (error: Error | undefined, result: ScanResult | undefined) => void,
): void {
  const steps = scanSteps(segments, onFrame);
  let step = steps.next();
  // Used in turns: fresh pages take longer than the reading.
  const longest = segments.reduce((most, { byteLength }) => Math.max(most, byteLength), 0);
  const memories = segments.slice(0, 2).map(() => Buffer.allocUnsafeSlow(longest));
  let failure: Error | undefined;

  const readAndCheck = (at: number, before: Buffer | undefined): void => {
    const segment = segments[at];
    if (segment !== undefined) {
      const bytes = memories[at % 2]!.subarray(0, segment.byteLength);
      readWhole(segment, bytes, (error) => {
        failure ??= error;
        if (failure === undefined) readAndCheck(at + 1, bytes);
        else done(failure, undefined);
      });
    }
    if (before === undefined) return;
    failure = attempt(() => {
      step = steps.next(before);
    });
    if (segment === undefined) done(failure, step.done ? step.value : undefined);
  };
  readAndCheck(0, undefined);
}

function readWhole(
  { file }: ScannedSegment,
  bytes: Buffer,
  done: (error: Error | undefined) => void,
): void {
  const partBytes = Math.max(partBytesMin, Math.ceil(bytes.length / partCount));
  let left = Math.ceil(bytes.length / partBytes);
  let failure: Error | undefined;
  for (let start = 0; start < bytes.length; start += partBytes) {
    file.read(bytes.subarray(start, start + partBytes), start, (error) => {
      failure ??= error;
      left -= 1;
      if (left === 0) done(failure);
    });
  }
}
