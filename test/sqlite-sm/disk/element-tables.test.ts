import assert from 'node:assert/strict';
import { applyVersionMax } from '../../../sqlite-sm/base/versions.js';
import { Database } from '../../../sqlite-sm/storage/database.js';
import { ElementTables } from '../../../sqlite-sm/storage/disk/element-tables.js';
import { ElementLog } from '../../../sqlite-sm/storage/element-log.js';

describe('The gathered changes of elements', () => {
  const [listCode, setCode] = [3, 4];
  const count = 40_000;
  let database: Database;
  let tables: ElementTables;

  beforeEach(() => {
    database = Database.openTemporary();
    tables = new ElementTables(database, applyVersionMax);
    database.execute('BEGIN');
  });
  afterEach(() => database.close());

  /** Returns how many rows are left before the end of the write-back, and after it. */
  function removeAll(typeCode: number, table: string, content: string): unknown[] {
    database.execute(`WITH RECURSIVE numbers (number) AS
      (SELECT 1 UNION ALL SELECT number + 1 FROM numbers LIMIT ${count})
      INSERT INTO ${table} SELECT 7, number, ${content} FROM numbers`);
    const log = new ElementLog();
    for (let number = 1; number <= count; number++) log.remove(typeCode, 7, number);
    for (const rows of log.take()) tables.write(rows);
    const left = database.prepareColumn(`SELECT count(*) FROM ${table}`);
    const before = left.get();
    tables.flush();
    return [before, left.get()];
  }

  it('are written early if they are the pops of one list', () => {
    const [before, after] = removeAll(listCode, 'list_items', "x'61'");
    assert(Number(before) < count / 4, `${before} rows`);
    assert.equal(after, 0);
  });

  it('wait for their sorting otherwise', () => {
    assert.deepEqual(removeAll(setCode, 'set_members', "x'61', NULL"), [count, 0]);
  });
});
