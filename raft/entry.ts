// An entry, and the table that describes entries in a frame.
//
// The log file and the bus use the same bytes: a row per entry, then the payloads, in order. So a
// follower can write to its log what it received, and a payload's checksum is computed only once.
//
//   row (40 bytes, little endian)
//   ┌───────┬──────┬───────┬──────┬──────┬────────┬──────────┬──────┐
//   │ index │ term │ stamp │ kind │ zero │ length │ checksum │ zero │
//   │ u64   │ u64  │ u64   │ u8   │ 3    │ u32    │ u32      │ u32  │
//   └───────┴──────┴───────┴──────┴──────┴────────┴──────────┴──────┘

import type { EntryHead, EntryKind, LogIndex } from './core/index.js';

export interface Entry extends EntryHead {
  readonly index: LogIndex;
  readonly kind: EntryKind;
  /** The leader's clock, milliseconds since the epoch. Never decreases along the log. */
  readonly stamp: number;
  readonly payload: Buffer;
  /** CRC-32 of the payload, computed once by the leader and carried end to end. */
  readonly checksum: number;
}

export type EntryRow = Omit<Entry, 'payload'>;

export const entryRowBytes = 40;

const noBytes = Buffer.alloc(0);

export function emptyEntry(head: Pick<Entry, 'index' | 'term' | 'stamp'>): Entry {
  return { ...head, kind: 'noop', byteLength: 0, payload: noBytes, checksum: 0 };
}

/**
 * The largest payload of an entry. The leader checks it before it appends (`Proposals.reserve`),
 * because followers take nothing longer (net/wire.ts), and the group could commit nothing more.
 */
export const entryPayloadBytesMax = 1025 * 1024 * 1024;

/**
 * The largest payload in release 0.1.0, for the largest command of a client (64 MiB) and its frame.
 * Its leaders did not check it, so longer entries exist; an owner appends them only when no member
 * is of that release.
 */
export const releasedPayloadBytesMax = 65 * 1024 * 1024;

/** The largest number of entries in one frame. */
export const entryCountMax = 65_536;

const kindCodes: Record<EntryKind, number> = { noop: 1, command: 2, configuration: 3 };
const kindsByCode = new Map(
  Object.entries(kindCodes).map(([kind, code]) => [code, kind as EntryKind]),
);

export function writeEntryRow(target: Buffer, offset: number, entry: EntryRow): void {
  writeUint64(target, offset, entry.index);
  writeUint64(target, offset + 8, entry.term);
  writeUint64(target, offset + 16, entry.stamp);
  target.writeUInt32LE(kindCodes[entry.kind], offset + 24);
  target.writeUInt32LE(entry.byteLength, offset + 28);
  target.writeUInt32LE(entry.checksum, offset + 32);
  target.writeUInt32LE(0, offset + 36);
}

/** Undefined when the row's kind is unknown, because a newer version wrote it. */
export function readEntryRow(source: Buffer, offset: number): EntryRow | undefined {
  const kind = kindsByCode.get(source.readUInt8(offset + 24));
  if (kind === undefined) return undefined;
  return {
    index: readUint64(source, offset),
    term: readUint64(source, offset + 8),
    stamp: readUint64(source, offset + 16),
    kind,
    byteLength: source.readUInt32LE(offset + 28),
    checksum: source.readUInt32LE(offset + 32),
  };
}

/** `value` is an integer of 0 … 2^53 - 1. */
export function writeUint64(target: Buffer, offset: number, value: number): void {
  const high = Math.floor(value / 0x1_0000_0000);
  target.writeUInt32LE(value - high * 0x1_0000_0000, offset);
  target.writeUInt32LE(high, offset + 4);
}

export function readUint64(source: Buffer, offset: number): number {
  const low = source.readUInt32LE(offset);
  const high = source.readUInt32LE(offset + 4);
  // V8 boxes the product even if it is 0, and each field that gets such an index discards the
  // optimized code of its class.
  return high === 0 ? low : high * 0x1_0000_0000 + low;
}
