// Plain clients at the base ports, while leaders are killed under them.

import assert from 'node:assert/strict';
import net from 'node:net';
import { ClusterUnderTest } from './cluster-under-test.js';
import { eventually, pause } from './eventually.js';
import { ConnectionLost, RespConnection } from './resp-connection.js';

describe('The proxy', () => {
  let cluster: ClusterUnderTest;

  before(async () => {
    cluster = await ClusterUnderTest.start({ groupCount: 3 });
  });
  after(() => cluster.dispose());

  it('is one Redis that stands alone, at every server', async () => {
    for (const [at, { basePort }] of cluster.servers.entries()) {
      const client = await RespConnection.open(basePort);
      const info = String(await client.call('INFO'));
      assert.match(info, /redis_mode:standalone\r\n/);
      assert.match(info, /role:master\r\n/);
      assert.match(info, /cluster_enabled:0\r\n/);
      const keys = ['a', 'b', 'c', 'd'];
      const values = keys.map((key) => `${key}${at}`);
      assert.equal(await client.call('MSET', ...keys.flatMap((key, i) => [key, values[i]!])), 'OK');
      assert.deepEqual(await client.call('MGET', ...keys), values);
      assert.equal(await client.call('DBSIZE'), 4);
      assert.match(String(await client.call('INFO', 'keyspace')), /db0:keys=4,expires=0/);
      await client.call('CONFIG', 'SET', 'slowlog-log-slower-than', '0');
      const answers = await client.pipeline([
        ['CONFIG', 'RESETSTAT'],
        ['SLOWLOG', 'RESET'],
        ...keys.map((key) => ['SET', key, 'x']),
        ['GET', 'none'],
        ['SLOWLOG', 'GET', '20'],
        ['LATENCY', 'HISTOGRAM', 'set'],
      ]);
      const slow = answers.at(-2) as [number, number, number, string[], string, string][];
      const { localPort } = client.socket;
      const slowData = slow.filter(([, , , args]) => /^[SG]ET$/.test(args[0]!));
      assert.equal(slowData.length, 5, JSON.stringify(slow));
      assert(slowData.every((entry) => entry[4] === `127.0.0.1:${localPort}`));
      assert.deepEqual((answers.at(-1) as unknown[][])[1]!.slice(0, 2), ['calls', 4]);
      assert.match(String(await client.call('INFO', 'stats')), /keyspace_misses:1\r\n/);
      for (const [name, ...words] of [
        ['client|list', 'CLIENT', 'LIST'],
        ['publish', 'PUBLISH', 'c', 'x'],
        ['pubsub|channels', 'PUBSUB', 'CHANNELS'],
        ['wait', 'WAIT', '0', '0'],
        ['watch', 'WATCH', 'a'],
        ['dbsize', 'DBSIZE'],
      ] as const) {
        await client.call(...words);
        const histogram = (await client.call('LATENCY', 'HISTOGRAM', name)) as unknown[][];
        assert.deepEqual(histogram[1]?.slice(0, 2), ['calls', 1], name);
      }
      client.close();
    }
  });

  it('shows and ends the clients of all servers', async () => {
    const [one, two, three] = (await Promise.all(
      cluster.servers.map(({ basePort }) => RespConnection.open(basePort)),
    )) as [RespConnection, RespConnection, RespConnection];
    const names = ['one', 'two', 'three'];
    for (const [at, each] of [one, two, three].entries()) {
      assert.equal(await each.call('CLIENT', 'SETNAME', names[at]!), 'OK');
    }
    const ids = await Promise.all([one, two, three].map((each) => each.call('CLIENT', 'ID')));
    for (const each of [one, two, three]) {
      const list = String(await each.call('CLIENT', 'LIST'));
      const shown = [...list.matchAll(/^id=(\d+) .* name=(\w+) /gm)].map(([, id, name]) => [
        name,
        id,
      ]);
      const expected = names.map((name, at) => [name, String(ids[at])]);
      assert.deepEqual(shown.toSorted(), expected.toSorted());
    }
    const popped = two.call('BLPOP', 'nothing', 0);
    await eventually(
      'it is unblocked',
      async () => (await one.call('CLIENT', 'UNBLOCK', String(ids[1]))) === 1,
    );
    assert.equal(await popped, null);
    assert.equal(await one.call('CLIENT', 'KILL', 'ID', String(ids[2])), 1);
    await assert.rejects(three.call('PING'), ConnectionLost);
    assert.equal(await one.call('CLIENT', 'KILL', 'ID', String(ids[0]), 'SKIPME', 'no'), 1);
    await assert.rejects(one.call('PING'), ConnectionLost);
    two.close();
  });

  it('answers INFO, for which it asks the groups, to a client that has ended', async () => {
    const { basePort: port } = cluster.servers[0]!;
    const socket = net.connect({ host: '127.0.0.1', port, allowHalfOpen: true });
    socket.end('INFO\r\n');
    const answer = Buffer.concat(await socket.toArray()).toString();
    assert.match(answer, /redis_mode:standalone\r\n/);
  });
});

describe('The proxy, while servers are killed', () => {
  let cluster: ClusterUnderTest;

  beforeEach(async () => {
    cluster = await ClusterUnderTest.start({ hasElections: true, groupCount: 3 });
  });
  afterEach(() => cluster.dispose());

  it('has its clients wait for the next leader, and each INCR count once', async () => {
    const keys = ['a', 'b', 'c', 'd'];
    const counts = { acknowledged: 0, lost: 0 };
    let isOver = false;
    const work = async (basePort: number, key: string): Promise<void> => {
      while (!isOver) {
        const client = await RespConnection.open(basePort).catch(() => undefined);
        if (client === undefined) {
          await pause(50);
          continue;
        }
        try {
          while (!isOver) {
            const answer: unknown = await client.call('INCR', key);
            assert.equal(typeof answer, 'number', String(answer));
            counts.acknowledged += 1;
          }
          client.close();
        } catch (error) {
          // The proxy itself was killed.
          if (!(error instanceof ConnectionLost)) throw error;
          counts.lost += 1;
        }
      }
    };
    const running = Promise.all(
      cluster.servers.flatMap(({ basePort }) => keys.map((key) => work(basePort, key))),
    );
    running.catch(() => undefined);
    const progresses = () => {
      const before = counts.acknowledged;
      return eventually('the clients go on', () => counts.acknowledged >= before + 200);
    };
    for (const server of cluster.servers) {
      await progresses();
      await server.kill9();
      await Promise.all(cluster.groups.map((group) => cluster.leaderOf(group)));
      await progresses();
      await server.start();
      // It opens when all replicas run. Before that, the next kill would take a group's majority.
      (await eventually('the base port', () => RespConnection.open(server.basePort))).close();
      await cluster.leader();
    }
    await progresses();
    isOver = true;
    await running;
    const client = await RespConnection.open(cluster.servers[0]!.basePort);
    const values = (await client.call('MGET', ...keys)) as string[];
    client.close();
    const sum = values.reduce<number>((total, value) => total + Number(value), 0);
    const { acknowledged, lost } = counts;
    assert(acknowledged > 100, `only ${acknowledged} were acknowledged`);
    const account = `${acknowledged} acknowledged, ${lost} unknown, sum ${sum}`;
    assert(sum >= acknowledged && sum <= acknowledged + lost, account);
  });
});
