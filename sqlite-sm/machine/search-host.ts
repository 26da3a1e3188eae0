// What the search engine may know of the state machine.

import type { Buffer } from 'node:buffer';
import type { Reply } from '../../resp/internal.js';
import type { SearchHost } from '../search/documents/host.js';
import type { ColdForecast } from './cold-forecast.js';
import type { LiveState } from './live-state.js';
import { needsNewerStamp, type StateReader } from './state-reader.js';

export class MachineSearchHost implements SearchHost {
  readonly #state: LiveState;
  readonly #reader: StateReader;
  readonly #forecast: ColdForecast;
  readonly #isInTransaction: () => boolean;

  constructor(
    state: LiveState,
    reader: StateReader,
    forecast: ColdForecast,
    isInTransaction: () => boolean,
  ) {
    this.#state = state;
    this.#reader = reader;
    this.#forecast = forecast;
    this.#isInTransaction = isInTransaction;
  }

  get keyspace() {
    return this.#state.keyspace;
  }

  get isReadable(): boolean {
    const { isIncomplete, hasFailed, isClosed } = this.#state;
    return !isIncomplete && !hasFailed && !isClosed;
  }

  get appliedIndex(): number {
    return this.#state.appliedIndex;
  }

  get isMidEntry(): boolean {
    return this.#state.isMidEntry;
  }

  get isMidTransaction(): boolean {
    return this.#state.isMidEntry && this.#isInTransaction();
  }

  get stampMs(): number {
    const { keyspace, lastStamp, isMidEntry } = this.#state;
    return Math.max(lastStamp, keyspace.slotMoves.clockMs, isMidEntry ? keyspace.stampMs : 0);
  }

  get ownedSlots() {
    return this.keyspace.ownedSlots.ranges;
  }

  get isHidden() {
    const { slotMoves } = this.keyspace;
    return slotMoves.hasHidden ? slotMoves.hiddenNow : undefined;
  }

  get isMemoryFull(): boolean {
    return this.#state.valueMemory.budget.isExhausted;
  }

  get memory() {
    return this.#state.valueMemory.budget;
  }

  setIndexBytes(bytes: number): void {
    if (this.isReadable) this.#state.valueMemory.setIndexBytes(bytes);
  }

  readTransaction(record: Buffer, nowMs: number): Reply | undefined {
    const reply = this.#reader.readTransaction(record, nowMs);
    return reply === needsNewerStamp ? undefined : reply;
  }

  coldDataOf(record: Buffer) {
    return this.#state.cold.isFetchUseful ? this.#forecast.ofRecords(record) : [];
  }

  fail(error: unknown): Error {
    return this.#state.fail(error, 'read a document for a search');
  }
}
