// A single segment, read outside its log.

import { basename } from 'node:path';
import type { Files } from '../effects/effects.js';
import { readPart } from '../effects/file-access.js';
import { attempt, RaftError } from '../errors.js';
import type { ReplicaIdentity } from '../identity.js';
import { decodeFrameHeader, frameAlignment } from './frame.js';
import {
  decodeSegmentHeader,
  type SegmentHeader,
  segmentHeaderBytes,
  segmentNumberOf,
} from './segment.js';

export interface SegmentFile extends SegmentHeader {
  readonly path: string;
}

/** Throws `RaftError` unless the header is intact and fits the name, and errors of files. */
export function readSegmentFile(
  { identity, files }: { readonly identity: ReplicaIdentity; readonly files: Files },
  path: string,
): SegmentFile {
  const header = decodeSegmentHeader(readPart(files, path, 0, segmentHeaderBytes), identity, path);
  if (header.segmentNumber !== segmentNumberOf(basename(path))) {
    throw new RaftError('DAMAGED', `Log segment "${path}" is number ${header.segmentNumber}`);
  }
  return { ...header, path, byteLength: files.stat(path)!.byteLength };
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
