// Which table has the global variables of a function: `getfenv` and `setfenv`. And `newproxy`, an
// object that is nothing but its metatable.
// https://www.lua.org/manual/5.1/manual.html#pdf-setfenv
//
// What they change is gone after the run. The table of the library itself cannot be changed, and
// `__gc` of a proxy is never called, because the time of that differs between replicas.

import { ArgumentError, CallError } from '../errors.js';
import { Closure, type Machine, Native, Userdata } from '../machine.js';
import { isFunction } from '../operations.js';
import { LuaTable } from '../table.js';
import type { Value } from '../values.js';
import { type Arguments, checkInt, checkTable, optional } from './arguments.js';

/** A function, or one that runs now, by its level. Undefined: of the library. */
function functionOf(machine: Machine, args: Arguments, level: number): Closure | undefined {
  const [given] = args;
  if (given instanceof Closure) return given;
  if (given instanceof Native || level === 0) return undefined;
  if (level < 0) throw new ArgumentError(1, 'level must be non-negative');
  const found = machine.functionAt(level);
  if (found === null) throw new ArgumentError(1, 'invalid level');
  return found;
}

function getfenv(machine: Machine, args: Arguments): Value {
  const level = isFunction(args[0]) ? 0 : optional(args, 1, checkInt, 1);
  const found = functionOf(machine, args, level);
  const environment = found === undefined ? machine.environment : found.environment;
  return environment ?? machine.globals;
}

function setfenv(machine: Machine, args: Arguments): Value | Value[] {
  const table = checkTable(args, 2);
  const level = isFunction(args[0]) ? 1 : checkInt(args, 1);
  if (level === 0) {
    machine.environment = table;
    return [];
  }
  const found = functionOf(machine, args, level);
  if (found === undefined)
    throw new CallError("'setfenv' cannot change environment of given object");
  found.environment = table;
  return found;
}

const proxyBytes = 40;

/** `newproxy(true)` has a metatable of its own, `newproxy(proxy)` that of another. */
function newproxy({ heap }: Machine, args: Arguments): Value {
  const [given] = args;
  heap.allocate(proxyBytes);
  if (given === undefined || given === false) return new Userdata();
  if (given === true) return new Userdata(new LuaTable(heap));
  if (given instanceof Userdata && given.metatable !== undefined) {
    return new Userdata(given.metatable);
  }
  throw new ArgumentError(1, 'boolean or proxy expected');
}

/** For `makeGlobals`, where a program wants them. */
export const environmentFunctions: Readonly<Record<string, Value>> = {
  getfenv: new Native(getfenv),
  setfenv: new Native(setfenv),
  newproxy: new Native(newproxy),
};
