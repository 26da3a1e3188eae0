// The relations that a query can ask for, as the OGC's Simple Features define them.

import type { Work } from '../../base/work.js';
import {
  cross,
  type Edge,
  edgesOf,
  isOnEdge,
  isPoint,
  isSamePoint,
  locate,
  meet,
  type Point,
  type Shape,
  sideOf,
  somePair,
} from './geometry.js';

export const relations = ['WITHIN', 'CONTAINS', 'INTERSECTS', 'DISJOINT'] as const;

export type Relation = (typeof relations)[number];

/** A query compares its shape with many others, and sorts its edges only once. */
interface PreparedShape {
  readonly rings: Shape;
  readonly edges: readonly Edge[];
}

export function prepare(rings: Shape): PreparedShape {
  return { rings, edges: edgesOf(rings) };
}

export function* holds(
  shape: PreparedShape,
  relation: Relation,
  other: PreparedShape,
): Work<boolean> {
  if (relation === 'WITHIN') return yield* isWithin(shape, other);
  if (relation === 'CONTAINS') return yield* isWithin(other, shape);
  return (yield* intersect(shape, other)) === (relation === 'INTERSECTS');
}

/** Where the first point of a shape is. */
function locateIn(
  { rings: [outline] }: PreparedShape,
  other: PreparedShape,
): ReturnType<typeof locate> {
  if (!isPoint(other.rings)) return locate(outline![0]!, other.edges);
  return isSamePoint(outline![0]!, other.rings[0]![0]!) ? 'inside' : 'outside';
}

function* intersect(one: PreparedShape, other: PreparedShape): Work<boolean> {
  if (locateIn(one, other) !== 'outside' || locateIn(other, one) !== 'outside') return true;
  if (isPoint(one.rings) || isPoint(other.rings)) return false;
  return yield* somePair(one.edges, other.edges, meet);
}

/** A polygon may touch the boundary of `outer`, but a point may not. */
function* isWithin(inner: PreparedShape, outer: PreparedShape): Work<boolean> {
  if (isPoint(inner.rings)) return locateIn(inner, outer) === 'inside';
  if (isPoint(outer.rings)) return false;
  // A ring that does not meet the other boundary is wholly on the side of its first point.
  for (const [first] of inner.rings) {
    if (locate(first!, outer.edges) === 'outside') return false;
    yield;
  }
  for (const [first] of outer.rings) {
    if (locate(first!, inner.edges) === 'inside') return false;
    yield;
  }
  return !(yield* somePair(inner.edges, outer.edges, sticksOut));
}

/**
 * Whether the inner polygon leaves the outer one where these edges meet. Around a common point,
 * each polygon fills the angle from its next point counterclockwise to its previous one.
 */
function sticksOut(inner: Edge, outer: Edge): boolean {
  const center = isOnEdge(inner.start, outer) ? inner.start : outer.start;
  if (!isOnEdge(center, inner)) return cross(inner, outer);
  const before = ({ previous, start }: Edge) => (isSamePoint(start, center) ? previous : start);
  const order = angleOrder(center, outer.end);
  return order(inner.end, before(inner)) > 0 || order(before(inner), before(outer)) > 0;
}

/** Compares points by their counterclockwise angle around `center`, which is 0 for `first`. */
function angleOrder(center: Point, first: Point): (one: Point, other: Point) => number {
  const halfOf = (point: Point): number => {
    const side = sideOf(center, first, point);
    if (side !== 0) return side > 0 ? 0 : 1;
    const axis = first.x === center.x ? 'y' : 'x';
    return point[axis] < center[axis] === first[axis] < center[axis] ? 0 : 1;
  };
  return (one, other) => halfOf(one) - halfOf(other) || sideOf(center, other, one);
}
