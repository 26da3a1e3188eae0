// The vector among the arguments of VADD and VSIM, and the errors about it.

import type { Buffer } from 'node:buffer';
import { type ErrorReply, errorReply } from '../../../../resp/internal.js';
import type { Budget } from '../../../base/budget.js';
import { parseDouble } from '../../../base/doubles.js';
import { parseInteger } from '../../../base/integers.js';
import { vectorPrices } from '../../../base/prices/types.js';
import * as arg from '../../../keyspace/command-api/argument-docs.js';
import { isWord } from '../../../keyspace/command-api/arguments.js';
import { bytesOf } from '../../../simd/rows.js';
import { dimensionsMax, type Shape } from '../shape.js';

export interface GivenVector {
  /** Float32. */
  readonly bytes: Uint8Array;
  readonly dimensions: number;
  /** The position of the next argument. */
  readonly end: number;
}

export const invalidVector = errorReply('ERR invalid vector specification');
export const notFinite = errorReply('ERR the norm of the vector is not a finite 32-bit float');

export function dimensionMismatch(given: number, { dimensions }: Shape): ErrorReply {
  return errorReply(`ERR Vector dimension mismatch - got ${given} but set has ${dimensions}`);
}

export function inputMismatch(given: number, { inputDimensions }: Shape): ErrorReply {
  const numbers = `got ${given} but projection expects ${inputDimensions}`;
  return errorReply(`ERR Input dimension mismatch for projection - ${numbers}`);
}

export function parseWithin(
  text: Buffer | undefined,
  min: number,
  max: number,
): number | undefined {
  const value = text && parseInteger(text);
  return value !== undefined && value >= min && value <= max ? Number(value) : undefined;
}

/** `FP32 bytes` or `VALUES count value …`, from `at` on. Undefined if it is invalid. */
export function parseVector(
  args: readonly Buffer[],
  at: number,
  budget: Budget,
): GivenVector | undefined {
  const [format, first] = [args[at], args[at + 1]];
  if (format === undefined || first === undefined) return undefined;
  if (isWord(format, 'fp32')) {
    const dimensions = first.length / 4;
    if (!Number.isInteger(dimensions) || dimensions < 1 || dimensions > dimensionsMax)
      return undefined;
    budget.spend(Math.ceil(dimensions / vectorPrices.dimensionsPerStep));
    return { bytes: first, dimensions, end: at + 2 };
  }
  const dimensions = parseWithin(first, 1, Math.min(dimensionsMax, args.length - at - 2));
  if (!isWord(format, 'values') || dimensions === undefined) return undefined;
  budget.spend(vectorPrices.parsedValue * dimensions);
  const values = new Float32Array(dimensions);
  for (let place = 0; place < dimensions; place++) {
    const text = args[at + 2 + place]!;
    const value = parsePlain(text) ?? parseAny(text, budget);
    if (value === undefined) return undefined;
    values[place] = value;
  }
  return { bytes: bytesOf(values), dimensions, end: at + 2 + dimensions };
}

function parseAny(text: Buffer, budget: Budget): number | undefined {
  budget.spend(2 * (vectorPrices.parsedValue + text.length));
  return parseDouble(text);
}

const [minus, point, zero] = [0x2d, 0x2e, 0x30];
const plainLengthMax = 23;

/**
 * Digits with at most a sign and a point. The result may be wrong in the last bits of a float64,
 * which a float32 does not have.
 */
function parsePlain(text: Buffer): number | undefined {
  const { length } = text;
  const start = text[0] === minus ? 1 : 0;
  if (length > plainLengthMax || text[start] === point || start === length) return undefined;
  let digits = 0;
  /** 0 before the point. */
  let divisor = 0;
  for (let at = start; at < length; at++) {
    const digit = text[at]! - zero;
    if (digit >= 0 && digit <= 9) {
      digits = 10 * digits + digit;
      divisor *= 10;
    } else if (text[at] === point && divisor === 0) divisor = 1;
    else return undefined;
  }
  return (start === 1 ? -digits : digits) / (divisor || 1);
}

export const vectorArguments = [
  arg.string('vector', { token: 'FP32' }),
  arg.block('values', [arg.integer('num'), arg.double('value', arg.multiple)], { token: 'VALUES' }),
];
