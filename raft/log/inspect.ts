// Reads the log of a stopped replica, and changes nothing.
//
// A start does more: it removes unfinished files and writes the last frame again, because the page
// cache may show bytes that are not on the disk.

import type { LogIndex, Term } from '../core/index.js';
import { namesIn } from '../effects/file-access.js';
import { readOnly } from '../effects/read-only-files.js';
import { attempt, RaftError, rejoinAdvice } from '../errors.js';
import { checkDurable, type JournalOptions, openSegments } from './opening.js';
import { checkFollows, closeAll, scanSegments } from './recovery.js';
import type { ScannedSegment } from './scanned.js';
import {
  decodeSegmentHeader,
  isSpareName,
  segmentHeaderBytes,
  segmentNumberOf,
} from './segment.js';

/** The contents of an intact log. */
export interface LogContents {
  /** Without segments that a snapshot has replaced. */
  readonly segmentCount: number;
  /** Total size of the segments. */
  readonly byteLength: number;
  /** Number of sound frames. */
  readonly frameCount: number;
  /** Entries up to here are gone, and a snapshot replaces them. */
  readonly baseIndex: LogIndex;
  readonly lastIndex: LogIndex;
  /** The term of the last entry, or of the one at the base as the first segment records it. */
  readonly lastTerm: Term;
  /**
   * The frame at the end whose write was not completed. A start drops it, because it was not
   * acknowledged.
   */
  readonly tornFrame: number | undefined;
  /** Files that wait to become segments, or are unfinished. */
  readonly spareCount: number;
}

type InspectOptions = Pick<JournalOptions, 'directory' | 'identity' | 'files' | 'durableFrames'>;

/**
 * Reads the whole log. Throws `RaftError` when it is damaged, missing or belongs to another
 * replica.
 */
export function inspectLog(given: InspectOptions): LogContents {
  const { segments, spareCount } = openForReading(given);
  try {
    return { ...scan(segments, given), spareCount };
  } finally {
    closeAll(segments);
  }
}

/** The segments that count, ascending. Throws `RaftError` when there is none. */
export function openForReading(given: InspectOptions): {
  readonly segments: readonly ScannedSegment[];
  readonly spareCount: number;
} {
  const options = { ...given, files: readOnly(given.files) };
  const { directory, files } = options;
  const names = namesIn(files, directory);
  const numbers = names.map(segmentNumberOf).filter((number) => number !== undefined);
  if (numbers.length === 0) {
    throw new RaftError('MISSING', `There is no log in "${directory}". ${rejoinAdvice}`);
  }
  const segments = openSegments(options, numbers);
  return { segments, spareCount: names.filter(isSpareName).length };
}

/** The segments with an intact header, ascending, even if they are cut short. */
export function openReadableSegments({
  directory,
  identity,
  files,
}: InspectOptions): ScannedSegment[] {
  const names = namesIn(files, directory);
  const segments: ScannedSegment[] = [];
  for (const name of names.filter((each) => segmentNumberOf(each) !== undefined).sort()) {
    const path = `${directory}/${name}`;
    const file = files.open(path, 'read');
    const error = attempt(() => {
      const block = Buffer.alloc(segmentHeaderBytes);
      const header = decodeSegmentHeader(
        block.subarray(0, file.readSync(block, 0)),
        identity,
        path,
      );
      segments.push({ ...header, path, file, byteLength: files.stat(path)!.byteLength });
    });
    if (error !== undefined) file.closeSync();
  }
  return segments;
}

function scan(
  segments: readonly ScannedSegment[],
  options: InspectOptions,
): Omit<LogContents, 'spareCount'> {
  const { previousIndex: baseIndex, previousTerm } = segments[0]!;
  let lastIndex = baseIndex;
  let lastTerm = previousTerm;
  let frameCount = 0;
  const result = scanSegments(segments, ({ frame }) => {
    frameCount += 1;
    for (const { index, term } of frame.rows) {
      // The entry replaces those that were at its index and after it.
      if (index > baseIndex) checkFollows(index, lastIndex, frame.frameNumber);
      lastIndex = Math.max(index, baseIndex);
      if (index >= baseIndex) lastTerm = term;
    }
  });
  checkDurable(options, result);
  return {
    segmentCount: segments.length,
    byteLength: segments.reduce((sum, { byteLength }) => sum + byteLength, 0),
    frameCount,
    baseIndex,
    lastIndex,
    lastTerm,
    tornFrame: result.isTornFrameDropped ? result.nextFrameNumber : undefined,
  };
}
