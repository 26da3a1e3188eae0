// The slots that a change would move, for operators who ask before they make it: pure functions.

import { type SlotRange, slotsIn } from '../../sqlite-sm/internal.js';
import type { MetadataStep } from './changes.js';
import type { GroupReport } from './group-report.js';
import type { HeldReplica } from './held-replicas.js';
import type { MetadataState } from './metadata-state.js';
import { slotMoves } from './slot-plan.js';

/** The structure that `--dry-run --json` prints. */
export interface Preview {
  /** A warning for the operator. Only servers of earlier releases send one. */
  readonly note?: string;
  readonly slots: readonly {
    readonly from: number;
    readonly to: number;
    readonly slots: readonly SlotRange[];
    /** These are estimates, from the size of the group; null when it has no leader. */
    readonly keys: number | null;
    readonly bytes: number | null;
  }[];
  readonly replicas: readonly {
    readonly group: number;
    /** The numbers of the servers; null where a replica is added or removed. */
    readonly from: number | null;
    readonly to: number | null;
    readonly bytes: number | null;
  }[];
  /** The record that would not be executed. */
  readonly record?: Required<HeldReplica>;
}

/** `after`: the state with these steps. */
export function previewOf(
  before: MetadataState,
  after: MetadataState,
  steps: readonly MetadataStep[],
  reports: ReadonlyMap<number, GroupReport>,
): Preview {
  const known = new Set(slotMoves(before).map((move) => JSON.stringify(move)));
  return {
    slots: slotMoves(after)
      .filter((move) => move.from !== move.to && !known.has(JSON.stringify(move)))
      .map((move) => ({ ...move, ...sizeOf(move.slots, reports.get(move.from)) })),
    replicas: replicaMoves(before, steps).map((move) => ({
      ...move,
      bytes: move.to === null ? 0 : (reports.get(move.group)?.dataBytes ?? null),
    })),
  };
}

/** As if all slots of the group had as many keys, of the same size. */
function sizeOf(
  slots: readonly SlotRange[],
  report: GroupReport | undefined,
): { readonly keys: number | null; readonly bytes: number | null } {
  const { slots: owned = [], keys, dataBytes } = report ?? {};
  const isMoving = slotsIn(slots);
  const ownedSlots = slotsIn(owned);
  const count = ownedSlots.reduce((sum, isOwned) => sum + isOwned, 0);
  const moving = ownedSlots.reduce((sum, isOwned, slot) => sum + (isOwned & isMoving[slot]!), 0);
  const partOf = (size: number | undefined): number | null => {
    if (size === undefined) return null;
    return count === 0 ? 0 : Math.round((size * moving) / count);
  };
  return { keys: partOf(keys), bytes: partOf(dataBytes) };
}

/** A replica that is placed takes the place of the next one that leaves its group. */
function replicaMoves(
  { map }: MetadataState,
  steps: readonly MetadataStep[],
): Omit<Preview['replicas'][number], 'bytes'>[] {
  const moves: { group: number; from: number | null; to: number | null }[] = [];
  for (const step of steps) {
    if (step.kind === 'addGroups') {
      for (const { group, replicas } of step.groups) {
        for (const { serverNumber } of replicas)
          moves.push({ group, from: null, to: serverNumber });
      }
    }
    if (step.kind === 'place') {
      moves.push({ group: step.group, from: null, to: step.replica.serverNumber });
    }
    if (step.kind === 'leave') {
      const { group, replicaId } = step;
      const replicas = map.groups.find((each) => each.group === group)?.replicas ?? [];
      const from = replicas.find((each) => each.replicaId === replicaId)?.serverNumber ?? null;
      const successor = moves.find((move) => move.group === group && move.from === null);
      if (successor === undefined) moves.push({ group, from, to: null });
      else successor.from = from;
    }
  }
  return moves;
}
