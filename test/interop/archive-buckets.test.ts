// An encrypted archive in two S3 implementations, behind a proxy that injects faults.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import fs from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import { archiveReaches, archiveShows, holtExits } from './archived.js';
import { ClusterUnderTest, type ServerUnderTest } from './cluster-under-test.js';
import { eventually, pause } from './eventually.js';
import {
  awsEnvironment,
  FaultProxy,
  rclone,
  type S3Server,
  s3Error,
  secretKey,
  startS3Server,
  tool,
} from './object-stores.js';

for (const kind of ['SeaweedFS', 'rclone'] as const) {
  describe(`An archive in ${kind}`, function () {
    this.timeout(300_000);
    const archive = 's3://bucket/site';
    const proxy = new FaultProxy();
    let directory: string;
    let s3: S3Server;
    let cluster: ClusterUnderTest;
    let server: ServerUnderTest;

    const holt = (code: number, ...args: string[]) =>
      holtExits(code, args, awsEnvironment(s3.port));
    const key = (name: string) => ['--decryption-key-file', join(directory, name)];
    const segments = () =>
      fs.readdirSync(join(server.groupDirectory, 'log')).filter((name) => name.endsWith('.log'));

    async function writeAndSave(count: number): Promise<void> {
      for (let at = 0; at < count; at += 1) {
        assert.equal(await server.call('SET', 'long', randomBytes(600_000)), 'OK');
      }
      await server.call('SAVE');
    }

    before(async () => {
      directory = fs.mkdtempSync(join(os.tmpdir(), 'holt-archive-'));
      for (const name of ['right', 'wrong']) {
        execFileSync(tool('age-keygen'), ['-o', join(directory, name)], { stdio: 'ignore' });
      }
      const [publicKey] = /age1\w+/.exec(fs.readFileSync(join(directory, 'right'), 'utf8'))!;
      s3 = await startS3Server(kind, join(directory, kind));
      proxy.target = s3.port;
      await proxy.listen();
      const limits = '--max-segment-file-size 1mb --archive-max-backlog 20mb'.split(' ');
      cluster = await ClusterUnderTest.start({
        serverCount: 1,
        serverArguments: ['--archive', archive, '--backup-encrypt-to', publicKey, ...limits],
        environment: { ...awsEnvironment(proxy.port), AWS_MAX_ATTEMPTS: '3' },
      });
      server = cluster.server(1);
      await archiveReaches(server);
    });
    after(async () => {
      cluster.dispose();
      proxy.close();
      await s3.program.stop();
      fs.rmSync(directory, { recursive: true });
    });

    it('gets through a slow bucket that answers 503 and loses responses', async () => {
      const faults = [s3Error(503, 'SlowDown'), false, 'lose', false, false] as const;
      let count = 0;
      proxy.fault = () => pause(200).then(() => faults[count++ % faults.length]!);
      await server.call('SET', 'multipart', randomBytes(9 * 1024 * 1024));
      await archiveReaches(server);
      assert(count > faults.length);
    });

    it('keeps the log while the credentials are expired, also over a restart', async () => {
      proxy.fault = () => s3Error(400, 'ExpiredToken', `about ${secretKey}`);
      await writeAndSave(8);
      await server.restart();
      await archiveShows(server, 'archive_last_error', (text) => /ExpiredToken/.test(text));
      assert(segments().length >= 8);
      const shown = [await server.call('CONFIG', 'GET', '*'), ...(await server.info()), server.log];
      assert(!shown.join().includes(secretKey));
      proxy.fault = () => false;
      assert.equal((await archiveReaches(server)).get('archive_gaps'), '0');
      await eventually('the log is compacted', () => segments().length <= 2);
    });

    it('gives up the log when the bucket stays full, and reports the gap', async () => {
      proxy.fault = (line) => line.startsWith('PUT') && s3Error(507, 'InsufficientStorage');
      await archiveReaches(server);
      await writeAndSave(20);
      const inside = await cluster.moment();
      await writeAndSave(20);
      await eventually('the log is compacted', () => segments().length <= 2);
      proxy.fault = () => false;
      assert.equal((await archiveReaches(server)).get('archive_gaps'), '1');
      const target = ['--dir', join(directory, 'restored'), '--server', server.baseAddress];
      const restore = ['restore', '--from', archive, '--until', inside, ...target, ...key('right')];
      assert.match(await holt(1, ...restore), /has a gap there/);
      assert.match(await holt(0, ...restore, '--salvage'), /MAY LACK WRITES/);
      assert.match(await holt(0, 'history', '--from', archive), /and after a gap/);
    });

    it('starts a new uploader when one is killed', async () => {
      const pid = [...server.log.matchAll(/"childPid":(\d+)/g)].at(-1)![1];
      process.kill(Number(pid), 'SIGKILL');
      await server.call('SET', 'last', 'write');
      assert.equal((await archiveReaches(server)).get('archive_last_status'), 'ok');
    });

    it('is read only with the right key', async () => {
      assert.match(await holt(2, 'verify', archive), /is encrypted.*match their checksums/);
      assert.match(await holt(2, 'verify', archive, ...key('wrong')), /for another key/);
      assert.match(await holt(0, 'verify', archive, ...key('right')), /gap: .*\nwhole\n$/s);
      await server.kill9();
      await rclone(s3.port, 'delete', 'store:bucket/site', '--include', 'base-*.age');
      assert.match(await holt(1, 'verify', archive), /base-.* is missing/);
    });
  });
}
