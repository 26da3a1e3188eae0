// Idempotent producers: the options IDMP and IDMPAUTO of XADD, XCFGSET and XIDMPRECORD.

import { Buffer } from 'node:buffer';
import { createHash } from 'node:crypto';
import {
  type ErrorReply,
  errorReply,
  errors,
  okReply,
  type Reply,
} from '../../../../resp/internal.js';
import { parseInteger } from '../../../base/integers.js';
import { streamPrices } from '../../../base/prices/types.js';
import * as arg from '../../../keyspace/command-api/argument-docs.js';
import { isWord } from '../../../keyspace/command-api/arguments.js';
import { commandRows } from '../../../keyspace/command-api/rows.js';
import { firstKey } from '../../../keyspace/command-api/table.js';
import type { Keyspace } from '../../../keyspace/keyspace.js';
import { packTexts } from '../netstrings.js';
import { streamType } from '../stream.js';
import { parseId } from '../stream-ids.js';
import { factLimits } from '../stream-producers.js';
import { invalidId } from './arguments.js';

const noSetting = errorReply('ERR At least one parameter must be specified');
const noProducer = errorReply('ERR producer ID must be non-empty');
const noIdempotentId = errorReply('ERR idempotent ID must be non-empty');
const noEntry = errorReply('ERR No such message in stream');
const otherEntry = errorReply(
  'ERR IID already exists for this producer with a different stream ID',
);

export interface Idempotence {
  readonly producer: Buffer;
  /** Undefined with IDMPAUTO. */
  readonly idempotentId: Buffer | undefined;
}

/** Undefined when there is no such option at this position. */
export function parseIdempotence(
  args: readonly Buffer[],
  at: number,
): Idempotence | ErrorReply | undefined {
  const isGiven = isWord(args[at]!, 'idmp') && at + 2 < args.length;
  if (!isGiven && !(isWord(args[at]!, 'idmpauto') && at + 1 < args.length)) return undefined;
  const producer = args[at + 1]!;
  const idempotentId = isGiven ? args[at + 2] : undefined;
  if (producer.length > 0 && idempotentId?.length !== 0) return { producer, idempotentId };
  const option = isGiven ? 'IDMP' : 'IDMPAUTO';
  const empty = producer.length === 0 ? 'producer' : 'idempotent';
  return errorReply(`ERR syntax error, ${option} requires a non-empty ${empty} ID`);
}

/** For IDMPAUTO. The order of the fields does not matter. */
export function idOfFields(fields: readonly Buffer[], budget?: Keyspace['budget']): Buffer {
  const pairs: Buffer[] = [];
  for (let at = 0; at < fields.length; at += 2) {
    const pair = packTexts(fields.slice(at, at + 2));
    budget?.spend(streamPrices.hashedPair + pair.length / streamPrices.hashedBytesPerStep);
    pairs.push(pair);
  }
  const sorted = Buffer.concat(pairs.sort(Buffer.compare));
  return createHash('sha256').update(sorted).digest().subarray(0, 16);
}

const settings = [
  { option: 'IDMP-DURATION', fact: 'durationSeconds', unit: 'seconds' },
  { option: 'IDMP-MAXSIZE', fact: 'idsMax', unit: 'entries' },
] as const;

/** As in Redis, a change forgets all ids. */
function xcfgset(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const stream = keyspace.edit(args[1]!, streamType);
  if (stream === null) return errors.wrongType;
  if (!stream.exists) return errors.noSuchKey;
  if (args.length === 2) return noSetting;
  const changes: { durationSeconds?: number; idsMax?: number } = {};
  for (let at = 2; at < args.length; at += 2) {
    const setting = settings.find(({ option }) => isWord(args[at]!, option.toLowerCase()));
    if (setting === undefined || at + 1 === args.length) return errors.syntax;
    const { option, fact, unit } = setting;
    if (fact in changes) return errorReply(`ERR ${option} specified multiple times`);
    const value = parseInteger(args[at + 1]!);
    if (value === undefined) return errors.notInteger;
    if (value < 1 || value > factLimits[fact]) {
      return errorReply(`ERR ${option} must be between 1 and ${factLimits[fact]} ${unit}`);
    }
    changes[fact] = Number(value);
  }
  const { producers } = stream;
  const isChange = settings.some(
    ({ fact }) => fact in changes && changes[fact] !== producers.facts[fact],
  );
  if (isChange) producers.clear();
  producers.change(changes);
  keyspace.save(stream);
  return okReply;
}

function xidmprecord(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const [, key, producer, idempotentId, idText] = args as [Buffer, Buffer, Buffer, Buffer, Buffer];
  const id = parseId(idText);
  if (id === undefined) return invalidId;
  if (producer.length === 0) return noProducer;
  if (idempotentId.length === 0) return noIdempotentId;
  const stream = keyspace.edit(key, streamType);
  if (stream === null) return errors.wrongType;
  if (!stream.exists) return errors.noSuchKey;
  if (!stream.has(id)) return noEntry;
  const known = stream.producers.find(producer, idempotentId, keyspace.nowMs);
  if (known !== undefined) return known === id ? okReply : otherEntry;
  stream.producers.add({ producer, idempotentId, id }, keyspace.nowMs);
  keyspace.save(stream);
  return okReply;
}

export const idempotenceArgument: arg.Argument = arg.oneOf(
  'idmp',
  [
    arg.string('pid', { token: 'IDMPAUTO' }),
    arg.block('idmp', [arg.string('pid'), arg.string('iid')], { token: 'IDMP' }),
  ],
  { since: '8.6.0', ...arg.optional },
);

const facts = {
  keySpecs: [firstKey('RW', 'update')],
  group: 'stream',
  applyVersion: 11,
  keyEvents: [],
} as const;

export const idempotenceCommands = commandRows(facts, [
  {
    name: 'xcfgset',
    arity: -2,
    arguments: [
      arg.key(),
      ...settings.map(({ option }) =>
        arg.integer(option.toLowerCase(), { token: option, ...arg.optional }),
      ),
    ],
    flags: ['write', 'fast'],
    since: '8.6.0',
    summary: 'Set how many idempotent IDs a stream remembers, and for how long.',
    complexity: 'O(N) for N IDs that it forgets',
    run: xcfgset,
  },
  {
    name: 'xidmprecord',
    arity: 5,
    arguments: [arg.key(), arg.string('pid'), arg.string('iid'), arg.string('stream-id')],
    flags: ['write', 'denyoom', 'fast'],
    since: '8.6.2',
    summary: 'Remember an idempotent ID for an existing entry.',
    complexity: 'O(log N) for N IDs remembered',
    run: xidmprecord,
  },
]);
