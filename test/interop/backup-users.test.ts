// A restored cluster is as closed as the one that was backed up, wherever its users came from.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import { ClusterUnderTest, runHolt } from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { freeBasePorts } from './free-ports.js';
import { RespConnection } from './resp-connection.js';

describe('The users of a restored cluster', () => {
  const clusters: ClusterUnderTest[] = [];
  let directory: string;

  beforeEach(() => {
    directory = fs.mkdtempSync(join(os.tmpdir(), 'holt-backup-users-'));
  });
  afterEach(() => {
    for (const cluster of clusters.splice(0)) cluster.dispose();
    fs.rmSync(directory, { recursive: true });
  });

  /** The last answer, over a new connection. */
  async function ask(port: number, ...commands: string[][]): Promise<unknown> {
    const connection = await RespConnection.open(port);
    try {
      const answer = (await connection.pipeline(commands)).at(-1);
      return /^-(\w+)/.exec(String(answer))?.[1] ?? answer;
    } finally {
      connection.close();
    }
  }

  /** Starts a server with one key, which the user of `login` has written. */
  async function original(login: string[], ...serverArguments: string[]) {
    const cluster = await ClusterUnderTest.create({ serverCount: 1, serverArguments });
    clusters.push(cluster);
    const server = cluster.server(1);
    server.launch();
    const write = () => ask(server.basePort, login, ['SET', 'key', 'value']);
    await eventually('it takes a write', async () => (await write()) === 'OK');
    return server;
  }

  /** Returns the base port of the restored server, once the user of `login` can read the key. */
  async function restored(from: string, login: string[], ...serverArguments: string[]) {
    const [port] = await freeBasePorts(1);
    const dir = fs.mkdtempSync(join(directory, 'restored-'));
    const args = ['restore', '--from', from, '--dir', dir, '--server', `127.0.0.1:${port}`];
    const { code, stderr } = await runHolt(args);
    assert.equal(code, 0, stderr);
    assert.doesNotMatch(stderr, /no users/);
    const cluster = ClusterUnderTest.existing(dir, [port!], { serverArguments });
    clusters.push(cluster);
    cluster.server(1).launch();
    const read = () => ask(port!, login, ['GET', 'key']);
    await eventually('it has the key', async () => (await read()) === 'value');
    assert.equal(await ask(port!, ['GET', 'key']), 'NOAUTH');
    return port!;
  }

  function fileWith(name: string, text: string): string {
    fs.writeFileSync(join(directory, name), text);
    return join(directory, name);
  }

  // Nobody may change users, so the cluster does not store them.
  const aclLines = 'user default off\nuser app on >pw ~* &* +@all -@admin\n';
  const login = ['AUTH', 'app', 'pw'];

  it('are those of an aclfile, in a scheduled backup', async () => {
    const server = await original(login, '--aclfile', fileWith('users.acl', aclLines));
    await server.stop();
    const parent = join(directory, 'scheduled');
    server.launch(['--backup-dir', parent, '--backup-every', '3600']);
    const name = await eventually('a backup', () =>
      fs.readdirSync(parent).find((each) => each.startsWith('backup-')),
    );
    await server.stop();
    const port = await restored(join(parent, name), login);
    assert.equal(await ask(port, login, ['ACL', 'LIST']), 'NOPERM');
  });

  it('are those of an aclfile, in a backup by a user who may do nothing else', async () => {
    const aclfile = fileWith(
      'users.acl',
      `${aclLines}user copy on >c +holt|backup +cluster|shards`,
    );
    const server = await original(login, '--aclfile', aclfile);
    const to = join(directory, 'backup');
    const access = ['--user', 'copy', '--password-file', fileWith('password', 'c')];
    const backup = await runHolt(['backup', '--connect', server.address, '--to', to, ...access]);
    assert.equal(backup.code, 0, backup.stderr);
    await server.stop();
    const port = await restored(to, login);
    assert.equal(await ask(port, ['AUTH', 'copy', 'c'], ['GET', 'key']), 'NOPERM');
  });

  it('have the password of requirepass, unless the new servers are given another', async () => {
    const old = fileWith('old', 'old');
    const server = await original(['AUTH', 'old'], '--requirepass-file', old);
    const to = join(directory, 'backup');
    const args = ['backup', '--connect', server.address, '--to', to, '--password-file', old];
    assert.equal((await runHolt(args)).code, 0);
    await server.stop();
    await restored(to, ['AUTH', 'old']);
    const port = await restored(to, ['AUTH', 'new'], '--requirepass-file', fileWith('new', 'new'));
    assert.equal(await ask(port, ['AUTH', 'old']), 'WRONGPASS');

    // The directory of a server does not have its options.
    const target = ['--dir', join(directory, 'open'), '--server', server.baseAddress];
    const { stderr } = await runHolt(['restore', '--from', server.directory, ...target]);
    assert.match(stderr, /warning: a server's directory does not record requirepass or aclfile/);
  });
});
