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
        if (nowMs % periodMs === 0) kept.push({ index: nowMs, stamp: nowMs, byteLength: 500 });
        ({ kept } = basesToKeep(kept, segments, { nowMs, windowMs: 60, bytesMax: Infinity }));
        const ageMs = nowMs - kept[0]!.stamp;
        assert(ageMs >= Math.min(nowMs, 60) && ageMs <= 120 + periodMs, `${ageMs} of ${periodMs}`);
        assert(kept.length <= 3);
      }
    }
  });

  const bases = [0, 100, 200, 500, 900].map((index) => {
    return { index, stamp: 1, byteLength: 60, isCurrent: index === 900 };
  });
  const within = (bytesMax: number, some = segments) => {
    const { kept, isCutShort } = basesToKeep(bases, some, { nowMs: 2, windowMs: 60, bytesMax });
    return [kept.map(({ index }) => index), isCutShort];
  };

  it('include one in between only after a log of twice its size', () => {
    assert.deepEqual(within(1000 + 3 * 60), [[0, 200, 500, 900], false]);
  });

  it('give way one by one when the space is short, and say so', () => {
    assert.deepEqual(within(1179), [[100, 500, 900], true]);
    assert.deepEqual(within(560), [[500, 900], true]);
    assert.deepEqual(within(0), [[900], true]);
  });

  it('count packed segments by the size of their files', () => {
    const packed = segments.map((each) => ({ ...each, packedBytes: 1 }));
    assert.deepEqual(within(160, packed), [[0, 900], false]);
  });
});
