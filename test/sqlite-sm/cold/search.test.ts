import assert from 'node:assert/strict';
import {
  askAgain,
  keySlot,
  readQueryAnswer,
  type SearchEngineOptions,
} from '../../../sqlite-sm/index.js';
import {
  type Argument,
  encodeBatch,
  encodeTransactionRecord,
  type ShownReply,
  show,
  toBuffer,
} from '../machine-fixture.js';
import { EngineHarness } from '../search/engine-fixture.js';
import { fill, serve, totalOf, useEngines } from '../search/requests.js';
import { ColdMachine } from './fetch-fixture.js';

const ampleBytes = 2 ** 30;

/** Its turns deliver fetches once nothing else is left to do. */
class ColdEngine extends EngineHarness {
  readonly cold: ColdMachine;
  /** The number of values that were being fetched at each delivery. */
  readonly windows: number[] = [];

  constructor(options: Partial<SearchEngineOptions>, cold = new ColdMachine()) {
    super(options);
    this.cold = cold;
    this.cold.memory.limitBytes = ampleBytes;
    this.restart();
  }

  override reopen(): void {
    this.machine.close();
    this.machine = this.cold.machine;
  }

  override close(): void {
    this.engine.stop();
    this.cold.close();
  }

  override turn(): boolean {
    const { cold } = this;
    if (super.turn()) return true;
    const readCount = cold.memory.cold.reads;
    if (cold.steps.length > 0) this.windows.push(cold.steps.length);
    cold.step();
    cold.step();
    cold.stepped.deliverAll();
    return cold.memory.cold.reads > readCount;
  }

  untilFetch(): void {
    while (super.turn());
    assert(this.cold.steps.length > 0, 'Nothing is fetched');
  }

  evict(): void {
    this.cold.memory.limitBytes = 1;
    this.cold.evict();
    this.cold.memory.limitBytes = ampleBytes;
  }
}

const padding = 'p'.repeat(200);
const vectorOf = (at: number) =>
  Buffer.from(Float32Array.from({ length: 20 }, (_, axis) => Math.sin(at * (axis + 1))).buffer);
const fieldsOf = (at: number) => ['n', String(at), 't', `word${at % 7}`, 'pad', padding];
const schema = 'PREFIX 1 doc: SCHEMA n NUMERIC t TEXT';
const numbers = ['FT.SEARCH', 'index', '*', 'SORTBY', 'n', 'RETURN', '1', 'n'];
const hitsOf = (...all: number[]): ShownReply => [
  all.length,
  ...all.flatMap((n) => [`doc:${n}`, ['n', String(n)]]),
];
const sum = 'FT.AGGREGATE index * GROUPBY 0 REDUCE SUM 1 @n AS sum'.split(' ');

describe('Search over cold documents', () => {
  let harness: ColdEngine;
  afterEach(() => {
    const { cold, machine } = harness;
    harness.close();
    assert.equal(cold.blockingReads, 0);
    assert.equal(machine.cold.readAheadBytes, 0);
  });
  const openHot = useEngines();

  function indexed(count: number, options: Partial<SearchEngineOptions> = {}): void {
    harness = new ColdEngine(options);
    harness.create('index', schema);
    fill(harness, count, fieldsOf);
    harness.settle();
    harness.evict();
  }

  it('builds an index and answers as from memory, with many documents in each fetch [slow]', () => {
    harness = new ColdEngine({});
    const hot = openHot();
    for (const each of [hot, harness]) {
      fill(each, 1500, fieldsOf);
      each.runBatch(
        Array.from({ length: 1500 }, (_, at) => ['HSET', `doc:${at}`, 'v', vectorOf(at)]),
      );
      harness.evict();
      each.create('index', `${schema} v VECTOR HNSW 6 TYPE FLOAT32 DIM 20 DISTANCE_METRIC L2`);
      each.settle();
    }
    assert(harness.windows.length < 20, String(harness.windows));
    const params = ['PARAMS', '2', 'v', vectorOf(0.5)];
    const withVector = [...params, 'DIALECT', '2'];
    const queries: Argument[][] = [
      ['FT.SEARCH', 'index', 'word3', 'LIMIT', '5', '100'],
      ['FT.SEARCH', 'index', '*', 'SORTBY', 't', 'NOCONTENT'],
      sum,
      ['FT.SEARCH', 'index', '*=>[KNN 40 @v $v]', 'NOCONTENT', ...withVector],
      ['FT.AGGREGATE', 'index', 'word1=>[KNN 40 @v $v]', 'LOAD', '1', '@n', ...withVector],
      ['FT.SEARCH', 'index', '@v:[VECTOR_RANGE 15 $v]', 'NOCONTENT', ...withVector],
      ['FT.HYBRID', 'index', 'SEARCH', 'word2', 'VSIM', '@v', '$v', 'LOAD', '1', '@n', ...params],
    ];
    assert.match(
      String(hot.query('FT.EXPLAIN', 'index', '*=>[KNN 40 @v $v]', ...withVector)),
      /graph/,
    );
    for (const query of queries) {
      harness.evict();
      harness.windows.length = 0;
      assert.deepEqual(harness.query(...query), hot.query(...query));
      const { windows } = harness;
      assert(windows.length > 0 && windows.length < 12, `${query[2]}: ${windows}`);
    }
  });

  it('fetches large JSON documents within a bound, and keeps one that is deleted', () => {
    harness = new ColdEngine({});
    const text = Array.from({ length: 300 }, () => 'x'.repeat(1000));
    for (let n = 0; n < 10; n++)
      harness.run('JSON.SET', `doc:${n}`, '$', JSON.stringify({ text, n }));
    harness.evict();
    harness.create('index', 'ON JSON SCHEMA $.n AS n NUMERIC');
    harness.settle();
    harness.evict();
    const asked = harness.ask(sum);
    harness.untilFetch();
    harness.run('DEL', 'doc:9');
    harness.evict();
    harness.settle();
    assert.deepEqual(asked.reply, [1, ['sum', '45']]);
    assert(harness.windows.length >= 4 && Math.max(...harness.windows) <= 6, `${harness.windows}`);
  });

  for (const isSaved of [false, true]) {
    it(`returns hits that change during the fetch as they were, ${isSaved ? 'after' : 'before'} a write-back`, () => {
      indexed(5);
      harness.run('PEXPIRE', 'doc:2', '10');
      harness.settle();
      harness.evict();
      const asked = harness.ask(numbers);
      harness.untilFetch();
      harness.nowMs += 20;
      harness.cold.nowMs += 20;
      harness.runBatch([
        ['DEL', 'doc:0'],
        ['SET', 'doc:1', 'x'],
        ['SET', 'doc:2', 'x', 'NX'],
      ]);
      harness.cold.runFetched('HSET', 'doc:3', 'n', '9');
      if (isSaved) harness.evict();
      harness.settle();
      assert.deepEqual(asked.reply, hitsOf(0, 1, 2, 3, 4));
      assert.deepEqual(harness.query(...numbers), [2, 'doc:4', ['n', '4'], 'doc:3', ['n', '9']]);
    });
  }

  it('makes a query wait for the backlog that is being fetched, as of its moment', () => {
    indexed(0);
    fill(harness, 3, fieldsOf);
    harness.evict();
    harness.untilFetch();
    const asked = harness.ask(numbers);
    harness.untilFetch();
    harness.run('DEL', 'doc:1');
    harness.settle();
    assert.deepEqual(asked.reply, hitsOf(0, 1, 2));
    assert.deepEqual(harness.query(...numbers), hitsOf(0, 2));
  });

  it('indexes the rest of a sparse segment again, without a key that is deleted meanwhile', () => {
    indexed(33, { sizes: { segmentDocumentsMax: 32, backlogMax: 1000 } });
    harness.run('DEL', ...Array.from({ length: 29 }, (_, at) => `doc:${at}`));
    harness.untilFetch();
    harness.run('DEL', 'doc:29');
    harness.settle();
    assert.deepEqual(harness.windows, [3]);
    assert.deepEqual(harness.query(...numbers), hitsOf(30, 31, 32));
  });

  it('has a query asked again after a flush during its fetch', () => {
    indexed(3);
    const asked = harness.ask(numbers);
    harness.untilFetch();
    harness.run('FLUSHALL');
    harness.evict();
    harness.settle();
    assert.equal(asked.reply, `-${askAgain.text}`);
  });

  it('ends a query at its timeout if the disk hangs', () => {
    indexed(3);
    const asked = harness.ask(numbers, { timeoutMs: 50 });
    harness.untilFetch();
    assert.equal(totalOf(harness), 3);
    harness.advance(100);
    assert.equal(asked.reply, '-Timeout limit was reached');
  });

  it('evicts what a long aggregation has fetched, but only if memory is short', () => {
    indexed(1000);
    const { memory } = harness.cold;
    const readsOfSum = (): number => {
      const before = memory.cold.reads;
      assert.deepEqual(harness.query(...sum), [1, ['sum', '499500']]);
      return memory.cold.reads - before;
    };
    memory.limitBytes = memory.usedBytes;
    assert.equal(readsOfSum(), 1000);
    memory.limitBytes = ampleBytes;
    assert.deepEqual([readsOfSum(), readsOfSum()], [1000 - 256, 0]);
  });

  it('fetches the documents for the FILTER of FT.DROPINDEX DD', () => {
    harness = new ColdEngine({});
    fill(harness, 40, fieldsOf);
    harness.create('index', 'FILTER @n>9 SCHEMA n NUMERIC');
    harness.settle();
    harness.evict();
    harness.change({ kind: 'drop', id: 'index', deletesDocuments: true });
    harness.untilFetch();
    harness.run('DEL', 'doc:0');
    harness.settle();
    assert.equal(harness.run('DBSIZE'), 9);
    assert.deepEqual(harness.windows, [16, 24]);
  });

  it('fetches the keys of the other reads in its transaction', () => {
    indexed(2);
    const record = encodeTransactionRecord([encodeBatch([['HGET', 'doc:1', 'n']])]);
    const calls = [{ db: 0, argumentCount: numbers.length, isAlone: true }];
    const readSlots = [keySlot(Buffer.from('doc:1'))];
    const request = {
      kind: 'query',
      token: '',
      timeoutMs: 9,
      dialect: 2,
      calls,
      readSlots,
    } as const;
    const served = serve(harness, request, [...numbers.map(toBuffer), record]);
    harness.settle();
    assert.deepEqual(show(readQueryAnswer(served.answer!).reads), [0, '1']);
  });
});

describe('Search over documents whose names have left memory', () => {
  let harness: ColdEngine;
  beforeEach(() => {
    harness = new ColdEngine(
      {},
      new ColdMachine({ coldKeys: { fingerprintBits: 4, keptBytes: 0 } }),
    );
    fill(harness, 300, fieldsOf);
    harness.evict();
    assert(harness.machine.coldForecast.hasColdKeys);
  });
  afterEach(() => harness.close());

  it('builds an index, follows changes and answers', () => {
    harness.create('index', schema);
    harness.settle();
    harness.evict();
    assert.deepEqual(harness.query(...sum), [1, ['sum', '44850']]);
    harness.run('DEL', 'doc:299');
    harness.run('HSET', 'doc:0', 'n', '1000');
    harness.evict();
    harness.settle();
    harness.evict();
    assert.deepEqual(harness.query(...sum), [1, ['sum', '45551']]);
    harness.evict();
    assert.deepEqual(harness.query(...numbers, 'LIMIT', '0', '1'), [299, 'doc:1', ['n', '1']]);
  });

  it('returns a hit that is deleted during the fetch as it was', () => {
    harness.create('index', schema);
    harness.settle();
    harness.evict();
    const asked = harness.ask([...numbers, 'LIMIT', '0', '1']);
    harness.untilFetch();
    harness.run('DEL', 'doc:0');
    harness.evict();
    harness.settle();
    assert.deepEqual(asked.reply, [300, 'doc:0', ['n', '0']]);
  });

  it('deletes them with FT.DROPINDEX DD', () => {
    harness.create('index', 'FILTER @n>9 SCHEMA n NUMERIC');
    harness.settle();
    harness.evict();
    harness.change({ kind: 'drop', id: 'index', deletesDocuments: true });
    harness.settle();
    assert.equal(harness.run('DBSIZE'), 10);
  });
});
