// A read of the whole database whose reply also says which slots it has covered. A base port needs
// that, because its map lags behind slot moves.

import type { Buffer } from 'node:buffer';
import { isErrorReply, type Reply } from '../../../resp/internal.js';
import { slotOf } from '../../base/slot.js';
import { rangesOf, type SlotRange, slotsIn } from '../../base/slot-ranges.js';
import { type Command, SlicedRead } from '../../keyspace/command-api/table.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import { parseSlotCursor } from './slot-cursor.js';
import { SlotScan } from './slot-scan.js';

export interface Coverage {
  /** Slots have moved to or from the group at some time. */
  readonly hasMovedSlots: boolean;
  /** The slots that it has owned throughout the read. */
  readonly slots: readonly SlotRange[];
}

export interface CoveredReply {
  readonly reply: Reply;
  /** Undefined for an error, and from a leader before release 0.18.0. */
  readonly coverage: Coverage | undefined;
}

/** No plain reply of these commands is an array that begins with a number. */
export function unpackCoverage(packed: Reply): CoveredReply {
  if (!Array.isArray(packed) || typeof packed[0] !== 'number') {
    return { reply: packed, coverage: undefined };
  }
  const [hasMovedSlots, reply, ...slots] = packed as [number, Reply, ...SlotRange[]];
  return { reply, coverage: { hasMovedSlots: hasMovedSlots === 1, slots } };
}

/** For SCAN, KEYS, RANDOMKEY and DBSIZE, outside the log. */
export class CoverageRead extends SlicedRead {
  override readonly commandName: string;
  override readonly mayMiss = true;
  readonly #read: Pick<SlicedRead, 'step'>;
  /** What the group has owned during the slices. Each change makes another list. */
  readonly #owned = new Set<readonly SlotRange[]>();

  constructor(command: Command, args: readonly Buffer[]) {
    super();
    this.commandName = command.name;
    const cursor = command.name === 'scan' ? parseSlotCursor(args[1]!) : undefined;
    const sliced = cursor === undefined ? command.begin?.(args) : new SlotScan(cursor, args);
    this.#read = sliced ?? { step: (keyspace) => command.run(keyspace, args) };
  }

  override step(keyspace: Keyspace): Reply | undefined {
    const { ownedSlots, slotMoves, db } = keyspace;
    this.#owned.add(ownedSlots.ranges);
    const reply = this.#read.step(keyspace);
    if (reply === undefined || isErrorReply(reply)) return reply;
    // The base port of an older server could not continue a scan in slot order.
    const hasMovedSlots = slotMoves.text !== '' && keyspace.features.slotCursors ? 1 : 0;
    // Only KEYS collects its reply over several slices.
    if (this.#owned.size === 1 || this.commandName !== 'keys') {
      return [hasMovedSlots, reply, ...ownedSlots.ranges];
    }
    const isCovered = [...this.#owned]
      .map((ranges): Uint8Array => slotsIn(ranges))
      .reduce((all, each) => all.map((isIn, slot) => isIn & each[slot]!));
    const names = (reply as Buffer[]).filter((name) => isCovered[slotOf(db, name)] === 1);
    return [hasMovedSlots, names, ...rangesOf(isCovered)];
  }
}
