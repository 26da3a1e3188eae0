// Commands on the entries of a stream. https://redis.io/docs/latest/commands/?group=stream

import type { Buffer } from 'node:buffer';
import {
  errorReply,
  errors,
  nullArrayReply,
  okReply,
  type Reply,
  wrongArity,
} from '../../../../resp/internal.js';
import { type Integer, parseInteger } from '../../../base/integers.js';
import * as arg from '../../../keyspace/command-api/argument-docs.js';
import { isWord } from '../../../keyspace/command-api/arguments.js';
import { type KeyEvents, tellOfKey } from '../../../keyspace/command-api/event-rules.js';
import { commandRows } from '../../../keyspace/command-api/rows.js';
import { firstKey } from '../../../keyspace/command-api/table.js';
import type { Keyspace } from '../../../keyspace/keyspace.js';
import { streamType } from '../stream.js';
import { formatId, idMax, idMin, nextId, parseId } from '../stream-ids.js';
import { entryReply, invalidId, parseEnd, parseIds, parseStart } from './arguments.js';
import { idempotenceArgument, idOfFields } from './idempotence.js';
import { policyArgument } from './references.js';
import { deleteEntries, parseTrimOptions, trim, versionOfOptions } from './trimming.js';

const zeroId = errorReply('ERR The ID specified in XADD must be greater than 0-0');
const noIdLeft = errorReply(
  'ERR The stream has exhausted the last possible ID, unable to add more items',
);
const idTooLow = errorReply(
  'ERR The ID specified in XADD is equal or smaller than the target stream top item',
);

function xadd(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const options = parseTrimOptions(args, true, keyspace.features.redis88Commands);
  if ('kind' in options) return options;
  const { trimming, idempotence, needsStream, chooseId, end } = options;
  const fields = args.slice(end + 1);
  if (chooseId === undefined || fields.length < 2 || fields.length % 2 === 1) {
    return wrongArity('xadd');
  }
  const { nowMs, applyVersion } = keyspace;
  if (chooseId !== nextId && chooseId(idMin, nowMs) === idMin) return zeroId;
  const stream = keyspace.edit(args[1] as Buffer, streamType);
  if (stream === null) return errors.wrongType;
  if (!stream.exists && needsStream) return null;
  const sent = idempotence && {
    producer: idempotence.producer,
    idempotentId: idempotence.idempotentId ?? idOfFields(fields, keyspace.budget),
  };
  const known = sent && stream.producers.find(sent.producer, sent.idempotentId, nowMs);
  if (known !== undefined) {
    stream.producers.change({ duplicateCount: stream.producers.facts.duplicateCount + 1 });
    stream.events.push(duplicate);
    keyspace.save(stream);
    return formatId(known);
  }
  const { lastId } = stream;
  if (lastId === idMax) return noIdLeft;
  const id = chooseId(lastId, nowMs);
  if (id === undefined || id <= lastId) return idTooLow;
  stream.add(id, fields);
  if (sent !== undefined) stream.producers.add({ ...sent, id }, nowMs);
  if (trimming !== undefined && trim(stream, trimming, applyVersion, fields) > 0) {
    stream.events.push('xtrim');
  }
  keyspace.save(stream);
  return formatId(id);
}

/** A duplicate changes only a counter, and has no keyspace event. */
const duplicate = 'duplicate';
const xaddEvents: KeyEvents = ({ keys }, tell) => {
  for (const key of keys) if (!key.others.includes(duplicate)) tellOfKey(key, ['xadd'], tell);
};

function xdel(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const stream = keyspace.edit(args[1] as Buffer, streamType);
  if (stream === null) return errors.wrongType;
  if (!stream.exists) return 0;
  const ids = parseIds(args.slice(2));
  if (ids === undefined) return invalidId;
  const count = deleteEntries(stream, ids, keyspace.applyVersion);
  keyspace.save(stream);
  return count;
}

function xtrim(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const options = parseTrimOptions(args, false, keyspace.features.redis88Commands);
  if ('kind' in options) return options;
  const stream = keyspace.edit(args[1] as Buffer, streamType);
  if (stream === null) return errors.wrongType;
  if (!stream.exists || options.trimming === undefined) return 0;
  const count = trim(stream, options.trimming, keyspace.applyVersion);
  keyspace.save(stream);
  return count;
}

function xlen(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const stream = keyspace.read(args[1] as Buffer, streamType);
  return stream === null ? errors.wrongType : (stream?.length ?? 0);
}

function readRange(keyspace: Keyspace, args: readonly Buffer[], isBackwards: boolean): Reply {
  const start = parseStart(args[isBackwards ? 3 : 2] as Buffer);
  if (typeof start !== 'string') return start;
  const end = parseEnd(args[isBackwards ? 2 : 3] as Buffer);
  if (typeof end !== 'string') return end;
  let limit: Integer = Number.POSITIVE_INFINITY;
  for (let at = 4; at < args.length; at += 2) {
    const value = args[at + 1];
    if (!isWord(args[at] as Buffer, 'count') || value === undefined) return errors.syntax;
    const count = parseInteger(value);
    if (count === undefined) return errors.notInteger;
    limit = count;
  }
  const stream = keyspace.read(args[1] as Buffer, streamType);
  if (stream === null) return errors.wrongType;
  if (stream === undefined) return [];
  if (limit <= 0) return nullArrayReply;
  return stream.range(start, end, Number(limit), isBackwards).map(entryReply);
}

// ------------------------------------------------------------------------------ XSETID

const negativeCount = errorReply('ERR entries_added must be positive');
const belowGivenDeleted = errorReply(
  'ERR The ID specified in XSETID is smaller than the provided max_deleted_entry_id',
);
const belowDeleted = errorReply(
  'ERR The ID specified in XSETID is smaller than current max_deleted_entry_id',
);
const belowLast = errorReply(
  'ERR The ID specified in XSETID is smaller than the target stream top item',
);
const countBelowLength = errorReply(
  'ERR The entries_added specified in XSETID is smaller than the target stream length',
);

function xsetid(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const lastId = parseId(args[2] as Buffer);
  if (lastId === undefined) return invalidId;
  let addedCount: Integer | undefined;
  let deletedId = idMin;
  for (let at = 3; at < args.length; at += 2) {
    const option = args[at] as Buffer;
    const value = args[at + 1];
    if (isWord(option, 'entriesadded') && value !== undefined) {
      addedCount = parseInteger(value);
      if (addedCount === undefined) return errors.notInteger;
      if (addedCount < 0) return negativeCount;
    } else if (isWord(option, 'maxdeletedid') && value !== undefined) {
      const id = parseId(value);
      if (id === undefined) return invalidId;
      if (lastId < id) return belowGivenDeleted;
      deletedId = id;
    } else return errors.syntax;
  }
  const stream = keyspace.edit(args[1] as Buffer, streamType);
  if (stream === null) return errors.wrongType;
  if (!stream.exists) return errors.noSuchKey;
  if (lastId < stream.deletedId) return belowDeleted;
  const [last] = stream.range(idMin, undefined, 1, true);
  if (last !== undefined && lastId < last.id) return belowLast;
  if (last !== undefined && addedCount !== undefined && addedCount < stream.length) {
    return countBelowLength;
  }
  stream.change({
    lastId,
    addedCount: addedCount ?? stream.addedCount,
    deletedId: deletedId === idMin ? stream.deletedId : deletedId,
  });
  keyspace.save(stream);
  return okReply;
}

const trimArguments: readonly arg.Argument[] = [
  arg.oneOf('strategy', [arg.token('MAXLEN'), arg.token('MINID', { since: '6.2.0' })]),
  arg.oneOf(
    'operator',
    [
      { ...arg.token('='), name: 'equal' },
      { ...arg.token('~'), name: 'approximately' },
    ],
    arg.optional,
  ),
  arg.string('threshold'),
  arg.integer('count', { token: 'LIMIT', since: '6.2.0', ...arg.optional }),
];

export const entryCommands = commandRows({ group: 'stream', applyVersion: 3, since: '5.0.0' }, [
  {
    name: 'xadd',
    arity: -5,
    arguments: [
      arg.key(),
      arg.token('NOMKSTREAM', { since: '6.2.0', ...arg.optional }),
      policyArgument,
      idempotenceArgument,
      arg.block('trim', trimArguments, arg.optional),
      arg.oneOf('id-selector', [{ ...arg.token('*'), name: 'auto-id' }, arg.string('id')]),
      arg.block('data', [arg.string('field'), arg.string('value')], arg.multiple),
    ],
    flags: ['write', 'denyoom', 'fast'],
    keySpecs: [
      {
        notes: 'It may also delete entries, by MAXLEN or MINID',
        ...firstKey('RW', 'update'),
      },
    ],
    tips: ['nondeterministic_output'],
    summary: 'Add an entry to a stream.',
    complexity: 'O(1), and O(N) for N entries that it trims',
    applyVersionFor: (args) => versionOfOptions(args, true),
    run: xadd,
    keyEvents: xaddEvents,
  },
  {
    name: 'xdel',
    arity: -3,
    arguments: [arg.key(), arg.string('id', arg.multiple)],
    flags: ['write', 'fast'],
    keySpecs: [firstKey('RW', 'delete')],
    summary: 'Delete entries of a stream.',
    complexity: 'O(M log N) for M entries, N in the stream',
    run: xdel,
  },
  {
    name: 'xlen',
    arity: 2,
    arguments: [arg.key()],
    flags: ['readonly', 'fast'],
    keySpecs: [firstKey('RO')],
    summary: 'Count the entries of a stream.',
    complexity: 'O(1)',
    run: xlen,
  },
  {
    name: 'xrange',
    arity: -4,
    arguments: [
      arg.key(),
      arg.string('start'),
      arg.string('end'),
      arg.integer('count', { token: 'COUNT', ...arg.optional }),
    ],
    flags: ['readonly'],
    keySpecs: [firstKey('RO', 'access')],
    summary: 'Return the entries between two IDs.',
    complexity: 'O(log N + M) for N entries in the stream, M returned',
    run: (keyspace, args) => readRange(keyspace, args, false),
  },
  {
    name: 'xrevrange',
    arity: -4,
    arguments: [
      arg.key(),
      arg.string('end'),
      arg.string('start'),
      arg.integer('count', { token: 'COUNT', ...arg.optional }),
    ],
    flags: ['readonly'],
    keySpecs: [firstKey('RO', 'access')],
    summary: 'Return the entries between two IDs, the newest first.',
    complexity: 'O(log N + M) for N entries in the stream, M returned',
    run: (keyspace, args) => readRange(keyspace, args, true),
  },
  {
    name: 'xsetid',
    arity: -3,
    arguments: [
      arg.key(),
      arg.string('last-id'),
      arg.integer('entries-added', { token: 'ENTRIESADDED', since: '7.0.0', ...arg.optional }),
      arg.string('max-deleted-id', { token: 'MAXDELETEDID', since: '7.0.0', ...arg.optional }),
    ],
    flags: ['write', 'denyoom', 'fast'],
    keySpecs: [firstKey('RW', 'update')],
    summary: 'Set the last ID of a stream, and what else it remembers of entries that are gone.',
    complexity: 'O(1)',
    run: xsetid,
  },
  {
    name: 'xtrim',
    arity: -4,
    arguments: [arg.key(), arg.block('trim', [...trimArguments, policyArgument])],
    flags: ['write'],
    keySpecs: [firstKey('RW', 'delete')],
    tips: ['nondeterministic_output'],
    summary: 'Delete the oldest entries of a stream.',
    complexity: 'O(N) for N entries deleted',
    applyVersionFor: (args) => versionOfOptions(args, false),
    run: xtrim,
  },
]);
