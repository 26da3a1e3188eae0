// Gives a group its first slots. Its leader proposes this command, and clients cannot send it.

import { Buffer } from 'node:buffer';
import { errors, type Reply } from '../../resp/internal.js';
import { parseSlots, type SlotRange } from '../base/slot-ranges.js';
import { internalCommand } from '../keyspace/command-api/rows.js';
import type { Keyspace } from '../keyspace/keyspace.js';

/**
 * Changes nothing when the group owns slots, or did once. Returns the owned ones: pairs of first
 * and last.
 */
function takeSlots(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const ranges = parseSlots(args, 1);
  if (ranges === undefined) return errors.syntax;
  const { ownedSlots, slotMoves } = keyspace;
  const isNew = ownedSlots.ranges.length === 0 && slotMoves.text === '';
  if (isNew) ownedSlots.replace(ranges);
  return ownedSlots.ranges;
}

/** The arguments of `takeSlotsCommand`. */
export function takeSlotsArgs(ranges: readonly SlotRange[]): Buffer[] {
  return [takeSlotsCommand.name, ...ranges.flat()].map((word) => Buffer.from(String(word)));
}

export const takeSlotsCommand = internalCommand({
  name: 'holt|take-slots',
  arity: -3,
  since: '7.2.0',
  summary: 'Give a group without slots its first ones.',
  complexity: 'O(N) for N slots',
  run: takeSlots,
});
