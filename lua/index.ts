// Lua 5.1, as Redis has it. See README.md.

export { compile } from './compiler.js';
export { BudgetError, LuaError, LuaSyntaxError } from './errors.js';
export { makeGlobals, makeStrict } from './globals.js';
export { Heap, type HeapLimits } from './heap.js';
export type { TokenCount } from './lexer.js';
export { environmentFunctions } from './libraries/environments.js';
export { jsonLibraryWithArrays } from './libraries/json.js';
export { makeLibrary } from './libraries/library.js';
export { stringMetatable } from './libraries/strings.js';
export { measureOf } from './live-bytes.js';
export { Closure, Machine, type NativeBody, type Prototype } from './machine.js';
export { exactNumberText, stepsOfText } from './numbers.js';
export { toText } from './operations.js';
export { LuaTable } from './table.js';
export { hashedLengthMax } from './text.js';
export { power, stepsOfPower } from './transcendentals.js';
export { typeNameOf, type Value } from './values.js';
