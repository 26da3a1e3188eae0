// A single segment, read outside its log.

import { basename } from 'node:path';
import type { Files } from '../effects/effects.js';
import { attempt, RaftError } from '../errors.js';
import type { ReplicaIdentity } from '../identity.js';
import { decodeFrameHeader, frameAlignment } from './frame.js';
import { openSegmentFile, packedSuffix } from './packed-segment.js';
import {
  decodeSegmentHeader,
  type SegmentHeader,
  segmentHeaderBytes,
  segmentNumberOf,
} from './segment.js';

export interface SegmentFile extends SegmentHeader {
  readonly path: string;
  /** The size of the file, if it is packed. `byteLength` is that of the segment in it. */
  readonly packedBytes?: number;
}

/** The name that the segment at `path` has when it is packed. */
export function packedNameOf(path: string): string {
  return basename(path).replace(/\.log$/, packedSuffix);
}

/** The name that the segment at `path` had in the log. */
export function plainNameOf(path: string): string {
  return basename(path).replace(packedSuffix, '.log');
}

/** Throws `RaftError` unless the header is intact and fits the name, and errors of files. */
export function readSegmentFile(
  { identity, files }: { readonly identity: ReplicaIdentity; readonly files: Files },
  path: string,
): SegmentFile {
  const header = decodeSegmentHeader(readPart(files, path, 0, segmentHeaderBytes), identity, path);
  if (header.segmentNumber !== segmentNumberOf(plainNameOf(path))) {
    throw new RaftError('DAMAGED', `Log segment "${path}" is number ${header.segmentNumber}`);
  }
  const { byteLength } = files.stat(path)!;
  if (path.endsWith(packedSuffix)) return { ...header, path, packedBytes: byteLength };
  return { ...header, path, byteLength };
}

/** The result is shorter if the segment ends earlier. */
function readPart(files: Files, path: string, position: number, byteLength: number): Buffer {
  const bytes = Buffer.alloc(byteLength);
  const file = openSegmentFile(files, path);
  try {
    return bytes.subarray(0, file.readSync(bytes, position));
  } finally {
    file.closeSync();
  }
}

/** Enough for the empty frames of some starts, and for the rows of a large frame. */
const searchedBytes = 256 * 1024;

/** The stamp of the segment's first entry; undefined if none can be read near its start. */
export function readFirstStamp(files: Files, segment: SegmentFile): number | undefined {
  let stamp: number | undefined;
  attempt(() => {
    const bytes = readPart(files, segment.path, segmentHeaderBytes, searchedBytes);
    for (let offset = 0; offset < bytes.length && stamp === undefined; offset += frameAlignment) {
      const frame = decodeFrameHeader(
        bytes.subarray(offset),
        segment.segmentId,
        segment.byteLength,
      );
      stamp = frame?.rows[0]?.stamp;
    }
  });
  return stamp;
}
