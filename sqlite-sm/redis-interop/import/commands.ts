// The commands of `holt import --follow` (src/migration/import/README.md).
//
// Except in IMPORT-PEEK, their keys only choose the group, and the slots that a two-phase commit
// locks. A transaction of them over several groups takes effect only if all succeed.

import { Buffer } from 'node:buffer';
import {
  type ErrorReply,
  errorReply,
  errors,
  isErrorReply,
  okReply,
  type Reply,
  withoutBulks,
} from '../../../resp/internal.js';
import { type DecodedCommand, decodeCommand } from '../../base/command-codec.js';
import { FatalMachineError } from '../../base/errors.js';
import { parseInteger } from '../../base/integers.js';
import { isTooLongForKey } from '../../base/key-limit.js';
import { importPrices } from '../../base/prices/keyspace.js';
import { versionIf } from '../../base/versions.js';
import * as arg from '../../keyspace/command-api/argument-docs.js';
import { commandRows } from '../../keyspace/command-api/rows.js';
import {
  allKeys,
  arityFits,
  type Command,
  commandKeys,
  containerRefusal,
  type DataCommand,
  secondKey,
} from '../../keyspace/command-api/table.js';
import { failbackOwner } from '../../keyspace/group-state/import-mode.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import { prefetchedMax } from '../../memory/prefetch.js';
import { changesData, runReplicated } from './replicated-commands.js';

type Find = (name: Uint8Array) => Command | undefined;

const notOwner = errorReply('NOTOWNER The import has ended, or another importer has taken it over');
const appliedBefore = errorReply('APPLIED This batch or a later one has been applied');
const slotsMoving = errorReply('ERR An import cannot begin while hash slots are moving');
const malformed = errorReply('ERR The batch is malformed');
const notImportable = errorReply('ERR This command cannot be imported');
const foreignKey = errorReply('ERR A key is too long, or belongs to another group');

/**
 * Each shard of a cluster sends the deletion of the same library. An idempotent id may have expired
 * at the source, by its clock, and not yet here.
 */
const mayFail = new Set(['function|delete', 'xidmprecord']);

const ownerBytesMax = 64;
const positionBytesMax = 256 * 1024;

/**
 * An empty owner stands for no import. `*` is any owner, or none. The position counts only when an
 * import begins or ends.
 */
function own(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const { importMode, slotMoves, stampMs } = keyspace;
  const knowsFailback = keyspace.features.failback;
  if (args[4]!.length > ownerBytesMax || args[5]!.length > positionBytesMax) return errors.syntax;
  const [expected, owner = '', position = ''] = args.slice(3).map(String);
  const { state } = importMode;
  if (expected !== '*' && expected !== (state?.owner ?? '')) return notOwner;
  const isMoving = slotMoves.outgoing.length > 0 || slotMoves.incoming.some((it) => !it.isDone);
  if (owner === '') {
    const lastPosition = state === undefined ? importMode.lastPosition : position;
    importMode.replace(undefined, knowsFailback ? lastPosition : '');
    return okReply;
  }
  if (state === undefined && isMoving) return slotsMoving;
  const isFailback = knowsFailback && state === undefined && owner === failbackOwner;
  const first = { batch: 0, position, ...(isFailback && { isFailback }) };
  importMode.replace({ ...first, ...state, owner, seenMs: stampMs });
  return okReply;
}

/** All commands take effect, or none. */
function apply(find: Find, keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const [owner, number, position, records] = args.slice(2, 6) as [Buffer, Buffer, Buffer, Buffer];
  const { importMode, budget, stampMs } = keyspace;
  const { state } = importMode;
  const batch = parseInteger(number);
  if (typeof batch !== 'number' || position.length > positionBytesMax) return errors.syntax;
  if (state === undefined || state.owner !== String(owner) || state.isFailback) return notOwner;
  if (batch <= state.batch) return appliedBefore;
  const counter = keyspace.numbers.last;
  const { cheapChanges, changeWeight } = budget.left;
  try {
    for (let offset = 0; offset < records.length;) {
      const record = decode(records, offset);
      // Several commands are priced as in a script, because they may have to be undone.
      if (offset === 0 && record?.end !== records.length) budget.weighChanges(2);
      const error = record === undefined ? malformed : run(find, keyspace, record);
      if (error !== undefined) {
        budget.undoScript(cheapChanges);
        keyspace.rollBack(counter);
        return error;
      }
      offset = record!.end;
    }
  } finally {
    budget.weighChanges(changeWeight);
  }
  importMode.replace({ ...state, batch, position: String(position), seenMs: stampMs });
  return okReply;
}

/** These bytes come from a client, so they must not stop the replica. */
function decode(records: Buffer, offset: number): DecodedCommand | undefined {
  // A view for each of 16 million empty arguments would exhaust the heap.
  if (records.length >= offset + 12 && records.readUInt32LE(offset + 8) > 2 ** 20) return undefined;
  try {
    return decodeCommand(records, offset);
  } catch (error) {
    if (error instanceof FatalMachineError) return undefined;
    throw error;
  }
}

function run(find: Find, keyspace: Keyspace, { db, args }: DecodedCommand): ErrorReply | undefined {
  const command = find(args[0]!);
  if (command === undefined || (command.applyVersion ?? 1) > keyspace.applyVersion)
    return notImportable;
  if (!arityFits(command, args.length) || !changesData(command, args)) return notImportable;
  if (command.subcommands && containerRefusal(command, args)) return notImportable;
  keyspace.budget.spend(importPrices.command + importPrices.argument * args.length);
  keyspace.budget.scriptWrite();
  const keys = commandKeys(command, args);
  if (keys.some((key) => isTooLongForKey(key) || !keyspace.owns(db, key))) return foreignKey;
  const prefetches = keys.length > 2 && keys.length <= prefetchedMax;
  if (prefetches) keyspace.databases.prefetch(db, keys);
  const reply = runReplicated(keyspace, command, db, args);
  if (prefetches) keyspace.databases.prefetch(db, []);
  if (!isErrorReply(reply) || mayFail.has(command.name)) return undefined;
  const key = keys[0] === undefined ? '' : ` ${JSON.stringify(keys[0].toString('utf8', 0, 100))}`;
  return errorReply(`${reply.text} (${command.name.toUpperCase()}${key} in database ${db})`);
}

function status({ importMode, ownedSlots, budget }: Keyspace): Reply {
  const { state, lastPosition } = importMode;
  const text = JSON.stringify({
    slots: ownedSlots.ranges,
    state,
    ...(lastPosition !== '' && { lastPosition }),
  });
  budget.copy(text.length);
  return Buffer.from(text);
}

/** Also of an expired key: its dump and expiry, or with a count the two ends of a list. */
function peek(find: Find, keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const count = parseInteger(args[3]!);
  if (typeof count !== 'number' || count < 0) return errors.notInteger;
  const read = (name: string, ...numbers: number[]): Reply => {
    const [word, ...rest] = [name, ...numbers].map((each) => Buffer.from(String(each)));
    const words = [word!, args[2]!, ...rest];
    return withoutBulks(runReplicated(keyspace, find(word!)!, keyspace.db, words));
  };
  const length = count > 0 ? read('llen') : 0;
  if (typeof length === 'number' && length > 2 * count) {
    return [read('lrange', 0, count - 1), read('lrange', -count, -1)];
  }
  const payload = read('dump');
  return isErrorReply(payload) ? payload : [payload, String(read('pexpiretime'))];
}

const facts = {
  categories: ['@slow', '@dangerous'],
  group: 'server',
  applyVersion: 12,
  since: '-',
} as const;

export function importCommands(find: Find): readonly DataCommand[] {
  return commandRows(facts, [
    {
      name: 'holt|import-apply',
      arity: -7,
      arguments: [
        ...['owner', 'batch', 'position', 'records'].map((name) => arg.string(name)),
        arg.key('key', arg.multiple),
      ],
      flags: ['write', 'denyoom', 'noscript'],
      keySpecs: [{ ...allKeys(1, 'RW', 'update'), beginIndex: 6 }],
      summary: 'Apply a batch of replicated commands, for `holt import --follow`.',
      complexity: 'That of the commands',
      run: (keyspace, args) => apply(find, keyspace, args),
      keyEvents: () => {},
    },
    {
      name: 'holt|import-own',
      arity: 6,
      arguments: [arg.key(), ...['expected', 'owner', 'position'].map((name) => arg.string(name))],
      flags: ['write', 'noscript'],
      keySpecs: [secondKey('RW', 'update')],
      summary: 'Begin, take over or end an import in the group of a key.',
      complexity: 'O(1)',
      applyVersionFor: (args) =>
        versionIf(args[4]?.toString('latin1', 0, ownerBytesMax) === failbackOwner, 'failback'),
      run: own,
    },
    {
      name: 'holt|import-peek',
      arity: 4,
      arguments: [arg.key(), arg.integer('count')],
      flags: ['readonly', 'noscript'],
      keySpecs: [secondKey('RO', 'access')],
      summary: 'Return a value as an import sees it, even if it has expired.',
      complexity: 'O(N) for N bytes or elements returned',
      run: (keyspace, args) => peek(find, keyspace, args),
    },
    {
      name: 'holt|import-status',
      arity: 3,
      arguments: [arg.key()],
      flags: ['readonly', 'noscript'],
      keySpecs: [secondKey('RO')],
      summary: 'Return the slots and the import state of the group of a key, as JSON.',
      complexity: 'O(N) for N ranges of slots',
      run: status,
    },
  ]);
}
