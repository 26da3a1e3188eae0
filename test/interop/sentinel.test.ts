// Base ports as Redis Sentinels: the replies, who may ask, and what is told when a server is lost.

import assert from 'node:assert/strict';
import { Redis } from 'ioredis';
import { ClusterUnderTest, type ServerUnderTest } from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { plain, RespConnection } from './resp-connection.js';
import { askBasePort, askForMaster, commonMaster } from './sentinels.js';

type Fields = Record<string, string>;

const resp3 = ['HELLO', '3'];
const unknownCommand = "-ERR unknown command 'SENTINEL', with args beginning with: 'masters' ";

describe('Base ports as Sentinels', () => {
  let cluster: ClusterUnderTest;
  let master: ServerUnderTest;
  let others: readonly [ServerUnderTest, ServerUnderTest];
  let opened: RespConnection[] = [];

  before(async () => {
    cluster = await ClusterUnderTest.start({ hasElections: true });
  });
  beforeEach(async () => {
    master = await commonMaster(cluster.servers);
    others = cluster.servers.filter((each) => each !== master) as [
      ServerUnderTest,
      ServerUnderTest,
    ];
  });
  afterEach(() => {
    for (const connection of opened) connection.close();
    opened = [];
  });
  after(() => cluster?.dispose());

  async function open(server: ServerUnderTest, ...first: string[]): Promise<RespConnection> {
    const connection = await RespConnection.open(server.basePort);
    opened.push(connection);
    if (first.length > 0) assert.doesNotMatch(String(await connection.call(...first)), /^-/);
    return connection;
  }

  function heard(connection: RespConnection, ...end: string[]): Promise<true> {
    return eventually(`the message ${end}`, () =>
      connection.unclaimed.some((each) => String(plain(each)).endsWith(String(end))),
    );
  }

  function switchFrom(former: ServerUnderTest, next: ServerUnderTest): string[] {
    return ['+switch-master', `mymaster 127.0.0.1 ${former.basePort} 127.0.0.1 ${next.basePort}`];
  }

  it('describes the master and the other servers, in RESP2 and RESP3', async () => {
    const [asked] = others;
    const about = (what: string) => askBasePort(asked, resp3, ['SENTINEL', what, 'mymaster']);
    const { runid, ...fields } = (await about('MASTER')) as Fields;
    assert.match(runid!, /^[0-9a-f]{32}$/);
    assert.deepEqual(fields, {
      name: 'mymaster',
      ip: '127.0.0.1',
      port: String(master.basePort),
      flags: 'master',
      'role-reported': 'master',
      'num-slaves': '2',
      'num-other-sentinels': '2',
      quorum: '2',
    });
    const flat = Object.entries((await about('master')) as Fields).flat();
    assert.deepEqual(await askBasePort(asked, ['SENTINEL', 'masters']), [flat]);
    const ports = async (what: string) =>
      ((await about(what)) as Fields[]).map(({ port }) => Number(port));
    const portsBut = (server: ServerUnderTest) =>
      cluster.servers.filter((each) => each !== server).map(({ basePort }) => basePort);
    assert.deepEqual(await ports('replicas'), portsBut(master));
    assert.deepEqual(await ports('slaves'), portsBut(master));
    assert.deepEqual(await ports('sentinels'), portsBut(asked));
  });

  it("answers CKQUORUM, MYID and Valkey's names of subcommands", async () => {
    const ask = (...words: string[]) => askBasePort(master, resp3, ['SENTINEL', ...words]);
    assert.match(String(await ask('CKQUORUM', 'mymaster')), /^OK 3 usable Sentinels\. Quorum/);
    assert.match(String(await ask('CKQUORUM', 'other')), /^-ERR No such master/);
    const described = (await ask('MASTER', 'mymaster')) as Fields;
    assert.equal(await ask('MYID'), described.runid);
    assert.deepEqual(await ask('PRIMARY', 'mymaster'), described);
    assert.deepEqual(await ask('PRIMARIES'), [described]);
    const address = await ask('GET-PRIMARY-ADDR-BY-NAME', 'mymaster');
    assert.deepEqual(address, [described.ip, described.port]);
  });

  it('answers for the names of its option alone, and not at all without one', async () => {
    const client = await open(master, 'CONFIG', 'SET', 'sentinel-names', 'jobs cache');
    try {
      assert.equal(await client.call(...askForMaster), null);
      assert.match(String(await client.call('SENTINEL', 'master', 'x')), /^-ERR No such master/);
      const address = await client.call('SENTINEL', 'get-master-addr-by-name', 'cache');
      assert.deepEqual(address, ['127.0.0.1', String(master.basePort)]);
      const masters = (await client.call('SENTINEL', 'masters')) as string[][];
      assert.deepEqual(
        masters.map(([, name]) => name),
        ['jobs', 'cache'],
      );
      assert.match(String(await client.call('SENTINEL', 'master')), /^-ERR wrong number/);
      assert.match(String(await client.call('SENTINEL', 'failover', 'jobs')), /^-ERR unknown sub/);
      await client.call('CONFIG', 'SET', 'sentinel-names', '');
      assert.equal(await client.call('SENTINEL', 'masters'), unknownCommand);
    } finally {
      await client.call('CONFIG', 'SET', 'sentinel-names', 'mymaster');
    }
  });

  it('is unknown at replicas, and to the programs that ask every server', async () => {
    const masters = ['SENTINEL', 'masters'];
    assert.equal(await master.call(...masters), unknownCommand);
    const library = ['CLIENT', 'SETINFO', 'lib-name', 'SE.Redis'];
    assert.equal(await askBasePort(master, library, masters), unknownCommand);
    const name = ['CLIENT', 'SETNAME', 'web-1(SE.Redis-v2.6.66)'];
    assert.equal(await askBasePort(master, name, masters), unknownCommand);
    const insight = ['CLIENT', 'SETNAME', 'redisinsight-common-658a47c1'];
    assert.equal(await askBasePort(master, insight, masters), unknownCommand);
  });

  it('passes on no message of a client on +switch-master', async () => {
    const listeners = [
      await open(master, 'PSUBSCRIBE', '*'),
      await open(others[0], 'PSUBSCRIBE', '*'),
    ];
    const client = await open(master);
    assert.equal(await client.call('PUBLISH', '+switch-master', 'mymaster a 1 b 2'), 0);
    for (const listener of listeners) {
      await eventually('a later message', async () => {
        await client.call('PUBLISH', 'news', 'later');
        return listener.unclaimed.some((each) => String(plain(each)).endsWith('later'));
      });
      assert.doesNotMatch(String(listener.unclaimed.map(plain)), /a 1 b 2/);
    }
  });

  it('needs a password unless sentinel-auth is no, and then opens nothing else', async () => {
    const operator = await open(master, 'CONFIG', 'SET', 'requirepass', 'secret');
    const subscribe = ['SUBSCRIBE', '+switch-master'];
    // redis-py sends CLIENT SETINFO from version 5 on, and HELLO 3 from version 8 on.
    const handshake = [
      resp3,
      ['CLIENT', 'SETINFO', 'LIB-NAME', 'redis-py'],
      ['CLIENT', 'SETNAME', 'shop'],
      ['PING'],
    ];
    try {
      for (const command of [askForMaster, subscribe, ...handshake]) {
        assert.match(String(await askBasePort(master, command)), /^-NOAUTH/);
      }
      await operator.call('CONFIG', 'SET', 'sentinel-auth', 'no');
      assert.equal(await commonMaster([master]), master);
      assert.deepEqual(await askBasePort(master, subscribe), ['subscribe', '+switch-master', 1]);
      const client = await open(master);
      assert.deepEqual((await client.pipeline(handshake)).slice(1), ['OK', 'OK', 'PONG']);
      const probe = await client.call('CLIENT', 'MAINT_NOTIFICATIONS', 'ON');
      assert.match(String(probe), /^-ERR unknown subcommand/);
      assert.match(String(await client.call('GET', 'a')), /^-NOAUTH/);
      assert.match(String(await client.call(...resp3, 'AUTH', 'default', 'x')), /^-WRONGPASS/);
      // Those of go-redis.
      const events = await open(master, ...subscribe, '+replica-reconf-done');
      await heard(events, 'subscribe', '+replica-reconf-done', '2');
      assert.deepEqual(await askBasePort(master, ['UNSUBSCRIBE', '+sdown']), [
        'unsubscribe',
        '+sdown',
        0,
      ]);
      const patterns = await open(master, 'PSUBSCRIBE', 'switch-master', '[-+]sdown');
      await heard(patterns, 'psubscribe', '[-+]sdown', '2');
      const atReplica = await RespConnection.open(master.basePort + 1);
      opened.push(atReplica);
      for (const reply of await atReplica.pipeline(handshake)) {
        assert.match(String(reply), /^-NOAUTH/);
      }
      for (const command of [
        ['GET', 'a'],
        ['CLIENT', 'LIST'],
        ['CLIENT', 'TRACKING', 'ON', 'BCAST'],
        ['PUBLISH', '+sdown', 'a'],
        ['SUBSCRIBE', '+orders'],
        ['SUBSCRIBE', 'a'],
        [...subscribe, 'a'],
        ['PSUBSCRIBE', '*'],
      ]) {
        assert.match(String(await askBasePort(master, command)), /^-NOAUTH/);
      }
    } finally {
      await operator.call('CONFIG', 'SET', 'sentinel-auth', 'yes', 'requirepass', '');
    }
  });

  // Jedis listens at each Sentinel for +switch-master, and takes the address from the message.
  // Lettuce listens for everything, and asks again.
  it('tells subscribers of the next master when one is killed', async () => {
    const jedis = await Promise.all(
      others.map((each) => open(each, 'SUBSCRIBE', '+switch-master')),
    );
    const lettuce = await open(others[0], 'PSUBSCRIBE', '*');
    await master.kill9();
    const next = await commonMaster(others);
    for (const listener of [...jedis, lettuce]) await heard(listener, ...switchFrom(master, next));
    const about = `slave ${master.baseAddress} 127.0.0.1 ${master.basePort} @ mymaster 127.0.0.1`;
    await heard(lettuce, '+sdown', `${about} ${next.basePort}`);
    const replicas = await askBasePort(others[0], resp3, ['SENTINEL', 'replicas', 'mymaster']);
    const lost = (replicas as Fields[]).find(({ name }) => name === master.baseAddress);
    assert.equal(lost?.flags, 's_down,slave');
    await master.start();
  });

  for (const fault of ['killed', 'frozen']) {
    it(`moves ioredis with failoverDetector away from a master that is ${fault}`, async () => {
      const client = new Redis({
        sentinels: others.map(({ basePort }) => ({ host: '127.0.0.1', port: basePort })),
        name: 'mymaster',
        failoverDetector: true,
        updateSentinels: false,
        // So that it asks for the master during the election.
        retryStrategy: () => 10,
        disconnectTimeout: 100,
      }).on('error', () => {});
      await new Promise((resolve) => client.once('failoverSubscribed', resolve));
      await client.ping();
      if (fault === 'killed') await master.kill9();
      else master.pause();
      try {
        await eventually('it has moved or given up', () => {
          const hasMoved = others.some(({ basePort }) => basePort === client.stream.remotePort);
          return hasMoved || client.status === 'end';
        });
        assert.equal(await client.ping(), 'PONG');
      } finally {
        client.disconnect();
        if (fault === 'killed') await master.start();
        else master.resume();
      }
    });
  }

  it('names the next master before it stops', async () => {
    const listener = await open(master, 'SUBSCRIBE', '+switch-master');
    assert.equal(await master.stop(), 0);
    await listener.closed;
    const told = listener.unclaimed.map((each) => String(plain(each))).join('\n');
    assert.match(told, new RegExp(`switch-master,mymaster 127.0.0.1 ${master.basePort} `));
    await master.start();
  });

  it('sends its clients away and names no master when it has lost the majority', async () => {
    const idle = await open(master, 'PING');
    const waiting = await open(master, 'SET', 'a', '1');
    const popped = waiting.call('BLPOP', 'nothing', 0).catch(String);
    for (const server of others) server.pause();
    try {
      await Promise.all([idle.closed, waiting.closed]);
      assert.match(String(await popped), /^-CLUSTERDOWN|^-UNCERTAIN/);
      assert.equal(await askBasePort(master, askForMaster), null);
      assert.deepEqual(await askBasePort(master, ['SENTINEL', 'masters']), []);
      const described = await askBasePort(master, ['SENTINEL', 'master', 'mymaster']);
      assert.match(String(described), /^-CLUSTERDOWN/);
      const quorum = await askBasePort(master, ['SENTINEL', 'ckquorum', 'mymaster']);
      assert.match(String(quorum), /^-NOQUORUM/);
    } finally {
      for (const server of others) server.resume();
    }
  });

  // The cluster has users from here on.
  it('may be asked by the user of an application', async () => {
    const rules = ['on', '>secret', '~*', '&+switch-master', '+@all', '-@dangerous'];
    await eventually('the user is made', async () => {
      return (await askBasePort(master, ['ACL', 'SETUSER', 'shop', ...rules])) === 'OK';
    });
    const client = await open(master, 'AUTH', 'shop', 'secret');
    assert.equal(((await client.call(...askForMaster)) as string[])[0], '127.0.0.1');
    assert.equal(((await client.call('SENTINEL', 'masters')) as string[][])[0]![1], 'mymaster');
    const confirmation = await client.call('SUBSCRIBE', '+switch-master');
    assert.deepEqual(confirmation, ['subscribe', '+switch-master', 1]);
  });
});
