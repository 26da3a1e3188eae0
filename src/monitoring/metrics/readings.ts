// What a port sends to its server for `/metrics` and the dashboard. It is plain data, so that it
// can cross from one thread to another.

import { nodeClock } from '../../../raft/internal.js';
import type { FeedReport, SearchStatistics } from '../../../sqlite-sm/internal.js';
import type { Standing } from '../../cluster/index.js';
import type { ServerContext } from '../../frontend/index.js';
import type { WriteFlowReport } from '../../link/index.js';
import type { KeyUses } from '../../statistics/index.js';
import type { Reading } from './families/family.js';
import { metricFamilies } from './families/index.js';
import { type MemberLag, membersOf } from './raft.js';

export interface PortReadings {
  /** 0 at the proxy. */
  readonly group: number;
  /** The counters began anew when this changed. */
  readonly resetCount: number;
  /** By the order of `metricFamilies`. */
  readonly readings: readonly Reading[];
  /** Only when they were asked for. */
  readonly details?: PortDetails;
}

/** What only the dashboard shows. */
export interface PortDetails {
  readonly keyUses: KeyUses;
  /** The newest first. */
  readonly slowCommands: readonly SlowCommand[];
  readonly replica?: ReplicaDetails;
}

export interface SlowCommand {
  /** Seconds since 1970. */
  readonly at: number;
  readonly microseconds: number;
  /** Cut as in SLOWLOG. A client has chosen them, so they may hold anything. */
  readonly words: readonly string[];
}

/** Other servers get it in `Vitals`, so a later release may add fields, and changes none. */
export interface ReplicaDetails {
  readonly isLeader: boolean;
  readonly term: number;
  readonly standing: Standing;
  /** 0 while it knows a leader. */
  readonly leaderlessMs: number;
  readonly keys: number;
  /** Left out without indexes. */
  readonly search?: SearchStatistics;
  /** At the leader: the first few indexes that have failed documents. Left out without any. */
  readonly indexesWithFailures?: readonly { readonly db: number; readonly name: string }[];
  /** At the leader. Left out without change feeds. */
  readonly feeds?: readonly FeedReport[];
  /** At the leader. */
  readonly writes?: WriteFlowReport;
  /**
   * How far back its history reaches. Left out unless the disk has no room for the whole window.
   */
  readonly shortHistorySeconds?: number;
  readonly hasSnapshotFailed: boolean;
  /** At the leader, the other members. */
  readonly members: readonly MemberLag[];
  /** Snapshots that it sends: this is how a replica on the move gets its data. */
  readonly transfers: readonly {
    readonly server: number;
    readonly doneBytes: number;
    readonly totalBytes: number;
  }[];
}

/** A port that can be read. It calls `send` once. */
export interface MeasuredPort {
  read(wantsDetails: boolean, send: (readings: PortReadings) => void): void;
}

/** For a port on this thread. */
export function measuredPort(
  context: ServerContext,
): MeasuredPort & { readonly context: ServerContext } {
  return {
    context,
    read: (wantsDetails, send) => send(readPort(context, wantsDetails, nodeClock.monotonicMs())),
  };
}

const slowCommandsMax = 10;
const indexesMax = 10;

/** Chosen once, because a server reads up to a hundred ports for each scrape. */
const readers = metricFamilies.map(({ from, read }, at) => ({ at, from, read }));
const proxyReaders = readers.filter(({ from }) => from === 'server' || from === 'ports');
const replicaReaders = readers.filter(({ from }) => from !== 'server');

/** `nowMs`: by the monotonic clock. */
export function readPort(live: ServerContext, wantsDetails: boolean, nowMs: number): PortReadings {
  const context = atOneMoment(live);
  const readings = new Array<Reading>(metricFamilies.length).fill(undefined);
  for (const { at, read } of context.replica === undefined ? proxyReaders : replicaReaders) {
    readings[at] = read(context);
  }
  return {
    group: context.topology.group,
    resetCount: context.statistics.resetCount,
    readings,
    ...(wantsDetails && { details: detailsOf(context, nowMs) }),
  };
}

/** Many rows ask for the same facts, and some of these take a system call or a walk. */
function atOneMoment(context: ServerContext): ServerContext {
  const { process, replica, clusterCounts, keyspace } = context;
  const keyspaces: ReturnType<typeof keyspace>[] = [];
  return {
    ...context,
    clients: once(context.clients),
    search: once(context.search),
    feeds: once(context.feeds),
    ...(context.writeFlow && { writeFlow: once(context.writeFlow) }),
    keyspace: (database) => (keyspaces[database] ??= keyspace(database)),
    ...(clusterCounts && {
      clusterCounts: once(clusterCounts),
      process: {
        ...process,
        memoryBytes: once(process.memoryBytes),
        residentBytes: once(process.residentBytes),
        usage: once(process.usage),
      },
    }),
    ...(replica && {
      replica: {
        ...replica,
        raft: once(replica.raft),
        snapshots: { ...replica.snapshots, status: once(replica.snapshots.status) },
      },
    }),
  };
}

function once<Value>(read: () => Value): () => Value {
  let value: Value | undefined;
  return () => (value ??= read());
}

function detailsOf(context: ServerContext, nowMs: number): PortDetails {
  const { statistics, slowLog, replica, topology } = context;
  const details = {
    keyUses: statistics.hotKeys.uses(nowMs),
    slowCommands: slowLog
      .latestOwn(slowCommandsMax)
      .map(({ at, microseconds, args }) => ({ at, microseconds, words: args.map(String) })),
  };
  if (replica === undefined) return details;
  const { progress, history } = replica;
  const historyMs = history?.isCutShort
    ? context.nowMs() - (history.earliest?.stamp ?? Infinity)
    : 0;
  const search = context.search();
  const { role, term, snapshotTransfers } = replica.raft();
  const transfers = snapshotTransfers.flatMap(({ direction, peer, doneBytes, totalBytes }) => {
    const server = topology.find(peer)?.serverNumber;
    return direction === 'sending' && server !== undefined
      ? [{ server, doneBytes, totalBytes }]
      : [];
  });
  return {
    ...details,
    replica: {
      isLeader: role === 'leader',
      term,
      transfers,
      standing: progress.standing.standing,
      leaderlessMs: progress.standing.leaderlessMs,
      keys: progress.keyCount(),
      ...(search.indexCount > 0 && { search }),
      ...(role === 'leader' && leaderDetails(context)),
      ...(history?.isCutShort && { shortHistorySeconds: Math.max(0, historyMs / 1000) }),
      hasSnapshotFailed: replica.snapshots.status().lastError !== undefined,
      members: membersOf(context),
    },
  };
}

function leaderDetails(
  context: ServerContext,
): Pick<ReplicaDetails, 'feeds' | 'indexesWithFailures' | 'writes'> {
  const feeds = context.feedReports?.() ?? [];
  const indexes = context.indexesWithFailures?.() ?? [];
  return {
    ...(context.writeFlow && { writes: context.writeFlow() }),
    ...(feeds.length > 0 && { feeds }),
    ...(indexes.length > 0 && { indexesWithFailures: indexes.slice(0, indexesMax) }),
  };
}
