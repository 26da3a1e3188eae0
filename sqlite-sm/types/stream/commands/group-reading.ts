// XREADGROUP: a consumer gets entries that no other one of its group has got, or once more those
// that it has not acknowledged. With CLAIM it first takes over those that were pending for long.

import { Buffer } from 'node:buffer';
import { errorReply, errors, nullArrayReply, type Reply } from '../../../../resp/internal.js';
import { add } from '../../../base/integers.js';
import * as arg from '../../../keyspace/command-api/argument-docs.js';
import { isWord } from '../../../keyspace/command-api/arguments.js';
import { ReplyCaps } from '../../../keyspace/command-api/reply-caps.js';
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
  capArguments,
  capsOfReading,
  hideNewOptions,
  keysBehindStreams,
  parseReading,
  type Reading,
  streamsReply,
  takeBehind,
  versionOfReading,
} from './reading.js';

const newestOfGroup = errorReply(
  'ERR The $ ID is meaningless in the context of XREADGROUP: ' +
    'you want to read the history of this consumer by specifying a proper ID, ' +
    'or use the > ID to get new messages. The $ ID would just return an empty result set.',
);

/** `>` stands for this id, as in Redis. */
const idOfNew = idMax;

function xreadgroup(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const reading = parseReading(hideNewOptions(keyspace.applyVersion, args), true);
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
  const caps = new ReplyCaps(reading);
  for (const [at, name] of names.entries()) {
    if (caps.isReached) break;
    const entries = readOne(keyspace, reading, caps, name, ids[at] as StreamId);
    if (entries !== undefined) found.push([Buffer.from(name), entries]);
  }
  return streamsReply(found);
}

/** Undefined when there is nothing new. */
function readOne(
  keyspace: Keyspace,
  { group: groupName, consumer: consumerName, limit, isNoAck, claimMs }: Reading,
  caps: ReplyCaps,
  name: Buffer,
  id: StreamId,
): Reply | undefined {
  const stream = keyspace.edit(name, streamType) as Stream;
  const { groups } = stream;
  const { nowMs } = keyspace;
  const group = groups.find(groupName as Buffer) as Group;
  const consumer = openConsumer(stream, group, consumerName as Buffer, nowMs);
  const receiver = { stream, group, consumer, caps };
  const isNew = id === idOfNew;
  const claims = isNew && claimMs !== undefined;
  const claimed = claims ? claim(receiver, limit, claimMs, nowMs) : [];
  const read = isNew
    ? deliver(receiver, limit - claimed.length, isNoAck ? undefined : nowMs)
    : deliverAgain(receiver, limit, idAfter(id) as StreamId, nowMs);
  const entries = claims
    ? claimed.concat(read.map((entry) => [...(entry as Reply[]), 0, 0]))
    : read;
  const isActive = claimed.length > 0 || (isNew && read.length > 0 && !isNoAck);
  closeConsumer(stream, group, consumer, isActive, nowMs);
  keyspace.save(stream);
  return isNew && entries.length === 0 ? undefined : entries;
}

/** Who gets entries of which stream, and how many the reply can still take. */
interface Receiver {
  readonly stream: Stream;
  readonly group: Group;
  readonly consumer: Consumer;
  readonly caps: ReplyCaps;
}

/** The entries are answered with their idle time and the number of earlier deliveries. */
function claim(
  { stream, group, consumer: { number: consumer }, caps }: Receiver,
  limit: number,
  idleMs: number,
  nowMs: number,
): Reply[] {
  const claimed: Reply[] = [];
  for (const pending of findIdle(stream, group, caps.limitOf(limit), nowMs - idleMs)) {
    if (caps.isReached) break;
    const { id, deliveryCount: before } = pending;
    const deliveryCount = add(before, 1) ?? before;
    stream.groups.putPending(group, { id, consumer, deliveredMs: nowMs, deliveryCount });
    const { fields } = stream.find(id)!;
    caps.add(fields);
    claimed.push([formatId(id), fields, nowMs - deliveryTimeOf(group, pending), before]);
  }
  return claimed;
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
  { stream, group, consumer, caps }: Receiver,
  limit: number,
  deliveredMs: number | undefined,
): readonly Reply[] {
  const entries = takeBehind(stream, group.lastId, limit, caps);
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
  { stream, group, consumer, caps }: Receiver,
  limit: number,
  from: StreamId,
  deliveredMs: number,
): readonly Reply[] {
  const { groups } = stream;
  const entries: Reply[] = [];
  for (const pending of groups.firstPending(group, consumer, caps.limitOf(limit), from)) {
    if (caps.isReached) break;
    const { id } = pending;
    const entry = stream.find(id);
    caps.add(entry?.fields ?? []);
    entries.push(entry === undefined ? [formatId(id), nullArrayReply] : entryReply(entry));
    if (entry === undefined) continue;
    const deliveryCount = add(pending.deliveryCount, 1) ?? pending.deliveryCount;
    groups.putPending(group, { ...pending, deliveredMs, deliveryCount });
  }
  return entries;
}

export const groupReadingCommands = commandRows({ group: 'stream', applyVersion: 3 }, [
  {
    name: 'xreadgroup',
    arity: -7,
    arguments: [
      arg.block('group-block', [arg.string('group'), arg.string('consumer')], { token: 'GROUP' }),
      arg.integer('count', { token: 'COUNT', ...arg.optional }),
      ...capArguments,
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
    applyVersionFor: (args) => versionOfReading(args, true),
    replyCaps: (args) => capsOfReading(args, true),
    run: xreadgroup,
    keyEvents: [],
    ...awaitsStreams(true),
  },
]);
