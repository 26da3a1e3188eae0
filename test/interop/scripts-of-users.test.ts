// Scripts of a user who may not do everything, on two real servers: at the replicas of a group and
// at the proxies, which have to refuse the same, also when a log is applied again.

import assert from 'node:assert/strict';
import { ClusterUnderTest } from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { RespConnection } from './resp-connection.js';

const noKey = 'ERR ACL failure in script: No permissions to access a key';
/** Sets the keys that it may set, and says how many it may not. */
const setAll = `local refused = 0
  for _, key in ipairs(ARGV) do
    if type(redis.pcall('INCR', key)) == 'table' then refused = refused + 1 end
  end
  return refused`;

describe('Scripts of a user who may not do everything, in a cluster', () => {
  let cluster: ClusterUnderTest;

  before(async () => {
    cluster = await ClusterUnderTest.start({ hasElections: true, serverCount: 2 });
    const admin = await RespConnection.open(cluster.server(1).basePort);
    const rules = ['on', 'nopass', '+@all', '-flushall', '~a:*', '&news'];
    assert.equal(await admin.call('ACL', 'SETUSER', 'ada', ...rules), 'OK');
    admin.close();
  });
  after(() => cluster.dispose());

  async function ada(port: number): Promise<RespConnection> {
    return eventually('ada can log in', async () => {
      const connection = await RespConnection.open(port);
      if ((await connection.call('AUTH', 'ada', 'x')) === 'OK') return connection;
      connection.close();
      return undefined;
    });
  }

  it('are refused the same at every port', async () => {
    const leader = await cluster.leader();
    const ports = [...cluster.servers.map(({ basePort }) => basePort), leader.clientPort];
    for (const port of ports) {
      const client = await ada(port);
      assert.equal(await client.call('EVAL', setAll, '0', 'a:1', 'b:1'), 1);
      const get = `return redis.call('GET', ARGV[1])`;
      assert.match(String(await client.call('EVAL_RO', get, '0', 'b:1')), new RegExp(noKey));
      const flush = `return redis.pcall('FLUSHALL')`;
      const refused = "User ada has no permissions to run the 'flushall' command";
      assert.equal(await client.call('EVAL', flush, '0'), `-ERR ACL failure in script: ${refused}`);
      assert.equal(await client.call('MULTI'), 'OK');
      await client.call('EVAL', setAll, '0', 'a:1', 'b:1');
      await client.call('EVAL', setAll, '0', 'b:1', 'b:2');
      assert.deepEqual(await client.call('EXEC'), [1, 2]);
      client.close();
    }
    assert.equal(await leader.call('GET', 'a:1'), String(2 * ports.length));
    for (const key of ['b:1', 'b:2']) assert.equal(await leader.call('EXISTS', key), 0);
  });

  it('tell ACL LOG at the port of the client what they may not do', async () => {
    const leader = await cluster.leader();
    for (const port of [...cluster.servers.map(({ basePort }) => basePort), leader.clientPort]) {
      const client = await ada(port);
      await client.call('ACL', 'LOG', 'RESET');
      await client.call('EVAL', setAll, '0', 'a:1', 'b:1', 'b:1');
      await client.call('EVAL_RO', `return redis.pcall('GET', 'b:2')`, '0');
      const log = (await client.call('ACL', 'LOG')) as unknown[][];
      const fields = log.map(([, count, , reason, , context, , object, , user]) => {
        return [count, reason, context, object, user].join(' ');
      });
      assert.deepEqual(fields, ['1 key lua b:2 ada', '2 key lua b:1 ada']);
      assert.match(String(log[0]!.join(' ')), / client-info id=\d+ .* user=ada /);
      client.close();
    }
  });

  it('are refused by a follower that reads', async () => {
    const [follower] = await cluster.followers();
    const client = await ada(follower!.clientPort);
    assert.equal(await client.call('READONLY'), 'OK');
    const get = `return redis.pcall('GET', ARGV[1])`;
    assert.equal(await client.call('EVAL_RO', get, '1', 'a:1', 'b:1'), `-${noKey}`);
    assert.match(String(await client.call('EVAL_RO', get, '1', 'a:1', 'a:1')), /^\d+$/);
    client.close();
  });

  it('are refused again by replicas that apply their log again', async () => {
    const client = await ada(cluster.server(1).basePort);
    for (let at = 0; at < 50; at++) {
      assert.equal(await client.call('EVAL', setAll, '0', `a:${at}`, `c:${at}`), 1);
    }
    client.close();
    for (const server of cluster.servers) await server.kill9();
    await Promise.all(cluster.servers.map((server) => server.start()));
    await cluster.converged();
    for (const server of cluster.servers) {
      const reader = await server.connect();
      await reader.call('READONLY');
      const keys = await eventually('the replica answers reads', async () => {
        const reply = await reader.call('KEYS', '*');
        return Array.isArray(reply) ? (reply as string[]) : undefined;
      });
      assert.equal(keys.length, 50);
      assert(keys.every((key) => key.startsWith('a:')));
      reader.close();
    }
  });
});
