// Checks the structure of a database that may not stay in the page cache.
//
// SQLite's check visits the pages of a b-tree backwards, where the kernel does not read ahead. On a
// cloud disk that takes minutes for each gigabyte. So here it skips the tails of strings and
// elements, which are all looked up and read afterwards. A check of single tables does not notice a
// page with two owners, so the pages are counted here.

import { Buffer } from 'node:buffer';
import type { MachineFile } from '../../base/effects.js';
import { type Database, pageBytes } from '../database.js';

export type ReadableFile = Pick<MachineFile, 'readSync'>;

/** SQLite keeps its locks at this offset, and never uses the page. */
const lockPage = 2 ** 30 / pageBytes + 1;
const firstTrunkOffset = 32;

/** As `PRAGMA integrity_check(1)`: the first problem, or `ok`. */
export function checkForwards(database: Database, file: ReadableFile): string {
  const tables = database.prepareColumn<string>(
    `SELECT name FROM sqlite_schema WHERE type = 'table'
     AND (name NOT GLOB '*_tails' OR name GLOB 'dead_*')`,
  );
  const check = database.prepareColumn<string>('SELECT * FROM pragma_integrity_check(?)');
  // The check of the schema includes the free list, which therefore has no cycle below.
  for (const table of ['sqlite_schema', ...tables.all()]) {
    const verdict = check.get(table) ?? '';
    if (verdict !== 'ok') return verdict;
  }
  const hasOwner = new Uint8Array(database.pageCount + 1);
  hasOwner[0] = hasOwner[lockPage] = 1;
  for (const [page, type] of pagesOf(database, file)) {
    if (type === 'corrupted') return `page ${page} is malformed`;
    if (hasOwner[page] !== 0) return `page ${page} is used twice, or does not exist`;
    hasOwner[page] = 1;
  }
  const unused = hasOwner.indexOf(0);
  return unused === -1 ? 'ok' : `page ${unused} is never used`;
}

/** Those of all b-trees, and the free ones (https://sqlite.org/fileformat2.html#the_freelist). */
function* pagesOf(database: Database, file: ReadableFile): Generator<[page: number, type: string]> {
  yield* database.prepareRow<[number, string]>('SELECT pageno, pagetype FROM dbstat').iterate();
  const bytes = Buffer.alloc(pageBytes);
  file.readSync(bytes, 0);
  for (let trunk = bytes.readUInt32BE(firstTrunkOffset); trunk > 0; trunk = bytes.readUInt32BE(0)) {
    yield [trunk, 'free'];
    file.readSync(bytes, (trunk - 1) * pageBytes);
    for (let at = 0; at < bytes.readUInt32BE(4); at++)
      yield [bytes.readUInt32BE(8 + 4 * at), 'free'];
  }
}
