// A connection that reads cold data while another thread writes live.db.

import { Buffer } from 'node:buffer';
import { type ColdRows, isKeyIds } from '../../base/cold-data.js';
import { Database } from '../database.js';
import { ElementReader } from './element-reader.js';
import { KeyReader } from './key-reader.js';
import { ValueReader } from './value-reader.js';

export class ReadConnection {
  readonly values: ValueReader;
  readonly elements: ElementReader;
  readonly #keys: KeyReader;
  readonly #database: Database;

  constructor(path: string) {
    this.#database = Database.openReader(path);
    try {
      this.values = new ValueReader(this.#database);
      this.elements = new ElementReader(this.#database);
      this.#keys = new KeyReader(this.#database);
    } catch (error) {
      this.#database.close();
      throw error;
    }
  }

  /** For `ColdData.keep`. A string that was deleted since the fetch began has no bytes. */
  read(rows: ColdRows): Buffer {
    if (isKeyIds(rows)) return this.#keys.read(rows.keyIds);
    if (typeof rows !== 'number') return this.elements.readRange(rows);
    const value = this.values.read(rows);
    return value instanceof Uint8Array ? value : Buffer.alloc(0);
  }

  close(): void {
    this.#database.close();
  }
}
