// https://www.lua.org/manual/5.1/manual.html#5.1, without what reads files or prints.

import { compile } from '../compiler.js';
import { ArgumentError, CallError, LuaError, LuaSyntaxError, OperationError } from '../errors.js';
import { Closure, type Machine, type NativeBody, placeText, Userdata } from '../machine.js';
import { isSame, rawSet, readNumber, readonlyTable, toText } from '../operations.js';
import { prices } from '../prices.js';
import { LuaTable } from '../table.js';
import { isTrue, LuaObject, typeNameOf, type Value } from '../values.js';
import {
  type Arguments,
  checkAny,
  checkFunction,
  checkInt,
  checkOption,
  checkTable,
  checkText,
  optional,
  optionalText,
} from './arguments.js';
import { checkResultCount } from './strings.js';

function assert({ heap }: Machine, args: Arguments): Arguments {
  if (isTrue(checkAny(args, 1))) return args;
  throw new CallError(optionalText(heap, args, 2, 'assertion failed!'));
}

function error(machine: Machine, args: Arguments): never {
  const level = optional(args, 2, checkInt, 1);
  const [value] = args;
  const isText = typeof value === 'string' || typeof value === 'number';
  if (!isText || level <= 0) throw new LuaError(value);
  throw new LuaError(placeText(machine.placeAt(level)) + toText(machine.heap, value));
}

/** Returns true and the results, or false and the value of the error that was caught. */
function protect(
  machine: Machine,
  run: () => readonly Value[],
  handle: (value: Value) => Value,
): readonly Value[] {
  const { heap } = machine;
  try {
    return [true, ...run()];
  } catch (error) {
    const { value } = machine.caught(error);
    heap.spend(prices.error);
    if (typeof value === 'string') heap.allocate(value.length);
    return [false, handle(value)];
  }
}

/** An error of a command is a table, and was a string in earlier versions of Redis. */
function textOfError(value: Value): Value {
  const text = value instanceof LuaTable ? value.get('err') : undefined;
  return typeof text === 'string' || typeof text === 'number' ? text : value;
}

function pcall(machine: Machine, args: Arguments): readonly Value[] {
  return protect(machine, () => machine.call(checkAny(args, 1), args.slice(1)), textOfError);
}

function xpcall(machine: Machine, args: Arguments): readonly Value[] {
  checkAny(args, 2);
  const [body, handler] = args;
  return protect(
    machine,
    () => machine.call(body, []),
    (value) => machine.call(handler, [value])[0],
  );
}

// ------------------------------------------------------------------------------ conversions

function tonumber(machine: Machine, args: Arguments): Value {
  const base = optional(args, 2, checkInt, 10);
  if (base === 10) return readNumber(machine, checkAny(args, 1));
  const { heap } = machine;
  const text = checkText(heap, args, 1);
  if (base < 2 || base > 36) throw new ArgumentError(2, 'base out of range');
  heap.spend(8 * text.length);
  const match = /^[ \t-\r]*([+-]?)(?:0x(?=[\da-f]))?([\da-z]+)[ \t-\r]*$/i.exec(text);
  const digits = match?.[2]?.toLowerCase() ?? '';
  const most = 2n ** 64n - 1n;
  let number = 0n;
  for (const character of digits) {
    const digit = Number.parseInt(character, 36);
    if (digit >= base) return undefined;
    if (number <= most) number = number * BigInt(base) + BigInt(digit);
  }
  if (digits === '') return undefined;
  const magnitude = number > most ? most : number;
  return Number(match?.[1] === '-' ? BigInt.asUintN(64, -magnitude) : magnitude);
}

function tostring(machine: Machine, args: Arguments): Value {
  const value = checkAny(args, 1);
  const handler = machine.metamethod(value, '__tostring');
  if (handler !== undefined) return machine.call(handler, [value])[0];
  if (typeof value === 'number') return toText(machine.heap, value);
  if (value instanceof LuaObject) return `${value.typeName}: ${addressOf(machine, value)}`;
  return value === undefined ? 'nil' : String(value);
}

/** Stands for what a JSON null becomes. */
export const nullPointer = new Userdata();

function addressOf({ heap }: Machine, value: LuaObject): string {
  if (value === nullPointer) return '(nil)';
  return `0x${(0x7f0000000000 + 64 * heap.numberOf(value)).toString(16)}`;
}

// ------------------------------------------------------------------------------ tables

function next(_: Machine, args: Arguments): Value | Value[] {
  const table = checkTable(args, 1);
  const position = table.after(table.positionOf(args[1]));
  return position < 0 ? undefined : [table.keyAt(position), table.valueAt(position)];
}

function nextIndex(_: Machine, args: Arguments): Value | Value[] {
  const at = checkInt(args, 2) + 1;
  const value = checkTable(args, 1).get(at);
  return value === undefined ? [] : [at, value];
}

function unpack({ heap }: Machine, args: Arguments): Value[] {
  const table = checkTable(args, 1);
  const first = optional(args, 2, checkInt, 1);
  const last = optional(args, 3, checkInt, table.length);
  if (first > last) return [];
  checkResultCount(last - first + 1, 'too many results to unpack');
  heap.spend(last - first);
  return Array.from({ length: last - first + 1 }, (_unused, at) => table.get(first + at));
}

function select(_: Machine, args: Arguments): Value | Value[] {
  const [first] = args;
  if (typeof first === 'string' && first.startsWith('#')) return args.length - 1;
  const given = checkInt(args, 1);
  const position = given < 0 ? args.length + given : Math.min(given, args.length);
  if (position < 1) throw new ArgumentError(1, 'index out of range');
  return args.slice(position);
}

function getmetatable(machine: Machine, args: Arguments): Value {
  const metatable = machine.metatableOf(checkAny(args, 1));
  return metatable?.get('__metatable') ?? metatable;
}

function setmetatable(_: Machine, args: Arguments): Value {
  const table = checkTable(args, 1);
  const metatable = args[1];
  if (args.length < 2 || !(metatable === undefined || metatable instanceof LuaTable)) {
    throw new ArgumentError(2, 'nil or table expected');
  }
  if (table.metatable?.get('__metatable') !== undefined) {
    throw new CallError('cannot change a protected metatable');
  }
  if (table.isReadonly) throw new OperationError(readonlyTable);
  table.metatable = metatable;
  return table;
}

// ------------------------------------------------------------------------------ functions

function load(machine: Machine, source: string, chunkName: string): Value | Value[] {
  machine.heap.spend(400 + 12 * source.length);
  machine.heap.allocate(20 * source.length);
  try {
    return new Closure(compile(source, chunkName), [], machine.environment);
  } catch (caught) {
    if (caught instanceof LuaSyntaxError) return [undefined, caught.text];
    throw caught;
  }
}

function loadPieces(machine: Machine, args: Arguments): Value | Value[] {
  const chunkName = optionalText(machine.heap, args, 2, '=(load)');
  const read = checkFunction(args, 1);
  let source = '';
  for (;;) {
    const [piece] = machine.call(read, []);
    if (piece === undefined || piece === '') return load(machine, source, chunkName);
    if (typeof piece !== 'string') throw new CallError('reader function must return a string');
    machine.heap.allocate(piece.length);
    source += piece;
  }
}

/** Memory is managed by JavaScript: a script that measures it gets a number, and no more. */
function collectgarbage({ heap }: Machine, args: Arguments): Value {
  const option = args[0] === undefined ? 'collect' : checkOption(heap, args, 1, collectorOptions);
  if (option === 'count') return heap.measure() / 1024;
  return option === 'step' ? true : 0;
}

const collectorOptions = ['stop', 'restart', 'collect', 'count', 'step', 'setpause', 'setstepmul'];

export const baseFunctions: Readonly<Record<string, NativeBody>> = {
  assert,
  collectgarbage,
  error,
  gcinfo: ({ heap }) => Math.floor(heap.measure() / 1024),
  getmetatable,
  load: loadPieces,
  loadstring: (machine, args) => {
    const source = checkText(machine.heap, args, 1);
    return load(machine, source, optionalText(machine.heap, args, 2, source));
  },
  next,
  pcall,
  rawequal: (machine, args) => isSame(machine, checkAny(args, 1), checkAny(args, 2)),
  rawget: (_, args) => checkTable(args, 1).get(checkAny(args, 2)),
  rawset: (_, args) => {
    const table = checkTable(args, 1);
    rawSet(table, checkAny(args, 2), checkAny(args, 3));
    return table;
  },
  select,
  setmetatable,
  tonumber,
  tostring,
  type: (_, args) => typeNameOf(checkAny(args, 1)),
  unpack,
  xpcall,
};

/** `pairs` and `ipairs` give out these. */
export const iterators: Readonly<Record<'next' | 'nextIndex', NativeBody>> = { next, nextIndex };
