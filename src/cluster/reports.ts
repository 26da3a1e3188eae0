// Reports that a server collects from all replicas of the cluster. Clients get them as JSON.

import type { ShardingRisk, SlotRange } from '../../sqlite-sm/internal.js';
import type { LoadMetric } from '../statistics/index.js';
import type { ClusterEvent, GroupEvents } from './history-events.js';
import type { HistoryStart } from './history-start.js';

export type ReportRequest =
  /** Without `seconds`: the load since each replica started, and no bytes. */
  | { readonly kind: 'slots'; readonly seconds?: number }
  | { readonly kind: 'sharding'; readonly resets: boolean }
  | { readonly kind: 'history' };

/** A server with replicas that are missing from a report. */
export interface UnknownServer {
  readonly server: number;
  readonly why: 'older' | 'silent';
}

/** The arrays are indexed by slot. */
export interface SlotUsage extends Readonly<Record<LoadMetric | 'keys' | 'bytes', number[]>> {
  /** The time during which the load was measured. */
  readonly seconds: number;
  /** No leader reported some of their slots, which have 0 keys and bytes here. */
  readonly unknownGroups: readonly number[];
  readonly unknownServers: readonly UnknownServer[];
}

export interface ShardingFinding extends ShardingRisk {
  /** An ISO time. */
  readonly lastSeen: string;
  readonly problem: string;
  readonly remedy: string;
}

export interface ShardingReport {
  /** More than one group has slots. */
  readonly isSharded: boolean;
  /** The ISO time from which on requests were observed; null if no replica has reported. */
  readonly since: string | null;
  readonly findings: readonly ShardingFinding[];
  /** There were more findings with the same reasons. */
  readonly isTruncated: boolean;
  readonly unknownServers: readonly UnknownServer[];
}

/** Times are milliseconds since the epoch. */
export interface HistoryReport {
  /** Null if a group has no history, or none of its replicas has reported. */
  readonly fromMs: number | null;
  /** Those after `fromMs`, oldest first. */
  readonly events: readonly Omit<ClusterEvent, 'parts'>[];
  readonly unknownServers: readonly UnknownServer[];
}

export type ClusterReport = SlotUsage | ShardingReport | HistoryReport;

/** Slots and their values take turns. Slots with the value 0 are left out. */
export type SparseCounts = readonly number[];

/** One replica's part of `SlotUsage`. */
export interface ReplicaSlots {
  readonly load: Readonly<Record<LoadMetric, SparseCounts>>;
  /** Only from a leader. */
  readonly sizes?: {
    readonly slots: readonly SlotRange[];
    readonly keys: SparseCounts;
    readonly bytes: SparseCounts;
  };
}

/** One replica's part of `ShardingReport`. Times are milliseconds since the epoch. */
export interface ReplicaRisks {
  readonly sinceMs: number;
  /** The last reset, or 0. */
  readonly resetMs: number;
  /** When the newest risk that did not fit was seen, or 0. */
  readonly droppedMs: number;
  readonly risks: readonly (ShardingRisk & { readonly atMs: number })[];
}

/** One replica's part of `HistoryReport`. */
export interface ReplicaEvents extends GroupEvents {
  readonly start: HistoryStart | undefined;
}

export type ReplicaReport = ReplicaSlots | ReplicaRisks | ReplicaEvents;

export function idOfRisk({ reason, kind, database, keyPrefix = '', name }: ShardingRisk): string {
  return `${reason} ${database} ${keyPrefix} ${kind} ${name}`;
}

/** How long a replica may take. Measuring bytes means visiting every key. */
export function reportMsMax(request: ReportRequest): number {
  const seconds = request.kind === 'slots' ? request.seconds : undefined;
  return seconds === undefined ? 5000 : 1000 * (seconds + 300);
}
