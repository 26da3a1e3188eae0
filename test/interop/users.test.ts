// Unchanged clients as users who may not do everything, at base ports and as cluster clients, and
// what their open connections lose with a right.

import assert from 'node:assert/strict';
import { fileURLToPath } from 'node:url';
import { Cluster, Redis } from 'ioredis';
import { createClient, createCluster } from 'redis';
import { ClusterUnderTest, type ServerUnderTest } from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { RespConnection } from './resp-connection.js';
import { runProgram } from './run-program.js';

const host = '127.0.0.1';
const username = 'app';
const password = 'correct horse battery';
const redisPy = fileURLToPath(
  new URL('../../../test/interop/programs/redis_py_user.py', import.meta.url),
);
/** In all groups. */
const names = Array.from({ length: 20 }, (_, at) => `app:${at}`);
/** Its slot, 3300, is one of the first half. */
const keyOfFirstGroup = 'b';
/** As docs/security.md has them for an application. */
const rules = ['~app:*', '&app:*', '+@all', '-@dangerous', '+info'];

function portsOf(server: ServerUnderTest): number[] {
  return [server.basePort, server.replica(1).clientPort, server.replica(2).clientPort];
}

describe('Users at real servers', () => {
  let cluster: ClusterUnderTest;
  let server: ServerUnderTest;
  let admin: RespConnection;

  before(async () => {
    cluster = await ClusterUnderTest.start({ groupCount: 2 });
    server = cluster.server(1);
    admin = await RespConnection.open(server.basePort);
    const made = await admin.call('ACL', 'SETUSER', username, 'on', `>${password}`, ...rules);
    assert.equal(made, 'OK');
    await eventually('all ports know the user', async () => {
      for (const port of cluster.servers.flatMap(portsOf)) {
        const connection = await RespConnection.open(port);
        const reply = await connection.call('AUTH', username, password);
        connection.close();
        if (reply !== 'OK') return false;
      }
      return true;
    });
  });
  after(() => {
    admin?.close();
    cluster?.dispose();
  });

  describe('are', () => {
    const forbidden = /^(?:ReplyError: |Error: |SimpleError: )?NOPERM/;

    it('ioredis, at a proxy and as a cluster client', async () => {
      const plain = new Redis({ host, port: server.basePort, username, password });
      const clustered = new Cluster([{ host, port: server.clientPort }], {
        redisOptions: { username, password },
      });
      for (const client of [plain, clustered]) {
        for (const name of names) assert.equal(await client.set(name, name), 'OK');
        await assert.rejects(client.get('other'), forbidden);
        await assert.rejects(client.flushall(), forbidden);
        client.disconnect();
      }
    });

    it('node-redis, at a proxy and as a cluster client', async () => {
      const url = `redis://${host}:${server.basePort}`;
      const plain = await createClient({ url, username, password }).connect();
      for (const name of names) assert.equal(await plain.get(name), name);
      await assert.rejects(plain.get('other'), forbidden);
      plain.destroy();
      const clustered = await createCluster({
        rootNodes: [{ url: `redis://${host}:${server.clientPort}` }],
        defaults: { username, password },
      }).connect();
      for (const name of names) assert.equal(await clustered.get(name), name);
      await assert.rejects(clustered.get('other'), forbidden);
      clustered.destroy();
    });

    it('redis-py, at a proxy and as a cluster client', async () => {
      for (const [mode, port] of [
        ['plain', server.basePort],
        ['cluster', server.clientPort],
      ] as const) {
        const args = [redisPy, mode, String(port), username, password];
        const { code, stderr } = await runProgram('/usr/bin/python3', args);
        assert.equal(code, 0, stderr);
      }
    });

    it('redis-cli, at a proxy and following redirections', async () => {
      const login = ['--user', username, '--pass', password, '--no-auth-warning'];
      for (const at of [
        ['-p', String(server.basePort)],
        ['-c', '-p', String(server.clientPort)],
      ]) {
        const run = async (...words: string[]): Promise<string> => {
          const args = ['-h', host, ...at, ...login, ...words];
          const { stdout, stderr } = await runProgram('redis-cli', args);
          return (stdout + stderr).trim();
        };
        for (const name of names.slice(0, 4)) assert.match(await run('GET', name), /app:\d$/);
        assert.match(await run('GET', 'other'), /NOPERM No permissions to access a key/);
      }
    });
  });
  describe('lose with a right, at a proxy and at a replica,', () => {
    const name = 'eve';

    async function setRules(...words: string[]): Promise<void> {
      assert.equal(await admin.call('ACL', 'SETUSER', name, ...words), 'OK');
    }

    /** One connection at a base port and one at a leader, both of another server than `admin`. */
    async function connections(): Promise<RespConnection[]> {
      const leader = await cluster.leader();
      const far = cluster.servers.find((each) => each !== server)!;
      const ports = [far.basePort, leader.clientPort];
      return Promise.all(
        ports.map((port) =>
          eventually('the user is known', async () => {
            const connection = await RespConnection.open(port);
            if ((await connection.call('AUTH', name, password)) === 'OK') return connection;
            connection.close();
            return undefined;
          }),
        ),
      );
    }

    beforeEach(() => setRules('reset', 'on', `>${password}`, '~*', '&*', '+@all'));

    it('commands that wait', async () => {
      const waiting = await connections();
      const key = keyOfFirstGroup;
      for (const each of waiting) await each.call('CONFIG', 'RESETSTAT');
      const replies = waiting.map((each) => each.call('BLPOP', key, '0'));
      await eventually('both wait', async () => {
        const all = await Promise.all(
          cluster.servers.flatMap(portsOf).map(async (port) => {
            const connection = await RespConnection.open(port);
            const list = String(await connection.call('CLIENT', 'LIST'));
            connection.close();
            return list.match(/flags=b .* cmd=blpop user=eve/g)?.length ?? 0;
          }),
        );
        return all.some((count) => count > 0) && all.reduce((sum, each) => sum + each, 0) >= 2;
      });
      await setRules('resetkeys');
      assert.deepEqual(await Promise.all(replies), [
        '-NOPERM No permissions to access a key',
        '-NOPERM No permissions to access a key',
      ]);
      assert.equal(await waiting[0]!.call('PING'), 'PONG');
      for (const each of waiting) {
        const info = String(await each.call('INFO', 'commandstats', 'errorstats'));
        assert.match(info, /cmdstat_blpop:.*rejected_calls=1,failed_calls=0/);
        assert.match(info, /errorstat_NOPERM:count=1\r/);
        const [entry] = (await each.call('ACL', 'LOG', '1')) as unknown[][];
        assert.deepEqual(entry!.slice(0, 10).map(String), [
          'count',
          '1',
          'reason',
          'key',
          'context',
          'toplevel',
          'object',
          key,
          'username',
          'eve',
        ]);
        each.close();
      }
    });

    it('subscriptions', async () => {
      const subscribers = await connections();
      for (const each of subscribers) await each.call('SUBSCRIBE', 'news');
      await setRules('resetchannels', '&other');
      await Promise.all(subscribers.map(({ closed }) => closed));
    });

    it('the connection, when they are removed', async () => {
      const open = await connections();
      assert.equal(await admin.call('ACL', 'DELUSER', name), 1);
      await Promise.all(open.map(({ closed }) => closed));
    });
  });
});
