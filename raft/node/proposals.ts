// Commands on their way into the log of the leader.
//
//   reserve() ─▶ the open batch ── seal() ──▶ a proposed entry ── takeProposed() ──▶ the log
//
// Commands gather in the open batch while the previous log write is under way. An entry can also be
// sealed without commands, for the newer stamp that reads wait for.

import assert from 'node:assert/strict';
import { crc32 } from 'node:zlib';
import type { BufferPool } from '../buffer-pool.js';
import type { LogIndex, RaftCore } from '../core/index.js';
import type { Clock } from '../effects/effects.js';
import { type Entry, emptyEntry, entryPayloadBytesMax } from '../entry.js';
import { type EntryCache, frameBytes } from '../log/index.js';
import type { RaftOptions } from '../options.js';
import { Batch, payloadOffset } from './batch.js';
import { type BatchPace, isFull } from './batch-pace.js';
import type { LeaderClock } from './leader-clock.js';
import type { PendingCommands } from './pending-commands.js';
import type { Reads } from './reads.js';

export interface ProposalsOptions {
  readonly options: Pick<RaftOptions, 'entryBytesMax' | 'entryCommandsMax'>;
  readonly core: Pick<RaftCore, 'configuration' | 'propose' | 'term'>;
  readonly cache: EntryCache;
  readonly pool: BufferPool;
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly leaderClock: LeaderClock;
  readonly commands: PendingCommands;
  readonly reads: Reads;
  readonly pace: BatchPace;
  /** These commands never take effect. */
  readonly onRefused: (contexts: readonly unknown[]) => void;
  /** Nor does this one, which is longer than an entry may be. Called within `reserve`. */
  readonly onTooLong: (context: unknown) => void;
}

export class Proposals {
  /** Of all commands so far, and of the headers and the padding of their entries. */
  totalBytes = 0;
  readonly #options: ProposalsOptions;
  #batch: Batch | undefined;
  /** Takes the bytes of a command that is too long, until the next `reserve` or `seal`. */
  #discarded: Buffer | undefined;
  /** Entries that the core has taken, and not yet returned as appended. */
  readonly #proposed: Entry[] = [];

  constructor(options: ProposalsOptions) {
    this.#options = options;
  }

  /**
   * Whether the command that was just reserved needs a turn. It does not if it has joined a batch
   * that waits for a log write or for a pace, because the end of that wait brings a turn.
   */
  needsTurn(isWriting: boolean): boolean {
    const { pace, commands } = this.#options;
    const open = this.#batch?.contexts.length ?? 0;
    // The first command of a batch may have closed a full one.
    if (open <= 1 || isFull(open, this.openBytes)) return true;
    return !isWriting && !pace.keepsWaiting(open, commands.commandCount, this.openBytes);
  }

  /** Size of the commands in the open batch. */
  get openBytes(): number {
    return this.#batch?.payloadBytes ?? 0;
  }

  /** What `reserve` will return, or undefined when the command will be the first of an entry. */
  offsetOfNext(byteLength: number): number | undefined {
    const { options } = this.#options;
    const open = this.#batch;
    const isFull =
      open === undefined ||
      open.contexts.length >= options.entryCommandsMax ||
      open.payloadBytes + byteLength > options.entryBytesMax ||
      !open.fits(byteLength);
    return isFull ? undefined : payloadOffset + open.payloadBytes;
  }

  /** Returns the offset of the command in `batchBuffer`. Every command enters the log here. */
  reserve(byteLength: number, context: unknown): number {
    if (byteLength > entryPayloadBytesMax) {
      this.#discarded = Buffer.allocUnsafe(byteLength);
      this.#options.onTooLong(context);
      return 0;
    }
    this.#discarded = undefined;
    const { options, pool } = this.#options;
    if (this.#batch !== undefined && this.offsetOfNext(byteLength) === undefined) this.seal();
    this.totalBytes += byteLength;
    this.#batch ??= new Batch(pool, Math.max(byteLength, options.entryBytesMax));
    return this.#batch.reserve(byteLength, context);
  }

  get batchBuffer(): Buffer {
    return this.#discarded ?? this.#batch!.buffer;
  }

  /** As `seal`, unless the batch is about to get more commands. */
  sealIfDue(): void {
    const { pace, commands } = this.#options;
    const open = this.#batch?.contexts.length ?? 0;
    if (!pace.waits(open, commands.commandCount, this.openBytes)) this.seal();
  }

  /** Closes the open batch and proposes it. */
  seal(): void {
    const { core, cache, leaderClock, commands, reads, onRefused } = this.#options;
    const batch = this.#batch;
    this.#discarded = undefined;
    if (batch === undefined && !reads.needsEntry) return;
    this.#batch = undefined;
    if (batch !== undefined) this.#options.pace.onClosed(batch.contexts.length);
    const payloadBytes = batch?.payloadBytes ?? 0;
    const index = core.propose(payloadBytes);
    if (index === undefined) {
      batch?.drop();
      reads.onProposalRefused();
      if (batch !== undefined) onRefused(batch.contexts);
      return;
    }
    const { term } = core;
    const head = { index, term, stamp: leaderClock.nowMs() };
    reads.onEntryProposed(index, term);
    if (batch === undefined) {
      const entry = emptyEntry(head);
      cache.push(entry, undefined);
      this.#proposed.push(entry);
      return;
    }
    const { entry, block } = batch.seal(head);
    this.totalBytes += frameBytes([entry]) - payloadBytes;
    cache.push(entry, block);
    block.release();
    this.#proposed.push(entry);
    const proposedMs = this.#options.clock.monotonicMs();
    commands.add(index, { term, byteLength: payloadBytes, contexts: batch.contexts, proposedMs });
  }

  /** For a change of the membership that the core has just proposed. */
  addConfiguration(index: LogIndex, payload: Buffer): void {
    const { core, cache, leaderClock } = this.#options;
    const { term, configuration } = core;
    const entry: Entry = {
      index,
      term,
      kind: 'configuration',
      stamp: leaderClock.nowMs(),
      byteLength: payload.length,
      payload,
      checksum: crc32(payload),
      configuration,
    };
    cache.push(entry, undefined);
    this.#proposed.push(entry);
  }

  /** The next proposed entry, which the core returns as appended at `index`. */
  takeProposed(index: LogIndex): Entry {
    const entry = this.#proposed.shift()!;
    assert.equal(entry.index, index);
    return entry;
  }

  /** The leadership has ended. */
  dropOpenBatch(): void {
    const batch = this.#batch;
    if (batch === undefined) return;
    this.#batch = undefined;
    this.#options.pace.onClosed(batch.contexts.length);
    batch.drop();
    this.#options.onRefused(batch.contexts);
  }
}
