// Replies that servers send each other, and that a group keeps for a proxy.
//
// Checked: the bytes are a reply or are refused as a `MalformedReplyError`; a reply that was read
// is the same when it is packed again, and can be sent to a client of either version.

import assert from 'node:assert/strict';
import {
  bigNumber,
  double,
  encodeReply,
  errorReply,
  MalformedReplyError,
  mapReply,
  nullArrayReply,
  okReply,
  packedReply,
  pairMapReply,
  pairsReply,
  pushReply,
  type Reply,
  setReply,
  simpleString,
  unpackReply,
  verbatim,
} from '../../../resp/index.js';
import { randomBytes, randomInteger } from '../../faults/seeded-random.js';
import { mutated, pick, type Random } from '../mutate.js';
import type { FuzzTarget, Verdict } from '../target.js';

function make(random: Random): Buffer {
  const valid = packedReply(replyFrom(random, 3));
  return random() < 0.2 ? valid : mutated(random, valid);
}

function replyFrom(random: Random, levels: number): Reply {
  const items = (): Reply[] => {
    return Array.from({ length: randomInteger(random, 0, 4) }, () => replyFrom(random, levels - 1));
  };
  if (levels > 0 && random() < 0.4) {
    const elements = items();
    return pick<Reply>(random, [
      elements,
      setReply(elements),
      pushReply(elements),
      mapReply(elements.map((element) => [element, elements])),
      pairsReply(elements.map((element) => [element, elements])),
      pairMapReply(elements.map((element) => [element, elements])),
    ]);
  }
  return pick<Reply>(random, [
    null,
    true,
    false,
    nullArrayReply,
    okReply,
    0,
    -1,
    2 ** 52,
    -(2n ** 63n),
    double(random()),
    bigNumber(BigInt(randomInteger(random, -100, 100)) ** 31n),
    randomBytes(random, 20),
    'text',
    simpleString('PONG'),
    errorReply('ERR'),
    verbatim('text', pick(random, ['txt', 'mkd'])),
  ]);
}

function check(input: Buffer): Verdict {
  let reply: Reply;
  try {
    reply = unpackReply(input);
  } catch (error) {
    assert(error instanceof MalformedReplyError, String(error));
    return 'refused';
  }
  assert.deepEqual(unpackReply(packedReply(reply)), reply);
  for (const protocol of [2, 3] as const) assert(encodeReply(reply, protocol).length > 0);
  return 'accepted';
}

export const reply: FuzzTarget = { name: 'reply', runsInTest: 5000, make, check };
