import assert from 'node:assert/strict';
import { finish } from '../../../sqlite-sm/base/work.js';
import { holds, prepare, relations } from '../../../sqlite-sm/search/shapes/relations.js';
import { parseShape } from '../../../sqlite-sm/search/shapes/well-known-text.js';

const parsed = (text: string) => finish(parseShape(text));

const square = (low: number, high: number) =>
  `(${low} ${low}, ${high} ${low}, ${high} ${high}, ${low} ${high}, ${low} ${low})`;
const polygon = (...rings: string[]) => `POLYGON (${rings})`;
const frame = polygon(square(0, 10), square(4, 6));
const notched = polygon('(0 0, 10 0, 10 10, 5 5, 0 10)');

describe('Relations of shapes', () => {
  for (const [what, one, other, expected] of [
    ['equal points', 'POINT(1 2)', 'point ( 1.0 2e0 )', 'WITHIN,CONTAINS,INTERSECTS'],
    ['different points', 'POINT(1 2)', 'POINT(2 1)', 'DISJOINT'],
    ['a point inside, level with a corner', 'POINT(1 4)', frame, 'WITHIN,INTERSECTS'],
    ['a point on an edge', 'POINT(10 3)', frame, 'INTERSECTS'],
    ['a point on a corner', 'POINT(6 6)', frame, 'INTERSECTS'],
    ['a point in a hole', 'POINT(5 5)', frame, 'DISJOINT'],
    [
      'a point that rounding would put on an edge',
      'POINT(0.5 0.5000000000000001)',
      polygon('(-12 -12, 24 24, 24 -12)'),
      'DISJOINT',
    ],
    ['equal polygons', frame, frame, 'WITHIN,CONTAINS,INTERSECTS'],
    ['a common corner inside', polygon(square(0, 4)), frame, 'WITHIN,INTERSECTS'],
    ['a common corner outside', polygon(square(10, 12)), frame, 'INTERSECTS'],
    ['a polygon that fills a hole', polygon(square(4, 6)), frame, 'INTERSECTS'],
    ['a polygon that covers a hole', polygon(square(3, 7)), frame, 'INTERSECTS'],
    ['a polygon in a hole', polygon(square(4.5, 5.5)), frame, 'DISJOINT'],
    ['a larger hole', polygon(square(1, 9), square(3, 7)), frame, 'WITHIN,INTERSECTS'],
    ['only crossing edges', polygon('(-1 1, 11 1, 11 2, -1 2)'), frame, 'INTERSECTS'],
    ['an edge across a notch', polygon('(0 10, 10 10, 5 0)'), notched, 'INTERSECTS'],
    ['an edge that touches a notch', polygon('(0 5, 10 5, 5 0)'), notched, 'WITHIN,INTERSECTS'],
  ] as const) {
    it(`hold for ${what}`, () => {
      const [a, b] = [prepare(parsed(one)), prepare(parsed(other))];
      assert.equal(String(relations.filter((each) => finish(holds(a, each, b)))), expected);
      assert.equal(finish(holds(b, 'CONTAINS', a)), expected.includes('WITHIN'));
      assert.equal(finish(holds(b, 'DISJOINT', a)), expected === 'DISJOINT');
    });
  }
});

describe('The text of a shape', () => {
  const parabola = (length: number) =>
    polygon(`(${Array.from({ length }, (_, at) => `${at} ${at * at}`)})`);

  for (const [text, reason] of [
    ['', /expected 'POINT' or 'POLYGON'/],
    ['LINESTRING(0 0, 1 1)', /instead of 'LINESTRING'/],
    ['POINT(1 2 3)', /instead of '3'/],
    ['POINT(1 2))', /text follows/],
    ['POINT(1 inf)', /not a valid coordinate/],
    ['POINT(1 1e-300)', /not a valid coordinate/],
    [polygon('(0 0, 1 1, 1 1, 0 0)'), /three different points/],
    [polygon('(0 0, 1 1, 2 2)'), /cross or touch/],
    [polygon('(0 0, 2 2, 2 0, 0 2)'), /cross or touch/],
    [polygon(square(0, 4), square(0, 2)), /cross or touch/],
    [polygon(square(0, 1), square(2, 3)), /hole is outside/],
    [polygon(square(0, 9), square(1, 8), square(2, 7)), /hole is outside/],
    [parabola(4097), /more than 4096 points/],
    [`POINT(1 2)${' '.repeat(256 * 1024)}`, /more than 256 KiB/],
  ] as const) {
    it(`is refused: ${text.slice(0, 60).trim()}`, () => assert.throws(() => parsed(text), reason));
  }

  it('is validated in few steps, or with many pauses if its edges are long', () => {
    assert([...parseShape(parabola(4096))].length < 100);
    const zigzag = Array.from({ length: 2000 }, (_, at) => `${at % 2} ${at}`);
    assert([...parseShape(polygon(`(-1 0, ${zigzag}, -1 2000)`))].length > 1000);
  });
});
