// The leaves of a table's b-tree, by rising id (https://sqlite.org/fileformat2.html#b_tree_pages).

import type { Buffer } from 'node:buffer';
import { pageBytes } from '../database.js';
import { damaged, type PageFile } from './page-file.js';

const interiorType = 5;
const leafType = 13;
/** SQLite's own limit. */
const depthMax = 20;

interface InteriorPage {
  /** Left to right. */
  readonly children: readonly number[];
  next: number;
}

export class TableLeaves {
  readonly #pages: PageFile;
  readonly #gapMax: number;
  /** From the root down. */
  readonly #path: InteriorPage[];

  /** Leaves that are at most `gapMax` pages apart are read together. */
  constructor(pages: PageFile, rootPage: number, gapMax: number) {
    this.#gapMax = gapMax;
    this.#pages = pages;
    this.#path = [{ children: [rootPage], next: 0 }];
  }

  /** Copies the next leaf into `target`. Returns whether there was one. */
  next(target: Buffer): boolean {
    for (;;) {
      const parent = this.#path.at(-1);
      if (parent === undefined) return false;
      const page = parent.children[parent.next];
      if (page === undefined) {
        this.#path.pop();
        continue;
      }
      parent.next += 1;
      const start = this.#pages.find(page, () => this.#runEnd(page, parent) - page + 1);
      this.#pages.bytes.copy(target, 0, start, start + pageBytes);
      const type = target.readUInt8(0);
      if (type === leafType) return true;
      if (type !== interiorType || this.#path.length > depthMax) {
        throw damaged(`page ${page} is not of the table`);
      }
      this.#path.push({ children: childrenOf(target), next: 0 });
    }
  }

  /** The last of the children that follow `page` closely in the file. */
  #runEnd(page: number, { children, next }: InteriorPage): number {
    let last = page;
    for (let at = next; at < children.length; at++) {
      const child = children[at]!;
      if (child <= last || child > last + this.#gapMax) break;
      last = child;
    }
    return last;
  }
}

function childrenOf(page: Buffer): number[] {
  const cellCount = page.readUInt16BE(3);
  const children = Array.from({ length: cellCount }, (_, i) => {
    return page.readUInt32BE(page.readUInt16BE(12 + 2 * i));
  });
  return [...children, page.readUInt32BE(8)];
}
