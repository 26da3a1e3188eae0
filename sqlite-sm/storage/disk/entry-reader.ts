// Reads the entries of one segment of a stream. SQLite joins each column into one value, because
// two buffers for each short row would take most of the time.

import { Buffer } from 'node:buffer';
import type { ElementRange } from '../../base/cold-data.js';
import type { Database, RowStatement } from '../database.js';
import { headBytes, writeHead } from './element-pack.js';

/** The first three are JSON arrays. */
type Columns = readonly [numbers: string, idLengths: string, lengths: string, data: Buffer | null];

export class EntryReader {
  readonly #statement: RowStatement<Columns>;

  constructor(database: Database) {
    // OFFSET keeps the subquery, or a view would look up the tail for each use of `fields`.
    this.#statement = database.prepareRow<Columns>(
      `SELECT json_group_array(number), json_group_array(length(id)),
       json_group_array(length(fields)), CAST(group_concat(id || fields, '') AS BLOB)
       FROM (SELECT number, id, fields FROM stream_entries
         WHERE stream = ? AND number >= ? AND number < ? AND part = 0 LIMIT -1 OFFSET 0)`,
    );
  }

  /** As `packElements`, in the order of the primary key. Rows of groups are left out. */
  read({ collection, from, to }: ElementRange): Buffer {
    const columns = this.#statement.get(collection, from, to)!;
    const numbers = JSON.parse(columns[0]) as number[];
    const idLengths = JSON.parse(columns[1]) as number[];
    const lengths = JSON.parse(columns[2]) as number[];
    const data = columns[3] ?? Buffer.alloc(0);
    // The data moves from the end of the buffer to its places, which needs no views.
    let source = headBytes * numbers.length;
    const bytes = Buffer.allocUnsafeSlow(source + data.length);
    bytes.set(data, source);
    const fields = new DataView(bytes.buffer);
    let at = 0;
    for (let row = 0; row < numbers.length; row++) {
      const length = idLengths[row]! + lengths[row]!;
      // The caller's checksum reports a row whose columns are not blobs.
      if (source + length > bytes.length) break;
      writeHead(fields, at, numbers[row]!, 0, idLengths[row]!, lengths[row]!);
      bytes.copyWithin(at + headBytes, source, source + length);
      source += length;
      at += headBytes + length;
    }
    return bytes.subarray(0, at);
  }
}
