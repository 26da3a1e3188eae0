// XREAD, and what XREADGROUP has in common with it: `[options] STREAMS key [key …] id [id …]`.
//
// Neither waits here. With BLOCK they tell by `awaits` what they wait for, and are given again when
// there is something new.

import { Buffer } from 'node:buffer';
import {
  type ErrorReply,
  errorReply,
  errors,
  nullArrayReply,
  pairMapReply,
  type Reply,
} from '../../../../resp/internal.js';
import { parseInteger } from '../../../base/integers.js';
import { mapKeyOf } from '../../../base/map-key.js';
import { featuresAt, versionIf } from '../../../base/versions.js';
import * as arg from '../../../keyspace/command-api/argument-docs.js';
import { isWord } from '../../../keyspace/command-api/arguments.js';
import { type Caps, hasCaps, ReplyCaps } from '../../../keyspace/command-api/reply-caps.js';
import { commandRows } from '../../../keyspace/command-api/rows.js';
import type { Awaited, DataCommand, KeySpec } from '../../../keyspace/command-api/table.js';
import type { Keyspace } from '../../../keyspace/keyspace.js';
import { type Stream, type StreamEntry, streamType } from '../stream.js';
import { idBefore, idMin, parseId, type StreamId } from '../stream-ids.js';
import { entryReply, invalidId } from './arguments.js';

const notTimeout = errorReply('ERR timeout is not an integer or out of range');
const negativeTimeout = errorReply('ERR timeout is negative');
const groupOfXread = errorReply(
  'ERR The GROUP option is only supported by XREADGROUP. You called XREAD instead.',
);
const noackOfXread = errorReply(
  'ERR The NOACK option is only supported by XREADGROUP. You called XREAD instead.',
);
const claimOfXread = errorReply(
  'ERR The CLAIM option is only supported by XREADGROUP. You called XREAD instead.',
);
const notIdleTime = errorReply('ERR min-idle-time is not an integer or out of range');
const negativeIdleTime = errorReply('ERR min-idle-time must be a positive integer');
const capBelowCount = errorReply('ERR MAXCOUNT must be greater than or equal to COUNT');
const noGroup = errorReply('ERR Missing GROUP option for XREADGROUP');
const newOfXread = errorReply(
  'ERR The > ID can be specified only when calling XREADGROUP using the GROUP <group> <consumer> ' +
    'option.',
);

export interface Reading extends Caps {
  readonly names: readonly Buffer[];
  readonly idTexts: readonly Buffer[];
  /** The position of the first of them among the arguments. */
  readonly idsAt: number;
  readonly limit: number;
  /** Undefined: it does not wait. 0: for ever. */
  readonly timeoutMs: number | undefined;
  /** These are for XREADGROUP alone. */
  readonly group: Buffer | undefined;
  readonly consumer: Buffer | undefined;
  /** Delivered entries count as acknowledged. */
  readonly isNoAck: boolean;
  /** Entries that have been pending for so long come first. */
  readonly claimMs: number | undefined;
}

export function parseReading(args: readonly Buffer[], isOfGroup: boolean): Reading | ErrorReply {
  let limit = Number.POSITIVE_INFINITY;
  const caps = { maxCount: Number.POSITIVE_INFINITY, maxSize: Number.POSITIVE_INFINITY };
  let timeoutMs: number | undefined;
  let group: Buffer | undefined;
  let consumer: Buffer | undefined;
  let isNoAck = false;
  let claimMs: number | undefined;
  for (let at = 1; at < args.length; at++) {
    const option = args[at] as Buffer;
    const more = args.length - 1 - at;
    if (isWord(option, 'block') && more > 0) {
      at++;
      const parsed = parseMilliseconds(args[at] as Buffer);
      if (typeof parsed !== 'number') return parsed;
      timeoutMs = parsed;
    } else if (isWord(option, 'count') && more > 0) {
      at++;
      const count = parseInteger(args[at] as Buffer);
      if (count === undefined) return errors.notInteger;
      limit = count > 0 ? Number(count) : Number.POSITIVE_INFINITY;
    } else if ((isWord(option, 'maxcount') || isWord(option, 'maxsize')) && more > 0) {
      at++;
      const cap = parseInteger(args[at] as Buffer);
      const isCount = isWord(option, 'maxcount');
      if (cap === undefined || cap < 1) {
        return errorReply(`ERR ${isCount ? 'MAXCOUNT' : 'MAXSIZE'} must be a positive integer`);
      }
      caps[isCount ? 'maxCount' : 'maxSize'] = Number(cap);
    } else if (isWord(option, 'streams') && more > 0) {
      if (Number.isFinite(limit) && caps.maxCount < limit) return capBelowCount;
      if (more % 2 !== 0) return unbalanced(isOfGroup);
      if (isOfGroup && group === undefined) return noGroup;
      const idsAt = at + 1 + more / 2;
      const names = args.slice(at + 1, idsAt);
      const idTexts = args.slice(idsAt);
      const { maxCount, maxSize } = caps;
      return {
        names,
        idTexts,
        idsAt,
        limit,
        maxCount,
        maxSize,
        timeoutMs,
        group,
        consumer,
        isNoAck,
        claimMs,
      };
    } else if (isWord(option, 'group') && more > 1) {
      if (!isOfGroup) return groupOfXread;
      [group, consumer] = args.slice(at + 1);
      at += 2;
    } else if (isWord(option, 'claim') && more > 0) {
      if (!isOfGroup) return claimOfXread;
      const idleMs = parseInteger(args[++at]!);
      if (idleMs === undefined) return notIdleTime;
      if (idleMs < 0) return negativeIdleTime;
      claimMs = Number(idleMs);
    } else if (isWord(option, 'noack')) {
      if (!isOfGroup) return noackOfXread;
      isNoAck = true;
    } else return errors.syntax;
  }
  return errors.syntax;
}

const capWords = ['maxcount', 'maxsize'];

/** The position of one of these options in XREAD or XREADGROUP, whose name is at `start`; or 0. */
function findOption(words: readonly string[], args: readonly Buffer[], start = 0): number {
  for (let at = start + 1; at < args.length && !isWord(args[at]!, 'streams'); at++) {
    if (words.some((word) => isWord(args[at]!, word))) return at;
    if (isWord(args[at]!, 'group')) at += 2;
  }
  return 0;
}

/** For `applyVersionFor`. */
export function versionOfReading(args: readonly Buffer[], isOfGroup: boolean): number {
  if (findOption(capWords, args) > 0) return versionIf(true, 'streamReplyCaps');
  return versionIf(isOfGroup && findOption(['claim'], args) > 0, 'redis88Commands');
}

/**
 * Below its apply version, an option is replaced by an unknown one. So the command also has no keys
 * and does not block, as in earlier releases, which a script can observe.
 */
export function hideNewOptions(
  applyVersion: number,
  args: readonly Buffer[],
  start = 0,
): readonly Buffer[] {
  const { streamReplyCaps, redis88Commands } = featuresAt(applyVersion);
  if (streamReplyCaps) return args;
  const isReading = isWord(args[start]!, 'xreadgroup') || isWord(args[start]!, 'xread');
  if (!isReading) return args;
  const at = findOption(redis88Commands ? capWords : ['claim', ...capWords], args, start);
  return at === 0 ? args : [...args].with(at, Buffer.from('?????'));
}

function parseMilliseconds(text: Buffer): number | ErrorReply {
  const milliseconds = parseInteger(text);
  if (milliseconds === undefined) return notTimeout;
  return milliseconds < 0 ? negativeTimeout : Number(milliseconds);
}

function unbalanced(isOfGroup: boolean): ErrorReply {
  const [name, word] = isOfGroup ? ['xreadgroup', '>'] : ['xread', '$'];
  return errorReply(
    `ERR Unbalanced '${name}' list of streams: for each stream key an ID or '${word}' must be ` +
      'specified.',
  );
}

/** `streams`: with their entries. They are a map in RESP3. */
export function streamsReply(streams: readonly (readonly [Buffer, Reply])[]): Reply {
  return streams.length === 0 ? nullArrayReply : pairMapReply(streams);
}

/** The first entries behind an id that fit into the reply. They are counted in `caps`. */
export function takeBehind(
  stream: Stream,
  id: StreamId,
  limit: number,
  caps: ReplyCaps,
): StreamEntry[] {
  const wanted = caps.limitOf(limit);
  if (!caps.limitsSize) {
    const entries = stream.rangeBehind(id, wanted);
    for (const { fields } of entries) caps.add(fields);
    return entries;
  }
  // One at a time, because any number of entries may be far larger than the cap.
  const taken: StreamEntry[] = [];
  while (taken.length < wanted && !caps.isReached) {
    const [entry] = stream.rangeBehind(taken.at(-1)?.id ?? id, 1);
    if (entry === undefined) break;
    caps.add(entry.fields);
    taken.push(entry);
  }
  return taken;
}

/** For `replyCaps`. */
export function capsOfReading(args: readonly Buffer[], isOfGroup: boolean): Caps | undefined {
  const reading = parseReading(args, isOfGroup);
  return 'kind' in reading || !hasCaps(reading) ? undefined : reading;
}

function xread(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const reading = parseReading(hideNewOptions(keyspace.applyVersion, args), false);
  if ('kind' in reading) return reading;
  const { names, idTexts, limit } = reading;
  const ids: StreamId[] = [];
  for (const [at, name] of names.entries()) {
    const text = idTexts[at] as Buffer;
    const stream = keyspace.read(name, streamType);
    if (stream === null) return errors.wrongType;
    if (isWord(text, '>')) return newOfXread;
    const id = beginOf(keyspace, stream, text);
    if (id === undefined) return invalidId;
    ids.push(id);
  }
  const found: [Buffer, Reply][] = [];
  // Without caps, the same question has the same answer, however often it comes.
  const known = new Map<string, readonly Reply[]>();
  const caps = new ReplyCaps(reading);
  const read = (name: Buffer, id: StreamId): readonly Reply[] => {
    const stream = keyspace.read(name, streamType);
    return stream === undefined || stream === null
      ? []
      : takeBehind(stream, id, limit, caps).map(entryReply);
  };
  for (const [at, name] of names.entries()) {
    if (caps.isReached) break;
    const id = ids[at] as StreamId;
    const question = `${id} ${mapKeyOf(name)}`;
    const entries = known.get(question) ?? read(name, id);
    if (names.length > 1 && !hasCaps(reading)) known.set(question, entries);
    if (entries.length > 0) found.push([Buffer.from(name), entries]);
  }
  return streamsReply(found);
}

/**
 * Returns the id behind which the wanted entries begin. `$`: only new entries; `+`: the last entry,
 * too.
 */
function beginOf(
  keyspace: Keyspace,
  stream: Stream | undefined,
  text: Buffer,
): StreamId | undefined {
  if (isWord(text, '$')) return stream?.lastId ?? idMin;
  if (!isWord(text, '+') || !keyspace.features.xreadLastEntry) return parseId(text);
  const [last] = stream?.range(idMin, undefined, 1, true) ?? [];
  return last === undefined ? (stream?.lastId ?? idMin) : idBefore(last.id);
}

export function awaitsStreams(isOfGroup: boolean): Required<Pick<DataCommand, 'awaits'>> {
  return {
    awaits: (args): Awaited | ErrorReply | undefined => {
      const reading = parseReading(args, isOfGroup);
      if ('kind' in reading) return reading;
      const { names, idTexts, idsAt, timeoutMs, group, claimMs } = reading;
      if (timeoutMs === undefined) return undefined;
      const newestAt = idTexts.flatMap((text, at) => (isWord(text, '$') ? [idsAt + at] : []));
      return {
        names,
        type: 'stream',
        timeoutMs,
        stream: {
          group: group?.toString('latin1'),
          newestAt,
          ...(claimMs !== undefined && { claimMs }),
        },
      };
    },
  };
}

/** `startFrom`: where the word STREAMS can stand. */
export function keysBehindStreams(isOfGroup: boolean, startFrom: number): KeySpec {
  return {
    flags: ['RO', 'access'],
    beginIndex: 0,
    lastKey: -1,
    keyStep: 1,
    limit: 2,
    keyword: { word: 'STREAMS', startFrom },
    find: (args) => {
      const reading = parseReading(args, isOfGroup);
      if ('kind' in reading) return [];
      const { names, idsAt } = reading;
      return names.map((_, at) => idsAt - names.length + at);
    },
  };
}

export const capArguments = [
  arg.integer('maxcount', { token: 'MAXCOUNT', since: '8.10.0', ...arg.optional }),
  arg.integer('maxsize', { token: 'MAXSIZE', since: '8.10.0', ...arg.optional }),
];

export const readingCommands = commandRows({ group: 'stream', applyVersion: 3 }, [
  {
    name: 'xread',
    arity: -4,
    arguments: [
      arg.integer('count', { token: 'COUNT', ...arg.optional }),
      ...capArguments,
      arg.integer('milliseconds', { token: 'BLOCK', ...arg.optional }),
      arg.block('streams', [arg.key('key', arg.multiple), arg.string('id', arg.multiple)], {
        token: 'STREAMS',
      }),
    ],
    flags: ['readonly', 'blocking'],
    keySpecs: [keysBehindStreams(false, 1)],
    since: '5.0.0',
    summary: 'Return the entries after given IDs; wait for new ones if asked to.',
    complexity: 'O(log N + M) for N entries in the streams, M returned',
    applyVersionFor: (args) => versionOfReading(args, false),
    replyCaps: (args) => capsOfReading(args, false),
    run: xread,
    ...awaitsStreams(false),
  },
]);
