// Scans the log at a start without blocking the loop: the next segments are read while this one is
// checked.
//
// The log was written past the page cache, so after a crash all of it comes from the disk. That
// takes several times as long as its checksums, and other replicas of the process may be serving.

import { attempt } from '../errors.js';
import { type ScanResult, type SegmentContents, scanSteps } from './recovery.js';
import type { ScannedFrame, ScannedSegment } from './scanned.js';
import { skim } from './skim.js';

/** A segment is read in this many parts at once, which keeps a disk and two processors busy. */
const partCount = 4;
const partBytesMin = 4096;
/** Skimming a segment is a chain of small reads, so several are skimmed at once. */
const skimsMax = 8;

/** As `scanSegments`. When `done` is called, no read is under way. */
export function scanWithReadAhead(
  segments: readonly ScannedSegment[],
  onFrame: (found: ScannedFrame) => void,
  skimCount: number,
  done: (error: Error | undefined, result: ScanResult | undefined) => void,
): void {
  const steps = scanSteps(segments, onFrame);
  let step = steps.next();
  // Used in turns: fresh pages take longer than the reading.
  const longest = segments.reduce((most, { byteLength }) => Math.max(most, byteLength), 0);
  const memories = segments.slice(0, 2).map(() => Buffer.allocUnsafeSlow(longest));
  /** By position. `irregular`: skimming has failed, and the segment is to be read in full. */
  const arrived = new Map<number, SegmentContents | 'irregular'>();
  let begunCount = 0;
  let checkedCount = 0;
  let underWay = 0;
  let isAdvancing = false;
  let failure: Error | undefined;

  const onRead = (at: number, error: Error | undefined, found: SegmentContents | undefined) => {
    underWay -= 1;
    failure ??= error;
    arrived.set(at, found ?? 'irregular');
    advance();
  };
  const beginRead = (at: number, isSkimmed: boolean): void => {
    const segment = segments[at]!;
    underWay += 1;
    if (isSkimmed) {
      return skim(segment, segments[at + 1]!, (error, frames) => onRead(at, error, frames));
    }
    const bytes = memories[at % 2]!.subarray(0, segment.byteLength);
    readWhole(segment, bytes, (error) => onRead(at, error, bytes));
  };
  const advance = (): void => {
    // A skim of an empty segment calls back at once.
    if (isAdvancing) return;
    isAdvancing = true;
    while (failure === undefined && checkedCount < segments.length) {
      // Only this segment and the next are read in full, because there are two memories.
      const aheadMax = begunCount < skimCount ? skimsMax : 2;
      if (begunCount < segments.length && begunCount < checkedCount + aheadMax) {
        begunCount += 1;
        beginRead(begunCount - 1, begunCount <= skimCount);
        continue;
      }
      const contents = arrived.get(checkedCount);
      if (contents === undefined) break;
      arrived.delete(checkedCount);
      if (contents === 'irregular') {
        beginRead(checkedCount, false);
        continue;
      }
      checkedCount += 1;
      failure = attempt(() => {
        step = steps.next(contents);
      });
    }
    isAdvancing = false;
    if (underWay === 0) done(failure, step.done ? step.value : undefined);
  };
  advance();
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
