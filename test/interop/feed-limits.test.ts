// Change feeds under floods of changes, on one server.

import assert from 'node:assert/strict';
import { eventsOf, objectOf } from '../sqlite-sm/feeds/feed-group.js';
import { ClusterUnderTest } from './cluster-under-test.js';
import { within } from './eventually.js';
import { RespConnection } from './resp-connection.js';

/** Their events are twice what an outbox holds. */
const expiringCount = 300_000;
const setMany = `for i = 1, 100000 do
  redis.call('SET', ARGV[1] .. i, string.rep('v', 64), unpack(ARGV, 2))
end`;

describe('A change feed has no gap', () => {
  let cluster: ClusterUnderTest;
  let client: RespConnection;
  const call = (line: string) => client.call(...line.split(' '));
  const create = (words: string) => call(`HOLT FEED CREATE ${words} VALUES BOTH MAXLEN 100`);

  /** Returns the last event. */
  async function untilDelivered(name: string, count: number) {
    const info = async () => objectOf((await call(`HOLT FEED INFO ${name}`)) as string[]);
    const hasEnded = async () => {
      const { seq, gaps } = await info();
      return Number(seq) >= count || Number(gaps) > 0;
    };
    await within(240_000, `${count} events`, hasEnded);
    const { seq, gaps } = await info();
    assert.deepEqual([seq, gaps], [count, 0]);
    return eventsOf(await call(`XREVRANGE ${name} + - COUNT 1`))[0]!;
  }

  before(async () => {
    cluster = await ClusterUnderTest.start({ serverCount: 1 });
    client = await RespConnection.open(cluster.server(1).basePort);
  });
  after(() => {
    client?.close();
    cluster?.dispose();
  });

  it('for a value of 64 MiB', async () => {
    await create('large PREFIX large:');
    await client.call('SET', 'large:1', Buffer.alloc(64 * 1024 * 1024 - 1024));
    await call('SETRANGE large:1 5 x');
    assert.equal((await untilDelivered('large', 2)).omitted, 'old,new');
  });

  it('for a script that changes 100,000 keys', async () => {
    await create('script PREFIX script:');
    assert.equal(await client.call('EVAL', setMany, 0, 'script:'), null);
    assert.equal((await untilDelivered('script', 100_000)).new, 'v'.repeat(64));
  });

  it('for a pipeline that makes events faster than they are delivered', async () => {
    await create('flood PREFIX flood:');
    await call('SETRANGE flood:1 900 x');
    await client.pipeline(Array.from({ length: 60_000 }, () => ['EXPIRE', 'flood:1', 1000]));
    assert.equal((await untilDelivered('flood', 60_001)).omitted, undefined);
  });

  it('for many keys that expire at once', async () => {
    await create('expiries PREFIX session: EVENTS expired');
    // One pipeline is one entry of the log, so on any machine all keys get the same expiry time.
    const timed = `${setMany} return redis.call('TIME')`;
    const scripts = [1, 2, 3].map((number) => ['EVAL', timed, 0, `session:${number}:`, 'PX', 1]);
    const [first, ...others] = await client.pipeline(scripts);
    assert.deepEqual(others, [first, first]);
    assert.equal((await untilDelivered('expiries', expiringCount)).old, 'v'.repeat(64));
  });
});
