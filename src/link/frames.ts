// The frame layout of links, pub/sub and backups.
//
//    0        4      5        6      8        16
//   ┌────────┬──────┬────────┬──────┬────────┬──────┐
//   │ length │ kind │ detail │ rest │ number │ body │
//   │ u32    │ u8   │ u8     │ u16  │ u64    │      │
//   └────────┴──────┴────────┴──────┴────────┴──────┘
//
// Numbers are little-endian. The length includes the head. The other fields depend on the kind.

import assert from 'node:assert/strict';
import { putUint32, uint32At } from '../../resp/internal.js';
import { FrameError, type FrameLayout } from './frame-reader.js';

export const frameHeadBytes = 16;
/** Bytes. The largest request must fit. A reply that does not is replaced by an error. */
export const frameBytesMax = 1024 * 1024 * 1024;

export interface Frame {
  readonly kind: number;
  readonly number: number;
  readonly detail: number;
  /** The two bytes behind the detail. */
  readonly rest: number;
  /** A view of the bytes that arrived. */
  readonly body: Buffer;
}

export const numberedFrames: FrameLayout<Frame> = { headBytes: frameHeadBytes, lengthOf, frameAt };

const noBytes = Buffer.alloc(0);

export function encodeFrame(
  kind: number,
  number: number,
  body: Buffer = noBytes,
  detail = 0,
): Buffer {
  const bytes = Buffer.allocUnsafe(frameHeadBytes + body.length);
  bytes.set(body, writeFrameHead(bytes, 0, kind, number, body.length, detail));
  return bytes;
}

/** Returns the offset of the body. */
export function writeFrameHead(
  target: Buffer,
  offset: number,
  kind: number,
  number: number,
  bodyBytes: number,
  detail = 0,
  rest = 0,
): number {
  putUint32(target, offset, frameHeadBytes + bodyBytes);
  putUint32(target, offset + 4, kind + 256 * detail + 2 ** 16 * rest);
  return writeNumber(target, offset + 8, number);
}

/**
 * The number is written as two halves, because a bigint for each would cost more than all the rest.
 */
export function writeNumber(target: Buffer, offset: number, value: number): number {
  assert(Number.isSafeInteger(value) && value >= 0);
  putUint32(target, offset, value >>> 0);
  return putUint32(target, offset + 4, Math.floor(value / 2 ** 32));
}

export function readNumber(source: Buffer, offset: number): number {
  if (offset + 8 > source.length) throw new FrameError('a number is cut off');
  const value = uint32At(source, offset + 4) * 2 ** 32 + uint32At(source, offset);
  if (!Number.isSafeInteger(value)) throw new FrameError(`a number is ${value}`);
  return value;
}

function lengthOf(bytes: Buffer, offset: number): number {
  const length = uint32At(bytes, offset);
  if (length < frameHeadBytes || length > frameBytesMax) {
    throw new FrameError(`a frame has ${length} bytes`);
  }
  return length;
}

function frameAt(bytes: Buffer, offset: number, length: number): Frame {
  return {
    kind: bytes[offset + 4]!,
    number: readNumber(bytes, offset + 8),
    detail: bytes[offset + 5]!,
    rest: uint32At(bytes, offset + 4) >>> 16,
    body: bytes.subarray(offset + frameHeadBytes, offset + length),
  };
}
