// Which server a command takes. A server counts as running here because this process poses as it.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import yargs from 'yargs';
import { clusterCommands } from '../../../src/cli/cluster.js';
import { parseServerAddress } from '../../../src/cluster/index.js';
import { newIdentities, writeIdentity } from '../../../src/datadir/index.js';
import { UsageError } from '../../../src/tooling/exit.js';
import {
  findDirectoriesToStop,
  findDirectory,
  findReplica,
  findServer,
  findTokenDirectory,
  type Search,
} from '../../../src/tooling/find-server.js';

const reads: Search = { effect: 'reads' };
const changes: Search = { effect: 'changes' };
const overwrites: Search = { effect: 'overwrites' };
const released: Search = { effect: 'changes', prefersDefault: true };

describe('The server of a command', () => {
  const [cwd, env, { write }] = [process.cwd(), process.env, process.stderr];
  let directory: string;
  let locks: number[];
  let said: string;

  beforeEach(() => {
    directory = fs.mkdtempSync(join(os.tmpdir(), 'holt-find-'));
    process.chdir(directory);
    process.env = {};
    locks = [];
    said = '';
    process.stderr.write = (text) => {
      said += String(text);
      return true;
    };
  });
  afterEach(() => {
    process.stderr.write = write;
    process.env = env;
    process.chdir(cwd);
    for (const lock of locks) fs.closeSync(lock);
    fs.rmSync(directory, { recursive: true });
  });

  /** `servers`: base ports by directory. */
  function cluster(servers: Record<string, number>, groups = 1): void {
    const addresses = Object.values(servers).map((port) => parseServerAddress(`127.0.0.1:${port}`));
    const identities = newIdentities(addresses, { groups, replicas: addresses.length });
    for (const [at, name] of Object.keys(servers).entries()) {
      fs.mkdirSync(name, { recursive: true });
      writeIdentity(name, identities[at]!);
    }
  }

  function run(...names: string[]): void {
    for (const name of names) {
      fs.writeFileSync(join(name, 'pid'), `${process.pid}\n`);
      locks.push(fs.openSync(join(name, 'lock'), 'w'));
    }
  }

  const portOf = (search: Search, args = {}) => findServer(args, search).connect.split(':')[1];
  const refused = (find: () => unknown, message: RegExp): void =>
    assert.throws(find, (error) => error instanceof UsageError && message.test(error.message));
  const local = { 'holt-cluster/server-1': 7000, 'holt-cluster/server-2': 7100 };

  it('comes from a flag, then from HOLT_DIR, then from the current directory', () => {
    refused(() => portOf(reads), /no server in the current directory/);
    cluster({ 'holt-data-7000': 7000 });
    cluster({ variable: 7100 });
    cluster({ flag: 7200 });
    run('holt-data-7000', 'variable', 'flag');
    assert.equal(portOf(reads), '7000');
    process.env.HOLT_DIR = 'variable';
    assert.equal(portOf(reads), '7100');
    assert.equal(findDirectory(undefined, released), 'variable');
    assert.equal(portOf(reads, { dir: 'flag' }), '7200');
    assert.equal(portOf(reads, { connect: 'host:7300' }), '7300');
    refused(() => portOf(reads, { connect: 'host:7300', dir: 'flag' }), /not both/);
    process.env.HOLT_DIR = 'missing';
    refused(() => portOf(reads), /no server in "missing" \(HOLT_DIR\)/);
  });

  it('is that of `npm start` if there is no other', () => {
    const servers = { 'data/server-1': 7000, 'data/server-2': 7100 };
    cluster(servers);
    run(...Object.keys(servers));
    assert.equal(portOf(reads), '7000');
    assert.deepEqual(findDirectoriesToStop(undefined), Object.keys(servers));
    cluster({ 'holt-data': 7200 });
    assert.throws(() => portOf(reads), /No server is running in "holt-data"\./);
  });

  it('is a running one, because the port of another may have a new owner', () => {
    cluster({ 'holt-data': 7100 });
    cluster(local);
    assert.throws(() => portOf(reads), /No server is running in "holt-data", /);
    run('holt-cluster/server-2');
    assert.equal(findServer({}, reads).dir, 'holt-cluster/server-2');
    assert.throws(() => portOf(overwrites, { dir: 'holt-data' }), /No server is running/);
    run('holt-data');
    assert.equal(findServer({}, reads).dir, 'holt-data');
  });

  it('is named when it is changed, and never chosen from several clusters', () => {
    cluster(local);
    run(...Object.keys(local));
    assert.equal(portOf(changes), '7000');
    assert.equal(said, 'holt: using the server in "holt-cluster/server-1"\n');
    refused(
      () => findDirectory(undefined, released),
      /several servers.*--dir holt-cluster\/server-2/,
    );
    cluster({ 'holt-data-7200': 7200 });
    assert.equal(portOf(reads), '7000');
    refused(() => portOf(changes), /several clusters/);
    run('holt-data-7200');
    refused(() => portOf(reads), /several clusters/);
    assert.equal(portOf(changes, { dir: 'holt-cluster' }), '7000');
  });

  it('is the local cluster that runs in place of a stopped holt-data', () => {
    cluster({ 'holt-data': 7000 });
    cluster(local);
    run('holt-cluster/server-2');
    for (const search of [{ ...reads, prefersDefault: true }, released, changes]) {
      assert.equal(portOf(search), '7100');
    }
    refused(() => portOf({ ...overwrites, prefersDefault: true }), /Choose one/);
    assert.equal(findTokenDirectory(undefined), 'holt-cluster/server-2');
    run('holt-cluster/server-1');
    assert.deepEqual(findDirectoriesToStop(undefined), Object.keys(local));
    assert.deepEqual(findDirectoriesToStop('holt-cluster'), Object.keys(local));
  });

  it('is not another member of the cluster when `holt stop` is repeated', () => {
    cluster({ 'holt-data': 7000, 'holt-data-7100': 7100 });
    run('holt-data-7100');
    assert.deepEqual(findDirectoriesToStop(undefined), ['holt-data']);
    assert.match(said, /To stop one: --dir holt-data-7100/);
    assert.equal(portOf(released), '7100');
  });

  it('must be given by a flag when data may be overwritten', () => {
    cluster({ 'holt-data': 7000 });
    run('holt-data');
    process.env.HOLT_DIR = 'holt-data';
    refused(() => portOf(overwrites), /name its server/);
    assert.equal(portOf(overwrites, { dir: 'holt-data' }), '7000');
  });

  it('may also be holt-data when a command that took it before can lose data', () => {
    const search: Search = { effect: 'overwrites', prefersDefault: true };
    cluster({ 'holt-data-7100': 7100 });
    run('holt-data-7100');
    refused(() => portOf(search), /name its server/);
    process.env.HOLT_DIR = 'holt-data-7100';
    refused(() => portOf(search), /name its server/);
    cluster({ 'holt-data': 7000 });
    assert.equal(portOf(search), '7000');
  });

  it('is not guessed by `cluster leave-out` and `cluster free-slots`', async () => {
    cluster({ 'holt-data-7100': 7100 });
    for (const line of ['leave-out 1 5', 'free-slots 1']) {
      const parse = async () =>
        clusterCommands(yargs(line.split(' ')))
          .fail(false)
          .parse();
      await assert.rejects(parse, /name its server/);
    }
  });

  it('stays holt-data for the commands that took it before, and no other command differs', () => {
    cluster({ 'holt-data': 7000 });
    cluster({ 'holt-data-7100': 7100 });
    assert.equal(portOf(released), '7000');
    run('holt-data-7100');
    refused(() => portOf(released), /several clusters/);
    process.env.HOLT_DIR = join(directory, 'holt-data');
    assert.equal(findDirectory(undefined, released), 'holt-data');
    assert.equal(said, '');
    process.env.HOLT_DIR = 'holt-data-7100';
    assert.equal(portOf(released), '7000');
    assert.match(said, /warning: HOLT_DIR is "holt-data-7100".*Using "holt-data"/);
    refused(() => portOf(reads), /Choose one with --dir/);
  });

  it('gets the password of its directory, which is sent to no other address', () => {
    cluster({ 'holt-data': 7000 });
    run('holt-data');
    fs.writeFileSync('holt-data/password', 'secret\n');
    const fileOf = (args: { connect?: string; passwordFile?: string }) =>
      findServer(args, reads).passwordFile;
    assert.equal(fileOf({}), 'holt-data/password');
    assert.equal(fileOf({ passwordFile: 'other' }), 'other');
    assert.equal(fileOf({ connect: 'host:7000' }), undefined);
    process.env.HOLT_REQUIREPASS = 'given';
    assert.equal(fileOf({}), undefined);
  });

  it('is asked at the port of the replica that is meant', () => {
    cluster({ 'holt-data': 7000 }, 2);
    run('holt-data');
    assert.equal(findReplica({}, reads, 'first').connect, '127.0.0.1:7001');
    assert.equal(findReplica({}, reads, 2).connect, '127.0.0.1:7002');
    refused(() => findReplica({}, reads, undefined), /--group: 1, 2/);
    refused(() => findReplica({}, reads, 3), /--group: 1, 2/);
    refused(() => findReplica({ connect: 'host:7001' }, reads, 2), /leave out --group/);
  });
});
