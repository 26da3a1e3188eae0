// Answers a confirmed `ReadBatch`. A client's reads stop at the first one that would have to wait:
// for another group, a lock, a newer stamp, cold data, or its next slice. A last read of little
// cold data is postponed instead (cold/postponed-reads.ts).

import { isErrorReply } from '../../resp/internal.js';
import {
  ColdMiss,
  needsNewerStamp,
  prefetchedMax,
  releaseReply,
  SlicedRead,
  type SqliteStateMachine,
  slotCount,
  slotOf,
} from '../../sqlite-sm/internal.js';
import type { ClientReads, ReadBatch } from '../link/index.js';
import type { Measurements } from '../statistics/index.js';
import type { PostponedReads } from './cold/postponed-reads.js';
import { chargeCalls } from './reports/request-load.js';

export interface RunnerOptions
  extends Pick<Measurements, 'statistics' | 'times' | 'nowMicroseconds'> {
  readonly machine: Pick<
    SqliteStateMachine,
    'reader' | 'ownsSlot' | 'ownedSlots' | 'twoPhase' | 'cold' | 'coldForecast'
  >;
}

/** The others wait while the reads of one client run. */
const clientMicrosecondsMax = 4000;

export class ReadBatchRunner {
  readonly #options: RunnerOptions;
  readonly #batch: ReadBatch;
  /** Undefined if all cold reads are left to the dispatcher. */
  readonly #postponed: PostponedReads | undefined;
  /** The client whose reads are running, and the time that they have taken. */
  #client: ClientReads | undefined;
  #microseconds = 0;

  constructor(options: RunnerOptions, batch: ReadBatch, postponed: PostponedReads | undefined) {
    this.#postponed = postponed;
    this.#options = options;
    this.#batch = batch;
  }

  run(): void {
    const clients = new Array<ClientReads>(prefetchedMax);
    const reads = new Array<readonly Buffer[]>(prefetchedMax);
    const keys = new Array<Buffer>(prefetchedMax);
    let count = 0;
    for (const client of this.#batch.clients) {
      // Counted, because a postponed read would come again.
      for (let left = client.unansweredCount; left > 0; left--) {
        const args = client.next();
        if (args === undefined) break;
        clients[count] = client;
        reads[count] = args;
        keys[count] = args[1]!;
        count = (count + 1) % prefetchedMax;
        if (count === 0) this.#answerEach(clients, reads, keys);
      }
    }
    this.#answerEach(clients, reads, keys.slice(0, count));
    this.#options.machine.reader.prefetch(this.#batch.database, []);
  }

  #answerEach(clients: ClientReads[], reads: (readonly Buffer[])[], keys: Buffer[]): void {
    const { machine, statistics, nowMicroseconds } = this.#options;
    const { reader, ownedSlots, twoPhase } = machine;
    const { database, clockMs, link } = this.#batch;
    const range = ownedSlots[0];
    const servesAll = range?.[0] === 0 && range[1] === slotCount - 1 && twoPhase.locks.length === 0;
    reader.prefetch(database, keys);
    const mayBeCold = machine.cold.isFetchUseful;
    let startedAt = nowMicroseconds();
    for (let at = 0; at < keys.length; at++) {
      const client = clients[at]!;
      const args = reads[at]!;
      if (!servesAll && !this.#serves(slotOf(database, keys[at]!))) client.isStopped = true;
      if (client.isStopped) continue;
      const reply = mayBeCold
        ? this.#readIfHot(args, client)
        : reader.read(database, args, clockMs, client.isNoTouch);
      if (reply instanceof ColdMiss && this.#postponed?.add(client, args, reply.needed)) continue;
      if (reply === needsNewerStamp || reply instanceof SlicedRead || reply instanceof ColdMiss) {
        client.isStopped = true;
        continue;
      }
      client.answer(args, reply);
      if (link !== undefined && isErrorReply(reply)) {
        statistics.countError(reply.text, true);
        statistics.of(client.command.name).failedCalls += 1;
      }
      const now = nowMicroseconds();
      const microseconds = now - startedAt;
      const weight = statistics.slotLoad.pick(microseconds);
      if (weight > 0) {
        chargeCalls(statistics.slotLoad, [{ db: database, args }], { weight, microseconds, reply });
      }
      releaseReply(reply);
      this.#count(client, microseconds, args);
      startedAt = now;
    }
  }

  #readIfHot(args: readonly Buffer[], { isNoTouch }: ClientReads) {
    const { cold, coldForecast, reader } = this.#options.machine;
    const { database, clockMs } = this.#batch;
    // An exception takes much longer. The data of a part has just been fetched.
    const needed = this.#batch.isPart ? [] : coldForecast.ofCommand(database, args);
    if (needed.length > 0) return new ColdMiss(needed);
    return cold.attempt(() => reader.read(database, args, clockMs, isNoTouch));
  }

  #serves(slot: number): boolean {
    const { machine } = this.#options;
    return machine.ownsSlot(slot) && !machine.twoPhase.isHeld(slot);
  }

  #count(client: ClientReads, microseconds: number, args: readonly Buffer[]): void {
    const { statistics, times } = this.#options;
    const batch = this.#batch;
    const { link } = batch;
    const { command } = client;
    if (command !== batch.command) {
      batch.command = command;
      batch.statistics = statistics.of(command.name);
    }
    statistics.keyspaceReads += 1;
    let isSlow = times.add(batch.statistics!, microseconds);
    // A base port has its own statistics and slow log. A replica port shares those of the group.
    if (link !== undefined) {
      batch.statistics!.calls += 1;
      if (isSlow) times.addSlow(command, microseconds, link.session, args);
      isSlow = link.onExecuted!(batch, microseconds);
    }
    if (isSlow) client.onSlow(microseconds, args);
    this.#microseconds = microseconds + (client === this.#client ? this.#microseconds : 0);
    this.#client = client;
    if (this.#microseconds > clientMicrosecondsMax) client.isStopped = true;
  }
}
