// The arithmetic of JSON.NUMINCRBY, JSON.NUMMULTBY and JSON.NUMPOWBY.

import { power, stepsOfPower } from '../../../../lua/index.js';
import type { Budget } from '../../../base/budget.js';
import { narrow } from '../../../base/integers.js';
import { jsonPrices } from '../../../base/prices/types.js';
import { JsonError } from '../errors.js';
import { integerMax, type JsonNumber } from '../text/numbers.js';

export interface Operation {
  /** Undefined: an overflow. */
  ofIntegers(a: bigint, b: bigint, budget: Budget): bigint | undefined;
  ofFloats(a: number, b: number, budget: Budget): number;
}

export const addition: Operation = { ofIntegers: (a, b) => a + b, ofFloats: (a, b) => a + b };
export const multiplication: Operation = { ofIntegers: (a, b) => a * b, ofFloats: (a, b) => a * b };
export const exponentiation: Operation = {
  ofIntegers(base, exponent, budget) {
    budget.spend(jsonPrices.integerPower);
    if (exponent < 0n) return undefined;
    if (exponent < 64n) return base ** exponent;
    return base * base > 1n ? undefined : base ** (2n + (exponent % 2n));
  },
  // The results of `**` differ between versions of Node.js.
  ofFloats(base, exponent, budget) {
    budget.spend(jsonPrices.floatPower * stepsOfPower(base, exponent));
    return power(base, exponent);
  },
};

/** An integer result must fit 64 bits with a sign, unless an operand is too large for that. */
export function calculate(
  operation: Operation,
  a: JsonNumber,
  b: JsonNumber,
  budget: Budget,
): JsonNumber {
  if (typeof a === 'bigint' && typeof b === 'bigint') {
    const isUnsigned = !isSigned(a) || !isSigned(b);
    if (!isUnsigned || budget.features.exactJsonNumbers) {
      const result = operation.ofIntegers(a, b, budget);
      const fits = (it: bigint) => isSigned(it) || (isUnsigned && it > 0n && it <= integerMax);
      if (result !== undefined && fits(result)) return result;
      throw new JsonError('ERR numeric overflow');
    }
  }
  const result = operation.ofFloats(Number(a), Number(b), budget);
  if (!Number.isFinite(result)) throw new JsonError('ERR result is not a number');
  return result;
}

function isSigned(integer: bigint): boolean {
  return narrow(integer) !== undefined;
}
