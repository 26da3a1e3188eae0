// Carries many streams between two threads, over one ring in each direction.
//
// A thread wakes its peer only if the peer has said that it sleeps. No wake-up is lost, because
// each side first sets its flag and then checks the ring again, while the peer first changes the
// ring and then checks the flag.

import type { Timers } from '../../raft/internal.js';
import { type RecordReader, Ring } from './ring.js';

/** Both threads get the same. */
export interface ChannelMemory {
  readonly rings: readonly [SharedArrayBuffer, SharedArrayBuffer];
  readonly flags: Int32Array;
}

export interface ChannelOptions {
  readonly memory: ChannelMemory;
  readonly side: 0 | 1;
  /** Makes the other thread call `poll`. */
  readonly wakePeer: () => void;
  /** Says when written records are published, and so how many go together. */
  readonly defer: (flush: () => void) => void;
  readonly timers: Pick<Timers, 'atTurnEnd'>;
  readonly beforeRecord?: () => void;
}

export interface Receiver {
  /** The payload is valid during the call. */
  receive(kind: number, bytes: Buffer, start: number, end: number): void;
}

interface Queued {
  readonly stream: number;
  readonly kind: number;
  readonly bytes: Buffer;
  readonly sent: (() => void) | undefined;
  start: number;
  next: Queued | undefined;
}

/** Flags, each followed by that of side 1. */
const asleepAt = 0;
const needsSpaceAt = 2;
const streamsMax = 2 ** 30;
const noBytes = Buffer.alloc(0);

export function channelMemory(ringBytes = 1024 * 1024): ChannelMemory {
  const flags = new Int32Array(new SharedArrayBuffer(16)).fill(1, asleepAt, asleepAt + 2);
  return { rings: [Ring.allocate(ringBytes), Ring.allocate(ringBytes)], flags };
}

export class Channel implements RecordReader {
  /** Records for other streams are dropped: their receiver has closed. */
  readonly receivers = new Map<number, Receiver>();
  readonly #options: ChannelOptions;
  readonly #output: Ring;
  readonly #input: Ring;
  /** What waits for space in the ring. Each stream limits its own share. */
  #first: Queued | undefined;
  #last: Queued | undefined;
  #queuedBytes = 0;
  #lastStream: number;
  #isFlushDue = false;

  constructor(options: ChannelOptions) {
    const { memory, side } = options;
    this.#options = options;
    this.#output = new Ring(memory.rings[side]);
    this.#input = new Ring(memory.rings[1 - side]!);
    this.#lastStream = side;
  }

  get queuedBytes(): number {
    return this.#queuedBytes;
  }

  /** Side 0 uses even numbers, and side 1 odd ones. */
  newStream(): number {
    do this.#lastStream = (this.#lastStream + 2) % streamsMax;
    while (this.receivers.has(this.#lastStream));
    return this.#lastStream;
  }

  /** Copies the bytes into one record. False when that is not possible now. */
  trySend(stream: number, kind: number, bytes: Buffer): boolean {
    if (this.#first !== undefined || bytes.length > this.#output.payloadMax) return false;
    this.#flushLater();
    return this.#output.write(stream, kind, bytes, 0, bytes.length);
  }

  /** Long bytes arrive as several records. They must not change until `sent`, a later call. */
  send(stream: number, kind: number, bytes: Buffer = noBytes, sent?: () => void): void {
    if (sent === undefined && this.trySend(stream, kind, bytes)) return;
    const queued: Queued = { stream, kind, bytes, sent, start: 0, next: undefined };
    if (this.#last === undefined) this.#first = queued;
    else this.#last.next = queued;
    this.#last = queued;
    this.#queuedBytes += bytes.length;
    this.#flushLater();
  }

  #flushLater(): void {
    if (this.#isFlushDue) return;
    this.#isFlushDue = true;
    this.#options.defer(this.#onFlushDue);
  }

  readonly #onFlushDue = (): void => {
    this.#isFlushDue = false;
    this.flush();
  };

  flush(): void {
    const { memory, side } = this.#options;
    if (!this.#writeQueued()) {
      Atomics.store(memory.flags, needsSpaceAt + side, 1);
      this.#writeQueued();
    }
    if (this.#output.publish()) this.#wakePeer();
  }

  /** False when the ring is full. */
  #writeQueued(): boolean {
    for (let queued = this.#first; queued !== undefined; queued = this.#first) {
      const { stream, kind, bytes, start, sent } = queued;
      const end = Math.min(bytes.length, start + this.#output.payloadMax);
      if (!this.#output.write(stream, kind, bytes, start, end)) return false;
      this.#queuedBytes -= end - start;
      queued.start = end;
      if (end < bytes.length) continue;
      this.#first = queued.next;
      if (sent !== undefined) this.#options.timers.atTurnEnd(sent);
    }
    this.#last = undefined;
    return true;
  }

  #wakePeer(): void {
    const { memory, side, wakePeer } = this.#options;
    if (Atomics.exchange(memory.flags, asleepAt + 1 - side, 0) === 1) wakePeer();
  }

  poll(): void {
    const { memory, side, timers } = this.#options;
    this.#input.read(this);
    if (Atomics.exchange(memory.flags, needsSpaceAt + 1 - side, 0) === 1) this.#wakePeer();
    timers.atTurnEnd(this.#sleep);
  }

  readonly #sleep = (): void => {
    const { memory, side } = this.#options;
    Atomics.store(memory.flags, asleepAt + side, 1);
    this.flush();
    // If the flag is gone, the peer has sent a wake-up.
    if (!this.#input.isEmpty && Atomics.exchange(memory.flags, asleepAt + side, 0) === 1) {
      this.poll();
    }
  };

  onRecord(stream: number, kind: number, bytes: Buffer, start: number, end: number): void {
    this.#options.beforeRecord?.();
    this.receivers.get(stream)?.receive(kind, bytes, start, end);
  }
}
