// Commands about the whole keyspace. https://redis.io/docs/latest/commands/?group=server

import type { Buffer } from 'node:buffer';
import type { Reply } from '../../resp/internal.js';
import { errorReply, errors, okReply } from '../../resp/internal.js';
import { parseInteger } from '../base/integers.js';
import { singleShardSlot } from '../base/slot.js';
import { applyVersionMax, featureVersions } from '../base/versions.js';
import * as arg from '../keyspace/command-api/argument-docs.js';
import { isWord } from '../keyspace/command-api/arguments.js';
import { commandRows } from '../keyspace/command-api/rows.js';
import { type CatalogItem, isShared } from '../keyspace/group-state/index-catalog.js';
import type { Keyspace } from '../keyspace/keyspace.js';
import type { Keys } from '../memory/keys.js';

/** Keys that are due but not yet deleted count, as in Redis. */
function dbsize(keyspace: Keyspace): Reply {
  return keyspace.databases.count(keyspace.db);
}

/** It is not answered at commit: the next write of its client may need the space that it frees. */
function flushall(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  if (!isFlush(args)) return errors.syntax;
  const refusal = refusalOfFlush(keyspace, undefined) ?? beginFlush(keyspace, undefined);
  if (refusal !== undefined) return refusal;
  chargeFlush(keyspace, keyspace.databases.all);
  keyspace.databases.flushAll();
  return okReply;
}

const flushBytes = 512 * 1024;

/** A flush makes new tables, and a script keeps the old ones for its undo. */
function chargeFlush({ budget }: Keyspace, flushed: readonly Keys[]): void {
  if (budget.prices.flush === 0 || flushed.every(({ orders }) => orders.count === 0)) return;
  budget.spend(budget.prices.flush);
  budget.replace(flushBytes);
}

function flushdb(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  if (!isFlush(args)) return errors.syntax;
  const refusal =
    refusalOfFlush(keyspace, singleShardSlot(keyspace.db)) ?? beginFlush(keyspace, keyspace.db);
  if (refusal !== undefined) return refusal;
  chargeFlush(keyspace, [keyspace.keys]);
  keyspace.databases.flush(keyspace.db);
  return okReply;
}

/** A base port before release 0.18.0 then repeats the flush as a two-phase commit. */
export const flushNeedsAllGroups = errorReply(
  'TRYAGAIN A flush drops indexes, and so has to run in all groups at once: nothing was deleted',
);

/**
 * As in Redis, a flush drops the indexes of its databases. At a replica port it empties only one
 * group, and the indexes that all groups have stay. Returns a refusal, or undefined.
 */
function beginFlush(keyspace: Keyspace, db: number | undefined): Reply | undefined {
  const { indexes, ownedSlots, part, isForProxy } = keyspace;
  const isFlushed = (entry: CatalogItem): boolean => db === undefined || entry.db === db;
  const isInAll = part !== undefined || ownedSlots.isAlone;
  const isKept = (entry: CatalogItem): boolean => !isInAll && isShared(entry);
  if (isForProxy && indexes.items.some((each) => isFlushed(each) && isKept(each))) {
    return flushNeedsAllGroups;
  }
  keyspace.budget.visit(indexes.items.length);
  const isDropped = (entry: CatalogItem): boolean => isFlushed(entry) && !isKept(entry);
  keyspace.reportBulkChange({
    command: db === undefined ? 'flushall' : 'flushdb',
    databases: db === undefined ? [] : [db],
    keyCount: countKeys(db === undefined ? keyspace.databases.all : [keyspace.keys]),
    names: indexes.entries.filter(isDropped).map(({ name }) => name),
  });
  indexes.dropItems(isDropped);
  return undefined;
}

function countKeys(databases: readonly Keys[]): number {
  return databases.reduce((sum, { orders }) => sum + orders.count, 0);
}

const handedOver = errorReply(
  'TRYAGAIN some slots are being handed over to another group: nothing was deleted',
);
const slotsLocked = errorReply(
  'TRYAGAIN some slots are in use by a command over several groups: nothing was deleted',
);

/**
 * Slots that are being handed over may end up in either group, and a two-phase commit has already
 * read the keys of locked slots. The leader defers FLUSHALL and FLUSHDB meanwhile, so this refuses
 * only a flush in a script, or one that waited too long. `slot`: the only slot to be flushed, in a
 * single-shard database.
 */
function refusalOfFlush(
  { slotMoves, twoPhase, part }: Keyspace,
  slot: number | undefined,
): Reply | undefined {
  // Its transaction has locked all slots in question.
  if (part !== undefined) return undefined;
  if (slotMoves.outgoing.length > 0) return handedOver;
  const isLocked = slot === undefined ? twoPhase.locks.length > 0 : twoPhase.isHeld(slot);
  return isLocked ? slotsLocked : undefined;
}

/**
 * ASYNC and SYNC have the same effect: flushed keys cannot be reached any more, and are deleted
 * later.
 */
function isFlush(args: readonly Buffer[]): boolean {
  const mode = args[1];
  if (mode === undefined) return true;
  return args.length === 2 && (isWord(mode, 'async') || isWord(mode, 'sync'));
}

const swapRefusal = errorReply(
  'ERR SWAPDB is not supported: databases cannot be exchanged in a cluster',
);

const wrongFirst = errorReply('ERR invalid first DB index');
const wrongSecond = errorReply('ERR invalid second DB index');
const noDatabase = errorReply('ERR DB index is out of range');
const singleShard = errorReply(
  'ERR SWAPDB is not supported for databases 16 to 31, whose keys have other hash slots',
);
const oneGroup = errorReply(
  'ERR SWAPDB would cover only the keys of one group. Send it to a base port, outside a script',
);
const busySlots = errorReply('TRYAGAIN some slots are moving or locked: nothing was swapped');

/** With several groups it runs only in a two-phase commit over all of them. */
function swapdb(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  if (!keyspace.features.redis88Commands) return swapRefusal;
  const [first, second] = [parseInteger(args[1]!), parseInteger(args[2]!)];
  if (first === undefined) return wrongFirst;
  if (second === undefined) return wrongSecond;
  const both = [Number(first), Number(second)] as const;
  if (both.some((db) => db < 0 || db >= keyspace.databaseCount)) return noDatabase;
  if (both.some((db) => singleShardSlot(db) !== undefined)) return singleShard;
  if (keyspace.part === undefined && !keyspace.ownedSlots.isAlone) return oneGroup;
  if (refusalOfFlush(keyspace, undefined) !== undefined) return busySlots;
  keyspace.budget.copy(0, keyspace.databaseCount);
  if (first === second) return okReply;
  keyspace.budget.copy(0, keyspace.indexes.items.length);
  const keyCount = countKeys(both.map((db) => keyspace.databases.all[db]!));
  keyspace.reportBulkChange({ command: 'swapdb', databases: both, keyCount, names: [] });
  keyspace.databases.swap(...both);
  keyspace.indexes.swap(...both);
  return okReply;
}

const flushTypeArgument: arg.Argument = arg.oneOf(
  'flush-type',
  [arg.token('ASYNC', { since: '4.0.0' }), arg.token('SYNC', { since: '6.2.0' })],
  arg.optional,
);

const flushFacts = {
  arity: -1,
  arguments: [flushTypeArgument],
  flags: ['write'],
  categories: ['@keyspace', '@write', '@slow', '@dangerous'],
  tips: ['request_policy:all_shards', 'response_policy:all_succeeded'],
  complexity: 'O(1); their memory is freed bit by bit',
} as const;

export const serverCommands = commandRows({ group: 'server', keySpecs: [] }, [
  {
    name: 'dbsize',
    arity: 1,
    flags: ['readonly', 'fast'],
    tips: ['request_policy:all_shards', 'response_policy:agg_sum'],
    since: '1.0.0',
    summary: 'Count the keys of the database.',
    complexity: 'O(1)',
    run: dbsize,
    concernsDatabase: true,
  },
  {
    ...flushFacts,
    name: 'flushall',
    since: '1.0.0',
    summary: 'Delete the keys of all databases.',
    run: flushall,
  },
  {
    ...flushFacts,
    name: 'flushdb',
    since: '1.0.0',
    summary: 'Delete all keys of the database.',
    run: flushdb,
    concernsDatabase: true,
  },
  {
    name: 'holt|finish-upgrade',
    arity: 2,
    flags: ['noscript'],
    categories: ['@slow', '@dangerous'],
    tips: ['request_policy:all_shards', 'response_policy:all_succeeded'],
    since: '-',
    summary:
      'Enable the corrected results and limits of this release, which rules out a downgrade.',
    complexity: 'O(1)',
    isLogged: true,
    applyVersion: 16,
    // The leader raises the version before it logs a command that needs it.
    applyVersionFor: () => applyVersionMax,
    run: () => okReply,
  },
  {
    name: 'swapdb',
    arity: 3,
    arguments: [arg.integer('index1'), arg.integer('index2')],
    flags: ['write', 'fast'],
    categories: ['@keyspace', '@write', '@fast', '@dangerous'],
    since: '4.0.0',
    summary: 'Exchange the keys of two databases.',
    complexity: 'O(1)',
    applyVersionFor: () => featureVersions.redis88Commands,
    run: swapdb,
  },
]);
