// VSIM and VLINKS on a vector set that has a graph.

import assert from 'node:assert/strict';
import type { Reply } from '../../../../resp/index.js';
import { type SearchEngineOptions, SlicedRead } from '../../../../sqlite-sm/index.js';
import { seededRandom } from '../../../faults/seeded-random.js';
import {
  type Argument,
  removeDirectories,
  type ShownReply,
  show,
  toBuffer,
} from '../../machine-fixture.js';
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

  /** Returns a function that runs the next slice of the search. */
  beginLongSearch(vector: Buffer): () => ShownReply | undefined {
    // Parsing this filter takes more than one slice.
    const filter = `.n >= 0 or .n in [${range(100_000).join()}]`;
    const { reader } = this.machine;
    const args = ['VSIM', 'set', 'FP32', vector, 'EF', '20', 'FILTER', filter].map(toBuffer);
    const read = reader.read(0, args, 0) as SlicedRead;
    assert.equal(reader.readSlice(0, read, 0), undefined);
    return () => {
      const reply = reader.readSlice(0, read, 0);
      return reply === undefined ? undefined : show(reply as Reply);
    };
  }

  remove(names: readonly number[]): void {
    this.runBatch(names.map((at) => ['VREM', 'set', `${at}`]));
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

function lastReplyOf(nextSlice: () => ShownReply | undefined): ShownReply {
  for (;;) {
    const reply = nextSlice();
    if (reply !== undefined) return reply;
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

  it('widens a filtered search with EPSILON too', () => {
    // So few links in so many dimensions miss some neighbours.
    const harness = open('M 4 EF 8', {}, 32);
    for (const vector of range(20).map(harness.draw)) {
      const ranked = harness.similar(vector, 'TRUTH', 'COUNT', '15', 'WITHSCORES');
      const [name, score] = ranked.slice(-2) as [string, string];
      const epsilon = `${1.0001 - Number(score.slice(1))}`;
      const options = ['EF', '30', 'COUNT', '1', 'EPSILON', epsilon, 'FILTER', `.n == ${name}`];
      assert.deepEqual(harness.readInSlices('VSIM', 'set', 'FP32', vector, ...options), [name]);
    }
  });

  it('takes an EF of a million, and refuses one of a billion', () => {
    const harness = open('M 4 EF 8', {}, 32);
    const vector = harness.draw();
    const similar = (ef: string) => harness.readInSlices('VSIM', 'set', 'FP32', vector, 'EF', ef);
    assert.deepEqual(similar('1000000'), harness.similar(vector, 'TRUTH'));
    assert.match(String(similar('1000000000')), /^-ERR invalid EF/);
    const added = harness.run('VADD', 'other', 'FP32', vector, 'a', 'EF', '1000000000');
    assert.match(String(added), /^-ERR invalid EF/);
  });

  it('pauses while it reads many elements that its graph has found', () => {
    const harness = open();
    const vector = harness.draw();
    for (const at of range(1500)) harness.add(count + at, vector);
    settleFully(harness);
    const { reader } = harness.machine;
    const args = ['VSIM', 'set', 'FP32', vector, 'EF', '20'].map(toBuffer);
    assert.equal(reader.readSlice(0, reader.read(0, args, 0) as SlicedRead, 0), undefined);
    assert.deepEqual(harness.similar(vector), harness.similar(vector, 'TRUTH'));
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
    const nextSlice = harness.beginLongSearch(vector);
    const left = [...truth];
    let reply: ShownReply | undefined;
    for (; reply === undefined; reply = nextSlice()) {
      if (left.length > 0) harness.add(Number(left.pop()));
      settleFully(harness, 0);
    }
    assert(left.length < 9);
    assert.deepEqual(reply, truth);
  });

  it('answers for the state in which a search began, if it is emptied in a pause', () => {
    const harness = open();
    const vector = harness.draw();
    const truth = harness.similar(vector, 'TRUTH');
    const nextSlice = harness.beginLongSearch(vector);
    // The first half leaves the graph. With the second, the graph is given up.
    for (const half of [0, 1]) {
      harness.remove(range(count).filter((at) => at % 2 === half));
      settleFully(harness, 0);
    }
    assert.deepEqual([harness.run('EXISTS', 'set'), harness.engine.statistics.byteLength], [0, 0]);
    assert.deepEqual(lastReplyOf(nextSlice), truth);
  });

  it('finds an element that is replaced in a pause, before the graph has got it', () => {
    const harness = open();
    const vector = harness.draw();
    harness.add(count, vector);
    const nextSlice = harness.beginLongSearch(vector);
    harness.add(count);
    settleFully(harness, 0);
    assert.equal((lastReplyOf(nextSlice) as string[])[0], `${count}`);
  });

  it('[slow] may be emptied in a pause of the work on its graph', () => {
    const harness = open('M 4 EF 8', { ...noThreads, yieldsMax: 0 });
    // While the graph is loaded, in both passes over the sample, and while vectors are added.
    for (const turnCount of [1, 2, 3, 5, 100, 400, 520, 525, 530]) {
      harness.run('DEL', 'set');
      settleFully(harness);
      harness.runBatch(range(count).map((at) => ['VADD', 'set', 'FP32', harness.draw(), `${at}`]));
      for (const _ of range(turnCount)) harness.turn();
      harness.remove(range(count));
      settleFully(harness);
      assert.equal(harness.engine.statistics.byteLength, 0, `after ${turnCount} turns`);
    }
  });

  it('does not search a graph that a smaller one has replaced in a pause', () => {
    const harness = open('M 4 EF 8', { graphSizes: { vectorsMin: 1 }, yieldsMax: 10 });
    const all = range(3 * count);
    for (const at of all.slice(count)) harness.add(at);
    settleFully(harness);
    // A graph is discarded when less than a sixth of it is used.
    harness.remove(all.slice(570));
    settleFully(harness);
    const vector = harness.draw();
    const truth = harness.similar(vector, 'TRUTH');
    const nextSlice = harness.beginLongSearch(vector);
    harness.remove(all.slice(520, 570));
    while (harness.engine.statistics.graphVectorCount > 0) {
      if (!harness.turn()) harness.advance(10);
      assert(harness.monotonicMs < 60_000, 'The graph is never discarded');
    }
    // Neither graph sees these vectors leave.
    for (const name of truth.slice(0, 3)) harness.add(Number(name));
    settleFully(harness, 0);
    assert.deepEqual(lastReplyOf(nextSlice), truth);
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

describe('100,000 vector sets of one vector', () => {
  afterEach(removeDirectories);

  it('[slow] get no graphs and no files, and are searched after a restart', () => {
    const harness = new EngineHarness();
    const sets = range(100_000);
    harness.runBatch(sets.map((at) => ['VADD', `set:${at}`, 'VALUES', '2', '1', `${at}`, `${at}`]));
    harness.restart();
    settleFully(harness);
    assert.deepEqual([harness.engine.statistics.byteLength, harness.files.saved.size], [0, 0]);
    assert.equal(harness.run('DBSIZE'), sets.length);
    for (const at of sets.filter((each) => each % 1000 === 999)) {
      assert.deepEqual(harness.read('VSIM', `set:${at}`, 'VALUES', '2', '1', '1'), [`${at}`]);
    }
    harness.close();
  });
});
