// What the types need to write their values from the rows of a snapshot into an RDB file
// (redis-interop/export/). No collection is ever in memory as a whole.

import type { Buffer } from 'node:buffer';
import type { Work } from '../../base/work.js';
import type { RdbFormat } from '../../rdb/file-parts.js';
import type { RdbWriter } from '../../rdb/writer.js';
import type { Database, RowStatement } from '../../storage/database.js';
import { detailColumnIn, elementTableOf } from '../../storage/element-schema.js';

export interface ExportSource {
  readonly database: Database;
  readonly format: RdbFormat;
  /** Elements that have expired by this time are left out. */
  readonly nowMs: number;
  /** The reader gets later changes and deletions too, and may be Redis 7.0. */
  readonly isForReplica: boolean;
}

export interface ExportedValue {
  readonly rdbType: number;
  /** The lowest RDB version that has this form. */
  readonly version: number;
  /** The key has to expire by then at the latest. */
  readonly endMs?: number | undefined;
  /** Long work that has to be done before `write`, while no part of the key is written yet. */
  prepare?(): Work;
  /** Writes what follows the type and the name. It pauses often, so that the writer is emptied. */
  write(writer: RdbWriter, counts: RecordCounts): Generator<void, void, void>;
  /** If the form lacks a part of the value: the commands that add it at a replica, in RESP. */
  readonly commands?: ((db: number, name: Buffer) => Iterable<Buffer>) | undefined;
}

export interface RecordCounts {
  keys: number;
  /** The highest database with a key. */
  databaseMax: number;
  /** Fields that expire, and that the format has without their times; the hashes with such. */
  untimedFields: number;
  untimedHashes: number;
  /** Members of sets that expire, and are written without their times. Left out: none. */
  untimedMembers?: number;
  /** See `StoredStream.isReduced`. Left out: none. */
  reducedStreams?: number;
}

/** The rows of a type's collections. A row has the name, and the value and detail if they exist. */
export class StoredElements<Row extends readonly unknown[]> {
  readonly #count: RowStatement<number>;
  readonly #rows: RowStatement<Row>;

  constructor(database: Database, typeCode: number) {
    const elements = elementTableOf(typeCode)!;
    const { collection, name, value, detail } = elements;
    const columns = [name, value, detail && detailColumnIn(database, elements)].filter(Boolean);
    const from = `FROM ${elements.table} WHERE ${collection} = ?`;
    this.#count = database.prepareColumn(`SELECT count(*) ${from}`);
    this.#rows = database.prepareRow(`SELECT ${columns.join(', ')} ${from} ORDER BY number`);
  }

  count(collection: number): number {
    return this.#count.get(collection)!;
  }

  rows(collection: number): IterableIterator<Row> {
    return this.#rows.iterate(collection);
  }
}

/** An exporter for a form that has a count, and then one element after the other. */
export function exportCounted<Row extends readonly unknown[]>(
  typeCode: number,
  form: Pick<ExportedValue, 'rdbType' | 'version'>,
  writeRow: (writer: RdbWriter, row: Row) => void,
): (source: ExportSource) => (collection: number) => ExportedValue {
  return ({ database }) => {
    const elements = new StoredElements<Row>(database, typeCode);
    return (collection) => ({
      rdbType: form.rdbType,
      version: form.version,
      *write(writer) {
        writer.unsigned(elements.count(collection));
        for (const row of elements.rows(collection)) yield writeRow(writer, row);
      },
    });
  };
}
