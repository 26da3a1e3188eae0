// The cursor of a SCAN in slot order (docs/decisions/cluster.md#scans).
//
//   bit 52: 1 │ slot, 14 bits │ position in the slot, 24 bits │ 14 zeros
//
// It is below 2^53, because some clients parse it as a double. No cursor in id order has this form:
// ids are smaller, and with several groups the low 14 bits are the number of a group.

import type { Buffer } from 'node:buffer';
import { parseSignedCursor } from '../../keyspace/command-api/scan-options.js';
import { halfSipHash } from '../../memory/name-hash.js';

export interface SlotCursor {
  readonly slot: number;
  /** The scan continues with the keys at this position. */
  readonly position: number;
}

export const positionBits = 24;
export const positionCount = 2 ** positionBits;
const marker = 2 ** 52;
const unit = 2 ** 14;

const hash = halfSipHash(0, 0);

/** It must be the same on all servers and in all releases. Several names may share a position. */
export function positionOf(name: Buffer): number {
  return hash(name) >>> (32 - positionBits);
}

export function formatSlotCursor({ slot, position }: SlotCursor): string {
  return String(marker + (slot * positionCount + position) * unit);
}

/** Undefined for a cursor in id order, and for an invalid one. */
export function parseSlotCursor(text: Buffer): SlotCursor | undefined {
  const offset = Number(parseSignedCursor(text.toString('latin1')) ?? 0) - marker;
  if (offset < 0 || offset >= marker || offset % unit !== 0) return undefined;
  const place = offset / unit;
  return { slot: Math.floor(place / positionCount), position: place % positionCount };
}
