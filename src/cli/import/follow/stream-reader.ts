// Parses the spooled replication stream of a shard into whole transactions.

import { RequestParser } from '../../../../resp/index.js';
import { type Call, isKeyword } from './calls.js';
import { CannotImportError, type ShardPosition } from './position.js';
import type { Spool } from './spool.js';
import { type Scope, translate } from './translation.js';
import { batchBytesMax } from './writer.js';

export interface Parsed {
  /** A command alone is one too. Some are empty, and only advance the offset. */
  readonly transactions: Call[][];
  /** The offset and the selected database after each. */
  readonly offsets: number[];
  readonly databases: number[];
}

/** A batch of this size takes Holt some milliseconds. */
export const batchBytes = 512 * 1024;

export class StreamReader {
  readonly #spool: Spool;
  readonly #scope: Scope;
  readonly #parser = new RequestParser();
  #readOffset: number;
  #offset: number;
  #db: number;
  /** Since MULTI. */
  #open: Call[] | undefined;
  #openOffset = 0;
  readonly #arrivalMs = (): number => this.#spool.arrivalMsOf(this.#offset);

  constructor(spool: Spool, scope: Scope, { offset, db }: ShardPosition) {
    this.#spool = spool;
    this.#scope = scope;
    this.#readOffset = this.#offset = offset;
    this.#db = db;
    this.#parser.authenticated = true;
  }

  get hasMore(): boolean {
    return this.#readOffset < this.#spool.end;
  }

  /** A whole batch is waiting. */
  get isBehind(): boolean {
    return this.#spool.end - this.#readOffset >= batchBytes;
  }

  read(): Parsed {
    const parser = this.#parser;
    const parsed: Parsed = { transactions: [], offsets: [], databases: [] };
    const bytes = this.#spool.read(this.#readOffset, batchBytes);
    this.#readOffset += bytes.length;
    parser.feed(bytes);
    for (let args = parser.next(); args !== undefined; args = parser.next()) {
      this.#offset += wireLength(args);
      const calls = this.#take(args);
      if (calls === undefined) continue;
      parsed.transactions.push(calls);
      parsed.offsets.push(this.#offset);
      parsed.databases.push(this.#db);
    }
    const isTooLong = this.#open !== undefined && this.#offset - this.#openOffset > batchBytesMax;
    if (parser.error === undefined && !isTooLong) return parsed;
    const reason = parser.error ?? `a transaction of over ${batchBytesMax} bytes`;
    throw new CannotImportError(`The source sent a command beyond Holt's limits: ${reason}`);
  }

  /** Returns the transaction that the command completes. */
  #take(args: Buffer[]): Call[] | undefined {
    const open = this.#open;
    if (args.length === 1 && isKeyword(args[0], 'multi')) {
      this.#open = [];
      this.#openOffset = this.#offset;
      return undefined;
    }
    if (args.length === 1 && isKeyword(args[0], 'exec')) {
      this.#open = undefined;
      return open ?? [];
    }
    const isSelect = args.length === 2 && isKeyword(args[0], 'select');
    if (isSelect) this.#db = Number(String(args[1]));
    const calls = isSelect ? [] : translate(this.#scope, this.#db, args, this.#arrivalMs);
    open?.push(...calls);
    return open === undefined ? calls : undefined;
  }
}

/** A master sends only arrays of bulk strings. */
function wireLength(args: readonly Buffer[]): number {
  let length = 3 + digitCount(args.length);
  for (const arg of args) length += 5 + digitCount(arg.length) + arg.length;
  return length;
}

function digitCount(value: number): number {
  let count = 1;
  for (let power = 10; power <= value; power *= 10) count++;
  return count;
}
