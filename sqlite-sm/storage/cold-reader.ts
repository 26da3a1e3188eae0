// Reads cold data for the running command, or interrupts a command that can wait for a fetch.

import type { Buffer } from 'node:buffer';
import { type ColdData, ColdMiss, type ColdReader, type ColdRows } from '../base/cold-data.js';
import type { Disk } from './disk/disk.js';
import { packElements } from './disk/element-pack.js';
import { damaged } from './disk/page-file.js';

export class DiskColdReader implements ColdReader {
  readonly readsElements: boolean;
  /** The caller of the running command catches `ColdMiss`. */
  mayWait = false;
  readonly #disk: Disk;
  readonly #onBlockingRead: () => void;

  constructor(disk: Disk, onBlockingRead: () => void) {
    this.#disk = disk;
    this.#onBlockingRead = onBlockingRead;
    this.readsElements = disk.readElements !== undefined;
  }

  read(data: ColdData, following?: () => Iterable<ColdData>): Buffer {
    if (this.mayWait) throw new ColdMiss([data, ...(following?.() ?? [])]);
    this.#onBlockingRead();
    return readRows(this.#disk, data.rows);
  }
}

function readRows(disk: Disk, rows: ColdRows): Buffer {
  if (typeof rows === 'number') {
    const value = disk.readValue(rows);
    if (!(value instanceof Uint8Array)) throw damaged(`row ${rows} has no value`);
    return value;
  }
  if (disk.readRange !== undefined) return disk.readRange(rows);
  // A disk of the library's user reads only whole collections.
  const elements = disk.readElements!(rows.typeCode, rows.collection);
  return packElements(elements.filter(({ number }) => number >= rows.from && number < rows.to));
}
