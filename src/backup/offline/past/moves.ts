// Slots that were on their way between two groups at the moment that is restored.
//
// Each group has its own log and clock, and its own moment in a backup. So both sides of a move may
// have the slots, or none has them. `holdersOf` says which group is to have each.

import {
  applyVersionMax,
  holdersOf,
  raiseVersionArgs,
  rangesOf,
  type SlotRange,
  type SnapshotSlots,
  slotMoveArgs,
  slotsIn,
} from '../../../../sqlite-sm/internal.js';

interface Group {
  readonly group: number;
  readonly at: SnapshotSlots;
}

type Commands = readonly (readonly Buffer[])[];

const noMoves: NonNullable<SnapshotSlots['moves']> = { incoming: [], outgoing: [], counter: 0 };

/**
 * The commands that each group has to execute, so that no move is under way. Groups without any are
 * left out.
 */
export function endsOfMoves(groups: readonly Group[]): ReadonlyMap<number, Commands> {
  const holders = holdersOf(groups);
  const ends = new Map<number, Commands>();
  for (const { group, at } of groups) {
    const { incoming, outgoing } = at.moves ?? noMoves;
    const isHere = slotsIn([...at.slots, ...outgoing.flatMap(({ slots }) => slots)]);
    const given = rangesOf(isHere.map((isIn, slot) => (holders[slot] === group ? 0 : isIn)));
    const unfinished = incoming.filter(({ isDone }) => !isDone);
    const finished = incoming.filter(({ isDone }) => isDone);
    const commands = [
      ...unfinished.map(({ number }) => slotMoveArgs.abort(number)),
      // The group takes back all that it has handed over, and then drops what belongs to others.
      ...outgoing.map(({ target, number }) => slotMoveArgs.endHandOver(target, number, false)),
      ...(given.length === 0 ? [] : giveAway(given)),
      // A target remembers a finished move until its source knows the outcome. The source's side is
      // ended here too, so it will never ask.
      ...finished.map(({ number }) => slotMoveArgs.forget(number)),
    ];
    if (commands.length === 0) continue;
    // At the restored moment, the group may not yet have had the apply version of these commands.
    ends.set(group, [raiseVersionArgs(applyVersionMax), ...commands]);
  }
  return ends;
}

/** Slots that no group has any more, or not yet. */
export function missingSlots(groups: readonly Group[]): SlotRange[] {
  return rangesOf(Uint8Array.from(holdersOf(groups), (group) => (group === 0 ? 1 : 0)));
}

/** Drops slots by a complete hand-over to group 0, which does not exist. */
function giveAway(slots: readonly SlotRange[]): Commands {
  return [slotMoveArgs.handOver(0, 0, slots), slotMoveArgs.endHandOver(0, 0, true)];
}
