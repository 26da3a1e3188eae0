import assert from 'node:assert/strict';
import { Estimator } from '../../../../sqlite-sm/search/graph/estimator.js';
import { emptyMemory } from '../../../../sqlite-sm/search/graph/kernel.js';
import { levelOf, Pages } from '../../../../sqlite-sm/search/graph/pages.js';
import { Quantizer } from '../../../../sqlite-sm/search/vectors/quantizer.js';
import { seededRandom } from '../../../faults/seeded-random.js';
import { range } from '../vectors/fixture.js';

describe('The pages of a graph', () => {
  it('have a list of its own for each level of each node', () => {
    const pages = new Pages(emptyMemory(), { length: 16, linkCount: 4, buildWidth: 8 });
    const counts: number[] = [];
    const lists = new Set<number>();
    for (const node of range(65_536)) {
      for (const level of range(levelOf(node) + 1)) {
        counts[level] = (counts[level] ?? 0) + 1;
        const start = 4 * pages.listOf(node, level) - pages.pageAt(node);
        assert(start >= pages.listsAt && start + 4 * pages.listLength(level) <= pages.listsEnd);
        for (let at = 0; at < pages.listLength(level); at += 4)
          lists.add(pages.listOf(node, level) + at);
      }
    }
    assert.deepEqual(counts.slice(0, 5), [65_536, 4096, 256, 16, 1]);
    assert.equal(
      lists.size,
      counts.reduce((sum, count) => sum + count, 65_536),
    );
  });

  for (const length of [16, 784, 65_536]) {
    it(`compare vectors of ${length} dimensions up to the end of their 4 GiB`, () => {
      const pages = new Pages(emptyMemory(), { length, linkCount: 64, buildWidth: 8 });
      pages.reserve(pages.capacityMax);
      assert(pages.bytes.length > 2 ** 32 - 2 * pages.pageBytes - 65_536);
      const random = seededRandom(length);
      const quantizer = new Quantizer('L2', new Float64Array(length));
      const nodes = [
        1,
        300,
        pages.capacity >>> 1,
        (pages.capacity >>> 1) + 999,
        pages.capacity - 1,
      ];
      const vectors = nodes.map(() =>
        new Float64Array(length).map(() => Math.sign(random() - 0.1)),
      );
      const estimator = new Estimator(pages, 64);
      for (const [at, node] of nodes.entries()) {
        const vector = { elements: vectors[at]!, squaredNorm: length };
        pages.describe(node, quantizer.quantize(vector, pages.integersOf(node)), '12345678');
        pages.setLinks(node, 0, [at + 2]);
        estimator.batch[at] = node;
      }
      const last = vectors.at(-1)!;
      const integers = new Int16Array(length);
      const query = {
        ...quantizer.quantize({ elements: last, squaredNorm: length }, integers),
        integers,
      };
      const exact = vectors.map((each) =>
        each.reduce((sum, value, at) => sum + (value - last[at]!) ** 2, 0),
      );
      for (const origin of [query, nodes.at(-1)!]) {
        estimator.from(origin);
        estimator.estimate(nodes.length);
        assert.deepEqual(
          exact.map((_, at) => Math.round(estimator.results[at]! + 0.25)),
          exact,
        );
      }
      estimator.bound(query, nodes.length);
      for (const [at, node] of nodes.entries()) {
        assert(estimator.results[at]! <= exact[at]! && estimator.results[at]! > exact[at]! - 1);
        assert.deepEqual(pages.linksOf(node, 0, pages.capacity), [at + 2]);
      }
    });
  }
});
