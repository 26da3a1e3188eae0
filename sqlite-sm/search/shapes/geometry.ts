// Points and polygons in a plane. All tests use only comparisons and an exact orientation, so no
// rounding error decides whether a point is on an edge.

import { lazyPackage } from '../../base/lazy-package.js';
import type { Work } from '../../base/work.js';

export interface Point {
  readonly x: number;
  readonly y: number;
}

/** Its first point is not repeated at the end. The interior is to the left of each edge. */
export type Ring = readonly Point[];

/** The outline and then the holes. No two rings touch. A point is a single ring of one point. */
export type Shape = readonly Ring[];

/** It includes `start`, but not `end`, so each point of a ring is on exactly one edge. */
export interface Edge {
  /** The start of the edge before it. */
  readonly previous: Point;
  readonly start: Point;
  readonly end: Point;
}

type PairTest = (edge: Edge, other: Edge) => boolean;

export type Box = readonly [left: number, bottom: number, right: number, top: number];

/** The exact test of two nearly parallel edges takes up to a microsecond. */
const pairsPerYield = 1024;

const load = lazyPackage<typeof import('robust-predicates')>('robust-predicates', 'orient2d');

/** 1 if the point is to the left of the line, -1 if it is to the right, and 0 if it is on it. */
export function sideOf(from: Point, to: Point, { x, y }: Point): number {
  // The library's y axis points down.
  return Math.sign(load().orient2d(to.x, to.y, from.x, from.y, x, y));
}

export function isSamePoint(one: Point, other: Point): boolean {
  return one.x === other.x && one.y === other.y;
}

export function isPoint([outline]: Shape): boolean {
  return outline!.length === 1;
}

export function boxOf([outline]: Shape): Box {
  let [left, bottom, right, top] = [Infinity, Infinity, -Infinity, -Infinity];
  for (const { x, y } of outline!) {
    [left, right] = [Math.min(left, x), Math.max(right, x)];
    [bottom, top] = [Math.min(bottom, y), Math.max(top, y)];
  }
  return [left, bottom, right, top];
}

/** Sorted by their left ends, as `sweep` and `locate` need them. */
export function edgesOf(polygon: Shape): Edge[] {
  const edges: Edge[] = [];
  for (const ring of polygon) {
    for (let at = 0; at < ring.length; at++) {
      const end = ring[(at + 1) % ring.length]!;
      edges.push({ previous: ring.at(at - 1)!, start: ring[at]!, end });
    }
  }
  return edges.sort((one, other) => leftOf(one) - leftOf(other));
}

function leftOf({ start, end }: Edge): number {
  return Math.min(start.x, end.x);
}

export function isOnEdge(point: Point, { start, end }: Edge): boolean {
  const isInBox = boxesMeet(point, point, start, end);
  return isInBox && !isSamePoint(point, end) && sideOf(start, end, point) === 0;
}

/** Whether they have one common point, which is an end of neither. */
export function cross(one: Edge, other: Edge): boolean {
  return separatesEnds(one, other) && separatesEnds(other, one);
}

export function meet(one: Edge, other: Edge): boolean {
  return isOnEdge(one.start, other) || isOnEdge(other.start, one) || cross(one, other);
}

function separatesEnds({ start, end }: Edge, other: Edge): boolean {
  return sideOf(start, end, other.start) * sideOf(start, end, other.end) < 0;
}

/** For the box with the corners `a` and `b`, and that with `c` and `d`. */
function boxesMeet(a: Point, b: Point, c: Point, d: Point): boolean {
  return (
    Math.min(a.x, b.x) <= Math.max(c.x, d.x) &&
    Math.min(c.x, d.x) <= Math.max(a.x, b.x) &&
    Math.min(a.y, b.y) <= Math.max(c.y, d.y) &&
    Math.min(c.y, d.y) <= Math.max(a.y, b.y)
  );
}

/**
 * Whether the test, which must not depend on the order of its arguments, holds for two edges of
 * the list. It is only called if their boxes meet.
 */
export function somePairOf(edges: readonly Edge[], test: PairTest): Work<boolean> {
  return sweep(edges, edges, (edge, other) => edge !== other && test(edge, other));
}

/** The same for an edge of each list, in this order. */
export function* somePair(
  edges: readonly Edge[],
  others: readonly Edge[],
  test: PairTest,
): Work<boolean> {
  if (yield* sweep(edges, others, test)) return true;
  return yield* sweep(others, edges, (other, edge) => test(edge, other));
}

/** Tests each edge with those of `others` whose left end is within its range of x. */
function* sweep(edges: readonly Edge[], others: readonly Edge[], test: PairTest): Work<boolean> {
  let [first, count] = [0, 0];
  for (const edge of edges) {
    while (first < others.length && leftOf(others[first]!) < leftOf(edge)) first++;
    const right = Math.max(edge.start.x, edge.end.x);
    for (let next = first; next < others.length && leftOf(others[next]!) <= right; next++) {
      const other = others[next]!;
      if (boxesMeet(edge.start, edge.end, other.start, other.end) && test(edge, other)) return true;
      if (++count % pairsPerYield === 0) yield;
    }
  }
  return false;
}

/** Counts how often a ray from the point to the left crosses the edges. */
export function locate(point: Point, edges: readonly Edge[]): 'inside' | 'boundary' | 'outside' {
  let isInside = false;
  for (const edge of edges) {
    if (leftOf(edge) > point.x) break;
    if (isOnEdge(point, edge)) return 'boundary';
    const endsAbove = edge.end.y > point.y;
    if (edge.start.y > point.y === endsAbove) continue;
    if (sideOf(edge.start, edge.end, point) === (endsAbove ? -1 : 1)) isInside = !isInside;
  }
  return isInside ? 'inside' : 'outside';
}
