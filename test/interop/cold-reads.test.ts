// Servers with more data than memory, on disks that hang or fail.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import net from 'node:net';
import { join } from 'node:path';
import { removeDirectories } from '../sqlite-sm/machine-fixture.js';
import { ClusterUnderTest, type ServerUnderTest } from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { faultyReadsLibrary } from './faulty-reads.js';
import { RespConnection } from './resp-connection.js';

/** It fills its block, whose unused bytes would count against the tiny `value-memory`. */
const valueBytes = 20_460;
const valueFor = (key: string) => key.padEnd(valueBytes, key);

async function countOf(server: ServerUnderTest, field: string): Promise<number> {
  return Number((await server.info('memory')).get(field));
}

describe('Data beyond memory', () => {
  let cluster: ClusterUnderTest;
  let leader: ServerUnderTest;
  let follower: ServerUnderTest;
  const opened: RespConnection[] = [];
  const unused = Array.from({ length: 200 }, (_, at) => `{k}${at}`);

  async function open(port: number): Promise<RespConnection> {
    opened.push(await RespConnection.open(port));
    return opened.at(-1)!;
  }

  /** Returns a function that ends the fault. */
  function inject(server: ServerUnderTest, fault: 'hang' | 'fail'): () => void {
    const path = join(server.groupDirectory, `live.db.${fault}`);
    fs.writeFileSync(path, '');
    return () => fs.rmSync(path);
  }

  before(async () => {
    cluster = await ClusterUnderTest.start({
      serverArguments: ['--value-memory', '32kb'],
      environment: { LD_PRELOAD: faultyReadsLibrary() },
    });
    leader = await cluster.leader();
    follower = (await cluster.followers())[0]!;
    assert.equal(await leader.call('MSET', ...unused.flatMap((key) => [key, valueFor(key)])), 'OK');
    for (const server of cluster.servers) {
      await eventually(
        'all values are cold',
        async () => (await countOf(server, 'cold_data_bytes')) === 200 * valueBytes,
      );
    }
  });
  afterEach(() => {
    for (const connection of opened.splice(0)) connection.close();
  });
  after(() => {
    cluster?.dispose();
    removeDirectories();
  });

  for (const [where, portOf, readerOf] of [
    ["the leader's replica port", () => leader.clientPort, () => leader],
    ["the leader's base port", () => leader.basePort, () => leader],
    ["a follower's replica port", () => follower.clientPort, () => follower],
    ["a follower's base port", () => follower.basePort, () => leader],
  ] as const) {
    it(`serves others at ${where} while a read waits for the disk`, async () => {
      const [waiting, other] = [await open(portOf()), await open(portOf())];
      for (const connection of [waiting, other]) await connection.call('READONLY');
      const key = unused.pop()!;
      const heal = inject(readerOf(), 'hang');
      const replies = waiting.pipeline([
        ['GET', key],
        ['GET', 'hot'],
      ]);
      for (let at = 1; at <= 5; at++) {
        assert.equal(await leader.call('SET', 'hot', at), 'OK');
        assert.equal(await other.call('GET', 'hot'), `${at}`);
      }
      heal();
      assert.deepEqual(await replies, [valueFor(key), '5']);
    });
  }

  it('runs a write only after the cold read before it', async () => {
    const key = unused.pop()!;
    const replies = (await open(follower.basePort)).pipeline([
      ['GET', key],
      ['SET', key, 1],
      ['GET', key],
    ]);
    assert.deepEqual(await replies, [valueFor(key), 'OK', '1']);
  });

  it('blocks no replica for MGET, transactions and writes', async () => {
    const client = await open(follower.basePort);
    const keys = unused.splice(0, 50);
    assert.deepEqual(await client.call('MGET', ...keys), keys.map(valueFor));
    const [read, written] = [unused.pop()!, unused.pop()!];
    const replies = await client.pipeline([
      ['MULTI'],
      ['GET', read],
      ['APPEND', written, 'x'],
      ['EXEC'],
    ]);
    assert.deepEqual(replies.at(-1), [valueFor(read), valueBytes + 1]);
    const appends = unused.splice(0, 50).map((key) => ['APPEND', key, 'x']);
    assert.deepEqual(
      await client.pipeline(appends),
      appends.map(() => valueBytes + 1),
    );
    for (const server of cluster.servers) {
      await eventually('it has fetched', async () => (await countOf(server, 'cold_reads')) > 50);
      assert.equal(await countOf(server, 'cold_blocking_reads'), 0);
      assert((await countOf(server, 'data_in_memory_ratio')) < 0.7);
    }
    await cluster.converged();
  });

  it('serves others at a follower while a transaction waits for the disk', async () => {
    const [waiting, other] = [await open(follower.clientPort), await open(follower.clientPort)];
    for (const connection of [waiting, other]) await connection.call('READONLY');
    const key = unused.pop()!;
    const heal = inject(follower, 'hang');
    const replies = waiting.pipeline([['MULTI'], ['GET', key], ['GET', '{k}count'], ['EXEC']]);
    for (let at = 1; at <= 5; at++) {
      assert.equal(await leader.call('INCR', '{k}count'), at);
      assert.equal(await other.call('GET', '{k}count'), `${at}`);
    }
    heal();
    assert.deepEqual((await replies).at(-1), [valueFor(key), '5']);
  });

  it('is read from another replica after a read error [slow]', async () => {
    const key = unused.pop()!;
    leader.expectFatal();
    const heal = inject(leader, 'fail');
    const client = await open(follower.basePort);
    await eventually(
      'the value is read',
      async () => (await client.call('GET', key)) === valueFor(key),
    );
    assert.match(leader.log, /live\.db/);
    assert.notEqual(await cluster.leader(), leader);
    heal();
    await leader.restart();
    await cluster.converged();
  });
});

describe('10,000 clients that ask for cold values of 1 MB', () => {
  it('are served within the memory of the server [slow]', async function () {
    this.timeout(600_000);
    const serverArguments = ['--value-memory', '32mb', '--maxclients', '11000'];
    const cluster = await ClusterUnderTest.start({ serverCount: 1, serverArguments });
    const server = cluster.server(1);
    const sockets: net.Socket[] = [];
    let sampler: NodeJS.Timeout | undefined;
    try {
      for (let at = 0; at < 700; at++) await server.call('SETRANGE', at, 999_999, 'x');
      await server.restart();
      await cluster.leader();
      const buffer = Buffer.alloc(1 << 20);
      let missingBytes = 10_000 * ('$1000000\r\n\r\n'.length + 1e6);
      let peakBytes = 0;
      const callback = (length: number): boolean => {
        missingBytes -= length;
        return true;
      };
      while (sockets.length < 10_000) {
        const options = { port: server.basePort, host: '127.0.0.1', onread: { buffer, callback } };
        await new Promise<void>((resolve) => sockets.push(net.connect(options, resolve)));
      }
      for (const [at, socket] of sockets.entries()) socket.write(`GET ${at % 700}\r\n`);
      await new Promise<void>((resolve) => {
        sampler = setInterval(() => {
          peakBytes = Math.max(peakBytes, server.memoryBytes);
          if (missingBytes === 0) resolve();
        }, 20);
      });
      assert(peakBytes < 650e6, `${peakBytes} bytes`);
      assert.equal(await countOf(server, 'cold_blocking_reads'), 0);
    } finally {
      clearInterval(sampler);
      for (const socket of sockets) socket.destroy();
      cluster.dispose();
    }
  });
});
