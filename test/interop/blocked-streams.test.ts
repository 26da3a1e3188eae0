// Clients that wait for entries of streams, at a leader, at base ports and at a follower.

import assert from 'node:assert/strict';
import { ClusterUnderTest } from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { RespConnection } from './resp-connection.js';

describe('Clients that wait for streams', () => {
  let cluster: ClusterUnderTest;
  let client: RespConnection;
  const connections: RespConnection[] = [];

  const connect = async (port: number): Promise<RespConnection> => {
    const connection = await RespConnection.open(port);
    connections.push(connection);
    return connection;
  };
  const blocked = async (port: number, count: number): Promise<void> => {
    const asking = await connect(port);
    await eventually(`${count} clients are blocked`, async () => {
      const info = String(await asking.call('INFO', 'clients'));
      return info.includes(`blocked_clients:${count}\r\n`);
    });
  };

  before(async () => {
    cluster = await ClusterUnderTest.start();
  });
  beforeEach(async () => {
    client = await connect((await cluster.leader()).clientPort);
    await client.call('FLUSHALL');
  });
  afterEach(() => {
    for (const connection of connections.splice(0)) connection.close();
  });
  after(() => cluster.dispose());

  const places = {
    'the leader': async () => (await cluster.leader()).clientPort,
    'the base port of another server': async () => (await cluster.followers())[0]!.basePort,
  };
  for (const [place, portOf] of Object.entries(places)) {
    it(`all get what is new, or one of each group (${place})`, async () => {
      const port = await portOf();
      await client.call('XADD', 's', '1', 'old', 'entry');
      await client.call('XGROUP', 'CREATE', 's', 'g', '$');
      await client.call('XGROUP', 'CREATE', 's', 'h', '$');
      const commands = [
        ['XREAD', 'BLOCK', '0', 'STREAMS', '{s}none', 's', '$', '$'],
        ['XREAD', 'BLOCK', '0', 'STREAMS', 's', '1'],
        ['XREADGROUP', 'GROUP', 'h', 'c', 'BLOCK', '0', 'STREAMS', 's', '>'],
        ['XREADGROUP', 'GROUP', 'g', 'a', 'BLOCK', '0', 'STREAMS', 's', '>'],
        ['XREADGROUP', 'GROUP', 'g', 'b', 'BLOCK', '0', 'STREAMS', 's', '>'],
      ];
      const answers: Promise<unknown>[] = [];
      for (const command of commands) {
        answers.push((await connect(port)).call(...command));
        await blocked(port, answers.length);
      }
      await client.call('XADD', 's', '2', 'new', 'entry');
      const entry = [['s', [['2-0', ['new', 'entry']]]]];
      assert.deepEqual(await Promise.all(answers.slice(0, 4)), [entry, entry, entry, entry]);
      await blocked(port, 1);
      await client.call('XADD', 's', '3', 'next', 'entry');
      assert.deepEqual(await answers[4], [['s', [['3-0', ['next', 'entry']]]]]);
      assert.deepEqual(await client.call('XPENDING', 's', 'g'), [
        2,
        '2-0',
        '3-0',
        [
          ['a', '1'],
          ['b', '1'],
        ],
      ]);
    });

    it(`are told that their group is gone (${place})`, async () => {
      const port = await portOf();
      const noGroup = /^-NOGROUP No such key 's' or consumer group 'g'/;
      const ends = {
        'XGROUP DESTROY s g': noGroup,
        'DEL s': noGroup,
        FLUSHALL: noGroup,
        FLUSHDB: noGroup,
        'SET s x': /^-WRONGTYPE/,
      };
      for (const [end, expected] of Object.entries(ends)) {
        await client.call('DEL', 's');
        await client.call('XGROUP', 'CREATE', 's', 'g', '$', 'MKSTREAM');
        const answers: Promise<unknown>[] = [];
        for (const consumer of ['a', 'b']) {
          const words = ['GROUP', 'g', consumer, 'BLOCK', '0', 'STREAMS', 's', '>'];
          answers.push((await connect(port)).call('XREADGROUP', ...words));
          await blocked(port, answers.length);
        }
        await client.call(...end.split(' '));
        for (const answer of answers) assert.match(String(await answer), expected, end);
      }
    });

    it(`see their own writes, and no end of their time before it comes (${place})`, async () => {
      const waiting = await connect(await portOf());
      const answers = await waiting.pipeline([
        ['XADD', 's', '1', 'own', 'entry'],
        ['XREAD', 'BLOCK', '50', 'STREAMS', 's', '$'],
        ['XREAD', 'BLOCK', '50', 'STREAMS', 's', '0'],
        ['XGROUP', 'CREATE', 's', 'g', '0'],
        ['XREADGROUP', 'GROUP', 'g', 'c', 'BLOCK', '50', 'STREAMS', 's', '>'],
        ['XREADGROUP', 'GROUP', 'g', 'c', 'BLOCK', '50', 'STREAMS', 's', '>'],
        ['SET', 'x', 'x'],
        ['XREAD', 'BLOCK', '0', 'STREAMS', 'x', '$'],
      ]);
      const own = [['s', [['1-0', ['own', 'entry']]]]];
      const wrongType = '-WRONGTYPE Operation against a key holding the wrong kind of value';
      assert.deepEqual(answers, ['1-0', null, own, 'OK', own, null, 'OK', wrongType]);
    });
  }

  it('wait at a follower', async () => {
    const port = (await cluster.followers())[0]!.clientPort;
    const waiting = await connect(port);
    await waiting.call('READONLY');
    const answer = waiting.call('XREAD', 'BLOCK', '0', 'STREAMS', 's', '$');
    await blocked(port, 1);
    await client.call('XADD', 's', '1', 'a', 'b');
    assert.deepEqual(await answer, [['s', [['1-0', ['a', 'b']]]]]);
  });

  it('do not wait in a transaction or a script', async () => {
    const read = ['XREAD', 'BLOCK', '0', 'STREAMS', 's', '$'];
    const answers = await client.pipeline([['MULTI'], read, ['EXEC']]);
    assert.deepEqual(answers.at(-1), [null]);
    const script = `return redis.call('${read.join("','")}')`;
    assert.equal(await client.call('EVAL', script, '1', 's'), null);
  });
});
