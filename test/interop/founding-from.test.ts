// Real founders that start from a backup or an archive. Each test goes on from the one before.
// The simulation in test/simulation/metadata/ has faults at every step.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import { ask } from '../../src/cluster/index.js';
import { readIdentity } from '../../src/datadir/index.js';
import type { Diagnosis } from '../../src/monitoring/index.js';
import { mainPath } from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { freeBasePorts } from './free-ports.js';
import { httpGet } from './http-client.js';
import {
  accessKey,
  awsEnvironment,
  FaultProxy,
  type S3Server,
  secretKey,
  startS3Server,
  tool,
} from './object-stores.js';
import { runProgram } from './run-program.js';
import { StartedProgram } from './started-program.js';

describe('Founders with founding-from', () => {
  const all = [0, 1, 2];
  const keys = Array.from({ length: 30 }, (_, at) => `key:${at}`);
  const password = 'of the first cluster';
  const proxy = new FaultProxy();
  const servers: StartedProgram[] = [];
  let directory: string;
  let ports: number[];
  let store: S3Server;
  let publicKey: string;
  let variables: NodeJS.ProcessEnv;
  let old: Diagnosis;

  const pathOf = (name: string): string => join(directory, name);
  const addressOf = (at: number): string => `127.0.0.1:${ports[at]}`;
  const volumeOf = (at: number): string => pathOf(`volume-${at}`);
  const call = (at: number, ...words: string[]) =>
    ask({ host: '127.0.0.1', port: ports[at]! }, { password }, words);
  const status = async (): Promise<Diagnosis> =>
    JSON.parse(String(await call(1, 'HOLT', 'CLUSTER', 'DIAGNOSE')));
  const allPrint = (pattern: RegExp) => Promise.all(servers.map((each) => each.prints(pattern)));
  const setAll = (value: string) => call(0, 'MSET', ...keys.flatMap((key) => [key, value]));

  function start(at: number): void {
    const env = {
      ...awsEnvironment(proxy.port),
      HOLT_DIR: volumeOf(at),
      HOLT_JOIN: addressOf(0),
      HOLT_JOIN_AS: addressOf(at),
      HOLT_HTTP_PORT: `${ports[at + 3]}`,
      HOLT_FOUNDERS: all.map(addressOf).join(' '),
      HOLT_FOUNDING_PERMIT_FILE: pathOf('permit'),
      HOLT_AUTO_REPLACE: 'yes',
      HOLT_BUS_SECRET: 'secret of servers',
      ...variables,
    };
    servers[at] = new StartedProgram([process.execPath, mainPath, 'server'], { env });
  }

  async function restart(given: NodeJS.ProcessEnv, volumes?: 'lost'): Promise<void> {
    await Promise.all(servers.map((server) => server.stop()));
    if (volumes === 'lost') {
      for (const at of all)
        fs.rmSync(volumeOf(at), { recursive: true, force: true, maxRetries: 5 });
      fs.writeFileSync(pathOf('permit'), '');
    }
    variables = given;
    all.forEach(start);
  }

  async function holt(...args: string[]): Promise<void> {
    const environment = { ...awsEnvironment(proxy.port), HOLT_REQUIREPASS: password };
    const words = [mainPath, ...args, '--connect', addressOf(0)];
    const { code, stderr } = await runProgram(process.execPath, words, { environment });
    assert.equal(code, 0, stderr);
  }

  async function untilReady(): Promise<void> {
    for (const port of ports.slice(3))
      await eventually('it is ready', async () => (await httpGet(port, '/readyz')).status === 200);
  }

  async function assertValues(value: string): Promise<void> {
    await untilReady();
    for (const at of all)
      assert.deepEqual(await call(at, 'MGET', ...keys), Array(keys.length).fill(value));
  }

  before(async () => {
    directory = fs.mkdtempSync(join(os.tmpdir(), 'holt-founding-from-'));
    store = await startS3Server('rclone', pathOf('store'));
    proxy.target = store.port;
    await proxy.listen();
    ports = await freeBasePorts(6);
    for (const name of ['key', 'wrong-key'])
      await runProgram(tool('age-keygen'), ['-o', pathOf(name)]);
    [publicKey] = /age1\w+/.exec(fs.readFileSync(pathOf('key'), 'utf8'))!;

    await restart({ HOLT_FOUNDING_GROUPS: '2', HOLT_REQUIREPASS: password }, 'lost');
    await untilReady();
    // The slots are then not those that three new groups would get.
    await holt('cluster', 'add-group');
    await setAll('backed up');
    await holt('backup', '--to', 's3://bucket/backup', '--encrypt-to', publicKey);
    old = await status();
  });
  after(async () => {
    await Promise.all([...servers, store?.program].map((program) => program?.stop()));
    proxy.close();
    fs.rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
  });

  it('wait if the source is empty', async () => {
    fs.mkdirSync(pathOf('empty'));
    for (const from of [pathOf('empty'), 's3://bucket/empty']) {
      await restart({ HOLT_FOUNDING_FROM: from }, 'lost');
      await allPrint(/waiting: cannot restore founding-from.*empty/);
    }
  });

  it('wait with a wrong key', async () => {
    const from = 's3://bucket/backup';
    await restart({ HOLT_FOUNDING_FROM: from, HOLT_FOUNDING_KEY_FILE: pathOf('wrong-key') });
    await allPrint(/waiting: cannot restore founding-from.*key/);
    for (const { output } of servers) assert.doesNotMatch(output, /AGE-SECRET|test-secret/);
  });

  it('are alive but not ready while they restore', async () => {
    await restart({ ...variables, HOLT_FOUNDING_KEY_FILE: pathOf('key') });
    proxy.fault = (line) => line.includes('data.db') && 'hang';
    await allPrint(/restoring the data/);
    assert.equal((await httpGet(ports[3]!, '/livez')).status, 200);
    assert.equal((await httpGet(ports[3]!, '/readyz')).status, 503);
  });

  it('continue after kills, and have the data, slots and password of a backup', async () => {
    await restart(variables);
    proxy.fault = () => false;
    await allPrint(/restoring the data/);
    // In the middle of its installation: it has begun to copy, and has no identity yet.
    await new Promise((resolve) => {
      const watcher = fs.watch(volumeOf(0), (_, name) => {
        if (name !== 'group-1') return;
        watcher.close();
        resolve(servers[0]!.stop());
      });
    });
    start(0);
    await assertValues('backed up');
    assert.doesNotMatch(servers[0]!.output, /restoring the data/);
    const { clusterId, groups } = await status();
    assert.notEqual(clusterId, old.clusterId);
    assert.deepEqual(
      groups.map(({ slots }) => slots),
      old.groups.map(({ slots }) => slots),
    );
    const address = { host: '127.0.0.1', port: ports[2]! };
    await assert.rejects(ask(address, { password: '' }, ['GET', 'a']), /NOAUTH|password/);
    for (const at of all) assert(!fs.existsSync(join(volumeOf(at), 'founding-data')));
  });

  it('do not restore again after a restart, or for a lost volume', async () => {
    await setAll('later');
    await servers[0]!.stop();
    fs.rmSync(volumeOf(0), { recursive: true });
    fs.writeFileSync(pathOf('permit'), '');
    await restart(variables);
    await assertValues('later');
    assert.equal(readIdentity(volumeOf(0)).serverNumber, 4);
    for (const { output } of servers) assert.doesNotMatch(output, /restoring the data/);
  });

  describe('and an archive', () => {
    const location = 's3://bucket/archive';
    let between: string;

    /** Returns a time before which all writes so far were made, and later ones will not be. */
    async function untilArchived(): Promise<string> {
      const now = new Date().toISOString();
      await eventually(
        'the archive has the writes',
        async () => ((await status()).archive?.until ?? '') > now,
      );
      return now;
    }

    before(async () => {
      // As Compose passes the credentials.
      const lines = [`aws_access_key_id = ${accessKey}`, `aws_secret_access_key = ${secretKey}`];
      fs.writeFileSync(pathOf('aws-config'), ['[default]', ...lines].join('\n'));
      await restart({
        ...variables,
        AWS_ACCESS_KEY_ID: undefined,
        AWS_SECRET_ACCESS_KEY: undefined,
        AWS_CONFIG_FILE: pathOf('aws-config'),
        HOLT_ARCHIVE: location,
        HOLT_BACKUP_ENCRYPT_TO: publicKey,
      });
      await untilReady();
      await call(0, 'ACL', 'SETUSER', 'reader', 'on', '>secret', '~*', '+get');
      await untilArchived();
      await setAll('right');
      between = await untilArchived();
      await setAll('latest');
      await untilArchived();
      old = await status();
    });

    it('have its latest state and its users, and archive to the same path', async () => {
      await restart({ ...variables, HOLT_FOUNDING_FROM: location }, 'lost');
      await assertValues('latest');
      assert.deepEqual(await call(2, 'ACL', 'USERS'), ['default', 'reader']);
      await untilArchived();
    });

    it('wait until they are told which cluster, and have its state at a time', async () => {
      await restart(variables, 'lost');
      await allPrint(new RegExp(`waiting: cannot restore.*cluster-${old.clusterId}`));
      const from = `${location}/cluster-${old.clusterId}`;
      await restart({ ...variables, HOLT_FOUNDING_FROM: from, HOLT_FOUNDING_UNTIL: between });
      await assertValues('right');
    });
  });
});
