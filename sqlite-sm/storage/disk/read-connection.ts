// A connection that reads cold data while another thread writes live.db.

import { Database } from '../database.js';
import { ElementReader } from './element-reader.js';
import { ValueReader } from './value-reader.js';

export class ReadConnection {
  readonly values: ValueReader;
  readonly elements: ElementReader;
  readonly #database: Database;

  constructor(path: string) {
    this.#database = Database.openReader(path);
    this.values = new ValueReader(this.#database);
    this.elements = new ElementReader(this.#database);
  }

  close(): void {
    this.#database.close();
  }
}
