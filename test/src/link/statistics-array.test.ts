// Servers of earlier releases read the statistics message by position, so the positions are fixed.

import assert from 'node:assert/strict';
import { packedReply, type Reply, unpackReply } from '../../../resp/index.js';
import { noScripts } from '../../../sqlite-sm/index.js';
import { packStatistics, unpackStatistics } from '../../../src/link/compat/statistics-array.js';
import type { GroupStatistics } from '../../../src/link/group-statistics.js';

const empty = { keys: 0, expires: 0, averageTtlMs: 0 };
const zeros = (length: number): number[] => new Array(length).fill(0);
const statistics: Required<GroupStatistics> = {
  databases: new Array(32)
    .fill({ ...empty, volatileHashes: 0 })
    .with(0, { keys: 1, expires: 2, averageTtlMs: 3, volatileHashes: 29 })
    .with(16, { keys: 4, expires: 5, averageTtlMs: 6, volatileHashes: 0 }),
  slots: [[7, 8]],
  scripts: { count: 9, bytes: 10, libraryCount: 11, functionCount: 12, libraryBytes: 13 },
  snapshots: { isTaking: true, index: 14, savedMs: 15, appliedIndex: 16, error: 'no', changes: 17 },
  search: {
    indexCount: 30,
    singleShardCount: 31,
    backfillCount: 32,
    documentCount: 33,
    failureCount: 34,
    backlogCount: 35,
    byteLength: 36,
    cursorCount: 37,
    queryCount: 38,
    runningCount: 39,
    timeoutCount: 40,
    graphVectorCount: 41,
    unlinkedCount: 42,
  },
  feeds: {
    feedCount: 43,
    eventCount: 44,
    gapCount: 45,
    backlogCount: 46,
    backlogBytes: 47,
    lagMs: 48,
    stuckCount: 49,
    refusingCount: 50,
    overflowingCount: 51,
  },
  writes: { delayedMs: { log: 52 }, leftBehind: [] },
  activity: {
    keyspace: {
      hits: 18,
      misses: 19,
      expired: 20,
      expiredElements: 21,
      evicted: 22,
      evictedScripts: 23,
    },
    commands: [{ name: 'get', microseconds: 24, histogram: [25] }],
    slow: [{ number: 26, at: 27, microseconds: 28, args: [Buffer.from('get')] }],
  },
};

describe('The statistics message', () => {
  it('has its fields at the released positions', () => {
    const sections: Reply[][] = [
      [1, 2, ...zeros(30)],
      [18, 19, 20, [['get', 24, [25]]], [[26, 27, 28, [Buffer.from('get')]]]],
      [3, ...zeros(15)],
      [22, 23, 9, 10, 11, 12, 13, 21],
      [4, 5, 6, ...zeros(45)],
      [
        [1, 14, 15, 16, Buffer.from('no'), 17],
        [7, 8],
        [29, ...zeros(31)],
        [30, 31, 32, 33, 34, 35, 36, 37, 38, 39, 40, 41, 42],
        [43, 44, 45, 46, 47, 48, 49, 50, 51],
        Buffer.from('{"delayedMs":{"log":52},"leftBehind":[]}'),
      ],
    ];
    assert.deepEqual(packStatistics(statistics), sections.flat());
  });

  it('arrives unchanged', () => {
    const sent = packedReply(packStatistics(statistics));
    assert.deepEqual(unpackStatistics(unpackReply(sent)), statistics);
  });

  it('has nothing about search from a release without it', () => {
    const { search: _, feeds: __, writes: ___, ...earlier } = statistics;
    const sent = (packStatistics(statistics) as Reply[]).slice(0, -3);
    assert.deepEqual(unpackStatistics(sent), earlier);
  });

  it('has nothing about change feeds from a release without them', () => {
    const { feeds: _, writes: __, ...earlier } = statistics;
    const sent = (packStatistics(statistics) as Reply[]).slice(0, -2);
    assert.deepEqual(unpackStatistics(sent), earlier);
  });

  it('has only key counts from release 0.1.0', () => {
    assert.deepEqual(unpackStatistics([1, 2, ...zeros(30)]), {
      databases: new Array(32).fill(empty).with(0, { ...empty, keys: 1, expires: 2 }),
      scripts: noScripts,
    });
  });
});
