// Arguments that several commands on points have.

import type { Buffer } from 'node:buffer';
import { type ErrorReply, errorReply, errors } from '../../../../../resp/internal.js';
import { parseDouble } from '../../../../base/doubles.js';
import { parseInteger } from '../../../../base/integers.js';
import * as arg from '../../../../keyspace/command-api/argument-docs.js';
import { isWord } from '../../../../keyspace/command-api/arguments.js';
import { latitudeMax, longitudeMax, type Point } from '../../geo/points.js';

const noUnit = errorReply('ERR unsupported unit provided. please use M, KM, FT, MI');

/** In meters. */
const units = [
  ['m', 1],
  ['km', 1000],
  ['ft', 0.3048],
  ['mi', 1609.34],
] as const;

/** How many meters the unit has. */
export function parseUnit(text: Buffer): number | ErrorReply {
  return units.find(([word]) => isWord(text, word))?.[1] ?? noUnit;
}

export function parsePoint(longitudeText: Buffer, latitudeText: Buffer): Point | ErrorReply {
  const longitude = parseDouble(longitudeText);
  if (longitude === undefined) return errors.notFloat;
  const latitude = parseDouble(latitudeText);
  if (latitude === undefined) return errors.notFloat;
  if (Math.abs(longitude) > longitudeMax || Math.abs(latitude) > latitudeMax) {
    const pair = `${sixDigits(longitude)},${sixDigits(latitude)}`;
    return errorReply(`ERR invalid longitude,latitude pair ${pair}`);
  }
  return { longitude, latitude };
}

const noVertexCount = errorReply('ERR invalid number of vertices');
const fewVertices = errorReply('ERR GEOSEARCH BYPOLYGON must have at least 3 vertices');

/** `count longitude latitude …`, from `at` on. */
export function parseVertices(args: readonly Buffer[], at: number): Point[] | ErrorReply {
  const count = parseInteger(args[at]!);
  if (count === undefined) return noVertexCount;
  if (count < 3 || at + 2 * Number(count) >= args.length) return fewVertices;
  const vertices: Point[] = [];
  for (let i = at + 1; vertices.length < count; i += 2) {
    const vertex = parsePoint(args[i]!, args[i + 1]!);
    if ('kind' in vertex) return vertex;
    vertices.push(vertex);
  }
  return vertices;
}

/** As `%f` in C. */
function sixDigits(value: number): string {
  if (!Number.isFinite(value)) return value < 0 ? '-inf' : 'inf';
  return Math.abs(value) < 1e21 ? value.toFixed(6) : `${BigInt(value)}.000000`;
}

export const unitArgument: arg.Argument = arg.oneOfTokens('unit', ['M', 'KM', 'FT', 'MI']);
