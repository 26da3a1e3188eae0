// The history of a running cluster. Replicas take their snapshots at different times, and any of
// them may fail, so all are leased.

import { RaftError } from '../../../../raft/internal.js';
import { DirectoryError } from '../../../disk/index.js';
import type { HistoryEvent } from '../../../group/index.js';
import { DiskError } from '../../../tooling/disk-error.js';
import { withReplica } from '../../../tooling/with-replica.js';
import {
  type Bound,
  endsAfter,
  type GroupHistory,
  isWithin,
  type OpenSource,
} from '../../offline/index.js';
import { readShards } from '../../take/backup.js';
import {
  answerMs,
  type DownloadOptions,
  type ReplicaAddress,
  ReplicaLease,
} from './replica-lease.js';

export class LeasedGroup {
  /** Not empty. The replica that reaches furthest back comes first. */
  readonly leases: readonly ReplicaLease[];
  readonly group: number;
  readonly events: readonly HistoryEvent[];

  constructor(leases: readonly ReplicaLease[]) {
    const startOf = ({ offer }: ReplicaLease) => offer.start?.index ?? Number.MAX_SAFE_INTEGER;
    this.leases = leases.toSorted((one, other) => startOf(one) - startOf(other));
    this.group = leases[0]!.offer.identity.group;
    this.events = leases.flatMap(({ offer }) => offer.events);
  }

  get start(): ReplicaLease['offer']['start'] {
    return this.leases[0]!.offer.start;
  }

  /** Without a leader, nothing is known about the time after the last entry. */
  get endMs(): number {
    const ends = this.leases.map(({ offer }) =>
      Math.max(offer.end.stamp, offer.isCurrent ? offer.nowMs : 0),
    );
    return Math.max(...ends);
  }

  history(options: DownloadOptions): GroupHistory {
    return { group: this.group, events: this.events, open: (bound) => this.#open(bound, options) };
  }

  async #open(bound: Bound, options: DownloadOptions): Promise<OpenSource | undefined> {
    const { group, start } = this;
    if (start?.index === 0 && !isWithin(start, bound)) return undefined;
    const problems: string[] = [];
    const choices = this.leases.flatMap((lease) =>
      lease.basesFor(bound, options.localSnapshots).map((base, rank) => ({ lease, base, rank })),
    );
    // An earlier base of the same replica helps only if the snapshot was damaged, so it comes last.
    for (const { lease, base } of choices.sort((one, other) => one.rank - other.rank)) {
      if (!lease.offer.isCurrent && !endsAfter(lease.offer.end, group, bound)) {
        const end = new Date(lease.offer.end.stamp).toISOString();
        problems.push(`${lease.title} is behind or has no leader, and its log ends at ${end}`);
        continue;
      }
      try {
        return await lease.open(base, options);
      } catch (error) {
        if (error instanceof RaftError) problems.push(`the history of ${lease.title} is damaged`);
        else if (!(error instanceof DirectoryError) || error instanceof DiskError) throw error;
        else problems.push(`${lease.title}: ${error.message}`);
      }
    }
    if (problems.length > 0 || start === undefined) {
      throw unreadable(`group ${group}`, problems.length > 0 ? problems : ['it has none']);
    }
    throw new DirectoryError(
      `Cannot go back that far: the history of group ${group} begins at ` +
        `${new Date(start.stamp).toISOString()}, index ${start.index}`,
    );
  }
}

export interface ClusterHistory {
  readonly clusterId: string;
  /** The median of the servers' clocks. That of this machine may differ. */
  readonly nowMs: number;
  readonly archive: string | undefined;
  /** Ascending. */
  readonly groups: readonly LeasedGroup[];
  end(): Promise<unknown>;
}

/** Throws `DirectoryError` unless a replica of each group answers. */
export async function leaseHistory(address: ReplicaAddress): Promise<ClusterHistory> {
  const shards = await withReplica(address, readShards, answerMs);
  const begin = (connect: string) =>
    ReplicaLease.begin({ ...address, connect }).catch((error: Error) => error);
  const outcomes = await Promise.all(
    shards.map(({ replicas }) => Promise.all(replicas.map(begin))),
  );
  const byShard = outcomes.map((each) => each.filter((it) => it instanceof ReplicaLease));
  const leases = byShard.flat();
  const end = () => Promise.all(leases.map((lease) => lease.end()));
  const failed = byShard.findIndex((each) => each.length === 0);
  if (failed >= 0) {
    await end();
    const reasons = outcomes[failed]!.map((error) => (error as Error).message);
    throw unreadable(`group ${failed + 1} of ${shards.length}`, reasons);
  }
  const clocks = leases.map(({ offer }) => offer.nowMs).sort((one, other) => one - other);
  return {
    clusterId: leases[0]!.offer.identity.clusterId,
    nowMs: clocks[Math.floor((clocks.length - 1) / 2)]!,
    archive: leases.find(({ offer }) => offer.archive !== undefined)?.offer.archive,
    groups: byShard.map((each) => new LeasedGroup(each)).sort((a, b) => a.group - b.group),
    end,
  };
}

function unreadable(what: string, reasons: readonly string[]): DirectoryError {
  return new DirectoryError(
    `Cannot read the history of ${what}: ${[...new Set(reasons)].join('; ')}`,
  );
}
