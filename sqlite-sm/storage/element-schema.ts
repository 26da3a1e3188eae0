// The tables that have a row for each element of a collection. schema.ts has the other tables.
//
// The first five types have a table each. All later ones share one, so a new type changes nothing
// here (docs/decisions/types.md#shared-table). A table with long elements becomes a view
// (disk/element-tails.ts).

import { codeOf, isLongCode } from '../base/type-codes.js';
import { featuresAt } from '../base/versions.js';
import type { Database } from './database.js';

export interface ElementTable {
  /** The code of the first type whose elements it has. */
  readonly code: number;
  readonly table: string;
  /**
   * The complete definition, with comments for readers of `.schema`. The primary key is the
   * collection and the number, and the table is one WITHOUT ROWID, so that the elements of a
   * collection are stored together and in order.
   */
  readonly definition: string;
  /** The names of its columns, by their contents. */
  readonly collection: string;
  readonly name: string;
  readonly value?: string;
  readonly detail?: string;
  /**
   * The definition of a `detail` that is not part of `definition`. The column is added with the
   * feature `memberExpiry`, so older files lack it, and it may stand before or behind `tail`.
   */
  readonly addedDetail?: string;
}

const ownTables: readonly ElementTable[] = [
  {
    code: 2,
    table: 'hash_fields',
    collection: 'hash',
    name: 'field',
    value: 'value',
    detail: 'expires_ms',
    definition: `CREATE TABLE IF NOT EXISTS hash_fields (
  hash INTEGER NOT NULL, -- what its row in keys has as value
  number INTEGER NOT NULL, -- the order in which the fields came
  field BLOB NOT NULL,
  value BLOB NOT NULL,
  expires_ms INTEGER, -- ms since 1970; NULL is never
  PRIMARY KEY (hash, number)
) WITHOUT ROWID`,
  },
  {
    code: 3,
    table: 'list_items',
    collection: 'list',
    name: 'item',
    definition: `CREATE TABLE IF NOT EXISTS list_items (
  list INTEGER NOT NULL, -- what its row in keys has as value
  number INTEGER NOT NULL, -- the list is in this order; there are gaps
  item BLOB NOT NULL,
  PRIMARY KEY (list, number)
) WITHOUT ROWID`,
  },
  {
    code: 4,
    table: 'set_members',
    collection: 'set_id',
    name: 'member',
    detail: 'expires_ms',
    addedDetail: 'expires_ms /* ms since 1970; NULL is never */ INTEGER',
    definition: `CREATE TABLE IF NOT EXISTS set_members (
  set_id INTEGER NOT NULL, -- what its row in keys has as value
  number INTEGER NOT NULL, -- the order in which the members came
  member BLOB NOT NULL,
  PRIMARY KEY (set_id, number)
) WITHOUT ROWID`,
  },
  {
    code: 5,
    table: 'sorted_set_members',
    collection: 'sorted_set',
    name: 'member',
    detail: 'score',
    definition: `CREATE TABLE IF NOT EXISTS sorted_set_members (
  sorted_set INTEGER NOT NULL, -- what its row in keys has as value
  number INTEGER NOT NULL, -- the order in which the members came
  member BLOB NOT NULL,
  score REAL NOT NULL,
  PRIMARY KEY (sorted_set, number)
) WITHOUT ROWID`,
  },
  {
    code: 6,
    table: 'stream_entries',
    collection: 'stream',
    name: 'id',
    value: 'fields',
    detail: 'part',
    definition: `CREATE TABLE IF NOT EXISTS stream_entries (
  stream INTEGER NOT NULL, -- what its row in keys has as value
  number INTEGER NOT NULL, -- the order in which the rows came
  id BLOB NOT NULL, -- of an entry: m1526919030474-a0 is 1526919030474-0
  fields BLOB NOT NULL, -- and values in turns: 5:field,5:value,
  part INTEGER NOT NULL, -- 0 is an entry; others: the stream, its groups, what is pending
  PRIMARY KEY (stream, number)
) WITHOUT ROWID`,
  },
];

const sharedTable: ElementTable = {
  code: 7,
  table: 'elements',
  collection: 'collection',
  name: 'name',
  value: 'value',
  detail: 'detail',
  definition: `CREATE TABLE IF NOT EXISTS elements ( -- of the keys whose type % 8 is 7
  collection INTEGER NOT NULL, -- what its row in keys has as value
  number INTEGER NOT NULL, -- the elements are in this order
  name BLOB NOT NULL, -- the meaning of these three depends on the type
  value BLOB NOT NULL,
  detail REAL,
  PRIMARY KEY (collection, number)
) WITHOUT ROWID`,
};

const tablesByCode: (ElementTable | undefined)[] = [];
for (const table of ownTables) tablesByCode[table.code] = table;

/** The tables of a file with this apply version. */
export function elementTablesAt(applyVersion: number): readonly ElementTable[] {
  const { collections, moduleTypes } = featuresAt(applyVersion);
  if (!collections) return [];
  return moduleTypes ? [...ownTables, sharedTable] : ownTables;
}

/** Undefined for a string. */
export function elementTableOf(storedType: number): ElementTable | undefined {
  return isLongCode(storedType) ? sharedTable : tablesByCode[codeOf(storedType)];
}

/** The names of the columns of a table or view, in their order. */
export function columnsIn(database: Database, table: string): string[] {
  return database.prepareColumn<string>('SELECT name FROM pragma_table_info(?)').all(table);
}

/** The column for the detail, if this file has one. */
function detailIn(database: Database, elements: ElementTable): string | undefined {
  const { table, detail, addedDetail } = elements;
  if (detail === undefined || addedDetail === undefined) return detail;
  return columnsIn(database, table).includes(detail) ? detail : undefined;
}

/** For a query: the column for the detail, or `NULL`. */
export function detailColumnIn(database: Database, elements: ElementTable): string {
  return detailIn(database, elements) ?? 'NULL';
}

/** Whether the table has yet to get its `addedDetail`. */
export function lacksDetail(database: Database, elements: ElementTable): boolean {
  return detailIn(database, elements) !== elements.detail;
}

/** The columns for collection, number and name, and those that not every table has. */
export function elementColumns(database: Database, elements: ElementTable): string[] {
  const { collection, name, value } = elements;
  const detail = detailIn(database, elements);
  return [collection, 'number', name, value, detail].filter((column) => column !== undefined);
}
