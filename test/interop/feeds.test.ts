// Change feeds on three servers with three groups.

import assert from 'node:assert/strict';
import { keySlot } from '../../sqlite-sm/index.js';
import { eventsOf, objectOf } from '../sqlite-sm/feeds/feed-group.js';
import { ClusterUnderTest } from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { RespConnection } from './resp-connection.js';

describe('A change feed in a cluster', () => {
  let cluster: ClusterUnderTest;
  let client: RespConnection;
  const call = (line: string) => client.call(...line.split(' '));
  const info = async (name: string) => objectOf((await call(`HOLT FEED INFO ${name}`)) as string[]);

  async function untilEvents(name: string, count: number) {
    await eventually(`${count} events`, async () => Number(await call(`XLEN ${name}`)) >= count);
    return eventsOf(await call(`XRANGE ${name} - +`));
  }

  before(async () => {
    cluster = await ClusterUnderTest.start({ groupCount: 3 });
    client = await RespConnection.open(cluster.server(1).basePort);
  });
  after(() => {
    client?.close();
    cluster?.dispose();
  });

  it('wakes a reader with a write, and then has its expiry', async () => {
    assert.equal(
      await call('HOLT FEED CREATE changes PREFIX order: VALUES BOTH MAXLEN 1000'),
      'OK',
    );
    await call('SET order:1 new PX 100');
    assert.match(String(await call('XREAD BLOCK 0 STREAMS changes 0')), /seq,1,event,set/);
    const [, expired] = await untilEvents('changes', 2);
    assert.deepEqual([expired!.event, expired!.key, expired!.old], ['expired', 'order:1', 'new']);
    assert.deepEqual(await cluster.server(2).call('HOLT', 'FEED', 'LIST'), ['changes']);
  });

  it('has existing keys, and commands and scripts over several groups', async () => {
    await call('MSET x:{a} 1 x:{b} 1 x:{c} 1');
    await call('HOLT FEED CREATE all PREFIX x: INITIAL VALUES NEW');
    assert.equal((await untilEvents('all', 4))[3]!.event, 'initial-done');
    await call('MSET x:{a} 2 x:{b} 2');
    await call('RENAME x:{a} x:{c}');
    await client.call('EVAL', "redis.call('INCR', KEYS[1])", 2, 'x:{b}', 'x:{c}');
    const events = (await untilEvents('all', 9)).slice(4);
    assert.deepEqual(events.map((each) => `${each.key} ${each.new} ${each.event}`).sort(), [
      'x:{a} 2 set',
      'x:{a} undefined rename_from',
      'x:{b} 2 set',
      'x:{b} 3 incrby',
      'x:{c} 2 rename_to',
    ]);
    await eventually('no backlog', async () => Number((await info('all')).backlog) === 0);
    const { seq, initial, problems } = await info('all');
    assert.deepEqual([seq, initial, problems], [9, 'done', []]);
  });

  it('has each change of pipelines and concurrent scripts over several groups', async () => {
    await call('HOLT FEED CREATE each PREFIX w:{a} VALUES NEW');
    const values = Array.from({ length: 12 }, (_, at) => `${at + 1}`);
    await client.pipeline(values.slice(0, 6).map((value) => ['MSET', 'w:{a}', value, 'w:{b}', 1]));
    const others = await Promise.all(
      values.slice(6).map(() => RespConnection.open(cluster.server(1).basePort)),
    );
    const script = ['EVAL', "redis.call('INCR', KEYS[1])", 2, 'w:{a}', 'w:{b}'];
    await Promise.all(others.map((other) => other.call(...script).finally(() => other.close())));
    assert.deepEqual(
      (await untilEvents('each', 12)).map((event) => event.new),
      values,
    );
    await call('HOLT FEED DROP each');
  });

  it('refuses bad definitions, and users who lack one of the keys', async () => {
    const refuses = async (line: string, text: RegExp) =>
      assert.match(String(await call(`HOLT FEED ${line}`)), text);
    await refuses('CREATE changes', /already exists/);
    await refuses('CREATE x:{b}', /WRONGTYPE/);
    await refuses('CREATE f VALUES SOME', /VALUES takes one of NONE, NEW, OLD, BOTH/);
    await refuses('CREATE f MAXLEN 0', /positive integer/);
    await refuses('CREATE f PREFIX', /needs a value/);
    await refuses('DROP f', /No such feed/);
    await refuses('INFO', /wrong number/);
    await call('ACL SETUSER limited on nopass +@admin +auth %R~x:* ~f');
    await call('AUTH limited any');
    await refuses('CREATE f', /NOPERM/);
    await refuses('CREATE g PREFIX x:', /NOPERM/);
    await refuses('DROP all', /NOPERM/);
    assert.equal(await call('HOLT FEED CREATE f PREFIX x:1'), 'OK');
    assert.equal(await call('HOLT FEED DROP f'), 'OK');
    await call('AUTH default any');
    assert.deepEqual(await call('HOLT FEED LIST'), ['changes', 'all']);
  });

  it('names a stream of the wrong type, refuses writes, and then goes on [slow]', async () => {
    await call('HOLT FEED CREATE strict PREFIX y: VALUES NEW OVERFLOW REFUSE');
    await call('SET strict 1');
    let count = 0;
    while ((await client.call('SET', 'y:{a}', 'v'.repeat(60_000))) === 'OK') assert(++count < 400);
    assert.match(String(await call('MSET y:{a} 1 y:{b} 1')), /OOM A change feed/);
    const replies = await client.pipeline([['MULTI'], ['SET', 'y:{a}', 1], ['EXEC']]);
    assert.match(String(replies), /OOM A change feed/);
    await eventually('the problem', async () => /WRONGTYPE/.test((await info('strict')).problems!));
    await call('DEL strict');
    assert.equal((await untilEvents('strict', count)).length, count);
    await eventually('no problem', async () => (await info('strict')).problems!.length === 0);
    assert.equal((await info('strict')).gaps, 0);
  });

  it('keeps the order while keys and the stream move, and survives a flush [slow]', async () => {
    await call('HOLT FEED CREATE {b}moving PREFIX z: VALUES NEW');
    let count = 0;
    for (const key of ['z:{a}', '{b}moving']) {
      const slot = keySlot(Buffer.from(key));
      await eventually('the move is recorded', async () =>
        String(await call(`HOLT CLUSTER MOVE-SLOTS 2 ${slot} ${slot}`)).includes('revision'),
      );
      do assert.equal(await call('INCR z:{a}'), ++count);
      while ((await (await cluster.leaderOf(2)).call('EXISTS', key)) !== 1);
    }
    assert.deepEqual(
      (await untilEvents('{b}moving', count)).map((event) => Number(event.new)),
      Array.from({ length: count }, (_, at) => at + 1),
    );
    await call('FLUSHALL');
    const events = await untilEvents('{b}moving', 4);
    assert.deepEqual(
      events.map(({ event }) => event),
      ['gap', 'flush', 'flush', 'flush'],
    );
    await cluster.converged();
  });
});
