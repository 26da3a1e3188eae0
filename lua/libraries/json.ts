// `cjson`: https://kyne.au/~mark/software/lua-cjson-manual.html
//
// Whether a table becomes an array or an object, and how a number is written, ends up in what
// scripts store. So all of it is as in version 2.1, with Redis' settings.

import { ArgumentError, CallError } from '../errors.js';
import type { Machine, NativeBody } from '../machine.js';
import { generalText, stepsOfText } from '../numbers.js';
import { prices } from '../prices.js';
import { LuaTable } from '../table.js';
import { isTrue, typeNameOf, type Value } from '../values.js';
import { type Arguments, checkInt, checkOption, checkText } from './arguments.js';
import { nullPointer } from './base.js';
import { JsonReader } from './json-reader.js';
import { makeLibrary } from './library.js';

interface Settings {
  /** A table with few of its indices becomes an object instead of an error. */
  convertsSparse: boolean;
  sparseRatio: number;
  sparseSafe: number;
  encodeDepthMax: number;
  decodeDepthMax: number;
  precision: number;
  keepsBuffer: boolean;
  encodesInvalid: boolean | 'null';
  decodesInvalid: boolean;
  /** Whether decoded arrays get `arrayMetatable`. Undefined in a library without this setting. */
  marksArrays: boolean | undefined;
}

const defaults: Settings = {
  convertsSparse: false,
  sparseRatio: 2,
  sparseSafe: 10,
  encodeDepthMax: 1000,
  decodeDepthMax: 1000,
  precision: 14,
  keepsBuffer: true,
  encodesInvalid: false,
  decodesInvalid: true,
  marksArrays: undefined,
};

/** A table whose metatable has this field is encoded as an array, even if it is empty. */
const arrayMark = '__is_cjson_array';
const arrayMetatable = makeLibrary({}, { [arrayMark]: true });

/** JavaScript's stack has no room for more, whatever a script sets. */
const depthMax = 500;

// ------------------------------------------------------------------------------ encoding

const escapes: Readonly<Record<string, string>> = {
  '\b': '\\b',
  '\t': '\\t',
  '\n': '\\n',
  '\f': '\\f',
  '\r': '\\r',
  '"': '\\"',
  '/': '\\/',
  '\\': '\\\\',
};

const needsEscape = /["/\\]|[^ -~\x80-\xff]/g;

/** JavaScript looks for all matches before it replaces the first. */
const pieceLength = 4096;

function encodeText(machine: Machine, text: string): string {
  if (text.length <= pieceLength) return `"${escaped(machine, text)}"`;
  const pieces: string[] = [];
  for (let at = 0; at < text.length; at += pieceLength) {
    pieces.push(escaped(machine, text.slice(at, at + pieceLength)));
  }
  return `"${pieces.join('')}"`;
}

function escaped({ heap }: Machine, text: string): string {
  if (text.search(needsEscape) < 0) return text;
  return text.replace(needsEscape, (character) => {
    heap.spend(prices.encodedJsonEscape);
    const code = character.charCodeAt(0).toString(16).padStart(4, '0');
    return escapes[character] ?? `\\u${code}`;
  });
}

function cannot(value: Value, reason: string): CallError {
  return new CallError(`Cannot serialise ${typeNameOf(value)}: ${reason}`);
}

function encodeNumber(
  { heap }: Machine,
  value: number,
  { encodesInvalid, precision }: Settings,
): string {
  heap.spend(stepsOfText(value));
  if (!Number.isFinite(value)) {
    if (encodesInvalid === false) throw cannot(value, 'must not be NaN or Inf');
    if (encodesInvalid === 'null') return 'null';
    if (Number.isNaN(value)) return 'nan';
  }
  return generalText(value, precision);
}

/** The highest index of a table that is an array; 0 for an object. */
function arrayLength({ heap }: Machine, table: LuaTable, settings: Settings): number {
  let most = 0;
  let count = 0;
  for (let at = table.after(-1); at >= 0; at = table.after(at)) {
    heap.spend(1);
    const key = table.keyAt(at);
    if (typeof key !== 'number' || !Number.isInteger(key) || key < 1) return 0;
    most = Math.max(most, key);
    count++;
  }
  const { sparseRatio, sparseSafe, convertsSparse } = settings;
  const isSparse = sparseRatio > 0 && most > count * sparseRatio && most > sparseSafe;
  if (!isSparse) return most;
  if (!convertsSparse) throw cannot(table, 'excessively sparse array');
  return 0;
}

function encodeValue(machine: Machine, value: Value, settings: Settings, depth: number): string {
  machine.heap.spend(10);
  if (typeof value === 'string') {
    machine.heap.allocate(value.length + 2);
    machine.heap.spend(value.length >> 3);
    return encodeText(machine, value);
  }
  if (typeof value === 'number') return encodeNumber(machine, value, settings);
  if (typeof value === 'boolean') return String(value);
  if (value === undefined || value === nullPointer) return 'null';
  if (value instanceof LuaTable) return encodeTable(machine, value, settings, depth + 1);
  throw cannot(value, 'type not supported');
}

function encodeTable(machine: Machine, table: LuaTable, settings: Settings, depth: number): string {
  if (depth > Math.min(settings.encodeDepthMax, depthMax)) {
    throw new CallError(`Cannot serialise, excessive nesting (${settings.encodeDepthMax + 1})`);
  }
  const parts: string[] = [];
  const isMarked = settings.marksArrays !== undefined && isTrue(table.metatable?.get(arrayMark));
  const length = isMarked ? table.length : arrayLength(machine, table, settings);
  for (let at = 1; at <= length; at++) {
    parts.push(encodeValue(machine, table.get(at), settings, depth));
  }
  if (length > 0 || isMarked) return `[${parts.join(',')}]`;
  for (let at = table.after(-1); at >= 0; at = table.after(at)) {
    const key = table.keyAt(at);
    if (typeof key !== 'string' && typeof key !== 'number') {
      throw cannot(key, 'table key must be a number or string');
    }
    if (typeof key === 'string') {
      machine.heap.allocate(key.length + 2);
      machine.heap.spend(key.length >> 3);
    }
    const name =
      typeof key === 'string'
        ? encodeText(machine, key)
        : `"${encodeNumber(machine, key, settings)}"`;
    parts.push(`${name}:${encodeValue(machine, table.valueAt(at), settings, depth)}`);
  }
  return `{${parts.join(',')}}`;
}

// ------------------------------------------------------------------------------ the library

function checkCount(args: Arguments, most: number): void {
  if (args.length > most) throw new ArgumentError(most + 1, 'found too many arguments');
}

function checkSingle(args: Arguments): void {
  if (args.length !== 1) throw new ArgumentError(1, 'expected 1 argument');
}

function checkRange(args: Arguments, position: number, least: number, most: number): number {
  const number = checkInt(args, position);
  if (number >= least && number <= most) return number;
  throw new ArgumentError(1, `expected integer between ${least} and ${most}`);
}

function checkSwitch({ heap }: Machine, args: Arguments, position: number): boolean {
  const value = args[position - 1];
  return typeof value === 'boolean'
    ? value
    : checkOption(heap, args, position, ['off', 'on']) === 'on';
}

const intMax = 2 ** 31 - 1;

/** A function that sets something, if it has an argument, and returns it. */
function setting<Name extends keyof Settings>(
  settingsOf: SettingsOf,
  name: Name,
  check: (args: Arguments, machine: Machine) => Settings[Name],
): NativeBody {
  return (machine, args) => {
    checkCount(args, 1);
    const settings = settingsOf(machine);
    if (args[0] !== undefined) settings[name] = check(args, machine);
    return settings[name];
  };
}

type SettingsOf = (machine: Machine) => Settings;

function makeJson(settingsOf: SettingsOf, initial: Settings): LuaTable {
  return makeLibrary(
    {
      encode: (machine, args) => {
        checkSingle(args);
        return encodeValue(machine, args[0], settingsOf(machine), 0);
      },
      decode: (machine, args) => {
        checkSingle(args);
        const { decodeDepthMax, decodesInvalid, marksArrays } = settingsOf(machine);
        const reader = new JsonReader(checkText(machine.heap, args, 1), {
          heap: machine.heap,
          nullValue: nullPointer,
          depthMax: Math.min(decodeDepthMax, depthMax),
          takesInvalidNumbers: decodesInvalid,
          arrayMetatable: marksArrays ? arrayMetatable : undefined,
        });
        return reader.read();
      },
      encode_sparse_array: (machine, args) => {
        checkCount(args, 3);
        const settings = settingsOf(machine);
        if (args[0] !== undefined) settings.convertsSparse = checkSwitch(machine, args, 1);
        if (args[1] !== undefined) settings.sparseRatio = checkRange(args, 2, 0, intMax);
        if (args[2] !== undefined) settings.sparseSafe = checkRange(args, 3, 0, intMax);
        return [settings.convertsSparse, settings.sparseRatio, settings.sparseSafe];
      },
      encode_max_depth: setting(settingsOf, 'encodeDepthMax', (args) =>
        checkRange(args, 1, 1, intMax),
      ),
      decode_max_depth: setting(settingsOf, 'decodeDepthMax', (args) =>
        checkRange(args, 1, 1, intMax),
      ),
      encode_number_precision: setting(settingsOf, 'precision', (args) =>
        checkRange(args, 1, 1, 14),
      ),
      encode_keep_buffer: setting(settingsOf, 'keepsBuffer', (args, machine) =>
        checkSwitch(machine, args, 1),
      ),
      encode_invalid_numbers: setting(settingsOf, 'encodesInvalid', (args, { heap }) => {
        if (typeof args[0] === 'boolean') return args[0];
        const option = checkOption(heap, args, 1, ['off', 'on', 'null']);
        return option === 'null' ? option : option === 'on';
      }),
      decode_invalid_numbers: setting(settingsOf, 'decodesInvalid', (args, machine) =>
        checkSwitch(machine, args, 1),
      ),
      new: ({ heap }) => {
        heap.allocate(4096);
        heap.spend(400);
        const own = { ...initial };
        return makeJson(() => own, initial);
      },
      ...(initial.marksArrays !== undefined && {
        decode_array_with_array_mt: setting(settingsOf, 'marksArrays', (args, machine) =>
          checkSwitch(machine, args, 1),
        ),
      }),
    },
    { null: nullPointer, _NAME: 'cjson', _VERSION: '2.1.0' },
  );
}

/** Settings last until the end of the run that made them. */
function makeSharedJson(initial: Settings): LuaTable {
  const settingsOfRuns = new WeakMap<Machine, Settings>();
  return makeJson((machine) => {
    const known = settingsOfRuns.get(machine);
    if (known !== undefined) return known;
    const settings = { ...initial };
    settingsOfRuns.set(machine, settings);
    return settings;
  }, initial);
}

export const jsonLibrary = makeSharedJson(defaults);
/** With `decode_array_with_array_mt`, which Redis 8 has added. */
export const jsonLibraryWithArrays = makeSharedJson({ ...defaults, marksArrays: false });
