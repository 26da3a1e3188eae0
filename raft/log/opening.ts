// Finds the segments of a log at a start, and opens them.

import type { Chance, FileHandle, Files } from '../effects/effects.js';
import { namesIn } from '../effects/file-access.js';
import { orClose, RaftError, rejoinAdvice } from '../errors.js';
import type { ReplicaIdentity } from '../identity.js';
import { closeAll, type ScanResult } from './recovery.js';
import type { ScannedSegment } from './scanned.js';
import {
  createSegmentSync,
  decodeSegmentHeader,
  firstSegmentBytes,
  isSpareName,
  type SegmentHeader,
  segmentHeaderBytes,
  segmentIdBytes,
  segmentNumberOf,
  segmentPath,
} from './segment.js';

export interface JournalOptions {
  readonly directory: string;
  readonly identity: ReplicaIdentity;
  readonly files: Files;
  readonly chance: Pick<Chance, 'bytes'>;
  /** Segments start at 1 MiB and double up to this size. Bytes. */
  readonly maxSegmentFileSize: number;
  /** A log must exist: this replica has voted or acknowledged before. */
  readonly mustExist: boolean;
  /** Frames up to this one were durable, according to the owner's records. */
  readonly durableFrames?: number | undefined;
  /**
   * The first frame of a segment is durable, and not acknowledged yet. Only `durableFrames` can
   * show that the newest segment is missing, so the owner updates its records now.
   * @internal
   */
  readonly onFirstFrame?: () => void;
  /**
   * Payloads in old segments are not checked at the start. Damage in them is reported when they are
   * read, which a `RaftNode` does for all of them in the background.
   */
  readonly defersCheck?: boolean | undefined;
  /** Called with a text for the owner's log. */
  readonly onWarning: (message: string) => void;
}

/** Creates the log if there may be none yet. Throws `RaftError`. */
export function openLog(options: JournalOptions): ScannedSegment[] {
  const { files, directory } = options;
  const names = namesIn(files, directory);
  const numbers = names.map(segmentNumberOf).filter((number) => number !== undefined);
  if (numbers.length === 0) {
    if (options.mustExist) {
      throw new RaftError(
        'MISSING',
        `Cannot open the log in "${directory}": it is empty, but this replica has run ` +
          `before. ${rejoinAdvice}`,
      );
    }
    createFirstSegment(options);
    numbers.push(1);
  }
  // After a process was killed, names may be in the page cache only. Data that is written to a
  // segment from now on must not be lost with its name.
  files.syncDirectorySync(directory);
  for (const name of names) {
    // Unfinished or recycled files. New ones are made in the background.
    if (isSpareName(name)) files.remove(`${directory}/${name}`);
  }
  return openSegments(options, numbers);
}

function createFirstSegment(options: JournalOptions): void {
  const { files, directory, chance, maxSegmentFileSize } = options;
  files.makeDirectory(directory);
  const header: SegmentHeader = {
    segmentId: chance.bytes(segmentIdBytes),
    segmentNumber: 1,
    firstFrameNumber: 1,
    previousCrc: 0,
    previousIndex: 0,
    previousTerm: 0,
    voidsEarlier: false,
    byteLength: Math.min(firstSegmentBytes, maxSegmentFileSize),
  };
  createSegmentSync(options, header).file.closeSync();
}

/**
 * Ascending. Segments that a later one replaces are removed: a crash happened before that. Their
 * contents do not count, so neither gaps nor damage in them matter.
 */
export function openSegments(
  options: Pick<JournalOptions, 'directory' | 'identity' | 'files'>,
  numbers: readonly number[],
): ScannedSegment[] {
  const { files, directory } = options;
  const segments: ScannedSegment[] = [];
  return orClose({ closeSync: () => closeAll(segments) }, () => {
    for (const number of numbers.toSorted((a, b) => b - a)) {
      if (segments[0]?.voidsEarlier === true) files.remove(segmentPath(directory, number));
      else segments.unshift(openSegment(options, number, segments.length === 0));
    }
    // They must be gone before the segment that replaces them can be removed in its turn.
    if (segments.length < numbers.length) files.syncDirectorySync(directory);
    return segments;
  });
}

/** Throws `RaftError` when the segment is damaged or belongs to another log. */
function openSegment(
  options: Pick<JournalOptions, 'directory' | 'identity' | 'files'>,
  segmentNumber: number,
  isNewest: boolean,
): ScannedSegment {
  const path = segmentPath(options.directory, segmentNumber);
  const file = options.files.open(path, isNewest ? 'durable' : 'read');
  return orClose(file, () => ({
    ...checkedHeader(options, path, segmentNumber, file),
    path,
    file,
  }));
}

function checkedHeader(
  options: Pick<JournalOptions, 'identity' | 'files'>,
  path: string,
  segmentNumber: number,
  file: FileHandle,
): SegmentHeader {
  const block = Buffer.alloc(segmentHeaderBytes);
  const read = file.readSync(block, 0);
  const header = decodeSegmentHeader(block.subarray(0, read), options.identity, path);
  if (header.segmentNumber !== segmentNumber) {
    throw new RaftError('DAMAGED', `Log segment "${path}" is number ${header.segmentNumber}`);
  }
  const { byteLength } = options.files.stat(path)!;
  if (byteLength < header.byteLength) {
    throw new RaftError(
      'DAMAGED',
      `Cannot trust the log: "${path}" has ${byteLength} of its ${header.byteLength} bytes. ` +
        rejoinAdvice,
    );
  }
  return { ...header, byteLength };
}

/** Throws `RaftError` when the log ends before a frame that was known to be durable. */
export function checkDurable(
  { directory, durableFrames }: Pick<JournalOptions, 'directory' | 'durableFrames'>,
  { last, nextFrameNumber }: Pick<ScanResult, 'last' | 'nextFrameNumber'>,
): void {
  // Each start writes the last frame again under its old number (recovery.ts). If a start crashed
  // after it had created a segment for that copy, the empty segment expects the old number next.
  // The original frame is still there, so the log has lost nothing.
  const lastFrameNumber = Math.max(nextFrameNumber - 1, last?.frame.frameNumber ?? 0);
  if (durableFrames === undefined || lastFrameNumber >= durableFrames) return;
  throw new RaftError(
    'DAMAGED',
    `Cannot trust the log in "${directory}": it ends with frame ${lastFrameNumber}, and ` +
      `frame ${durableFrames} was durable. It is damaged, or restored from an old copy. ` +
      `${rejoinAdvice}`,
  );
}
