// Commands that visit the fields of a hash, or choose random ones.
// https://redis.io/docs/latest/commands/?group=hash

import { Buffer } from 'node:buffer';
import type { Reply } from '../../../../resp/internal.js';
import { BulkWriter, errors } from '../../../../resp/internal.js';
import type { Element, OnStored } from '../../../base/element.js';
import * as arg from '../../../keyspace/command-api/argument-docs.js';
import { randomElements } from '../../../keyspace/command-api/random-elements.js';
import { commandRows } from '../../../keyspace/command-api/rows.js';
import {
  parseCursor,
  parseScanOptions,
  scanElements,
} from '../../../keyspace/command-api/scan-options.js';
import { firstKey } from '../../../keyspace/command-api/table.js';
import type { Keyspace } from '../../../keyspace/keyspace.js';
import { hashType } from '../hash.js';

function hgetall(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  return readAll(keyspace, args, 'map', (parts, bytes, start, valueStart, end) => {
    parts.add(bytes, start, valueStart);
    parts.add(bytes, valueStart, end);
  });
}

function hkeys(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  return readAll(keyspace, args, 'array', (parts, bytes, start, valueStart) => {
    parts.add(bytes, start, valueStart);
  });
}

function hvals(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  return readAll(keyspace, args, 'array', (parts, bytes, _, valueStart, end) => {
    parts.add(bytes, valueStart, end);
  });
}

function readAll(
  keyspace: Keyspace,
  [, name]: readonly Buffer[],
  as: 'array' | 'map',
  addField: (parts: BulkWriter, ...field: Parameters<OnStored>) => void,
): Reply {
  const hash = keyspace.read(name as Buffer, hashType);
  if (hash === null) return errors.wrongType;
  const parts = new BulkWriter(keyspace.budget);
  hash?.visit((bytes, start, valueStart, end, detail) => {
    addField(parts, bytes, start, valueStart, end, detail);
  });
  return parts.reply(as);
}

function pairOf(element: Element): readonly [Buffer, Buffer] {
  return [Buffer.from(element.name), Buffer.from(element.value as Uint8Array)];
}

/**
 * The cursor is the number of the last field examined: see SCAN. A small hash is returned as a
 * whole.
 */
function hscan(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const cursor = parseCursor(args[2] as Buffer);
  if (typeof cursor !== 'number') return cursor;
  const hash = keyspace.read(args[1] as Buffer, hashType);
  if (hash === undefined) return ['0', []];
  if (hash === null) return errors.wrongType;
  const noValuesWord = keyspace.features.hscanNoValues ? 'novalues' : undefined;
  const options = parseScanOptions(keyspace, args, 3, { noValuesWord });
  if ('kind' in options) return options;
  const replyOf = (element: Element): readonly Reply[] => {
    if (!hash.isLive(element)) return [];
    return options.hasNoValues ? [Buffer.from(element.name)] : pairOf(element);
  };
  if (!hash.isScannedAtOnce) return scanElements(keyspace, hash, cursor, options, replyOf);
  return scanElements(keyspace, hash, 0, { ...options, count: Number.POSITIVE_INFINITY }, replyOf);
}

const wholeHashFacts = {
  arity: 2,
  arguments: [arg.key()],
  tips: ['nondeterministic_output_order'],
  complexity: 'O(N) for N fields in the hash',
} as const;

const facts = {
  group: 'hash',
  flags: ['readonly'],
  keySpecs: [firstKey('RO', 'access')],
  applyVersion: 2,
} as const;

export const hashWalkCommands = commandRows(facts, [
  {
    ...wholeHashFacts,
    name: 'hgetall',
    since: '2.0.0',
    summary: 'Return all fields of a hash with their values.',
    run: hgetall,
  },
  {
    ...wholeHashFacts,
    name: 'hkeys',
    since: '2.0.0',
    summary: 'Return all fields of a hash without their values.',
    run: hkeys,
  },
  {
    name: 'hrandfield',
    arity: -2,
    arguments: [
      arg.key(),
      arg.block(
        'options',
        [arg.integer('count'), arg.token('WITHVALUES', arg.optional)],
        arg.optional,
      ),
    ],
    tips: ['nondeterministic_output'],
    since: '6.2.0',
    summary: 'Return random fields of a hash.',
    complexity: 'O(N) for N fields returned',
    ...randomElements({
      commandName: 'hrandfield',
      type: hashType,
      option: 'withvalues',
      at: (hash, rank, hasValue) => {
        const field = hash.at(rank);
        return hasValue ? pairOf(field) : [Buffer.from(field.name), null];
      },
    }),
    isLocal: true,
  },
  {
    name: 'hscan',
    arity: -3,
    arguments: [
      arg.key(),
      arg.integer('cursor'),
      arg.pattern('pattern', { token: 'MATCH', ...arg.optional }),
      arg.integer('count', { token: 'COUNT', ...arg.optional }),
      arg.token('NOVALUES', { since: '7.4.0', ...arg.optional }),
    ],
    tips: ['nondeterministic_output'],
    since: '2.8.0',
    summary: 'List the fields of a hash, some with each call.',
    complexity: 'O(N) for COUNT N; all calls together: O(M) for M elements',
    run: hscan,
    // Numbers of fields may differ where the last one was deleted before a restart.
    isLocal: true,
  },
  {
    ...wholeHashFacts,
    name: 'hvals',
    since: '2.0.0',
    summary: 'Return all values of a hash without their fields.',
    run: hvals,
  },
]);
