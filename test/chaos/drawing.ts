// What a fault is given, and how it draws its victims.

import { randomInteger } from '../faults/seeded-random.js';
import type { ChaosCluster } from './chaos-cluster.js';
import type { ChaosServer } from './chaos-server.js';

export interface FaultContext {
  readonly cluster: ChaosCluster;
  readonly random: () => number;
  /** How long it lasts. */
  readonly holdMs: number;
  readonly tell: (words: string) => void;
}

const leaderChance = 0.5;

/** One that runs, as often as not one that leads a group. */
export async function drawServer(context: FaultContext): Promise<ChaosServer | undefined> {
  const { cluster, random } = context;
  const wantsLeader = random() < leaderChance;
  const place = random();
  const leader = wantsLeader ? await cluster.leader(drawGroup(context)) : undefined;
  if (leader !== undefined && !leader.isJoining) return leader;
  const running = cluster.servers.filter(({ isAwake, isJoining }) => isAwake && !isJoining);
  return running[Math.floor(place * running.length)];
}

export function drawGroup({ cluster: { groups }, random }: FaultContext): number {
  return groups[randomInteger(random, 0, groups.length - 1)]!;
}

export function shuffled<T>(items: readonly T[], random: () => number): T[] {
  const keyed = items.map((item) => ({ item, key: random() }));
  return keyed.sort((a, b) => a.key - b.key).map(({ item }) => item);
}

export function drawOf<T>(items: readonly T[], random: () => number): T {
  return items[randomInteger(random, 0, items.length - 1)]!;
}
