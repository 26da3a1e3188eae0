// Search indexes for an operator: in metrics, for limited users, and through backups.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join } from 'node:path';
import { ClusterUnderTest, runHolt } from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { freeBasePorts } from './free-ports.js';
import { httpGet, scrape } from './http-client.js';
import { lines } from './moving/fixture.js';
import { RespConnection } from './resp-connection.js';

const shape = { serverCount: 1, groupCount: 3 };
const count = 'FT.SEARCH books @genre:{novel} LIMIT 0 0';

async function holt(...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await runHolt(args);
  assert.equal(code, 0, stdout + stderr);
  return stderr;
}

async function ask(port: number, ...commands: string[]): Promise<unknown[]> {
  const client = await RespConnection.open(port);
  return client.pipeline(lines(...commands)).finally(() => client.close());
}

describe('Search indexes of a cluster', () => {
  let cluster: ClusterUnderTest;
  let port: number;
  let httpPort: number;
  const others: ClusterUnderTest[] = [];

  before(async () => {
    [httpPort] = (await freeBasePorts(1)) as [number];
    const serverArguments = ['--http-port', `${httpPort}`];
    const environment = { HOLT_THREADS: '2' };
    cluster = await ClusterUnderTest.start({ ...shape, serverArguments, environment });
    port = cluster.server(1).basePort;
    const replies = await ask(
      port,
      'FT.CREATE books PREFIX 1 book: SCHEMA genre TAG year NUMERIC',
      'FT.ALIASADD shelf books',
      // These keys belong to three groups.
      ...['a', 'b', 'c'].map((tag) => `HSET book:{${tag}} genre novel year 1900`),
      'HSET book:broken genre novel year unknown',
      ...[16, 17].flatMap((db) => [`SELECT ${db}`, 'FT.CREATE own SCHEMA t TAG', 'HSET k t x']),
    );
    assert.doesNotMatch(replies.join(), /-/);
  });
  after(() => {
    for (const each of [cluster, ...others]) each.dispose();
  });

  it('are counted once in INFO, in the metrics and on the dashboard', async () => {
    await ask(port, count, 'FT.AGGREGATE books *', 'FT.SEARCH missing *');
    await eventually('INFO has all documents', async () => {
      const info = String(await ask(port, 'INFO search'));
      assert.match(info, /indexes:3\r\n.*_indexing:0\r\n.*_in_indexes:5\r\n.*_failures:1\r\n/);
      assert.match(info, /memory_indexes:[1-9].*query_commands:3\r\n.*query_commands:1\r\n/s);
      return true;
    });
    const { values } = await scrape(httpPort);
    const names = ['documents', 'failed_documents', 'backlog_keys', 'queries_total'];
    assert.deepEqual(
      names.map((name) => values.get(`holt_search_${name}`)),
      [5, 1, 0, 3],
    );
    const { search } = JSON.parse((await httpGet(httpPort, '/page/overview.json')).body);
    assert.deepEqual([search.indexes, search.documents, search.failures], ['3', '5', '1']);
  });

  it('are open to users by category, prefix and database', async () => {
    const commands = [count, 'FT.ALIASUPDATE shelf books', 'FT.DROPINDEX no', 'FT.CONFIG GET x'];
    for (const [rules, expected] of [
      ['~* +@search', 'yes yes yes yes'],
      ['~* +ft.search', 'yes no no no'],
      ['%R~book:* +@read', 'yes no no no'],
      ['~book:* +@all -@dangerous', 'yes yes no no'],
      ['~book:1* +@all -@dangerous', 'no no no no'],
      ['~* +@all -@search', 'no no no no'],
      ['~* +@all db=1', 'no no no yes'],
    ]) {
      const login = [`ACL SETUSER u reset on >p ${rules}`, 'AUTH u p'];
      const [set, auth, ...replies] = await ask(port, ...login, ...commands);
      assert.deepEqual([set, auth], ['OK', 'OK']);
      const found = replies.map((reply) => (/^-NOPERM/.test(String(reply)) ? 'no' : 'yes'));
      assert.equal(found.join(' '), expected, rules);
    }
  });

  it('check the permissions for each page of a cursor', async () => {
    const as = async (rules: string, ...commands: string[]) =>
      (await ask(port, `ACL SETUSER u reset on >p +@all ${rules}`, 'AUTH u p', ...commands)).at(-1);
    const opened = await as('~*', 'FT.AGGREGATE books * LOAD 1 @__key WITHCURSOR COUNT 1');
    const read = `FT.CURSOR READ books ${(opened as unknown[])[1]} COUNT 5`;
    assert.match(String(await as('~other:*', read)), /^-NOPERM/);
    assert.match(String(await as('~* db=1', 'SELECT 1', read)), /^-NOPERM/);
    assert.equal(String(await as('~book:*', read)).match(/book:/g)?.length, 2);
  });

  it('have one code for their errors, and count in the times of requests', async () => {
    const timed = async () =>
      (await scrape(httpPort)).values.get('holt_request_duration_seconds_count')!;
    const missing = ['FT.SEARCH a *', 'FT.INFO b', 'MULTI', 'FT.AGGREGATE c *', 'EXEC'];
    const replies = await ask(port, 'CONFIG RESETSTAT', ...missing, 'INFO errorstats');
    assert.deepEqual(String(replies.at(-1)).match(/errorstat_\S+/g), ['errorstat_ERR:count=3']);
    const before = await timed();
    await ask(port, ...new Array<string>(100).fill(count));
    await eventually('the searches are counted', async () => (await timed()) >= before + 50);
  });

  it('survive a backup, a restore to a point in time and a recovery', async () => {
    const server = cluster.server(1);
    const backup = join(cluster.directory, 'backup');
    const restore = async (name: string, ...args: string[]) => {
      const [basePort] = (await freeBasePorts(1)) as [number];
      const dir = join(cluster.directory, name);
      const stderr = await holt('restore', '--dir', dir, `--server=127.0.0.1:${basePort}`, ...args);
      const restored = ClusterUnderTest.existing(dir, [basePort], shape);
      others.push(restored);
      await restored.server(1).start();
      return { basePort, stderr };
    };
    const assertSearches = async (basePort: number, names: string[]) => {
      const commands = ['FT._LIST', 'FT.SEARCH shelf * LIMIT 0 0', 'SELECT 17'];
      const replies = await ask(basePort, ...commands, 'FT.SEARCH own @t:{x} NOCONTENT');
      assert.deepEqual(replies, [names, [3], 'OK', [1, 'k']]);
    };
    await holt('backup', '--connect', server.address, '--to', backup);
    await holt('verify', backup);
    await ask(port, 'FT.CREATE later PREFIX 1 book: SCHEMA genre TAG');
    const moment = await cluster.moment();
    assert.deepEqual(await ask(port, 'FT.DROPINDEX later'), ['OK']);
    await ask(port, 'FT.CREATE last PREFIX 1 book: SCHEMA genre TAG', 'FT.INFO last');
    await server.stop();
    // Saved segments are a cache, whatever they contain.
    fs.mkdirSync(join(server.groupDirectory, 'search'), { recursive: true });
    fs.writeFileSync(join(server.groupDirectory, 'search', 'gone-1'), 'damaged');
    await holt('verify', server.directory);

    await assertSearches((await restore('whole', '--from', backup)).basePort, ['books']);
    const past = await restore('past', '--from', server.directory, '--until', moment);
    await assertSearches(past.basePort, ['books', 'later']);
    assert.doesNotMatch(past.stderr, /search indexes/);
    await holt('recover', '--dir', server.directory, '--yes');
    await server.start();
    await assertSearches(port, ['books', 'last']);
  });
});
