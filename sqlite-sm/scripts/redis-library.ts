// The table `redis` of scripts.
// https://redis.io/docs/latest/develop/interact/programmability/lua-api/#redis-object

import type { Buffer } from 'node:buffer';
import { createHash } from 'node:crypto';
import {
  environmentFunctions,
  exactNumberText,
  jsonLibraryWithArrays,
  LuaError,
  LuaTable,
  type Machine,
  makeGlobals,
  makeLibrary,
  type NativeBody,
  stepsOfText,
  type Value,
} from '../../lua/index.js';
import { isErrorReply } from '../../resp/internal.js';
import { tableWith, toValue } from '../script-compiler/conversions.js';
import {
  failure,
  log,
  logLevels,
  numberOf,
  presentVersion,
  raised,
  releasedVersion,
  version74,
} from '../script-compiler/redis-log.js';
import { argumentBytes } from '../script-compiler/short-texts.js';
import type { ScriptCalls } from './script-calls.js';

type Arguments = readonly Value[];

function call(machine: Machine, args: Arguments, raises: boolean): Value {
  const calls = machine.host as ScriptCalls;
  const given = argumentsOf(machine, args);
  if (given instanceof LuaTable) {
    if (raises) throw new LuaError(given);
    return given;
  }
  const reply = calls.call(given);
  const value = toValue(machine.heap, reply, calls.protocol);
  if (raises && isErrorReply(reply)) throw new LuaError(value);
  return value;
}

/** The arguments of a command, or an error. */
function argumentsOf(machine: Machine, args: Arguments): readonly Buffer[] | LuaTable {
  if (args.length === 0) {
    return failure(machine, 'Please specify at least one argument for this redis lib call');
  }
  const given: Buffer[] = [];
  for (const arg of args) {
    const text = typeof arg === 'number' ? exactNumberText(arg) : arg;
    if (typeof text !== 'string') {
      return failure(machine, 'Lua redis lib command arguments must be strings or integers');
    }
    if (typeof arg === 'number') machine.heap.spend(stepsOfText(arg));
    machine.heap.allocate(text.length);
    given.push(argumentBytes(text));
  }
  return given;
}

function aclCheckCmd(machine: Machine, args: Arguments): Value {
  const calls = machine.host as ScriptCalls;
  if (!calls.keyspace.features.scriptUsers) return true;
  const given = argumentsOf(machine, args);
  if (given instanceof LuaTable) throw new LuaError(given);
  const verdict = calls.mayCall(given);
  if (typeof verdict === 'boolean') return verdict;
  const mistake = verdict === 'unknown' ? 'Invalid command passed to' : 'Wrong number of args for';
  throw raised(machine, `${mistake} redis.acl_check_cmd()`);
}

/** A script can wait for five of these seconds before it reaches its step limit. */
const stepsPerSecond = 10_000_000;

/** Processor time differs between replicas, so `os.clock` counts the steps of the script. */
const osLibrary = makeLibrary({
  clock: ({ host }) => (host as ScriptCalls).stepsUsed / stepsPerSecond,
});

function sha1hex(machine: Machine, args: Arguments): Value {
  if (args.length !== 1) throw raised(machine, 'wrong number of arguments');
  const text = typeof args[0] === 'number' ? exactNumberText(args[0]) : args[0];
  const source = typeof text === 'string' ? text : '';
  machine.heap.spend(200 + (source.length >> 2));
  return createHash('sha1').update(source, 'latin1').digest('hex');
}

function errorReply(machine: Machine, args: Arguments): Value {
  const [text] = args;
  if (args.length !== 1 || typeof text !== 'string') {
    return failure(machine, 'wrong number or type of arguments');
  }
  machine.heap.spend(text.length >> 2);
  let end = text.length;
  while (end > 0 && (text[end - 1] === '\r' || text[end - 1] === '\n')) end--;
  const plain = text.slice(0, end).replace(/^-?[\r\n]*/, '');
  return tableWith(machine.heap, 'err', plain.includes(' ') ? plain : `ERR ${plain}`);
}

function statusReply(machine: Machine, args: Arguments): Value {
  const [text] = args;
  return args.length === 1 && typeof text === 'string'
    ? tableWith(machine.heap, 'ok', text)
    : failure(machine, 'wrong number or type of arguments');
}

function setresp(machine: Machine, args: Arguments): Value[] {
  if (args.length !== 1) throw raised(machine, 'redis.setresp() requires one argument.');
  const version = Math.trunc(numberOf(args[0]));
  if (version !== 2 && version !== 3) throw raised(machine, 'RESP version must be 2 or 3.');
  (machine.host as ScriptCalls).protocol = version;
  return [];
}

function setRepl(machine: Machine, args: Arguments): Value[] {
  if (args.length !== 1) throw raised(machine, 'redis.set_repl() requires one argument.');
  if ((numberOf(args[0]) & ~3) !== 0) {
    const flags = 'Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE.';
    throw raised(machine, `Invalid replication flags. ${flags}`);
  }
  return [];
}

const functions: Readonly<Record<string, NativeBody>> = {
  acl_check_cmd: aclCheckCmd,
  breakpoint: () => false,
  call: (machine, args) => call(machine, args, true),
  debug: () => [],
  error_reply: errorReply,
  log,
  pcall: (machine, args) => call(machine, args, false),
  // Replicas run the script itself.
  replicate_commands: () => true,
  set_repl: setRepl,
  setresp,
  sha1hex,
  status_reply: statusReply,
};

const constants = (version: typeof presentVersion) => ({
  ...logLevels,
  REPL_NONE: 0,
  REPL_AOF: 1,
  REPL_SLAVE: 2,
  REPL_REPLICA: 2,
  REPL_ALL: 3,
  ...version,
});

/** Names that scripts have, and functions do not. */
const ofScripts = ['breakpoint', 'debug', 'replicate_commands'];

const ofFunctions = Object.fromEntries(
  Object.entries(functions).filter(([name]) => !ofScripts.includes(name)),
);

/**
 * The global variables of scripts, and those of functions, which get keys and arguments otherwise.
 */
function globalsWith(version: typeof presentVersion, additions: Readonly<Record<string, Value>>) {
  const [scripts, called] = [functions, ofFunctions].map((named) => {
    const redis = makeLibrary(named, constants(version));
    return makeGlobals({ redis, server: redis, ...additions });
  });
  return { scripts: scripts!, functions: called! };
}

export const presentGlobals = globalsWith(presentVersion, {
  ...environmentFunctions,
  cjson: jsonLibraryWithArrays,
  os: osLibrary,
});
/** Without the feature `redis88Scripts`. */
export const globalsWithoutOs = globalsWith(presentVersion, environmentFunctions);
/** Without the feature `redis88Commands`. */
export const globals74 = globalsWith(version74, environmentFunctions);
/** Without the feature `correctedLua`. */
export const releasedGlobals = globalsWith(releasedVersion, {});
