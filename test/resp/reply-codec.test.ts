// Replies that are packed come back unchanged.

import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import {
  bigNumber,
  double,
  encodeReply,
  errorReply,
  longDouble,
  MalformedReplyError,
  mapReply,
  nullArrayReply,
  okReply,
  packedReply,
  packedReplyLength,
  pairMapReply,
  pairsReply,
  pushReply,
  type Reply,
  setReply,
  simpleString,
  unpackReply,
  verbatim,
  verbatimBytes,
} from '../../resp/index.js';

const replies: readonly Reply[] = [
  null,
  true,
  false,
  nullArrayReply,
  okReply,
  0,
  1,
  -1,
  2 ** 32,
  -(2 ** 32),
  -(2 ** 32) - 1,
  Number.MAX_SAFE_INTEGER,
  Number.MIN_SAFE_INTEGER,
  2n ** 63n - 1n,
  -(2n ** 63n),
  2n ** 53n,
  Buffer.alloc(0),
  Buffer.from([0, 13, 10, 255]),
  Buffer.alloc(100_000, 'x'),
  verbatimBytes(Buffer.from([0, 255]), 'txt'),
  verbatimBytes(Buffer.from([0, 255]), 'abc'),
  verbatimBytes(Buffer.from('text'), 'a'),
  simpleString('PONG'),
  errorReply('ERR größer'),
  verbatim('a:b\n'),
  verbatim('#', 'mkd'),
  double(0.1),
  longDouble(0.1),
  double(-0),
  double(Infinity),
  bigNumber(2n ** 200n),
  bigNumber(-255n),
  [],
  [[], [null, [nullArrayReply]]],
  setReply([1, 2]),
  pushReply([Buffer.from('message')]),
  pairsReply([
    [Buffer.from('member'), double(1.5)],
    [mapReply([]), pairsReply([])],
  ]),
  pairMapReply([[Buffer.from('stream'), [1]]]),
  mapReply([
    [1, Buffer.from('one')],
    [[2], mapReply([])],
  ]),
];

describe('A packed reply', () => {
  it('comes back as it was', () => {
    for (const reply of replies) assert.deepEqual(unpackReply(packedReply(reply)), reply);
    assert.deepEqual(unpackReply(packedReply(replies)), replies);
    assert.equal(unpackReply(packedReply(okReply)), okReply);
  });

  it('may come back in another form of the same', () => {
    assert.deepEqual(unpackReply(packedReply('größer')), Buffer.from('größer'));
    assert.equal(unpackReply(packedReply(7n)), 7);
    assert.deepEqual(unpackReply(packedReply(2n ** 64n)), bigNumber(2n ** 64n));
  });

  it('says the same to clients of either version', () => {
    for (const reply of [...replies, 'text', 7n]) {
      const again = unpackReply(packedReply(reply));
      assert.deepEqual(encodeReply(again, 2), encodeReply(reply, 2));
      assert.deepEqual(encodeReply(again, 3), encodeReply(reply, 3));
    }
  });

  /** Lists in lists, of a number. */
  const nested = (levels: number): Reply => {
    let reply: Reply = 7;
    for (let level = 0; level < levels; level++) reply = level % 2 ? [reply] : setReply([reply]);
    return reply;
  };

  it('is read up to each limit of the writer, and never written beyond', () => {
    const digits = (count: number): Reply => bigNumber(BigInt(`0x${'f'.repeat(count)}`));
    for (const [largest, tooLarge] of [
      [nested(512), nested(513)],
      [digits(250_000), digits(250_001)],
    ] as const) {
      assert.deepEqual(encodeReply(unpackReply(packedReply(largest)), 3), encodeReply(largest, 3));
      assert.equal(packedReplyLength(tooLarge), Number.POSITIVE_INFINITY);
      assert.throws(() => packedReply(tooLarge), RangeError);
    }
    const many: Reply = Array.from({ length: 1_000_000 }, () => null);
    assert.equal((unpackReply(packedReply(many)) as readonly Reply[]).length, 1_000_000);
    // What is around it counts.
    assert(packedReplyLength(nested(511), 1) < Number.POSITIVE_INFINITY);
    assert.equal(packedReplyLength(nested(512), 1), Number.POSITIVE_INFINITY);
  });

  const malformed: [string, Buffer, string][] = [
    ['nothing', Buffer.alloc(0), 'at byte 0: 1 bytes are expected, 0 are left'],
    ['an unknown tag', Buffer.from([99]), 'at byte 0: 99 is no tag'],
    ['more than one', Buffer.from([0, 0]), 'at byte 1: 1 bytes follow it'],
    ['half a length', Buffer.from([6, 1, 0]), 'at byte 1: 4 bytes are expected, 2 are left'],
    [
      'a text that is not all there',
      Buffer.from([6, 255, 255, 255, 255, 1]),
      'at byte 5: 4294967295 bytes are expected, 1 are left',
    ],
    [
      'more elements than bytes',
      Buffer.from([13, 255, 255, 255, 255, 0]),
      'at byte 5: 4294967295 elements in 1 bytes',
    ],
    [
      'digits that are none',
      Buffer.from([10, 2, 0, 0, 0, 0x30, 0x78]),
      'at byte 7: it ends a number that is none, or too long',
    ],
    [
      'arrays in arrays without end',
      Buffer.concat(Array.from({ length: 100_000 }, () => Buffer.from([13, 1, 0, 0, 0]))),
      'at byte 2561: more than 512 levels',
    ],
  ];
  for (const [title, bytes, message] of malformed) {
    it(`is refused when it is ${title}`, () => {
      assert.throws(
        () => unpackReply(bytes),
        (error) =>
          error instanceof MalformedReplyError &&
          error.message === `Cannot read a reply ${message}`,
      );
    });
  }
});
