import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import * as fs from 'node:fs';
import { applyVersionMax } from '../../../sqlite-sm/base/versions.js';
import type { MachineFile } from '../../../sqlite-sm/index.js';
import { Database, pageBytes, sqliteErrorCode } from '../../../sqlite-sm/storage/database.js';
import { ElementRows } from '../../../sqlite-sm/storage/disk/element-rows.js';
import { ElementTables } from '../../../sqlite-sm/storage/disk/element-tables.js';
import { KeyRows } from '../../../sqlite-sm/storage/disk/key-rows.js';
import { putElementKind } from '../../../sqlite-sm/storage/disk/row-codec.js';
import { type PageRows, RowReader } from '../../../sqlite-sm/storage/disk/row-reader.js';
import {
  type LoadedElement,
  unpackElements,
} from '../../../sqlite-sm/storage/disk/row-unpacker.js';
import { elementColumns, elementTablesAt } from '../../../sqlite-sm/storage/element-schema.js';
import { createSchema } from '../../../sqlite-sm/storage/schema.js';
import { makeDirectory, realFiles, removeDirectories, SeededRandom } from '../machine-fixture.js';
import { type StoredRow, unpackRows } from './disk-fixture.js';

const random = new SeededRandom(7);

/** All slices of rows in the main file. */
function readSlices(
  database: Database,
  path: string,
  rowsOf: (file: MachineFile) => PageRows,
): Buffer[] {
  database.emptyWal();
  const file = realFiles.open(path, 'read');
  const slices: Buffer[] = [];
  try {
    const reader = new RowReader(rowsOf(file));
    for (let slice = reader.next(); slice !== undefined; slice = reader.next()) slices.push(slice);
    return slices;
  } finally {
    file.closeSync();
  }
}

/** Reads the file again and again, each time with other bytes in one place. */
function readDamaged(path: string, rowsOf: (file: MachineFile) => PageRows): void {
  const whole = fs.readFileSync(path);
  let damagedCount = 0;
  for (let round = 0; round < 400; round++) {
    const bytes = Buffer.from(whole);
    const page = 1 + random.below(bytes.length / pageBytes - 1);
    // The heads of pages and cells are where it hurts.
    const at = page * pageBytes + random.below(random.pick([12, 100, pageBytes]));
    for (let i = 0; i < 4; i++) bytes[Math.min(at + i, bytes.length - 1)] = random.below(256);
    const file = {
      readSync: (target: Buffer, position: number) => {
        return bytes.copy(target, 0, position, position + target.length);
      },
    } as MachineFile;
    try {
      const reader = new RowReader(rowsOf(file));
      let slices = 0;
      while (reader.next() !== undefined) slices += 1;
      assert(slices < 10);
    } catch (error) {
      assert.equal(sqliteErrorCode(error), 'SQLITE_CORRUPT', String((error as Error).stack));
      damagedCount += 1;
    }
  }
  assert(damagedCount > 20, `${damagedCount}`);
}

function randomBytes(byteLength: number): Buffer {
  return Buffer.alloc(byteLength, `${random.below(2 ** 30)},`);
}

describe('The rows of keys', () => {
  let path: string;
  let database: Database;

  beforeEach(() => {
    path = `${makeDirectory()}/live.db`;
    database = Database.open(path);
    createSchema(database);
  });
  afterEach(() => {
    database.close();
    removeDirectories();
  });

  function insert(rows: Iterable<StoredRow>): void {
    const statement = database.prepareWrite('INSERT INTO keys VALUES (?, ?, ?, ?, ?, ?, ?, ?)');
    database.execute('BEGIN');
    for (const { id, space, slot, name, type, expiresMs, version, value } of rows) {
      statement.run(id, space, slot, name, type, expiresMs, version, value as Buffer | null);
    }
    database.execute('COMMIT');
  }

  function makeRow(id: number, nameLength: number, value: StoredRow['value']): StoredRow {
    const name = Buffer.concat([Buffer.from(`${id} `), randomBytes(nameLength)]);
    const numbers = { id, space: id % 2, slot: id % 16384, type: 1, version: id * 2 ** 20 };
    return { ...numbers, name, expiresMs: random.pick([null, 2 ** 41 + id]), value };
  }

  function read(valueBytesMax = Number.POSITIVE_INFINITY): StoredRow[] {
    const rowsOf = (file: MachineFile): PageRows => new KeyRows(database, file, valueBytesMax);
    return readSlices(database, path, rowsOf).flatMap(unpackRows);
  }

  it('reads records of every length around those that leave their page', () => {
    const rows: StoredRow[] = [];
    const lengths = [0, 100, 400, pageBytes - 100, 2 * pageBytes - 100, 5 * pageBytes - 100];
    for (const length of lengths) {
      for (let more = 0; more < 120; more++) {
        rows.push(makeRow(rows.length + 1, 5, randomBytes(length + more)));
        rows.push(makeRow(rows.length + 1, length + more, randomBytes(more)));
      }
    }
    insert(rows);
    assert.deepEqual(read(), rows);
    const lengthsOnly = rows.map((row) => {
      const { length } = row.value as Buffer;
      return { ...row, value: length < 128 ? row.value : length };
    });
    assert.deepEqual(read(0), lengthsOnly);
  });

  it('reads numbers of every length, and no value', () => {
    const rows: StoredRow[] = [];
    let id = 0;
    for (let bits = 0; bits <= 53; bits++) {
      for (const add of [-1, 0, 1]) {
        const number = 2 ** bits + add;
        if (number <= id || number > Number.MAX_SAFE_INTEGER) continue;
        id = number;
        const row = makeRow(id, 3, null);
        rows.push({ ...row, space: id + 20, version: id, expiresMs: id });
      }
    }
    const last = rows.at(-1)!;
    rows[rows.length - 1] = { ...last, expiresMs: 2n ** 63n - 1n };
    insert(rows);
    assert.deepEqual(read(), rows);
  });

  it('finds its way in a file whose pages have been used again [slow]', () => {
    const rows = new Map<number, StoredRow>();
    for (let id = 1; id <= 6000; id++) rows.set(id, makeRow(id, 9, randomBytes(random.below(900))));
    insert(rows.values());
    const update = database.prepareWrite('UPDATE keys SET value = ? WHERE id = ?');
    const remove = database.prepareWrite('DELETE FROM keys WHERE id = ?');
    for (let i = 0; i < 6000; i++) {
      const id = 1 + random.below(6000);
      const row = rows.get(id);
      if (row === undefined) continue;
      if (random.below(3) === 0) {
        remove.run(id);
        rows.delete(id);
      } else {
        const value = randomBytes(random.below(3) * 4000 + 10);
        update.run(value, id);
        rows.set(id, { ...row, value });
      }
    }
    assert.deepEqual(read(), [...rows.values()]);
  });

  it('leaves out the rows of spaces that are dead', () => {
    const rows = Array.from({ length: 100 }, (_, i) => makeRow(i + 1, 5, randomBytes(20)));
    insert(rows);
    database.execute('INSERT INTO dead_spaces VALUES (1)');
    assert.deepEqual(
      read(),
      rows.filter(({ space }) => space === 0),
    );
  });

  it('has a slice of its own for a row that is longer than one', () => {
    const rows = [10, 3_000_000, 10, 1_048_576, 10].map((length, i) => {
      return makeRow(i + 1, 5, randomBytes(length));
    });
    insert(rows);
    assert.deepEqual(read(), rows);
  });

  it('comes to an end when the file is damaged, wherever [slow]', () => {
    const rows = Array.from({ length: 1500 }, (_, i) => {
      return makeRow(i + 1, 5, randomBytes(i % 100 === 0 ? 20_000 : 300));
    });
    insert(rows);
    database.emptyWal();
    readDamaged(path, (file) => new KeyRows(database, file, Number.POSITIVE_INFINITY));
  });
});

describe('The rows of elements', () => {
  let path: string;
  let database: Database;

  beforeEach(() => {
    path = `${makeDirectory()}/live.db`;
    database = Database.open(path);
    createSchema(database);
    new ElementTables(database, applyVersionMax);
  });
  afterEach(() => {
    database.close();
    removeDirectories();
  });

  const rowsOf = (file: MachineFile): PageRows =>
    new ElementRows(database, file, elementTablesAt(applyVersionMax));

  /** Into all tables, in any order. Returns what a reader should find. */
  function insert(count: number, byteLength: () => number): LoadedElement[] {
    const expected: LoadedElement[] = [];
    database.execute('BEGIN');
    for (const elements of elementTablesAt(applyVersionMax)) {
      const columns = elementColumns(database, elements);
      const statement = database.prepareWrite(
        `INSERT INTO ${elements.table} VALUES (${columns.map(() => '?')})`,
      );
      const inserted = Array.from({ length: count }, (_, i): LoadedElement => {
        return {
          kind: putElementKind,
          typeCode: elements.code,
          collection: 1 + 2 ** 40 * (i % 3) + (i % 7),
          number: (i - 100) * 2 ** random.below(30),
          name: randomBytes(byteLength()),
          value: elements.value === undefined ? Buffer.alloc(0) : randomBytes(byteLength()),
          detail: detailOf(elements.detail),
        };
      });
      const unique = new Map(
        inserted.map((element) => [`${element.collection} ${element.number}`, element]),
      );
      for (const { collection, number, name, value, detail } of unique.values()) {
        const row = [collection, number, name];
        if (elements.value !== undefined) row.push(value as Buffer);
        statement.run(...row, ...(elements.detail === undefined ? [] : [detail ?? null]));
      }
      const inOrder = [...unique.values()].sort((a, b) => {
        return a.collection - b.collection || a.number - b.number;
      });
      expected.push(...inOrder);
    }
    database.execute('COMMIT');
    return expected;
  }

  function detailOf(column: string | undefined): number | undefined {
    if (column === undefined) return undefined;
    if (column === 'expires_ms') return random.pick([undefined, 2 ** 41 + random.below(1000)]);
    return random.pick([0, 1, -3, 0.1, 2 ** 45, 2 ** 60, -1e300, Number.NEGATIVE_INFINITY]);
  }

  function read(): LoadedElement[] {
    const found: LoadedElement[] = [];
    for (const slice of readSlices(database, path, rowsOf)) {
      unpackElements(slice, (element) => found.push(element));
    }
    return found;
  }

  it('are none in empty tables', () => {
    assert.deepEqual(read(), []);
  });

  it('come in the order of their collections, whatever their length [slow]', () => {
    const lengths = [0, 5, 60, 400, 950, 1000, 1050, 4000, 4092, 9000];
    const expected = insert(3000, () => random.pick(lengths) + random.below(30));
    assert.deepEqual(read(), expected);
  });

  it('come from pages that are three levels deep [slow]', () => {
    const expected = insert(20_000, () => 90 + random.below(10));
    assert.deepEqual(read(), expected);
  });

  it('have a slice of their own when they are longer than one', () => {
    const expected = insert(3, () => random.pick([10, 3_000_000]));
    assert.deepEqual(read(), expected);
  });

  it('come to an end when the file is damaged, wherever [slow]', () => {
    insert(150, () => random.pick([10, 300, 5000]));
    database.emptyWal();
    readDamaged(path, rowsOf);
  });
});
