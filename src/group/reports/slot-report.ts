// A replica's part of the slot usage: its load, and at the leader the size of each slot.

import { type RaftNode, sleep, type Timers } from '../../../raft/internal.js';
import { type SqliteStateMachine, slotCount, slotsIn } from '../../../sqlite-sm/internal.js';
import { type ReplicaSlots, type SparseCounts, within } from '../../cluster/index.js';
import { byMetric, type SlotLoad } from '../../statistics/index.js';
import { confirmState } from '../confirmation.js';

export interface SlotSources {
  readonly node: RaftNode;
  readonly machine: Pick<SqliteStateMachine, 'keys' | 'ownedSlots'>;
  readonly load: SlotLoad;
  readonly timers: Pick<Timers, 'after'>;
}

/** A leader that has lost its majority may take much longer to notice. */
const confirmMs = 3000;

/** `seconds`: as in `ReportRequest`. */
export async function reportSlots(
  sources: SlotSources,
  seconds: number | undefined,
): Promise<ReplicaSlots> {
  const measured = seconds === undefined ? undefined : await loadDuring(sources, seconds);
  const sizes = await sizesAtLeader(sources, seconds !== undefined);
  const counters = measured ?? sources.load.counters;
  return { load: byMetric((metric) => sparse(counters[metric])), ...(sizes && { sizes }) };
}

async function loadDuring({ load, timers }: SlotSources, seconds: number) {
  const { counters } = load;
  const before = byMetric((metric) => counters[metric].slice());
  if (seconds > 0) await sleep(timers, seconds * 1000);
  // CONFIG RESETSTAT replaces the counters.
  const later = load.counters === counters ? undefined : load.counters;
  return byMetric((metric) =>
    counters[metric].map(
      (count, slot) => count - before[metric][slot]! + (later?.[metric][slot] ?? 0),
    ),
  );
}

async function sizesAtLeader(
  { node, machine, timers }: SlotSources,
  wantsBytes: boolean,
): Promise<ReplicaSlots['sizes']> {
  if (!node.isServing) return undefined;
  if (!(await within(timers, confirmMs, confirmState(node), false))) return undefined;
  const slots = machine.ownedSlots;
  const keys = machine.keys.countBySlot();
  const bytes = new Float64Array(slotCount);
  for (const _ of wantsBytes ? machine.keys.addBytesBySlot(bytes) : []) {
    await sleep(timers, 0);
    if (!node.isServing) return undefined;
  }
  const isOwned = slotsIn(slots);
  return { slots, keys: sparse(keys, isOwned), bytes: sparse(bytes, isOwned) };
}

function sparse(counts: Float64Array, isWanted?: Uint8Array): SparseCounts {
  const pairs: number[] = [];
  for (let slot = 0; slot < slotCount; slot++) {
    // A command with many keys adds a fraction to each slot.
    const count = Math.round(counts[slot]! * 100) / 100;
    if (count > 0 && isWanted?.[slot] !== 0) pairs.push(slot, count);
  }
  return pairs;
}
