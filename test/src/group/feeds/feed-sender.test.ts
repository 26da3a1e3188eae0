import assert from 'node:assert/strict';
import type { Feed } from '../../../../sqlite-sm/internal.js';
import { FeedSender } from '../../../../src/group/feeds/feed-sender.js';

describe('The sender of a feed', () => {
  it('delivers a backlog in batches that begin small and grow to their limit', () => {
    const feed = {
      definition: { id: 'id', name: 'changes' },
      progress: { source: 'slot-0', problem: '' },
      outbox: { first: 1, last: 30_000, at: () => 'x' },
    } as unknown as Feed;
    const counts: number[] = [];
    const sender = new FeedSender(feed, {
      feeds: { canScan: () => false, fillOf: () => 0 },
      monotonicMs: () => 0,
      send(_feed, args, done) {
        const count = args.at(-1)!.length / '1:x,'.length;
        counts.push(count);
        done(Number(args.at(-2)) + count - 1);
      },
      propose: () => assert.fail(),
      onProblemChange: () => assert.fail(),
      wake() {},
    });
    for (let turn = 0; turn < 70; turn++) sender.advance(0);
    assert.deepEqual(counts.slice(0, 3), [8, 16, 24]);
    assert.deepEqual(counts.slice(-8), [504, 512, 512, 512, 512, 512, 512, 512]);
  });
});
