// Parts of strings. https://redis.io/docs/latest/commands/?group=string

import { Buffer } from 'node:buffer';
import type { Reply } from '../../../../resp/internal.js';
import { errorReply, errors } from '../../../../resp/internal.js';
import { type Integer, parseInteger } from '../../../base/integers.js';
import { stringType } from '../../../base/type-codes.js';
import * as arg from '../../../keyspace/command-api/argument-docs.js';
import { commandRows } from '../../../keyspace/command-api/rows.js';
import { firstKey } from '../../../keyspace/command-api/table.js';
import { lengthColumn, typeColumn } from '../../../keyspace/key-head.js';
import type { Keyspace } from '../../../keyspace/keyspace.js';
import { stringBytesMax, stringTooLong } from './values.js';

const offsetOutOfRange = errorReply('ERR offset is out of range');
const empty = Buffer.alloc(0);

/** Both ends are inclusive. Negative ones count from the end, -1 being the last byte. */
function getrange(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const first = parseInteger(args[2] as Buffer);
  const last = parseInteger(args[3] as Buffer);
  if (first === undefined || last === undefined) return errors.notInteger;
  const value = keyspace.strings.view(args[1] as Buffer);
  if (value === null) return errors.wrongType;
  if (value === undefined) return empty;
  if (first < 0 && last < 0 && first > last) return empty;
  const start = fromStart(first, value.length);
  const end = Math.min(fromStart(last, value.length), value.length - 1);
  if (start > end) return empty;
  return Buffer.from(value.subarray(start, end + 1));
}

function fromStart(index: Integer, length: number): number {
  return Math.max(0, Number(index) + (index < 0 ? length : 0));
}

/** Pads with zero bytes up to the offset. Writing an empty value does not create a key. */
function setrange(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const [, name, offsetText, piece] = args as [Buffer, Buffer, Buffer, Buffer];
  const offset = parseInteger(offsetText);
  if (offset === undefined) return errors.notInteger;
  if (offset < 0) return offsetOutOfRange;
  const head = keyspace.strings.findLength(name);
  if (head !== undefined && head[typeColumn] !== stringType) return errors.wrongType;
  const oldLength = head === undefined ? 0 : (head[lengthColumn] as number);
  if (piece.length === 0) return oldLength;
  const end = Number(offset) + piece.length;
  if (end > stringBytesMax) return stringTooLong;

  if (head !== undefined) {
    keyspace.strings.patch(head, Number(offset), piece);
  } else {
    const value = Buffer.alloc(end);
    piece.copy(value, Number(offset));
    keyspace.strings.putWritten(name, undefined, value);
  }
  return Math.max(oldLength, end);
}

const getrangeFacts = {
  arity: 4,
  arguments: [arg.key(), arg.integer('start'), arg.integer('end')],
  flags: ['readonly'],
  keySpecs: [firstKey('RO', 'access')],
  complexity: 'O(N) for N bytes returned',
  run: getrange,
} as const;

export const stringRangeCommands = commandRows({ group: 'string' }, [
  {
    ...getrangeFacts,
    name: 'getrange',
    since: '2.4.0',
    summary: 'Return some of the bytes of a string.',
  },
  {
    name: 'setrange',
    arity: 4,
    arguments: [arg.key(), arg.integer('offset'), arg.string('value')],
    flags: ['write', 'denyoom'],
    keySpecs: [firstKey('RW', 'update')],
    since: '2.2.0',
    summary: 'Write bytes into a string at an offset.',
    complexity: 'O(N) for N bytes written',
    run: setrange,
    lengthAfter: (args, length) => {
      const piece = args[3] as Buffer;
      const end = Number(parseInteger(args[2] as Buffer) ?? 0) + piece.length;
      return piece.length === 0 ? length : Math.max(length, end);
    },
  },
  {
    ...getrangeFacts,
    name: 'substr',
    since: '1.0.0',
    summary: 'Do what GETRANGE does.',
  },
]);
