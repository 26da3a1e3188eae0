import assert from 'node:assert/strict';
import { DocumentSource } from '../../../../sqlite-sm/search/documents/document-source.js';
import { Indexer } from '../../../../sqlite-sm/search/indexing/indexer.js';
import type { EngineHarness } from '../engine-fixture.js';
import { fill, totalOf, turnUntil, useEngines } from '../requests.js';

const changed = /^-TRYAGAIN Too many documents have changed/;
const keysUpTo = (count: number) => Array.from({ length: count }, (_, at) => `doc:${at}`);

/** How often `work` calls a method. */
function countCalls<Owner extends object>(
  owner: Owner,
  name: keyof Owner,
  work: () => void,
): number {
  const method = owner[name] as (...args: unknown[]) => unknown;
  let count = 0;
  Reflect.set(owner, name, function (this: Owner, ...args: unknown[]) {
    count++;
    return method.apply(this, args);
  });
  try {
    work();
  } finally {
    Reflect.set(owner, name, method);
  }
  return count;
}

describe('What an entry does for searches', () => {
  const open = useEngines();
  const countReads = (work: () => void) => countCalls(DocumentSource.prototype, 'read', work);
  const path = '$.items[?(@.price==7)].sku';
  const items = Array.from({ length: 500 }, (_, at) => ({ price: at, sku: `sku${at}` }));

  function writeDocuments(harness: EngineHarness, count: number): void {
    const text = JSON.stringify({ items });
    harness.runBatch(keysUpTo(count).map((key) => ['JSON.SET', key, '$', text]));
  }

  function begin(harness: EngineHarness, ...lines: string[]) {
    const asked = lines.map((line) => harness.ask(line.split(' ')));
    turnUntil(harness, () => harness.engine.statistics.runningCount === lines.length);
    return asked;
  }

  function withDocuments(): EngineHarness {
    const harness = open({ yieldsMax: 1 });
    harness.create('index', 'ON JSON PREFIX 1 doc: SCHEMA $.n AS n NUMERIC');
    writeDocuments(harness, 100);
    harness.settle();
    return harness;
  }

  const aggregate = `FT.AGGREGATE index * LOAD 3 ${path} AS s GROUPBY 1 @s REDUCE COUNT 0 AS c`;

  it('is bounded for all queries together, which then fail', () => {
    const harness = withDocuments();
    const asked = begin(harness, ...new Array<string>(16).fill(aggregate));
    assert(countReads(() => harness.run('DEL', ...keysUpTo(100))) < 70);
    harness.settle();
    for (const { reply } of asked) assert.match(String(reply), changed);
  });

  it('also counts the time of reads that take longer than their price', () => {
    let [nowMs, tickMs] = [0, 0];
    const harness = open({ yieldsMax: 1, monotonicMs: () => (nowMs += tickMs) });
    harness.create('index', 'SCHEMA n NUMERIC');
    fill(harness, 10);
    harness.settle();
    begin(harness, 'FT.SEARCH index *');
    tickMs = 20;
    assert.equal(
      countReads(() => harness.run('DEL', ...keysUpTo(10))),
      2,
    );
  });

  it('keeps whole documents for one query, but not for each of many', () => {
    const harness = open({ yieldsMax: 1 });
    harness.create('index', 'ON JSON PREFIX 1 doc: SCHEMA $.n AS n NUMERIC');
    const keys = keysUpTo(60).sort();
    harness.run('JSON.SET', 'source', '$', JSON.stringify(new Array(1000).fill('x'.repeat(1000))));
    const deleteDuring = (queryCount: number) => {
      for (const key of keys) harness.run('COPY', 'source', key);
      harness.settle();
      const search = 'FT.SEARCH index * RETURN 1 $..n LIMIT 59 1';
      const asked = begin(harness, ...new Array<string>(queryCount).fill(search));
      const readCount = countReads(() => harness.run('DEL', ...keys));
      harness.settle();
      return { readCount, reply: String(asked[0]!.reply) };
    };
    assert.match(deleteDuring(1).reply, /^60,doc:/);
    const { readCount, reply } = deleteDuring(4);
    assert(readCount <= 80, `${readCount} reads`);
    assert.match(reply, changed);
  });

  it('decodes the name of a key once for all queries of an index', () => {
    const countNames = (queryCount: number): number => {
      const harness = open({ yieldsMax: 1 });
      harness.create('index', 'SCHEMA n NUMERIC');
      fill(harness, 100);
      harness.settle();
      begin(harness, ...new Array<string>(queryCount).fill('FT.AGGREGATE index * LOAD 1 n'));
      return countCalls(DocumentSource.prototype, 'keyOf', () => harness.run('DEL', 'doc:99'));
    };
    assert.equal(countNames(4), countNames(1));
  });

  it('has a new budget in each entry', () => {
    const harness = withDocuments();
    const [asked] = begin(harness, aggregate);
    for (const key of keysUpTo(100)) harness.run('DEL', key);
    harness.settle();
    assert.deepEqual(asked!.reply, [1, ['s', 'sku7', 'c', '100']]);
  });

  it('fails only the queries that need a document which was not copied', () => {
    const harness = open({ yieldsMax: 1 });
    harness.create('index', 'PREFIX 1 doc: SCHEMA n NUMERIC');
    fill(harness, 101);
    harness.settle();
    const fields = `RETURN 301 n ${keysUpTo(300).join(' ')}`;
    const searches = [0, 99, 100].map((n) => `FT.SEARCH index * FILTER n ${n} ${n} ${fields}`);
    const [copied, missed, unchanged] = begin(harness, ...searches);
    fill(harness, 100, () => ['n', '-1']);
    // The value in between must not be taken for that of the moment.
    harness.run('HSET', 'doc:99', 'n', '-2');
    harness.settle();
    assert.deepEqual(copied!.reply, [1, 'doc:0', ['n', '0']]);
    assert.match(String(missed!.reply), changed);
    assert.deepEqual(unchanged!.reply, [1, 'doc:100', ['n', '100']]);
  });

  it('is bounded for the keys that a query waits for, and leaves none out of the index', () => {
    const harness = open({ yieldsMax: 1 });
    harness.create('index', `ON JSON PREFIX 1 doc: SCHEMA ${path} AS s TAG`);
    harness.settle();
    writeDocuments(harness, 100);
    const [asked] = begin(harness, 'FT.SEARCH index * NOCONTENT');
    assert(
      countReads(() => harness.runBatch(keysUpTo(100).map((key) => ['EXPIRE', key, '99']))) < 70,
    );
    harness.settle();
    harness.advance(100);
    harness.settle();
    assert.equal(asked!.reply, '-TRYAGAIN The search was interrupted');
    assert.equal(totalOf(harness, '@s:{sku7}'), 100);
  });

  it('is bounded for many indexes on the same keys', () => {
    const harness = open();
    for (let at = 0; at < 200; at++) harness.create(`index${at || ''}`, 'SCHEMA n NUMERIC');
    harness.settle();
    assert(countCalls(Indexer.prototype, 'note', () => fill(harness, 2000)) < 110_000);
    for (let at = 2; at < 200; at++) {
      harness.change({ kind: 'drop', id: `index${at}`, deletesDocuments: false });
    }
    assert.equal(totalOf(harness), 2000);
  });
});
