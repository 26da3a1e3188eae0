// Builds the state of all groups at an earlier time, outside the servers.

import { nodeFiles } from '../../../../raft/internal.js';
import { clusterEvents } from '../../../cluster/index.js';
import { DirectoryError } from '../../../disk/index.js';
import { type DecryptionArguments, localSources } from '../../../tooling/buckets.js';
import { DiskError } from '../../../tooling/disk-error.js';
import { UsageError } from '../../../tooling/exit.js';
import { bytesToRead, type Progress } from '../../../tooling/progress.js';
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
} from '../../offline/index.js';
import { type ArchiveReader, findArchive } from '../find-archive.js';
import { intactSources } from '../intact-sources.js';
import { type ClusterHistory, pinHistory } from './cluster-history.js';
import type { ReplicaAddress } from './replica-pin.js';
import { parseUntil, untilTextOf } from './until.js';

export interface PastRequest extends DecryptionArguments {
  /** Any port of a running cluster. It needs `until`. */
  readonly cluster?: ReplicaAddress | undefined;
  /**
   * An archive, or backups and directories of stopped servers. With `cluster`, its log continues
   * these.
   */
  readonly from?: readonly string[] | undefined;
  /** Take each group of an archive as far as it goes. */
  readonly salvage?: boolean | undefined;
  /** Fail if an archive ends more than this before `until`. */
  readonly stepBackMsMax?: number;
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
  /** The address of the manifest, if the state is from an archive. `paths` then has its users. */
  readonly manifest?: string;
  /** A value of --until that means this state at any later time, if one is needed for that. */
  readonly until?: string | undefined;
}

type BoundOf = (histories: Parameters<typeof clusterEvents>[0]) => Bound;

/** Holds the history with pins while it runs. Throws `DirectoryError` or `RaftError`. */
export async function buildPastCluster(request: PastRequest): Promise<PastCluster> {
  const until = parseUntil(request.until);
  const cluster = request.cluster && (await pinHistory(request.cluster));
  // A relative time must not depend on how long a download takes.
  const nowMs = cluster?.nowMs ?? Date.now();
  const boundOf: BoundOf = (histories) => until(nowMs, clusterEvents(histories));
  const given = { ...request, clusterId: cluster?.clusterId };
  try {
    const archive = await findArchive(request.from ?? [], given);
    if (archive !== undefined) return await fromArchive(archive, request, cluster, boundOf);
    if (request.salvage) throw new UsageError('--salvage needs an archive in --from');
    return await fromServers(request, cluster, boundOf).catch(async (error) => {
      const isOfHistory = error instanceof DirectoryError && !(error instanceof DiskError);
      if (cluster?.archive === undefined || request.from?.length || !isOfHistory) throw error;
      try {
        return await fromArchive(await archiveOf(cluster, request), request, cluster, boundOf);
      } catch (cause) {
        const { message } = cause as Error;
        if (message === error.message) throw error;
        throw new DirectoryError(`${error.message}. From the archive: ${message}`, { cause });
      }
    });
  } finally {
    await cluster?.end();
  }
}

/** The archive of a cluster that has one. */
export async function archiveOf(
  { archive: location, clusterId }: ClusterHistory,
  args: DecryptionArguments,
): Promise<ArchiveReader> {
  const archive = await findArchive([location!], { ...args, clusterId });
  if (archive?.summary.clusterId === clusterId) return archive;
  throw new DirectoryError(`"${location}" has no archive of this cluster, as seen from here`);
}

async function fromArchive(
  archive: ArchiveReader,
  request: PastRequest,
  cluster: ClusterHistory | undefined,
  boundOf: BoundOf,
): Promise<PastCluster> {
  const { summary } = archive;
  checkOneCluster([summary, cluster ?? summary], 'restore');
  // The last event may not be archived yet.
  const bound = boundOf([...summary.groups, ...(cluster?.groups ?? [])]);
  const nowMs = Math.max(Date.now(), summary.ranges.at(-1)?.untilMs ?? 0);
  if (cluster !== undefined) checkIsPast(bound, cluster);
  else if (bound.kind === 'time') checkIsPast(bound, { nowMs, groups: [] }, 'here');
  const replayed = await archive.replay(bound, request);
  // The archive goes on, so what ends with it now would be a later state next time.
  const isExact =
    bound.kind === 'index' || (bound.kind === 'time' && bound.ms === replayed.reachedMs);
  const reached: Bound =
    isExact || request.salvage ? bound : { kind: 'time', ms: replayed.reachedMs };
  const past = { ...replayed, until: untilTextOf(reached) };
  if (bound.kind !== 'time' || bound.ms - past.reachedMs <= (request.stepBackMsMax ?? Infinity))
    return past;
  const [asked, end] = [bound.ms, past.reachedMs].map((ms) => new Date(ms).toISOString());
  throw new DirectoryError(`Cannot go to ${asked}: the nearest earlier time is ${end}`);
}

async function fromServers(
  request: PastRequest,
  cluster: ClusterHistory | undefined,
  boundOf: BoundOf,
): Promise<PastCluster> {
  const { scratch, progress } = request;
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
    const bound = boundOf(histories);
    if (cluster !== undefined) checkIsPast(bound, cluster);
    const options = { isComplete: cluster !== undefined, scratch, progress };
    const moment = await replayHistories(histories, bound, options);
    return { ...moment, paths, clusterId: origins[0]!.clusterId, until: untilTextOf(bound) };
  } finally {
    for (const source of opened) source.close();
  }
}

/** A time in the future is probably in the wrong zone, and would include the mistake. */
function checkIsPast(
  bound: Bound,
  { nowMs, groups }: Pick<ClusterHistory, 'nowMs' | 'groups'>,
  where = 'on the servers',
): void {
  if (bound.kind === 'all') throw new DirectoryError('Give --until, such as --until 10m');
  if (bound.kind !== 'time' || bound.ms <= Math.max(nowMs, ...groups.map((it) => it.endMs))) return;
  const [asked, now] = [bound.ms, nowMs].map((ms) => new Date(ms).toISOString());
  throw new DirectoryError(`Cannot go to ${asked}: that is in the future. It is ${now} ${where}`);
}
