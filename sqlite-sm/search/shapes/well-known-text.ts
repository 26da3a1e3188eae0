// Parses and validates `POINT (x y)` and `POLYGON ((x y, …), …)`.

import type { Work } from '../../base/work.js';
import { type Bytes, shown } from '../base/bytes.js';
import { SearchError } from '../base/errors.js';
import { parseNumber } from '../base/numbers.js';
import {
  edgesOf,
  isSamePoint,
  locate,
  meet,
  type Point,
  type Ring,
  type Shape,
  sideOf,
  somePairOf,
} from './geometry.js';

/** Validating a polygon with long edges takes quadratic time. */
const pointsMax = 4096;
const textBytesMax = 256 * 1024;
/** Within these, orientations neither overflow nor underflow. */
const magnitudes = { min: 1e-100, max: 1e100 };
const pointsPerYield = 256;

/** Throws `SearchError`. */
export function* parseShape(text: Bytes): Work<Shape> {
  if (text.length > textBytesMax) throw invalid(`it has more than ${textBytesMax / 1024} KiB`);
  const tokens = new Tokens(text);
  const type = tokens.expect('POINT', 'POLYGON');
  tokens.expect('(');
  const rings: Ring[] = [];
  if (type === 'POINT') {
    rings.push([tokens.point()]);
    tokens.expect(')');
  } else {
    do rings.push(yield* readRing(tokens));
    while (tokens.expect(',', ')') === ',');
  }
  if (tokens.next() !== '') throw invalid('text follows its last parenthesis');
  return type === 'POINT' ? rings : yield* polygonOf(rings);
}

class Tokens {
  pointCount = 0;
  readonly #text: Bytes;
  readonly #pattern = /\s*([(),]|[^\s(),]*)/y;

  constructor(text: Bytes) {
    this.#text = text;
  }

  /** Empty at the end. */
  next(): Bytes {
    return this.#pattern.exec(this.#text)![1]!;
  }

  expect(...allowed: string[]): string {
    const token = this.next();
    const found = allowed.find((each) => each === token.slice(0, 16).toUpperCase());
    if (found !== undefined) return found;
    throw invalid(`expected '${allowed.join("' or '")}' instead of '${shown(token)}'`);
  }

  point(): Point {
    if (++this.pointCount > pointsMax) throw invalid(`it has more than ${pointsMax} points`);
    return { x: this.#coordinate(), y: this.#coordinate() };
  }

  #coordinate(): number {
    const token = this.next();
    const value = parseNumber(token) ?? Number.NaN;
    const size = Math.abs(value);
    if (size === 0 || (size >= magnitudes.min && size <= magnitudes.max)) return value;
    throw invalid(`'${shown(token)}' is not a valid coordinate`);
  }
}

/** A ring that does not return to its first point is closed. */
function* readRing(tokens: Tokens): Work<Ring> {
  const ring: Point[] = [];
  tokens.expect('(');
  do {
    const point = tokens.point();
    if (ring.length === 0 || !isSamePoint(point, ring.at(-1)!)) ring.push(point);
    if (tokens.pointCount % pointsPerYield === 0) yield;
  } while (tokens.expect(',', ')') === ',');
  if (isSamePoint(ring[0]!, ring.at(-1)!)) ring.pop();
  if (ring.length < 3) throw invalid('a ring needs three different points');
  return ring;
}

function* polygonOf(rings: readonly Ring[]): Work<Shape> {
  if (yield* somePairOf(edgesOf(rings), meet)) throw invalid('its edges cross or touch');
  const byRing = rings.map((ring) => edgesOf([ring]));
  for (let hole = 1; hole < rings.length; hole++) {
    const isIn = (at: number) => locate(rings[hole]![0]!, byRing[at]!) === 'inside';
    if (!isIn(0) || rings.some((_, at) => at > 0 && isIn(at))) {
      throw invalid('a hole is outside the polygon');
    }
    yield;
  }
  return rings.map((ring, at) => (isClockwise(ring) === at > 0 ? ring : ring.toReversed()));
}

/** A ring is convex at the lowest of its leftmost points. */
function isClockwise(ring: Ring): boolean {
  const { previous, start, end } = edgesOf([ring]).reduce((best, edge) =>
    (edge.start.x - best.start.x || edge.start.y - best.start.y) < 0 ? edge : best,
  );
  return sideOf(previous, start, end) < 0;
}

function invalid(reason: string): SearchError {
  return new SearchError(`Invalid geoshape: ${reason}`);
}
