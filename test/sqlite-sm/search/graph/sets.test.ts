// VSIM and VLINKS on a vector set that has a graph.

import assert from 'node:assert/strict';
import type { Reply } from '../../../../resp/index.js';
import { type SearchEngineOptions, SlicedRead } from '../../../../sqlite-sm/index.js';
import { seededRandom } from '../../../faults/seeded-random.js';
import { type Argument, removeDirectories, show, toBuffer } from '../../machine-fixture.js';
import { EngineHarness } from '../engine-fixture.js';
import { range } from '../vectors/fixture.js';
import { settleFully } from './fixture.js';

const count = 1100;

class SetHarness extends EngineHarness {
  readonly #random = seededRandom(5);
  readonly #options: readonly string[];

  /** The default options make a graph that is fast to build. */
  constructor(options = 'M 8 EF 30', ofEngine: Partial<SearchEngineOptions> = {}, dimensions = 6) {
    super(ofEngine);
    this.#options = options.split(' ');
    this.draw = () =>
      Buffer.from(new Float32Array(dimensions).map(() => this.#random() - 0.5).buffer);
    for (const at of range(count)) this.add(at);
    settleFully(this);
  }

  readonly draw: () => Buffer;

  add(at: number, vector = this.draw()): void {
    this.run('VADD', 'set', 'FP32', vector, `${at}`, 'SETATTR', `{"n":${at}}`, ...this.#options);
  }

  /** Outside the log, in slices. */
  readInSlices(...args: Argument[]): string[] {
    const { reader } = this.machine;
    const read = reader.read(0, args.map(toBuffer), 0);
    assert(read instanceof SlicedRead);
    for (;;) {
      const reply = reader.readSlice(0, read, 0);
      if (reply !== undefined) return show(reply as Reply) as string[];
    }
  }

  similar(vector: Buffer, ...options: string[]): string[] {
    return this.readInSlices('VSIM', 'set', 'FP32', vector, 'EF', '20', ...options);
  }

  recall(...options: string[]): number {
    const shares = range(20).map(() => {
      const vector = this.draw();
      const [hits, truth] = [
        this.similar(vector, ...options),
        this.similar(vector, 'TRUTH', ...options),
      ];
      assert.equal(new Set(hits).size, truth.length);
      return truth.filter((name) => hits.includes(name)).length / truth.length;
    });
    return shares.reduce((sum, share) => sum + share) / shares.length;
  }
}

describe('A large vector set', () => {
  const opened: SetHarness[] = [];
  const open = (...args: ConstructorParameters<typeof SetHarness>) =>
    opened[opened.push(new SetHarness(...args)) - 1]!;
  const noThreads = { linkThreads: { count: 1, run: () => {} } };
  afterEach(() => {
    for (const each of opened.splice(0)) each.close();
    removeDirectories();
  });

  for (const [quantization, dimensions] of [
    ['Q8', 6],
    ['NOQUANT', 6],
    ['BIN', 20],
  ] as const) {
    it(`is searched by its graph, with and without a filter: ${quantization}`, () => {
      const harness = open(`M 12 EF 50 ${quantization}`, {}, dimensions);
      const { graphVectorCount, unlinkedCount } = harness.engine.statistics;
      assert(graphVectorCount > count - 10 && unlinkedCount === 0);
      assert(harness.recall() >= 0.95);
      assert(harness.recall('FILTER', '.n % 2 == 0') >= 0.95);
      assert.equal(harness.recall('FILTER', '.n < 4'), 1);
      assert.equal(harness.recall('COUNT', '1000000000'), 1);
    });
  }

  it('tests only 2 × M elements for each unit of FILTER-EF, also in a script', () => {
    const harness = open();
    const vector = harness.draw();
    const ranked = harness.similar(vector, 'TRUTH', 'COUNT', '100');
    const filter = `.n in [${ranked[3]}, ${ranked[20]}, ${ranked[99]}]`;
    const found = (effort: string) =>
      harness.similar(vector, 'FILTER', filter, 'FILTER-EF', effort);
    assert.deepEqual(found('1'), [ranked[3]]);
    assert.deepEqual(found('3'), [ranked[3], ranked[20]]);
    assert.deepEqual(found('1000000000'), [ranked[3], ranked[20], ranked[99]]);
    const script =
      "return redis.call('VSIM', KEYS[1], 'FP32', ARGV[1], 'FILTER', ARGV[2], 'FILTER-EF', 1)";
    assert.deepEqual(harness.run('EVAL', script, '1', 'set', vector, filter), [ranked[3]]);
  });

  it('shows new and removed elements at once', () => {
    const harness = open();
    const vector = harness.draw();
    for (const name of harness.similar(vector, 'COUNT', '25')) harness.run('VREM', 'set', name);
    harness.add(5000, vector);
    assert.equal(harness.similar(vector)[0], '5000');
    assert.deepEqual(harness.similar(vector), harness.similar(vector, 'TRUTH'));
  });

  it('answers for the state in which a search began, whatever is replaced in its pauses', () => {
    const harness = open();
    const vector = harness.draw();
    const truth = harness.similar(vector, 'TRUTH');
    // Parsing this filter takes more than one slice.
    const filter = `.n >= 0 or .n in [${range(100_000).join()}]`;
    const { reader } = harness.machine;
    const args = ['VSIM', 'set', 'FP32', vector, 'EF', '20', 'FILTER', filter].map(toBuffer);
    const read = reader.read(0, args, 0) as SlicedRead;
    const left = [...truth];
    let reply = reader.readSlice(0, read, 0);
    for (; reply === undefined; reply = reader.readSlice(0, read, 0)) {
      if (left.length > 0) harness.add(Number(left.pop()));
      settleFully(harness, 0);
    }
    assert(left.length < 9);
    assert.deepEqual(show(reply as Reply), truth);
  });

  it('reuses the nodes of replaced elements', () => {
    const harness = open();
    for (const at of range(count)) {
      harness.add(at);
      if (at % 100 === 99) settleFully(harness, 0);
    }
    assert(harness.engine.statistics.graphVectorCount < 1.3 * count);
    assert(harness.recall() >= 0.95);
  });

  it('answers VLINKS from its graph', () => {
    const harness = open();
    const all = range(100).map((at) => harness.readInSlices('VLINKS', 'set', `${at}`));
    assert(all.some((levels) => levels.length > 1));
    for (const [at, levels] of all.entries()) {
      const lowest = levels.at(-1)!;
      assert(lowest.length > 0 && lowest.length <= 16 && !lowest.includes(`${at}`));
    }
  });

  it('keeps its graph through a rename and a restart, and loses it with the key', () => {
    const harness = open();
    harness.run('RENAME', 'set', 'other');
    harness.restart();
    harness.run('RENAME', 'other', 'set');
    const unlinked: number[] = [];
    while (harness.turn()) unlinked.push(harness.engine.statistics.unlinkedCount);
    assert.deepEqual(
      [harness.engine.statistics.graphVectorCount, Math.max(...unlinked)],
      [count, 0],
    );
    assert(harness.recall() >= 0.95);
    harness.run('DEL', 'set');
    settleFully(harness);
    assert.deepEqual([harness.files.saved.size, harness.engine.statistics.byteLength], [0, 0]);
  });

  it('gives scripts the same results on replicas with different graphs', () => {
    // So few links in so many dimensions miss some neighbours.
    const [linked, scanned] = [{}, noThreads].map((options) => open('M 4 EF 8', options, 32)) as [
      SetHarness,
      SetHarness,
    ];
    const script =
      "local hits = redis.call('VSIM', KEYS[1], 'ELE', ARGV[1], 'EF', 10) redis.call('VREM', KEYS[1], hits[#hits]) return hits";
    let differenceCount = 0;
    for (const at of range(20)) {
      const [approximate, exact] = [linked, scanned].map((each) =>
        each.readInSlices('VSIM', 'set', 'ELE', `${at}`, 'EF', '10'),
      );
      differenceCount += Number(String(approximate) !== String(exact));
      for (const each of [linked, scanned]) {
        assert.deepEqual(each.run('EVAL', script, '1', 'set', `${at}`), exact);
      }
    }
    assert(differenceCount > 0);
    assert.deepEqual(linked.run('DUMP', 'set'), scanned.run('DUMP', 'set'));
  });
});
