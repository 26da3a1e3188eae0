// Which points lie in a circle, a box or a polygon, and which scores they may have.
//
// The area is covered by the cell of its center and the eight around it, each of which is a range
// of scores.

import { arcsine, cosine, sine } from './angles.js';
import { type Cell, cellAt, cellBits, type Edges, edgesOf, type Point, stepMax } from './points.js';
import { boundingBoxOf, isInPolygon } from './polygon.js';

const earthRadius = 6372797.560856;
/** Half the width of the map, in meters. */
const mapReach = 20037726.37;
const radian = Math.PI / 180;

export interface SearchArea {
  readonly center: Point;
  readonly extent: Extent;
}

/** In meters. */
export type Extent =
  | { readonly radius: number }
  | { readonly width: number; readonly height: number }
  | { readonly vertices: readonly Point[] };

/** In meters. */
export function distance(a: Point, b: Point): number {
  const byLongitude = sine((b.longitude * radian - a.longitude * radian) / 2);
  if (byLongitude === 0) return latitudeDistance(a, b);
  const [latitudeA, latitudeB] = [a.latitude * radian, b.latitude * radian];
  const byLatitude = sine((latitudeB - latitudeA) / 2);
  const share =
    byLatitude * byLatitude + cosine(latitudeA) * cosine(latitudeB) * byLongitude * byLongitude;
  return 2 * earthRadius * arcsine(Math.sqrt(share));
}

function latitudeDistance(a: Point, b: Point): number {
  return earthRadius * Math.abs(b.latitude * radian - a.latitude * radian);
}

/** The greatest error of a rough distance: a share of it, and so many meters. */
const roughShare = 1e-6;
const roughMeters = 0.001;

/**
 * In a tenth of the time. Another version of V8 may give another result, so no reply and no key may
 * depend on its last digits.
 */
export function roughDistance(a: Point, b: Point): number {
  const byLongitude = Math.sin(((b.longitude - a.longitude) * radian) / 2);
  const byLatitude = Math.sin(((b.latitude - a.latitude) * radian) / 2);
  const share =
    byLatitude * byLatitude +
    Math.cos(a.latitude * radian) * Math.cos(b.latitude * radian) * byLongitude * byLongitude;
  return 2 * earthRadius * Math.asin(Math.min(1, Math.sqrt(share)));
}

/** The rough distance of everything that may be as near as this. */
export function roughLimit(rough: number): number {
  return rough * (1 + 2 * roughShare) + 2 * roughMeters;
}

function isFarther(a: Point, b: Point, limit: number): boolean {
  const rough = roughDistance(a, b);
  const margin = roughShare * limit + roughMeters;
  if (Math.abs(rough - limit) > margin) return rough > limit;
  return distance(a, b) > limit;
}

export function isWithin({ center, extent }: SearchArea, point: Point): boolean {
  if ('vertices' in extent) return isInPolygon(extent.vertices, point);
  if ('radius' in extent) {
    // This alone is too far for most, and quicker. The margin is for what is lost by rounding.
    if (latitudeDistance(center, point) > extent.radius * 1.000001) return false;
    return !isFarther(center, point, extent.radius);
  }
  if (latitudeDistance(center, point) > extent.height / 2) return false;
  const beside = { longitude: center.longitude, latitude: point.latitude };
  return !isFarther(point, beside, extent.width / 2);
}

/** From `min` up to `max`, which is excluded. */
export interface ScoreRange {
  readonly min: number;
  readonly max: number;
}

/** East and north of the center, in the order of Redis, which results without one show. */
const directions = [
  [0, 0],
  [0, 1],
  [0, -1],
  [1, 0],
  [-1, 0],
  [1, 1],
  [-1, 1],
  [1, -1],
  [-1, -1],
] as const;

export function scoreRanges({ center, extent }: SearchArea): readonly ScoreRange[] {
  if ('vertices' in extent) return rangesOfBounds(boundingBoxOf(extent.vertices));
  const [width, height] =
    'radius' in extent ? [extent.radius, extent.radius] : [extent.width / 2, extent.height / 2];
  const radius = 'radius' in extent ? extent.radius : Math.sqrt(width * width + height * height);
  let step = stepFor(radius, center.latitude);
  // From half a continent on, the nine cells are the whole map.
  const bounds = step > 1 ? boundsOf(center, width, height) : undefined;
  if (bounds !== undefined && !isCovered(cellAt(center, step), bounds)) step--;

  const cell = cellAt(center, step);
  const edges = edgesOf(cell);
  const isUseless = (east: number, north: number): boolean => {
    if (bounds === undefined || step === 1) return false;
    return (
      (north < 0 && edges.south < bounds.south) ||
      (north > 0 && edges.north > bounds.north) ||
      (east < 0 && edges.west < bounds.west) ||
      (east > 0 && edges.east > bounds.east)
    );
  };
  const ranges: ScoreRange[] = [];
  const scale = 2 ** (2 * (stepMax - step));
  let last: number | undefined;
  for (const [east, north] of directions) {
    if (isUseless(east, north)) continue;
    const bits = cellBits(neighbour(cell, east, north));
    // On a map of four cells, those in opposite directions are the same.
    if (bits === last) continue;
    if (east !== 0 || north !== 0) last = bits;
    ranges.push({ min: bits * scale, max: (bits + 1) * scale });
  }
  return ranges;
}

/** Covers the bounds with at most four by four cells. */
function rangesOfBounds({ west, east, south, north }: Edges): ScoreRange[] {
  for (let step = stepMax; ; step--) {
    const first = cellAt({ longitude: west, latitude: south }, step);
    const last = cellAt({ longitude: east, latitude: north }, step);
    if (last.column - first.column > 3 || last.row - first.row > 3) continue;
    const ranges: ScoreRange[] = [];
    const scale = 2 ** (2 * (stepMax - step));
    for (let column = first.column; column <= last.column; column++) {
      for (let row = first.row; row <= last.row; row++) {
        const bits = cellBits({ column, row, step });
        ranges.push({ min: bits * scale, max: (bits + 1) * scale });
      }
    }
    return ranges;
  }
}

/** The step whose cells are about as large as the area. */
function stepFor(radius: number, latitude: number): number {
  if (radius === 0) return stepMax;
  let step = -1;
  for (let reach = radius; reach < mapReach; reach *= 2) step++;
  // Cells are narrower towards the poles.
  if (Math.abs(latitude) > 66) step--;
  if (Math.abs(latitude) > 80) step--;
  return Math.max(1, Math.min(stepMax, step));
}

/** `width` and `height` from the center to the edges. */
function boundsOf({ longitude, latitude }: Point, width: number, height: number): Edges {
  const up = height / earthRadius / radian;
  // The edge that is nearer to the equator in the north, and to the pole in the south.
  const edge = latitude < 0 ? latitude - up : latitude + up;
  const aside = width / earthRadius / cosine(edge * radian) / radian;
  return {
    west: longitude - aside,
    east: longitude + aside,
    south: latitude - up,
    north: latitude + up,
  };
}

function isCovered(cell: Cell, bounds: Edges): boolean {
  return (
    edgesOf(neighbour(cell, 0, 1)).north >= bounds.north &&
    edgesOf(neighbour(cell, 0, -1)).south <= bounds.south &&
    edgesOf(neighbour(cell, 1, 0)).east >= bounds.east &&
    edgesOf(neighbour(cell, -1, 0)).west <= bounds.west
  );
}

/** Behind the last cell comes the first. */
function neighbour({ column, row, step }: Cell, east: number, north: number): Cell {
  const count = 2 ** step;
  return {
    column: east === 0 ? column : (column + east + count) % count,
    row: north === 0 ? row : (row + north + count) % count,
    step,
  };
}
