// What the newer commands need of real servers: blocking, restarts and upgrades.

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { releasedBuild } from '../released/released-build.js';
import { ClusterUnderTest, mainPath } from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { ConnectionLost, RespConnection } from './resp-connection.js';

async function connect(port: number) {
  const connection = await eventually('the port is open', () => RespConnection.open(port));
  return (line: string) => connection.call(...line.split(' '));
}

describe('Newer commands in a cluster of two groups', () => {
  let cluster: ClusterUnderTest;
  let call: Awaited<ReturnType<typeof connect>>;

  before(async () => {
    cluster = await ClusterUnderTest.start({ groupCount: 2 });
    call = await connect(cluster.server(1).basePort);
  });
  beforeEach(() => call('FLUSHALL'));
  after(() => cluster.dispose());

  async function block(line: string): Promise<{ reply: Promise<unknown> }> {
    const reply = (await connect(cluster.server(1).basePort))(line);
    await eventually('the client blocks', async () =>
      String(await call('INFO clients')).includes('blocked_clients:1'),
    );
    return { reply };
  }

  for (const streams of ['a >', 'b a > >']) {
    it(`a blocked CLAIM gets an entry when it is idle or released: ${streams}`, async () => {
      for (const key of 'ab') await call(`XGROUP CREATE ${key} g 0 MKSTREAM`);
      await call('XADD a 1 f v');
      await call('XREADGROUP GROUP g c STREAMS a >');
      const idle = await call(`XREADGROUP GROUP g d BLOCK 0 CLAIM 500 STREAMS ${streams}`);
      assert(Number(/^a,1-0,f,v,(\d+),1$/.exec(String(idle))?.[1]) >= 500, String(idle));
      const { reply } = await block(`XREADGROUP GROUP g e BLOCK 0 CLAIM 999999 STREAMS ${streams}`);
      assert.equal(await call('XNACK a g FAIL IDS 1 1'), 1);
      assert.match(String(await reply), /^a,1-0,f,v,\d+,2$/);
    });
  }

  it('SWAPDB serves blocked clients', async () => {
    await call('RPUSH a x');
    await call('MOVE a 1');
    const { reply } = await block('BLPOP a 0');
    assert.equal(await call('SWAPDB 0 1'), 'OK');
    assert.deepEqual(await reply, ['a', 'x']);
  });

  it('SWAPDB is atomic over the groups, and refused where it cannot be', async () => {
    await call('MSET a 1 b 1');
    const read = await connect(cluster.server(2).basePort);
    let isSwapping = true;
    const swaps = Promise.all(Array.from({ length: 20 }, () => call('SWAPDB 0 1'))).finally(() => {
      isSwapping = false;
    });
    while (isSwapping) assert.match(String(await read('MGET a b')), /^(?:1,1|,)$/);
    assert.deepEqual(await swaps, Array(20).fill('OK'));
    assert.match(String(await (await cluster.leaderOf(1)).call('SWAPDB', 0, 1)), /of one group/);
    assert.match(String(await call("EVAL redis.call('SWAPDB',0,1) 0")), /of one group/);
    assert.deepEqual(await call('MGET a b'), ['1', '1']);
  });

  it('SHUTDOWN answers earlier commands, and stops only its server', async () => {
    assert.equal(await call('SHUTDOWN SAVE NOSAVE'), '-ERR syntax error');
    assert.equal(await call('SHUTDOWN ABORT'), '-ERR No shutdown in progress.');
    const server = cluster.server(2);
    const stopping = await connect(server.basePort);
    const written = stopping('SET a kept');
    await assert.rejects(stopping('SHUTDOWN NOSAVE'), ConnectionLost);
    assert.equal(await written, 'OK');
    assert.equal(await server.exited(), 0);
    assert.match(server.log, /"audit":"SHUTDOWN/);
    assert.equal(await call('GET a'), 'kept');
    await server.start();
    assert.equal(await (await connect(server.basePort))('GET a'), 'kept');
    await assert.rejects(server.call('SHUTDOWN'), ConnectionLost);
    assert.equal(await server.exited(), 0);
  });
});

describe('Newer commands during an upgrade from 0.5.0', () => {
  let cluster: ClusterUnderTest;

  before(async () => {
    const program = join(releasedBuild('0.5.0'), 'src/holt.cjs');
    cluster = await ClusterUnderTest.start({ groupCount: 2, program });
  });
  after(() => cluster.dispose());

  it('are refused, and not advertised, until all servers have them', async () => {
    const writes = ['MSETEX 2 a 2 b 2 XX', 'MSETEX 2 a 3 b 3', 'SET a 4 IFEQ 3', 'SWAPDB 1 2'];
    for (const server of cluster.servers) {
      assert.equal(await server.stop(), 0);
      server.program = mainPath;
      await server.start();
      await cluster.converged();
      if (server.number === 3) break;
      const call = await connect(server.basePort);
      await eventually('both groups serve', async () => (await call('MSET a 1 b 1')) === 'OK');
      for (const line of [...writes, 'XREADGROUP GROUP g c BLOCK 0 CLAIM 0 STREAMS a b > >']) {
        assert.match(String(await call(line)), /^-ERR unknown command/, line);
      }
      assert.deepEqual(await call('MGET a b'), ['1', '1']);
      assert.match(String(await call('INFO server')), /redis_version:7\.4\.0/);
    }
    const call = await connect(cluster.server(1).basePort);
    for (const line of writes) {
      await eventually(line, async () => /^(?:1|OK)$/.test(String(await call(line))));
    }
    assert.deepEqual(await call('MGET a b'), ['4', '3']);
    await eventually('the version has risen', async () =>
      String(await call('INFO server')).includes('redis_version:8.6.0'),
    );
  }).timeout(240_000);
});
