// XREADGROUP: a consumer gets entries that no other one of its group has got, or once more those
// that it has not acknowledged. With CLAIM it first takes over those that were pending for long.

import { Buffer } from 'node:buffer';
import { errorReply, errors, nullArrayReply, type Reply } from '../../../../resp/internal.js';
import { add } from '../../../base/integers.js';
import { versionIf } from '../../../base/versions.js';
import * as arg from '../../../keyspace/command-api/argument-docs.js';
import { isWord } from '../../../keyspace/command-api/arguments.js';
import { commandRows } from '../../../keyspace/command-api/rows.js';
import type { Keyspace } from '../../../keyspace/keyspace.js';
import { advance } from '../progress.js';
import { type Stream, streamType } from '../stream.js';
import { type Consumer, deliveryTimeOf, type Group, type Pending } from '../stream-groups.js';
import { formatId, idAfter, idMax, parseId, type StreamId } from '../stream-ids.js';
import { entryReply, invalidId } from './arguments.js';
import { closeConsumer, openConsumer } from './pending.js';
import {
  awaitsStreams,
  findClaim,
  hideClaim,
  keysBehindStreams,
  parseReading,
  type Reading,
  streamsReply,
} from './reading.js';

const newestOfGroup = errorReply(
  'ERR The $ ID is meaningless in the context of XREADGROUP: ' +
    'you want to read the history of this consumer by specifying a proper ID, ' +
    'or use the > ID to get new messages. The $ ID would just return an empty result set.',
);

/** `>` stands for this id, as in Redis. */
const idOfNew = idMax;

function xreadgroup(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const reading = parseReading(hideClaim(keyspace.applyVersion, args), true);
  if ('kind' in reading) return reading;
  const { names, idTexts } = reading;
  const groupName = reading.group as Buffer;
  const ids: StreamId[] = [];
  // Nothing changes before all of them are known to be right.
  for (const [at, name] of names.entries()) {
    const text = idTexts[at] as Buffer;
    const stream = keyspace.edit(name, streamType);
    if (stream === null) return errors.wrongType;
    if (stream.groups.find(groupName) === undefined) {
      return errorReply(
        `NOGROUP No such key '${name}' or consumer group '${groupName}' in XREADGROUP with GROUP ` +
          'option',
      );
    }
    if (isWord(text, '$')) return newestOfGroup;
    const id = isWord(text, '>') ? idOfNew : parseId(text);
    if (id === undefined) return invalidId;
    ids.push(id);
  }
  const found: [Buffer, Reply][] = [];
  for (const [at, name] of names.entries()) {
    const entries = readOne(keyspace, reading, name, ids[at] as StreamId);
    if (entries !== undefined) found.push([Buffer.from(name), entries]);
  }
  return streamsReply(found);
}

/** Undefined when there is nothing new. */
function readOne(
  keyspace: Keyspace,
  { group: groupName, consumer: consumerName, limit, isNoAck, claimMs }: Reading,
  name: Buffer,
  id: StreamId,
): Reply | undefined {
  const stream = keyspace.edit(name, streamType) as Stream;
  const { groups } = stream;
  const { nowMs } = keyspace;
  const group = groups.find(groupName as Buffer) as Group;
  const consumer = openConsumer(stream, group, consumerName as Buffer, nowMs);
  const isNew = id === idOfNew;
  const claims = isNew && claimMs !== undefined;
  const claimed = claims ? claim(stream, group, consumer, limit, claimMs, nowMs) : [];
  const read = isNew
    ? deliver(stream, group, consumer, limit - claimed.length, isNoAck ? undefined : nowMs)
    : deliverAgain(stream, group, consumer, limit, idAfter(id) as StreamId, nowMs);
  const entries = claims
    ? claimed.concat(read.map((entry) => [...(entry as Reply[]), 0, 0]))
    : read;
  const isActive = claimed.length > 0 || (isNew && read.length > 0 && !isNoAck);
  closeConsumer(stream, group, consumer, isActive, nowMs);
  keyspace.save(stream);
  return isNew && entries.length === 0 ? undefined : entries;
}

/** The entries are answered with their idle time and the number of earlier deliveries. */
function claim(
  stream: Stream,
  group: Group,
  { number: consumer }: Consumer,
  limit: number,
  idleMs: number,
  nowMs: number,
): Reply[] {
  return findIdle(stream, group, limit, nowMs - idleMs).map((pending) => {
    const { id, deliveryCount: before } = pending;
    const deliveryCount = add(before, 1) ?? before;
    stream.groups.putPending(group, { id, consumer, deliveredMs: nowMs, deliveryCount });
    return [formatId(id), stream.find(id)!.fields, nowMs - deliveryTimeOf(group, pending), before];
  });
}

/** Of deleted entries. Later claims continue, whereas one beyond its budget would be undone. */
const skipsMax = 1000;

/** Reads a growing prefix of the claim queue, because usually not even the first entry is idle. */
function findIdle(stream: Stream, group: Group, limit: number, untilMs: number): Pending[] {
  const { groups } = stream;
  let skipsLeft = skipsMax;
  for (let size = 1; ; size *= 4) {
    const first = groups.firstToClaim(group, size);
    const idle: Pending[] = [];
    for (const pending of first) {
      if (deliveryTimeOf(group, pending) > untilMs || skipsLeft === 0) return idle;
      if (!stream.has(pending.id)) {
        groups.neverClaim(group, pending);
        skipsLeft--;
      } else if (idle.push(pending) === limit) return idle;
    }
    if (first.length < size) return idle;
  }
}

/** `deliveredMs` is left out when the entries need not be acknowledged. */
function deliver(
  stream: Stream,
  group: Group,
  consumer: Consumer,
  limit: number,
  deliveredMs: number | undefined,
): readonly Reply[] {
  const entries = stream.rangeBehind(group.lastId, limit);
  if (entries.length === 0) return [];
  stream.groups.put(entries.reduce((next, { id }) => advance(stream, next, id), group));
  if (deliveredMs !== undefined) {
    for (const { id } of entries) {
      // After XGROUP SETID the entry may be pending for another consumer.
      const pending = { id, consumer: consumer.number, deliveredMs, deliveryCount: 1 };
      stream.groups.putPending(group, pending);
    }
  }
  return entries.map(entryReply);
}

/** Pending entries that were deleted from the stream are answered without fields. */
function deliverAgain(
  stream: Stream,
  group: Group,
  consumer: Consumer,
  limit: number,
  from: StreamId,
  deliveredMs: number,
): readonly Reply[] {
  const { groups } = stream;
  return groups.firstPending(group, consumer, limit, from).map((pending): Reply => {
    const { id } = pending;
    const entry = stream.find(id);
    if (entry === undefined) return [formatId(id), nullArrayReply];
    const deliveryCount = add(pending.deliveryCount, 1) ?? pending.deliveryCount;
    groups.putPending(group, { ...pending, deliveredMs, deliveryCount });
    return entryReply(entry);
  });
}

export const groupReadingCommands = commandRows({ group: 'stream', applyVersion: 3 }, [
  {
    name: 'xreadgroup',
    arity: -7,
    arguments: [
      arg.block('group-block', [arg.string('group'), arg.string('consumer')], { token: 'GROUP' }),
      arg.integer('count', { token: 'COUNT', ...arg.optional }),
      arg.integer('milliseconds', { token: 'BLOCK', ...arg.optional }),
      arg.integer('min-idle-time', { token: 'CLAIM', ...arg.optional }),
      arg.token('NOACK', arg.optional),
      arg.block('streams', [arg.key('key', arg.multiple), arg.string('id', arg.multiple)], {
        token: 'STREAMS',
      }),
    ],
    flags: ['write', 'blocking'],
    keySpecs: [keysBehindStreams(true, 4)],
    since: '5.0.0',
    summary:
      'Deliver new entries to a consumer, or return what it has not acknowledged; ' +
      'wait for new ones if asked to.',
    complexity: 'O(M log N) for M entries returned, N in the streams',
    applyVersionFor: (args) => versionIf(findClaim(args) > 0, 'redis88Commands'),
    run: xreadgroup,
    keyEvents: [],
    ...awaitsStreams(true),
  },
]);
