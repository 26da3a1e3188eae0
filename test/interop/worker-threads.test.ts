import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import fs from 'node:fs';
import net from 'node:net';
import os from 'node:os';
import { join } from 'node:path';
import { channelMemory } from '../../src/threads/index.js';
import { ClusterUnderTest, type ServerUnderTest } from './cluster-under-test.js';
import { eventually, within } from './eventually.js';
import { httpArguments, httpGet, httpPortOf, scrape } from './http-client.js';
import { ErrorAnswer, RespConnection } from './resp-connection.js';

const faulty = new URL('./programs/failing-worker.js', import.meta.url);
const MiB = 1024 * 1024;
/** Hash tags of groups 1 and 2. */
const tags = ['{b}', '{a}'] as const;

// Threads 1 and 2 run the groups of these numbers, and thread 3 is idle.
describe('A server with four threads and two groups', () => {
  let faults: string;
  let cluster: ClusterUnderTest;
  let server: ServerUnderTest;
  let base: RespConnection;
  let first: RespConnection;
  let second: RespConnection;
  const opened: { close(): void }[] = [];

  async function open(group = 0): Promise<RespConnection> {
    const connection = await eventually('a port', () =>
      RespConnection.open(server.basePort + group),
    );
    opened.push(connection);
    return connection;
  }

  function openRaw(): net.Socket {
    const socket = net.connect(server.basePort, '127.0.0.1').on('error', () => {});
    opened.push({ close: () => socket.destroy() });
    return socket;
  }

  async function start(threads = 4, ...options: string[]): Promise<void> {
    await server.start(['--threads', `${threads}`, ...httpArguments(server), ...options]);
    for (const group of cluster.groups) await cluster.leaderOf(group);
  }

  const faultPath = (): string => join(faults, `${server.pid}`);
  const refusal = (reply: unknown): string =>
    reply instanceof ErrorAnswer ? reply.text : String(reply);
  const statusOf = async (path: string) => (await httpGet(httpPortOf(server), path)).status;

  async function hang(): Promise<void> {
    fs.rmSync(`${faultPath()}.hung`, { force: true });
    fs.writeFileSync(faultPath(), 'hangs');
    await eventually('the thread hangs', () => fs.existsSync(`${faultPath()}.hung`));
  }

  before(async () => {
    faults = fs.mkdtempSync(join(os.tmpdir(), 'holt-faults-'));
    const NODE_OPTIONS = `--import ${faulty} --max-old-space-size=256`;
    const environment = { HOLT_TEST_FAULTS: faults, NODE_OPTIONS };
    cluster = await ClusterUnderTest.create({ serverCount: 1, groupCount: 2, environment });
    server = cluster.server(1);
  });
  beforeEach(async () => {
    if (!server.isRunning) await start();
    [base, first, second] = [await open(), await open(1), await open(2)];
  });
  afterEach(() => {
    for (const each of opened.splice(0)) each.close();
  });
  after(() => {
    cluster.dispose();
    fs.rmSync(faults, { recursive: true });
  });

  it('shows what each thread does', async () => {
    const lines = String(await base.call('INFO', 'cpu')).match(/(?<=^thread\d:busy_ms=\d+,).*/gm);
    const expected = ['=,sockets=0', '=1,sockets=0', '=2,sockets=0', '=,sockets=0'];
    assert.deepEqual(
      lines,
      expected.map((rest) => `groups${rest}`),
    );
    const { values } = await scrape(httpPortOf(server));
    assert(values.get('holt_thread_busy_seconds_total{thread="2"}')! > 0);
    const runIds = [base, first].map(
      async (at) => /run_id:(\w+)/.exec(String(await at.call('INFO', 'server')))![1],
    );
    assert.equal(await runIds[0], await runIds[1]);
  });

  it('passes values larger than a ring, also between groups', async () => {
    const value = randomBytes(3 * MiB + 1);
    assert.equal(await base.call('SET', `${tags[0]}large`, value), 'OK');
    assert.equal(await base.call('RENAME', `${tags[0]}large`, `${tags[1]}large`), 'OK');
    assert(value.equals((await base.callBytes('GETDEL', `${tags[1]}large`)) as Buffer));
  });

  it('answers a long pipeline of a client that has ended its side', async () => {
    let text = '';
    for await (const chunk of openRaw().end('PING\r\n'.repeat(100_000))) text += chunk;
    assert(text === '+PONG\r\n'.repeat(100_000), `${text.length} bytes`);
  });

  it('applies an acknowledged option or user on all threads at once', async () => {
    const ports = [base, first, second];
    for (let value = 1; value <= 60; value++) {
      assert.equal(await ports[value % 3]!.call('CONFIG', 'SET', 'slowlog-max-len', value), 'OK');
      const seen = await Promise.all(
        ports.map((at) => at.call('CONFIG', 'GET', 'slowlog-max-len')),
      );
      assert.deepEqual(seen, Array(3).fill(['slowlog-max-len', `${value}`]));
    }
    assert.equal(await first.call('ACL', 'SETUSER', 'app', 'on', '>pw', '+get', '~*'), 'OK');
    assert.equal(await second.call('AUTH', 'app', 'pw'), 'OK');
    assert.equal(await first.call('ACL', 'SETUSER', 'app', '-get'), 'OK');
    assert.match(refusal(await second.call('GET', tags[1])), /^-NOPERM/);
  });

  it('delivers messages between threads, in order', async () => {
    const texts = Array.from({ length: 200 }, (_, at) => `${at}`);
    await second.call('SUBSCRIBE', 'news');
    for (const from of [first, base]) {
      await from.pipeline(texts.map((text) => ['PUBLISH', 'news', text]));
      for (const text of texts) assert.equal(String(await second.next()), `message,news,${text}`);
    }
    assert.deepEqual(await base.call('PUBSUB', 'NUMSUB', 'news'), ['news', 1]);
  });

  it('counts the clients of all threads against maxclients', async () => {
    for (const each of [first, second]) await each.call('PING');
    await base.call('CONFIG', 'SET', 'maxclients', 3);
    for (const group of [0, 1])
      assert.match(refusal(await (await open(group)).next()), /max number/);
    assert.equal(await base.call('CONFIG', 'SET', 'maxclients', 500), 'OK');
  });

  it('counts the data of all threads against maxmemory', async () => {
    await base.call('CONFIG', 'SET', 'maxmemory', MiB);
    assert.equal(await second.call('APPEND', tags[1], 'small'), 5);
    assert.equal(await first.call('APPEND', tags[0], Buffer.alloc(2 * MiB)), 2 * MiB);
    // The entry is counted after its reply.
    await first.call('PING');
    assert.match(refusal(await second.call('APPEND', tags[1], '!')), /^-OOM/);
    await first.call('DEL', tags[0]);
    await first.call('PING');
    assert.equal(await second.call('APPEND', tags[1], '!'), 6);
    await base.call('CONFIG', 'SET', 'maxmemory', 0);
  });

  it('closes every descriptor of clients that leave at any moment [slow]', async () => {
    for (const each of [base, first, second]) await each.call('PING');
    const before = server.descriptorCount;
    const leave = (at: number) =>
      new Promise((resolve) => {
        const socket = openRaw().on('close', resolve).resume();
        if (at % 3 === 0) socket.write('QUIT\r\n');
        else
          socket.write('PING\r\n', () => (at % 3 === 1 ? socket.resetAndDestroy() : socket.end()));
      });
    await Promise.all(Array.from({ length: 300 }, (_, at) => leave(at)));
    await eventually('all are closed', async () => {
      const isAlone = String(await base.call('CLIENT', 'LIST')).match(/^id=/gm)!.length === 1;
      return isAlone && server.descriptorCount < before + 10;
    });
  });

  it('stops reading a client that never reads, and stops cleanly meanwhile', async () => {
    const socket = openRaw().pause();
    const echoes = Buffer.from(`ECHO ${'x'.repeat(16_000)}\r\n`.repeat(64));
    let sentBytes = 0;
    const flood = (error?: Error | null): void => {
      sentBytes += echoes.length;
      if (!error && sentBytes < 500 * MiB) socket.write(echoes, flood);
    };
    flood();
    await eventually('its output waits', async () =>
      /omem=\d{7}/.test(String(await base.call('CLIENT', 'LIST'))),
    );
    for (let count = 1; count <= 100; count++)
      assert.equal(await base.call('INCR', 'served'), count);
    assert(sentBytes < 100 * MiB, `${sentBytes} bytes were taken`);
    assert.equal(await server.stop(), 0);
  });

  it('applies no command twice over restarts with other numbers of threads [slow]', async () => {
    const acknowledged: string[] = [];
    let next = 0;
    const push = async (tag: string): Promise<void> => {
      for (const client = await open(); !client.isClosed;) {
        const id = `${next++}`;
        const reply = await client.call('RPUSH', `${tag}ids`, id).catch(() => undefined);
        if (typeof reply === 'number') acknowledged.push(id);
      }
    };
    for (const threads of [1, 2, 4]) {
      const wanted = acknowledged.length + 200;
      const pushing = [...tags, ...tags, ...tags].map(push);
      await eventually('writes', () => acknowledged.length > wanted);
      await server.kill9();
      await Promise.all(pushing);
      await start(threads);
    }
    const lists = await (await open()).pipeline(tags.map((tag) => ['LRANGE', `${tag}ids`, 0, -1]));
    const stored = new Set(lists.flat());
    assert.equal(stored.size, lists.flat().length);
    assert.deepEqual(
      acknowledged.filter((id) => !stored.has(id)),
      [],
    );
  });

  it('sends a redirected invalidation while the thread of another group hangs', async () => {
    const listener = await open();
    const id = Number(await listener.call('CLIENT', 'ID'));
    const key = `${tags[1]}tracked`;
    await listener.call('SUBSCRIBE', '__redis__:invalidate');
    assert.equal(await base.call('CLIENT', 'TRACKING', 'ON', 'REDIRECT', id), 'OK');
    await base.call('GET', key);
    await hang();
    try {
      assert.equal(await base.call('INCR', key), 1);
      assert.equal(String(await listener.next()), `message,__redis__:invalidate,${key}`);
    } finally {
      fs.rmSync(faultPath());
    }
  });

  it('stops cleanly with a full ring, and keeps the writes that it acknowledges [slow]', async () => {
    const count = 64;
    const value = 'v'.repeat(64 * 1024);
    const key = `${tags[0]}queued`;
    assert(count * value.length > 2 * channelMemory().rings[0].byteLength);
    await server.stop();
    // A stop waits this long for replies.
    await start(4, '--election-hold-ms', '10000');
    base = await open();
    assert.equal(await base.call('DEL', key), 0);
    const writers = await Promise.all(Array.from({ length: count }, () => open()));
    await hang();
    const replies = writers.map((writer) => writer.call('RPUSH', key, value).catch(() => {}));
    await eventually('all writes are dispatched', async () => {
      return String(await base.call('CLIENT', 'LIST')).match(/cmd=rpush/g)?.length === count;
    });
    const path = faultPath();
    const logged = server.log.length;
    const stopped = server.stop();
    await eventually('the server is stopping', () => /stopping/.test(server.log.slice(logged)));
    fs.rmSync(path);
    assert.equal(await stopped, 0);
    const lengths = (await Promise.all(replies)).filter((reply) => typeof reply === 'number');
    await start();
    assert.deepEqual([lengths.length, await (await open()).call('LLEN', key)], [count, count]);
  });

  it('serves the other group while a thread hangs, says so, and still exits [slow]', async () => {
    await hang();
    assert.equal(await base.call('SET', tags[1], 'served'), 'OK');
    assert.equal(await second.call('GET', tags[1]), 'served');
    assert.equal(await statusOf('/metrics'), 200);
    await within(60_000, '/livez fails', async () => (await statusOf('/livez')) === 503);
    assert.equal(await statusOf('/readyz'), 503);
    server.expectFatal();
    assert.equal(await server.stop(), 1);
    assert.deepEqual(server.fatalLines, ['exiting: a thread hangs']);
  });

  for (const [fault, reason] of [
    ['throws', /a deliberate fault/],
    ['runs out of heap', /memory limit/],
  ] as const) {
    it(`exits when a thread ${fault}`, async () => {
      server.expectFatal();
      fs.writeFileSync(faultPath(), fault);
      assert.equal(await server.exited(), 1);
      assert.equal(server.fatalLines.at(-1), 'exiting: thread 1 failed');
      assert.match(server.log, reason);
    });
  }
});
