// What a run with `--searches` is like.

import { randomInteger, seededRandom } from '../../faults/seeded-random.js';
import type { Plan, PlanChanges } from '../plan.js';

export interface SearchPlan {
  readonly keyType: 'HASH' | 'JSON';
  readonly database: string;
  readonly writers: number;
  /** Bytes in a document that no index has. They fill the log, and may be left to live.db. */
  readonly paddingMax: number;
  readonly segmentDocumentsMax: number;
  readonly backlogMax: number;
  /** Steps in a slice of a replica's search engine, and the time that a step takes at most. */
  readonly yieldsMax: number;
  readonly yieldMsMax: number;
  /** Some steps take much longer, so that slots move between the answers of two groups. */
  readonly hasStalls: boolean;
  /** The last group has no slots at first, so it gets the indexes with its first ones. */
  readonly hasEmptyGroup: boolean;
}

const safetyMsMax = 2_000;
const sparesMax = 2;
const downMsMax = 500;
const slotPlansPerSecondMin = 2;

/**
 * The searching clients take the place of the usual ones, and rely on their keys. The runs are short
 * and have few servers, because a search needs every group.
 */
export function withSearches(plan: Plan, seed: number, changes: PlanChanges): Plan {
  if (changes.searches !== true) return plan;
  const random = seededRandom(Math.imul(seed, 41));
  const pick = <Item>(items: readonly Item[]): Item =>
    items[randomInteger(random, 0, items.length - 1)]!;
  const isMoving = plan.slotPlansPerSecond > 0;
  const isSingleShard = pick([false, true]) && plan.mix.otherDatabase !== '1';
  const hasStalls = isMoving && seed % 3 === 2;
  const { hasPipelineClients: _, ...rest } = plan;
  return {
    ...rest,
    searches: {
      keyType: pick(['HASH', 'HASH', 'JSON']),
      database: isSingleShard ? plan.mix.otherDatabase : '0',
      writers: Math.min(3, changes.clientsMax ?? 3),
      paddingMax: pick([0, 500, 3_000]),
      segmentDocumentsMax: pick([2, 4, 16]),
      backlogMax: pick([4, 16, 1_000]),
      yieldsMax: pick([1, 3, 10]),
      yieldMsMax: pick([0.05, 0.5, 1]),
      hasStalls,
      hasEmptyGroup: pick([false, true]) && isMoving,
    },
    servers: Math.min(plan.servers, plan.groups === 1 ? 3 : pick([1, 1, 3])),
    sparesMax: Math.min(plan.sparesMax, sparesMax),
    raft: { ...plan.raft, electionTimeoutMilliseconds: 300, heartbeatPeriodMilliseconds: 75 },
    safetyMs: Math.min(plan.safetyMs, safetyMsMax),
    downMsMax: Math.min(plan.downMsMax, downMsMax),
    slotPlansPerSecond: isMoving ? Math.max(plan.slotPlansPerSecond, slotPlansPerSecondMin) : 0,
    writers: 0,
    readers: 0,
    crossGroupClients: changes.twoPhase === true ? plan.crossGroupClients : 0,
    mix: { ...plan.mix, flushes: 0, expiring: 0, collections: 0 },
    dataBytesMax: Number.POSITIVE_INFINITY,
  };
}
