// Checksums of rows of live.db, for machine/audit/scrubber.ts, which computes the same from memory.

import { crc32 } from 'node:zlib';
import type { Database, RowStatement } from '../database.js';
import { detailColumnIn, type ElementTable, elementTableOf } from '../element-schema.js';
import { addToSum } from './key-sums.js';

/** A key, and a range of its elements. */
export type RowRange = readonly [id: number, firstNumber: number, elementCount: number];

const double = new Float64Array(1);
const doubleBytes = new Uint8Array(double.buffer);

export class RowSum {
  value = 0;

  addKey(name: unknown, type: number, expiryMs: unknown, version: unknown): void {
    this.value = addToSum(this.value, name);
    this.#addNumber(type);
    this.#addNumber(expiryMs);
    this.#addNumber(version);
  }

  addElement(name: unknown, value: unknown, detail: unknown): void {
    this.value = addToSum(addToSum(this.value, name), value);
    this.#addNumber(detail);
  }

  /** NULL and -0 count as 0. */
  #addNumber(number: unknown): void {
    double[0] = Number(number) || 0;
    this.value = crc32(doubleBytes, this.value);
  }
}

type KeyRow = [name: unknown, type: number, expiryMs: unknown, version: unknown, value: unknown];
type ElementRow = [name: unknown, value: unknown, detail: unknown];

/** A row that is missing adds nothing. */
export function sumStoredRows(database: Database, ranges: readonly RowRange[]): number {
  const keys = database.prepareRow<KeyRow>(
    `SELECT name, type, expires_ms, version, iif(typeof(value) = 'integer', value, NULL)
     FROM keys WHERE id = ?`,
  );
  const elements = new Map<ElementTable, RowStatement<ElementRow>>();
  const sum = new RowSum();
  for (const [id, firstNumber, elementCount] of ranges) {
    const row = keys.get(id);
    if (row === undefined) continue;
    const [name, type, expiryMs, version, collection] = row;
    sum.addKey(name, type, expiryMs, version);
    const table = elementTableOf(type);
    if (table === undefined || typeof collection !== 'number') continue;
    if (!elements.has(table)) elements.set(table, prepareElements(database, table));
    for (const columns of elements.get(table)!.iterate(collection, firstNumber, elementCount)) {
      sum.addElement(...columns);
    }
  }
  return sum.value;
}

function prepareElements(database: Database, elements: ElementTable): RowStatement<ElementRow> {
  const { table, collection, name, value = 'NULL' } = elements;
  const detail = detailColumnIn(database, elements);
  return database.prepareRow(
    `SELECT ${name}, ${value}, ${detail} FROM ${table} WHERE ${collection} = ? AND number >= ?
     ORDER BY number LIMIT ?`,
  );
}
