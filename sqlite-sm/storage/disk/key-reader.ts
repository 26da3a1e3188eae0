// Reads the rows of cold keys (memory/key-paging.ts): strings without their long values, and
// collections with their elements.

import { Buffer } from 'node:buffer';
import { collectionHeadBytes, type StoredKey } from '../../base/cold-data.js';
import { checksumOfAll } from '../../base/cold-range.js';
import { type Element, numberBytes } from '../../base/element.js';
import { codeOf, stringType } from '../../base/type-codes.js';
import { smallCollectionBytesMax, valueInFileBytesMin } from '../../memory/entries.js';
import { Database, type RowStatement } from '../database.js';
import { elementTableOf } from '../element-schema.js';
import { hasStringTails } from '../string-schema.js';
import { packElements } from './element-pack.js';
import { ElementReader } from './element-reader.js';
import { damaged } from './page-file.js';
import { insertKind, rowByteLength } from './row-codec.js';
import { RowPacker } from './row-packer.js';
import { unpackRows } from './row-unpacker.js';

/** A damaged row may have anything in a column. */
type Row = [
  id: number,
  name: unknown,
  type: unknown,
  version: unknown,
  expiry: unknown,
  valueLength: unknown,
  shortValue: unknown,
];

/** A collection with more has grown since its fetch began, and its elements are not used. */
const elementBytesMax = 64 * smallCollectionBytesMax;

export class KeyReader {
  readonly #database: Database;
  readonly #elements: ElementReader;
  #ofSplitTable: RowStatement<Row> | undefined;
  #ofPlainTable: RowStatement<Row> | undefined;

  constructor(database: Database) {
    this.#database = database;
    this.#elements = new ElementReader(database);
  }

  /** For `unpackKeys`, in the order of `ids`. Rows that are missing or malformed are left out. */
  read(ids: readonly number[]): Buffer {
    const keys = this.#statement.all(`[${ids}]`).flatMap((row) => this.#keyOf(row) ?? []);
    const rows = new RowPacker(
      keys.reduce(
        (sum, { name, value }) => sum + rowByteLength(name.length, value?.length ?? 0),
        0,
      ),
    );
    for (const { id, name, type, version, expiry, value, valueLength } of keys) {
      rows.add({
        kind: insertKind,
        type,
        slot: 0,
        id,
        version,
        expiry: expiry ?? 0,
        space: 0,
        nameLength: name.length,
        valueLength,
        isValueApart: value === undefined,
      });
      rows.addData(name, 0, name.length);
      if (value !== undefined) rows.addData(value, 0, value.length);
    }
    return rows.take();
  }

  #keyOf([id, name, type, version, time, length, short]: Row): StoredKey | undefined {
    if (!Buffer.isBuffer(name) || !isInteger(type) || !isInteger(version)) return undefined;
    const expiry = typeof time === 'string' && /^\d{16,19}$/.test(time) ? BigInt(time) : time;
    if (expiry !== null && typeof expiry !== 'bigint' && !isInteger(expiry)) return undefined;
    if (type !== stringType) {
      if (!isInteger(short) || elementTableOf(type) === undefined) return undefined;
      const value = this.#collectionOf(codeOf(type), short);
      return { id, name, type, version, expiry, value, valueLength: value.length };
    }
    const value = Buffer.isBuffer(short) ? short : undefined;
    if (!isInteger(length) || (length < valueInFileBytesMin && value?.length !== length))
      return undefined;
    return { id, name, type, version, expiry, value, valueLength: length };
  }

  #collectionOf(typeCode: number, number: number): Buffer {
    const elements: Element[] = [];
    let byteLength = 0;
    for (const element of this.#elements.iterate(typeCode, number)) {
      elements.push(element);
      byteLength += numberBytes + element.name.length + (element.value?.length ?? 0);
      if (byteLength > elementBytesMax) break;
    }
    const head = Buffer.allocUnsafe(collectionHeadBytes);
    head.writeDoubleLE(number);
    head.writeUInt32LE(checksumOfAll(elements), numberBytes);
    return Buffer.concat([head, packElements(elements)]);
  }

  /** Another connection can split the table at any time. The view would then read the tails. */
  get #statement(): RowStatement<Row> {
    if (this.#ofSplitTable === undefined && hasStringTails(this.#database)) {
      this.#ofSplitTable = this.#prepare('key_rows', 'length(k.value) + coalesce(tail_bytes, 0)');
    }
    if (this.#ofSplitTable !== undefined) return this.#ofSplitTable;
    this.#ofPlainTable ??= this.#prepare('keys', 'length(k.value)');
    return this.#ofPlainTable;
  }

  #prepare(table: string, length: string): RowStatement<Row> {
    // An expiry beyond 2^53 comes as text, which keeps all its digits.
    return this.#database.prepareRow(
      `SELECT k.id, name, k.type, version,
         iif(expires_ms > ${Number.MAX_SAFE_INTEGER}, CAST(expires_ms AS TEXT), expires_ms),
         ${length}, iif(${length} < ${valueInFileBytesMin}, k.value, NULL)
       FROM json_each(?) AS wanted CROSS JOIN ${table} AS k ON k.id = wanted.value`,
    );
  }
}

function isInteger(column: unknown): column is number {
  return Number.isSafeInteger(column);
}

/** A row whose name is not the one that was written. */
export interface WrongName {
  readonly id: number;
  readonly name: Buffer;
}

/** An error like SQLite's. */
export function damagedKey(id: number, name: Buffer | undefined): Error {
  const error = damaged(`the row of key ${id} is not what was written`);
  return name === undefined
    ? error
    : Object.assign(error, { wrongName: { id, name: Buffer.from(name) } });
}

/** Of an error of `damagedKey`, or of one that it has caused. */
export function wrongNameOf(error: unknown): WrongName | undefined {
  if (!(error instanceof Error)) return undefined;
  return 'wrongName' in error ? (error.wrongName as WrongName) : wrongNameOf(error.cause);
}

/** Whether the database in this file is damaged in the same way. */
export function hasWrongName(path: string, { id, name }: WrongName): boolean {
  const database = Database.openReadOnly(path);
  try {
    return unpackKeys(new KeyReader(database).read([id]))[0]?.name.equals(name) === true;
  } finally {
    database.close();
  }
}

/** Names and values may be views of `bytes`. */
export function unpackKeys(bytes: Buffer): StoredKey[] {
  const keys: StoredKey[] = [];
  // The results of several reads share one buffer, at any offset. A copy is aligned.
  unpackRows(bytes.byteOffset % 8 === 0 ? bytes : Buffer.from(bytes), (row) => keys.push(row));
  return keys;
}
