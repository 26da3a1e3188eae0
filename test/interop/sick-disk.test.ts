// The leader's file system is frozen, or slow. It hands over, and its base port goes on serving.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { FixedDisk } from '../../bench/hosts/disk.js';
import { ClusterUnderTest, runHolt, type ServerUnderTest } from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { RespConnection } from './resp-connection.js';

describe('A leader with a sick disk', () => {
  let cluster: ClusterUnderTest;
  let sick: ServerUnderTest;
  let disk: FixedDisk;
  let client: RespConnection;
  let count: number;

  beforeEach(async () => {
    cluster = await ClusterUnderTest.start({
      hasElections: true,
      serverArguments: ['--min-free-disk', '8mb'],
      prepare(servers) {
        // The first leader of group 1.
        const { directory } = servers[1]!;
        fs.renameSync(directory, `${directory}.aside`);
        disk = new FixedDisk(`${directory}.img`, directory, 512 * 1024 ** 2);
        fs.cpSync(`${directory}.aside`, directory, { recursive: true });
      },
    });
    sick = cluster.server(2);
    await eventually('the server with the disk leads', async () => {
      const leader = await cluster.leader();
      if (leader === sick) return true;
      await runHolt(['members', 'transfer-leader', '2', '--connect', leader.address]);
      return false;
    });
    client = await RespConnection.open(sick.basePort);
    count = 0;
    // By then the server has created the files that it updates regularly.
    await writeUntil(() => fs.existsSync(`${sick.groupDirectory}/applying`));
  });

  afterEach(() => {
    client.close();
    disk.heal();
    for (const server of cluster.servers) server.killIfRunning();
    disk.dispose();
    cluster.dispose();
  });

  /** Every write must succeed, and take effect once. */
  async function writeUntil(isDone: () => boolean): Promise<void> {
    while (!isDone()) assert.equal(await client.call('INCR', 'count'), ++count);
  }

  async function assertStatus(expected: RegExp): Promise<void> {
    let isDone = false;
    const told = eventually('the status names the cause', async () => {
      const { stdout } = await runHolt(['cluster', 'status', '--connect', sick.baseAddress]);
      assert.match(stdout, expected);
      return true;
    }).finally(() => {
      isDone = true;
    });
    await Promise.all([told, writeUntil(() => isDone)]);
  }

  it('that is frozen', async () => {
    disk.freeze();
    await writeUntil(() => sick.log.includes('does not finish a write'));
    const endMs = performance.now() + 3000;
    await writeUntil(() => performance.now() > endMs);
    await assertStatus(/Server 2 has stepped aside: its disk has stalled/);
    assert.equal(await client.call('GET', 'count'), String(count));
    disk.thaw();
    await cluster.converged();
  });

  it('that is slow [slow]', async () => {
    disk.slowDown(sick.pid, { writesPerSecond: 20 });
    await writeUntil(() => sick.log.includes('much slower'));
    await assertStatus(/Server 2 has stepped aside: its disk is much slower/);
    assert.notEqual(await cluster.leader(), sick);
  });
});
