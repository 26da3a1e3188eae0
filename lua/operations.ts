// Lua's operators: on numbers, on strings, and on values with metamethods.

import { OperationError, WrongTypeError } from './errors.js';
import type { Heap } from './heap.js';
import { Closure, type Machine, Native, Userdata } from './machine.js';
import { numberText, parseNumber, stepsOfText } from './numbers.js';
import { LuaTable } from './table.js';
import { power, stepsOfPower } from './transcendentals.js';
import { isTrue, typeNameOf, type Value } from './values.js';

/** How many tables may follow each other by `__index`. */
const chainMax = 100;
const stringBytes = 24;
/** V8 refuses strings that are not much longer than this. */
const joinedLengthMax = 2 ** 28;
/** No number that Lua prints is longer. */
const numeralLengthMax = 512;
/** Longer numerals are read only where their steps are counted. */
const shortNumeralMax = 64;

export function index(machine: Machine, object: Value, key: Value): Value {
  let holder = object;
  for (let i = 0; i < chainMax; i++) {
    let handler: Value;
    if (holder instanceof LuaTable) {
      const value = holder.get(key);
      if (value !== undefined || holder.metatable === undefined) return value;
      handler = holder.metatable.get('__index');
      if (handler === undefined) return undefined;
    } else {
      handler = machine.metamethod(holder, '__index');
      if (handler === undefined) throw new WrongTypeError('index', holder);
    }
    if (isFunction(handler)) return machine.call(handler, [holder, key])[0];
    machine.heap.spend(1);
    holder = handler;
  }
  throw new OperationError('loop in gettable');
}

export function setIndex(machine: Machine, object: Value, key: Value, value: Value): void {
  let holder = object;
  for (let i = 0; i < chainMax; i++) {
    let handler: Value;
    if (holder instanceof LuaTable) {
      if (holder.isReadonly) throw new OperationError(readonlyTable);
      const { metatable } = holder;
      handler = metatable?.get('__newindex');
      if (handler === undefined || holder.get(key) !== undefined) {
        holder.set(key, value);
        return;
      }
    } else {
      handler = machine.metamethod(holder, '__newindex');
      if (handler === undefined) throw new WrongTypeError('index', holder);
    }
    if (isFunction(handler)) {
      machine.call(handler, [holder, key, value]);
      return;
    }
    machine.heap.spend(1);
    holder = handler;
  }
  throw new OperationError('loop in settable');
}

/** For a library function, which ignores metamethods. */
export function rawSet(table: LuaTable, key: Value, value: Value): void {
  if (table.isReadonly) throw new OperationError(readonlyTable);
  table.set(key, value);
}

export const readonlyTable = 'Attempt to modify a readonly table';

export function isFunction(value: Value): boolean {
  return value instanceof Closure || value instanceof Native;
}

// ------------------------------------------------------------------------------ numbers

export type Arithmetic = '__add' | '__sub' | '__mul' | '__div' | '__mod' | '__pow' | '__unm';

const arithmetics: Readonly<Record<Arithmetic, (a: number, b: number) => number>> = {
  __add: (a, b) => a + b,
  __sub: (a, b) => a - b,
  __mul: (a, b) => a * b,
  __div: (a, b) => a / b,
  __mod: modulo,
  __pow: power,
  __unm: (a) => -a,
};

export function modulo(a: number, b: number): number {
  return a - Math.floor(a / b) * b;
}

/** For operands that are not both numbers. For `__unm` they are the same. */
export function calculate(machine: Machine, event: Arithmetic, a: Value, b: Value): Value {
  if (typeof a === 'string') machine.heap.spend(a.length >> 2);
  if (typeof b === 'string') machine.heap.spend(b.length >> 2);
  const left = toNumber(a, numeralLengthMax);
  const right = toNumber(b, numeralLengthMax);
  if (left !== undefined && right !== undefined) {
    if (event === '__pow') machine.heap.spend(stepsOfPower(left, right));
    return arithmetics[event](left, right);
  }
  const handler = machine.metamethod(a, event) ?? machine.metamethod(b, event);
  if (handler !== undefined) return machine.call(handler, [a, b])[0];
  const isLeftWrong = left === undefined;
  throw new WrongTypeError('perform arithmetic on', isLeftWrong ? a : b, isLeftWrong ? 0 : 1);
}

/** A number, or a string that reads as one. */
export function toNumber(value: Value, lengthMax = shortNumeralMax): number | undefined {
  if (typeof value === 'number') return value;
  const isNumeral = typeof value === 'string' && value.length <= lengthMax;
  return isNumeral ? parseNumber(value) : undefined;
}

/** As `toNumber`, for a text of any length that is a number. */
export function readNumber({ heap }: Machine, value: Value): number | undefined {
  if (typeof value === 'string') heap.spend(Math.min(value.length, numeralLengthMax) >> 2);
  return toNumber(value, numeralLengthMax);
}

// ------------------------------------------------------------------------------ strings

/** A string or a number. */
export function toText(heap: Heap, value: Value): string | undefined {
  if (typeof value === 'string') return value;
  if (typeof value !== 'number') return undefined;
  heap.spend(stepsOfText(value));
  return numberText(value);
}

function isText(value: Value): boolean {
  return typeof value === 'string' || typeof value === 'number';
}

/** Takes at least two values. */
export function concatenate(machine: Machine, values: readonly Value[]): Value {
  let length = stringBytes;
  let joined = '';
  for (const value of values) {
    const text = toText(machine.heap, value);
    if (text === undefined) return concatenateFromRight(machine, values);
    length += text.length;
    if (length > joinedLengthMax) machine.heap.allocate(length);
    joined += text;
  }
  machine.heap.allocate(length);
  return joined;
}

/** Two values at a time, because one of them may have a metamethod. */
function concatenateFromRight(machine: Machine, values: readonly Value[]): Value {
  let right = values.at(-1);
  for (let at = values.length - 2; at >= 0; at--) {
    const left = values[at];
    const isLeftText = isText(left);
    if (isLeftText && isText(right)) {
      right = concatenate(machine, [left, right]);
      continue;
    }
    const handler = machine.metamethod(left, '__concat') ?? machine.metamethod(right, '__concat');
    if (handler === undefined) {
      throw new WrongTypeError('concatenate', isLeftText ? right : left, isLeftText ? at + 1 : at);
    }
    right = machine.call(handler, [left, right])[0];
  }
  return right;
}

export function lengthOf(machine: Machine, value: Value): Value {
  if (typeof value === 'string') return value.length;
  if (value instanceof LuaTable) return value.length;
  const handler = machine.metamethod(value, '__len');
  if (handler === undefined) throw new WrongTypeError('get length of', value);
  return machine.call(handler, [value])[0];
}

// ------------------------------------------------------------------------------ comparisons

/** As `===`. Long strings are compared byte by byte, unless they are the same one. */
export function isSame({ heap }: Machine, a: Value, b: Value): boolean {
  if (typeof a === 'string' && typeof b === 'string' && a.length === b.length) {
    heap.spend(a.length >> 6);
  }
  return a === b;
}

export function isEqual(machine: Machine, a: Value, b: Value): boolean {
  if (isSame(machine, a, b)) return true;
  const areTables = a instanceof LuaTable && b instanceof LuaTable;
  if (!areTables && !(a instanceof Userdata && b instanceof Userdata)) return false;
  const handler = a.metatable?.get('__eq');
  if (handler === undefined || b.metatable?.get('__eq') !== handler) return false;
  return isTrue(machine.call(handler, [a, b])[0]);
}

export function isLess(machine: Machine, a: Value, b: Value): boolean {
  if (typeof a === 'number' && typeof b === 'number') return a < b;
  if (typeof a === 'string' && typeof b === 'string') return areOrdered(machine, a, b, a < b);
  const handler = orderHandler(machine, '__lt', a, b);
  if (handler === undefined) throw orderError(a, b);
  return isTrue(machine.call(handler, [a, b])[0]);
}

export function isLessOrEqual(machine: Machine, a: Value, b: Value): boolean {
  if (typeof a === 'number' && typeof b === 'number') return a <= b;
  if (typeof a === 'string' && typeof b === 'string') return areOrdered(machine, a, b, a <= b);
  const handler = orderHandler(machine, '__le', a, b);
  if (handler !== undefined) return isTrue(machine.call(handler, [a, b])[0]);
  const opposite = orderHandler(machine, '__lt', b, a);
  if (opposite === undefined) throw orderError(a, b);
  return !isTrue(machine.call(opposite, [b, a])[0]);
}

function areOrdered(machine: Machine, a: string, b: string, result: boolean): boolean {
  machine.heap.spend(Math.min(a.length, b.length) >> 6);
  return result;
}

/** Both values must have the same handler. */
function orderHandler(machine: Machine, event: string, a: Value, b: Value): Value {
  if (typeNameOf(a) !== typeNameOf(b)) return undefined;
  const handler = machine.metamethod(a, event);
  return handler === machine.metamethod(b, event) ? handler : undefined;
}

function orderError(a: Value, b: Value): OperationError {
  const left = typeNameOf(a);
  const right = typeNameOf(b);
  return new OperationError(
    left === right
      ? `attempt to compare two ${left} values`
      : `attempt to compare ${left} with ${right}`,
  );
}
