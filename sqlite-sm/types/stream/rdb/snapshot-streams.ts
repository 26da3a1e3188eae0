// Writes a stream from its rows in a snapshot, in the form of dump-stream.ts.
//
// Groups and consumers are read into memory. Entries and pending entries are not, because there may
// be millions. The rows of pending entries are in the order in which they came, so SQLite sorts
// them, in memory: a temporary directory may not exist.

import { Buffer } from 'node:buffer';
import { encodeReply } from '../../../../resp/internal.js';
import { NameSet } from '../../../base/name-collections.js';
import type { RdbWriter } from '../../../rdb/writer.js';
import type { Database, RowStatement } from '../../../storage/database.js';
import type { ExportedValue, ExportSource } from '../../shared/export.js';
import { unpackTexts } from '../netstrings.js';
import { headPart } from '../parted-elements.js';
import { entriesPart, lastFixedPart, type StreamEnds, type StreamEntry } from '../stream.js';
import {
  type Consumer,
  consumerOf,
  consumersPart,
  type Group,
  groupOf,
  groupsPart,
  isReleased,
  type Pending,
  pendingOf,
} from '../stream-groups.js';
import { readHead } from '../stream-head.js';
import { idMin } from '../stream-ids.js';
import {
  defaultFacts,
  factsOf,
  type Produced,
  type ProducerFacts,
  producedOf,
} from '../stream-producers.js';
import {
  type Form,
  formOf,
  newerFormOf,
  nodeBytesMax,
  nodeEntriesMax,
  nodeOf,
  rawId,
  withNacks,
  writeConsumer,
  writeEnds,
  writeGroup,
  writePending,
  writeProducers,
  writeReleased,
} from './dump-stream.js';
import {
  emptiedEnds,
  entryCommands,
  isUnportable,
  unportableLengths,
} from './unportable-entries.js';

/** A stream without its entries and pending entries. */
interface StoredStream {
  /** Its number in the table. */
  readonly stream: number;
  readonly ends: StreamEnds;
  /** In the order of the names of their pending entries. */
  readonly groups: readonly Group[];
  /** By the number of their group; in the order of their own numbers. */
  readonly consumers: ReadonlyMap<number, readonly Consumer[]>;
  /** The number of pending entries, by the number of their consumer or group. */
  readonly pendingCounts: ReadonlyMap<number, number>;
  /** Undefined if the form has none. */
  readonly producers: ProducerFacts | undefined;
  /** The form lacks its idempotent ids, or gives its released entries a consumer. */
  readonly isReduced: boolean;
  /** The form lacks its entries, which only `commands` can bring. */
  readonly isEmptied: boolean;
  readonly form: Form;
}

type Row = [name: Buffer, value: Buffer, part: number];

const space = 0x20;

export function exportStreams(source: ExportSource): (collection: number) => ExportedValue {
  const { database, format, isForReplica } = source;
  const hasActiveTimes = format !== 'redis-7.2' || !isForReplica;
  const streams = new SnapshotStreams(database, format === 'redis-8.8', hasActiveTimes);
  return (collection) => {
    const stream = streams.read(collection);
    return {
      rdbType: stream.form.type,
      version: stream.form.version,
      write(writer, counts) {
        if (stream.isReduced) counts.reducedStreams = (counts.reducedStreams ?? 0) + 1;
        return streams.write(writer, stream);
      },
      commands: stream.isEmptied ? (db, name) => streams.commands(db, name, stream) : undefined,
    };
  };
}

class SnapshotStreams {
  readonly #fixed: RowStatement<Row>;
  readonly #entries: RowStatement<Row>;
  readonly #longEntries: RowStatement<Buffer>;
  readonly #firstId: RowStatement<Buffer>;
  readonly #entryLengths: RowStatement<number>;
  readonly #owners: RowStatement<number>;
  readonly #pendingById: RowStatement<Row>;
  readonly #pendingByConsumer: RowStatement<Buffer>;
  readonly #produced: RowStatement<Buffer>;
  readonly #hasNewerForms: boolean;
  readonly #hasActiveTimes: boolean;

  constructor(database: Database, hasNewerForms: boolean, hasActiveTimes: boolean) {
    this.#hasActiveTimes = hasActiveTimes;
    this.#hasNewerForms = hasNewerForms;
    const from = 'FROM stream_entries WHERE stream = ? AND part';
    const entries = `${from} = ${entriesPart} ORDER BY number`;
    const pending = `${from} > ${lastFixedPart}`;
    const row = 'SELECT id, fields, part';
    this.#fixed = database.prepareRow(`${row} ${from} BETWEEN ${headPart} AND ${lastFixedPart}
        AND (part > ${headPart} OR length(id) = 1)`);
    this.#produced = database.prepareColumn(
      `SELECT id ${from} = ${headPart} AND substr(id, 1, 1) = CAST('O' AS BLOB) ORDER BY id`,
    );
    this.#entries = database.prepareRow(`${row} ${entries}`);
    this.#longEntries = database.prepareColumn(
      `SELECT fields ${from} = ${entriesPart} AND length(fields) > ${unportableLengths[0]}`,
    );
    this.#firstId = database.prepareColumn(`SELECT id ${entries} LIMIT 1`);
    this.#entryLengths = database.prepareColumn(`SELECT length(fields) ${entries}`);
    this.#owners = database.prepareColumn(`SELECT part ${pending}`);
    this.#pendingById = database.prepareRow(`${row} ${pending} ORDER BY id`);
    this.#pendingByConsumer = database.prepareColumn(
      `SELECT id ${pending} ORDER BY substr(id, 1, instr(id, x'20')), part, id`,
    );
  }

  read(stream: number): StoredStream {
    let head: Buffer | undefined;
    let facts: ProducerFacts | undefined;
    const groups: Group[] = [];
    const consumers = new Map<number, Consumer[]>();
    for (const [name, value, part] of this.#fixed.iterate(stream)) {
      if (part === headPart && String(name) === 'H') head = value;
      else if (part === headPart) facts = factsOf(value);
      else if (part === groupsPart) groups.push(groupOf(name.subarray(1), value));
      else if (part === consumersPart) {
        const end = name.indexOf(space);
        const group = Number(name.toString('latin1', 1, end));
        if (!consumers.has(group)) consumers.set(group, []);
        consumers.get(group)?.push(consumerOf(name.subarray(end + 1), value));
      }
    }
    groups.sort((one, other) => (`${one.number} ` < `${other.number} ` ? -1 : 1));
    for (const each of consumers.values()) each.sort((one, other) => one.number - other.number);
    const firstId = this.#firstId.get(stream)?.toString('latin1') ?? idMin;
    const ends = { ...readHead(head), firstId };
    const pendingCounts = new Map<number, number>();
    for (const owner of groups.length > 0 ? this.#owners.iterate(stream) : []) {
      pendingCounts.set(owner, 1 + (pendingCounts.get(owner) ?? 0));
    }
    const stored = { stream, ends, groups, consumers, pendingCounts };
    const withReleased = groups.filter(({ number }) => pendingCounts.has(number));
    const newerForm = newerFormOf(withReleased.length > 0, facts);
    const hasUnportable = this.#hasUnportable(stream);
    if (this.#hasNewerForms && (hasUnportable || newerForm !== undefined)) {
      const form = hasUnportable ? withNacks : newerForm!;
      const producers = facts ?? defaultFacts;
      return { ...stored, form, producers, isReduced: false, isEmptied: false };
    }
    for (const { number } of withReleased) {
      const others = consumers.get(number) ?? [];
      consumers.set(number, [ownerOfReleased(number, others), ...others]);
    }
    const form = formOf(
      hasUnportable ? emptiedEnds(ends) : ends,
      groups,
      ({ number }) => (this.#hasActiveTimes && consumers.get(number)) || [],
    );
    const isReduced = newerForm !== undefined;
    return { ...stored, form, producers: undefined, isReduced, isEmptied: hasUnportable };
  }

  #hasUnportable(stream: number): boolean {
    for (const fields of this.#longEntries.iterate(stream)) {
      if (isUnportable({ fields: unpackTexts(fields) })) return true;
    }
    return false;
  }

  /** In RESP, for a stream that `isEmptied`. */
  *commands(db: number, name: Buffer, stored: StoredStream): Generator<Buffer, void, void> {
    yield encodeReply(['SELECT', String(db)], 2);
    for (const command of entryCommands(name, this.#entriesIn(stored.stream), stored.ends)) {
      yield encodeReply(command, 2);
    }
  }

  *#entriesIn(stream: number): IterableIterator<StreamEntry> {
    for (const [id, fields] of this.#entries.iterate(stream)) {
      yield { id: id.toString('latin1'), fields: unpackTexts(fields) };
    }
  }

  /** Writes what follows the type and the name. Pauses after each node and pending entry. */
  *write(writer: RdbWriter, stored: StoredStream): Generator<void, void, void> {
    if (stored.isEmptied) writer.unsigned(0);
    else yield* this.#writeNodes(writer, stored.stream);
    writeEnds(writer, stored.isEmptied ? emptiedEnds(stored.ends) : stored.ends, stored.form);
    writer.unsigned(stored.groups.length);
    if (stored.groups.length > 0) yield* this.#writeGroups(writer, stored);
    if (stored.producers) writeProducers(writer, stored.producers, this.#producedIn(stored.stream));
  }

  *#producedIn(stream: number): IterableIterator<Produced> {
    for (const name of this.#produced.iterate(stream)) yield producedOf(name);
  }

  *#writeNodes(writer: RdbWriter, stream: number): Generator<void, void, void> {
    const counter = new NodeFill();
    let count = 0;
    for (const byteLength of this.#entryLengths.iterate(stream)) {
      if (counter.add(byteLength)) count += 1;
    }
    writer.unsigned(count);
    const fill = new NodeFill();
    let entries: StreamEntry[] = [];
    const endNode = (): void => {
      if (entries.length === 0) return;
      const { firstId, listpack } = nodeOf(entries);
      writer.string(firstId);
      writer.string(listpack);
      entries = [];
    };
    for (const [id, fields] of this.#entries.iterate(stream)) {
      if (fill.add(fields.length)) yield endNode();
      entries.push({ id: id.toString('latin1'), fields: unpackTexts(fields) });
    }
    endNode();
  }

  *#writeGroups(writer: RdbWriter, stored: StoredStream): Generator<void, void, void> {
    const { stream, groups, form, pendingCounts } = stored;
    const countOf = ({ number }: Consumer | Group): number => pendingCounts.get(number) ?? 0;
    const byId = this.#pendingById.iterate(stream);
    const byConsumer = this.#pendingByConsumer.iterate(stream);
    try {
      for (const group of groups) {
        const consumers = stored.consumers.get(group.number) ?? [];
        const releasedCount = form === withNacks ? countOf(group) : 0;
        const released: Pending[] = [];
        const total = consumers.reduce((sum, consumer) => sum + countOf(consumer), releasedCount);
        writeGroup(writer, group, form);
        writer.unsigned(total);
        for (let left = total; left > 0; left--) {
          const [name, value, owner] = byId.next().value as Row;
          const pending = pendingOf(idIn(name), owner, value);
          if (releasedCount > 0 && isReleased(group, pending)) released.push(pending);
          yield writePending(writer, group, pending);
        }
        // A group's number is below those of its consumers, so its released entries come first.
        for (let left = releasedCount; left > 0; left--) byConsumer.next();
        writer.unsigned(consumers.length);
        for (const consumer of consumers) {
          writeConsumer(writer, consumer, form);
          yield writer.unsigned(countOf(consumer));
          for (let left = countOf(consumer); left > 0; left--) {
            yield writer.raw(rawId(idIn(byConsumer.next().value as Buffer)));
          }
        }
        if (form === withNacks) writeReleased(writer, released);
      }
    } finally {
      byId.return?.();
      byConsumer.return?.();
    }
  }
}

/** Before Redis 8.8, every pending entry needs a consumer. */
function ownerOfReleased(number: number, others: readonly Consumer[]): Consumer {
  const names = new NameSet(others.map(({ name }) => name.toString('latin1')));
  let name = 'released';
  while (names.has(name)) name += '_';
  return { name: Buffer.from(name), number, seenMs: 0, activeMs: 0 };
}

/** Divides entries into nodes by their lengths alone, so that the nodes can be counted first. */
class NodeFill {
  #entries = nodeEntriesMax;
  #bytes = 0;

  /** Returns whether the entry begins a node. */
  add(byteLength: number): boolean {
    const isFirst = this.#entries === nodeEntriesMax || this.#bytes >= nodeBytesMax;
    this.#entries = isFirst ? 1 : this.#entries + 1;
    this.#bytes = isFirst ? byteLength : this.#bytes + byteLength;
    return isFirst;
  }
}

/** From the name of a pending entry. */
function idIn(name: Buffer): string {
  return name.toString('latin1', name.indexOf(space) + 1);
}
