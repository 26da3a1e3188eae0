// Change feeds together with what operators do, and examples/mirror.ts. One server has two groups:
// {b} is in the first and {a} in the second.

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Sqlite } from '../../sqlite-sm/storage/driver.js';
import { eventsOf, objectOf } from '../sqlite-sm/feeds/feed-group.js';
import { ClusterUnderTest, mainPath, runHolt } from './cluster-under-test.js';
import { eventually, pause } from './eventually.js';
import { freeBasePorts } from './free-ports.js';
import { httpGet } from './http-client.js';
import { during, lines, Moving } from './moving/fixture.js';
import { RespConnection } from './resp-connection.js';
import { StartedProgram } from './started-program.js';

const examplePath = fileURLToPath(new URL('../../examples/mirror.js', import.meta.url));
const stream = '{b}feed';

describe('A change feed', () => {
  const environment: NodeJS.ProcessEnv = {};
  const fixture = new Moving({
    serverCount: 1,
    groupCount: 2,
    environment,
    async prepare([server]) {
      environment.HOLT_HTTP_PORT = `${await freeBasePorts(1, 0, [server!.basePort])}`;
    },
  });

  /** Returns the last reply. */
  async function call(...commands: string[]): Promise<unknown> {
    const replies = await fixture.holt.pipeline(lines(...commands));
    assert.ifError(replies.find((reply) => reply instanceof Error));
    return replies.at(-1);
  }

  async function holt(...args: string[]): Promise<string> {
    const { code, stdout, stderr } = await runHolt(args);
    assert.equal(code, 0, stdout + stderr);
    return stdout;
  }

  const connect = () => ['--connect', fixture.cluster.server(1).baseAddress];

  async function create(options = ''): Promise<void> {
    await call(`HOLT FEED CREATE ${stream} PREFIX k: VALUES BOTH ${options}`.trim());
    fixture.atEnd(() => call(`HOLT FEED DROP ${stream}`));
  }

  /** The stream, once it has all events. */
  async function delivered(client = fixture.holt) {
    await eventually('there is no backlog', async () => {
      const info = objectOf((await client.call('HOLT', 'FEED', 'INFO', stream)) as string[]);
      return Number(info.backlog) === 0 && info.problems!.length === 0;
    });
    return eventsOf(await client.call('XRANGE', stream, '-', '+'));
  }

  /** The changes of a key, as `old>new`. */
  async function changesOf(key: string, client = fixture.holt): Promise<string> {
    const events = (await delivered(client)).filter((event) => event.key === key);
    return events.map((event) => `${event.old ?? ''}>${event.new ?? ''}`).join(' ');
  }

  function shows(read: () => unknown, pattern: RegExp): Promise<unknown> {
    return eventually(`${pattern} is shown`, async () => {
      assert.match(String(await read()), pattern);
      return true;
    });
  }

  it('is reported when it is stuck, has recovered, and has a gap', async () => {
    const server = fixture.cluster.server(1);
    const metrics = async () =>
      (await httpGet(Number(environment.HOLT_HTTP_PORT), '/metrics')).body;
    await create();
    await call('SET k:{a} 1');
    await delivered();
    await call(`SET ${stream} text`, 'INCR k:{a}', 'INCR k:{a}', 'INCR k:{b}');
    await shows(() => call('INFO feeds'), /feeds:1\r.*backlog_events:3\r.*lag_ms:\d{4}.*stuck:1/s);
    assert.equal((await server.replica(2).info('feeds')).get('feed_backlog_events'), '2');
    await shows(
      metrics,
      /^holt_feed_backlog_events 3$.*^holt_feed_lag_seconds [1-9].*^holt_feeds_stuck 1$/ms,
    );
    await shows(() => server.log, /"feed":"\{b\}feed".*WRONGTYPE.*a change feed is stuck/);
    const { stdout } = await runHolt(['cluster', 'status', ...connect()]);
    assert.match(stdout, /A change feed is stuck.*\{b\}feed.*3 events.*WRONGTYPE/s);
    await call(`DEL ${stream}`);
    await shows(() => call('INFO feeds'), /events:5\r\nfeed_gaps:1\r.*lag_ms:0\r\nfeeds_stuck:0/s);
    await shows(metrics, /^holt_feed_gaps\{group="1"\} 1$/m);
    await shows(() => server.log, /a change feed has recovered/);
  });

  it('has each evicted key, and a gap if its stream is evicted', async () => {
    await create('EVENTS evicted,del');
    const keys = Array.from({ length: 100 }, (_, at) => `k:{a}${at}`);
    await call(...keys.map((key) => `SET ${key} ${'v'.repeat(70_000)} EX 100000`));
    fixture.atEnd(() => call('CONFIG SET maxmemory 0 maxmemory-policy noeviction'));
    await call('CONFIG SET maxmemory-policy volatile-lru maxmemory 4mb');
    await eventually('the evicted keys are reported', async () => {
      const left = (await call('KEYS k:*')) as string[];
      const events = await delivered();
      assert.deepEqual([...left, ...events.map(({ key }) => key)].sort(), keys.toSorted());
      return events.length > 0 && events.every(({ event }) => event === 'evicted');
    });
    await call('CONFIG SET maxmemory-policy allkeys-lru maxmemory 1');
    await fixture.replies('DBSIZE', 0);
    await call('CONFIG SET maxmemory 0');
    await fixture.replies('SET k:last 1', 'OK');
    await call('DEL k:last');
    assert.equal((await delivered())[0]!.reason, 'stream-deleted');
    assert.equal(await changesOf('k:last'), '1>');
  });

  it('reports an undo, which neither reverts nor deletes its stream', async () => {
    await create();
    const undo = (until: string) =>
      holt('undo', '--until', until, '--replace', '--delete', '--yes', ...connect());
    const withoutStream = await fixture.cluster.moment();
    await call('MSET k:{a} 1 k:{b} 1');
    await delivered();
    const withStream = await fixture.cluster.moment();
    await call('DEL k:{a}', 'SET k:{b} 2', 'SET k:new 3');
    await delivered();
    await undo(withStream);
    await undo(withoutStream);
    assert.equal(await changesOf('k:{a}'), '>1 1> >1 1>');
    assert.equal(await changesOf('k:{b}'), '>1 1>2 2>1 1>');
    assert.equal(await changesOf('k:new'), '>3 3>');
    assert.equal((await delivered()).length, 10);
  });

  it('reports an import, and disturbs neither the comparison nor the cut-over', async () => {
    await create();
    const { redis, url } = await fixture.redis();
    await redis.call('MSET', 'k:{a}', 1, 'k:{b}', 1);
    await fixture.importer(url).prints(/^following/m);
    await redis.pipeline(lines('INCR k:{a}', 'RENAME k:{b} k:{a}2'));
    await fixture.replies('GET k:{a}2', '1');
    assert.equal(await changesOf('k:{b}'), '>1 1>');
    await fixture.run(`compare ${url}`, 0, /no differences/);
    await fixture.run(`cutover ${url}`, 0, /Holt has all 2 keys/);
    await call('INCR k:{a}');
    await fixture.run(`compare ${url} --repair`, 0, /keys: 1 different value\n/);
    assert.equal(await changesOf('k:{a}'), '>1 1>2 2>3 3>2');
  });

  it('has the same stream in a Redis replica', async () => {
    await create('MAXLEN 5');
    await call('MSET k:{a} 1 k:{b} 1');
    await delivered();
    const { redis } = await fixture.redis('Redis 7', `--replicaof 127.0.0.1 ${fixture.port}`);
    await fixture.followersAreCurrent();
    for (const count of [1, 3, 20]) {
      await call(...new Array<string>(count).fill('INCR k:{a}'));
      await delivered();
      await fixture.replies(`XRANGE ${stream} - +`, await call(`XRANGE ${stream} - +`), redis);
    }
    assert.equal(await redis.call('XLEN', stream), 5);
  });

  it('continues after a gap in a restored cluster', async () => {
    await create();
    await call('MSET k:{a} 1 k:{b} 1');
    await delivered();
    const from = join(fixture.cluster.directory, 'backup');
    const dir = join(fixture.cluster.directory, 'restored');
    const [port] = await freeBasePorts(1, 2);
    await holt('backup', '--to', from, ...connect());
    await holt('restore', '--from', from, '--dir', dir, '--server', `127.0.0.1:${port}`);
    const restored = ClusterUnderTest.existing(dir, [port!], { groupCount: 2 });
    fixture.atEnd(() => restored.dispose());
    await restored.server(1).start();
    for (const group of restored.groups) await restored.leaderOf(group);
    const client = await RespConnection.open(port!);
    fixture.atEnd(() => client.close());
    assert.equal(await client.call('MSET', 'k:{a}', 2, 'k:{b}', 2), 'OK');
    assert.deepEqual(
      (await delivered(client)).map((event) => `${event.seq} ${event.reason ?? event.new}`),
      ['1 1', '2 1', '3 restored', '4 2', '5 2'],
    );
  });

  it('is mirrored exactly once by examples/mirror.ts, which is killed again and again', async () => {
    const file = join(fixture.cluster.directory, 'mirror.db');
    const start = () => {
      const url = `redis://127.0.0.1:${fixture.port}`;
      const program = new StartedProgram([process.execPath, examplePath, file, url], {});
      fixture.atEnd(() => program.stop());
      return program.prints(/mirroring/);
    };
    await call('JSON.SET doc:{a} $ 1', 'JSON.SET doc:{b} $ 1', 'SET doc:text 1');
    let mirror = await start();
    fixture.atEnd(() => call('HOLT FEED DROP mirror'));
    const db = new Sqlite(file);
    fixture.atEnd(() => db.close());
    const position = () => db.prepare('SELECT seq FROM position').pluck().get() as number;
    const has = (columns: string, ...rows: unknown[][]) =>
      eventually('the table is current', () => {
        assert.deepEqual(
          db.prepare(`SELECT ${columns} FROM documents ORDER BY key`).raw().all(),
          rows,
        );
        return true;
      });
    await has('key', ['doc:{a}'], ['doc:{b}']);

    // The mirror reads this document from Holt, so that kills also hit open transactions.
    const large = `"${'v'.repeat(70_000)}"`;
    let count = 1;
    const write = async () => {
      await call(`JSON.SET doc:{a} $ ${++count}`, `JSON.SET doc:{b} $ ${large}`);
      await pause(10);
    };
    await during(write, async () => {
      for (let kills = 0; kills < 4; kills++) {
        const before = position();
        await eventually('the mirror advances', () => position() > before);
        await mirror.stop();
        mirror = await start();
      }
    });
    await has('json, events', [`${count}`, count], [large, count]);
    await call('SET doc:{a} text', 'RENAME doc:{b} doc:1');
    await has('key, json', ['doc:1', large]);

    for (const [at, loss] of ['XTRIM mirror MAXLEN 0', 'DEL mirror'].entries()) {
      await mirror.stop();
      await call(`RENAME doc:${at + 1} doc:${at + 2}`);
      await shows(() => call('INFO feeds'), /backlog_events:0/);
      await call(loss, 'INCR doc:text');
      mirror = await start();
      await has('key', [`doc:${at + 2}`]);
    }
    await call('FLUSHALL', 'JSON.SET doc:new $ 7');
    await has('key, json', ['doc:new', '7']);
  });

  // Last, because it moves slots.
  it('covers a new group, which is removed only after it has delivered its events', async () => {
    await create();
    await call(`SET ${stream} text`);
    const keys = Array.from({ length: 30 }, (_, at) => `k:${at}`);
    const incrementAll = () => call(...keys.map((key) => `INCR ${key}`));
    await incrementAll();
    await holt('cluster', 'add-group', ...connect());
    await incrementAll();
    const removal = new StartedProgram(
      [process.execPath, mainPath, 'cluster', 'remove-group', '3', ...connect()],
      {},
    );
    fixture.atEnd(() => removal.stop());
    await removal.prints(/Group 3 is removed once its change feeds have delivered/);
    await shows(() => call('HOLT CLUSTER DIAGNOSE'), /Group 3 cannot be removed yet/);
    await incrementAll();
    await call(`DEL ${stream}`);
    assert.equal(await removal.exited, 0, removal.output);
    for (const key of keys) assert.equal(await changesOf(key), '>1 1>2 2>3');
    assert.equal((await delivered()).length, 90);
  });
});
