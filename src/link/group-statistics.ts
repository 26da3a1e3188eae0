// The statistics message: a leader's answer when a base port needs INFO, SLOWLOG or a snapshot.

import type {
  FeedStatistics,
  ScriptCounts,
  SearchStatistics,
  SlotRange,
} from '../../sqlite-sm/internal.js';
import type { SlowLogEntry } from '../statistics/index.js';
import type { WriteFlowReport } from './write-flow.js';

/** The keys of a database. */
export interface KeyCounts {
  readonly keys: number;
  readonly expires: number;
  /** How long keys with an expiry have left, on average: an estimate. */
  readonly averageTtlMs: number;
  /** Hashes that have a field with an expiry. Leaders of earlier releases omit it. */
  readonly volatileHashes?: number;
}

/** A leader's report about its snapshots. */
export interface SnapshotReport {
  readonly isTaking: boolean;
  /** The last entry in the newest one, and when it was taken; 0 when there is none. */
  readonly index: number;
  readonly savedMs: number;
  readonly appliedIndex: number;
  /** Why the last attempt failed; empty when it did not. */
  readonly error: string;
  /** Changed keys since the newest one. For releases before 0.7.0: log entries. */
  readonly changes: number;
  /** The earliest state that can be rebuilt. Leaders of earlier releases omit it. */
  readonly historyStart?: { readonly index: number; readonly stamp: number };
}

/** What has happened since the last statistics message on the same link. */
export interface Activity {
  /** Of the whole group. */
  readonly keyspace: KeyspaceActivity;
  /** Of the commands that came on this link. */
  readonly commands: readonly {
    readonly name: string;
    readonly microseconds: number;
    readonly histogram: readonly number[];
  }[];
  /** Oldest first. `number` is the request number, by which the sender finds the client. */
  readonly slow: readonly (Pick<SlowLogEntry, 'at' | 'microseconds' | 'args'> & {
    readonly number: number;
  })[];
}

export const keyspaceCounters = [
  'hits',
  'misses',
  'expired',
  'expiredElements',
  'evicted',
  'evictedScripts',
] as const;

export type KeyspaceActivity = Record<(typeof keyspaceCounters)[number], number>;

/** Leaders of earlier releases omit the optional fields. */
export interface GroupStatistics {
  /** By database. */
  readonly databases: readonly KeyCounts[];
  /** The slots whose keys were counted. */
  readonly slots?: readonly SlotRange[];
  readonly scripts: ScriptCounts;
  readonly snapshots?: SnapshotReport;
  readonly search?: SearchStatistics;
  readonly feeds?: FeedStatistics;
  readonly writes?: WriteFlowReport | undefined;
  readonly activity?: Activity;
}
