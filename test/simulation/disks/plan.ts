// Runs on disks of a finite size, with a writer that would fill them. Snapshots are slow and never
// due, so only the disk account and the write gate keep the log within its allowance.

import type { Plan, PlanChanges } from '../plan.js';

const KiB = 1024;
const MiB = 1024 * KiB;

export interface DiskPlan {
  readonly capacityBytes: number;
  readonly minFreeBytes: number;
  /** Added to each operation on the files of a snapshot. */
  readonly snapshotMs: number;
}

export const floodBytesPerSecond = 800 * KiB;
export const floodCommandBytes = 16 * KiB;

export function withFiniteDisks(plan: Plan, seed: number, { disks }: PlanChanges): Plan {
  if (disks !== true) return plan;
  const capacityBytes = [8, 9, 12][seed % 3]! * MiB;
  return {
    ...plan,
    disks: { capacityBytes, minFreeBytes: 4 * MiB, snapshotMs: [50, 600][seed % 2]! },
    servers: 3,
    safetyMs: Math.min(plan.safetyMs, 8_000),
    maxSegmentFileSize: 64 * KiB,
    diskMsMax: Math.min(plan.diskMsMax, 2),
    delayMsMax: Math.min(plan.delayMsMax, 3),
    raft: {
      ...plan.raft,
      entryBytesMax: floodCommandBytes,
      inFlightAppendsMax: 16,
      snapshotMinLogSize: 1024 * MiB,
      snapshotPeriodSeconds: 3600,
    },
    mix: { ...plan.mix, valueBytesMax: Math.min(plan.mix.valueBytesMax, 2_000) },
    // These would shorten the log, or fill the disk behind the back of the account.
    rates: { ...plan.rates, snapshot: 0, fullDisk: 0 },
  };
}
