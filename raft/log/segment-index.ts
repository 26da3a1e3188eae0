// The index in the last blocks of a full segment. It repeats what the frame headers say, so that a
// start reads about a hundredth of the segment, however small its frames are.
//
//   | frames … | unused | zeros, records, footer |      integers are little endian
//
//   record   0 offset u32   4 frame number u64   12 previous crc u32   16 crc u32
//            20 entry count u32   24 the rows of the frame
//   footer   0 magic "HIX1"   4 bytes of the records u32   8 their crc u32   12 segment id (16)
//
// It is optional. A start uses it only if it ends with the frame that the next segment's header
// proves durable. Other readers, and older releases, take it for unused space.

import { crc32 } from '../crc32.js';
import {
  type EntryRow,
  entryRowBytes,
  readEntryRow,
  readUint64,
  writeEntryRow,
  writeUint64,
} from '../entry.js';
import { alignFrame, type DecodedFrame, frameAlignment, frameHeaderBytes } from './frame.js';
import type { ScannedFrame, ScannedSegment } from './scanned.js';
import type { SegmentHeader } from './segment.js';

/** A smaller segment is read as fast without an index. */
export const indexedSegmentBytesMin = 256 * 1024;

const magic = 0x3158_4948;
const recordHeadBytes = 24;
const footerBytes = 28;

export interface Read {
  readonly target: Buffer;
  readonly position: number;
}

type IndexedFrame = Pick<DecodedFrame, 'frameNumber' | 'previousCrc' | 'crc' | 'rows'>;

/** Collects the index of the segment that is being written. */
export class SegmentIndex {
  readonly segment: SegmentHeader;
  #records = Buffer.alloc(frameAlignment);
  #end = 0;

  constructor(segment: SegmentHeader) {
    this.segment = segment;
  }

  add(offset: number, { frameNumber, previousCrc, crc, rows }: IndexedFrame): void {
    const start = this.#end;
    this.#end += recordBytes(rows.length);
    if (this.#end > this.#records.length) {
      this.#records = Buffer.concat([this.#records], 2 * this.#end);
    }
    const records = this.#records;
    records.writeUInt32LE(offset, start);
    writeUint64(records, start + 4, frameNumber);
    records.writeUInt32LE(previousCrc, start + 12);
    records.writeUInt32LE(crc, start + 16);
    records.writeUInt32LE(rows.length, start + 20);
    for (const [at, row] of rows.entries()) writeEntryRow(records, start + recordBytes(at), row);
  }

  /** Where the index would begin after one more frame. */
  positionWith(entryCount: number): number {
    return endOf(this.segment) - alignFrame(this.#end + recordBytes(entryCount) + footerBytes);
  }

  encode(): { readonly bytes: Buffer; readonly position: number } {
    const records = this.#records.subarray(0, this.#end);
    const bytes = Buffer.alloc(alignFrame(records.length + footerBytes));
    const footer = bytes.subarray(-footerBytes);
    records.copy(bytes, bytes.length - footerBytes - records.length);
    footer.writeUInt32LE(magic, 0);
    footer.writeUInt32LE(records.length, 4);
    footer.writeUInt32LE(crc32(records), 8);
    this.segment.segmentId.copy(footer, 12);
    return { bytes, position: endOf(this.segment) - bytes.length };
  }
}

/** The frames of a segment, including copies; undefined if it has no index that is up to date. */
export function* readSegmentIndex(
  segment: ScannedSegment,
  next: SegmentHeader,
): Generator<Read, ScannedFrame[] | undefined, void> {
  if (segment.byteLength < indexedSegmentBytesMin) return undefined;
  const footer = Buffer.alloc(footerBytes);
  const position = endOf(segment) - footerBytes;
  yield { target: footer, position };
  const byteLength = footer.readUInt32LE(4);
  const isOwn = footer.readUInt32LE(0) === magic && footer.subarray(12).equals(segment.segmentId);
  if (!isOwn || byteLength === 0 || byteLength > position) return undefined;
  const records = Buffer.allocUnsafeSlow(byteLength);
  yield { target: records, position: position - byteLength };
  if (crc32(records) !== footer.readUInt32LE(8)) return undefined;
  const frames: ScannedFrame[] = [];
  for (let start = 0; start < byteLength;) {
    const frame = decodeRecord(records.subarray(start), segment.segmentId);
    if (frame === undefined) return undefined;
    frames.push({ segment, offset: records.readUInt32LE(start), frame });
    start += recordBytes(frame.entryCount);
  }
  // After a crash before the next segment was begun, this one may have got more frames.
  const { frameNumber, crc } = frames.at(-1)!.frame;
  return frameNumber + 1 === next.firstFrameNumber && crc === next.previousCrc ? frames : undefined;
}

function decodeRecord(record: Buffer, segmentId: Buffer): DecodedFrame | undefined {
  if (record.length < recordHeadBytes) return undefined;
  const entryCount = record.readUInt32LE(20);
  if (record.length < recordBytes(entryCount)) return undefined;
  const rows: EntryRow[] = [];
  let bodyBytes = 0;
  for (let at = 0; at < entryCount; at += 1) {
    const row = readEntryRow(record, recordBytes(at));
    if (row === undefined) return undefined;
    rows.push(row);
    bodyBytes += entryRowBytes + row.byteLength;
  }
  return {
    segmentId,
    frameNumber: readUint64(record, 4),
    previousCrc: record.readUInt32LE(12),
    entryCount,
    bodyBytes,
    crc: record.readUInt32LE(16),
    rows,
    payloadOffset: frameHeaderBytes + entryCount * entryRowBytes,
    byteLength: alignFrame(frameHeaderBytes + bodyBytes),
  };
}

function recordBytes(entryCount: number): number {
  return recordHeadBytes + entryCount * entryRowBytes;
}

function endOf({ byteLength }: SegmentHeader): number {
  return byteLength - (byteLength % frameAlignment);
}
