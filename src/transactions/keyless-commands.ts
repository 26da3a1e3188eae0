// Commands without keys in a transaction over several groups: DBSIZE, FLUSHDB, SCRIPT EXISTS and
// the like (docs/decisions/transactions.md#keyless-commands).
//
// Each group runs its piece with all of its slots locked. The coordinator names the slots, and a
// group that does not own them all defers the transaction. So no key is missed while slots move.

import { type ErrorReply, errorReply, type Reply } from '../../resp/internal.js';
import {
  countSlots,
  type DecodedCommand,
  isRefusedOnCopies,
  type SlotRange,
  slotCount,
} from '../../sqlite-sm/internal.js';
import type { ClusterView } from '../cluster/index.js';
import { commandOf, isKeyless, slotsOf } from '../link/index.js';
import { spreadOverGroups } from './spread.js';

type Call = Pick<DecodedCommand, 'kind' | 'db' | 'args'>;

export interface KeylessPieces {
  /** Group 0: some slots have no owner. */
  readonly each: readonly {
    readonly group: number;
    readonly args: readonly Buffer[];
    readonly locked: readonly SlotRange[];
  }[];
  readonly merge: (replies: readonly Reply[]) => Reply;
}

export const keylessNeedsUpgrade = errorReply(
  'CROSSSLOT Until all servers have release 0.6.0, a command without keys cannot be in a ' +
    'transaction over several groups. Nothing was done. Send it outside the transaction',
);

export function isKeylessCall(call: Call): boolean {
  return isKeyless(commandOf(call), call.args);
}

export function keylessPiecesOf(call: Call, view: ClusterView): KeylessPieces {
  const { args } = call;
  // In a single-shard database most of them concern one slot.
  const [slot] = slotsOf(call as DecodedCommand);
  if (slot !== undefined) {
    const group = view.ownerOf(slot)?.group ?? 0;
    return { each: [{ group, args, locked: [[slot, slot]] }], merge: ([reply]) => reply! };
  }
  const owners = view.map.groups.flatMap(({ group }) => {
    const [first] = view.slotsOf(group);
    return first === undefined ? [] : [{ group, slot: first[0] }];
  });
  const ranges = owners.flatMap(({ group }) => view.slotsOf(group));
  if (countSlots(ranges) < slotCount) {
    return { each: [{ group: 0, args, locked: [] }], merge: () => null };
  }
  const { parts, merge } = spreadOverGroups(commandOf(call), args, owners);
  const each = parts.map((part) => {
    const { group } = view.ownerOf(part.slot)!;
    return { group, args: part.args, locked: view.slotsOf(group) };
  });
  return { each, merge };
}

/**
 * For a transaction that runs at the coordinator, on copies of its keys. It has no other keys
 * there, and can read the scripts and functions but not change those of other groups.
 */
export function refusalOnCopies(calls: readonly Call[]): ErrorReply | undefined {
  const runsScripts = calls.some((call) => commandOf(call).runsScripts === true);
  const refused = calls
    .filter(isKeylessCall)
    .map(commandOf)
    .find((command) => isRefusedOnCopies(command, runsScripts));
  if (refused === undefined) return undefined;
  return errorReply(
    `CROSSSLOT ${refused.name.toUpperCase().replace('|', ' ')} cannot be in one transaction with ` +
      'a script, or with a command such as RENAME over two groups. Nothing was done. Send it ' +
      'outside the transaction',
  );
}

export function slotsInRanges(ranges: readonly SlotRange[]): number[] {
  const slots: number[] = [];
  for (const [first, last] of ranges) for (let slot = first; slot <= last; slot++) slots.push(slot);
  return slots;
}
