// https://bitop.luajit.org/api.html

import type { NativeBody } from '../machine.js';
import { type Arguments, checkNumber } from './arguments.js';
import { makeLibrary } from './library.js';

const doubles = new Float64Array(1);
const halves = new Uint32Array(doubles.buffer);
/** With this, the last bits of a double are those of the nearest whole number. */
const shifter = 2 ** 52 + 2 ** 51;

function checkBits(args: Arguments, position: number): number {
  const number = checkNumber(args, position);
  // Its bits differ between machines.
  if (Number.isNaN(number)) return 0;
  doubles[0] = number + shifter;
  return halves[0]! | 0;
}

function fold(combine: (a: number, b: number) => number): NativeBody {
  return (_, args) => {
    let result = checkBits(args, 1);
    for (let position = args.length; position > 1; position--) {
      result = combine(result, checkBits(args, position));
    }
    return result;
  };
}

function shift(move: (bits: number, count: number) => number): NativeBody {
  return (_, args) => move(checkBits(args, 1), checkBits(args, 2) & 31) | 0;
}

function swapBytes(bits: number): number {
  const outer = (bits >>> 24) | (bits << 24);
  return outer | ((bits >> 8) & 0xff00) | ((bits & 0xff00) << 8);
}

export const bitLibrary = makeLibrary({
  arshift: shift((bits, count) => bits >> count),
  band: fold((a, b) => a & b),
  bnot: (_, args) => ~checkBits(args, 1),
  bor: fold((a, b) => a | b),
  bswap: (_, args) => swapBytes(checkBits(args, 1)),
  bxor: fold((a, b) => a ^ b),
  lshift: shift((bits, count) => bits << count),
  rol: shift((bits, count) => (bits << count) | (bits >>> ((32 - count) & 31))),
  ror: shift((bits, count) => (bits >>> count) | (bits << ((32 - count) & 31))),
  rshift: shift((bits, count) => bits >>> count),
  tobit: (_, args) => checkBits(args, 1),
  tohex: (_, args) => {
    const digits = (checkBits(args, 1) >>> 0).toString(16).padStart(8, '0');
    const wanted = args.length < 2 ? 8 : checkBits(args, 2);
    const count = Math.min(Math.abs(wanted), 8);
    const shown = count === 0 ? '' : digits.slice(-count);
    return wanted < 0 ? shown.toUpperCase() : shown;
  },
});
