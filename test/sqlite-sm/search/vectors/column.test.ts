import assert from 'node:assert/strict';
import { finish } from '../../../../sqlite-sm/base/work.js';
import { SearchError } from '../../../../sqlite-sm/search/base/errors.js';
import { VectorColumn } from '../../../../sqlite-sm/search/vectors/column.js';
import { VectorQuery } from '../../../../sqlite-sm/search/vectors/distances.js';
import { elementTypes } from '../../../../sqlite-sm/simd/element-types.js';
import { seededRandom } from '../../../faults/seeded-random.js';
import {
  columnOf,
  encode,
  fieldOf,
  type Match,
  matchesOf,
  metrics,
  plainDistance,
  queryOf,
  randomVector,
  range,
  types,
  vectorOf,
} from './fixture.js';

function assertClose(actual: number, expected: number): void {
  assert(
    Math.abs(actual - expected) <= 1e-11 * Math.max(1, Math.abs(expected)),
    `${actual} is not ${expected}`,
  );
}

const nearestOf = (matches: Match[], count: number) =>
  matches.toSorted((a, b) => a[1] - b[1] || a[0] - b[0]).slice(0, count);

describe('Distances of vectors', () => {
  for (const type of types) {
    for (const metric of metrics) {
      it(`equal those of plain JavaScript: ${type}, ${metric}`, () => {
        const random = seededRandom(1);
        for (const dimensions of [1, 2, 3, 7, 15, 16, 17, 33, 100, 769]) {
          const field = fieldOf(type, dimensions, metric);
          const vectors = [
            vectorOf(field, () => 0),
            ...range(18).map(() => randomVector(field, random)),
          ];
          const column = columnOf(field, vectors);
          for (const query of vectors.slice(0, 2)) {
            const matches = matchesOf(column, queryOf(field, query), range(19));
            assert.deepEqual(
              matches.map(([document]) => document),
              range(19),
            );
            for (const [at, distance] of matches)
              assertClose(distance, plainDistance(field, vectors[at]!, query));
            if (metric !== 'IP' && query === vectors[1]) assert.equal(matches[1]![1], 0);
          }
        }
      });

      it(`do not overflow with 32,768 of the largest elements: ${type}, ${metric}`, () => {
        const field = fieldOf(type, 32_768, metric);
        const { min, max } = elementTypes[type];
        const vectors = [vectorOf(field, () => max), vectorOf(field, () => min)];
        const matches = matchesOf(columnOf(field, vectors), queryOf(field, vectors[0]!), [0, 1]);
        for (const at of [0, 1])
          assertClose(matches[at]![1], plainDistance(field, vectors[at]!, vectors[0]!));
      });
    }
  }

  it('are those that Redis gives', () => {
    for (const [metric, expected] of [
      ['L2', 6.1875],
      ['IP', -0.125],
      ['COSINE', 2 / 3],
    ] as const) {
      const field = fieldOf('FLOAT32', 3, metric);
      const column = columnOf(field, [encode(field, [-1.5, -1.5, 1.5])]);
      assertClose(
        matchesOf(column, queryOf(field, encode(field, [-0.75, -0.75, -0.75])), [0])[0]![1],
        expected,
      );
    }
  });

  it('count subnormal elements', () => {
    for (const [type, tiny] of [
      ['FLOAT16', 2 ** -24],
      ['BFLOAT16', 2 ** -133],
      ['FLOAT32', 2 ** -149],
    ] as const) {
      const field = fieldOf(type, 2);
      const column = columnOf(field, [encode(field, [0, -tiny])]);
      assert.deepEqual(matchesOf(column, queryOf(field, encode(field, [0, tiny])), [0]), [
        [0, 4 * tiny * tiny],
      ]);
    }
  });

  it('do not depend on the position or the neighbours', () => {
    const random = seededRandom(2);
    for (const metric of metrics) {
      const field = fieldOf('FLOAT32', 37, metric);
      const vectors = range(300).map(() => randomVector(field, random));
      const query = queryOf(field, randomVector(field, random));
      const alone = vectors.map((vector, at) => [
        at,
        matchesOf(columnOf(field, [vector]), query, [0])[0]![1],
      ]);
      assert.deepEqual(matchesOf(columnOf(field, vectors), query, range(300)), alone);
    }
  });

  it('need a query of the right size, without NaN', () => {
    const field = fieldOf('FLOAT32', 3);
    assert.throws(
      () => new VectorQuery(field, 'abcd'),
      new SearchError(
        "Error parsing vector similarity query: query vector blob size (4) does not match index's expected size (12).",
      ),
    );
    assert.throws(() => queryOf(field, encode(field, [0, Number.NaN, 0])), SearchError);
  });
});

describe('A column of vectors', () => {
  const field = fieldOf('FLOAT32', 24);
  const constant = (value: number) => vectorOf(field, () => value);

  it('takes little memory while it is small', () => {
    const column = new VectorColumn(field);
    assert.equal(column.byteLength, 0);
    assert.deepEqual(matchesOf(column, queryOf(field, constant(0)), [0, 1]), []);
    column.add(0, constant(1));
    assert(column.byteLength >= 96 && column.byteLength < 200);
  });

  it('reports the nearest vector of each selected document once', () => {
    const random = seededRandom(3);
    const column = new VectorColumn(field);
    const target = randomVector(field, random);
    const all: Match[] = [];
    for (const document of range(65_536).filter((each) => each === 65_535 || random() < 0.01)) {
      const vectors = range(all.length === 50 ? 600 : 1 + Math.floor(random() * 3)).map(() =>
        randomVector(field, random),
      );
      for (const vector of vectors) column.add(document, vector);
      all.push([
        document,
        Math.min(...vectors.map((vector) => plainDistance(field, vector, target))),
      ]);
    }
    for (const share of [1, 0.5, 0.05, 0]) {
      const documents = range(65_536).filter(() => random() < share);
      const isSelected = new Set(documents);
      for (const limit of [Number.POSITIVE_INFINITY, 12, -1]) {
        const expected = all.filter(
          ([document, distance]) => isSelected.has(document) && distance <= limit,
        );
        const matches = matchesOf(column, queryOf(field, target, limit), documents);
        assert.deepEqual(
          matches.map(([document]) => document),
          expected.map(([document]) => document),
        );
        for (const [at, [, distance]] of matches.entries()) assertClose(distance, expected[at]![1]);
      }
    }
  });

  for (const metric of metrics) {
    it(`finds the nearest ones while the limit falls: ${metric}`, () => {
      const random = seededRandom(4);
      const field = fieldOf('FLOAT16', 50, metric);
      const column = columnOf(
        field,
        range(2000).map(() => randomVector(field, random)),
      );
      const query = queryOf(field, randomVector(field, random));
      const expected = nearestOf(matchesOf(column, query, range(2000)), 10);
      let best: Match[] = [];
      finish(
        column.scan(query, range(2000), (document, distance) => {
          assert(distance <= query.limit);
          best = nearestOf([...best, [document, distance]], 10);
          if (best.length === 10) query.limit = best[9]![1];
        }),
      );
      assert.deepEqual(best, expected);
    });
  }

  it('may grow, and be scanned by others, during a scan', () => {
    const column = columnOf(field, range(1000).map(constant));
    const query = queryOf(field, constant(500), 24 * 400 ** 2);
    const expected = range(801).map((at) => [at + 100, 24 * (at - 400) ** 2]);
    const disturb = () => matchesOf(column, queryOf(field, constant(-7), 5000), range(20));
    const matches: Match[] = [];
    const work = column.scan(query, range(2000), (...match) => {
      if (matches.push(match) % 10 === 0) disturb();
    });
    let added = 1000;
    while (work.next().done !== true) {
      for (const _ of range(100)) column.add(added++, constant(500));
      disturb();
    }
    assert(added > 1200);
    assert.deepEqual(matches, expected);
  });

  it('is restored from its parts', () => {
    const random = seededRandom(5);
    // The last has several chunks of vectors, and of their int8 copy.
    for (const [type, dimensions, count] of [
      ['FLOAT32', 3, 0],
      ['INT8', 5, 41],
      ['FLOAT16', 20, 15],
      ['FLOAT16', 20, 16],
      ['FLOAT64', 32_768, 35],
    ] as const) {
      const field = fieldOf(type, dimensions, 'COSINE');
      const distinct = range(4).map(() => randomVector(field, random));
      const column = columnOf(
        field,
        range(count).map((at) => distinct[at % 4]!),
      );
      const copies = column.parts().map((part) => {
        const copy = new Uint8Array(new ArrayBuffer(part.length + 16), 8, part.length);
        copy.set(part);
        return copy;
      });
      const restored = VectorColumn.from(field, copies);
      const matches = matchesOf(restored, queryOf(field, distinct[1]!, 0), range(count));
      assert.deepEqual(
        matches,
        range(count)
          .filter((at) => at % 4 === 1)
          .map((at) => [at, 0]),
      );
      assert.deepEqual(restored.parts(), copies);
      assert.equal(
        restored.byteLength,
        copies.reduce((sum, part) => sum + part.length, 0),
      );
    }
  });
});
