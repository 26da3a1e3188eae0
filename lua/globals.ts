// The global variables of Lua code.

import { CallError } from './errors.js';
import { checkTable } from './libraries/arguments.js';
import { baseFunctions, iterators } from './libraries/base.js';
import { bitLibrary } from './libraries/bits.js';
import { coroutineLibrary } from './libraries/coroutines.js';
import { jsonLibrary } from './libraries/json.js';
import { libraryHeap } from './libraries/library.js';
import { mathLibrary } from './libraries/mathematics.js';
import { messagePackLibrary } from './libraries/messagepack.js';
import { stringLibrary } from './libraries/strings.js';
import { structLibrary } from './libraries/structures.js';
import { tableLibrary } from './libraries/tables.js';
import { type Machine, Native } from './machine.js';
import { toText } from './operations.js';
import { LuaTable } from './table.js';
import type { Value } from './values.js';

/**
 * A table for any number of runs. Lua code cannot change it, and a name that it does not have is an
 * error. `additions`: more variables than the library has. The order of `pairs` depends on theirs.
 */
export function makeGlobals(additions: Readonly<Record<string, Value>>): LuaTable {
  const globals = new LuaTable(libraryHeap);
  const next = new Native(iterators.next);
  const nextIndex = new Native(iterators.nextIndex);
  for (const [name, run] of Object.entries(baseFunctions)) globals.set(name, new Native(run));
  const values: Readonly<Record<string, Value>> = {
    _G: globals,
    _VERSION: 'Lua 5.1',
    pairs: new Native((_, args) => [next, checkTable(args, 1), undefined]),
    ipairs: new Native((_, args) => [nextIndex, checkTable(args, 1), 0]),
    bit: bitLibrary,
    cjson: jsonLibrary,
    cmsgpack: messagePackLibrary,
    coroutine: coroutineLibrary,
    math: mathLibrary,
    string: stringLibrary,
    struct: structLibrary,
    table: tableLibrary,
    ...additions,
  };
  for (const [name, value] of Object.entries(values)) globals.set(name, value);
  return makeStrict(globals);
}

/** Lua code cannot change the table from now on, and a name that it does not have is an error. */
export function makeStrict(table: LuaTable): LuaTable {
  const metatable = new LuaTable(libraryHeap);
  metatable.set('__index', new Native(refuseUnknown));
  metatable.isReadonly = true;
  table.metatable = metatable;
  table.isReadonly = true;
  return table;
}

function refuseUnknown({ heap }: Machine, args: readonly Value[]): never {
  const name = toText(heap, args[1]);
  if (name === undefined) throw new CallError('The name of a global variable must be a string');
  throw new CallError(`Script attempted to access nonexistent global variable '${name}'`);
}
