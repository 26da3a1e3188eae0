// Merges the reports of replicas: pure functions.

import { slotCount, slotsIn } from '../../../sqlite-sm/internal.js';
import {
  clusterEvents,
  earliestCommonMs,
  type GroupRecord,
  type HistoryReport,
  idOfRisk,
  type ReplicaEvents,
  type ReplicaRisks,
  type ReplicaSlots,
  type ShardingReport,
  type SlotUsage,
  type SparseCounts,
} from '../../cluster/index.js';
import { byMetric } from '../../statistics/index.js';
import { adviceFor } from './sharding-advice.js';

/** Only the replica that answers a request counts it, so the loads add up. */
export function mergeSlots(
  reports: readonly ReplicaSlots[],
  groups: readonly Pick<GroupRecord, 'group' | 'slots'>[],
): Omit<SlotUsage, 'seconds' | 'unknownServers'> {
  const sizes = reports.flatMap((report) => report.sizes ?? []);
  // Two leaders may report the same slot, if it or the leadership has moved meanwhile.
  const sizeOf = (metric: 'keys' | 'bytes') =>
    combine(
      sizes.map((it) => it[metric]),
      Math.max,
    );
  const isReported = slotsIn(sizes.flatMap(({ slots }) => slots));
  const unknown = groups.filter(({ slots }) =>
    slots.some(([first, last]) => isReported.subarray(first, last + 1).includes(0)),
  );
  return {
    keys: sizeOf('keys'),
    bytes: sizeOf('bytes'),
    ...byMetric((metric) =>
      combine(
        reports.map(({ load }) => load[metric]),
        add,
      ),
    ),
    unknownGroups: unknown.map(({ group }) => group),
  };
}

/** Counts have two decimals. */
function add(one: number, other: number): number {
  return Math.round((one + other) * 100) / 100;
}

function combine(parts: readonly SparseCounts[], join: typeof add): number[] {
  const counts = new Array<number>(slotCount).fill(0);
  for (const pairs of parts) {
    for (let at = 0; at < pairs.length; at += 2) {
      const slot = pairs[at]!;
      counts[slot] = join(counts[slot]!, pairs[at + 1]!);
    }
  }
  return counts;
}

export function mergeRisks(
  reports: readonly ReplicaRisks[],
): Pick<ShardingReport, 'since' | 'findings' | 'isTruncated'> {
  // A reset also covers the replicas that were down at the time.
  const resetMs = Math.max(0, ...reports.map((report) => report.resetMs));
  const sinceMs = Math.max(resetMs, Math.min(...reports.map((report) => report.sinceMs)));
  const risks = reports.flatMap((report) => report.risks).filter(({ atMs }) => atMs > resetMs);
  const latest = new Map(risks.sort((a, b) => a.atMs - b.atMs).map((it) => [idOfRisk(it), it]));
  return {
    since: reports.length === 0 ? null : new Date(sinceMs).toISOString(),
    findings: [...latest.keys()].sort().map((id) => {
      const { atMs, ...risk } = latest.get(id)!;
      return { ...risk, lastSeen: new Date(atMs).toISOString(), ...adviceFor(risk.reason) };
    }),
    isTruncated: reports.some(({ droppedMs }) => droppedMs > resetMs),
  };
}

/** A group can go back as far as the replica with the longest history. */
export function mergeHistory(
  reports: readonly ReplicaEvents[],
  groups: readonly number[],
): Omit<HistoryReport, 'unknownServers'> {
  const startOf = (wanted: number) =>
    reports
      .flatMap(({ group, start }) => (group === wanted && start !== undefined ? [start] : []))
      .sort((one, other) => one.index - other.index)[0];
  const fromMs = earliestCommonMs(groups.map(startOf));
  if (fromMs === undefined) return { fromMs: null, events: [] };
  const events = clusterEvents(reports).filter(({ stamp }) => stamp > fromMs);
  return { fromMs, events: events.map(({ parts: _, ...event }) => event) };
}
