// Entries that consumers have got and not acknowledged: XACK, XPENDING, XCLAIM and XAUTOCLAIM.

import { Buffer } from 'node:buffer';
import {
  type ErrorReply,
  errorReply,
  errors,
  nullArrayReply,
  type Reply,
} from '../../../../resp/internal.js';
import { add, type Integer, parseInteger } from '../../../base/integers.js';
import * as arg from '../../../keyspace/command-api/argument-docs.js';
import { isWord } from '../../../keyspace/command-api/arguments.js';
import { commandRows } from '../../../keyspace/command-api/rows.js';
import { firstKey } from '../../../keyspace/command-api/table.js';
import type { Keyspace } from '../../../keyspace/keyspace.js';
import { type Stream, type StreamEntry, streamType } from '../stream.js';
import { type Consumer, type Group, isReleased, type Pending } from '../stream-groups.js';
import { formatId, idMin, parseId, type StreamId } from '../stream-ids.js';
import { entryReply, invalidId, parseEnd, parseIds, parseStart } from './arguments.js';

export function noSuchGroup(key: Buffer, group: Buffer): ErrorReply {
  return errorReply(`NOGROUP No such key '${key}' or consumer group '${group}'`);
}

function xack(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const stream = keyspace.edit(args[1] as Buffer, streamType);
  if (stream === null) return errors.wrongType;
  const group = stream.groups.find(args[2] as Buffer);
  if (group === undefined) return 0;
  const ids = parseIds(args.slice(3));
  if (ids === undefined) return invalidId;
  const count = stream.groups.deleteAllPending(group, ids);
  keyspace.save(stream);
  return count;
}

// ------------------------------------------------------------------------------ XPENDING

interface PendingRange {
  readonly start: StreamId;
  readonly end: StreamId;
  readonly count: Integer;
  readonly idleMs: Integer;
  readonly consumer: Buffer | undefined;
}

/** `[IDLE milliseconds] start end count [consumer]`. */
function parsePendingRange(args: readonly Buffer[]): PendingRange | ErrorReply {
  let idleMs: Integer = 0;
  let at = 3;
  if (isWord(args[3] as Buffer, 'idle')) {
    const parsed = parseInteger(args[4] as Buffer);
    if (parsed === undefined) return errors.notInteger;
    if (args.length < 8) return errors.syntax;
    idleMs = parsed;
    at = 5;
  }
  const [startText, endText, countText] = args.slice(at) as [Buffer, Buffer, Buffer];
  const count = parseInteger(countText);
  if (count === undefined) return errors.notInteger;
  const start = parseStart(startText);
  if (typeof start !== 'string') return start;
  const end = parseEnd(endText);
  if (typeof end !== 'string') return end;
  return { start, end, count, idleMs, consumer: args[at + 3] };
}

function xpending(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  if (args.length !== 3 && (args.length < 6 || args.length > 9)) return errors.syntax;
  const range = args.length === 3 ? undefined : parsePendingRange(args);
  if (range !== undefined && 'kind' in range) return range;
  const [key, groupName] = args.slice(1) as [Buffer, Buffer];
  const stream = keyspace.read(key, streamType);
  if (stream === null) return errors.wrongType;
  const group = stream?.groups.find(groupName);
  if (stream === undefined || group === undefined) return noSuchGroup(key, groupName);
  if (range === undefined) return pendingSummary(stream, group);
  return listPending(stream, group, range, keyspace.nowMs);
}

function pendingSummary({ groups }: Stream, group: Group): Reply {
  const counts = groups
    .consumersOf(group)
    .map((consumer) => [consumer.name, groups.countPending(consumer)] as const)
    .filter(([, count]) => count > 0);
  const sum = groups.countPendingOf(group);
  if (sum === 0) return [0, null, null, nullArrayReply];
  const [first] = groups.firstPending(group, undefined, 1) as [Pending];
  const last = groups.lastPending(group) as Pending;
  return [
    sum,
    formatId(first.id),
    formatId(last.id),
    counts.map(([name, count]) => [name, String(count)]),
  ];
}

function listPending(
  { groups }: Stream,
  group: Group,
  { start, end, count, idleMs, consumer: name }: PendingRange,
  nowMs: number,
): Reply {
  const chosen = name && groups.findConsumer(group, Buffer.from(name));
  if (name !== undefined && chosen === undefined) return [];
  const consumers = chosen === undefined ? groups.consumersOf(group) : [chosen];
  const names = new Map(consumers.map((consumer) => [consumer.number, consumer.name]));
  const found: Reply[] = [];
  for (const pending of groups.pendingFrom(group, chosen, start)) {
    const { id, consumer, deliveredMs, deliveryCount } = pending;
    if (id > end || found.length >= count) break;
    if (isReleased(group, pending)) {
      found.push([formatId(id), '', -1, deliveryCount]);
      continue;
    }
    if (idleMs !== 0 && nowMs - deliveredMs < idleMs) continue;
    const elapsedMs = Math.max(0, nowMs - deliveredMs);
    found.push([formatId(id), names.get(consumer) as Buffer, elapsedMs, deliveryCount]);
  }
  return found;
}

// ------------------------------------------------------------------------------ XCLAIM

interface ClaimOptions {
  readonly ids: readonly StreamId[];
  readonly deliveredMs: number;
  readonly deliveryCount: Integer | undefined;
  readonly isForced: boolean;
  readonly isOnlyIds: boolean;
  readonly lastId: StreamId;
}

/** From the ids on: `id [id …] [options]`. */
function parseClaim(args: readonly Buffer[], nowMs: number): ClaimOptions | ErrorReply {
  const texts = args.slice(5);
  const firstOption = texts.findIndex((text) => parseId(text) === undefined);
  const idCount = firstOption < 0 ? texts.length : firstOption;
  let deliveredMs = nowMs;
  let deliveryCount: Integer | undefined;
  let isForced = false;
  let isOnlyIds = false;
  let lastId = idMin;
  for (let at = idCount; at < texts.length; at++) {
    const option = texts[at] as Buffer;
    const value = texts[at + 1];
    const word = claimWords.find((each) => isWord(option, each));
    if (word === 'force') isForced = true;
    else if (word === 'justid') isOnlyIds = true;
    else if (word === undefined || value === undefined) {
      return errorReply(`ERR Unrecognized XCLAIM option '${option}'`);
    } else if (word === 'lastid') {
      at++;
      const id = parseId(value);
      if (id === undefined) return invalidId;
      lastId = id;
    } else {
      at++;
      const number = parseInteger(value);
      if (number === undefined) {
        return errorReply(`ERR Invalid ${word.toUpperCase()} option argument for XCLAIM`);
      }
      if (word === 'retrycount') deliveryCount = number < 0 ? undefined : number;
      else deliveredMs = word === 'idle' ? nowMs - Number(number) : Number(number);
    }
  }
  // Clients reckon with their own clocks.
  if (deliveredMs < 0 || deliveredMs > nowMs) deliveredMs = nowMs;
  const ids = texts.slice(0, idCount).map((text) => parseId(text) as StreamId);
  return { ids, deliveredMs, deliveryCount, isForced, isOnlyIds, lastId };
}

const claimWords = ['force', 'justid', 'idle', 'time', 'retrycount', 'lastid'] as const;

const wrongIdle = errorReply('ERR Invalid min-idle-time argument for XCLAIM');
const wrongIdleOfAll = errorReply('ERR Invalid min-idle-time argument for XAUTOCLAIM');
const wrongCount = errorReply('ERR COUNT must be > 0');

function xclaim(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const [key, groupName, consumerName] = args.slice(1) as [Buffer, Buffer, Buffer];
  const stream = keyspace.edit(key, streamType);
  if (stream === null) return errors.wrongType;
  const found = stream.groups.find(groupName);
  if (found === undefined) return noSuchGroup(key, groupName);
  const idleMs = parseInteger(args[4] as Buffer);
  if (idleMs === undefined) return wrongIdle;
  const { nowMs } = keyspace;
  const options = parseClaim(args, nowMs);
  if ('kind' in options) return options;
  const { groups } = stream;
  const group = options.lastId > found.lastId ? { ...found, lastId: options.lastId } : found;
  if (group !== found) groups.put(group);
  const consumer = openConsumer(stream, group, consumerName, nowMs);
  const claimed: Reply[] = [];
  const shown = new Map<StreamId, Reply>();
  for (const id of options.ids) {
    const pending = groups.findPending(group, id);
    if (!stream.has(id)) {
      // It has been deleted, so no consumer can get it any more.
      groups.deletePending(group, id);
      continue;
    }
    if (pending === undefined && !options.isForced) continue;
    if (pending !== undefined && !isIdle(group, pending, idleMs, nowMs)) continue;
    const before = pending?.deliveryCount ?? 1;
    const counted = options.isOnlyIds ? before : (add(before, 1) ?? before);
    groups.putPending(group, {
      id,
      consumer: consumer.number,
      deliveredMs: options.deliveredMs,
      deliveryCount: options.deliveryCount ?? counted,
    });
    // An id may come a thousand times.
    const reply = shown.get(id) ?? claimedReply(stream, id, options.isOnlyIds);
    shown.set(id, reply);
    claimed.push(reply);
  }
  closeConsumer(stream, group, consumer, claimed.length > 0, nowMs);
  keyspace.save(stream);
  return claimed;
}

function isIdle(group: Group, pending: Pending, idleMs: Integer, nowMs: number): boolean {
  return idleMs <= 0 || isReleased(group, pending) || nowMs - pending.deliveredMs >= idleMs;
}

function claimedReply(stream: Stream, id: StreamId, isOnlyId: boolean): Reply {
  return isOnlyId ? formatId(id) : entryReply(stream.find(id) as StreamEntry);
}

/** Makes the consumer when it is the first time that it asks for something. */
export function openConsumer(stream: Stream, group: Group, name: Buffer, nowMs: number): Consumer {
  const known = stream.groups.findConsumer(group, name);
  if (known !== undefined) return known;
  stream.events.push('xgroup-createconsumer');
  return stream.groups.createConsumer(group, name, nowMs);
}

export function closeConsumer(
  { groups }: Stream,
  group: Group,
  consumer: Consumer,
  isActive: boolean,
  nowMs: number,
): void {
  const activeMs = isActive ? nowMs : consumer.activeMs;
  groups.putConsumer(group, { ...consumer, seenMs: nowMs, activeMs });
}

// ------------------------------------------------------------------------------ XAUTOCLAIM

const claimedByDefault = 100;
const claimedMax = 2n ** 63n / 16n - 1n;
/** So many pending entries are looked at for each that may be claimed. */
export const attemptsFactor = 10;

interface AutoclaimOptions {
  readonly start: StreamId;
  readonly idleMs: Integer;
  readonly count: number;
  readonly isOnlyIds: boolean;
}

/** `min-idle-time start [COUNT count] [JUSTID]`. */
export function parseAutoclaim(args: readonly Buffer[]): AutoclaimOptions | ErrorReply {
  const idleMs = parseInteger(args[4] as Buffer);
  if (idleMs === undefined) return wrongIdleOfAll;
  const start = parseStart(args[5] as Buffer);
  if (typeof start !== 'string') return start;
  let count = claimedByDefault;
  let isOnlyIds = false;
  for (let at = 6; at < args.length; at++) {
    const option = args[at] as Buffer;
    if (isWord(option, 'count') && at + 1 < args.length) {
      at++;
      const parsed = parseInteger(args[at] as Buffer);
      if (parsed === undefined || parsed < 1 || parsed > claimedMax) return wrongCount;
      count = Number(parsed);
    } else if (isWord(option, 'justid')) isOnlyIds = true;
    else return errors.syntax;
  }
  return { start, idleMs, count, isOnlyIds };
}

function xautoclaim(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const options = parseAutoclaim(args);
  if ('kind' in options) return options;
  const { start, idleMs, count, isOnlyIds } = options;
  const [key, groupName, consumerName] = args.slice(1) as [Buffer, Buffer, Buffer];
  const stream = keyspace.edit(key, streamType);
  if (stream === null) return errors.wrongType;
  const { groups } = stream;
  const group = groups.find(groupName);
  if (group === undefined) return noSuchGroup(key, groupName);
  const { nowMs } = keyspace;
  const consumer = openConsumer(stream, group, consumerName, nowMs);
  const claimed: Reply[] = [];
  const deleted: Reply[] = [];
  let attempts = count * attemptsFactor;
  let next = idMin;
  for (const pending of groups.pendingFrom(group, undefined, start)) {
    const { id } = pending;
    if (attempts === 0 || claimed.length + deleted.length === count) {
      next = id;
      break;
    }
    attempts--;
    if (!stream.has(id)) {
      groups.deletePending(group, id);
      deleted.push(formatId(id));
      continue;
    }
    if (!isIdle(group, pending, idleMs, nowMs)) continue;
    const before = pending.deliveryCount;
    groups.putPending(group, {
      id,
      consumer: consumer.number,
      deliveredMs: nowMs,
      deliveryCount: isOnlyIds ? before : (add(before, 1) ?? before),
    });
    claimed.push(claimedReply(stream, id, isOnlyIds));
  }
  closeConsumer(stream, group, consumer, claimed.length > 0, nowMs);
  keyspace.save(stream);
  return [formatId(next), claimed, deleted];
}

export const pendingCommands = commandRows({ group: 'stream', applyVersion: 3, since: '5.0.0' }, [
  {
    name: 'xack',
    arity: -4,
    arguments: [arg.key(), arg.string('group'), arg.string('id', arg.multiple)],
    flags: ['write', 'fast'],
    keySpecs: [firstKey('RW', 'update')],
    summary: 'Acknowledge entries, which are then no longer pending.',
    complexity: 'O(M log N) for M entries, N pending',
    run: xack,
    keyEvents: [],
  },
  {
    name: 'xautoclaim',
    arity: -6,
    arguments: [
      arg.key(),
      arg.string('group'),
      arg.string('consumer'),
      arg.string('min-idle-time'),
      arg.string('start'),
      arg.integer('count', { token: 'COUNT', ...arg.optional }),
      arg.token('JUSTID', arg.optional),
    ],
    flags: ['write', 'fast'],
    keySpecs: [firstKey('RW', 'delete')],
    tips: ['nondeterministic_output'],
    since: '6.2.0',
    summary: 'Give a consumer the entries that have been pending for long.',
    complexity: 'O(M log N) for COUNT M, N entries pending',
    run: xautoclaim,
    keyEvents: [],
  },
  {
    name: 'xclaim',
    arity: -6,
    arguments: [
      arg.key(),
      arg.string('group'),
      arg.string('consumer'),
      arg.string('min-idle-time'),
      arg.string('id', arg.multiple),
      arg.integer('ms', { token: 'IDLE', ...arg.optional }),
      arg.unixTime('unix-time-milliseconds', { token: 'TIME', ...arg.optional }),
      arg.integer('count', { token: 'RETRYCOUNT', ...arg.optional }),
      arg.token('FORCE', arg.optional),
      arg.token('JUSTID', arg.optional),
      arg.string('lastid', { token: 'LASTID', ...arg.optional }),
    ],
    flags: ['write', 'fast'],
    keySpecs: [firstKey('RW', 'update')],
    tips: ['nondeterministic_output'],
    summary: 'Give a consumer entries that are pending for others.',
    complexity: 'O(M log N) for M entries, N pending',
    run: xclaim,
    keyEvents: [],
  },
  {
    name: 'xpending',
    arity: -3,
    arguments: [
      arg.key(),
      arg.string('group'),
      arg.block(
        'filters',
        [
          arg.integer('min-idle-time', { token: 'IDLE', since: '6.2.0', ...arg.optional }),
          arg.string('start'),
          arg.string('end'),
          arg.integer('count'),
          arg.string('consumer', arg.optional),
        ],
        arg.optional,
      ),
    ],
    flags: ['readonly'],
    keySpecs: [firstKey('RO', 'access')],
    tips: ['nondeterministic_output'],
    summary: 'Show which entries a consumer group has got and not acknowledged.',
    complexity: 'O(log N + M) for N entries pending, M looked at',
    run: xpending,
  },
]);
