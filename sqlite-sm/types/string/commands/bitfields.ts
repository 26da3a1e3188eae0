// BITFIELD: integers of 1 to 64 bits anywhere in a string.
// https://redis.io/docs/latest/commands/bitfield/

import { Buffer } from 'node:buffer';
import { type ErrorReply, errorReply, errors, type Reply } from '../../../../resp/internal.js';
import { type Integer, multiply, narrow, parseInteger } from '../../../base/integers.js';
import { stringType } from '../../../base/type-codes.js';
import * as arg from '../../../keyspace/command-api/argument-docs.js';
import { isWord } from '../../../keyspace/command-api/arguments.js';
import { commandRows } from '../../../keyspace/command-api/rows.js';
import {
  type DataCommand,
  firstKey,
  type KeySpecFlag,
} from '../../../keyspace/command-api/table.js';
import { type KeyHead, lengthColumn, typeColumn } from '../../../keyspace/key-head.js';
import type { Keyspace } from '../../../keyspace/keyspace.js';
import { bitOffset, noBitOffset } from './bitmaps.js';

const noType = errorReply(
  'ERR Invalid bitfield type. ' +
    'Use something like i16 u8. Note that u64 is not supported but i64 is.',
);
const noOverflow = errorReply('ERR Invalid OVERFLOW type specified');
const onlyGet = errorReply('ERR BITFIELD_RO only supports the GET subcommand');

const overflows = ['wrap', 'sat', 'fail'] as const;

interface FieldType {
  readonly isSigned: boolean;
  /** In bits. */
  readonly width: number;
}

interface Operation extends FieldType {
  readonly word: 'get' | 'set' | 'incrby';
  /** In bits. */
  readonly offset: number;
  /** The number that is set or added. */
  readonly amount: bigint;
  readonly overflow: (typeof overflows)[number];
}

function parseType(text: Buffer): FieldType | undefined {
  const letter = text.toString('latin1', 0, 1);
  const width = parseInteger(text.subarray(1));
  if ((letter !== 'i' && letter !== 'u') || width === undefined) return undefined;
  const isSigned = letter === 'i';
  // A reply cannot have 64 bits without a sign.
  if (width < 1 || width > (isSigned ? 64 : 63)) return undefined;
  return { isSigned, width: Number(width) };
}

const hash = 0x23;

/** `#3` is the place of the fourth field when all have this width. */
function parsePlace(text: Buffer, width: number): Integer | undefined {
  if (text[0] !== hash) return parseInteger(text);
  const index = parseInteger(text.subarray(1));
  return index === undefined ? undefined : multiply(index, width);
}

/** The operation at this place, if there are enough arguments for it. */
function wordAt(args: readonly Buffer[], at: number): Operation['word'] | 'overflow' | undefined {
  const word = args[at] as Buffer;
  const left = args.length - at - 1;
  if (isWord(word, 'get') && left >= 2) return 'get';
  if (isWord(word, 'set') && left >= 3) return 'set';
  if (isWord(word, 'incrby') && left >= 3) return 'incrby';
  return isWord(word, 'overflow') && left >= 1 ? 'overflow' : undefined;
}

function parseOperations(args: readonly Buffer[]): readonly Operation[] | ErrorReply {
  const operations: Operation[] = [];
  let overflow: Operation['overflow'] = 'wrap';
  for (let at = 2; at < args.length;) {
    const word = wordAt(args, at);
    if (word === undefined) return errors.syntax;
    const first = args[at + 1] as Buffer;
    if (word === 'overflow') {
      const given = overflows.find((each) => isWord(first, each));
      if (given === undefined) return noOverflow;
      overflow = given;
      at += 2;
      continue;
    }
    const type = parseType(first);
    if (type === undefined) return noType;
    const place = parsePlace(args[at + 2] as Buffer, type.width);
    const offset = bitOffset(place, type.width, word !== 'get');
    if (offset === undefined) return noBitOffset;
    const amount = word === 'get' ? 0 : parseInteger(args[at + 3] as Buffer);
    if (amount === undefined) return errors.notInteger;
    operations.push({ ...type, word, offset, amount: BigInt(amount), overflow });
    at += word === 'get' ? 3 : 4;
  }
  return operations;
}

/** A field lies in 9 bytes at most. */
const piece = Buffer.alloc(9);
const pieceBits = 72;

/** Behind the end of the string there are zeros. */
function loadPiece(value: Buffer, offset: number): bigint {
  const start = Math.floor(offset / 8);
  piece.fill(0).set(value.subarray(start, start + piece.length));
  return (piece.readBigUInt64BE() << 8n) | BigInt(piece[8] as number);
}

/** How many bits of the piece are behind the field. */
function bitsBehind({ offset, width }: Operation): bigint {
  return BigInt(pieceBits - (offset % 8) - width);
}

function readField(value: Buffer, field: Operation): bigint {
  const bits = loadPiece(value, field.offset) >> bitsBehind(field);
  return field.isSigned ? BigInt.asIntN(field.width, bits) : BigInt.asUintN(field.width, bits);
}

function writeField(keyspace: Keyspace, head: KeyHead, field: Operation, value: bigint): void {
  const { offset, width } = field;
  const behind = bitsBehind(field);
  const old = loadPiece(keyspace.strings.viewOf(head), offset);
  const cleared = old & ~(BigInt.asUintN(width, -1n) << behind);
  const bits = cleared | (BigInt.asUintN(width, value) << behind);
  piece.writeBigUInt64BE(bits >> 8n);
  piece[8] = Number(bits & 0xffn);
  const length = Math.ceil(((offset % 8) + width) / 8);
  keyspace.strings.patch(head, Math.floor(offset / 8), piece.subarray(0, length));
}

/** The number that is stored for a value; undefined: nothing is stored. */
function fitted(value: bigint, { isSigned, width, overflow }: Operation): bigint | undefined {
  const wrapped = isSigned ? BigInt.asIntN(width, value) : BigInt.asUintN(width, value);
  if (wrapped === value || overflow === 'wrap') return wrapped;
  if (overflow === 'fail') return undefined;
  const max = BigInt.asUintN(isSigned ? width - 1 : width, -1n);
  if (value > max) return max;
  return isSigned ? -max - 1n : 0n;
}

function change(keyspace: Keyspace, head: KeyHead, field: Operation): Reply {
  const before = readField(keyspace.strings.viewOf(head), field);
  const { word, amount, isSigned } = field;
  // As in Redis, a negative number is too large for a field without a sign, not too small.
  const given = isSigned ? amount : BigInt.asUintN(64, amount);
  const after = fitted(word === 'set' ? given : before + amount, field);
  if (after === undefined) return null;
  if (after !== before) writeField(keyspace, head, field, after);
  return narrow(word === 'set' ? before : after) as Integer;
}

/** A string of at least this length; null when the key has another type. */
function extend(keyspace: Keyspace, name: Buffer, length: number): KeyHead | null {
  const head = keyspace.strings.findLength(name);
  if (head === undefined) {
    keyspace.strings.putWritten(name, undefined, Buffer.alloc(length));
    return keyspace.findHead(name) as KeyHead;
  }
  if (head[typeColumn] !== stringType) return null;
  if ((head[lengthColumn] as number) < length) {
    keyspace.strings.patch(head, length - 1, Buffer.alloc(1));
  }
  return head;
}

function bitfield(mayWrite: boolean): DataCommand['run'] {
  return (keyspace, args) => {
    const name = args[1] as Buffer;
    keyspace.budget.spendFor('bitfieldArgument', args.length - 2);
    const operations = parseOperations(args);
    if ('kind' in operations) return operations;
    const end = operations.reduce(
      (last, { word, offset, width }) => (word === 'get' ? last : Math.max(last, offset + width)),
      0,
    );
    const get = (value: Buffer, field: Operation) => narrow(readField(value, field)) as Integer;
    if (end === 0) {
      const value = keyspace.strings.view(name);
      if (value === null) return errors.wrongType;
      return operations.map((field) => get(value ?? Buffer.alloc(0), field));
    }
    if (!mayWrite) return onlyGet;
    // The string is extended for all fields, also for those that are not stored because of an
    // overflow.
    const head = extend(keyspace, name, Math.ceil(end / 8));
    if (head === null) return errors.wrongType;
    return operations.map((field) => {
      if (field.word === 'get') return get(keyspace.strings.viewOf(head), field);
      return change(keyspace, head, field);
    });
  };
}

/** It only reads when it has nothing but GET. */
function fieldKeyFlags(args: readonly Buffer[]): readonly KeySpecFlag[] {
  for (let at = 2; at < args.length;) {
    const word = wordAt(args, at);
    if (word !== 'get' && word !== 'overflow') return ['RW', 'access', 'update'];
    at += word === 'get' ? 3 : 2;
  }
  return ['RO', 'access'];
}

const fieldArguments = [arg.string('encoding'), arg.integer('offset')];

const facts = {
  arity: -2,
  group: 'bitmap',
  applyVersion: 3,
  complexity: 'O(N) for N operations',
} as const;

export const bitfieldCommands = commandRows(facts, [
  {
    name: 'bitfield',
    arguments: [
      arg.key(),
      arg.oneOf(
        'operation',
        [
          arg.block('get-block', fieldArguments, { token: 'GET' }),
          arg.block('write', [
            arg.oneOfTokens('overflow-block', overflows, {
              token: 'OVERFLOW',
              ...arg.optional,
            }),
            arg.oneOf('write-operation', [
              arg.block('set-block', [...fieldArguments, arg.integer('value')], { token: 'SET' }),
              arg.block('incrby-block', [...fieldArguments, arg.integer('increment')], {
                token: 'INCRBY',
              }),
            ]),
          ]),
        ],
        arg.optionalMultiple,
      ),
    ],
    flags: ['write', 'denyoom'],
    keySpecs: [
      {
        ...firstKey('RW', 'access', 'update', 'variable_flags'),
        notes: 'SET and INCRBY also change the key',
      },
    ],
    keyFlags: fieldKeyFlags,
    since: '3.2.0',
    summary: 'Read and change integers of any width within a string.',
    run: bitfield(true),
    keyEvents: ['setbit'],
  },
  {
    name: 'bitfield_ro',
    arguments: [
      arg.key(),
      arg.block('get-block', fieldArguments, {
        token: 'GET',
        flags: ['optional', 'multiple', 'multiple_token'],
      }),
    ],
    flags: ['readonly', 'fast'],
    keySpecs: [firstKey('RO', 'access')],
    since: '6.0.0',
    summary: 'Read integers of any width within a string.',
    run: bitfield(false),
  },
]);
