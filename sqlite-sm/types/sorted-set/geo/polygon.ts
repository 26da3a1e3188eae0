// Polygons, as in Valkey: their edges are straight on a map of longitudes and latitudes.

import { arcsine, cosine, sine } from './angles.js';
import type { Edges, Point } from './points.js';

const radian = Math.PI / 180;

/** The mean direction of the vertices from the center of the earth. Distances count from here. */
export function centroidOf(vertices: readonly Point[]): Point {
  let [x, y, z] = [0, 0, 0];
  for (const { longitude, latitude } of vertices) {
    const fromAxis = cosine(latitude * radian);
    x += fromAxis * cosine(longitude * radian);
    y += fromAxis * sine(longitude * radian);
    z += sine(latitude * radian);
  }
  return { longitude: degreesOf(x, y), latitude: degreesOf(Math.sqrt(x * x + y * y), z) };
}

/** The angle of a vector. `Math.atan2` might differ between replicas. */
function degreesOf(x: number, y: number): number {
  if (y < 0) return -degreesOf(x, -y);
  if (x < 0) return 180 - degreesOf(-x, y);
  if (y > x) return 90 - degreesOf(y, x);
  const length = Math.sqrt(x * x + y * y);
  return length === 0 ? 0 : arcsine(y / length) / radian;
}

export function boundingBoxOf(vertices: readonly Point[]): Edges {
  let [west, east, south, north] = [180, -180, 90, -90];
  for (const { longitude, latitude } of vertices) {
    [west, east] = [Math.min(west, longitude), Math.max(east, longitude)];
    [south, north] = [Math.min(south, latitude), Math.max(north, latitude)];
  }
  return { west, east, south, north };
}

/** The even-odd rule, with a ray to the east. */
export function isInPolygon(vertices: readonly Point[], { longitude, latitude }: Point): boolean {
  let intersections = 0;
  let from = vertices.at(-1)!;
  for (const to of vertices) {
    if (from.latitude > latitude !== to.latitude > latitude) {
      const share = (latitude - to.latitude) / (from.latitude - to.latitude);
      if (longitude < to.longitude + share * (from.longitude - to.longitude)) intersections++;
    }
    from = to;
  }
  return intersections % 2 === 1;
}
