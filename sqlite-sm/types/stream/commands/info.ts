// XINFO: what there is to know about a stream, its groups and their consumers.
// https://redis.io/docs/latest/commands/xinfo/

import type { Buffer } from 'node:buffer';
import { errors, mapReply, type Reply } from '../../../../resp/internal.js';
import { parseInteger } from '../../../base/integers.js';
import * as arg from '../../../keyspace/command-api/argument-docs.js';
import { isWord } from '../../../keyspace/command-api/arguments.js';
import { helpReply, wrongSubcommand } from '../../../keyspace/command-api/help.js';
import { commandRows, containerRow } from '../../../keyspace/command-api/rows.js';
import { secondKey } from '../../../keyspace/command-api/table.js';
import type { Keyspace } from '../../../keyspace/keyspace.js';
import { lagOf } from '../progress.js';
import { type Stream, streamType } from '../stream.js';
import {
  deliveryTimeOf,
  type Group,
  neverActive,
  type Pending,
  unknownCount,
} from '../stream-groups.js';
import { formatId, idMin } from '../stream-ids.js';
import { entryReply, noGroupReply } from './arguments.js';

const helpLines = [
  'CONSUMERS <key> <group>',
  '    Show what is pending for each consumer of a group.',
  'GROUPS <key>',
  '    Show how far each group of a stream has come.',
  'STREAM <key> [FULL [COUNT <count>]]',
  '    Show a stream. FULL: with up to 10 entries, or <count>, and all about its groups.',
];

/** Entries that FULL shows of each list. */
const shownByDefault = 10;
/** Redis' nodes have up to so many entries. There are none here, but tools show their number. */
const nodeEntries = 100;

function stream(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const found = keyspace.read(args[2] as Buffer, streamType);
  if (found === undefined) return errors.noSuchKey;
  if (found === null) return errors.wrongType;
  const [full, countWord, countText, ...others] = args.slice(3);
  if (full === undefined)
    return mapReply([...commonFields(found, keyspace), ...briefFields(found)]);
  const isCounted = countWord !== undefined;
  if (
    !isWord(full, 'full') ||
    (isCounted && (countText === undefined || others.length > 0 || !isWord(countWord, 'count')))
  ) {
    return wrongSubcommand('XINFO', args);
  }
  const count = isCounted ? parseInteger(countText as Buffer) : shownByDefault;
  if (count === undefined) return errors.notInteger;
  const limit = count < 0 ? shownByDefault : Number(count) || Number.POSITIVE_INFINITY;
  return mapReply([
    ...commonFields(found, keyspace),
    ['entries', found.range(idMin, undefined, limit).map(entryReply)],
    ['groups', found.groups.all.map((group) => fullGroup(found, group, limit))],
  ]);
}

type Fields = readonly (readonly [string, Reply])[];

function commonFields(found: Stream, { nowMs }: Keyspace): Fields {
  const { length, lastId, deletedId, addedCount, firstId } = found;
  const nodes = Math.ceil(length / nodeEntries);
  return [
    ['length', length],
    ['radix-tree-keys', nodes],
    ['radix-tree-nodes', nodes + 1],
    ['last-generated-id', formatId(lastId)],
    ['max-deleted-entry-id', formatId(deletedId)],
    ['entries-added', addedCount],
    ['recorded-first-entry-id', formatId(firstId)],
    ...producerFields(found, nowMs),
  ];
}

/** Only for streams that use the feature, because older clients reject unknown fields. */
function producerFields({ producers }: Stream, nowMs: number): Fields {
  const facts = producers.storedFacts;
  if (facts === undefined) return [];
  const idCount = producers.count(nowMs);
  return [
    ['idmp-duration', facts.durationSeconds],
    ['idmp-maxsize', facts.idsMax],
    ['pids-tracked', Math.min(facts.producerCount, idCount)],
    ['iids-tracked', idCount],
    ['iids-added', facts.addedCount],
    ['iids-duplicates', facts.duplicateCount],
  ];
}

function briefFields(found: Stream): Fields {
  const [first] = found.range(idMin, undefined, 1);
  const [last] = found.range(idMin, undefined, 1, true);
  return [
    ['groups', found.groups.count],
    ['first-entry', first === undefined ? null : entryReply(first)],
    ['last-entry', last === undefined ? null : entryReply(last)],
  ];
}

function fullGroup(found: Stream, group: Group, limit: number): Reply {
  const { groups } = found;
  const consumers = groups.consumersOf(group);
  const names = new Map(consumers.map(({ number, name }) => [number, name]));
  const releasedCount = groups.countPending(group);
  return mapReply([
    ['name', group.name],
    ['last-delivered-id', formatId(group.lastId)],
    ...progressFields(found, group),
    ['pel-count', groups.countPendingOf(group)],
    ...(releasedCount > 0 ? [['nacked-count', releasedCount] as const] : []),
    [
      'pending',
      groups.firstPending(group, undefined, limit).map((pending) => {
        const { id, consumer, deliveryCount } = pending;
        const name = names.get(consumer) ?? '';
        return [formatId(id), name, deliveryTimeOf(group, pending), deliveryCount];
      }),
    ],
    [
      'consumers',
      consumers.map((consumer) =>
        mapReply([
          ['name', consumer.name],
          ['seen-time', consumer.seenMs],
          ['active-time', consumer.activeMs],
          ['pel-count', groups.countPending(consumer)],
          ['pending', groups.firstPending(group, consumer, limit).map(pendingReply)],
        ]),
      ),
    ],
  ]);
}

function pendingReply({ id, deliveredMs, deliveryCount }: Pending): readonly Reply[] {
  return [formatId(id), deliveredMs, deliveryCount];
}

function progressFields(found: Stream, group: Group): Fields {
  const { readCount } = group;
  return [
    ['entries-read', readCount === unknownCount ? null : readCount],
    ['lag', lagOf(found, group) ?? null],
  ];
}

function groups(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const found = keyspace.read(args[2] as Buffer, streamType);
  if (found === undefined) return errors.noSuchKey;
  if (found === null) return errors.wrongType;
  return found.groups.all.map((group) => {
    const consumers = found.groups.consumersOf(group);
    return mapReply([
      ['name', group.name],
      ['consumers', consumers.length],
      ['pending', found.groups.countPendingOf(group)],
      ['last-delivered-id', formatId(group.lastId)],
      ...progressFields(found, group),
    ]);
  });
}

function consumers(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const [key, name] = args.slice(2) as [Buffer, Buffer];
  const found = keyspace.read(key, streamType);
  if (found === undefined) return errors.noSuchKey;
  if (found === null) return errors.wrongType;
  const group = found.groups.find(name);
  if (group === undefined) return noGroupReply(name, key);
  const { nowMs } = keyspace;
  return found.groups.consumersOf(group).map((consumer) => {
    const { activeMs, seenMs } = consumer;
    return mapReply([
      ['name', consumer.name],
      ['pending', found.groups.countPending(consumer)],
      ['idle', Math.max(0, nowMs - seenMs)],
      ['inactive', activeMs === neverActive ? neverActive : nowMs - activeMs],
    ]);
  });
}

const facts = { group: 'stream', applyVersion: 3, since: '5.0.0' } as const;

const subcommands = commandRows(facts, [
  {
    name: 'xinfo|consumers',
    arity: 4,
    arguments: [arg.key(), arg.string('group')],
    flags: ['readonly'],
    keySpecs: [secondKey('RO', 'access')],
    tips: ['nondeterministic_output'],
    summary: 'Show what is pending for each consumer of a group.',
    complexity: 'O(N) for N consumers',
    run: consumers,
  },
  {
    name: 'xinfo|groups',
    arity: 3,
    arguments: [arg.key()],
    flags: ['readonly'],
    keySpecs: [secondKey('RO', 'access')],
    summary: 'Show how far each consumer group of a stream has come.',
    complexity: 'O(N) for N consumers in all groups',
    run: groups,
  },
  {
    name: 'xinfo|help',
    arity: 2,
    flags: ['loading', 'stale'],
    keySpecs: [],
    summary: 'Explain the subcommands.',
    complexity: 'O(1)',
    run: (keyspace) => helpReply(keyspace, 'XINFO', helpLines),
  },
  {
    name: 'xinfo|stream',
    arity: -3,
    arguments: [
      arg.key(),
      arg.block(
        'full-block',
        [arg.token('FULL'), arg.integer('count', { token: 'COUNT', ...arg.optional })],
        arg.optional,
      ),
    ],
    flags: ['readonly'],
    keySpecs: [secondKey('RO', 'access')],
    summary: 'Show a stream; with FULL, also its entries and all about its groups.',
    complexity: 'O(1); with FULL, O(N) for N things shown',
    run: stream,
  },
]);

export const infoCommand = containerRow(
  {
    ...facts,
    name: 'xinfo',
    summary: 'Show streams, their consumer groups and consumers.',
  },
  subcommands,
);
