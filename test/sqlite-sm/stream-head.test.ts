import assert from 'node:assert/strict';
import { readHead, writeHead } from '../../sqlite-sm/types/stream/stream-head.js';
import { idAfter, idMax, idMin, makeId } from '../../sqlite-sm/types/stream/stream-ids.js';

describe('The head of a stream', () => {
  const usual = {
    length: 10,
    lastId: makeId(1526919030474, 12),
    addedCount: 2 ** 31 - 1,
    deletedId: idMin,
    lastNumber: 3,
    firstNodeGaps: 0,
  };
  const longest = {
    length: 2 ** 31,
    lastId: idMax,
    addedCount: 2n ** 63n - 1n,
    deletedId: idMax,
    lastNumber: Number.MAX_SAFE_INTEGER,
    firstNodeGaps: 99,
  };

  it('is the text that snapshots have', () => {
    assert.equal(String(writeHead(usual)), '10 m1526919030474-b12 2147483647 a0-a0 3');
  });

  it('is read as it was written, whichever was written last', () => {
    const heads = [usual, longest, { ...usual, lastId: makeId(2526919030474, 12) }];
    const texts = heads.map((head) => Buffer.from(writeHead(head)));
    assert.deepEqual(texts.map(readHead), heads);
  });
});

describe('The id after another', () => {
  it('has the next sequence number, or the next time after the highest one', () => {
    const highest = 2n ** 64n - 1n;
    for (const sequence of [0n, 8n, 9n, 18n, 99n, 10n ** 16n - 1n, highest - 6n, highest - 1n]) {
      assert.equal(idAfter(makeId(5, sequence)), makeId(5, sequence + 1n));
    }
    assert.equal(idAfter(makeId(5, highest)), makeId(6, 0));
    assert.equal(idAfter(idMax), undefined);
  });
});
