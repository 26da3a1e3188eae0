// The global variables of a library's code while it runs by itself: it can register functions, and
// hardly more. So what it does depends on its text alone.
// https://redis.io/docs/latest/develop/interact/programmability/lua-api/#redis.register_function

import {
  LuaTable,
  type Machine,
  makeLibrary,
  makeStrict,
  toText,
  typeNameOf,
  type Value,
} from '../../lua/index.js';
import { NameMap } from '../base/name-collections.js';
import { log, logLevels, raised, releasedVersion, version74 } from './redis-log.js';
import { scriptFlags } from './script.js';

export interface LibraryFunction {
  readonly name: string;
  /** Its bytes, each as a character. */
  readonly description: string | undefined;
  readonly flags: ReadonlySet<string>;
}

interface Registered extends LibraryFunction {
  readonly callback: Value;
}

/** The functions that the running code has registered. It is the `host` of its machine. */
export class Registration {
  /** By name, in lower case: FCALL finds them in any case. */
  readonly functions = new NameMap<Registered>();
}

export const wrongName =
  'Library names can only contain letters, numbers, or underscores(_) and must be at least one ' +
  'character long';

export function isName(text: string): boolean {
  return /^\w+$/.test(text);
}

function registerFunction(machine: Machine, args: readonly Value[]): Value[] {
  const { host } = machine;
  if (!(host instanceof Registration)) {
    throw raised(machine, 'redis.register_function can only be called on FUNCTION LOAD command');
  }
  if (args.length < 1 || args.length > 2) {
    throw raised(machine, 'wrong number of arguments to redis.register_function');
  }
  const given = args.length === 1 ? readNamed(machine, args[0]) : readPositional(machine, args);
  if (typeof given === 'string') throw raised(machine, given);
  if (!isName(given.name)) throw raised(machine, wrongName);
  const key = given.name.toLowerCase();
  if (host.functions.has(key)) throw raised(machine, 'Function already exists in the library');
  host.functions.set(key, given);
  return [];
}

/** These return a text when something is wrong. */
function readPositional({ heap }: Machine, args: readonly Value[]): Registered | string {
  const name = toText(heap, args[0]);
  if (name === undefined) return 'first argument to redis.register_function must be a string';
  if (typeNameOf(args[1]) !== 'function') {
    return 'second argument to redis.register_function must be a function';
  }
  return { name, description: undefined, flags: new Set(), callback: args[1] };
}

function readNamed({ heap }: Machine, table: Value): Registered | string {
  if (!(table instanceof LuaTable)) {
    return (
      'calling redis.register_function with a single argument is only applicable to Lua table ' +
      '(representing named arguments).'
    );
  }
  let name: string | undefined;
  let description: string | undefined;
  let callback: Value;
  let flags: ReadonlySet<string> = new Set();
  for (let at = table.after(-1); at >= 0; at = table.after(at)) {
    const key = toText(heap, table.keyAt(at));
    const value = table.valueAt(at);
    switch (key?.toLowerCase()) {
      case undefined:
        return 'named argument key given to redis.register_function is not a string';
      case 'function_name':
        name = toText(heap, value);
        if (name === undefined) {
          return 'function_name argument given to redis.register_function must be a string';
        }
        break;
      case 'description':
        description = toText(heap, value);
        if (description === undefined) {
          return 'description argument given to redis.register_function must be a string';
        }
        break;
      case 'callback':
        callback = value;
        if (typeNameOf(callback) !== 'function') {
          return 'callback argument given to redis.register_function must be a function';
        }
        break;
      case 'flags': {
        if (!(value instanceof LuaTable)) {
          return (
            'flags argument to redis.register_function must be a table ' +
            'representing function flags'
          );
        }
        const known = readFlags(value);
        if (known === undefined) return 'unknown flag given';
        flags = known;
        break;
      }
      default:
        return 'unknown argument given to redis.register_function';
    }
  }
  if (name === undefined) return 'redis.register_function must get a function name argument';
  if (callback === undefined) return 'redis.register_function must get a callback argument';
  return { name, description, flags, callback };
}

function readFlags(table: LuaTable): ReadonlySet<string> | undefined {
  const flags = new Set<string>();
  for (let at = 1; ; at++) {
    const flag = table.get(at);
    if (flag === undefined) return flags;
    const known = typeof flag === 'string' ? flag.toLowerCase() : '';
    if (!scriptFlags.includes(known)) return undefined;
    flags.add(known);
  }
}

function globalsWith(version: typeof version74, hasServer = true): LuaTable {
  const functions = { log, register_function: registerFunction };
  const redis = makeStrict(makeLibrary(functions, { ...logLevels, ...version }));
  return makeStrict(makeLibrary({}, hasServer ? { redis, server: redis } : { redis }));
}

/** The version is fixed: a stored library must register the same functions after an upgrade. */
export const registrationGlobals = globalsWith(version74);
/** To find out whether a Redis can load a library. */
export const redisRegistrationGlobals = globalsWith(version74, false);
/** Without the feature `correctedLua`. */
export const releasedRegistrationGlobals = globalsWith(releasedVersion);
