// XGROUP: groups of consumers, and the consumers.
// https://redis.io/docs/latest/commands/xgroup/

import type { Buffer } from 'node:buffer';
import {
  type ErrorReply,
  errorReply,
  errors,
  okReply,
  type Reply,
} from '../../../../resp/internal.js';
import { type Integer, parseInteger } from '../../../base/integers.js';
import * as arg from '../../../keyspace/command-api/argument-docs.js';
import { isWord } from '../../../keyspace/command-api/arguments.js';
import { eventsOfEach } from '../../../keyspace/command-api/event-rules.js';
import { helpReply, wrongSubcommand } from '../../../keyspace/command-api/help.js';
import { commandRows, containerRow } from '../../../keyspace/command-api/rows.js';
import { secondKey } from '../../../keyspace/command-api/table.js';
import type { Keyspace } from '../../../keyspace/keyspace.js';
import { limitReadCount } from '../progress.js';
import { type Stream, streamType } from '../stream.js';
import { type Group, unknownCount } from '../stream-groups.js';
import { parseId } from '../stream-ids.js';
import { invalidId, noGroupReply, parseAnyId } from './arguments.js';

const noStream = errorReply(
  'ERR The XGROUP subcommand requires the key to exist. Note that for CREATE you may want to use ' +
    'the MKSTREAM option to create an empty stream automatically.',
);
const groupExists = errorReply('BUSYGROUP Consumer Group name already exists');
const negativeCount = errorReply('ERR value for ENTRIESREAD must be positive or -1');

const helpLines = [
  'CREATE <key> <group> (<id>|$) [MKSTREAM] [ENTRIESREAD <count>]',
  '    Add a group that begins after this entry, or after the last one. Options:',
  '    * MKSTREAM',
  '      Make the stream if there is none.',
  '    * ENTRIESREAD <count>',
  '      Set how many entries the group has got, which XINFO GROUPS shows.',
  'CREATECONSUMER <key> <group> <consumer>',
  '    Add a consumer to a group.',
  'DELCONSUMER <key> <group> <consumer>',
  '    Delete a consumer, with what is pending for it.',
  'DESTROY <key> <group>',
  '    Delete a group, with its consumers.',
  'SETID <key> <group> (<id>|$) [ENTRIESREAD <count>]',
  '    Set the entry after which a group goes on.',
];

interface GroupOptions {
  readonly makesStream: boolean;
  readonly readCount: Integer;
}

/** Reads the options of CREATE and SETID, which stand behind the id. */
function parseOptions(args: readonly Buffer[], isCreate: boolean): GroupOptions | ErrorReply {
  let makesStream = false;
  let readCount: Integer = unknownCount;
  for (let at = 5; at < args.length; at++) {
    const option = args[at] as Buffer;
    if (isCreate && isWord(option, 'mkstream')) makesStream = true;
    else if (isWord(option, 'entriesread') && at + 1 < args.length) {
      at++;
      const count = parseInteger(args[at] as Buffer);
      if (count === undefined) return errors.notInteger;
      if (count < 0 && count !== unknownCount) return negativeCount;
      readCount = count;
    } else return wrongSubcommand('XGROUP', args);
  }
  return { makesStream, readCount };
}

function create(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const options = parseOptions(args, true);
  if ('kind' in options) return options;
  const stream = keyspace.edit(args[2] as Buffer, streamType);
  if (stream === null) return errors.wrongType;
  if (!stream.exists && !options.makesStream) return noStream;
  if (args.length > 8) return wrongSubcommand('XGROUP', args);
  const [name, idText] = args.slice(3) as [Buffer, Buffer];
  const lastId = isWord(idText, '$') ? stream.lastId : parseId(idText);
  if (lastId === undefined) return invalidId;
  if (stream.groups.find(name) !== undefined) return groupExists;
  stream.groups.create(name, lastId, limitReadCount(stream, options.readCount));
  keyspace.save(stream);
  return okReply;
}

/** A stream and its group; or why there are none. */
function findGroup(
  keyspace: Keyspace,
  args: readonly Buffer[],
): { readonly stream: Stream; readonly group: Group } | ErrorReply {
  const [key, name] = args.slice(2) as [Buffer, Buffer];
  const stream = keyspace.edit(key, streamType);
  if (stream === null) return errors.wrongType;
  if (!stream.exists) return noStream;
  const group = stream.groups.find(name);
  return group === undefined ? noGroupReply(name, key) : { stream, group };
}

function setId(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const options = parseOptions(args, false);
  if ('kind' in options) return options;
  const found = findGroup(keyspace, args);
  if ('kind' in found) return found;
  if (args.length > 7) return wrongSubcommand('XGROUP', args);
  const { stream, group } = found;
  const idText = args[4] as Buffer;
  const lastId = isWord(idText, '$') ? stream.lastId : parseAnyId(idText);
  if (lastId === undefined) return invalidId;
  stream.groups.put({ ...group, lastId, readCount: limitReadCount(stream, options.readCount) });
  keyspace.save(stream);
  return okReply;
}

function destroy(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const stream = keyspace.edit(args[2] as Buffer, streamType);
  if (stream === null) return errors.wrongType;
  if (!stream.exists) return noStream;
  const group = stream.groups.find(args[3] as Buffer);
  if (group === undefined) return 0;
  stream.groups.delete(group);
  // Its consumers that wait are told that it is gone.
  stream.hasNewElements = true;
  keyspace.save(stream);
  return 1;
}

function createConsumer(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const found = findGroup(keyspace, args);
  if ('kind' in found) return found;
  const { stream, group } = found;
  const name = args[4] as Buffer;
  if (stream.groups.findConsumer(group, name) !== undefined) return 0;
  stream.groups.createConsumer(group, name, keyspace.nowMs);
  keyspace.save(stream);
  return 1;
}

function deleteConsumer(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const found = findGroup(keyspace, args);
  if ('kind' in found) return found;
  const { stream, group } = found;
  const consumer = stream.groups.findConsumer(group, args[4] as Buffer);
  if (consumer === undefined) return 0;
  const count = stream.groups.countPending(consumer);
  stream.groups.deleteConsumer(group, consumer);
  keyspace.save(stream);
  return count;
}

const xgroupEvents = eventsOfEach(({ args }) => [`xgroup-${String(args[1]).toLowerCase()}`]);

const newIdArgument: arg.Argument = arg.oneOf('id-selector', [
  arg.string('id'),
  { ...arg.token('$'), name: 'new-id' },
]);

const facts = { group: 'stream', applyVersion: 3, since: '5.0.0' } as const;

const subcommands = commandRows(facts, [
  {
    name: 'xgroup|create',
    arity: -5,
    arguments: [
      arg.key(),
      arg.string('group'),
      newIdArgument,
      arg.token('MKSTREAM', arg.optional),
      arg.integer('entries-read', { token: 'ENTRIESREAD', ...arg.optional }),
    ],
    flags: ['write', 'denyoom'],
    keySpecs: [secondKey('RW', 'insert')],
    summary: 'Add a consumer group to a stream.',
    complexity: 'O(1)',
    run: create,
  },
  {
    name: 'xgroup|createconsumer',
    arity: 5,
    arguments: [arg.key(), arg.string('group'), arg.string('consumer')],
    flags: ['write', 'denyoom'],
    keySpecs: [secondKey('RW', 'insert')],
    since: '6.2.0',
    summary: 'Add a consumer to a consumer group.',
    complexity: 'O(1)',
    run: createConsumer,
  },
  {
    name: 'xgroup|delconsumer',
    arity: 5,
    arguments: [arg.key(), arg.string('group'), arg.string('consumer')],
    flags: ['write'],
    keySpecs: [secondKey('RW', 'delete')],
    summary: 'Delete a consumer, with what is pending for it.',
    complexity: 'O(N) for N entries that are pending for it',
    run: deleteConsumer,
  },
  {
    name: 'xgroup|destroy',
    arity: 4,
    arguments: [arg.key(), arg.string('group')],
    flags: ['write'],
    keySpecs: [secondKey('RW', 'delete')],
    summary: 'Delete a consumer group, with its consumers.',
    complexity: 'O(N) for N entries that are pending in it',
    run: destroy,
  },
  {
    name: 'xgroup|help',
    arity: 2,
    flags: ['loading', 'stale'],
    keySpecs: [],
    summary: 'Explain the subcommands.',
    complexity: 'O(1)',
    run: (keyspace) => helpReply(keyspace, 'XGROUP', helpLines),
  },
  {
    name: 'xgroup|setid',
    arity: -5,
    arguments: [
      arg.key(),
      arg.string('group'),
      newIdArgument,
      arg.integer('entriesread', {
        displayText: 'entries-read',
        token: 'ENTRIESREAD',
        ...arg.optional,
      }),
    ],
    flags: ['write'],
    keySpecs: [secondKey('RW', 'update')],
    summary: 'Set the entry after which a consumer group goes on.',
    complexity: 'O(1)',
    run: setId,
  },
]);

export const groupCommand = containerRow(
  {
    ...facts,
    name: 'xgroup',
    summary: 'Make, change and delete consumer groups.',
    isLogged: true,
    keyEvents: xgroupEvents,
  },
  subcommands,
);
