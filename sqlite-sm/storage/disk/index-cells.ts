// The rows of a table WITHOUT ROWID, in the order of its primary key
// (https://sqlite.org/fileformat2.html#b_tree_pages).
//
// Such a table is stored as an index. Its interior pages have rows as well, one between each two
// children.

import { Buffer } from 'node:buffer';
import { pageBytes } from '../database.js';
import { damaged, type PageFile } from './page-file.js';

const interiorType = 2;
const leafType = 10;
/** SQLite's own limit. */
const depthMax = 20;

interface Level {
  /** A copy. */
  readonly page: Buffer;
  pageNumber: number;
  isLeaf: boolean;
  cellCount: number;
  /** In an interior page, children and rows take turns. */
  step: number;
}

export class IndexCells {
  readonly #pages: PageFile;
  /** From the root down. Levels below `#depth` are reused. */
  readonly #levels: Level[] = [];
  #depth = 0;
  /** Where the present row is: at first the length of its record. Valid until the next call. */
  page: Buffer = noBytes;
  start = 0;

  constructor(pages: PageFile, rootPage: number) {
    this.#pages = pages;
    this.#descend(rootPage);
  }

  /** Returns false after the last row. */
  next(): boolean {
    for (;;) {
      const level = this.#levels[this.#depth - 1];
      if (level === undefined) return false;
      const { page, isLeaf, cellCount, step } = level;
      level.step++;
      if (isLeaf) {
        if (step < cellCount) return this.#stopAt(page, page.readUInt16BE(8 + 2 * step));
      } else if (step <= 2 * cellCount) {
        const cell = step >>> 1;
        const start = cell < cellCount ? page.readUInt16BE(12 + 2 * cell) : 8;
        if (step % 2 === 1) return this.#stopAt(page, start + 4);
        this.#descend(page.readUInt32BE(start));
        continue;
      }
      this.#depth--;
    }
  }

  /** `next` continues with the first row for which `isBefore` is false. */
  seek(isBefore: (page: Buffer, start: number) => boolean): void {
    for (this.#depth = 1; ;) {
      const level = this.#levels[this.#depth - 1]!;
      const { page, isLeaf, cellCount } = level;
      const startOf = (cell: number) => page.readUInt16BE((isLeaf ? 8 : 12) + 2 * cell);
      let cell = 0;
      for (let high = cellCount; cell < high;) {
        const middle = (cell + high) >>> 1;
        if (isBefore(page, startOf(middle) + (isLeaf ? 0 : 4))) cell = middle + 1;
        else high = middle;
      }
      level.step = isLeaf ? cell : 2 * cell + 1;
      if (isLeaf) return;
      this.#descend(page.readUInt32BE(cell < cellCount ? startOf(cell) : 8));
    }
  }

  #stopAt(page: Buffer, start: number): true {
    this.page = page;
    this.start = start;
    return true;
  }

  #descend(pageNumber: number): void {
    if (this.#depth === depthMax) throw damaged(`page ${pageNumber} is not of the table`);
    this.#levels[this.#depth] ??= {
      page: Buffer.allocUnsafeSlow(pageBytes),
      pageNumber: -1,
      isLeaf: false,
      cellCount: 0,
      step: 0,
    };
    const level = this.#levels[this.#depth] as Level;
    if (level.pageNumber !== pageNumber) {
      const start = this.#pages.find(pageNumber);
      this.#pages.bytes.copy(level.page, 0, start, start + level.page.length);
      level.pageNumber = pageNumber;
    }
    const type = level.page.readUInt8(0);
    if (type !== leafType && type !== interiorType) {
      throw damaged(`page ${pageNumber} is not of the table`);
    }
    level.isLeaf = type === leafType;
    level.cellCount = level.page.readUInt16BE(3);
    level.step = 0;
    this.#depth++;
  }
}

const noBytes = Buffer.alloc(0);
