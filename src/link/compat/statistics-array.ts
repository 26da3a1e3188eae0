// The released encoding of the statistics message. The answer is one flat array, to which each
// release has appended fields, so a shorter array comes from an older leader.

import type { Reply } from '../../../resp/internal.js';
import {
  databaseCount,
  feedStatisticNames,
  firstSingleShardDatabase,
  readKind,
  type SlotRange,
  searchStatisticNames,
} from '../../../sqlite-sm/internal.js';
import type { GroupStatistics, SnapshotReport } from '../group-statistics.js';
import { encodedCommand } from '../records.js';

/** Older leaders execute the body of the request as a read. Newer ones ignore it. */
export const statisticsRequest = encodedCommand(readKind, 0, [Buffer.from('dbsize')]);

export function packStatistics(statistics: Required<GroupStatistics>): Reply {
  const { databases, slots, scripts, snapshots, search, feeds, writes, activity } = statistics;
  const { keyspace, commands, slow } = activity;
  const { isTaking, index, savedMs, appliedIndex, error, changes, historyStart } = snapshots;
  const history = historyStart === undefined ? [] : [historyStart.index, historyStart.stamp];
  const sharded = databases.slice(0, firstSingleShardDatabase);
  const singleShard = databases.slice(firstSingleShardDatabase);
  return [
    ...sharded.flatMap(({ keys, expires }) => [keys, expires]),
    keyspace.hits,
    keyspace.misses,
    keyspace.expired,
    commands.map(({ name, microseconds, histogram }) => [name, microseconds, histogram]),
    slow.map(({ number, at, microseconds, args }) => [number, at, microseconds, args]),
    ...sharded.map(({ averageTtlMs }) => averageTtlMs),
    keyspace.evicted,
    keyspace.evictedScripts,
    scripts.count,
    scripts.bytes,
    scripts.libraryCount,
    scripts.functionCount,
    scripts.libraryBytes,
    keyspace.expiredElements,
    ...singleShard.flatMap(({ keys, expires, averageTtlMs }) => [keys, expires, averageTtlMs]),
    [isTaking ? 1 : 0, index, savedMs, appliedIndex, Buffer.from(error), changes, ...history],
    slots.flat(),
    databases.map(({ volatileHashes = 0 }) => volatileHashes),
    searchStatisticNames.map((name) => search[name]),
    feedStatisticNames.map((name) => feeds[name]),
    writes === undefined ? null : Buffer.from(JSON.stringify(writes)),
  ];
}

export function unpackStatistics(reply: Reply): GroupStatistics {
  const fields = [...(reply as readonly Reply[])];
  const next = (): number => toNumber(fields.shift() ?? 0);
  const counts = Array.from({ length: firstSingleShardDatabase }, () => ({
    keys: next(),
    expires: next(),
  }));
  const lookups = { hits: next(), misses: next(), expired: next() };
  const commands = fields.shift() as [Buffer, number, number[]][] | undefined;
  const slow = (fields.shift() ?? []) as [number, number, number, Reply[]][];
  const databases = counts.map((each) => ({ ...each, averageTtlMs: next() }));
  const evictions = { evicted: next(), evictedScripts: next() };
  const scripts = {
    count: next(),
    bytes: next(),
    libraryCount: next(),
    functionCount: next(),
    libraryBytes: next(),
  };
  const keyspace = { ...lookups, ...evictions, expiredElements: next() };
  while (databases.length < databaseCount) {
    databases.push({ keys: next(), expires: next(), averageTtlMs: next() });
  }
  const snapshots = unpackSnapshots(fields.shift());
  const slots = fields.shift() as number[] | undefined;
  const hashes = fields.shift() as number[] | undefined;
  const search = unpackNumbers(searchStatisticNames, fields.shift());
  const feeds = unpackNumbers(feedStatisticNames, fields.shift());
  const writes = fields.shift();
  const activity = commands && {
    keyspace,
    commands: commands.map(([name, microseconds, histogram]) => ({
      name: String(name),
      microseconds,
      histogram,
    })),
    slow: slow.map(([number, at, microseconds, args]) => ({ number, at, microseconds, args })),
  };
  return {
    databases:
      hashes?.map((count, at) => ({ ...databases[at]!, volatileHashes: count })) ?? databases,
    scripts,
    ...(slots && { slots: rangesOfFlat(slots) }),
    ...(snapshots && { snapshots }),
    ...(search && { search }),
    ...(feeds && { feeds }),
    ...(Buffer.isBuffer(writes) && { writes: JSON.parse(String(writes)) }),
    ...(activity && { activity }),
  };
}

/** Undefined when the leader is of an earlier release, and says nothing of them. */
function unpackSnapshots(told: Reply | undefined): SnapshotReport | undefined {
  if (!Array.isArray(told)) return undefined;
  const [isTaking = 0, index = 0, savedMs = 0, appliedIndex = 0] = told.slice(0, 4).map(Number);
  const error = String(told[4]);
  const changes = Number(told[5] ?? Math.max(0, appliedIndex - index));
  const history = told.length >= 8 && {
    historyStart: { index: Number(told[6]), stamp: Number(told[7]) },
  };
  return { isTaking: isTaking === 1, index, savedMs, appliedIndex, error, changes, ...history };
}

function unpackNumbers<Name extends string>(
  names: readonly Name[],
  told: Reply | undefined,
): Record<Name, number> | undefined {
  if (!Array.isArray(told)) return undefined;
  const pairs = names.map((name, at) => [name, toNumber(told[at] ?? 0)]);
  return Object.fromEntries(pairs) as Record<Name, number>;
}

function rangesOfFlat(ends: readonly number[]): SlotRange[] {
  return Array.from({ length: ends.length / 2 }, (_, at) => [ends[2 * at]!, ends[2 * at + 1]!]);
}

/** Numbers that are no safe integers have travelled as doubles. */
function toNumber(reply: Reply): number {
  const isDouble = typeof reply === 'object' && reply !== null && 'kind' in reply;
  return isDouble && reply.kind === 'double' ? reply.value : Number(reply);
}
