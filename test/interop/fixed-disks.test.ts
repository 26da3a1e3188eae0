// Servers on small disks of their own, with all sizes scaled down from those of `npm run soak`.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import fs from 'node:fs';
import { join } from 'node:path';
import type { ClusterStatus } from '../../src/metadata/status.js';
import { ClusterUnderTest, runHolt, type ServerUnderTest } from './cluster-under-test.js';
import { eventually, pause } from './eventually.js';
import { RespConnection } from './resp-connection.js';
import { mountSmallDisk, resizeDisk, unmountDisk } from './small-disk.js';

const MiB = 1024 * 1024;
const valueBytes = 32 * 1024;
const keysPerMiB = MiB / valueBytes;
const scaled = ['--min-free-disk', '64mb', '--max-segment-file-size', '2mb'];

describe('Disks of a fixed size', () => {
  let cluster: ClusterUnderTest;
  let client: RespConnection;
  let mountPoints: string[] = [];
  let acknowledged = new Map<string, string>();

  async function start(sizes: readonly string[], serverArguments = scaled): Promise<void> {
    cluster = await ClusterUnderTest.start({
      serverCount: sizes.length,
      serverArguments,
      prepare: async (servers) => {
        for (const [at, size] of sizes.entries())
          mountPoints.push(await mountSmallDisk(servers[at]!, size));
      },
    });
    client = await RespConnection.open((await cluster.leader()).basePort);
  }

  afterEach(async () => {
    client.close();
    for (const server of cluster.servers) server.killIfRunning();
    for (const each of mountPoints) await unmountDisk(each);
    cluster.dispose();
    [mountPoints, acknowledged] = [[], new Map()];
  });

  /** Writes the keys of this mebibyte of the data. Returns the first error. */
  async function write(mebibyte: number): Promise<string | undefined> {
    const commands = Array.from({ length: keysPerMiB }, (_, at) => {
      return ['SET', `${mebibyte}:${at}`, randomBytes(valueBytes / 2).toString('hex')] as const;
    });
    const replies = await client.pipeline(commands);
    for (const [at, [, key, value]] of commands.entries()) {
      if (replies[at] === 'OK') acknowledged.set(key, value);
    }
    return replies.map(String).find((reply) => reply !== 'OK');
  }

  /** At about 50 MiB a second, so that the log does not outrun its reserve between two looks. */
  async function overwrite(dataMiB: number, totalMiB: number): Promise<void> {
    for (let at = 0; at < totalMiB; at += 1) {
      const [error] = await Promise.all([write(at % dataMiB), pause(20)]);
      assert.equal(error, undefined, `after ${at} MiB`);
    }
  }

  async function assertAllThere(): Promise<void> {
    const values = await client.pipeline([...acknowledged.keys()].map((key) => ['GET', key]));
    assert.deepEqual(values, [...acknowledged.values()]);
  }

  function fill({ directory }: ServerUnderTest, leftMiB: number): () => void {
    const path = join(directory, 'filler');
    // In steps, because the server writes meanwhile.
    try {
      while (fs.statfsSync(directory).bavail * 4096 >= leftMiB * MiB) {
        fs.appendFileSync(path, Buffer.alloc(MiB / 4));
      }
    } catch (error) {
      assert.equal((error as NodeJS.ErrnoException).code, 'ENOSPC');
    }
    return () => fs.rmSync(path);
  }

  async function statusText(): Promise<string> {
    return (await runHolt(['status', '--connect', cluster.server(1).baseAddress])).stdout;
  }

  it('take overwrites of twice their size, also beside a snapshot that is held', async () => {
    await start(['150m', '150m', '150m']);
    await overwrite(10, 10);
    const leader = await cluster.leader();
    assert.equal((await runHolt(['snapshot', '--hold', '--connect', leader.address])).code, 0);
    await overwrite(10, 300);
    await cluster.converged();
    await assertAllThere();
    const info = await leader.info();
    assert.deepEqual([info.get('disk_low'), info.get('history_cut_short')], ['0', '1']);
    assert.match(leader.log, /"reason":"the log needs room"/);
    assert.match(String(await client.call('INFO', 'writes')), /writes_delayed_log_ms:\d+/);
    assert.match(await statusText(), /Undo does not reach back by history-window/);
  });

  it('refuse data that outgrows them, and take writes again when half of it is deleted', async () => {
    await start(['200m']);
    let [dataMiB, error] = [0, undefined as string | undefined];
    for (; error === undefined; dataMiB += 1)
      [error] = await Promise.all([write(dataMiB), pause(150)]);
    assert.match(error, /^-MISCONF/);
    assert(dataMiB > 25, `refused after ${dataMiB} MiB`);
    assert.match(cluster.server(1).log, /the disk is too small for the data/);
    await assertAllThere();
    const deleted = [...acknowledged.keys()].filter((_, at) => at % 2 === 0);
    assert.equal(await client.call('DEL', ...deleted), deleted.length);
    for (const key of deleted) acknowledged.delete(key);
    await eventually('writes are accepted', async () => (await write(0)) === undefined);
    await overwrite(5, 100);
    await assertAllThere();
  });

  it('leave a follower behind whose disk another program fills, until it is freed [slow]', async () => {
    await start(['300m', '300m', '300m']);
    await overwrite(10, 20);
    const [follower] = await cluster.followers();
    const free = fill(follower!, 0);
    await eventually('the status names the server', async () => {
      await overwrite(10, 20);
      return /The disk is full on server/.test(await statusText());
    });
    await overwrite(10, 300);
    assert(follower!.isRunning);
    free();
    await cluster.converged();
    await assertAllThere();
  });

  it('refuse growth when no majority has space, and still take reads and deletes', async () => {
    await start(['200m', '200m', '200m']);
    await overwrite(10, 10);
    const frees = (await cluster.followers()).map((follower) => fill(follower, 50));
    const refused = async () => String(await client.call('SET', 'a', '1'));
    await eventually('a refusal', async () => /^-MISCONF The disk of server/.test(await refused()));
    assert.equal(await client.call('DEL', '0:0'), 1);
    acknowledged.delete('0:0');
    await assertAllThere();
    frees[0]!();
    await eventually('writes are accepted', async () => (await refused()) === 'OK');
  });

  it('keep slots with their group until the target of a move has space [slow]', async () => {
    await start(['600m']);
    await overwrite(60, 60);
    const target = await cluster.newServer();
    mountPoints.push(await mountSmallDisk(target, '150m'));
    await target.startJoining(cluster.server(1));
    const ask = async (...words: (string | number)[]) =>
      String(await client.call('HOLT', 'CLUSTER', ...words));
    await eventually('a group', async () => /revision/.test(await ask('ADD-GROUP', 1)));
    await eventually('a move', async () => /revision/.test(await ask('MOVE-SLOTS', 2, 0, 16_383)));
    await eventually('a refusal', () => /not taken keys: MISCONF/.test(cluster.server(1).log));
    await assertAllThere();
    assert.equal(await client.call('DEL', '0:0'), 1);
    acknowledged.delete('0:0');

    await resizeDisk(target.directory, '600m');
    await eventually('the slots have moved', async () => {
      const { groups } = JSON.parse(await ask('STATUS')) as ClusterStatus;
      assert.deepEqual(groups.find(({ group }) => group === 2)?.slots, [[0, 16_383]]);
      return true;
    });
    await overwrite(5, 20);
    await assertAllThere();
  });

  it('stop an undo for which they have no space, and let it finish later [slow]', async () => {
    await start(['600m']);
    await overwrite(60, 60);
    const server = cluster.server(1);
    const backup = join(server.directory, '..', 'backup');
    assert.equal((await runHolt(['backup', '--connect', server.address, '--to', backup])).code, 0);
    assert.equal(await client.call('FLUSHALL'), 'OK');
    assert.equal(await client.call('SET', 'newer', '1'), 'OK');
    assert.equal(await server.call('SAVE'), 'OK');
    const free = fill(server, 20);
    // The server gives up its history and shrinks its database, which would make room for the undo.
    await eventually('the disk cannot hold the data', async () => {
      fill(server, 20);
      return Number((await server.info()).get('disk_usable_bytes')) < 60 * MiB;
    });
    const undo = () =>
      runHolt(['undo', '--from', backup, '--connect', server.baseAddress, '--yes']);
    const refused = await undo();
    assert.equal(refused.code, 1);
    assert.match(refused.stderr, /MISCONF .* make room on the disk/);
    assert.equal(await client.call('GET', 'newer'), '1');
    assert.equal(await client.call('DEL', 'newer'), 1);

    free();
    await eventually('writes', async () => (await client.call('SET', 'newer', '2')) === 'OK');
    assert.equal((await undo()).code, 0);
    await assertAllThere();
  });

  describe('whose log has taken the space of the snapshot', () => {
    async function getStuck(): Promise<ServerUnderTest> {
      await start(['200m'], ['--max-segment-file-size', '2mb', '--history-window', '0']);
      const server = cluster.server(1);
      assert.equal(await client.call('CONFIG', 'SET', 'min-free-disk', '0'), 'OK');
      await eventually('writes are accepted', async () => (await write(0)) === undefined);
      await overwrite(20, 20);
      assert.equal(await server.call('SAVE'), 'OK');
      const freeMiB = (): number => (fs.statfsSync(server.directory).bavail * 4096) / MiB;
      while (freeMiB() > 40) await overwrite(2, 2);
      fill(server, 22);
      return server;
    }

    async function assertRecovered(server: ServerUnderTest): Promise<void> {
      await eventually('live.db is promoted', () => server.log.includes('has become the snapshot'));
      client.close();
      await cluster.leader();
      client = await RespConnection.open(server.basePort);
      await assertAllThere();
      await eventually('writes are accepted', async () => (await write(0)) === undefined);
      await overwrite(20, 100);
      await assertAllThere();
    }

    it('recover at a start', async () => {
      const server = await getStuck();
      await server.kill9();
      await server.start(['--min-free-disk', '64mb']);
      await assertRecovered(server);
      await server.stop();
      assert.equal((await runHolt(['verify', '--dir', server.directory])).code, 0);
    });

    it('recover when the log has taken nearly the last byte, and live.db is not trusted [slow]', async () => {
      const server = await getStuck();
      await server.kill9();
      fs.rmSync(join(server.groupDirectory, 'live.db.marker'));
      fill(server, 7);
      await server.start(['--min-free-disk', '64mb']);
      await assertRecovered(server);
    });

    it('never promote a live.db that is not trusted, and recover once it is rebuilt [slow]', async () => {
      const server = await getStuck();
      await server.kill9();
      fs.rmSync(join(server.groupDirectory, 'live.db.marker'));
      await server.start(['--min-free-disk', '64mb']);
      await assertRecovered(server);
      assert.match(server.log, /"startedFrom":"snapshot".*restarting the replica.*has become/s);
    });
  });
});
