// A server is killed, or its disk fills, between two parts of a large write-back
// (docs/decisions/storage.md#large-write-backs).

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join } from 'node:path';
import { ClusterUnderTest, type ServerUnderTest } from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { mountSmallDisk, resizeDisk, unmountDisk } from './small-disk.js';

const MiB = 1024 * 1024;
const keysAtOnce = 256;
/** 64 MiB, which are 16 parts. */
const keyCount = 64 * keysAtOnce;
const attemptsMax = 5;
const interrupted = /a large write-back was interrupted/;

const valueAt = (at: number, letter: string): string => `${at}`.padEnd(4096, letter);

describe('A large write-back of a server', function () {
  this.timeout(300_000);

  let cluster: ClusterUnderTest;
  let server: ServerUnderTest;
  let mountPoint: string | undefined;

  async function start(): Promise<void> {
    cluster = await ClusterUnderTest.start({
      serverCount: 1,
      // The server would delete its history, and the disk would not fill.
      serverArguments: [
        '--min-free-disk',
        '0',
        '--history-window',
        '0',
        '--max-segment-file-size',
        '4mb',
      ],
      prepare: async ([first]) => {
        mountPoint = await mountSmallDisk(first!, '1g');
      },
    });
    server = cluster.server(1);
  }

  async function dispose(): Promise<void> {
    server?.killIfRunning();
    if (mountPoint !== undefined) await unmountDisk(mountPoint);
    mountPoint = undefined;
    cluster?.dispose();
  }

  async function forAllKeys(
    commandAt: (at: number) => string[],
    replyAt: (at: number) => string,
  ): Promise<void> {
    const client = await server.connect();
    for (let first = 0; first < keyCount; first += keysAtOnce) {
      const places = Array.from({ length: keysAtOnce }, (_, at) => first + at);
      assert.deepEqual(await client.pipeline(places.map(commandAt)), places.map(replyAt));
    }
    client.close();
  }

  const write = (prefix: string, letter: string): Promise<void> =>
    forAllKeys(
      (at) => ['SET', `${prefix}:${at}`, valueAt(at, letter)],
      () => 'OK',
    );

  const assertHas = (prefix: string, letter: string): Promise<void> =>
    forAllKeys(
      (at) => ['GET', `${prefix}:${at}`],
      (at) => valueAt(at, letter),
    );

  const liveBytes = (): number => fs.statSync(join(server.groupDirectory, 'live.db')).size;

  /**
   * The fault meets 64 MiB in a snapshot, and as much that the idle server is about to write back.
   * No fault may lose anything. On a busy machine one can come too late, and another one follows.
   */
  async function interrupt(
    fault: (savedBytes: number) => Promise<void>,
    restartOptions: readonly string[] = [],
  ): Promise<void> {
    for (let attempt = 1; attempt <= attemptsMax; attempt += 1) {
      try {
        await start();
        await write('old', 'a');
        assert.equal(await server.call('SAVE'), 'OK');
        const savedBytes = liveBytes();
        await write('new', 'b');
        await fault(savedBytes);
        await server.start(restartOptions);
        await cluster.leader();
        await assertHas('old', 'a');
        await assertHas('new', 'b');
        if (interrupted.test(server.log)) return;
      } finally {
        await dispose();
      }
    }
    assert.fail('No fault came between two parts');
  }

  /** The file grows only when a part is committed. */
  async function kill(savedBytes: number): Promise<void> {
    await eventually('two parts are committed', () => liveBytes() >= savedBytes + 8 * MiB);
    await server.kill9();
  }

  async function fillDisk(savedBytes: number): Promise<void> {
    server.expectFatal();
    const { blocks, bavail, bsize } = fs.statfsSync(mountPoint!);
    await resizeDisk(mountPoint!, `${(blocks - bavail) * bsize + 32 * MiB}`);
    await eventually(
      'the write-back ends',
      () => !server.isRunning || liveBytes() > 1.9 * savedBytes,
    );
    if (server.isRunning) await server.kill9();
    else assert.match(server.fatalLines.at(-1)!, /ENOSPC|no space left|disk is full/i);
    await resizeDisk(mountPoint!, '1g');
  }

  it('loses nothing at kill -9', () => interrupt(kill));

  it('loses nothing at kill -9 if the data exceeds value-memory afterwards', () =>
    interrupt(kill, ['--value-memory', '16mb']));

  it('stops the server when the disk fills, and loses nothing', () => interrupt(fillDisk));
});
