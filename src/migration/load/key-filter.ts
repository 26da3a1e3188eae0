// Leaves out the keys that match --exclude, and reports those that a file repeats.

import { Exclusion } from '../import/exclusion.js';
import { quoted, type Report } from './report.js';
import { SeenKeys } from './seen-keys.js';

export class KeyFilter {
  admittedCount = 0;
  excludedCount = 0;
  readonly #seen = new SeenKeys();
  readonly #exclusion: Exclusion;
  readonly #report: Report;

  constructor(excluded: readonly string[] | undefined, report: Report) {
    this.#exclusion = new Exclusion(excluded);
    this.#report = report;
  }

  /** `id` tells binary keys, and those of several databases, apart. */
  admits(key: string | Buffer, line: number, id = String(key)): boolean {
    if (!this.#exclusion.isEmpty && this.#exclusion.has(Buffer.from(key))) {
      this.excludedCount++;
      return false;
    }
    const first = this.#seen.add(id, line);
    if (first === undefined) this.admittedCount++;
    else this.#report.badRow(line, `it repeats the key ${quoted(String(key))} of line ${first}`);
    return first === undefined;
  }

  close(): void {
    this.#seen.close();
  }
}
