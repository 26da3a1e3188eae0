// The memory through which a thread of groups gives reads to its fetch threads, and gets their
// results (docs/decisions/memory.md#cold-reads).
//
//   offer ──▶ offered ── take ──▶ taken by a thread ── finish ──▶ finished
//                └── withdraw ──▶ withdrawn
//
// A slot's bytes hold the path of the file and any ids of keys while it is offered, and the rows
// when it is finished.
// A read that fails or has a long result stays taken, and its thread sends a message instead. Only
// the owner knows which slots it may offer again.

import { crc32 } from 'node:zlib';
import { type ColdRows, isKeyIds } from '../../sqlite-sm/storage/disk/index.js';

export const slotCount = 128;
/** More than the longest path. Longer results travel in messages. */
export const slotBytes = 8 * 1024;

/** The states of a slot. A positive one is the number of the thread that has taken it. */
const withdrawn = 0;
const offered = -1;
const finished = -2;

/** Changes whenever the threads have something new to do. They sleep on it. */
const wakeCounter = 0;
/** Changes when a thread was sent a message. */
const mailCounter = 1;
/** Slots that were finished since the owner last looked. */
const finishedCounter = 2;
/** 1 from a thread's report until the owner looks. */
const reportFlag = 3;
const counterCount = 4;

/** A request consists of its rank and the four numbers of an `ElementRange`. */
const requestNumbers = 5;
/** In the place of the type code. */
const stringCode = -1;
const keysCode = -2;
/** Where the ids of keys begin in a slot's bytes, behind the longest path. */
const idsOffset = slotBytes / 2;

export interface SlotMemory {
  readonly counters: Int32Array;
  readonly states: Int32Array;
  readonly lengths: Int32Array;
  readonly requests: Float64Array;
  readonly bytes: SharedArrayBuffer;
}

function newMemory(): SlotMemory {
  return {
    counters: new Int32Array(new SharedArrayBuffer(4 * counterCount)),
    states: new Int32Array(new SharedArrayBuffer(4 * slotCount)),
    lengths: new Int32Array(new SharedArrayBuffer(4 * slotCount)),
    requests: new Float64Array(new SharedArrayBuffer(8 * requestNumbers * slotCount)),
    bytes: new SharedArrayBuffer(slotBytes * slotCount),
  };
}

/**
 * The files that one thread has open. Paths that share a counter are not told apart, which only
 * makes the owner wait for a thread without need.
 */
export class OpenFiles {
  readonly counts: Int32Array;

  constructor(counts: Int32Array = new Int32Array(new SharedArrayBuffer(4 * 256))) {
    this.counts = counts;
  }

  change(path: string, by: 1 | -1): void {
    Atomics.add(this.counts, crc32(path) % this.counts.length, by);
  }

  mayHave(path: string): boolean {
    return Atomics.load(this.counts, crc32(path) % this.counts.length) > 0;
  }
}

export class FetchSlots {
  readonly memory: SlotMemory;
  readonly #bytes: Buffer;

  constructor(memory = newMemory()) {
    this.memory = memory;
    this.#bytes = Buffer.from(memory.bytes);
  }

  // ---------------------------------------------------------------------------- the owner

  /** Threads take the lowest rank first. A negative one is urgent. Call `wake` afterwards. */
  offer(slot: number, rank: number, path: string, rows: ColdRows): void {
    const { states, lengths, requests } = this.memory;
    requests.set([rank, ...requestOf(rows)], slot * requestNumbers);
    lengths[slot] = this.#bytes.write(path, slot * slotBytes, idsOffset);
    if (isKeyIds(rows)) this.#idsOf(slot).set(rows.keyIds);
    Atomics.store(states, slot, offered);
  }

  /** Returns false if a thread has already taken the slot. */
  withdraw(slot: number): boolean {
    return Atomics.compareExchange(this.memory.states, slot, offered, withdrawn) === offered;
  }

  /** Wakes up to `count` threads, and returns how many were asleep. */
  wake(count: number): number {
    Atomics.add(this.memory.counters, wakeCounter, 1);
    return Atomics.notify(this.memory.counters, wakeCounter, count);
  }

  /** Makes the threads return to their event loops, where messages arrive. */
  announceMail(): void {
    Atomics.add(this.memory.counters, mailCounter, 1);
    this.wake(Number.POSITIVE_INFINITY);
  }

  /** To be called before looking for finished slots. Later ones are reported again. */
  resetReport(): void {
    Atomics.store(this.memory.counters, finishedCounter, 0);
    Atomics.store(this.memory.counters, reportFlag, 0);
  }

  isOffered(slot: number): boolean {
    return Atomics.load(this.memory.states, slot) === offered;
  }

  isTakenBy(slot: number, thread: number): boolean {
    return Atomics.load(this.memory.states, slot) === thread;
  }

  /** A view of the rows of a finished slot, valid until the next `offer`. */
  resultOf(slot: number): Buffer | undefined {
    if (Atomics.load(this.memory.states, slot) !== finished) return undefined;
    const start = slot * slotBytes;
    return this.#bytes.subarray(start, start + this.memory.lengths[slot]!);
  }

  // ---------------------------------------------------------------------------- a fetch thread

  /** Read this before looking for work, and pass it to `sleep`. */
  get wakeCount(): number {
    return Atomics.load(this.memory.counters, wakeCounter);
  }

  get mailCount(): number {
    return Atomics.load(this.memory.counters, mailCounter);
  }

  sleep(wakeCount: number): void {
    Atomics.wait(this.memory.counters, wakeCounter, wakeCount);
  }

  /** Undefined if no slot is offered. */
  take(thread: number): number | undefined {
    const { states, requests } = this.memory;
    for (;;) {
      let best: number | undefined;
      let bestRank = Number.POSITIVE_INFINITY;
      for (let slot = 0; slot < slotCount; slot++) {
        if (states[slot] !== offered || requests[slot * requestNumbers]! >= bestRank) continue;
        best = slot;
        bestRank = requests[slot * requestNumbers]!;
      }
      if (best === undefined) return undefined;
      if (Atomics.compareExchange(states, best, offered, thread) === offered) return best;
    }
  }

  isUrgent(slot: number): boolean {
    return this.memory.requests[slot * requestNumbers]! < 0;
  }

  pathOf(slot: number): string {
    const start = slot * slotBytes;
    return this.#bytes.toString('utf8', start, start + this.memory.lengths[slot]!);
  }

  rowsOf(slot: number): ColdRows {
    const { requests } = this.memory;
    const at = slot * requestNumbers;
    const typeCode = requests[at + 1]!;
    if (typeCode === stringCode) return requests[at + 2]!;
    if (typeCode === keysCode)
      return { keyIds: [...this.#idsOf(slot).subarray(0, requests[at + 2])] };
    const collection = requests[at + 2]!;
    return { typeCode, collection, from: requests[at + 3]!, to: requests[at + 4]! };
  }

  /** `rows` must fit into the slot. */
  finish(slot: number, rows: Buffer): void {
    const { counters, states, lengths } = this.memory;
    this.#bytes.set(rows, slot * slotBytes);
    lengths[slot] = rows.length;
    Atomics.store(states, slot, finished);
    Atomics.add(counters, finishedCounter, 1);
  }

  /** True if `countMin` slots are finished, and the caller is the one to tell the owner. */
  claimReport(countMin: number): boolean {
    const { counters } = this.memory;
    if (Atomics.load(counters, finishedCounter) < countMin) return false;
    return Atomics.exchange(counters, reportFlag, 1) === 0;
  }

  #idsOf(slot: number): Float64Array {
    return new Float64Array(
      this.memory.bytes,
      slot * slotBytes + idsOffset,
      (slotBytes - idsOffset) / 8,
    );
  }
}

function requestOf(rows: ColdRows): number[] {
  if (typeof rows === 'number') return [stringCode, rows];
  if (isKeyIds(rows)) return [keysCode, rows.keyIds.length];
  return [rows.typeCode, rows.collection, rows.from, rows.to];
}
