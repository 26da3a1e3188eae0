// One attempt to replicate a source: a first copy if Holt needs one, and then its streams.
//
//   each shard ─▶ Receiver ─▶ Spool ─▶ StreamReader ─┬─▶ Writer ─▶ Holt
//   once a second: the source's masters and offsets  ┘

import { randomBytes } from 'node:crypto';
import { setMaxListeners } from 'node:events';
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import type { Progress } from '../../../tooling/progress.js';
import { batchKeys, SlotsMovedError, slotsMoved } from '../endpoint.js';
import { callOf } from './calls.js';
import { loadCopy } from './first-copy.js';
import { type IndexSyncOptions, syncIndexes, withStaleIndexes } from './index-sync.js';
import { layoutOf } from './position.js';
import { Receiver } from './receiver.js';
import { readValues } from './source-values.js';
import { Spool } from './spool.js';
import { StaleKeys, type StaleRules } from './stale-keys.js';
import { batchBytes, StreamReader } from './stream-reader.js';
import type { Scope } from './translation.js';

export interface ReplicationOptions
  extends IndexSyncOptions,
    Pick<Scope, 'sourceCommands'>,
    Pick<StaleRules, 'readsLexRanges'> {
  readonly directory: string;
}

/** Small batches cost Holt much more for each command. */
const lingerMs = 10;
/** Each batch carries the position, with the names of the stale keys of all shards. */
const staleNamesBytesMax = 64 * 1024;

export class Replication {
  readonly #options: ReplicationOptions;
  readonly #stop = new AbortController();
  readonly #stopReceiving = new AbortController();
  readonly #copy: string;
  readonly #layout: string;
  readonly #receivers: readonly Receiver[];
  readonly #scopes: readonly Scope[];
  /** It ends the attempt once the spool is applied, whose writes the source may have lost. */
  #receiverError: unknown;
  /** For each shard, the earliest time to read stale keys again. */
  readonly #nextReadMs: number[] = [];
  #nextIndexSyncMs = 0;

  constructor(options: ReplicationOptions) {
    const { source, writer, directory, report, only, sourceCommands } = options;
    const { shardOfSlots, shards } = source;
    this.#options = options;
    this.#copy = this.#isFollowing ? writer.position.copy : randomBytes(16).toString('hex');
    this.#layout = layoutOf(source);
    this.#receivers = shards.map((shard, at) => {
      const spool = new Spool(directory, at, this.#copy);
      if (this.#isFollowing) spool.resume(writer.position.shards[at]!);
      return new Receiver(source.addressOf(shard), source.access, spool, report);
    });
    this.#scopes = shards.map((_, at) => ({
      only,
      sourceCommands,
      exclusion: source.exclusion,
      note: (topic, text) => report.note(topic, text),
      ownsSlot: shards.length > 1 ? (slot) => shardOfSlots[slot] === at : undefined,
    }));
    setMaxListeners(0, this.#stopReceiving.signal);
    this.#stop.signal.addEventListener('abort', () => this.#stopReceiving.abort());
  }

  get #isFollowing(): boolean {
    return this.#options.writer.position.phase === 'following';
  }

  /** With another URL, only the source can tell whether it has the same history. */
  get #isOwnStream(): boolean {
    const { writer, source } = this.#options;
    return this.#isFollowing && writer.position.source === source.name;
  }

  /** Returns the error that has ended it. */
  async run(): Promise<unknown> {
    const { signal } = this.#stop;
    const receiving = this.#receivers.map((receiver) =>
      receiver.run(this.#stopReceiving.signal).catch((error) => {
        if (!this.#isOwnStream) throw error;
        this.#receiverError ??= error;
        this.#stopReceiving.abort();
      }),
    );
    const tasks = [...receiving, this.#apply(), this.#watchSource(), this.#beat()];
    await Promise.all(tasks.map((task) => task.catch((error) => this.#stop.abort(error))));
    return signal.reason;
  }

  #pause(ms: number): Promise<void> {
    return sleep(ms, undefined, { signal: this.#stop.signal });
  }

  async #apply(): Promise<void> {
    const { writer, report, source } = this.#options;
    if (!this.#isFollowing) report.beginTransfer();
    // An earlier copy is kept until the new one has arrived.
    const isFirst = writer.position.copy === '';
    const isReady = ({ hasBegun, spool }: Receiver) => hasBegun || (isFirst && spool.rdbBytes > 0);
    while (!this.#receivers.every(isReady) && !this.#receiverError) await this.#idle();
    if (!this.#isFollowing) await this.#loadCopies();
    await writer.update({ source: source.name });
    await this.#syncIndexes();
    if (!this.#receiverError)
      report.say(`following ${source.name}. \`holt cutover\` completes the move`);
    const readers = this.#receivers.map((_, at) => this.#readerOf(at));
    for (; !this.#stop.signal.aborted; await nextTurn()) {
      for (const [at, reader] of readers.entries()) {
        await this.#readStale(at, reader);
        if (reader.hasMore || reader.sourceValues !== undefined) await this.#send(at, reader);
      }
      if (readers.some(({ isBehind }) => isBehind)) continue;
      await this.#syncIndexes();
      if (this.#receiverError && !readers.some(({ hasMore }) => hasMore)) {
        await writer.flush();
        throw this.#receiverError;
      }
      await this.#idle();
    }
  }

  #readerOf(shard: number): StreamReader {
    const { writer, source, readsLexRanges } = this.#options;
    const position = writer.position.shards[shard]!;
    const namesBytesMax = staleNamesBytesMax / this.#receivers.length;
    const rules = { exclusion: source.exclusion, readsLexRanges, namesBytesMax };
    const stale = new StaleKeys(rules, position.offset, position.stale);
    return new StreamReader(this.#receivers[shard]!.spool, this.#scopes[shard]!, position, stale);
  }

  /** The stream waits meanwhile. Otherwise it might pass the offset of a busy key's value. */
  async #readStale(at: number, reader: StreamReader): Promise<void> {
    const begunMs = performance.now();
    const shard = this.#options.source.shards[at];
    if (reader.sourceValues !== undefined || begunMs < (this.#nextReadMs[at] ?? 0)) return;
    const keys = reader.stale.oldest(batchKeys);
    if (keys.length === 0 || shard === undefined || this.#receiverError) return;
    reader.sourceValues = await readValues(shard, this.#options, keys);
    // DUMP blocks the source, which keeps most of its time for its clients.
    const pauseMs = 2 * (performance.now() - begunMs) + (reader.sourceValues ? 0 : 1000);
    this.#nextReadMs[at] = performance.now() + pauseMs;
  }

  async #syncIndexes(): Promise<void> {
    // A source that cannot continue its stream may have lost its indexes too.
    if (!this.#options.writer.position.areIndexesStale || this.#receiverError) return;
    if (performance.now() < this.#nextIndexSyncMs) return;
    if (!(await syncIndexes(this.#options))) this.#nextIndexSyncMs = performance.now() + 1000;
  }

  async #idle(): Promise<void> {
    await Promise.all([this.#options.writer.flush(), this.#pause(lingerMs)]);
  }

  async #loadCopies(): Promise<void> {
    const { writer, report, source } = this.#options;
    const progress = report.beginCopy();
    await writer.write([[callOf(0, ['flushall']), callOf(0, ['function|flush', 'flush'])]]);
    const counts = { copied: 0, excluded: 0, foreign: 0 };
    for (const [at, receiver] of this.#receivers.entries()) {
      await loadCopy(this.#chunksOf(receiver, progress), this.#scopes[at]!, writer, counts);
      while (!receiver.hasBegun) await this.#idle();
      receiver.spool.removeRdb();
    }
    const shards = this.#receivers.map(({ spool, copyOffset }) => ({
      replicationId: spool.replicationId!,
      offset: copyOffset!,
      db: 0,
    }));
    await writer.update({
      phase: 'following',
      copy: this.#copy,
      layout: this.#layout,
      shards,
      exclude: source.exclusion.patterns,
      foreignKeyCount: counts.foreign,
      areIndexesStale: true,
    });
    const leftOut = counts.excluded + counts.foreign;
    report.say(`copied ${counts.copied} keys${leftOut > 0 ? `, and left out ${leftOut}` : ''}`);
  }

  /** The file may still be growing. */
  async *#chunksOf(receiver: Receiver, progress: Progress): AsyncGenerator<Buffer, void, void> {
    const { spool } = receiver;
    for (let offset = 0; offset < spool.rdbBytes || !receiver.hasBegun; await nextTurn()) {
      this.#stop.signal.throwIfAborted();
      if (offset === spool.rdbBytes) {
        await this.#idle();
        continue;
      }
      const chunk = spool.readRdb(offset, batchBytes);
      offset += chunk.length;
      const all = this.#receivers;
      const total = all.reduce((sum, each) => sum + each.spool.rdbBytes, 0);
      progress.add(chunk.length, all.every(({ hasBegun }) => hasBegun) ? total : 0);
      yield chunk;
    }
  }

  async #send(shard: number, reader: StreamReader): Promise<void> {
    const { writer, report } = this.#options;
    const { spool } = this.#receivers[shard]!;
    const { transactions, changesIndexes, dictionaries, positionAfter } = reader.read();
    if (transactions.length === 0) return;
    report.count(transactions);
    await writer.write(transactions, (at) => {
      const { position } = writer;
      const shards = position.shards.with(shard, positionAfter(at));
      const next = { ...position, shards };
      return changesIndexes ? withStaleIndexes(next, dictionaries, report) : next;
    });
    spool.trim(writer.position.shards[shard]!.offset);
  }

  async #beat(): Promise<void> {
    for (;;) {
      await this.#pause(1000);
      await this.#options.writer.heartbeat();
    }
  }

  async #watchSource(): Promise<void> {
    const { source, writer, report } = this.#options;
    for (let isConnected = true; ;) {
      await this.#pause(1000);
      isConnected ||= await this.#reconnect();
      if (!isConnected) continue;
      try {
        await source.checkUnchanged();
        const infos = await Promise.all(source.shards.map((shard) => shard.info('replication')));
        const sent = infos.reduce((sum, info) => sum + Number(info.get('master_repl_offset')), 0);
        const applied = writer.position.shards.reduce((sum, { offset }) => sum + offset, 0);
        if (this.#isFollowing) report.showLag(Math.max(0, sent - applied));
      } catch {
        isConnected = await this.#reconnect();
      }
    }
  }

  /** A failover changes the masters, and not the slots of the shards. */
  async #reconnect(): Promise<boolean> {
    const { source } = this.#options;
    try {
      await source.connect();
    } catch (error) {
      if (error instanceof SlotsMovedError) throw error;
      return false;
    }
    if (layoutOf(source) !== this.#layout) throw slotsMoved();
    for (const [at, shard] of source.shards.entries()) {
      this.#receivers[at]!.redirect(source.addressOf(shard));
    }
    return true;
  }
}
