// What a run with `--archive` is like.

import { randomInteger, seededRandom } from '../../faults/seeded-random.js';
import type { Plan } from '../plan.js';

export interface ArchivePlan {
  /** The mean pause between two uploads. */
  readonly periodMs: number;
  readonly keepMs: number;
  readonly backlogBytesMax: number;
  /** When the first uploader starts. */
  readonly startMs: number;
  /** An uploader's monotonic clock is so many times too fast, so that its long timeouts occur. */
  readonly clockSpeed: number;
  /** The longest delay of a message to or from a replica, and to or from the bucket. */
  readonly busMsMax: number;
  readonly bucketMsMax: number;
  /** The share of those messages that are lost. */
  readonly loss: number;
  /** The share of an uploader's steps at which it is killed. */
  readonly kills: number;
  /** The bucket is slow or dead at times. */
  readonly hasOutages: boolean;
  /** At times a second uploader starts before the first one has ended. */
  readonly hasOverlaps: boolean;
}

const KiB = 1024;
const weekMs = 7 * 24 * 3_600_000;
const downMsMax = 500;

/** A small limit is a fault, and ends with the others. */
export function backlogLimitAt({ archive, safetyMs }: Plan, nowMs: number): number {
  return nowMs < safetyMs ? archive!.backlogBytesMax : Infinity;
}

/**
 * The runs are short and compact their logs often. They neither flush nor evict, which would hide
 * half a transaction, and lack the simulator's own commands, which a restore does not know.
 */
export function withArchive(plan: Plan, seed: number): Plan {
  const random = seededRandom(Math.imul(seed, 43));
  const pick = <Item>(items: readonly Item[]): Item =>
    items[randomInteger(random, 0, items.length - 1)]!;
  const keepMs = pick([300, 1_000, weekMs, weekMs]);
  const isSingle = plan.groups === 1;
  const { hasPipelineClients: _, hasFatalCommands: __, ...rest } = plan;
  return {
    ...rest,
    archive: {
      periodMs: pick([20, 60, 200]),
      keepMs,
      backlogBytesMax: pick([0, 64 * KiB, Infinity]),
      startMs: pick([0, 0, 0, 1_500]),
      clockSpeed: pick([1, 100]),
      busMsMax: pick([1, 10, 40]),
      bucketMsMax: pick([1, 20]),
      loss: pick([0, 0.005, 0.03]),
      kills: pick([0, 0.002, 0.01]),
      hasOutages: pick([false, true, true]),
      // Deletion relies on an overlap being shorter than the time between two checks.
      hasOverlaps: keepMs === weekMs,
    },
    servers: Math.min(plan.servers, isSingle ? 3 : pick([1, 1, 3])),
    sparesMax: Math.min(plan.sparesMax, 1),
    raft: {
      ...plan.raft,
      electionTimeoutMilliseconds: 200,
      heartbeatPeriodMilliseconds: 50,
      snapshotMinLogSize: 64 * KiB,
      snapshotPeriodSeconds: 1,
      snapshotsKept: 1,
    },
    maxSegmentFileSize: 32 * KiB,
    safetyMs: Math.min(plan.safetyMs, isSingle ? 5_000 : 3_000),
    downMsMax: Math.min(plan.downMsMax, downMsMax),
    writeBack: { unsavedBytesMax: 1024 * KiB, waitMsMax: 1_000, lookMs: 1_000 },
    writeBackSliceBytes: 256 * KiB,
    memoryBytes: 1024 ** 3,
    writers: isSingle ? 3 : 1,
    clientPauseMsMax: 200,
    crossGroupClients: Math.min(plan.crossGroupClients, 2),
    readers: 0,
    mix: { ...plan.mix, flushes: 0, valueBytesMax: Math.min(plan.mix.valueBytesMax, 2_000) },
    dataBytesMax: Infinity,
    rates: { ...plan.rates, mistake: 0, clock: pick([0, plan.rates.clock, 0.5]) },
  };
}
