// Servers that cannot rebuild their state: they keep what is left, and the way out that they name
// works. test/storage-faults/damage-table.test.ts has all files and kinds of damage.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { decodeManifest, encodeManifest } from '../../raft/snapshot/manifest.js';
import { writeMarker } from '../../sqlite-sm/storage/disk/marker.js';
import { machineFiles } from '../../src/disk/index.js';
import { framesOf, segmentPaths } from '../storage-faults/damage.js';
import {
  type ClusterOptions,
  ClusterUnderTest,
  runHolt,
  type ServerUnderTest,
} from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { freeBasePorts } from './free-ports.js';

let cluster: ClusterUnderTest;
let server: ServerUnderTest;
let digest: unknown;

async function start(options: ClusterOptions = {}): Promise<void> {
  const serverArguments = ['--max-segment-file-size', '1mb', '--enable-debug-command', 'yes'];
  cluster = await ClusterUnderTest.start({
    serverCount: 1,
    hasElections: true,
    serverArguments,
    ...options,
  });
  server = cluster.server(1);
}

/** Leaves a snapshot, a compacted log, and writes after the snapshot. */
async function fill(): Promise<void> {
  const write = (...words: string[]) =>
    eventually(
      'a write',
      async () => !((await (await cluster.leader()).call(...words)) instanceof Error),
    );
  for (let at = 0; at < 25; at += 1) await write('SET', `key:${at}`, `${at}`.padEnd(100_000, '.'));
  await cluster.converged();
  for (const each of cluster.servers) assert.equal(await each.call('SAVE'), 'OK');
  assert(Number((await server.info()).get('raft_base_index')) > 0);
  for (let at = 0; at < 5; at += 1) await write('INCR', 'counter');
  await cluster.converged();
  digest = await (await cluster.leader()).call('DEBUG', 'DIGEST');
  assert.match(String(digest), /^[0-9a-f]{40}$/);
}

async function assertServesAll(): Promise<void> {
  if (!server.isRunning) await server.start();
  assert.equal(await (await cluster.leader()).call('DEBUG', 'DIGEST'), digest);
}

const fileOf = (name: string, of = server): string => join(of.groupDirectory, name);

function inSnapshot(name: string, of = server): string {
  const names = fs.readdirSync(fileOf('snapshots', of));
  return join(
    fileOf('snapshots', of),
    names.findLast((each) => each.startsWith('snapshot-'))!,
    name,
  );
}

function flipBit(path: string, position = fs.statSync(path).size >> 1): void {
  const bytes = fs.readFileSync(path);
  bytes[position]! ^= 1;
  fs.writeFileSync(path, bytes);
}

/** As if the power had failed just before the end of the stop. */
function losePower(of = server): void {
  writeMarker(machineFiles, fileOf('live.db', of), 'an earlier boot');
}

/** Returns the warnings. */
async function holt(...args: string[]): Promise<string> {
  const { code, stderr } = await runHolt(args);
  assert.equal(code, 0, stderr);
  return stderr;
}

const recover = (): Promise<string> => holt('recover', '--dir', server.directory, '--yes');

describe('The last copy of the data', () => {
  afterEach(() => cluster.dispose());

  const damages: Record<string, () => void> = {
    'a flipped bit in the snapshot': () => flipBit(inSnapshot('data.db')),
    'a damaged snapshot with the right checksum [slow]'() {
      const [data, path] = [inSnapshot('data.db'), inSnapshot('manifest.json')];
      fs.writeFileSync(data, fs.readFileSync(data).fill(0xa5, 1_000_000, 1_020_000));
      const manifest = decodeManifest(fs.readFileSync(path), path);
      const files = [{ ...manifest.files[0]!, crc32: crc32(fs.readFileSync(data)) }];
      fs.writeFileSync(path, encodeManifest({ ...manifest, files }));
    },
    'a missing log [slow]': () => fs.rmSync(fileOf('log'), { recursive: true }),
    'a damaged segment header [slow]': () =>
      flipBit(segmentPaths(server.groupDirectory).at(-1)!, 60),
    'a missing vote file [slow]': () => fs.rmSync(fileOf('vote')),
    'a missing log of the metadata [slow]': () =>
      fs.rmSync(join(server.directory, 'directory', 'log'), { recursive: true }),
  };
  for (const [name, damage] of Object.entries(damages)) {
    it(`is recovered on a single server after a power loss and ${name}`, async () => {
      await start();
      await fill();
      await server.stop();
      damage();
      losePower();
      const database = fs.readFileSync(fileOf('live.db'));
      const message = await server.refusal();
      // The metadata group starts after the other one has rebuilt its database.
      if (!name.includes('metadata')) assert(database.equals(fs.readFileSync(fileOf('live.db'))));
      assert(message.includes(`holt recover --dir "${server.directory}"`), message);
      assert.doesNotMatch(message, /other replicas/);
      const verified = await runHolt(['verify', server.directory]);
      assert.equal(verified.code, 1, verified.stdout);
      assert.doesNotMatch(verified.stdout, /other replicas/);
      await recover();
      await assertServesAll();
    });
  }

  it('is recovered with a damaged string, which is named [slow]', async () => {
    await start();
    await fill();
    await server.stop();
    fs.rmSync(fileOf('snapshots'), { recursive: true });
    flipBit(fileOf('live.db'), fs.readFileSync(fileOf('live.db')).indexOf('17......') + 5);
    assert.deepEqual((await recover()).match(/\S+ is DAMAGED/g), ['"key:17" is DAMAGED']);
    await server.start();
    await (await cluster.leader()).call('SET', 'key:17', '17'.padEnd(100_000, '.'));
    await assertServesAll();
  });

  it('is exported and restored from the live.db and the log of a killed server [slow]', async () => {
    await start();
    await fill();
    await server.kill9();
    fs.rmSync(fileOf('snapshots'), { recursive: true });
    const [old, file] = [join(cluster.directory, 'old'), join(cluster.directory, 'dump.rdb')];
    fs.renameSync(server.directory, old);
    assert.match(await holt('export', '--from', old, '--to', file), /is read from live\.db/);
    assert(fs.readFileSync(file).includes('counter'));
    await holt(
      'restore',
      '--from',
      old,
      '--dir',
      cluster.directory,
      '--server',
      server.baseAddress,
    );
    await assertServesAll();
  });

  it('is recovered up to the damage in a log, which other commands refuse [slow]', async () => {
    await start();
    await fill();
    await server.kill9();
    fs.truncateSync(fileOf('live.db'), 5000);
    const increments = segmentPaths(server.groupDirectory)
      .flatMap(framesOf)
      .filter((frame) =>
        fs.readFileSync(frame.path).subarray(frame.start, frame.end).includes('counter'),
      );
    flipBit(increments[3]!.path, increments[3]!.end - 1);
    const exported = await runHolt([
      'export',
      '--from',
      server.directory,
      '--to',
      `${server.directory}.rdb`,
    ]);
    assert.equal(exported.code, 1);
    assert.match(await recover(), /left out: .*live\.db.*ANY LATER WRITES ARE LOST/s);
    await server.start();
    assert.equal(await (await cluster.leader()).call('GET', 'counter'), '3');
  });

  it('is not deleted by a change of address when the log is missing [slow]', async () => {
    await start();
    await fill();
    await server.stop();
    fs.rmSync(fileOf('log'), { recursive: true });
    const [port] = await freeBasePorts(1);
    const { code, stderr } = await runHolt([
      'start',
      '--dir',
      server.directory,
      '--port',
      `${port}`,
    ]);
    assert.equal(code, 1);
    assert.match(stderr, /Cannot change the address.*holt recover/);
    await recover();
    await assertServesAll();
  });

  it('is not taken for an empty database when the snapshot of a restore is damaged [slow]', async () => {
    await start();
    await fill();
    await server.stop();
    await recover();
    for (const name of ['data.db', 'manifest.json']) {
      flipBit(inSnapshot(name));
      assert.match(await server.refusal(), /has no other data\. Repeat the restore/);
      flipBit(inSnapshot(name));
    }
    await assertServesAll();
  });

  it('is kept until a leader has sent a snapshot, and recovered if none can [slow]', async () => {
    await start({ serverCount: 3 });
    await fill();
    await Promise.all(cluster.servers.map((each) => each.stop()));
    const [, second, third] = cluster.servers as [unknown, ServerUnderTest, ServerUnderTest];
    for (const each of [server, second]) {
      flipBit(inSnapshot('data.db', each));
      const database = fs.readFileSync(fileOf('live.db', each));
      for (let starts = 0; starts < 2; starts += 1) {
        losePower(each);
        await each.start();
        await each.kill9();
        assert(database.equals(fs.readFileSync(fileOf('previous.db', each))));
      }
    }
    await Promise.all([second.start(), third.start()]);
    await cluster.converged(undefined, [second, third]);
    await eventually('it is removed', () => !fs.existsSync(fileOf('previous.db', second)));
    await Promise.all([second.kill9(), third.kill9()]);
    assert.match(await recover(), /is read from previous\.db/);
    await assertServesAll();
  });

  it('of the members is missed by a founder, which does not lead alone [slow]', async () => {
    await start();
    await (await cluster.newServer()).startJoining(server);
    await holt('cluster', 'add-replica', '--connect', server.baseAddress, '1', '2');
    await fill();
    await server.stop();
    flipBit(inSnapshot('manifest.json'));
    assert.match(await server.refusal(), /Cannot tell the members.*other replicas have the data/);
  });
});

describe('A start on a slow disk', () => {
  afterEach(() => cluster.dispose());

  for (const [name, prepare] of Object.entries({
    'a power loss': losePower,
    'a recovery [slow]': recover,
  })) {
    it(`answers /livez and logs its progress after ${name}`, async () => {
      const environment: NodeJS.ProcessEnv = {};
      await start({ environment });
      await fill();
      await server.stop();
      await prepare();
      const flag = join(cluster.directory, 'slow');
      fs.writeFileSync(flag, '');
      environment.SLOW_READS_FLAG = flag;
      environment.NODE_OPTIONS = `--import ${new URL('./slow-reads.js', import.meta.url)}`;
      const [port] = await freeBasePorts(1);
      server.launch(['--http-port', `${port}`]);
      await eventually(
        'progress',
        () => !server.isRunning || /"percent":\d+,"msg":"verifying a snapshot"/.test(server.log),
      );
      assert(server.isRunning, server.log);
      assert.equal((await fetch(`http://127.0.0.1:${port}/livez`)).status, 200);
      assert.equal((await fetch(`http://127.0.0.1:${port}/readyz`)).status, 503);
      fs.rmSync(flag);
      await assertServesAll();
    });
  }
});
