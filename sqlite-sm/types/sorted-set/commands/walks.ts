// Commands that visit the members of a sorted set, or choose random ones.

import { Buffer } from 'node:buffer';
import { double, doubleText, errors, type Reply } from '../../../../resp/internal.js';
import * as arg from '../../../keyspace/command-api/argument-docs.js';
import { randomElements } from '../../../keyspace/command-api/random-elements.js';
import { commandRows } from '../../../keyspace/command-api/rows.js';
import {
  parseCursor,
  parseScanOptions,
  scanElements,
} from '../../../keyspace/command-api/scan-options.js';
import { type DataCommand, firstKey } from '../../../keyspace/command-api/table.js';
import { type ScoredMember, sortedSetType } from '../sorted-set.js';

/**
 * The cursor is the number of the last member examined: see SCAN. A small sorted set is returned as
 * a whole, in its order.
 */
const zscan: DataCommand['run'] = (keyspace, args) => {
  const cursor = parseCursor(args[2] as Buffer);
  if (typeof cursor !== 'number') return cursor;
  const set = keyspace.read(args[1] as Buffer, sortedSetType);
  if (set === undefined) return ['0', []];
  if (set === null) return errors.wrongType;
  const noValuesWord = keyspace.features.redis88Commands ? 'noscores' : undefined;
  const options = parseScanOptions(keyspace, args, 3, { noValuesWord });
  if ('kind' in options) return options;
  const replyOf = (member: Uint8Array, score: number): Reply[] =>
    options.hasNoValues ? [Buffer.from(member)] : [Buffer.from(member), doubleText(score)];
  if (set.isScannedAtOnce) {
    const members = set.slice(0, set.count).filter(({ member }) => options.isWanted(member));
    return ['0', members.flatMap(({ member, score }) => replyOf(member, score))];
  }
  return scanElements(keyspace, set, cursor, options, ({ name, detail }) =>
    replyOf(name, detail as number),
  );
};

const facts = {
  tips: ['nondeterministic_output'],
  group: 'sorted-set',
  applyVersion: 2,
  flags: ['readonly'],
  keySpecs: [firstKey('RO', 'access')],
  isLocal: true,
} as const;

export const sortedSetWalks = commandRows(facts, [
  {
    name: 'zrandmember',
    arity: -2,
    arguments: [
      arg.key(),
      arg.block(
        'options',
        [arg.integer('count'), arg.token('WITHSCORES', arg.optional)],
        arg.optional,
      ),
    ],
    since: '6.2.0',
    summary: 'Return random members of a sorted set.',
    complexity: 'O(N) for N members returned',
    ...randomElements({
      commandName: 'zrandmember',
      type: sortedSetType,
      option: 'withscores',
      at: (set, rank) => {
        const [{ member, score }] = set.slice(rank, rank + 1) as [ScoredMember];
        return [member, double(score)];
      },
    }),
  },
  {
    name: 'zscan',
    arity: -3,
    arguments: [
      arg.key(),
      arg.integer('cursor'),
      arg.pattern('pattern', { token: 'MATCH', ...arg.optional }),
      arg.integer('count', { token: 'COUNT', ...arg.optional }),
      arg.token('NOSCORES', arg.optional),
    ],
    since: '2.8.0',
    summary: 'List the members of a sorted set, some with each call.',
    complexity: 'O(N) for COUNT N; all calls together: O(M) for M elements',
    run: zscan,
  },
]);
