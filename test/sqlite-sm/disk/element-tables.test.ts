// Elements whose numbers follow each other are written to live.db by few statements.

import assert from 'node:assert/strict';
import { applyVersionMax, raiseVersionArgs } from '../../../sqlite-sm/index.js';
import { useMachine } from '../machine-fixture.js';

const kinds = {
  hash: {
    add: (i: number) => ['HSET', 'key', `field ${i}`, 'v'.repeat(i % 5)],
    remove: (i: number) => ['HDEL', 'key', `field ${i}`],
    read: ['HGETALL', 'key'],
  },
  list: {
    add: (i: number) => ['LPUSH', 'key', i === 3 ? '' : `item ${i}`],
    remove: () => ['RPOP', 'key'],
    read: ['LRANGE', 'key', '0', '-1'],
  },
  set: {
    add: (i: number) => ['SADD', 'key', `member ${i}`],
    remove: (i: number) => ['SREM', 'key', `member ${i}`],
    read: ['SMEMBERS', 'key'],
  },
  'sorted set': {
    add: (i: number) => ['ZADD', 'key', String(i / 4), `member ${i}`],
    remove: (i: number) => ['ZREM', 'key', `member ${i}`],
    read: ['ZRANGE', 'key', '0', '-1', 'WITHSCORES'],
  },
};

describe('Series of elements in live.db', () => {
  const harness = useMachine();

  for (const [name, { add, remove, read }] of Object.entries(kinds)) {
    it(`are those of the ${name} after a restart, whatever their length`, () => {
      const runAndRestart = (commands: readonly string[][]): void => {
        for (const command of commands) harness().run(...command);
        const before = harness().run(...read);
        assert(Array.isArray(before) && before.length > 0);
        harness().reopen();
        assert.deepEqual(harness().run(...read), before);
      };
      harness().run(...raiseVersionArgs(applyVersionMax));
      let count = 0;
      for (const length of [1, 31, 32, 33, 70]) {
        runAndRestart(Array.from({ length }, () => add(count++)));
      }
      runAndRestart([10, 11, 12, 14, 16, 17].map(remove));
      // The later change of an element counts, also in the middle of a series.
      const added = Array.from({ length: 70 }, () => add(count++));
      runAndRestart([...added, remove(count - 30), add(count - 40), add(count - 40)]);
    });
  }
});
