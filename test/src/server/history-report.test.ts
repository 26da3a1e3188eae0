import assert from 'node:assert/strict';
import { mergeHistory } from '../../../src/server/reports/merge.js';

describe('The history report', () => {
  const flush = { command: 'flushall', databases: [], keyCount: 1, names: [] } as const;
  const replica = (group: number, start: number, ...stamps: number[]) => ({
    group,
    start: { index: start, stamp: start },
    events: stamps.map((stamp) => ({ ...flush, stamp, index: stamp, position: 0 })),
  });
  const reports = [
    replica(1, 30_000, 40_000),
    replica(1, 1000, 2000, 40_000),
    replica(2, 20_000, 40_001),
  ];

  it('begins where every group has a replica with history, and lists each event once', () => {
    assert.deepEqual(mergeHistory(reports, [1, 2]), {
      fromMs: 20_000,
      events: [{ ...flush, id: '1-40000', stamp: 40_000, keyCount: 2 }],
    });
  });

  it('promises nothing if a group has not reported', () => {
    assert.deepEqual(mergeHistory(reports, [1, 2, 3]), { fromMs: null, events: [] });
  });
});
