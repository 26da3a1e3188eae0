// Divides transactions among Holt's groups, and encodes them for HOLT IMPORT-APPLY.

import assert from 'node:assert/strict';
import {
  commandByteLength,
  encodeCommand,
  slotOf,
  writeKind,
} from '../../../../sqlite-sm/internal.js';
import { keyOfSlot } from '../slot-keys.js';
import { type Call, keysOf } from './calls.js';
import type { Transactions } from './cross-group.js';
import type { Groups } from './groups.js';

export interface Part {
  readonly records: Buffer;
  /** Their slots are locked until the batch is applied. */
  readonly keys: readonly string[];
}

/** There is at least one part. Undefined: a call has keys of several groups. */
export function partsOf(groups: Groups, transactions: Transactions): Part[] | undefined {
  const { anchors, groupOfSlots } = groups;
  if (anchors.length === 1) return [{ records: encode(transactions), keys: anchors }];
  const parts = anchors.map((anchor) => ({ calls: [] as Call[], keys: new Set([anchor]) }));
  const partOf = (slot: number) => parts[groupOfSlots[slot]!]!;
  for (const calls of transactions) {
    const slots: number[] = [];
    for (const call of calls) {
      const first = slots.length;
      for (const { db, name } of keysOf(call)) {
        slots.push(slotOf(db, name));
        if (partOf(slots.at(-1)!) !== partOf(slots[first]!)) return undefined;
      }
      if (slots.length > first) partOf(slots[first]!).calls.push(call);
      else for (const part of parts) part.calls.push(call);
    }
    // Readers must not see a transaction in one group before the other.
    if (calls.length > 1 && slots.some((slot) => partOf(slot) !== partOf(slots[0]!))) {
      for (const slot of slots) partOf(slot).keys.add(keyOfSlot(slot));
    }
  }
  const used = parts.filter(({ calls }) => calls.length > 0);
  return (used.length > 0 ? used : parts.slice(0, 1)).map(({ calls, keys }) => ({
    records: encode([calls]),
    keys: [...keys],
  }));
}

function encode(transactions: Transactions): Buffer {
  let length = 0;
  for (const calls of transactions) for (const { args } of calls) length += commandByteLength(args);
  const records = Buffer.allocUnsafe(length);
  let offset = 0;
  for (const calls of transactions) {
    for (const { db, args } of calls) offset = encodeCommand(records, offset, writeKind, db, args);
  }
  assert(offset === length, 'No uninitialized byte is sent');
  return records;
}
