// A connection to Redis or Holt that works on batches of keys.

import { setTimeout as sleep } from 'node:timers/promises';
import {
  clampPayload,
  definitionOfModuleValue,
  stringOfPayload,
} from '../../../sqlite-sm/internal.js';
import {
  type Access,
  type AdminClient,
  AdminReplyError,
  type RawReply,
} from '../../cluster/index.js';
import { DirectoryError } from '../../disk/index.js';
import { type Address, addressText } from '../../options/index.js';
import { SourceConnection } from './source-connection.js';

export type Words = readonly (string | Buffer)[];
export type Result = RawReply | AdminReplyError;

export interface Dumped {
  readonly payload: Buffer;
  /** The value of a short string, which Holt writes and reads faster than a payload. */
  readonly text?: Buffer | undefined;
  /** Since the epoch. */
  readonly expiresMs: number | undefined;
  /** The times of some fields were lowered to Holt's limit. */
  readonly isClamped?: boolean;
}

/** The size of a batch: enough to hide the round trips. */
export const batchKeys = 1000;
export const batchBytes = 8 * 1024 * 1024;
/** Assumed where MEMORY USAGE is not available. */
const unknownBytes = batchBytes / 50;

const shortBytesMax = 4096;

/** How long a group may be without a leader. */
const patienceMs = 60_000;
const retryMs = 250;
export const transientCodes = ['CLUSTERDOWN', 'UNCERTAIN', 'TRYAGAIN', 'LOADING'];

type Connection = Pick<AdminClient, 'close' | 'pipeline'>;

/** Commands may be sent twice, so they must be idempotent. */
export class Endpoint {
  readonly name: string;
  /** False when it lacks PEXPIRETIME, as before Redis 7. Then times depend on the round trip. */
  hasExactTimes = true;
  /** `dump` makes the payload of a document from the text that the server gives its clients. */
  asksForValues = false;
  readonly #client: Connection;
  readonly #isSource: boolean;

  static async ofSource(
    address: Address,
    access: Access,
    answerMs = 300_000,
    name = `the source ${addressText(address)}`,
  ): Promise<Endpoint> {
    try {
      return new Endpoint(await SourceConnection.open(address, access, answerMs), name, true);
    } catch (cause) {
      throw new DirectoryError(`Cannot connect to ${name}: ${(cause as Error).message}`, { cause });
    }
  }

  constructor(client: Connection, name: string, isSource = false) {
    this.#isSource = isSource;
    this.#client = client;
    this.name = name;
  }

  close(): void {
    this.#client.close();
  }

  /** Repeats the commands that fail for want of a leader. Other error replies are results. */
  async attempt(
    commands: readonly Words[],
    untilMs = performance.now() + patienceMs,
  ): Promise<Result[]> {
    const results = await this.#client.pipeline(commands).catch((cause: Error) => {
      throw new DirectoryError(`no answer from ${this.name}: ${cause.message}`, { cause });
    });
    if (!results.some(isTransient) || performance.now() > untilMs) return results;
    await sleep(retryMs);
    const again = await this.attempt(
      commands.filter((_, at) => isTransient(results[at]!)),
      untilMs,
    );
    return results.map((result) => (isTransient(result) ? again.shift()! : result));
  }

  /**
   * Runs the commands as one transaction, and does not repeat it. Returns their replies, the first
   * error, or null if a watched key has changed.
   */
  async transact(commands: readonly Words[]): Promise<Result> {
    // If MULTI were refused in the pipeline, the commands would run one by one.
    await this.call('MULTI');
    const results = await this.attempt([...commands, ['EXEC']], 0);
    const replies = results.at(-1) as RawReply;
    const inner = Array.isArray(replies) && replies.find((reply) => reply instanceof Error);
    return results.find(isError) ?? (inner ? new AdminReplyError(inner.message) : replies);
  }

  async callAll(commands: readonly Words[]): Promise<RawReply[]> {
    const results = await this.attempt(commands);
    return results.map((result, at) => this.#checked(result, commands[at]!));
  }

  async call(...words: Words): Promise<RawReply> {
    return (await this.callAll([words]))[0]!;
  }

  /** Undefined when the server lacks the command or the database. Missing rights are an error. */
  async callIfKnown(...words: Words): Promise<RawReply | undefined> {
    const result = (await this.attempt([words]))[0]!;
    return isError(result) && result.code === 'ERR' ? undefined : this.#checked(result, words);
  }

  #checked(result: Result, [name]: Words): RawReply {
    if (!isError(result)) return result;
    // `withReplica` words the errors of Holt.
    if (!this.#isSource) throw result;
    if (result.code === 'MOVED' || result.code === 'ASK') throw slotsMoved();
    throw new DirectoryError(`${this.name} refuses ${name}: ${result.message}`);
  }

  async info(...sections: string[]): Promise<Map<string, string>> {
    const lines = String(await this.call('INFO', ...sections)).matchAll(/^(\w+):(.*)$/gm);
    return new Map([...lines].map(([, name, value]) => [name!, value!]));
  }

  /** The number of keys in each database that has any. */
  async keyCounts(): Promise<Map<number, number>> {
    const lines = String(await this.call('INFO', 'keyspace')).matchAll(/^db(\d+):keys=(\d+)/gm);
    return new Map([...lines].map(([, db, count]) => [Number(db), Number(count)]));
  }

  /** Returns false when there is no such database. */
  async select(db: number): Promise<boolean> {
    return (await this.callIfKnown('SELECT', String(db))) !== undefined || db === 0;
  }

  /** The keys of the selected database. A key may come twice. */
  async *scan(options: Words = ['COUNT', String(batchKeys)]): AsyncGenerator<Buffer[], void, void> {
    let cursor = '0';
    do {
      const reply = await this.call('SCAN', cursor, ...options);
      const [next, names] = reply as [Buffer, Buffer[]];
      cursor = String(next);
      if (names.length > 0) yield names;
    } while (cursor !== '0');
  }

  /** Undefined for a key that does not exist. */
  async dump(names: readonly Buffer[]): Promise<(Dumped | undefined)[]> {
    const time = this.hasExactTimes ? 'PEXPIRETIME' : 'PTTL';
    const originMs = this.hasExactTimes ? 0 : Date.now();
    const replies = await this.callAll([
      ...names.map((name) => [time, name]),
      ...names.map((name) => ['DUMP', name]),
    ]);
    const payloads = replies.slice(names.length) as (Buffer | null)[];
    if (this.asksForValues) await this.#replacePayloads(names, payloads);
    return payloads.map((payload, at) => {
      const ms = replies[at] as number;
      if (payload === null || ms === -2) return undefined;
      const value = payload.length <= shortBytesMax ? stringOfPayload(payload) : undefined;
      const text = value !== undefined && value.length <= shortBytesMax ? value : undefined;
      const clamped = clampPayload(payload);
      return {
        payload: clamped ?? payload,
        isClamped: clamped !== undefined,
        text,
        expiresMs: ms === -1 ? undefined : Math.min(originMs + ms, expiresMsMax),
      };
    });
  }

  async #replacePayloads(names: readonly Buffer[], payloads: (Buffer | null)[]): Promise<void> {
    const reads = payloads.flatMap((payload, at) => {
      const read = payload && definitionOfModuleValue(payload)?.valueRead;
      return read ? { at, words: [read.command, names[at]!], read } : [];
    });
    if (reads.length === 0) return;
    const results = await this.attempt(reads.map(({ words }) => words));
    for (const [index, { at, words, read }] of reads.entries()) {
      const result = results[index] ?? null;
      // The key may have been deleted or replaced since its DUMP.
      if (result === null || (isError(result) && /wrong.*type/i.test(result.message))) continue;
      payloads[at] = read.payloadOf(this.#checked(result, words) as Buffer);
    }
  }

  /** The source code of the function libraries, by name. Undefined without FUNCTION. */
  async libraries(): Promise<Map<string, Buffer> | undefined> {
    const all = (await this.callIfKnown('FUNCTION', 'LIST', 'WITHCODE')) as Buffer[][] | undefined;
    return all && new Map(all.map((fields) => [String(fields[1]), fields.at(-1)!]));
  }
}

/** Larger numbers are rounded, possibly beyond 64 bits. */
const expiresMsMax = Number.MAX_SAFE_INTEGER;

/** Divides keys into batches whose dumps fit into memory, and into the servers' output buffers. */
export async function bySize<Item>(
  holder: Endpoint,
  items: readonly Item[],
  nameOf: (item: Item) => Buffer,
): Promise<Item[][]> {
  const sizes = await holder.attempt(items.map((item) => ['MEMORY', 'USAGE', nameOf(item)]));
  const batches: Item[][] = [];
  let bytes = batchBytes;
  for (const [at, size] of sizes.entries()) {
    if (bytes >= batchBytes) {
      batches.push([]);
      bytes = 0;
    }
    batches.at(-1)!.push(items[at]!);
    bytes += isError(size) ? unknownBytes : Number(size);
  }
  return batches;
}

export function isError(result: Result): result is AdminReplyError {
  return result instanceof AdminReplyError;
}

export function hasCode(error: unknown, code: string): boolean {
  return error instanceof AdminReplyError && error.code === code;
}

export function isTransient(result: Result): boolean {
  return isError(result) && transientCodes.includes(result.code);
}

export class SlotsMovedError extends DirectoryError {}

export function slotsMoved(): DirectoryError {
  return new SlotsMovedError(
    'The source is moving hash slots or has failed over, so keys could be missed. Run this ' +
      'again when it has settled',
  );
}
