import assert from 'node:assert/strict';
import { type Base, basesToKeep } from '../../../raft/history/retention.js';

/** Ten entries of one byte each. */
const segments = Array.from({ length: 100 }, (_, at) => {
  return { segmentNumber: at + 1, previousIndex: 10 * at, voidsEarlier: false, byteLength: 10 };
});

describe('The bases that history keeps', () => {
  it('cover the window with at most two earlier ones, however often snapshots are taken', () => {
    for (const periodMs of [1, 7, 31, 59, 60, 61, 200]) {
      let kept: Base[] = [];
      for (let nowMs = 0; nowMs < 900; nowMs += 1) {
        if (nowMs % periodMs === 0) kept.push({ index: nowMs, stamp: nowMs, byteLength: 1 });
        kept = basesToKeep(kept, segments, { nowMs, windowMs: 60, snapshotMinLogSize: 9999 });
        const ageMs = nowMs - kept[0]!.stamp;
        assert(ageMs >= Math.min(nowMs, 60) && ageMs <= 120 + periodMs, `${ageMs} of ${periodMs}`);
        assert(kept.length <= 3);
      }
    }
  });

  it('allow as much log after the data is deleted as before', () => {
    const oldestAt = (index: number): number => {
      const small = [10, index].map((each) => ({ index: each, stamp: 1, byteLength: 1 }));
      const bases = [{ index: 1, stamp: 1, byteLength: 1000 }, ...small];
      return basesToKeep(bases, segments, { nowMs: 2, windowMs: 60, snapshotMinLogSize: 50 })[0]!
        .index;
    };
    assert.deepEqual([oldestAt(300), oldestAt(600)], [1, 10]);
  });
});
