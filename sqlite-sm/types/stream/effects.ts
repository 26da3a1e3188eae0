// How writes to streams reach a Redis replica. Many depend on the clock or on the server's version.

import type { Buffer } from 'node:buffer';
import type { NamedKey } from '../../base/named-key.js';
import {
  type Applied,
  collectionOf,
  type EffectRule,
  type EffectWriter,
  effectBytesMax,
  restore,
  unchanged,
  type Word,
  withNotes,
} from '../shared/effects.js';
import { idOfFields } from './commands/idempotence.js';
import { parseTrimOptions, type TrimOptions } from './commands/trimming.js';
import type { StreamNote } from './notes.js';
import { dumpStream } from './rdb/dump-stream.js';
import { entryCommands, isUnportable } from './rdb/unportable-entries.js';
import type { Stream } from './stream.js';
import type { Group, Pending } from './stream-groups.js';
import { formatId, idMin, type StreamId } from './stream-ids.js';

const newerStreams = 'idempotent ids and XNACK';

export const streamEffectRules: Record<string, EffectRule> = {
  'xack xdel xgroup xsetid': unchanged,
  'xackdel xadd xautoclaim xclaim xdelex xnack xreadgroup xtrim': withNotes(putChanges),
  'xcfgset xidmprecord': (log, applied) =>
    log.format === 'redis-8.8' ? unchanged(log, applied) : log.lose(newerStreams),
};

export function replicateStream(log: EffectWriter, key: NamedKey, stream: Stream): void {
  // The dump would have all entries in memory before `restore` notices its size. Repeated field
  // names make it shorter than they are.
  if (stream.measure().byteLength > 4 * effectBytesMax) throw new Error('its result is too large');
  const isReduced = log.format !== 'redis-8.8';
  restore(log, key, (writer) => dumpStream(writer, stream, isReduced ? 'reduced' : 'whole'));
  if (!isReduced) return;
  const entries = stream.range(idMin);
  if (entries.some(isUnportable)) {
    for (const command of entryCommands(key.name, entries, stream)) log.add(key.db, command);
  }
  if (stream.producers.storedFacts !== undefined) log.lose(newerStreams);
  for (const group of stream.groups.all) {
    for (const pending of stream.groups.pendingFrom(group, group))
      putPending(log, key, group, pending);
  }
}

/** Without a consumer, the entry was released by XNACK. */
function putPending(
  log: EffectWriter,
  { db, name }: NamedKey,
  group: Group,
  { id, deliveredMs, deliveryCount }: Pending,
  consumer?: Buffer,
): void {
  const options: Word[] = [formatId(id), 'RETRYCOUNT', deliveryCount, 'FORCE'];
  if (consumer === undefined) {
    if (log.format === 'redis-8.8')
      return log.add(db, ['XNACK', name, group.name, 'FAIL', 'IDS', 1, ...options]);
    log.lose(newerStreams);
  }
  options.push('TIME', consumer === undefined ? 0 : deliveredMs, 'JUSTID');
  log.add(db, ['XCLAIM', name, group.name, consumer ?? 'released', 0, ...options]);
}

function putChanges(log: EffectWriter, applied: Applied, notes: readonly StreamNote[]): void {
  const { keyspace, db } = applied;
  // A command delivers to one consumer. XNACK has none.
  const consumer = notes.find((note) => note.kind === 'consumer')?.consumer;
  let stream: Stream | undefined;
  for (const [at, note] of notes.entries()) {
    if (log.isClosed) return;
    if (note.key !== notes[at - 1]?.key) {
      stream = collectionOf(keyspace, { db, name: note.key as Buffer }) as Stream;
    }
    putChange(log, applied, stream!, note, consumer);
  }
}

function putChange(
  log: EffectWriter,
  applied: Applied,
  stream: Stream,
  note: StreamNote,
  consumer: Buffer | undefined,
): void {
  const { db } = applied;
  const key = note.key as Buffer;
  switch (note.kind) {
    case 'added':
      log.add(db, ['XADD', key, formatId(note.id), ...note.fields]);
      return applied.name === 'xadd' ? putProducer(log, applied, note.id) : undefined;
    case 'trimmed':
      return log.add(db, ['XTRIM', key, 'MAXLEN', stream.length]);
    case 'deleted':
      return putDeletion(log, applied, stream, note.ids);
    case 'consumer':
      return log.add(db, ['XGROUP', 'CREATECONSUMER', key, note.group, note.consumer]);
    case 'group': {
      const { name, lastId, readCount } = stream.groups.find(note.group)!;
      return log.add(db, [
        'XGROUP',
        'SETID',
        key,
        name,
        formatId(lastId),
        'ENTRIESREAD',
        readCount,
      ]);
    }
    case 'pending': {
      const group = stream.groups.find(note.group)!;
      const pending = stream.groups.findPending(group, note.id);
      if (pending === undefined) log.add(db, ['XACK', key, group.name, formatId(note.id)]);
      else if (log.format === 'redis-8.8' || stream.has(note.id)) {
        putPending(log, { db, name: key }, group, pending, consumer);
      } else log.lose(newerStreams);
    }
  }
}

function putProducer(log: EffectWriter, { db, args }: Applied, id: StreamId): void {
  const { idempotence, end } = parseTrimOptions(args, true, true) as TrimOptions;
  if (idempotence === undefined) return;
  if (log.format !== 'redis-8.8') return log.lose(newerStreams);
  const { producer, idempotentId = idOfFields(args.slice(end + 1)) } = idempotence;
  log.add(db, ['XIDMPRECORD', args[1]!, producer, idempotentId, formatId(id)]);
}

/** XDEL records its highest id in the stream, and trimming does not. */
function putDeletion(
  log: EffectWriter,
  { db, name, args }: Applied,
  stream: Stream,
  ids: readonly StreamId[],
): void {
  if (name === 'xadd' || name === 'xtrim') {
    const trim = ['XTRIM', args[1]!, 'MAXLEN', stream.length];
    if (ids.every((id) => stream.countBefore(id) === 0)) return log.add(db, trim);
    if (log.format === 'redis-8.8') return log.add(db, [...trim, 'ACKED']);
  }
  log.add(db, ['XDEL', args[1]!, ...ids.map(formatId)]);
}
