// Commands that add, remove, move and return members.

import { Buffer } from 'node:buffer';
import { BulkWriter, errorReply, errors, type Reply, setReply } from '../../../../resp/internal.js';
import { parseInteger } from '../../../base/integers.js';
import * as arg from '../../../keyspace/command-api/argument-docs.js';
import { findChanged, type KeyEvents } from '../../../keyspace/command-api/event-rules.js';
import { randomElements } from '../../../keyspace/command-api/random-elements.js';
import { commandRows } from '../../../keyspace/command-api/rows.js';
import {
  parseCursor,
  parseScanOptions,
  scanElements,
} from '../../../keyspace/command-api/scan-options.js';
import { type DataCommand, firstKey, secondKey } from '../../../keyspace/command-api/table.js';
import { removeDueElements } from '../../../keyspace/due-keys.js';
import type { Keyspace } from '../../../keyspace/keyspace.js';
import { type PlainSet, setType } from '../set.js';

const notPositive = errorReply('ERR value is out of range, must be positive');

const sadd: DataCommand['run'] = (keyspace, args) => {
  const set = keyspace.edit(args[1] as Buffer, setType);
  if (set === null) return errors.wrongType;
  set.expect(args.length - 2, args[2] as Buffer);
  let count = 0;
  for (let i = 2; i < args.length; i++) if (set.add(args[i] as Buffer)) count++;
  keyspace.save(set);
  return count;
};

const srem: DataCommand['run'] = (keyspace, args) => {
  const set = keyspace.edit(args[1] as Buffer, setType);
  if (set === null) return errors.wrongType;
  let count = 0;
  for (let i = 2; i < args.length; i++) if (set.delete(args[i] as Buffer)) count++;
  keyspace.save(set);
  return count;
};

const smove: DataCommand['run'] = (keyspace, args) => {
  const [, from, to, member] = args as [Buffer, Buffer, Buffer, Buffer];
  const source = keyspace.edit(from, setType);
  if (source?.count === 0) return 0;
  const target = keyspace.edit(to, setType);
  if (source === null || target === null) return errors.wrongType;
  if (from.equals(to)) return source.has(member) ? 1 : 0;
  if (!source.delete(member)) return 0;
  keyspace.save(source);
  target.add(member);
  keyspace.save(target);
  return 1;
};

const smoveEvents: KeyEvents = (command, tell) => {
  const source = findChanged(command, command.args[1]);
  const target = findChanged(command, command.args[2]);
  if (source === undefined || source === target) return;
  tell('srem', source);
  if (source.isRemoved) tell('del', source);
  if (target === undefined) return;
  if (target.isNew) tell('new', target);
  tell('sadd', target);
};

const sismember: DataCommand['run'] = (keyspace, args) => {
  const set = keyspace.read(args[1] as Buffer, setType);
  if (set === null) return errors.wrongType;
  return set?.has(args[2] as Buffer) ? 1 : 0;
};

const smismember: DataCommand['run'] = (keyspace, args) => {
  const set = keyspace.read(args[1] as Buffer, setType);
  if (set === null) return errors.wrongType;
  return args.slice(2).map((member) => (set?.has(member) ? 1 : 0));
};

const scard: DataCommand['run'] = (keyspace, args) => {
  const set = keyspace.read(args[1] as Buffer, setType);
  return set === null ? errors.wrongType : (set?.count ?? 0);
};

const smembers: DataCommand['run'] = (keyspace, args) => {
  const set = keyspace.read(args[1] as Buffer, setType);
  if (set === null) return errors.wrongType;
  const members = new BulkWriter(keyspace.budget);
  set?.visit((bytes, start, end) => members.add(bytes, start, end));
  return members.reply('set');
};

/**
 * Deletes the members that are due first. Skipping them would take a walk through the whole set for
 * each command, as long as members keep expiring.
 */
function editWithoutDue(keyspace: Keyspace, key: Buffer): PlainSet | null {
  const set = keyspace.edit(key, setType);
  const dueCount = set?.expiring?.dueCount ?? 0;
  if (set === null || dueCount === 0) return set;
  keyspace.budget.spendFor('expiredMember', dueCount);
  removeDueElements(keyspace, keyspace.keys, set.data.entry, Number.POSITIVE_INFINITY);
  return keyspace.edit(key, setType);
}

/** All replicas choose the same members: see `drawRanks`. */
const spop: DataCommand['run'] = (keyspace, args): Reply => {
  const [, key, countText] = args as [Buffer, Buffer, Buffer?];
  if (args.length > 3) return errors.syntax;
  const count = countText === undefined ? 1 : parseInteger(countText);
  if (count === undefined || count < 0) return notPositive;
  const set = editWithoutDue(keyspace, key);
  if (set === null) return errors.wrongType;
  if (set.count === 0) return countText === undefined ? null : setReply([]);
  const members = set.take(keyspace.drawRanks(set.count, Number(count)));
  keyspace.save(set);
  return countText === undefined ? (members[0] as Buffer) : setReply(members);
};

/**
 * The cursor is the number of the last member examined: see SCAN. A small set is returned as a
 * whole.
 */
const sscan: DataCommand['run'] = (keyspace, args) => {
  const cursor = parseCursor(args[2] as Buffer);
  if (typeof cursor !== 'number') return cursor;
  const set = keyspace.read(args[1] as Buffer, setType);
  if (set === undefined) return ['0', []];
  if (set === null) return errors.wrongType;
  const options = parseScanOptions(keyspace, args, 3);
  if ('kind' in options) return options;
  if (set.isScannedAtOnce) return ['0', set.members.filter(options.isWanted)];
  return scanElements(keyspace, set, cursor, options, (element) =>
    set.isLive(element) ? [Buffer.from(element.name)] : [],
  );
};

const readFacts = {
  flags: ['readonly', 'fast'],
  keySpecs: [firstKey('RO', 'access')],
} as const;

export const setMemberCommands = commandRows({ group: 'set', applyVersion: 2 }, [
  {
    name: 'sadd',
    arity: -3,
    arguments: [arg.key(), arg.string('member', arg.multiple)],
    flags: ['write', 'denyoom', 'fast'],
    keySpecs: [firstKey('RW', 'insert')],
    since: '1.0.0',
    summary: 'Add members to a set.',
    complexity: 'O(N) for N members',
    run: sadd,
  },
  {
    ...readFacts,
    name: 'scard',
    arity: 2,
    arguments: [arg.key()],
    keySpecs: [firstKey('RO')],
    since: '1.0.0',
    summary: 'Count the members of a set.',
    complexity: 'O(1)',
    run: scard,
  },
  {
    ...readFacts,
    name: 'sismember',
    arity: 3,
    arguments: [arg.key(), arg.string('member')],
    keySpecs: [firstKey('RO')],
    since: '1.0.0',
    summary: 'Tell whether a set has a member.',
    complexity: 'O(1)',
    run: sismember,
  },
  {
    ...readFacts,
    name: 'smembers',
    arity: 2,
    arguments: [arg.key()],
    flags: ['readonly'],
    tips: ['nondeterministic_output_order'],
    since: '1.0.0',
    summary: 'Return every member of a set.',
    complexity: 'O(N) for N members in the set',
    run: smembers,
  },
  {
    ...readFacts,
    name: 'smismember',
    arity: -3,
    arguments: [arg.key(), arg.string('member', arg.multiple)],
    since: '6.2.0',
    summary: 'Tell of several members whether a set has them.',
    complexity: 'O(N) for N members',
    run: smismember,
  },
  {
    name: 'smove',
    arity: 4,
    arguments: [
      arg.key('source'),
      arg.key('destination', { keySpecIndex: 1 }),
      arg.string('member'),
    ],
    flags: ['write', 'fast'],
    keySpecs: [firstKey('RW', 'access', 'delete'), secondKey('RW', 'insert')],
    since: '1.0.0',
    summary: 'Take a member out of one set, and add it to another.',
    complexity: 'O(1)',
    run: smove,
    keyEvents: smoveEvents,
  },
  {
    name: 'spop',
    arity: -2,
    arguments: [arg.key(), arg.integer('count', { since: '3.2.0', ...arg.optional })],
    flags: ['write', 'fast'],
    keySpecs: [firstKey('RW', 'access', 'delete')],
    tips: ['nondeterministic_output'],
    since: '1.0.0',
    summary: 'Pop random members of a set.',
    complexity: 'O(N) for N members popped',
    run: spop,
  },
  {
    ...readFacts,
    name: 'srandmember',
    arity: -2,
    arguments: [arg.key(), arg.integer('count', { since: '2.6.0', ...arg.optional })],
    flags: ['readonly'],
    tips: ['nondeterministic_output'],
    since: '1.0.0',
    summary: 'Return random members of a set.',
    complexity: 'O(N) for N members returned',
    ...randomElements({
      commandName: 'srandmember',
      type: setType,
      at: (set, rank) => [set.at(rank), null],
    }),
    isLocal: true,
  },
  {
    name: 'srem',
    arity: -3,
    arguments: [arg.key(), arg.string('member', arg.multiple)],
    flags: ['write', 'fast'],
    keySpecs: [firstKey('RW', 'delete')],
    since: '1.0.0',
    summary: 'Delete members of a set.',
    complexity: 'O(N) for N members',
    run: srem,
  },
  {
    ...readFacts,
    name: 'sscan',
    arity: -3,
    arguments: [
      arg.key(),
      arg.integer('cursor'),
      arg.pattern('pattern', { token: 'MATCH', ...arg.optional }),
      arg.integer('count', { token: 'COUNT', ...arg.optional }),
    ],
    flags: ['readonly'],
    tips: ['nondeterministic_output'],
    since: '2.8.0',
    summary: 'List the members of a set, some with each call.',
    complexity: 'O(N) for COUNT N; all calls together: O(M) for M elements',
    run: sscan,
    isLocal: true,
  },
]);
