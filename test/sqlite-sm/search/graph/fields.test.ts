// KNN and ranges on a field that has a graph.

import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { Linker, type LinkThreads } from '../../../../sqlite-sm/index.js';
import { GraphColumn } from '../../../../sqlite-sm/search/contents/graph-column.js';
import { removeDirectories } from '../../machine-fixture.js';
import { fieldOf, metrics, plainDistance, range, valuesOf, vectorOf } from '../vectors/fixture.js';
import { GraphHarness, keysOf, type Settings, settleFully } from './fixture.js';

describe('An HNSW field', () => {
  const opened: GraphHarness[] = [];
  const open = (settings?: Settings) => opened[opened.push(new GraphHarness(settings)) - 1]!;
  afterEach(() => {
    for (const each of opened.splice(0)) each.close();
    removeDirectories();
    mock.restoreAll();
  });

  const cases: [string, Settings][] = [
    ...metrics.map((metric): [string, Settings] => [
      metric,
      { field: fieldOf('FLOAT32', 8, metric) },
    ]),
    ['JSON', { isJson: true }],
    ['FLOAT16', { field: fieldOf('FLOAT16', 19, 'COSINE') }],
    ['UINT8', { field: fieldOf('UINT8', 8) }],
    ['several graphs', { graphSizes: { vectorsMin: 64, nodesMax: 150 } }],
  ];
  for (const [name, settings] of cases) {
    it(`is searched by its graph, and scanned exactly: ${name}`, () => {
      const harness = open(settings).fill(400);
      const { graphVectorCount, unlinkedCount } = harness.engine.statistics;
      assert.deepEqual([graphVectorCount, unlinkedCount], [400, 0]);
      assert(harness.recall() >= 0.95);
      const vector = harness.draw();
      const truth = harness.truth(vector);
      assert.deepEqual(harness.nearest(vector, '*', 'HYBRID_POLICY ADHOC_BF'), truth);
      const radius = plainDistance(harness.field, vector, harness.model.get(truth[9]!)!) + 1e-9;
      const query = `@v:[VECTOR_RANGE ${Math.max(0, radius)} $v]`;
      const options = [
        'NOCONTENT',
        'LIMIT',
        '0',
        '400',
        'DIALECT',
        '2',
        'PARAMS',
        '2',
        'v',
        vector,
      ];
      const within = [...harness.model].filter(
        ([, each]) => plainDistance(harness.field, vector, each) <= Math.max(0, radius),
      );
      assert.deepEqual(
        keysOf(harness.query('FT.SEARCH', 'index', query, ...options)).sort(),
        within.map(([at]) => at).sort(),
      );
    });
  }

  it('shows its plan, which follows the matches, EF_RUNTIME and HYBRID_POLICY', () => {
    const harness = open().fill(60);
    const planOf = (filter: string, options: string) =>
      harness.planOf(harness.draw(), filter, options);
    assert.equal(planOf('*', 'HYBRID_POLICY BATCHES'), 'PLAN {exact scan, about 60 matches}');
    harness.fill(400);
    assert.match(planOf('*', 'EF_RUNTIME 20'), /^PLAN {graph, EF 2\d, about 4\d\d matches}$/);
    assert.match(planOf('*', 'EF_RUNTIME 1000000000'), /exact scan/);
    assert.match(planOf('*', 'EF_RUNTIME 20 HYBRID_POLICY ADHOC_BF'), /exact scan/);
    assert.match(planOf('@n:[200 239]', 'EF_RUNTIME 20'), /exact scan, about 40 /);
    assert.match(planOf('@n:[200 239]', 'EF_RUNTIME 20 HYBRID_POLICY BATCHES'), /graph, EF 2\d\d,/);
    assert.doesNotMatch(harness.planOf(Buffer.from('no vector')), /PLAN/);
  });

  it('gives a FLAT field no graph', () => {
    const harness = open();
    harness.create('flat', 'SCHEMA w VECTOR FLAT 6 TYPE FLOAT32 DIM 8 DISTANCE_METRIC L2');
    for (const at of range(200)) harness.run('HSET', `${at}`, 'w', harness.draw());
    settleFully(harness);
    const { documentCount, graphVectorCount } = harness.engine.statistics;
    assert.deepEqual([documentCount, graphVectorCount], [400, 0]);
  });

  it('keeps its recall with a filter, also one that rejects all that is near', () => {
    const harness = open().fill(300);
    for (const at of range(100)) harness.put(1000 + at, harness.draw(3));
    settleFully(harness);
    assert(harness.recall('@n:[0 149]', (at) => at < 150) >= 0.95);
    assert(harness.recall('@n:[1000 inf]', (at) => at >= 1000) >= 0.95);
    assert.equal(
      harness.recall('@n:[7 11]', (at) => at >= 7 && at <= 11),
      1,
    );
  });

  it('finds vectors that are not linked yet', () => {
    const harness = open({ linkThreads: { count: 1, run: () => {} } }).fill(400);
    assert.equal(harness.engine.statistics.unlinkedCount, 400);
    assert.equal(harness.recall(), 1);
  });

  it('stores equal vectors once, and orders them by key', () => {
    const harness = open().fill(100);
    const zero = vectorOf(harness.field, () => 0);
    for (const at of range(300)) harness.put(1000 + at, zero);
    settleFully(harness);
    assert.equal(harness.engine.statistics.graphVectorCount, 101);
    assert.deepEqual(
      harness.nearest(zero),
      range(10).map((at) => 1000 + at),
    );
    assert.deepEqual(
      harness.nearest(zero, '@n:[1200 inf]'),
      range(10).map((at) => 1200 + at),
    );
    for (const at of range(299)) harness.delete(1000 + at);
    assert.deepEqual(harness.nearest(zero), harness.truth(zero));
  });

  it('looks further while 8 bits cannot tell the candidates apart', () => {
    const harness = open().fill(300);
    const near = () => vectorOf(harness.field, () => 0.25 + 0.01 * harness.random());
    for (const at of range(200)) harness.put(1000 + at, near());
    settleFully(harness);
    const vector = near();
    const narrow = 'EF_RUNTIME 10 HYBRID_POLICY BATCHES';
    assert.deepEqual(harness.nearest(vector, '*', narrow), harness.truth(vector));
  });

  for (const metric of ['COSINE', 'IP'] as const) {
    it(`finds all of many vectors that differ only by rounding: ${metric}`, () => {
      const harness = open({ field: fieldOf('FLOAT32', 8, metric) });
      const originals = range(24).map(() => valuesOf(harness.field, harness.draw()));
      for (const at of range(600)) {
        const noisy = (index: number) => originals[at % 24]![index]! + 1e-7 * harness.random();
        harness.put(at, vectorOf(harness.field, noisy));
      }
      settleFully(harness);
      assert.equal(harness.recall(), 1);
    });
  }

  it('is not misled by one huge vector among its first', () => {
    const harness = open();
    harness.put(
      1000,
      vectorOf(harness.field, () => 3e38),
    );
    assert(harness.fill(300).recall() >= 0.95);
  });

  it('does not take a label for that of the segment that had its place before', () => {
    const harness = open({ yieldsMax: 1 }).fill(200);
    // One of these documents is alone in a new segment.
    for (let at = 1000; at < 1000 + 128; at++) {
      harness.put(at);
      harness.settle();
      const vector = harness.model.get(7)!;
      const asked = harness.ask(['FT.SEARCH', ...harness.argsOf(vector)]);
      harness.turn();
      harness.delete(at);
      harness.put(at, vector);
      harness.settle();
      assert.equal(keysOf(asked.reply)[0], 7);
      harness.put(at);
    }
  });

  it('repeats a job whose thread has failed', () => {
    const failures: unknown[] = [];
    const linkThreads: LinkThreads = {
      count: 1,
      run(job, done) {
        if (failures.length === 0) return harness.files.later(() => done('no thread'));
        const linker = new Linker(job, 1);
        for (const node of job.nodes) linker.run(node);
        harness.files.later(done);
      },
    };
    const harness = open({ linkThreads, onFailure: (error) => failures.push(error) });
    harness.fill(200);
    assert.deepEqual([failures, harness.engine.statistics.unlinkedCount], [['no thread'], 0]);
  });

  it('gets a smaller graph when most vectors are gone', () => {
    const harness = open().fill(1000);
    const { byteLength } = harness.engine.statistics;
    for (const at of range(920)) harness.delete(at);
    assert.equal(harness.recall(), 1);
    settleFully(harness);
    assert.equal(harness.engine.statistics.graphVectorCount, 80);
    assert(harness.engine.statistics.byteLength < byteLength / 3);
    assert.equal(harness.recall(), 1);
  });

  it('keeps the node of a document whose other fields change', () => {
    let saveCount = 0;
    const harness = open().fill(200);
    const write = harness.files.write.bind(harness.files);
    harness.files.write = (name, ...rest) => {
      saveCount += Number(name.includes('.'));
      write(name, ...rest);
    };
    for (const at of range(200)) harness.run('HSET', `${at}`, 'other', 'x');
    settleFully(harness);
    assert.deepEqual([harness.engine.statistics.graphVectorCount, saveCount], [200, 0]);
  });

  it('finds a JSON document once, by the nearest of its vectors', () => {
    const harness = open({ isJson: true }).fill(200);
    const vector = harness.draw();
    const values = valuesOf(harness.field, vector);
    const v = [harness.draw(), vector].map((each) => valuesOf(harness.field, each));
    harness.run(
      'JSON.SET',
      '999',
      '$',
      JSON.stringify({ n: 999, v: [...v, values.map((each) => each + 0.01)] }),
    );
    harness.model.set(999, vector);
    settleFully(harness);
    assert.deepEqual(harness.nearest(vector), harness.truth(vector));
    assert.deepEqual(harness.nearest(vector, '*', 'HYBRID_POLICY ADHOC_BF'), harness.truth(vector));
  });

  it('compares a JSON document with many vectors once, and may pause after each', () => {
    const harness = open({ isJson: true, yieldsMax: 0 });
    for (const n of range(20)) {
      const v = range(20).map(() => valuesOf(harness.field, harness.draw()));
      harness.run('JSON.SET', `${n}`, '$', JSON.stringify({ n, v }));
    }
    settleFully(harness);
    const comparisons = mock.method(GraphColumn.prototype, 'distanceOf').mock;
    const asked = harness.ask(['FT.SEARCH', ...harness.argsOf(harness.draw())]);
    while (asked.reply === undefined) {
      const countBefore = comparisons.callCount();
      assert(harness.turn());
      assert(comparisons.callCount() <= countBefore + 1, 'One slice compares several documents');
    }
    const documents = comparisons.calls.map((call) => call.arguments[1]);
    assert.equal(keysOf(asked.reply).length, 10);
    assert(documents.length >= 10);
    assert.deepEqual(documents, [...new Set(documents)]);
  });

  for (const policy of ['BATCHES', 'ADHOC_BF']) {
    it(`answers for the moment of a query, whatever is replaced meanwhile: ${policy}`, () => {
      const harness = open({ yieldsMax: 1 }).fill(150);
      for (const round of range(3)) {
        const vector = harness.draw();
        const truth = harness.truth(vector);
        const asked = harness.ask([
          'FT.SEARCH',
          ...harness.argsOf(vector, '*', `HYBRID_POLICY ${policy}`),
        ]);
        harness.turn();
        assert.equal(asked.reply, undefined);
        for (const at of truth.toReversed()) {
          if (round === 0) harness.delete(at);
          else harness.put(at, round === 1 ? harness.draw() : harness.model.get(at));
        }
        settleFully(harness);
        assert.deepEqual(keysOf(asked.reply), truth);
      }
    });
  }

  it('keeps its recall and its size while vectors are replaced', () => {
    const harness = open().fill(300);
    for (const step of range(30)) {
      // The first 50 stay, and lose their neighbours again and again.
      for (const at of range(25)) harness.put(50 + ((25 * step + at) % 250));
      settleFully(harness, 0);
    }
    assert(harness.engine.statistics.graphVectorCount <= 375);
    assert(harness.recall() >= 0.95);
    for (const [at, vector] of harness.model) assert.equal(harness.nearest(vector)[0], at);
  });

  for (const [name, isGone] of [
    ['a region', (at: number) => at >= 1000 && at % 20 > 0],
    ['nearly all', (at: number) => at % 20 > 0],
  ] as const) {
    it(`finds the remaining vectors after ${name} is deleted`, () => {
      const harness = open().fill(260);
      for (const at of range(140)) harness.put(1000 + at, harness.draw(3));
      settleFully(harness);
      for (const at of [...harness.model.keys()].filter(isGone)) harness.delete(at);
      settleFully(harness);
      assert(harness.engine.statistics.graphVectorCount <= 1.25 * harness.model.size);
      for (const [at, vector] of harness.model) assert.equal(harness.nearest(vector)[0], at);
    });
  }

  it('is scanned exactly while a graph with another center replaces the old one [slow]', () => {
    const harness = open({ yieldsMax: 20, linkThreads: { count: 1, run() {} } });
    for (const at of range(2600)) harness.put(at, harness.draw(at < 300 ? 1 : 0));
    settleFully(harness);
    const vectors = range(3).map(() => harness.draw());
    for (const at of range(2260)) harness.delete(at);
    const asked = range(125).map((at) => {
      const vector = vectors[at % vectors.length]!;
      const args = harness.argsOf(vector, '*', 'HYBRID_POLICY ADHOC_BF');
      const answer = harness.ask(['FT.SEARCH', ...args]);
      for (const _ of range(12)) harness.turn();
      return { vector, answer };
    });
    harness.settle();
    for (const { vector, answer } of asked) {
      assert.deepEqual(keysOf(answer.reply!), harness.truth(vector));
    }
  });
});
