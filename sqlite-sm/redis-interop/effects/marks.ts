// The steps of two-phase commits and slot moves that order a group's effects with those of others.

import type { Buffer } from 'node:buffer';
import { parseSlots } from '../../base/slot-ranges.js';
import { readDecision, readRelease } from '../../keyspace/group-state/two-phase-records.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import type { EffectMark } from './effect-log.js';

/** The mark of a command that is about to run. A repeated step has none. */
export function markBefore(
  { twoPhase, slotMoves }: Keyspace,
  name: string,
  args: readonly Buffer[],
): EffectMark | undefined {
  switch (name) {
    case 'holt|decide': {
      const commits = readDecision(args[1]!).unacknowledged.map(
        ({ group, lock }) => [group, lock] as const,
      );
      return commits.length > 0 ? { kind: 'decision', commits } : undefined;
    }
    case 'holt|release': {
      const { lock, parts, contents } = readRelease(args[1]!);
      const isCommit = parts.length + contents.length > 0 && twoPhase.find(lock) !== undefined;
      return isCommit ? { kind: 'commit', loan: lock } : undefined;
    }
    case 'holt|hand-over': {
      const [group, number] = [Number(String(args[1])), Number(String(args[2]))];
      if (slotMoves.outgoing.some((move) => move.target === group && move.number === number))
        return undefined;
      return { kind: 'handOver', group, number, slots: parseSlots(args, 3) ?? [] };
    }
    case 'holt|finish-move': {
      const move = slotMoves.find(Number(String(args[1])));
      if (move === undefined || move.isDone) return undefined;
      return { kind: 'takeOver', group: move.source, number: move.number, slots: move.slots };
    }
    default:
      return undefined;
  }
}
