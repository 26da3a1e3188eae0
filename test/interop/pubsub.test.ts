// Messages of clients to clients through three real servers with three groups.

import assert from 'node:assert/strict';
import { fileURLToPath } from 'node:url';
import { Cluster, Redis } from 'ioredis';
import { createClient, createCluster } from 'redis';
import { ClusterUnderTest } from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { RespConnection } from './resp-connection.js';
import { runProgram } from './run-program.js';

describe('Publish and subscribe', () => {
  let cluster: ClusterUnderTest;
  const connections: RespConnection[] = [];

  before(async () => {
    cluster = await ClusterUnderTest.start({ hasElections: true, groupCount: 3 });
  });
  afterEach(() => {
    for (const connection of connections.splice(0)) connection.close();
  });
  after(() => cluster.dispose());

  async function open(port: number): Promise<RespConnection> {
    const connection = await RespConnection.open(port);
    connections.push(connection);
    return connection;
  }

  /** A connection to the base port of a server. */
  function plain(server: number): Promise<RespConnection> {
    return open(cluster.server(server).basePort);
  }

  async function nextMessage(subscriber: RespConnection): Promise<string[]> {
    return ((await subscriber.next()) as unknown[]).map(String);
  }

  it('brings a message from any port to any other', async () => {
    const ports = cluster.servers.flatMap((server) => [
      server.basePort,
      ...cluster.groups.map((group) => server.replica(group).clientPort),
    ]);
    const subscribers = await Promise.all(ports.map(open));
    for (const each of subscribers) {
      assert.deepEqual(await each.call('SUBSCRIBE', 'news'), ['subscribe', 'news', 1]);
    }
    const publishers = await Promise.all(ports.map(open));
    for (const [at, publisher] of publishers.entries()) {
      const count = await publisher.call('PUBLISH', 'news', `from ${at}`);
      const isProxy = cluster.servers.some(({ basePort }) => basePort === ports[at]);
      assert.equal(count, isProxy ? ports.length : 1);
      for (const each of subscribers) {
        assert.deepEqual(await nextMessage(each), ['message', 'news', `from ${at}`]);
      }
    }
  });

  it('counts the subscribers of all servers at a base port, and its own at a replica', async () => {
    const [one, two, three] = await Promise.all([plain(1), plain(2), plain(3)]);
    await one.call('SUBSCRIBE', 'a', 'b');
    await one.next();
    await two.call('SUBSCRIBE', 'a');
    await two.call('PSUBSCRIBE', 'a*');
    assert.deepEqual(await three.call('PUBSUB', 'NUMSUB', 'a', 'b', 'c'), ['a', 2, 'b', 1, 'c', 0]);
    assert.equal(await three.call('PUBSUB', 'NUMPAT'), 1);
    const channels = (await three.call('PUBSUB', 'CHANNELS')) as string[];
    assert.deepEqual(channels.toSorted(), ['a', 'b']);
    assert.deepEqual(await cluster.server(1).call('PUBSUB', 'NUMSUB', 'a'), ['a', 0]);
    assert.deepEqual(
      await three.pipeline([['PUBLISH', 'a', 'x'], ['PUBLISH', 'b', 'y'], ['PING']]),
      [3, 1, 'PONG'],
    );
  });

  it('shows no subscriber an older value than the one it was told of', async () => {
    const [publisher, subscriber, reader] = await Promise.all([plain(1), plain(3), plain(2)]);
    await subscriber.call('SUBSCRIBE', 'written');
    for (let count = 1; count <= 100; count += 1) {
      // In one write: the message waits for the value.
      const sent = publisher.pipeline([
        ['SET', `key:${count % 7}`, count],
        ['PUBLISH', 'written', count],
      ]);
      const [, , told] = await nextMessage(subscriber);
      assert.equal(told, String(count));
      assert.equal(await reader.call('GET', `key:${count % 7}`), told);
      assert.deepEqual(await sent, ['OK', 1]);
    }
  });

  it('sends shard channels where their slot is', async () => {
    const owner = await cluster.leaderOf(1);
    const channel = await channelOfGroup(1);
    const subscriber = await open(owner.clientPort);
    const elsewhere = await open((await cluster.leaderOf(2)).clientPort);
    assert.match(String(await elsewhere.call('SSUBSCRIBE', channel)), /^-MOVED \d+ /);
    await subscriber.call('SSUBSCRIBE', channel);
    const publisher = await plain(2);
    assert.equal(await publisher.call('SPUBLISH', channel, 'x'), 1);
    assert.deepEqual(await nextMessage(subscriber), ['smessage', channel, 'x']);
  });

  async function channelOfGroup(group: number): Promise<string> {
    const replica = cluster.server(1).replica(group);
    for (let at = 0; ; at += 1) {
      const reply = String(await replica.call('SPUBLISH', `shard:${at}`, ''));
      if (!reply.startsWith('-MOVED')) return `shard:${at}`;
    }
  }

  it('cuts off a subscriber that does not read, and serves the others', async () => {
    const server = cluster.server(2);
    const [publisher, idle, busy] = await Promise.all([plain(1), plain(2), plain(2)]);
    const limits = 'pubsub 2mb 0 0';
    assert.equal(await busy.call('CONFIG', 'SET', 'client-output-buffer-limit', limits), 'OK');
    await Promise.all([idle.call('SUBSCRIBE', 'flood'), busy.call('SUBSCRIBE', 'flood')]);
    idle.socket.pause();
    const text = 'x'.repeat(100_000);
    const count = 200;
    for (let at = 0; at < count; at += 1) {
      await publisher.call('PUBLISH', 'flood', text);
      assert.equal((await nextMessage(busy))[2]!.length, text.length);
    }
    await eventually('the idle subscriber is gone', async () => {
      const counts = await publisher.call('PUBSUB', 'NUMSUB', 'flood');
      return (counts as unknown[])[1] === 1;
    });
    assert.match(server.log, /closing a subscriber that reads too slowly/);
  });

  it('works with ioredis, also sharded in a cluster', async () => {
    const [host, { basePort }] = ['127.0.0.1', cluster.server(1)];
    const subscriber = new Redis({ host, port: basePort });
    const publisher = new Redis({ host, port: cluster.server(2).basePort });
    const nodes = new Cluster([{ host, port: cluster.server(3).clientPort }]);
    try {
      const received: string[] = [];
      subscriber.on('message', (channel, text) => received.push(`${channel} ${text}`));
      subscriber.on('pmessage', (pattern, channel, text) =>
        received.push(`${pattern} ${channel} ${text}`),
      );
      assert.equal(await subscriber.subscribe('io'), 1);
      assert.equal(await subscriber.psubscribe('i?'), 2);
      assert.equal(await publisher.publish('io', 'one'), 2);
      await nodes.publish('io', 'two');
      await eventually('all messages', () => received.length === 4);
      assert.deepEqual(received, ['io one', 'i? io one', 'io two', 'i? io two']);
    } finally {
      for (const client of [subscriber, publisher, nodes]) client.disconnect();
    }
  });

  it('works with node-redis, also sharded in a cluster', async () => {
    const subscriber = createClient({ url: `redis://${cluster.server(1).baseAddress}` });
    const publisher = createClient({ url: `redis://${cluster.server(2).baseAddress}` });
    const nodes = createCluster({ rootNodes: [{ url: `redis://${cluster.server(3).address}` }] });
    for (const client of [subscriber, publisher, nodes]) client.on('error', () => undefined);
    await Promise.all([subscriber.connect(), publisher.connect(), nodes.connect()]);
    try {
      const received: string[] = [];
      await subscriber.subscribe('nr', (text) => received.push(text));
      await nodes.sSubscribe('nr:shard', (text) => received.push(text));
      assert.equal(await publisher.publish('nr', 'one'), 1);
      await eventually('the first message', () => received.length === 1);
      await nodes.sPublish('nr:shard', 'two');
      await eventually('the second message', () => received.length === 2);
      assert.deepEqual(received, ['one', 'two']);
      // With RESP3 a subscriber goes on with everything else.
      assert.equal(await subscriber.set('nr', 'value'), 'OK');
    } finally {
      for (const client of [subscriber, publisher, nodes]) client.destroy();
    }
  });

  it('works with redis-py', async () => {
    const program = fileURLToPath(
      new URL('../../../test/interop/programs/redis_py.py', import.meta.url),
    );
    const ports = [2, 3].map((number) => String(cluster.server(number).basePort));
    const args = [program, 'plain', 'messages', ...ports];
    const { code, stderr } = await runProgram('/usr/bin/python3', args);
    assert.equal(code, 0, stderr);
  });

  it('goes on when a server is killed, and reaches it when it is back', async () => {
    const [subscriber, publisher] = await Promise.all([plain(1), plain(2)]);
    await subscriber.call('SUBSCRIBE', 'news');
    await cluster.server(3).kill9();
    assert.equal(await publisher.call('PUBLISH', 'news', 'one'), 1);
    assert.deepEqual(await nextMessage(subscriber), ['message', 'news', 'one']);
    await cluster.server(3).start();
    const returned = await eventually('its base port is open', () => plain(3));
    await returned.call('SUBSCRIBE', 'news');
    await eventually('messages reach the server that is back', async () => {
      return (await publisher.call('PUBLISH', 'news', 'two')) === 2;
    });
    assert.deepEqual(await nextMessage(returned), ['message', 'news', 'two']);
  });
});
