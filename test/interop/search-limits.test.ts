// Bad input for search: each case gets a whole answer or a clear error, and the server serves on.

import assert from 'node:assert/strict';
import net from 'node:net';
import { text } from 'node:stream/consumers';
import { ClusterUnderTest } from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { lines } from './moving/fixture.js';
import { ask, fill, Searching, totalOf } from './search-fixture.js';

describe('The limits of search', () => {
  const searching = new Searching({ serverCount: 1, groupCount: 3 });
  const mebibyte = 2 ** 20;

  async function assertRefused(args: readonly (string | number | Buffer)[], reason: RegExp) {
    const reply = String(await searching.holt.call(...args));
    assert.match(reply, /^-/);
    assert.match(reply, reason);
  }

  afterEach(async () => {
    const other = await searching.open();
    const replies = await other.pipeline([
      ['HSET', 'doc:last', 'n', -1],
      ['FT.SEARCH', 'index', '@n:[-1 -1]'],
    ]);
    other.close();
    assert.deepEqual(replies, [1, [1, 'doc:last', ['n', '-1']]]);
  });

  it('refuse a query of a megabyte, or with 10,000 parentheses', async () => {
    await assertRefused(['FT.SEARCH', 'index', 'a '.repeat(mebibyte / 2)], /256 KiB|262144/);
    await assertRefused(['FT.SEARCH', 'index', 'a'.repeat(5 * mebibyte)], /4 MiB/);
    const nested = `${'('.repeat(10_000)}red${')'.repeat(10_000)}`;
    for (const name of ['FT.SEARCH', 'FT.AGGREGATE', 'FT.EXPLAIN']) {
      await assertRefused([name, 'index', nested], /128/);
    }
  });

  it('let a prefix match every word', async () => {
    const words = (at: number) => Array.from({ length: 50 }, (_, each) => `ab${at}x${each}`);
    await fill(searching.holt, 400, (at) => ['t', words(at).join(' ')]);
    assert.equal(await totalOf(searching.holt, 'ab*'), 400);
    assert.match(String(await ask(searching.holt, 'FT.SEARCH index ab* NOCONTENT')), /^400,doc:/);
  });

  it('stop a long query whose client has closed its side of the socket', async () => {
    const { holt } = searching;
    await fill(holt, 20_000, () => ['other', 'x']);
    // Over 80 million calls.
    const steps = ` APPLY ${'upper(lower('.repeat(24)}@other${'))'.repeat(24)} AS other`.repeat(90);
    const socket = net.connect(searching.port, '127.0.0.1');
    socket.end(`FT.AGGREGATE index * LOAD 1 @other${steps} GROUPBY 1 @other TIMEOUT 0\r\n`);
    assert.equal(await text(socket), '-ERR The client has left\r\n');
    await eventually('the groups have stopped', async () =>
      String(await ask(holt, 'INFO search')).includes('search_total_active_queries:0'),
    );
  });

  it('refuse LIMIT 0 1000000000', async () => {
    await assertRefused('FT.SEARCH index * LIMIT 0 1000000000'.split(' '), /maximum of 1000000$/);
  });

  it('refuse 10,000 fields, and more indexes than a database may have', async () => {
    const fields = Array.from({ length: 10_000 }, (_, at) => [`f${at}`, 'TAG']).flat();
    await assertRefused(['FT.CREATE', 'wide', 'SCHEMA', ...fields], /at most 16384 arguments/);
    await assertRefused(['FT.CREATE', 'wide', 'SCHEMA', ...fields.slice(0, 4000)], /1024 fields/);
    const creations = Array.from({ length: 101 }, (_, at) => `FT.CREATE i${at} SCHEMA n NUMERIC`);
    const replies = await searching.holt.pipeline(lines('SELECT 16', ...creations));
    assert.match(String(replies.slice(-2)), /^OK,-There can be at most 100 indexes/);
  });

  it('refuse a vector of the wrong length or with NaN, and leave out such documents', async () => {
    const { holt } = searching;
    const schema = 'SCHEMA v VECTOR FLAT 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC COSINE';
    await ask(holt, `FT.CREATE vectors PREFIX 1 v: ${schema}`);
    const [good, ...bad] = [[1, 2], [1], [1, Number.NaN]].map((elements) =>
      Buffer.from(Float32Array.from(elements).buffer),
    );
    const nearest = (vector: Buffer) => [
      ...['FT.SEARCH', 'vectors', '*=>[KNN 5 @v $q]', 'NOCONTENT'],
      ...['PARAMS', 2, 'q', vector, 'DIALECT', 2],
    ];
    for (const [at, vector] of [good!, ...bad].entries())
      await holt.call('HSET', `v:${at}`, 'v', vector);
    for (const vector of bad) await assertRefused(nearest(vector), /vector/i);
    assert.deepEqual(await holt.call(...nearest(good!)), [1, 'v:0']);
    assert.match(String(await ask(holt, 'FT.INFO vectors')), /,indexing failures,2,/);
  });

  it('refuse more than 1,024 open cursors', async () => {
    const { holt } = searching;
    await fill(holt, 2);
    const command = 'FT.AGGREGATE index * WITHCURSOR COUNT 1';
    const replies = await holt.pipeline(lines(...new Array(1025).fill(command)));
    const cursors = replies.flatMap((reply) => (Array.isArray(reply) ? reply[1] : []));
    assert.equal(cursors.length, 1024);
    await assertRefused(command.split(' '), /Too many cursors/);
    await holt.pipeline(cursors.map((cursor) => ['FT.CURSOR', 'DEL', 'index', cursor]));
    assert(Array.isArray(await ask(holt, command)));
  });

  it('end a cursor whose page is too large, so that no rows are skipped [slow]', async () => {
    const { holt } = searching;
    // Short values take more bytes in a reply than in a cursor.
    const short = Array.from({ length: 3000 }, (_, at) => [`f${at}`, '1']).flat();
    await fill(holt, 132, () => ['other', 'x'.repeat(470_000), ...short]);
    const command = 'FT.AGGREGATE index * LOAD * WITHCURSOR COUNT 1';
    const [, cursor] = (await ask(holt, command)) as [unknown, number];
    await assertRefused(
      ['FT.CURSOR', 'READ', 'index', cursor, 'COUNT', 131],
      /A reply may have at most/,
    );
    await assertRefused(['FT.CURSOR', 'READ', 'index', cursor], /Cursor not found/);
  });

  it('refuse large queries that need too much memory together, but not all [slow]', async () => {
    await fill(searching.holt, 1000);
    // Each group sends a few bytes, which the coordinator makes 30 MB of and sorts.
    const steps = `GROUPBY 1 @n APPLY upper("${'x'.repeat(30_000)}") AS s SORTBY 1 @n MAX 1000`;
    const command = `FT.AGGREGATE index * ${steps} GROUPBY 0 REDUCE COUNT 0 AS c TIMEOUT 0`;
    const replies = await searching.holt.pipeline(lines(...new Array(40).fill(command)));
    const kinds = new Set(replies.map((reply) => String(reply).slice(0, 29)));
    assert.deepEqual([...kinds].sort(), ['-TRYAGAIN The running queries', '1,c,1000']);
    const later = await searching.holt.pipeline(lines(command, command));
    assert.deepEqual(later.map(String), ['1,c,1000', '1,c,1000']);
  });

  it('leave out a document with a field of 64 MiB, and name it [slow]', async () => {
    const { holt } = searching;
    const value = Buffer.alloc(64 * mebibyte - 100, 'word ');
    assert.equal(await holt.call('HSET', 'doc:large', 't', value), 1);
    assert.equal(await totalOf(holt), 0);
    assert.match(
      String(await ask(holt, 'FT.INFO index')),
      /too much .*error key,doc:large,word_rules,/,
    );
  });

  it('refuse an aggregation with a million groups [slow]', async () => {
    const values = (at: number) => Array.from({ length: 1000 }, (_, each) => 1000 * at + each);
    await fill(searching.holt, 1000, (at) => ['other', values(at).join()], '{a}');
    const steps = 'LOAD 1 @other APPLY split(@other) AS each GROUPBY 1 @each';
    await assertRefused(`FT.AGGREGATE index * ${steps} TIMEOUT 0`.split(' '), /at most/);
  });
});

describe('Search with election-hold-ms 0', () => {
  it('waits until the links to the groups are open', async () => {
    const serverArguments = ['--election-hold-ms', '0'];
    const cluster = await ClusterUnderTest.start({ serverCount: 1, serverArguments });
    try {
      const leader = await cluster.leader();
      assert.equal(await leader.call('FT.CREATE', 'index', 'SCHEMA', 'n', 'NUMERIC'), 'OK');
    } finally {
      cluster.dispose();
    }
  });
});
