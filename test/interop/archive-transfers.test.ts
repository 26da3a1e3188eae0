// Clients transfer money over three groups while servers are killed, slots move, and a group comes
// and goes. Then all servers are lost.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import calculateSlot from 'cluster-key-slot';
import { Sqlite } from '../../sqlite-sm/storage/driver.js';
import { buildPastCluster } from '../../src/backup/restore/history/index.js';
import { Progress } from '../../src/tooling/progress.js';
import { archiveReaches, holtExits } from './archived.js';
import { ClusterUnderTest } from './cluster-under-test.js';
import { eventually, pause, within } from './eventually.js';
import { InsistentClient } from './insistent-client.js';
import { awsEnvironment, type S3Server, startS3Server } from './object-stores.js';
import { RespConnection } from './resp-connection.js';

const accounts = Array.from({ length: 30 }, (_, at) => `account:${at}`);
const randomAccount = () => accounts[Math.floor(Math.random() * accounts.length)]!;

describe('The archive of a cluster that was lost during transfers', function () {
  this.timeout(900_000);
  const archive = 's3://bucket/bank';
  /** Each transfer also writes a receipt with its id. */
  const transfers: { id: string; from: string; to: string; acknowledgedMs: number }[] = [];
  const clients: InsistentClient[] = [];
  let directory: string;
  let s3: S3Server;
  let cluster: ClusterUnderTest;
  let [firstMs, archivedMs, lostMs] = [0, 0, 0];

  async function transfer(client: InsistentClient): Promise<void> {
    for (;;) {
      const [id, from, to] = [`receipt:${transfers.length}`, randomAccount(), randomAccount()];
      const record = { id, from, to, acknowledgedMs: Infinity };
      transfers.push(record);
      const reply = await client.ask(
        ['MULTI'],
        ['DECR', from],
        ['INCR', to],
        ['SET', id, 1],
        ['EXEC'],
      );
      if (Array.isArray(reply)) record.acknowledgedMs = Date.now();
      await pause(20);
    }
  }

  const change = (...words: (string | number)[]) =>
    eventually(words.join(' '), async () => {
      assert.match(String(await cluster.server(1).call('HOLT', 'CLUSTER', ...words)), /revision/);
      return true;
    });

  const settles = (groupCount: number) =>
    within(180_000, 'the slots have moved', async () => {
      const status = JSON.parse(String(await cluster.server(1).call('HOLT', 'CLUSTER', 'STATUS')));
      return status.moves === undefined && status.groups.length === groupCount;
    });

  async function disturb(): Promise<void> {
    for (let turn = 0; turn < 4; turn += 1) {
      const uploader = Number((await archiveReaches(cluster.server(1))).get('archive_uploader'));
      const victim = turn % 2 === 0 ? cluster.server(uploader) : await cluster.leader();
      await change('MOVE-SLOTS', ((turn + 1) % 3) + 1, 4000 * turn + 500, 4000 * turn + 3500);
      await pause(Math.random() * 1000);
      await victim.kill9();
      await Promise.all(cluster.groups.map((group) => cluster.leaderOf(group)));
      await victim.start();
      await settles(3);
    }
    await holtExits(0, ['cluster', 'add-group', '--connect', cluster.server(1).baseAddress]);
    await change('MOVE-SLOTS', 4, 1000, 5000);
    await settles(4);
    await archiveReaches(cluster.server(1));
    await change('REMOVE-GROUP', 4);
    await settles(3);
  }

  before(async () => {
    directory = fs.mkdtempSync(join(os.tmpdir(), 'holt-archive-'));
    s3 = await startS3Server('SeaweedFS', join(directory, 'bucket'));
    for (const name of Object.keys(process.env)) if (/^AWS_/.test(name)) delete process.env[name];
    Object.assign(process.env, awsEnvironment(s3.port));
    const limits = '--snapshot-min-log-size 2mb --max-segment-file-size 1mb --archive-keep 5m';
    cluster = await ClusterUnderTest.start({
      groupCount: 3,
      hasElections: true,
      serverArguments: ['--archive', archive, ...limits.split(' ')],
      environment: awsEnvironment(s3.port),
    });
    await archiveReaches(cluster.server(1));
    for (const _ of 'abcd') clients.push(new InsistentClient(cluster, { isPlain: true }));
    firstMs = Date.now();
    const load = Promise.all(clients.map(transfer));
    await Promise.race([load, disturb()]);
    archivedMs = Date.now();
    const info = await archiveReaches(cluster.server(1), archivedMs);
    assert.equal(info.get('archive_gaps'), '0');
    firstMs = Math.max(firstMs, Date.now() - 280_000);
    await pause(Math.random() * 5000);
    await Promise.all(cluster.servers.map((server) => server.kill9()));
    lostMs = Date.now();
    for (const client of clients) client.close();
    cluster.dispose();
    assert(transfers.filter(({ acknowledgedMs }) => acknowledgedMs < lostMs).length > 200);
  });
  after(async () => {
    for (const client of clients) client.close();
    cluster.dispose();
    await s3.program.stop();
    fs.rmSync(directory, { recursive: true });
  });

  /** Each balance is what the receipts say, so the sum is right and no transfer is partial. */
  function assertBooks(values: ReadonlyMap<string, unknown>, reachedMs: number): void {
    const done = transfers.filter(({ id }) => values.get(id));
    const lost = transfers.filter((it) => it.acknowledgedMs < reachedMs && !values.get(it.id));
    assert.deepEqual(lost, [], `acknowledged before ${reachedMs}`);
    const balanceOf = (name: string) =>
      done.filter(({ to }) => to === name).length - done.filter(({ from }) => from === name).length;
    assert.deepEqual(
      accounts.map((name) => Number(values.get(name) ?? 0)),
      accounts.map(balanceOf),
    );
  }

  it('restores 50 random times', async () => {
    for (let count = 0; count < 50; count += 1) {
      const ms = Math.floor(firstMs + Math.random() * (lostMs - firstMs));
      const scratch = fs.mkdtempSync(join(directory, 'past-'));
      const { groups, reachedMs, warnings } = await buildPastCluster({
        from: [archive],
        until: new Date(ms).toISOString(),
        scratch: () => scratch,
        progress: new Progress(),
      });
      if (reachedMs !== ms) assert(reachedMs < ms && /stepped back/.test(warnings.join()));
      const rows = groups.flatMap(({ files, at }) => {
        const database = new Sqlite(join(files, 'data.db'), { readonly: true });
        const sql = 'SELECT CAST(name AS TEXT), CAST(value AS TEXT) FROM keys';
        const found = database.prepare(sql).raw().all() as [string, string][];
        database.close();
        const owns = (slot: number) => at.slots.some(([from, to]) => slot >= from && slot <= to);
        return found.filter(([name]) => owns(calculateSlot(name)));
      });
      assertBooks(new Map(rows), reachedMs);
      fs.rmSync(scratch, { recursive: true });
    }
  });

  it('replays to the states that the servers had', async () => {
    const text = await holtExits(0, ['verify', archive], awsEnvironment(s3.port));
    assert.match(text, /group 4: .*matching digests: [1-9]/);
  });

  it('starts a new cluster with the latest state', async () => {
    const { basePort, baseAddress } = cluster.server(1);
    const dir = join(directory, 'restored');
    const args = ['restore', '--from', archive, '--dir', dir, '--server', baseAddress];
    const output = await holtExits(0, args, awsEnvironment(s3.port));
    const reachedMs = Date.parse(/restored to (.*)/.exec(output)![1]!);
    assert(reachedMs > archivedMs);
    cluster = ClusterUnderTest.existing(dir, [basePort], { groupCount: 3 });
    await cluster.server(1).start();
    await Promise.all(cluster.groups.map((group) => cluster.leaderOf(group)));
    const client = await RespConnection.open(basePort);
    const names = [...accounts, ...transfers.map(({ id }) => id)];
    const values = (await client.call('MGET', ...names)) as unknown[];
    client.close();
    assertBooks(new Map(names.map((name, at) => [name, values[at]])), reachedMs);
  });
});
