// What the releases since 0.5.0 stored opens completely: keys of every type, indexes, functions,
// scripts and users.
//
// The archives are too large for the repository: see test/released/README.md.

import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import fs from 'node:fs';
import os from 'node:os';
import { join, relative, resolve } from 'node:path';
import { patientReads } from '../released/contents.js';
import { releasedCluster, trustDatabases } from '../released/released-directory.js';
import { readExpectedContents, typedContentsOf } from '../released/typed-contents.js';
import { recordedPayloads } from '../sqlite-sm/rdb/recorded.js';
import { ClusterUnderTest, type ReplicaUnderTest, runHolt } from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { freeBasePorts } from './free-ports.js';
import { RespConnection } from './resp-connection.js';
import { runProgram } from './run-program.js';

const fixtures = resolve(import.meta.dirname, '../../../test/released');
const archives = process.env.HOLT_RELEASED ?? resolve(fixtures, '../../../shared/released');
const commits = {
  '0.5.0': '5283fc3',
  '0.11.0': '8dd832a9',
  '0.14.3': '6087768e',
  '0.23.2': 'e87192ae',
};
/** What their files have besides the directories. These releases also have search indexes. */
const copies: Record<string, readonly Copy[] | undefined> = {
  '0.14.3': ['backup'],
  '0.23.2': ['backup', 'archive'],
};
type Copy = 'backup' | 'archive';
const script = "return redis.call('incrby', KEYS[1], ARGV[1])";
/** One in each group. */
const newKeys = ['{b}new', '{c}new', '{a}new'];

for (const [release, commit] of Object.entries(commits)) {
  const folder = join(archives, commit);
  if (process.env.HOLT_RELEASED === undefined && !fs.existsSync(folder)) continue;
  describe(`The directories of release ${release}`, function () {
    this.timeout(600_000);
    releasedContents(release, folder, undefined);
  });
  for (const copy of copies[release] ?? []) {
    describe(`The servers restored from the ${copy} of release ${release}`, function () {
      this.timeout(600_000);
      releasedContents(release, folder, copy);
    });
  }
}

async function killedCluster(folder: string): Promise<ClusterUnderTest> {
  const cluster = await releasedCluster({
    archive: relative(fixtures, join(folder, 'data.tar.xz')),
    basePorts: [10_100, 10_200, 10_300],
    groupCount: 3,
  });
  trustDatabases(cluster);
  // Server 1 rebuilds its state from snapshots and logs, as after a power loss.
  for (const group of cluster.groups) {
    fs.rmSync(join(cluster.server(1).replica(group).directory, 'live.db.marker'));
  }
  return cluster;
}

async function restoredCluster(folder: string, copy: Copy): Promise<ClusterUnderTest> {
  const parent = fs.mkdtempSync(join(os.tmpdir(), 'holt-interop-'));
  const tar = await runProgram('tar', ['-xJf', join(folder, 'data.tar.xz'), '-C', parent, copy]);
  assert.equal(tar.code, 0, tar.stderr);
  const ports = await freeBasePorts(3, 3);
  const servers = ports.flatMap((port) => ['--server', `127.0.0.1:${port}`]);
  const from = join(parent, copy);
  const restored = await runHolt(['restore', '--from', from, '--dir', parent, ...servers]);
  assert.equal(restored.code, 0, restored.stderr);
  return ClusterUnderTest.existing(parent, ports, { groupCount: 3, serverArguments: patientReads });
}

/** A restore tells the readers of a feed that events may be missing, with one more event. */
function assertRestoredFeed(found: unknown, expected: unknown): void {
  const [now, before] = [found, expected].map((each) => (each as unknown[]).at(-1) as unknown[]);
  const [[, gap], groups, pending] = now!.slice(-3) as [[string, object], string[], unknown];
  assert.equal(new Map(Object.entries(gap)).get(btoa('reason')), btoa('restored'));
  const earlier = groups.map((text) => text.replace(/(?<='lag', ')\d+/, (lag) => `${+lag - 1}`));
  assert.deepEqual([...now!.slice(0, -3), earlier, pending], before);
  assert.deepEqual((found as unknown[]).slice(0, -1), (expected as unknown[]).slice(0, -1));
}

function releasedContents(release: string, folder: string, copy: Copy | undefined): void {
  let cluster: ClusterUnderTest;
  let client: RespConnection;

  before(async () => {
    cluster = await (copy ? restoredCluster(folder, copy) : killedCluster(folder));
    const options = ['--enable-debug-command', 'yes'];
    await Promise.all(cluster.servers.map((server) => server.start(options)));
    await Promise.all(cluster.groups.map((group) => cluster.leaderOf(group)));
    client = await RespConnection.open(cluster.server(1).basePort);
  });
  after(() => {
    client?.close();
    cluster?.dispose();
  });

  it('give every replica the same data, with its live.db or without', async () => {
    for (const group of cluster.groups) {
      const digests = cluster.servers.map((server) => digestOf(server.replica(group)));
      assert.equal(new Set(await Promise.all(digests)).size, 1, `group ${group}`);
    }
    if (copy) return;
    assert.equal(cluster.logText().match(/"startedFrom":"live"/g)?.length, 6);
  });

  it('have all keys, and no others', async () => {
    const expected = readExpectedContents(join(folder, 'expected.json.gz'));
    const found = await typedContentsOf(client, release in copies);
    assert.deepEqual(Object.keys(found).sort(), Object.keys(expected).sort());
    for (const name of Object.keys(expected)) {
      const isFeed = /^feed\d+$/.test(atob(name.split(':')[1]!));
      if (copy && isFeed) assertRestoredFeed(found[name], expected[name]);
      else assert.deepEqual(found[name], expected[name], name);
    }
  });

  if (release === '0.11.0') {
    // The idempotent ids themselves expire a day after they were written.
    it('have the settings and the counter of a stream with idempotent ids', async () => {
      const info = (await client.call('XINFO', 'STREAM', 'idm')) as unknown[];
      const field = (name: string): unknown => info[info.indexOf(name) + 1];
      assert.deepEqual([field('idmp-duration'), field('iids-added')], [86_400, 2]);
    });
  }

  it('get the apply version that a payload of Redis 8.8 needs, at any port', async () => {
    const payload = recordedPayloads('redis-8.8').keys.get('stream')!;
    await eventually('a base port restores it', async () => {
      return (await client.call('RESTORE', '{b}stream', 0, payload, 'REPLACE')) === 'OK';
    });
    await eventually('the port of a replica restores it', async () => {
      const leader = await cluster.leaderOf(2);
      return (await leader.call('RESTORE', '{c}stream', 0, payload, 'REPLACE')) === 'OK';
    });
  });

  it('have the function and the script in every group', async () => {
    const sha1 = createHash('sha1').update(script).digest('hex');
    for (const key of newKeys) {
      assert.equal(await client.call('FCALL', 'twice', 1, key, 21), 42);
      assert.equal(await client.call('EVALSHA', sha1, 1, key, 5), 5);
    }
  });

  it('have the user with its password and permissions', async () => {
    assert.deepEqual(await client.call('ACL', 'USERS'), ['ann', 'default']);
    assert.match(String(await client.call('AUTH', 'ann', 'beaver')), /^-WRONGPASS/);
    assert.equal(await client.call('AUTH', 'ann', 'otter'), 'OK');
    assert.equal(await client.call('GET', 'a:1'), 'of ann');
    assert.equal(await client.call('SET', 'a:2', 'new'), 'OK');
    assert.match(String(await client.call('GET', 'b')), /^-NOPERM/);
    assert.match(String(await client.call('DEL', 'a:1')), /^-NOPERM/);
  });
}

/** Waits while the replica is starting or catching up. */
function digestOf(replica: ReplicaUnderTest): Promise<string> {
  return eventually('the replica gives its digest', async () => {
    const connection = await replica.connect();
    try {
      const [, digest] = await connection.pipeline([['READONLY'], ['DEBUG', 'DIGEST']]);
      assert.match(String(digest), /^[0-9a-f]{40}$/);
      return String(digest);
    } finally {
      connection.close();
    }
  });
}
