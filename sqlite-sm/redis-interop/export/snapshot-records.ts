// Writes the keys and libraries of a snapshot as records of an RDB file.
//
// The types write their own values (`CollectionDefinition.exporter`).
// Keys come in the order of their rows, and the database is named whenever it changes.

import { Buffer } from 'node:buffer';
import { createHash } from 'node:crypto';
import { type SlotRange, slotsIn } from '../../base/slot-ranges.js';
import { stringType } from '../../base/type-codes.js';
import type { Work } from '../../base/work.js';
import {
  readSnapshotIndexes,
  readSnapshotSlots,
  type SnapshotSlots,
} from '../../keyspace/group-state/snapshot-state.js';
import { firstVersions, type RdbFormat } from '../../rdb/file-parts.js';
import { opcodes, valueTypes } from '../../rdb/value-types.js';
import { RdbWriter } from '../../rdb/writer.js';
import { readLibrary, type ValkeyNeed } from '../../script-compiler/library.js';
import { Database, type RowStatement } from '../../storage/database.js';
import type { LibraryRow } from '../../storage/disk/disk.js';
import { readLibraries } from '../../storage/disk/library-table.js';
import { snapshotPath } from '../../storage/disk/snapshot.js';
import { readSpaces } from '../../storage/disk/stored-state.js';
import { readMeta } from '../../storage/schema.js';
import type { CollectionDefinition } from '../../types/definition.js';
import { collectionDefinitionOf, typeNameOf } from '../../types/registry.js';
import type { ExportedValue, RecordCounts } from '../../types/shared/export.js';

export interface RecordOptions {
  readonly format: RdbFormat;
  /** What has expired by this time is left out. Milliseconds since the epoch. */
  readonly nowMs: number;
  /** No keys are wanted. */
  readonly isOnlyLibraries: boolean;
  /** For a Redis replica: it gets later changes and deletions too, and may be Redis 7.0. */
  readonly isForFollower?: true;
}

/** What has to be known of all snapshots before the file can begin. It may travel as JSON. */
export interface SnapshotSurvey {
  readonly at: SnapshotSlots;
  /** The last entry. Only for a Redis replica, and not before release 0.11.0. */
  readonly index?: number;
  /** The lowest version of the format that has all keys. */
  readonly version: number;
  readonly libraries: readonly {
    readonly name: string;
    /** Of its source. */
    readonly digest: string;
    /** In lower case. */
    readonly functions: readonly string[];
    readonly needsValkey?: ValkeyNeed;
  }[];
  /**
   * The streams whose entries the format cannot have (unportable-entries.ts): the name of one, and
   * the length of all `commands`.
   */
  readonly unportable?: { readonly name: string; readonly commandBytes: number };
  /** A module that some keys need, if there is one. */
  readonly module?: string;
  /** It has search indexes, which no RDB file gets. */
  readonly hasIndexes?: true;
}

/** What one snapshot adds to the file. */
export interface RecordSelection {
  readonly slots: readonly SlotRange[];
  readonly libraries: readonly string[];
  /** The reader will ask for `commands` afterwards. */
  readonly takesCommands?: true;
  /** The reader has the modules of Redis 8. */
  readonly takesModules?: true;
}

/** No chunk is longer. Whoever passes one on holds up nobody for long. */
const chunkBytes = 256 * 1024;
const shownNameBytes = 128;
/** A second of work at most. */
const yieldsPerKeepalive = 1000;

type KeyRow = [
  id: number,
  space: number,
  slot: number,
  name: Buffer,
  type: number,
  expiresMs: number | null,
  value: Buffer | number,
];

type Exporter = ReturnType<CollectionDefinition['exporter']>;

const ofCollections = `WHERE type != ${stringType}`;

/** An older Redis replica would skip the commands that it lacks, so it has to refuse the file. */
const replicaVersions = { 'redis-7.2': 10, 'redis-7.4': 12, 'redis-8.8': 14, 'valkey-9': 80 };

/** Its methods throw SQLite's errors. */
export class SnapshotRecords {
  readonly #directory: string;
  readonly #options: RecordOptions;
  readonly #database: Database;
  readonly #nowMs: number;
  /** By space. Other spaces were flushed. */
  readonly #databases: ReadonlyMap<number, number>;
  readonly #writer = new RdbWriter();
  #exactExpiries: RowStatement<string> | undefined;
  /** Made when they are needed: a file may lack the tables of elements. */
  readonly #exporters = new Map<CollectionDefinition, Exporter>();

  /** Throws as `checkSnapshot`. */
  constructor(directory: string, options: RecordOptions) {
    this.#directory = directory;
    this.#options = options;
    this.#database = Database.openReadOnly(snapshotPath(directory));
    try {
      this.#nowMs = Math.max(options.nowMs, readMeta(this.#database, 'the snapshot').stamp);
      this.#databases = new Map(readSpaces(this.#database).map((space, db) => [space, db]));
    } catch (error) {
      this.#database.close();
      throw error;
    }
  }

  /** A generator of `records` must have ended, or been ended. */
  close(): void {
    this.#database.close();
  }

  survey(): SnapshotSurvey {
    const at = readSnapshotSlots(this.#directory);
    const handedOver = at.moves?.outgoing.flatMap(({ slots }) => slots) ?? [];
    const slots = this.#options.isOnlyLibraries ? [] : [...at.slots, ...handedOver];
    const { format, isForFollower } = this.#options;
    let version: number = isForFollower ? replicaVersions[format] : firstVersions.keys;
    let unportable: SnapshotSurvey['unportable'];
    let module: string | undefined;
    for (const row of this.#keys(slots, ofCollections)) {
      module ??= collectionDefinitionOf(row[4]).module?.name;
      const value = this.#collection(row);
      version = Math.max(version, value?.version ?? 0);
      if (value?.commands === undefined) continue;
      let commandBytes = unportable?.commandBytes ?? 0;
      for (const { length } of this.#commandsOf(row, value)) commandBytes += length;
      unportable = { name: row[3].toString('utf8', 0, shownNameBytes), commandBytes };
    }
    const libraries = readLibraries(this.#database).map(describeLibrary);
    const { appliedIndex: index } = readMeta(this.#database, 'the snapshot');
    // It may be long until the records are wanted, and there may be many snapshots.
    this.#database.freeCache();
    const hasIndexes = slots.length > 0 && readSnapshotIndexes(this.#directory).length > 0;
    const optional = { ...(isForFollower && { index }), ...(unportable && { unportable }) };
    const ofModules = { ...(module && { module }), ...(hasIndexes && { hasIndexes }) };
    return { at, version, libraries, ...optional, ...ofModules };
  }

  #collection([, , , , type, , collection]: KeyRow): ExportedValue | undefined {
    const definition = collectionDefinitionOf(type);
    let exporter = this.#exporters.get(definition);
    if (exporter === undefined) {
      const { format, isForFollower = false } = this.#options;
      const database = this.#database;
      const nowMs = this.#nowMs;
      exporter = definition.exporter({ database, format, nowMs, isForReplica: isForFollower });
      this.#exporters.set(definition, exporter);
    }
    return exporter(collection as number);
  }

  #commandsOf([, space, , name]: KeyRow, value: ExportedValue | undefined): Iterable<Buffer> {
    return value?.commands?.(this.#databases.get(space) as number, name) ?? [];
  }

  /** In RESP: what a replica has to execute after it has loaded the records of these slots. */
  *commands(slots: readonly SlotRange[]): Generator<Buffer, void, void> {
    for (const row of this.#keys(slots, ofCollections)) {
      for (const command of this.#commandsOf(row, this.#collection(row))) {
        this.#writer.raw(command);
        if (this.#writer.byteLength >= chunkBytes) yield* this.#flush();
      }
    }
    yield* this.#flush();
  }

  /** The chunks belong to the caller. A record may be in several. */
  *records(selection: RecordSelection): Generator<Buffer, RecordCounts, void> {
    const { slots, libraries } = selection;
    const writer = this.#writer;
    const counts = { keys: 0, databaseMax: 0, untimedFields: 0, untimedHashes: 0 };
    for (const { name, source } of readLibraries(this.#database)) {
      if (!libraries.includes(name)) continue;
      writer.byte(opcodes.functions);
      writer.string(Buffer.from(source, 'latin1'));
      yield* this.#flush();
    }
    let selected: number | undefined;
    for (const row of this.#keys(this.#options.isOnlyLibraries ? [] : slots)) {
      const [, space, , , type, , value] = row;
      const collection = type === stringType ? undefined : this.#collection(row);
      if (type !== stringType && collection === undefined) continue;
      const db = this.#databases.get(space) as number;
      if (db !== selected) {
        writer.byte(opcodes.select);
        writer.unsigned(db);
        selected = db;
      }
      counts.keys += 1;
      counts.databaseMax = Math.max(counts.databaseMax, db);
      if (collection !== undefined) {
        // A server of release 0.11.0 does not heed the survey.
        if (collection.commands !== undefined && !selection.takesCommands)
          throw new Error(`a ${typeNameOf(type)} needs the format redis-8.8`);
        // Nor does one of release 0.12.2 know of modules.
        if (collection.rdbType === valueTypes.module && !selection.takesModules)
          throw new Error(`a key of the type ${typeNameOf(type)} needs a server with its module`);
        if (collection.prepare !== undefined) yield* this.#keepAlive(collection.prepare());
        this.#beginKey(row, collection.rdbType, collection.endMs);
        for (const _ of collection.write(writer, counts))
          if (writer.byteLength >= chunkBytes) yield* this.#flush();
      } else if ((value as Buffer).length < chunkBytes) {
        this.#beginKey(row, valueTypes.string);
        writer.string(value as Buffer);
      } else yield* this.#longString(row);
      if (writer.byteLength >= chunkBytes) yield* this.#flush();
    }
    yield* this.#flush();
    return counts;
  }

  /**
   * Between two keys. A Redis replica gives up when no byte arrives for its `repl-timeout`, so it
   * gets auxiliary fields meanwhile, which every reader skips.
   */
  *#keepAlive(work: Work): Generator<Buffer, void, void> {
    let yields = 0;
    for (const _ of work) {
      if (++yields % yieldsPerKeepalive !== 0) continue;
      this.#writer.byte(opcodes.fact);
      this.#writer.string(Buffer.from('holt-keepalive'));
      this.#writer.string(Buffer.alloc(0));
      yield* this.#flush();
    }
  }

  #flush(): Generator<Buffer, void, void> {
    return chunksOf(this.#writer.take());
  }

  /** The keys of these slots that exist. */
  *#keys(slots: readonly SlotRange[], where = ''): Generator<KeyRow, void, void> {
    if (slots.length === 0) return;
    const isWanted = slotsIn(slots);
    const rows = this.#database.prepareRow<KeyRow>(
      `SELECT id, space, slot, name, type, expires_ms, value FROM keys ${where}`,
    );
    for (const row of rows.iterate()) {
      const [, space, slot, , , expiresMs] = row;
      const isDue = expiresMs !== null && expiresMs <= this.#nowMs;
      if (isWanted[slot] === 1 && this.#databases.has(space) && !isDue) yield row;
    }
  }

  /** `endMs`: it expires by then at the latest. */
  #beginKey([id, , , name, , expiresMs]: KeyRow, type: number, endMs: number | null = null): void {
    const writer = this.#writer;
    const dueMs = endMs === null ? expiresMs : Math.min(endMs, expiresMs ?? endMs);
    if (dueMs !== null) {
      writer.byte(opcodes.expiryMs);
      writer.milliseconds(Number.isSafeInteger(dueMs) ? dueMs : this.#exactExpiry(id));
    }
    writer.byte(type);
    writer.string(name);
  }

  #exactExpiry(id: number): bigint {
    const query = 'SELECT CAST(expires_ms AS TEXT) FROM keys WHERE id = ?';
    this.#exactExpiries ??= this.#database.prepareColumn(query);
    return BigInt(this.#exactExpiries.get(id)!);
  }

  /** It is passed on without a copy. */
  *#longString(row: KeyRow): Generator<Buffer, void, void> {
    const value = row[6] as Buffer;
    this.#beginKey(row, valueTypes.string);
    this.#writer.unsigned(value.length);
    yield* this.#flush();
    yield* chunksOf(value);
  }
}

function* chunksOf(bytes: Buffer): Generator<Buffer, void, void> {
  for (let at = 0; at < bytes.length; at += chunkBytes) yield bytes.subarray(at, at + chunkBytes);
}

function describeLibrary({ name, source }: LibraryRow): SnapshotSurvey['libraries'][number] {
  const library = readLibrary(source, true);
  const functions = 'kind' in library ? [] : library.functions;
  const needsValkey = 'kind' in library ? undefined : library.needsValkey;
  return {
    name,
    digest: createHash('sha256').update(source, 'latin1').digest('hex'),
    functions: functions.map((each) => each.name.toLowerCase()),
    ...(needsValkey && { needsValkey }),
  };
}
