// Writes numbered batches to Holt, one at a time. Each is atomic over all its groups and carries
// the position after it. A group rejects a number that it has had, so resending is safe.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { beyondBatch, beyondBudget } from '../../../../sqlite-sm/internal.js';
import { AdminReplyError, type RawReply } from '../../../cluster/index.js';
import { DirectoryError } from '../../../disk/index.js';
import { hasCode, type Words } from '../endpoint.js';
import { keyText } from '../target.js';
import { type Part, partsOf } from './batch.js';
import { keysOf } from './calls.js';
import { resolve, split, type Transactions } from './cross-group.js';
import {
  atomically,
  type Caller,
  changeOwner,
  type Groups,
  readGroups,
  tryChangeOwner,
} from './groups.js';
import { CannotImportError, ImportEndedError, type Position, refusalOf } from './position.js';

/** The rest of a command's 64 MiB is for the position and the keys. */
export const batchBytesMax = 63 * 1024 * 1024;

const takenOver = 'Another importer has taken over';

export class Writer {
  readonly groups: Groups;
  /** As stored in Holt. */
  position: Position;
  readonly #holt: Caller;
  readonly #owner: string;
  #batch: number;
  /** The last work in the queue. After a failure, all later work fails too. */
  #last: Promise<unknown> = Promise.resolve();
  #isCalling = false;

  /** Begins an import at `first`, or takes over the one in `found`. */
  static async open(holt: Caller, found: Groups, first: Position): Promise<Writer> {
    const owner = randomBytes(16).toString('hex');
    const expected = found.state?.owner ?? '';
    await tryChangeOwner(holt, found.anchors, expected, owner, JSON.stringify(first));
    const groups = await readGroups(holt);
    if (!groups.isUniform) {
      throw new DirectoryError('Only some groups are in import mode. Run `holt end-import` first');
    }
    if (groups.state?.owner !== owner) throw new DirectoryError(takenOver);
    return new Writer(holt, groups);
  }

  private constructor(holt: Caller, groups: Groups) {
    this.#holt = holt;
    this.groups = groups;
    this.position = groups.position!;
    this.#owner = groups.state!.owner;
    this.#batch = groups.state!.batch;
  }

  /**
   * Resolves when the batch before this one is applied, so that the next is prepared meanwhile.
   * `positionAfter` is called with the index of a transaction once all before it are applied.
   */
  async write(
    transactions: Transactions,
    positionAfter: (at: number) => Position = () => this.position,
  ): Promise<void> {
    const before = this.#last;
    const parts = partsOf(this.groups, transactions);
    this.#enqueue(() => this.#write(transactions, positionAfter, parts));
    await before;
  }

  async flush(): Promise<void> {
    await this.#last;
  }

  /** Also after a batch has failed. */
  async update(changes: Partial<Position>): Promise<void> {
    this.#last = this.#last.catch(() => {});
    await this.write([], () => ({ ...this.position, ...changes }));
    await this.flush();
  }

  /** Shows that the importer is alive, and finds out when the import has ended. */
  async heartbeat(groupCount = 1): Promise<void> {
    const anchors = this.groups.anchors.slice(0, groupCount);
    await this.callAll(changeOwner(anchors, this.#owner, this.#owner));
  }

  async end(): Promise<void> {
    await this.callAll(changeOwner(this.groups.anchors, this.#owner, ''));
  }

  callAll(commands: readonly Words[]): Promise<RawReply[]> {
    return this.#enqueue(() => this.#call(commands));
  }

  #enqueue<Result>(work: () => Promise<Result>): Promise<Result> {
    const done = this.#last.then(work);
    // It is awaited later.
    done.catch(() => {});
    this.#last = done;
    return done;
  }

  /** A batch beyond Holt's limits is halved. */
  async #write(
    transactions: Transactions,
    positionAfter: (at: number) => Position,
    parts: readonly Part[] | undefined,
  ): Promise<void> {
    const position = positionAfter(transactions.length - 1);
    if (await this.#apply(parts ?? (await this.#divide(transactions)), position)) return;
    if (transactions.length <= 1) {
      const call = transactions[0]![0]!;
      const what = [call.command.name.toUpperCase(), ...keysOf(call).slice(0, 1).map(keyText)];
      throw new CannotImportError(`${what.join(' ')}, or its transaction, is too large for Holt`);
    }
    const half = transactions.length >> 1;
    await this.#write(transactions.slice(0, half), positionAfter, undefined);
    await this.#write(transactions.slice(half), (at) => positionAfter(half + at), undefined);
  }

  async #divide(given: Transactions): Promise<Part[]> {
    const { groups } = this;
    const transactions = given.map((calls) => calls.flatMap((call) => split(groups, call)));
    const parts = partsOf(groups, transactions);
    if (parts !== undefined) return parts;
    // A batch is answered when it is decided. These reads wait until it is applied.
    await this.#call(groups.anchors.map((key) => ['HOLT', 'IMPORT-STATUS', key]));
    const resolved = partsOf(groups, await resolve(groups, this.#holt, transactions));
    assert(resolved !== undefined, 'Each resolved call concerns one group');
    return resolved;
  }

  /** Returns false if it is too large. */
  async #apply(parts: readonly Part[], position: Position): Promise<boolean> {
    assert(parts.length > 0, 'A batch needs a part to store its position');
    if (parts.reduce((sum, { records }) => sum + records.length, 0) > batchBytesMax) return false;
    const head = [
      'HOLT',
      'IMPORT-APPLY',
      this.#owner,
      `${++this.#batch}`,
      JSON.stringify(position),
    ];
    try {
      await this.#call(atomically(parts.map(({ records, keys }) => [...head, records, ...keys])));
    } catch (error) {
      if (!(error instanceof AdminReplyError) || error.code === 'NOPERM') throw error;
      if ([beyondBudget.text, beyondBatch.text].includes(error.message)) return false;
      if (error.code !== 'APPLIED') throw refusalOf(error.message, 'Holt answers');
    }
    this.position = position;
    return true;
  }

  async #call(commands: readonly Words[]): Promise<RawReply[]> {
    assert(!this.#isCalling, 'Batches and other calls are sent one at a time');
    this.#isCalling = true;
    try {
      return await this.#holt.callAll(commands);
    } catch (error) {
      if (!hasCode(error, 'NOTOWNER')) throw error;
      const { state } = await readGroups(this.#holt);
      throw state === undefined ? new ImportEndedError() : new DirectoryError(takenOver);
    } finally {
      this.#isCalling = false;
    }
  }
}
