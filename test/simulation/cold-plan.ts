// Runs in which most values and keys are only in live.db, and threads with slow disks fetch them.
// Fingerprints have four bits there (sim-process.ts), so that names collide.

import { packing } from '../../sqlite-sm/keyspace/containers/packed-elements.js';
import { wholeLimits } from '../../sqlite-sm/memory/large-values.js';
import type { MemoryPlan, Plan, PlanChanges } from './plan.js';

export function withColdData(plan: Plan, seed: number, { cold }: PlanChanges): Plan {
  if (cold !== true) return plan;
  return {
    ...plan,
    // A fetch may outlast a write, its write-back and the eviction of the new value.
    fetchMsMax: [2, 30, 200][seed % 3]!,
    writeBack: { ...plan.writeBack, waitMsMax: 50, lookMs: 5 },
    safetyMs: Math.min(plan.safetyMs, 3_000),
    clientPauseMsMax: Math.min(plan.clientPauseMsMax, 100),
    mix: { ...plan.mix, paddedLength: 200, valueBytesMax: Math.min(plan.mix.valueBytesMax, 2_000) },
    dataBytesMax: Number.POSITIVE_INFINITY,
    evictionPolicy: 'noeviction',
  };
}

/** The replicas of such a run have different amounts of memory. */
export function memoryOf(plan: Plan, seed: number, server: number): MemoryPlan {
  if (plan.fetchMsMax === undefined) return plan;
  return { ...plan, memoryBytes: [0, 1024 ** 3, 0, 70 * 1024][(seed + server) % 4]! };
}

/**
 * In every other such run, all hashes, sets and sorted sets count as large, so that their members
 * leave memory one by one. Returns a function that ends this.
 */
export function useColdMembers(plan: Plan, seed: number): (() => void) | undefined {
  if (plan.fetchMsMax === undefined || seed % 2 === 1) return undefined;
  const { count } = wholeLimits;
  wholeLimits.count = 0;
  packing.includesPageable = false;
  return () => {
    wholeLimits.count = count;
    packing.includesPageable = true;
  };
}
