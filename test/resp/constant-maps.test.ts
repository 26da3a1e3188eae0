import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import {
  constantMapReply,
  mapReply,
  packedReplyLength,
  type Reply,
  ReplyBuffer,
} from '../../resp/index.js';

function encoded(reply: Reply, protocol: 2 | 3): string {
  const buffer = new ReplyBuffer();
  buffer.append([1, reply, 2], protocol);
  return Buffer.concat(buffer.take()).toString();
}

describe('A constant map', () => {
  const entries: [Reply, Reply][] = [
    ['none', null],
    ['long', mapReply([['text', 'x'.repeat(20_000)]])],
  ];

  it('has the bytes and the length of any map, each time and in each protocol', () => {
    const [constant, plain] = [constantMapReply(entries), mapReply(entries)];
    for (const protocol of [2, 3, 2, 3] as const) {
      assert.equal(encoded(constant, protocol), encoded(plain, protocol));
    }
    for (const level of [0, 1_000_000, 0]) {
      assert.equal(packedReplyLength(constant, level), packedReplyLength(plain, level));
    }
  });

  it('is not read again', () => {
    const own = [...entries];
    const constant = constantMapReply(own);
    const before = [encoded(constant, 3), packedReplyLength(constant)];
    own.length = 0;
    assert.deepEqual([encoded(constant, 3), packedReplyLength(constant)], before);
  });
});
