// Stores rows through a pipeline. Each row is one atomic command that can safely be sent again.

import { payloadOfTextValue } from '../../../sqlite-sm/internal.js';
import { batchBytes, type Endpoint, isError, type Result, type Words } from '../import/endpoint.js';
import { reasonOf } from '../import/target.js';
import { lineError, type Report } from './report.js';
import type { Row } from './rows.js';

/** Enough to keep the server busy while a log write is in flight and the next rows are parsed. */
const rowsAheadMax = 8000;

interface Batch {
  readonly rowCount: number;
  readonly size: number;
  readonly lastLine: number;
  readonly done: Promise<void>;
}

export class RowWriter {
  storedCount = 0;
  /** Keys that were there already. */
  keptCount = 0;
  /** The server has answered for all rows up to the one in this line. */
  lastLine = 0;
  readonly #holt: Endpoint;
  readonly #replaces: boolean;
  readonly #report: Report;
  readonly #inFlight: Batch[] = [];
  #rowsAhead = 0;
  #sizeAhead = 0;

  constructor(holt: Endpoint, replaces: boolean, report: Report) {
    this.#holt = holt;
    this.#replaces = replaces;
    this.#report = report;
  }

  /** It may return before the rows are stored: see `flush`. Throws `DirectoryError`. */
  async write(rows: readonly Row[]): Promise<void> {
    if (rows.length === 0) return;
    const commands = rows.map((row) => this.#commandOf(row));
    const size = commands.reduce((sum, words) => sum + words[1]!.length + words[3]!.length, 0);
    const lines = rows.map(({ line }) => line);
    const done = this.#send(commands, lines);
    // It is awaited later.
    done.catch(() => {});
    this.#inFlight.push({ rowCount: rows.length, size, lastLine: lines.at(-1)!, done });
    this.#rowsAhead += rows.length;
    this.#sizeAhead += size;
    while (this.#rowsAhead > rowsAheadMax || this.#sizeAhead > batchBytes)
      await this.#awaitOldest();
  }

  async flush(): Promise<void> {
    while (this.#inFlight.length > 0) await this.#awaitOldest();
  }

  /** A failed batch stays the oldest, so that `lastLine` never passes it. */
  async #awaitOldest(): Promise<void> {
    await this.#inFlight[0]!.done;
    const { rowCount, size, lastLine } = this.#inFlight.shift()!;
    this.#rowsAhead -= rowCount;
    this.#sizeAhead -= size;
    this.lastLine = lastLine;
  }

  /** The key is the second word, and the value the fourth. */
  #commandOf({ key, value }: Row): Words {
    if (typeof value === 'string') {
      return this.#replaces ? ['JSON.SET', key, '$', value] : ['JSON.SET', key, '$', value, 'NX'];
    }
    // HSET would merge the row into an existing hash.
    const payload = payloadOfTextValue({ type: 'hash', texts: value });
    return this.#replaces ? replacing(key, payload) : ['RESTORE', key, '0', payload];
  }

  async #send(commands: readonly Words[], lines: readonly number[]): Promise<void> {
    const results = await this.#holt.attempt(commands);
    const again: number[] = [];
    for (let at = 0; at < results.length; at++) {
      if (this.#replaces && isOfOtherType(results[at]!)) again.push(at);
      else this.#count(results[at]!, lines[at]!);
    }
    if (again.length === 0) return;
    // JSON.SET replaces only documents.
    const restores = again.map((at) => {
      const [, key, , text] = commands[at] as string[];
      return replacing(key!, payloadOfTextValue({ type: 'json', texts: [text!] }));
    });
    const replaced = await this.#holt.attempt(restores);
    for (const [index, at] of again.entries()) this.#count(replaced[index]!, lines[at]!);
  }

  #count(result: Result, line: number): void {
    if (result === null) this.keptCount++;
    else if (!isError(result)) this.storedCount++;
    else if (result.code === 'BUSYKEY' || isOfOtherType(result)) this.keptCount++;
    else if (result.code === 'ERR') this.#report.badRow(line, reasonOf(result));
    // Other errors, such as OOM and NOPERM, would meet the next rows too.
    else throw lineError(line, reasonOf(result));
  }
}

function replacing(key: string, payload: Buffer): Words {
  return ['RESTORE', key, '0', payload, 'REPLACE'];
}

function isOfOtherType(result: Result): boolean {
  return isError(result) && /wrong.*type/i.test(result.message);
}
