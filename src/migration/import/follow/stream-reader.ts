// Parses the spooled replication stream of a shard into whole transactions that Holt can execute.

import assert from 'node:assert/strict';
import { RequestParser } from '../../../../resp/internal.js';
import { type Call, isKeyword } from './calls.js';
import { CannotImportError, damagedStream, type ShardPosition } from './position.js';
import type { Spool } from './spool.js';
import type { SourceValues, StaleKeys } from './stale-keys.js';
import { changedDictionary, changesIndexes, type Scope, translate } from './translation.js';
import { batchBytesMax } from './writer.js';

export interface Parsed {
  /** A command alone is one too. Some are empty, and only advance the offset. */
  readonly transactions: Call[][];
  /** One of them may have changed the search indexes of either side. */
  readonly changesIndexes: boolean;
  /** The names of the dictionaries that they change. */
  readonly dictionaries: ReadonlySet<string>;
  /** The position after the transaction with this index. */
  positionAfter(at: number): ShardPosition;
}

export type SpooledStream = Pick<Spool, 'arrivalMsOf' | 'end' | 'read' | 'replicationId'>;

/** A batch of this size takes Holt some milliseconds. */
export const batchBytes = 512 * 1024;

/** A write to an excluded key is only parsed, and may be as long as Redis allows. */
const excludedLimits = { argumentsMax: 2 ** 24, commandBytesMax: 2 ** 30 };

export class StreamReader {
  readonly stale: StaleKeys;
  /** They are written when the stream has reached them. */
  sourceValues: SourceValues | undefined;
  readonly #spool: SpooledStream;
  readonly #scope: Scope;
  readonly #parser: RequestParser;
  #readOffset: number;
  /** After the last command. */
  #offset: number;
  #db: number;
  /** After the last whole transaction. */
  #boundary: { readonly offset: number; readonly db: number };
  /** Since MULTI. */
  #open: Call[] | undefined;
  /** Of the commands in `#open`. */
  #openBytes = 0;
  /** Of the commands since the last whole transaction. */
  #changesIndexes = false;
  readonly #dictionaries: string[] = [];
  readonly #arrivalMs = (): number => this.#spool.arrivalMsOf(this.#offset);

  constructor(spool: SpooledStream, scope: Scope, { offset, db }: ShardPosition, stale: StaleKeys) {
    this.stale = stale;
    this.#spool = spool;
    this.#scope = scope;
    this.#readOffset = this.#offset = offset;
    this.#db = db;
    this.#boundary = { offset, db };
    this.#parser = new RequestParser(scope.exclusion.isEmpty ? {} : excludedLimits);
    this.#parser.authenticated = true;
  }

  get hasMore(): boolean {
    return this.#readOffset < this.#spool.end;
  }

  /** A whole batch is waiting. */
  get isBehind(): boolean {
    return this.#spool.end - this.#readOffset >= batchBytes;
  }

  /** Throws `CannotImportError`, `NeedsCopyError` and `SlotsMovedError`. */
  read(): Parsed {
    const parser = this.#parser;
    const transactions: Call[][] = [];
    const boundaries: Pick<ShardPosition, 'offset' | 'db'>[] = [];
    const add = (calls: Call[]): void => {
      transactions.push(calls);
      boundaries.push(this.#boundary);
    };
    const replicationId = this.#spool.replicationId!;
    // After a failover, the same offsets may stand for other writes.
    if (this.sourceValues?.replicationId !== replicationId) this.sourceValues = undefined;
    this.#refresh(add);
    const start = this.#readOffset;
    const bytes = this.hasMore ? this.#spool.read(start, batchBytes) : Buffer.alloc(0);
    this.#readOffset += bytes.length;
    parser.feed(bytes);
    let hasIndexChange = false;
    const dictionaries = new Set<string>();
    for (;;) {
      if (!beginsArray(bytes, this.#offset - start)) throw damagedStream('it has no command here');
      const args = parser.next();
      if (args === undefined) break;
      const calls = this.#take(args);
      if (calls === undefined) continue;
      hasIndexChange ||= this.#changesIndexes;
      this.#changesIndexes = false;
      while (this.#dictionaries.length > 0) dictionaries.add(this.#dictionaries.pop()!);
      const begun = this.#boundary.offset;
      this.#boundary = { offset: this.#offset, db: this.#db };
      add(this.stale.filter(calls, begun, this.#offset));
      this.#refresh(add);
    }
    this.#checkLimits();
    const { now, meanwhile } = this.stale.takeStates();
    const positionAfter = (at: number): ShardPosition => {
      assert(at < boundaries.length, 'A position follows a whole transaction');
      const stale = at === transactions.length - 1 ? now : meanwhile;
      return { replicationId, ...boundaries[at]!, ...(stale && { stale }) };
    };
    return { transactions, changesIndexes: hasIndexChange, dictionaries, positionAfter };
  }

  #refresh(add: (calls: Call[]) => void): void {
    const values = this.sourceValues;
    if (values === undefined || this.#boundary.offset < values.last) return;
    this.sourceValues = undefined;
    for (const calls of this.stale.refresh(values)) add(calls);
  }

  #checkLimits(): void {
    const isTooLong = this.#open !== undefined && this.#openBytes > batchBytesMax;
    if (this.#parser.error === undefined && !isTooLong) return;
    const reason = this.#parser.error ?? `a transaction of over ${batchBytesMax} bytes`;
    throw new CannotImportError(`The source sent a command beyond Holt's limits: ${reason}`);
  }

  /** Returns the transaction that the command completes. */
  #take(args: Buffer[]): Call[] | undefined {
    const open = this.#open;
    const length = wireLength(args);
    this.#offset += length;
    if (args.length === 1 && isKeyword(args[0], 'multi')) {
      if (open !== undefined) throw damagedStream('MULTI is nested');
      this.#open = [];
      this.#openBytes = 0;
      return undefined;
    }
    if (args.length === 1 && isKeyword(args[0], 'exec')) {
      this.#open = undefined;
      return open ?? [];
    }
    const isSelect = args.length === 2 && isKeyword(args[0], 'select');
    if (isSelect) this.#db = databaseIn(args[1]!);
    const calls = isSelect ? [] : translate(this.#scope, this.#db, args, this.#arrivalMs);
    this.#changesIndexes ||= changesIndexes(args, calls);
    const dictionary = this.#changesIndexes ? changedDictionary(args) : undefined;
    if (dictionary !== undefined) this.#dictionaries.push(dictionary);
    if (open === undefined) return calls;
    open.push(...calls);
    if (calls.length > 0) this.#openBytes += length;
    return undefined;
  }
}

/**
 * A master sends only arrays of bulk strings. The parser also takes inline commands and empty
 * arrays, after which the offsets would be wrong. Bytes outside the chunk are not checked.
 */
function beginsArray(bytes: Buffer, at: number): boolean {
  const [type = 0x2a, digit = 0x31] = [bytes[at], bytes[at + 1]];
  return type === 0x2a && digit >= 0x31 && digit <= 0x39;
}

function databaseIn(text: Buffer): number {
  if (!/^\d{1,10}$/.test(text.toString('latin1', 0, 11)))
    throw damagedStream('SELECT has no number');
  return Number(String(text));
}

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
