// What a run with `--feeds` is like.

import { feedLimits } from '../../../sqlite-sm/feeds/limits.js';
import { randomInteger, seededRandom } from '../../faults/seeded-random.js';
import type { FaultName, Plan, PlanChanges } from '../plan.js';

export interface FeedPlan {
  readonly writers: number;
  readonly hasFlushes: boolean;
  /** The last group has no slots at first, so it may get the feed with its first ones. */
  readonly hasEmptyGroup: boolean;
  readonly outboxBytes: number;
  readonly scannedKeys: number;
}

const safetyMsMax = 1_200;
const downMsMax = 200;
const slotPlansPerSecond = 1.5;
/** The runs are so short that most of them would lack these faults. */
const ratesMin = { crash: 0.6, partition: 0.5, snapshot: 0.8 };

/** The feed's writers replace the usual clients. */
export function withFeeds(plan: Plan, seed: number, changes: PlanChanges): Plan {
  if (changes.feeds !== true) return plan;
  const random = seededRandom(Math.imul(seed, 43));
  const pick = <Item>(items: readonly Item[]): Item =>
    items[randomInteger(random, 0, items.length - 1)]!;
  const isMoving = plan.groups > 1 && changes.slotMoves !== false;
  const rates = { ...plan.rates };
  for (const [name, rate] of Object.entries(ratesMin) as [FaultName, number][]) {
    if (!changes.without?.includes(name)) rates[name] = Math.max(rates[name], rate);
  }
  const { hasPipelineClients: _, ...rest } = plan;
  return {
    ...rest,
    feeds: {
      writers: 4,
      hasFlushes: random() < 0.2,
      hasEmptyGroup: random() < 0.2 && isMoving,
      outboxBytes: random() < 0.25 ? pick([400, 1_200]) : feedLimits.outboxBytes,
      scannedKeys: pick([1, 1, 8]),
    },
    rates,
    servers: plan.groups === 1 ? 3 : pick([1, 1, 1, 3]),
    sparesMax: Math.min(plan.sparesMax, 1),
    raft: {
      ...plan.raft,
      electionTimeoutMilliseconds: 300,
      heartbeatPeriodMilliseconds: 75,
      // Continuous snapshots and write-backs would take most of the processor time.
      snapshotMinLogSize: 1024 ** 2,
      snapshotPeriodSeconds: 3600,
    },
    writeBack: { unsavedBytesMax: pick([5_000, 20_000]), waitMsMax: 500, lookMs: 100 },
    writeBackSliceBytes: Math.max(plan.writeBackSliceBytes, 200),
    safetyMs: Math.min(plan.safetyMs, safetyMsMax),
    downMsMax: Math.min(plan.downMsMax, downMsMax),
    diskMsMax: Math.min(plan.diskMsMax, 2),
    delayMsMax: Math.min(plan.delayMsMax, 5),
    slotPlansPerSecond: isMoving ? slotPlansPerSecond : 0,
    writers: 0,
    readers: 0,
    crossGroupClients: 0,
    mix: { ...plan.mix, flushes: 0, expiring: 0, collections: 0 },
    dataBytesMax: Number.POSITIVE_INFINITY,
  };
}

/** The limits are global. Returns a function that restores them. */
export function useFeedLimits({ outboxBytes, scannedKeys }: FeedPlan): () => void {
  const before = { ...feedLimits };
  const outboxBytesMin = Math.min(before.outboxBytesMin, outboxBytes);
  Object.assign(feedLimits, { outboxBytes, outboxBytesMin, scannedKeys });
  return () => Object.assign(feedLimits, before);
}
