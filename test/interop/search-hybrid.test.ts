// FT.HYBRID on a server with three groups.

import assert from 'node:assert/strict';
import { createClient } from 'redis';
import { lines } from './moving/fixture.js';
import { ask, fill, Searching } from './search-fixture.js';

describe('FT.HYBRID in a cluster', () => {
  const searching = new Searching({ serverCount: 1, groupCount: 3 });
  // The vectors have one byte, so that of "a" is 97.
  const line = 'FT.HYBRID index SEARCH red VSIM @v a KNN 2 K 2 LOAD 1 @n';

  beforeEach(async () => {
    const { holt } = searching;
    const field = 'v VECTOR HNSW 6 TYPE INT8 DIM 1 DISTANCE_METRIC L2';
    assert.equal(await ask(holt, `FT.ALTER index SCHEMA ADD ${field}`), 'OK');
    await fill(holt, 8, (at) => ['n', at, 'v', 'abcdefgh'[at]!, 't', at % 6 === 1 ? 'red' : 'sky']);
  });

  for (const RESP of [2, 3] as const) {
    it(`works with node-redis in RESP${RESP}`, async () => {
      const url = `redis://127.0.0.1:${searching.port}`;
      const client = await createClient({ url, RESP }).connect();
      searching.atEnd(() => client.destroy());
      const { executionTime, ...reply } = await client.ft.hybrid('index', {
        SEARCH: { query: 'red', SCORER: 'TFIDF', YIELD_SCORE_AS: 'text' },
        VSIM: {
          field: '@v',
          vector: '$vector',
          method: { type: 'KNN', K: 2, EF_RUNTIME: 20 },
          FILTER: '@n:[1 +inf]',
          YIELD_SCORE_AS: 'near',
        },
        COMBINE: { method: { type: 'LINEAR', ALPHA: 0.5, BETA: 2 }, YIELD_SCORE_AS: 'fused' },
        LOAD: ['@__key', '@n'],
        APPLY: { expression: '@n * 2', AS: 'twice' },
        PARAMS: { vector: 'a' },
        TIMEOUT: 10_000,
      });
      assert(executionTime > 0);
      // Two of eight documents have the word, so its IDF is log2(5).
      const text = '2.32192809489';
      assert.deepEqual(reply, {
        totalResults: 3,
        warnings: [],
        results: [
          { __key: 'doc:1', n: '1', twice: '2', text, near: '0.5', fused: '2.16096404744' },
          { __key: 'doc:7', n: '7', twice: '14', text, fused: '1.16096404744' },
          { __key: 'doc:2', n: '2', twice: '4', near: '0.2', fused: '0.4' },
        ],
      });
    });
  }

  it('runs in a transaction that only reads, and not in a script', async () => {
    const { holt } = searching;
    const replies = await holt.pipeline(lines('MULTI', line, 'HGET doc:1 n', 'EXEC'));
    assert.match(String(replies.at(-1)), /^total_results,3,results,n,1,n,0,n,7,warnings,,.*,1$/);
    const written = await holt.pipeline(lines('MULTI', line, 'DEL doc:1', 'EXEC'));
    assert.match(String(written.at(-1)), /^-/);
    const script = 'return redis.call(unpack(ARGV))';
    assert.match(String(await holt.call('EVAL', script, 0, ...line.split(' '))), /^-.*script/);
  });

  it('needs permission for the keys of the index', async () => {
    searching.atEnd(() => ask(searching.holt, 'ACL DELUSER ann'));
    const client = await searching.open();
    for (const [rules, expected] of [
      ['+@search ~doc:1*', /^-NOPERM/],
      ['+ft.search ~*', /^-NOPERM/],
      ['+ft.hybrid %R~doc:*', /^total_results,3/],
    ] as const) {
      assert.equal(await ask(searching.holt, `ACL SETUSER ann reset on nopass ${rules}`), 'OK');
      assert.match(String((await client.pipeline(lines('AUTH ann x', line)))[1]), expected, rules);
    }
  });
});
