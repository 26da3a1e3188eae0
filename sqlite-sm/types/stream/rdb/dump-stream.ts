// Writes a stream in the form that load-stream.ts explains.

import { Buffer } from 'node:buffer';
import { formatInteger, type Integer } from '../../../base/integers.js';
import { packElement } from '../../../memory/listpack.js';
import { listpackEnd, listpackHeadBytes, uncounted } from '../../../rdb/listpack-texts.js';
import { idBytes } from '../../../rdb/skip-value.js';
import { valueTypes } from '../../../rdb/value-types.js';
import type { RdbWriter } from '../../../rdb/writer.js';
import type { DumpStyle } from '../../definition.js';
import { countUpTo } from '../progress.js';
import type { Stream, StreamEnds, StreamEntry } from '../stream.js';
import {
  type Consumer,
  deliveryTimeOf,
  type Group,
  isReleased,
  type Pending,
} from '../stream-groups.js';
import { formatId, idMin, type StreamId } from '../stream-ids.js';
import type { Produced, ProducerFacts } from '../stream-producers.js';
import { sameFieldsFlag } from './load-stream.js';
import { emptiedEnds, isUnportable, packForRedis88 } from './unportable-entries.js';

/**
 * Redis begins a new node when the last node has so many entries or bytes. XADD goes on with the
 * last node.
 */
export const nodeEntriesMax = 100;
export const nodeBytesMax = 4096;

/** The type of a stream's dump, and the first version of the format that has it. */
export interface Form {
  readonly type: number;
  readonly version: number;
}

const plain: Form = { type: valueTypes.stream, version: 9 };
const withCounts: Form = { type: valueTypes.streamWithCounts, version: 10 };
const withTimes: Form = { type: valueTypes.streamWithTimes, version: 11 };
const withProducers: Form = { type: valueTypes.streamWithProducers, version: 13 };
export const withNacks: Form = { type: valueTypes.streamWithNacks, version: 14 };

/**
 * Returns the version of the format. `reduced` leaves out idempotent ids, released entries and the
 * times at which consumers were active. If an entry `isUnportable`, it leaves all entries to
 * `entryCommands`. With `legacy`, such an entry has the encoding of older servers.
 */
export function dumpStream(writer: RdbWriter, stream: Stream, how: DumpStyle): number {
  const { groups, producers } = stream;
  const all = groups.all;
  stream.expectAll();
  const nodes = [...nodesOf(stream, how === 'legacy')];
  const hasUnportable = how !== 'legacy' && nodes.some((node) => node.hasUnportable);
  const isReduced = how === 'reduced';
  const isEmptied = isReduced && hasUnportable;
  const needsRedis88 = hasUnportable || all.some((group) => groups.countPending(group) > 0);
  const newerForm = isReduced ? undefined : newerFormOf(needsRedis88, producers.storedFacts);
  const ends = isEmptied ? emptiedEnds(stream) : stream;
  const form =
    newerForm ?? formOf(ends, all, (group) => (isReduced ? [] : groups.consumersOf(group)));
  writer.byte(form.type);
  writeNodes(writer, isEmptied ? [] : nodes);
  writeEnds(writer, ends, form);
  writer.unsigned(all.length);
  for (const group of all) {
    writeGroup(writer, group, form);
    writeConsumers(writer, stream, group, form);
  }
  if (newerForm !== undefined) writeProducers(writer, producers.facts, producers.all);
  return form.version;
}

/** Undefined unless the stream needs Redis 8.6 or later. */
export function newerFormOf(needsRedis88: boolean, facts?: ProducerFacts): Form | undefined {
  return needsRedis88 ? withNacks : facts && withProducers;
}

/** Otherwise: the oldest form in which Redis reads the same stream. */
export function formOf(
  stream: StreamEnds,
  groups: readonly Group[],
  consumersOf: (group: Group) => readonly Consumer[],
): Form {
  const { addedCount, length, deletedId } = stream;
  const isTimed = groups.some((group) => {
    return consumersOf(group).some(({ seenMs, activeMs }) => seenMs !== activeMs);
  });
  if (isTimed) return withTimes;
  const isPlain =
    addedCount === length &&
    deletedId === idMin &&
    groups.every(({ lastId, readCount }) => readCount === countUpTo(stream, lastId));
  return isPlain ? plain : withCounts;
}

/** Follows the nodes. */
export function writeEnds(writer: RdbWriter, stream: StreamEnds, form: Form): void {
  writer.unsigned(stream.length);
  writeId(writer, stream.lastId);
  if (form === plain) return;
  writeId(writer, stream.firstId);
  writeId(writer, stream.deletedId);
  writer.unsigned(stream.addedCount);
}

// ---------------------------------------------------------------------------- entries

function writeNodes(writer: RdbWriter, nodes: readonly Node[]): void {
  writer.unsigned(nodes.length);
  for (const { firstId, listpack } of nodes) {
    writer.string(firstId);
    writer.string(listpack);
  }
}

interface Node {
  readonly firstId: Buffer;
  readonly listpack: Buffer;
  readonly hasUnportable: boolean;
}

function* nodesOf(stream: Stream, isLegacy: boolean): IterableIterator<Node> {
  let entries = stream.range(idMin, undefined, nodeEntriesMax);
  while (entries.length > 0) {
    let bytes = 0;
    const end = entries.findIndex(({ fields }) => {
      const isFull = bytes >= nodeBytesMax;
      bytes = fields.reduce((sum, { length }) => sum + length, bytes);
      return isFull;
    });
    const ofNode = end < 0 ? entries : entries.slice(0, end);
    yield nodeOf(ofNode, isLegacy);
    entries = stream.rangeBehind((ofNode.at(-1) as StreamEntry).id, nodeEntriesMax);
  }
}

export function nodeOf(entries: readonly StreamEntry[], isLegacy = false): Node {
  const packText = isLegacy ? packElement : packForRedis88;
  const first = entries[0] as StreamEntry;
  const nodeFields = first.fields.filter((_, at) => at % 2 === 0);
  const [time, sequence] = numbersOf(first.id);
  const elements = [entries.length, 0, nodeFields.length].map(packInteger);
  for (const field of nodeFields) elements.push(packText(field));
  elements.push(packInteger(0));
  for (const { id, fields } of entries) {
    const [entryTime, entrySequence] = numbersOf(id);
    const isSame =
      fields.length === 2 * nodeFields.length &&
      nodeFields.every((field, at) => field.equals(fields[2 * at] as Buffer));
    const values = isSame ? fields.filter((_, at) => at % 2 === 1) : fields;
    const before = elements.length;
    elements.push(packInteger(isSame ? sameFieldsFlag : 0));
    elements.push(packInteger(entryTime - time), packInteger(entrySequence - sequence));
    if (!isSame) elements.push(packInteger(fields.length / 2));
    for (const value of values) elements.push(packText(value));
    elements.push(packInteger(elements.length - before));
  }
  const hasUnportable = entries.some(isUnportable);
  return { firstId: rawId(first.id), listpack: frame(elements), hasUnportable };
}

function frame(elements: readonly Buffer[]): Buffer {
  const head = Buffer.allocUnsafe(listpackHeadBytes);
  const listpack = Buffer.concat([head, ...elements, Buffer.of(listpackEnd)]);
  listpack.writeUInt32LE(listpack.length, 0);
  listpack.writeUInt16LE(Math.min(elements.length, uncounted), 4);
  return listpack;
}

/** A difference beyond 64 bits with sign comes out right when it is added again. */
function packInteger(value: number | bigint): Buffer {
  const integer = typeof value === 'bigint' ? BigInt.asIntN(64, value) : value;
  return packElement(formatInteger(integer));
}

// ---------------------------------------------------------------------------- groups

/** Its pending entries follow, and then its consumers. */
export function writeGroup(writer: RdbWriter, group: Group, form: Form): void {
  writer.string(group.name);
  writeId(writer, group.lastId);
  if (form !== plain) writeSigned(writer, group.readCount);
}

export function writePending(writer: RdbWriter, group: Group, pending: Pending): void {
  writer.raw(rawId(pending.id));
  writer.milliseconds(deliveryTimeOf(group, pending));
  writeSigned(writer, pending.deliveryCount);
}

/** The ids of its pending entries follow. */
export function writeConsumer(writer: RdbWriter, consumer: Consumer, form: Form): void {
  writer.string(consumer.name);
  writer.milliseconds(consumer.seenMs);
  if (form.version >= withTimes.version) writer.milliseconds(consumer.activeMs);
}

function writeConsumers(writer: RdbWriter, { groups }: Stream, group: Group, form: Form): void {
  const consumers = groups.consumersOf(group);
  const pendingOf = (consumer?: Consumer | Group): Pending[] => {
    return groups.firstPending(group, consumer, Number.POSITIVE_INFINITY);
  };
  const pending = pendingOf().filter((each) => form === withNacks || !isReleased(group, each));
  writer.unsigned(pending.length);
  for (const each of pending) writePending(writer, group, each);
  writer.unsigned(consumers.length);
  for (const consumer of consumers) {
    writeConsumer(writer, consumer, form);
    const own = pendingOf(consumer);
    writer.unsigned(own.length);
    for (const { id } of own) writer.raw(rawId(id));
  }
  if (form === withNacks) writeReleased(writer, pendingOf(group));
}

/** Follows the consumers. */
export function writeReleased(writer: RdbWriter, released: readonly Pending[]): void {
  writer.unsigned(released.length);
  const inOrder = released.toSorted((one, other) => one.deliveredMs - other.deliveredMs);
  for (const { id } of inOrder) writer.raw(rawId(id));
}

/** Follows the groups. `all` is in the order of `StreamProducers.all`. */
export function writeProducers(
  writer: RdbWriter,
  facts: ProducerFacts,
  all: Iterable<Produced>,
): void {
  writer.unsigned(facts.durationSeconds);
  writer.unsigned(facts.idsMax);
  writer.unsigned(facts.producerCount);
  for (const ids of byProducer(all)) {
    writer.string(ids[0]!.producer);
    writer.unsigned(ids.length);
    for (const { idempotentId, id } of ids) {
      writer.string(idempotentId);
      writeId(writer, id);
    }
  }
  writer.unsigned(facts.addedCount);
  writer.unsigned(facts.duplicateCount);
}

function* byProducer(all: Iterable<Produced>): IterableIterator<Produced[]> {
  const ids: Produced[] = [];
  for (const produced of all) {
    if (ids[0]?.producer.equals(produced.producer) === false) yield ids.splice(0);
    ids.push(produced);
  }
  if (ids.length > 0) yield ids;
}

function writeSigned(writer: RdbWriter, value: Integer): void {
  writer.unsigned(value < 0 ? BigInt.asUintN(64, BigInt(value)) : value);
}

// ---------------------------------------------------------------------------- ids

function numbersOf(id: StreamId): [time: bigint, sequence: bigint] {
  return formatId(id).split('-').map(BigInt) as [bigint, bigint];
}

function writeId(writer: RdbWriter, id: StreamId): void {
  for (const number of numbersOf(id)) writer.unsigned(number);
}

export function rawId(id: StreamId): Buffer {
  const bytes = Buffer.allocUnsafe(idBytes);
  const [time, sequence] = numbersOf(id);
  bytes.writeBigUInt64BE(time, 0);
  bytes.writeBigUInt64BE(sequence, 8);
  return bytes;
}
