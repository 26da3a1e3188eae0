// What a start makes of the files of a graph. No links are made after the start in these tests, so
// the count of unlinked vectors shows what was lost.

import assert from 'node:assert/strict';
import { Linker, type LinkThreads } from '../../../../sqlite-sm/index.js';
import { removeDirectories } from '../../machine-fixture.js';
import { range } from '../vectors/fixture.js';
import { GraphHarness, settleFully } from './fixture.js';

describe('A saved graph', () => {
  let harness: GraphHarness;
  let isLinking: boolean;
  const linkThreads: LinkThreads = {
    count: 1,
    run(job, done) {
      if (!isLinking) return;
      const linker = new Linker(job, 1);
      for (const node of job.nodes) linker.run(node);
      harness.files.later(done);
    },
  };
  const namesOf = (kind: string) =>
    [...harness.files.saved.keys()].filter((name) => name.endsWith(kind));

  /** Returns how many vectors have to be linked again. */
  function restart(): number {
    isLinking = false;
    harness.restart();
    settleFully(harness);
    assert(harness.recall() >= 0.95);
    for (const [at, vector] of [...harness.model].filter((_, position) => position % 5 === 0)) {
      assert.equal(harness.nearest(vector)[0], at);
    }
    return harness.engine.statistics.unlinkedCount;
  }

  function replace(count: number): void {
    for (const at of range(count)) harness.put(at);
  }

  beforeEach(() => {
    isLinking = true;
    harness = new GraphHarness({ linkThreads, graphSizes: { vectorsMin: 64, nodesMax: 260 } });
    harness.fill(300);
  });
  afterEach(() => {
    harness.close();
    removeDirectories();
  });

  it('is used as it is', () => {
    assert.equal(namesOf('.links').length, 2);
    assert.equal(restart(), 0);
  });

  it('is used for the vectors that have not changed since', () => {
    replace(20);
    harness.settle();
    assert.equal(restart(), 20);
  });

  it('is used without the segments, although its nodes are claimed only slowly', () => {
    harness.fill(1500);
    for (const name of namesOf('')) if (!name.includes('.')) harness.files.saved.delete(name);
    assert.equal(restart(), 0);
  });

  for (const kind of ['.links', '.vectors', '.manifest']) {
    it(`is built again without its ${kind}`, () => {
      for (const name of namesOf(kind)) harness.files.saved.delete(name);
      assert.equal(restart(), 300);
    });
  }

  it('writes only the vectors that have changed, and removes the files that it replaces', () => {
    const [vectors, links] = [namesOf('.vectors'), namesOf('.links')];
    for (const at of range(20)) harness.put(1000 + at);
    settleFully(harness);
    assert.deepEqual(
      namesOf('.vectors').map((name) => vectors.includes(name)),
      [true, false],
    );
    assert.deepEqual(
      namesOf('.links').map((name) => links.includes(name)),
      [false, false],
    );
    assert.equal(restart(), 0);
  });

  for (const writeCount of range(5)) {
    it(`is used after a crash behind file ${writeCount} of the next saving`, () => {
      const { files } = harness;
      const write = files.write.bind(files);
      let left = writeCount;
      files.write = (name, ...rest) =>
        void ((!name.includes('.') || left-- > 0) && write(name, ...rest));
      // The second ones take the nodes of the first ones.
      for (const _ of range(2)) {
        replace(70);
        settleFully(harness, 0);
      }
      settleFully(harness);
      assert(left < 0);
      assert.equal(restart(), 70);
      assert.equal(namesOf('.links').length, 2);
    });
  }

  it('has no manifest for files that could not be written', () => {
    const { files } = harness;
    const write = files.write.bind(files);
    files.write = (name, parts, done) =>
      name.endsWith('.links') ? files.later(() => done!(false)) : write(name, parts, done);
    replace(20);
    settleFully(harness);
    assert.equal(restart(), 20);
  });

  it('is removed with its index', () => {
    harness.run('FLUSHALL');
    settleFully(harness);
    assert.deepEqual(namesOf(''), []);
    assert.equal(harness.engine.statistics.graphVectorCount, 0);
  });
});
