// What clients can use between an upgrade and the moment when its groups enable the new version.

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { releasedBuild } from '../released/released-build.js';
import { ClusterUnderTest, mainPath, runHolt, type ServerUnderTest } from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { freeBasePorts } from './free-ports.js';
import { RespConnection } from './resp-connection.js';

/** One in each group. */
const keys = ['a', 'b'];

async function assertNewerReads({ basePort }: ServerUnderTest): Promise<void> {
  const client = await eventually('the port is open', () => RespConnection.open(basePort));
  for (const key of keys) {
    await eventually('VCARD is known', async () => (await client.call('VCARD', key)) === 0);
    assert.equal(await client.call('JSON.GET', key), null);
    assert.deepEqual(await client.call('VSIM', key, 'VALUES', 1, 1), []);
    assert.equal(await client.call('BF.CARD', key), 0);
  }
  assert.match(String(await client.call('VCARD', 'old')), /^-WRONGTYPE/);
  assert.deepEqual(await client.call('FT._LIST'), []);
  await eventually('the modules are listed', async () =>
    String(await client.call('MODULE', 'LIST')).includes('ReJSON'),
  );
}

describe('After an upgrade from 0.11.0', function () {
  this.timeout(300_000);
  let cluster: ClusterUnderTest;
  let oldProgram: string;
  let backup: string;

  async function restart(server: ServerUnderTest, program: string): Promise<void> {
    assert.equal(await server.stop(), 0);
    server.program = program;
    await server.start();
    await cluster.converged();
  }

  before(async () => {
    oldProgram = join(releasedBuild('0.11.0'), 'src/holt.cjs');
    cluster = await ClusterUnderTest.start({ groupCount: 2, program: oldProgram });
    const { basePort, baseAddress } = cluster.server(1);
    const client = await RespConnection.open(basePort);
    await eventually('a write succeeds', async () => (await client.call('SET', 'old', 1)) === 'OK');
    backup = join(cluster.directory, 'backup');
    const done = await runHolt(
      ['backup', '--connect', baseAddress, '--to', backup],
      {},
      oldProgram,
    );
    assert.equal(done.code, 0, done.stderr);
    for (const server of cluster.servers) await restart(server, mainPath);
  });
  after(() => cluster.dispose());

  it('newer reads are answered at once, also by followers', async () => {
    for (const server of cluster.servers) {
      await assertNewerReads(server);
      const client = await server.replica(1).connect();
      await client.call('READONLY');
      await eventually('the replica answers', async () => (await client.call('VCARD', 'b')) === 0);
    }
  });

  it('a server can still be downgraded, and then the upgrade cannot be finished', async () => {
    await restart(cluster.server(3), oldProgram);
    const client = await RespConnection.open(cluster.server(1).basePort);
    await eventually('HOLT FINISH-UPGRADE is refused', async () =>
      /^-ERR unknown command/.test(String(await client.call('HOLT', 'FINISH-UPGRADE'))),
    );
    await restart(cluster.server(3), mainPath);
  });

  it('HOLT FINISH-UPGRADE enables the new version in all groups', async () => {
    const client = await RespConnection.open(cluster.server(1).basePort);
    const inScript = (key: string) =>
      client.call('EVAL', "return redis.call('VCARD', KEYS[1])", 1, key);
    for (const key of keys)
      await eventually('scripts lack VCARD', async () => /unknown/i.test(`${await inScript(key)}`));
    await eventually(
      'it is done',
      async () => (await client.call('HOLT', 'FINISH-UPGRADE')) === 'OK',
    );
    for (const key of keys) assert.equal(await inScript(key), 0);
  });

  it('newer reads are answered at once after a restore of its backup', async () => {
    const [port] = await freeBasePorts(1, 2);
    const directory = join(cluster.directory, 'restored');
    const to = ['--dir', directory, '--server', `127.0.0.1:${port}`];
    const done = await runHolt(['restore', '--from', backup, ...to]);
    assert.equal(done.code, 0, done.stderr);
    const restored = ClusterUnderTest.existing(directory, [port!], { groupCount: 2 });
    try {
      await restored.server(1).start();
      await assertNewerReads(restored.server(1));
      const client = await RespConnection.open(port!);
      assert.deepEqual(await client.call('JSON.MGET', ...keys, '$'), [null, null]);
    } finally {
      restored.dispose();
    }
  });
});
