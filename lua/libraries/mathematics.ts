// https://www.lua.org/manual/5.1/manual.html#5.6

import { ArgumentError, CallError } from '../errors.js';
import type { Machine, NativeBody } from '../machine.js';
import * as transcendentals from '../transcendentals.js';
import type { Value } from '../values.js';
import { type Arguments, checkInt, checkNumber } from './arguments.js';
import { makeLibrary } from './library.js';

function cheap(calculate: (x: number) => number): NativeBody {
  return (_, args) => calculate(checkNumber(args, 1));
}

function costly(calculate: (x: number) => number): NativeBody {
  return ({ heap }, args) => {
    const x = checkNumber(args, 1);
    heap.spend(transcendentals.stepsOf(x));
    return calculate(x);
  };
}

function costlyOfTwo(
  calculate: (x: number, y: number) => number,
  stepsOf: (x: number, y: number) => number,
): NativeBody {
  return ({ heap }, args) => {
    const [x, y] = [checkNumber(args, 1), checkNumber(args, 2)];
    heap.spend(stepsOf(x, y));
    return calculate(x, y);
  };
}

function choose(isBetter: (a: number, b: number) => boolean): NativeBody {
  return (_, args) => {
    let best = checkNumber(args, 1);
    for (let position = 2; position <= args.length; position++) {
      const number = checkNumber(args, position);
      if (isBetter(number, best)) best = number;
    }
    return best;
  };
}

function random({ random: numbers }: Machine, args: Arguments): Value {
  const fraction = numbers.next();
  if (args.length === 0) return fraction;
  if (args.length > 2) throw new CallError('wrong number of arguments');
  const low = args.length === 1 ? 1 : checkInt(args, 1);
  const high = checkInt(args, args.length);
  if (low > high) throw new ArgumentError(args.length, 'interval is empty');
  return Math.floor(fraction * (high - low + 1)) + low;
}

/** A number from 0.5 to 1, and the power of two by which it is multiplied. */
function frexp(x: number): [number, number] {
  if (x === 0 || !Number.isFinite(x)) return [x, 0];
  const wordFactor = 0x1_0000_0000;
  let mantissa = x;
  let exponent = 0;
  for (; Math.abs(mantissa) >= wordFactor; exponent += 32) mantissa /= wordFactor;
  for (; Math.abs(mantissa) < 1 / wordFactor; exponent -= 32) mantissa *= wordFactor;
  while (Math.abs(mantissa) >= 1) {
    mantissa /= 2;
    exponent++;
  }
  while (Math.abs(mantissa) < 0.5) {
    mantissa *= 2;
    exponent--;
  }
  return [mantissa, exponent];
}

function ldexp(x: number, exponent: number): number {
  const power = Math.max(-2200, Math.min(2200, exponent));
  // In steps that are in the range of a double.
  let result = x;
  for (let left = power; left !== 0;) {
    const step = Math.max(-1000, Math.min(1000, left));
    result *= 2 ** step;
    left -= step;
  }
  return result;
}

const degreesOfRadian = Math.PI / 180;

export const mathLibrary = makeLibrary(
  {
    abs: cheap(Math.abs),
    acos: costly(transcendentals.acos),
    asin: costly(transcendentals.asin),
    atan: costly((x) => transcendentals.atan2(x, 1)),
    atan2: costlyOfTwo(transcendentals.atan2, transcendentals.stepsOf),
    ceil: cheap(Math.ceil),
    cos: costly(transcendentals.cosine),
    cosh: costly(transcendentals.cosh),
    deg: cheap((x) => x / degreesOfRadian),
    exp: costly(transcendentals.exp),
    floor: cheap(Math.floor),
    fmod: (_, args) => checkNumber(args, 1) % checkNumber(args, 2),
    frexp: (_, args) => frexp(checkNumber(args, 1)),
    ldexp: (_, args) => ldexp(checkNumber(args, 1), checkInt(args, 2)),
    log: costly(transcendentals.ln),
    log10: costly(transcendentals.log10),
    max: choose((a, b) => a > b),
    min: choose((a, b) => a < b),
    mod: (_, args) => checkNumber(args, 1) % checkNumber(args, 2),
    modf: (_, args) => {
      const number = checkNumber(args, 1);
      const whole = Math.trunc(number);
      return [whole, Number.isFinite(number) ? number - whole : 0];
    },
    pow: costlyOfTwo(transcendentals.power, transcendentals.stepsOfPower),
    rad: cheap((x) => x * degreesOfRadian),
    random,
    randomseed: ({ random: numbers }, args) => {
      numbers.seed(checkInt(args, 1));
      return [];
    },
    sin: costly(transcendentals.sine),
    sinh: costly(transcendentals.sinh),
    sqrt: cheap(Math.sqrt),
    tan: costly(transcendentals.tangent),
    tanh: costly(transcendentals.tanh),
  },
  { pi: Math.PI, huge: Infinity },
);
