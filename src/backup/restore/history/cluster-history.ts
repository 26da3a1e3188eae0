// The history of a running cluster. Replicas take their snapshots at different times, and any of
// them may fail, so all are pinned.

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
import { answerMs, type DownloadOptions, type ReplicaAddress, ReplicaPin } from './replica-pin.js';

export class PinnedGroup {
  /** Not empty. The replica that reaches furthest back comes first. */
  readonly pins: readonly ReplicaPin[];
  readonly group: number;
  readonly events: readonly HistoryEvent[];

  constructor(pins: readonly ReplicaPin[]) {
    const startOf = ({ offer }: ReplicaPin) => offer.start?.index ?? Number.MAX_SAFE_INTEGER;
    this.pins = pins.toSorted((one, other) => startOf(one) - startOf(other));
    this.group = pins[0]!.offer.identity.group;
    this.events = pins.flatMap(({ offer }) => offer.events);
  }

  get start(): ReplicaPin['offer']['start'] {
    return this.pins[0]!.offer.start;
  }

  /** Without a leader, nothing is known about the time after the last entry. */
  get endMs(): number {
    const ends = this.pins.map(({ offer }) =>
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
    const choices = this.pins.flatMap((pin) =>
      pin.basesFor(bound, options.localSnapshots).map((base, rank) => ({ pin, base, rank })),
    );
    // An earlier base of the same replica helps only if the snapshot was damaged, so it comes last.
    for (const { pin, base } of choices.sort((one, other) => one.rank - other.rank)) {
      if (!pin.offer.isCurrent && !endsAfter(pin.offer.end, group, bound)) {
        const end = new Date(pin.offer.end.stamp).toISOString();
        problems.push(`${pin.title} is behind or has no leader, and its log ends at ${end}`);
        continue;
      }
      try {
        return await pin.open(base, options);
      } catch (error) {
        if (error instanceof RaftError) problems.push(`the history of ${pin.title} is damaged`);
        else if (!(error instanceof DirectoryError) || error instanceof DiskError) throw error;
        else problems.push(`${pin.title}: ${error.message}`);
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
  readonly groups: readonly PinnedGroup[];
  end(): Promise<unknown>;
}

/** Throws `DirectoryError` unless a replica of each group answers. */
export async function pinHistory(address: ReplicaAddress): Promise<ClusterHistory> {
  const shards = await withReplica(address, readShards, answerMs);
  const begin = (connect: string) =>
    ReplicaPin.begin({ ...address, connect }).catch((error: Error) => error);
  const outcomes = await Promise.all(
    shards.map(({ replicas }) => Promise.all(replicas.map(begin))),
  );
  const byShard = outcomes.map((each) => each.filter((it) => it instanceof ReplicaPin));
  const pins = byShard.flat();
  const end = () => Promise.all(pins.map((pin) => pin.end()));
  const failed = byShard.findIndex((each) => each.length === 0);
  if (failed >= 0) {
    await end();
    const reasons = outcomes[failed]!.map((error) => (error as Error).message);
    throw unreadable(`group ${failed + 1} of ${shards.length}`, reasons);
  }
  const clocks = pins.map(({ offer }) => offer.nowMs).sort((one, other) => one - other);
  return {
    clusterId: pins[0]!.offer.identity.clusterId,
    nowMs: clocks[Math.floor((clocks.length - 1) / 2)]!,
    archive: pins.find(({ offer }) => offer.archive !== undefined)?.offer.archive,
    groups: byShard.map((each) => new PinnedGroup(each)).sort((a, b) => a.group - b.group),
    end,
  };
}

function unreadable(what: string, reasons: readonly string[]): DirectoryError {
  return new DirectoryError(
    `Cannot read the history of ${what}: ${[...new Set(reasons)].join('; ')}`,
  );
}
