// All elements of collections by table, collection and number, for a start. Those of dead
// collections are among them.

import type { MachineFile } from '../../base/effects.js';
import type { Database } from '../database.js';
import { columnsIn, type ElementTable } from '../element-schema.js';
import { ElementTails, rowTableOf } from './element-tails.js';
import { IndexCells } from './index-cells.js';
import { damaged, PageFile } from './page-file.js';
import { indexLocalBytesMax, Payload } from './payload.js';
import { RecordHead } from './record-head.js';
import { putElementKind, rowByteLength } from './row-codec.js';
import type { RowPacker } from './row-packer.js';
import type { PageRows } from './row-reader.js';

/** The first columns of every table. A value, if there is one, comes next. */
const collectionColumn = 0;
const numberColumn = 1;
const nameColumn = 2;

interface Table {
  readonly code: number;
  readonly cells: IndexCells;
  readonly record: RecordHead;
  /** 0 when there is none. */
  readonly valueColumn: number;
  readonly detailColumn: number;
  readonly tailColumn: number;
  readonly tails: ElementTails | undefined;
}

export class ElementRows implements PageRows {
  /** The tables that are not read to their end yet. */
  readonly #tables: Table[];
  readonly #payload: Payload;
  #collection = 0;
  #number = Number.NEGATIVE_INFINITY;

  constructor(database: Database, file: MachineFile, tables: readonly ElementTable[]) {
    const pages = new PageFile(file, database.pageCount);
    this.#payload = new Payload(pages, indexLocalBytesMax);
    this.#tables = tables.map((elements) => {
      const { value, detail, addedDetail } = elements;
      const rowTable = rowTableOf(database, elements);
      const columns = columnsIn(database, rowTable);
      const positionOf = (column: string | undefined) => Math.max(0, columns.indexOf(column ?? ''));
      // Rows that are older than an added column end before it.
      const added = ['tail', addedDetail && detail];
      const firstCount = columns.filter((column) => !added.includes(column)).length;
      return {
        code: elements.code,
        cells: new IndexCells(pages, database.rootPage(rowTable)),
        record: new RecordHead(columns.length, firstCount),
        valueColumn: positionOf(value),
        detailColumn: positionOf(detail),
        tailColumn: positionOf('tail'),
        tails: ElementTails.open(database, elements),
      };
    });
  }

  next(): boolean {
    for (;;) {
      const [table] = this.#tables;
      if (table === undefined) return false;
      if (table.cells.next()) {
        this.#locate(table);
        return true;
      }
      this.#tables.shift();
      this.#collection = 0;
      this.#number = Number.NEGATIVE_INFINITY;
    }
  }

  /** Stops at each row of a range. Only for a single table, and with rising ranges. */
  *between(collection: number, from: number, to: number): Generator<this, undefined> {
    const [table] = this.#tables;
    if (table === undefined) return;
    const isBefore = (other: number, number: number) =>
      other < collection || (other === collection && number < from);
    if (isBefore(this.#collection, this.#number)) {
      const { cells, record } = table;
      cells.seek((page, cell) => {
        record.readVarint(page, cell);
        const start = record.end;
        record.locate(page, start);
        const number = record.readInteger(page, start, numberColumn);
        return isBefore(record.readInteger(page, start, collectionColumn), number);
      });
      this.next();
    }
    for (; this.#collection === collection && this.#number < to; this.next()) yield this;
  }

  #locate({ cells, record }: Table): void {
    const { page } = cells;
    const payload = this.#payload;
    const byteLength = record.readVarint(page, cells.start);
    payload.locate(page, record.end, byteLength);
    record.locate(page, record.end);
    if (record.byteLength !== byteLength) throw damaged('an element has another length');
    // The primary key is always within the page.
    const collection = record.readInteger(page, payload.start, collectionColumn);
    const number = record.readInteger(page, payload.start, numberColumn);
    const isNext =
      collection > this.#collection || (collection === this.#collection && number > this.#number);
    if (!isNext) throw damaged(`element ${number} of ${collection} is not in its place`);
    this.#collection = collection;
    this.#number = number;
  }

  pack(slice: RowPacker): number {
    const { code, cells, record, valueColumn, detailColumn, tailColumn, tails } = this.#tables[0]!;
    let nameLength = record.lengthOf(nameColumn);
    let valueLength = valueColumn === 0 ? 0 : record.lengthOf(valueColumn);
    const inlineLength = nameLength + valueLength;
    const hasTail = tailColumn !== 0 && !record.isNull(tailColumn);
    const tail = hasTail ? tails!.read(this.#readInteger(tailColumn)) : undefined;
    if (valueLength > 0) valueLength += tail?.length ?? 0;
    else nameLength += tail?.length ?? 0;
    const byteLength = rowByteLength(nameLength, valueLength);
    if (!slice.hasRoom(byteLength)) return byteLength;
    const payload = this.#payload;
    const isInPage = payload.localLength === record.byteLength;
    const bytes = isInPage ? cells.page : payload.read(record.byteLength);
    const start = isInPage ? payload.start : 0;
    const hasDetail = detailColumn !== 0 && !record.isNull(detailColumn);
    slice.addElement({
      kind: putElementKind,
      kindCode: code,
      collection: this.#collection,
      number: this.#number,
      detail: hasDetail ? record.readNumber(bytes, start, detailColumn) : Number.NaN,
      nameLength,
      valueLength,
    });
    // The value follows its name.
    slice.addData(bytes, start + record.startOf(nameColumn), inlineLength);
    if (tail !== undefined) slice.addData(tail, 0, tail.length);
    return 0;
  }

  #readInteger(column: number): number {
    const { cells, record } = this.#tables[0]!;
    const payload = this.#payload;
    return payload.localLength === record.byteLength
      ? record.readInteger(cells.page, payload.start, column)
      : record.readInteger(payload.read(record.byteLength), 0, column);
  }
}
