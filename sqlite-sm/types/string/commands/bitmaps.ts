// Strings as rows of bits. https://redis.io/docs/latest/commands/?group=bitmap

import { Buffer } from 'node:buffer';
import { type ErrorReply, errorReply, errors, type Reply } from '../../../../resp/internal.js';
import { type Integer, parseInteger } from '../../../base/integers.js';
import { mapKeyOf } from '../../../base/map-key.js';
import { stringType } from '../../../base/type-codes.js';
import { versionIf } from '../../../base/versions.js';
import * as arg from '../../../keyspace/command-api/argument-docs.js';
import { isWord } from '../../../keyspace/command-api/arguments.js';
import { unlessRemoved } from '../../../keyspace/command-api/event-rules.js';
import { countNames } from '../../../keyspace/command-api/repeated-names.js';
import { commandRows } from '../../../keyspace/command-api/rows.js';
import { allKeys, firstKey, secondKey } from '../../../keyspace/command-api/table.js';
import { lengthColumn, typeColumn } from '../../../keyspace/key-head.js';
import type { Keyspace } from '../../../keyspace/keyspace.js';
import { combinations, countSetBits, findBit, invert, wordsOf } from '../bits.js';
import { put } from './values.js';

const MiB = 1024 * 1024;
/** Redis' default `proto-max-bulk-len`. Behind the end of a string there are zeros. */
const readableBits = 8 * 512 * MiB;
/**
 * Clients cannot read longer strings. This is part of the meaning of the commands, and so not an
 * option.
 */
const writableBits = 8 * 64 * MiB;

export const noBitOffset = errorReply('ERR bit offset is not an integer or out of range');
const noBit = errorReply('ERR bit is not an integer or out of range');
const neitherBit = errorReply('ERR The bit argument must be 1 or 0.');
const negativeLimit = errorReply("ERR LIMIT can't be negative");
const oneSource = errorReply('ERR BITOP NOT must be called with a single source key.');

/** The place of `width` bits that are to be read or written; undefined when there is none. */
export function bitOffset(
  offset: Integer | undefined,
  width: number,
  isWritten: boolean,
): number | undefined {
  if (offset === undefined || offset < 0 || offset >= readableBits) return undefined;
  const place = Number(offset);
  return isWritten && place + width > writableBits ? undefined : place;
}

function setbit(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const [, name, offsetText, bitText] = args as [Buffer, Buffer, Buffer, Buffer];
  const offset = bitOffset(parseInteger(offsetText), 1, true);
  if (offset === undefined) return noBitOffset;
  const bit = parseInteger(bitText);
  if (bit !== 0 && bit !== 1) return noBit;
  const head = keyspace.strings.findLength(name);
  if (head !== undefined && head[typeColumn] !== stringType) return errors.wrongType;

  const at = offset >>> 3;
  const mask = 0x80 >>> (offset & 7);
  const isWithin = head !== undefined && at < (head[lengthColumn] as number);
  const before = isWithin ? (keyspace.strings.viewOf(head)[at] as number) : 0;
  const after = bit === 1 ? before | mask : before & ~mask;
  if (head === undefined) {
    const value = Buffer.alloc(at + 1);
    value[at] = after;
    keyspace.strings.putWritten(name, undefined, value);
  } else if (!isWithin || after !== before) {
    keyspace.strings.patch(head, at, Buffer.of(after));
  }
  return (before & mask) === 0 ? 0 : 1;
}

function getbit(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const offset = bitOffset(parseInteger(args[2] as Buffer), 1, false);
  if (offset === undefined) return noBitOffset;
  const value = keyspace.strings.view(args[1] as Buffer);
  if (value === null) return errors.wrongType;
  const byte = value?.[offset >>> 3] ?? 0;
  return (byte >>> (7 - (offset & 7))) & 1;
}

/** The bits from `first` to `end`, which is excluded. */
interface BitRange {
  readonly first: number;
  readonly end: number;
}

/**
 * Negative ends count from the end of the string. An end before the start of the string counts as
 * the start.
 */
function rangeWithin({ start, end, isInBits }: GivenRange, length: number): BitRange {
  const total = isInBits ? 8 * length : length;
  const fromStart = (index: Integer) => Math.max(0, Number(index) + (index < 0 ? total : 0));
  const unit = isInBits ? 1 : 8;
  return {
    first: unit * fromStart(start),
    end: unit * (Math.min(fromStart(end), total - 1) + 1),
  };
}

/** Whether the range is one of bits, not of bytes. */
function parseUnit(unit: Buffer | undefined): boolean | ErrorReply {
  if (unit === undefined || isWord(unit, 'byte')) return false;
  return isWord(unit, 'bit') ? true : errors.syntax;
}

interface GivenRange {
  readonly start: Integer;
  readonly end: Integer;
  readonly isInBits: boolean;
}

const wholeString: GivenRange = { start: 0, end: -1, isInBits: false };

function parseCountRange(keyspace: Keyspace, args: readonly Buffer[]): GivenRange | ErrorReply {
  if (args.length === 2) return wholeString;
  if (args.length === 3 || args.length > 5) return errors.syntax;
  const start = parseInteger(args[2] as Buffer);
  const end = parseInteger(args[3] as Buffer);
  if (start === undefined || end === undefined) return errors.notInteger;
  const ignoresUnit = isBackwards(start, end) && !keyspace.features.earlyBitRangeErrors;
  const isInBits = ignoresUnit ? false : parseUnit(args[4]);
  return typeof isInBits === 'object' ? isInBits : { start, end, isInBits };
}

function isBackwards(start: Integer, end: Integer): boolean {
  return start < 0 && end < 0 && start > end;
}

/** Older apply versions look at the key before the range, as Redis 7.0 does. */
function bitcount(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const given = parseCountRange(keyspace, args);
  if ('kind' in given && keyspace.features.earlyBitRangeErrors) return given;
  const value = keyspace.strings.view(args[1] as Buffer);
  if (value === null) return errors.wrongType;
  if (value === undefined) return 0;
  if ('kind' in given) return given;
  if (isBackwards(given.start, given.end)) return 0;
  const range = rangeWithin(given, value.length);
  return countSetBits(value, range.first, range.end);
}

function parseSearchRange(args: readonly Buffer[]): GivenRange | ErrorReply {
  if (args.length > 6) return errors.syntax;
  const start = args[3] === undefined ? 0 : parseInteger(args[3]);
  if (start === undefined) return errors.notInteger;
  const isInBits = parseUnit(args[5]);
  if (typeof isInBits === 'object') return isInBits;
  const end = args[4] === undefined ? -1 : parseInteger(args[4]);
  return end === undefined ? errors.notInteger : { start, end, isInBits };
}

function bitpos(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const bit = parseInteger(args[2] as Buffer);
  if (bit === undefined) return errors.notInteger;
  if (bit !== 0 && bit !== 1) return neitherBit;
  const given = parseSearchRange(args);
  if ('kind' in given && keyspace.features.earlyBitRangeErrors) return given;
  const value = keyspace.strings.view(args[1] as Buffer);
  if (value === null) return errors.wrongType;
  if (value === undefined) return bit === 1 ? -1 : 0;
  if ('kind' in given) return given;
  const range = rangeWithin(given, value.length);
  const found = findBit(value, bit === 1, range.first, range.end);
  // Without an end, the string counts as followed by zeros.
  const isOpen = bit === 0 && args[4] === undefined && range.first < range.end;
  return found < 0 && isOpen ? range.end : found;
}

interface WantedOffsets extends GivenRange {
  readonly limit: number;
  readonly isSet: boolean;
}

/** `key start end`, and in any order `BYTE|BIT`, `LIMIT count` and `ZEROS`. */
function parseWantedOffsets(args: readonly Buffer[]): WantedOffsets | ErrorReply {
  const start = parseInteger(args[2]!);
  const end = parseInteger(args[3]!);
  if (start === undefined || end === undefined) return errors.notInteger;
  const wanted = { start, end, isInBits: false, limit: Number.POSITIVE_INFINITY, isSet: true };
  for (let at = 4; at < args.length; at++) {
    const option = args[at]!;
    if (isWord(option, 'zeros')) wanted.isSet = false;
    else if (isWord(option, 'limit') && at + 1 < args.length) {
      const limit = parseInteger(args[++at]!);
      if (limit === undefined) return errors.notInteger;
      if (limit < 0) return negativeLimit;
      wanted.limit = Number(limit);
    } else {
      const isInBits = parseUnit(option);
      if (typeof isInBits === 'object') return isInBits;
      wanted.isInBits = isInBits;
    }
  }
  return wanted;
}

function bitrangeintarray(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const wanted = parseWantedOffsets(args);
  if ('kind' in wanted) return wanted;
  const value = keyspace.strings.view(args[1]!);
  if (value === null) return errors.wrongType;
  const { limit, isSet, isInBits } = wanted;
  if (value === undefined || limit === 0 || isBackwards(wanted.start, wanted.end)) return [];
  let { first, end } = rangeWithin(wanted, value.length);
  const offsets: number[] = [];
  for (
    let at = findBit(value, isSet, first, end);
    at >= 0;
    at = findBit(value, isSet, first, end)
  ) {
    // The reply can be a hundred times as long as the string.
    keyspace.budget.copy(0);
    keyspace.budget.visit(1);
    first = at + 1;
    // A page ends with a whole byte, so that the next can begin at the following one.
    if (offsets.push(at) === limit) end = isInBits ? first : 8 * Math.ceil(first / 8);
  }
  return offsets;
}

const newerOperators = ['diff', 'diff1', 'andor', 'one'] as const;
const olderOperators = ['and', 'or', 'xor', 'not'] as const;
const operators = [...olderOperators, ...newerOperators];
type Operator = (typeof operators)[number];

/** The target gets the length of the longest source, and is deleted when that is 0. */
function bitop(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const [, operation, target, ...sources] = args as [Buffer, Buffer, Buffer, ...Buffer[]];
  const known = keyspace.features.redis88Commands ? operators : olderOperators;
  const operator = known.find((word) => isWord(operation, word));
  if (operator === undefined) return errors.syntax;
  const result = applyOperator(keyspace, operator, sources);
  if ('kind' in result) return result;
  const { words, length } = result;
  if (length > 0) put(keyspace, target, Buffer.from(words.buffer, 0, length));
  else {
    const head = keyspace.findHead(target);
    if (head !== undefined) keyspace.remove(head);
  }
  return length;
}

interface Bits {
  readonly words: Int32Array;
  /** In bytes. */
  readonly length: number;
}

function applyOperator(
  keyspace: Keyspace,
  operator: Operator,
  sources: readonly Buffer[],
): Bits | ErrorReply {
  if (operator === 'not' && sources.length !== 1) return oneSource;
  if (operator !== 'diff' && operator !== 'diff1' && operator !== 'andor') {
    return combine(keyspace, operator, sources);
  }
  if (sources.length < 2) {
    const name = operator.toUpperCase();
    return errorReply(`ERR BITOP ${name} must be called with at least two source keys.`);
  }
  const first = combine(keyspace, 'or', sources.slice(0, 1));
  if ('kind' in first) return first;
  const others = combine(keyspace, 'or', sources.slice(1));
  if ('kind' in others) return others;
  const [a, b] = operator === 'diff1' ? [others, first] : [first, others];
  const words = combinations[operator === 'andor' ? 'and' : 'andNot'](a.words, b.words);
  return { words, length: Math.max(a.length, b.length) };
}

function combine(
  keyspace: Keyspace,
  operator: (typeof olderOperators)[number] | 'one',
  sources: readonly Buffer[],
): Bits | ErrorReply {
  const counts = countNames(sources);
  const add = combinations[operator === 'and' || operator === 'xor' ? operator : 'or'];
  let result: Int32Array | undefined;
  // For ONE: the bits that are set in several sources.
  let shared: Int32Array = new Int32Array(0);
  let length = 0;
  for (const source of sources) {
    const value = keyspace.strings.view(source);
    if (value === null) return errors.wrongType;
    const text = mapKeyOf(source);
    const count = counts.get(text);
    if (count === undefined) continue;
    counts.delete(text);
    length = Math.max(length, value?.length ?? 0);
    // For XOR, two equal strings cancel each other.
    const isNothing = operator === 'xor' && count % 2 === 0;
    const bytes = value ?? Buffer.alloc(0);
    const words = wordsOf(isNothing ? Buffer.alloc(bytes.length) : bytes);
    if (operator === 'one') {
      const seen = (count > 1 ? words : result)?.slice(0, words.length);
      if (seen) shared = combinations.or(shared, combinations.and(seen, words.slice()));
    }
    result = result === undefined ? words : add(result, words);
  }
  const words = operator === 'not' ? invert(result!) : combinations.andNot(result!, shared);
  return { words, length };
}

const unitArgument: arg.Argument = arg.oneOfTokens('unit', ['BYTE', 'BIT'], {
  since: '7.0.0',
  ...arg.optional,
});

export const bitmapCommands = commandRows({ group: 'bitmap', applyVersion: 3 }, [
  {
    name: 'bitcount',
    arity: -2,
    arguments: [
      arg.key(),
      arg.block('range', [arg.integer('start'), arg.integer('end'), unitArgument], arg.optional),
    ],
    flags: ['readonly'],
    keySpecs: [firstKey('RO', 'access')],
    since: '2.6.0',
    summary: 'Count the bits of a string that are 1.',
    complexity: 'O(N) for N bytes looked at',
    run: bitcount,
  },
  {
    name: 'bitop',
    arity: -4,
    arguments: [
      arg.oneOfTokens('operation', operators),
      arg.key('destkey'),
      arg.key('key', { keySpecIndex: 1, ...arg.multiple }),
    ],
    flags: ['write', 'denyoom'],
    keySpecs: [secondKey('OW', 'update'), { ...allKeys(1, 'RO', 'access'), beginIndex: 3 }],
    since: '2.6.0',
    summary: 'Combine strings bit by bit, and store the result.',
    complexity: 'O(N) for N bytes in all strings',
    applyVersionFor: (args) =>
      versionIf(
        args.length > 1 && newerOperators.some((word) => isWord(args[1]!, word)),
        'redis88Commands',
      ),
    run: bitop,
    keyEvents: unlessRemoved('set'),
  },
  {
    name: 'bitpos',
    arity: -3,
    arguments: [
      arg.key(),
      arg.integer('bit'),
      arg.block(
        'range',
        [
          arg.integer('start'),
          arg.block('end-unit-block', [arg.integer('end'), unitArgument], arg.optional),
        ],
        arg.optional,
      ),
    ],
    flags: ['readonly'],
    keySpecs: [firstKey('RO', 'access')],
    since: '2.8.7',
    summary: 'Find the first 0 or the first 1 among the bits of a string.',
    complexity: 'O(N) for N bytes looked at',
    run: bitpos,
  },
  {
    name: 'bitrangeintarray',
    arity: -4,
    arguments: [
      arg.key(),
      arg.integer('start'),
      arg.integer('end'),
      arg.oneOfTokens('unit', ['BYTE', 'BIT'], arg.optional),
      arg.integer('count', { token: 'LIMIT', ...arg.optional }),
      arg.token('ZEROS', arg.optional),
    ],
    flags: ['readonly'],
    keySpecs: [firstKey('RO', 'access')],
    applyVersion: 22,
    since: '8.12.0',
    summary: 'Return the offsets of the bits of a string that are 1, or of those that are 0.',
    complexity: 'O(N + M) for N bytes looked at, M offsets returned',
    run: bitrangeintarray,
  },
  {
    name: 'getbit',
    arity: 3,
    arguments: [arg.key(), arg.integer('offset')],
    flags: ['readonly', 'fast'],
    keySpecs: [firstKey('RO', 'access')],
    since: '2.2.0',
    summary: 'Return one bit of a string.',
    complexity: 'O(1)',
    run: getbit,
  },
  {
    name: 'setbit',
    arity: 4,
    arguments: [arg.key(), arg.integer('offset'), arg.integer('value')],
    flags: ['write', 'denyoom'],
    keySpecs: [firstKey('RW', 'access', 'update')],
    since: '2.2.0',
    summary: 'Set one bit of a string, and return what it was.',
    complexity: 'O(1), or O(N) when the string grows by N bytes',
    run: setbit,
  },
]);
