// Builds the state of all groups at an earlier time, outside the servers.

import { nodeFiles } from '../../../raft/internal.js';
import {
  type Bound,
  checkListedFiles,
  checkOneCluster,
  type OpenSource,
  openSources,
  type PastMoment,
  replayHistories,
  storedHistories,
  withBackups,
} from '../../admin/index.js';
import { DirectoryError } from '../../disk/index.js';
import { type DecryptionArguments, localSources } from '../buckets.js';
import { intactSources } from '../intact-sources.js';
import { bytesToRead, type Progress } from '../progress.js';
import { type ClusterHistory, leaseHistory } from './cluster-history.js';
import { clusterEvents } from './events.js';
import type { ReplicaAddress } from './replica-lease.js';
import { parseUntil } from './until.js';

export interface PastRequest extends DecryptionArguments {
  /** Any port of a running cluster. It needs `until`. */
  readonly cluster?: ReplicaAddress | undefined;
  /** Backups and directories of stopped servers. With `cluster`, its log continues them. */
  readonly from?: readonly string[] | undefined;
  /** The text of `untilOption`. */
  readonly until: string | undefined;
  /** Returns an existing directory, which the caller removes. */
  readonly scratch: () => string;
  readonly progress: Progress;
}

export interface PastCluster extends PastMoment {
  readonly clusterId: string;
  /** `from`, with a local copy in place of each backup in a bucket. */
  readonly paths: readonly string[];
}

/** Holds the history with leases while it runs. Throws `DirectoryError` or `RaftError`. */
export async function buildPastCluster(request: PastRequest): Promise<PastCluster> {
  const { scratch, progress } = request;
  const until = parseUntil(request.until);
  const cluster = request.cluster && (await leaseHistory(request.cluster));
  // A relative time must not depend on how long a download takes.
  const nowMs = cluster?.nowMs ?? Date.now();
  const opened: OpenSource[] = [];
  try {
    const paths = await localSources(request, scratch);
    for (const path of paths) {
      progress.begin(`reading "${path}"`, bytesToRead(path));
      opened.push(...openSources(path, progress.reading(nodeFiles)));
      await checkListedFiles(path);
    }
    const origins = cluster === undefined ? opened : [cluster, ...opened];
    checkOneCluster(origins, 'restore');
    for (const [at, source] of opened.entries()) opened[at] = withBackups(source, opened);
    const stored = await intactSources(opened, 'restore', scratch, progress);
    const localSnapshots = stored.flatMap(({ snapshots }) => snapshots);
    const histories =
      cluster?.groups.map((group) => group.history({ localSnapshots, scratch, progress })) ??
      storedHistories(stored);
    const bound = until(nowMs, clusterEvents(histories));
    if (cluster !== undefined) checkIsPast(bound, cluster);
    const options = { isComplete: cluster !== undefined, scratch, progress };
    const moment = await replayHistories(histories, bound, options);
    return { ...moment, paths, clusterId: origins[0]!.clusterId };
  } finally {
    for (const source of opened) source.close();
    await cluster?.end();
  }
}

/** A time in the future is probably in the wrong zone, and would include the mistake. */
function checkIsPast(bound: Bound, { nowMs, groups }: ClusterHistory): void {
  if (bound.kind === 'all') throw new DirectoryError('Give --until, such as --until 10m');
  if (bound.kind !== 'time' || bound.ms <= Math.max(nowMs, ...groups.map((it) => it.endMs))) return;
  const [asked, now] = [bound.ms, nowMs].map((ms) => new Date(ms).toISOString());
  throw new DirectoryError(
    `Cannot go to ${asked}: that is in the future. It is ${now} on the servers`,
  );
}
