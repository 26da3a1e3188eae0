// Stands in for a client's socket that a worker thread reads and writes (`protocol.ts`).

import assert from 'node:assert/strict';
import { Writable } from 'node:stream';
import type { ByteSink } from '../../../resp/internal.js';
import { type Channel, copyShared, type Receiver } from '../../threads/index.js';
import { type InPlaceReader, readBuffer } from '../connection/read-buffer.js';
import { creditBytes, recordKind } from './protocol.js';

/** Output is confirmed in steps of this size. */
const syncBytes = 64 * 1024;
/** With this many steps unconfirmed, output stays here, where the client's limits count it. */
const syncsMax = 4;
/** Empty pieces of output that hold back everything behind them (`writeAfter`). */
const barriers = new WeakSet<Buffer>();

export class RemoteSocket extends Writable implements ByteSink, Receiver {
  readonly stream: number;
  readonly #channel: Channel;
  readonly #reader: InPlaceReader;
  readonly #onReleased: () => void;
  /** Input for which the worker has not got new credit. */
  #owedBytes = 0;
  #isPaused = false;
  /** Ended or destroyed. Asking the stream would cost a cache miss per request. */
  #isEnding = false;
  #unsyncedBytes = 0;
  #openSyncs = 0;
  #confirmsWrites = false;
  /** For each unanswered ping, the sockets that wait for it, with their barriers. */
  readonly #pings: Map<RemoteSocket, Buffer>[] = [];
  #hasOutputSincePing = false;
  /** The write in progress: what is left of it, last piece first, and its callback. */
  #unsent: Buffer[] = [];
  #onWritten: (() => void) | undefined;

  /** `onReleased` is called when the worker has closed the descriptor. */
  constructor(channel: Channel, reader: InPlaceReader, onReleased: () => void) {
    super({ autoDestroy: false });
    this.stream = channel.newStream();
    this.#channel = channel;
    this.#reader = reader;
    this.#onReleased = onReleased;
    channel.receivers.set(this.stream, this);
  }

  /** Begins to read. `first` was read before the socket moved. */
  start(first?: Buffer): void {
    this.#owedBytes = 2 * creditBytes;
    if (first !== undefined) this.#reader.onRead(first.copy(readBuffer));
    this.#giveCredit();
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = false;
    this.#giveCredit();
  }

  #giveCredit(): void {
    for (; this.#owedBytes >= creditBytes && !this.#isPaused; this.#owedBytes -= creditBytes) {
      this.#channel.send(this.stream, recordKind.credit);
    }
  }

  receive(kind: number, bytes: Buffer, start: number, end: number): void {
    if (kind === recordKind.close) {
      this.#channel.receivers.delete(this.stream);
      this.destroy();
      return this.#onReleased();
    }
    if (this.#isEnding && this.destroyed) return;
    if (kind === recordKind.data) {
      copyShared(readBuffer, 0, bytes, start, end);
      this.#owedBytes += end - start;
      this.#reader.onRead(end - start);
      this.#giveCredit();
    } else if (kind === recordKind.synced) {
      this.#openSyncs -= 1;
      this.#continueWrite();
    } else if (kind === recordKind.ping) this.#endPing();
    else this.emit('end');
  }

  writeNow(bytes: Buffer, start: number, length: number): number {
    if (this.#isEnding || this.#onWritten !== undefined || this.#openSyncs >= syncsMax) return 0;
    if (!this.#channel.trySend(this.stream, recordKind.data, bytes, start, start + length))
      return 0;
    this.#countOutput(length);
    return length;
  }

  override _writev(chunks: { chunk: Buffer }[], onWritten: () => void): void {
    this.#unsent = chunks.map(({ chunk }) => chunk).reverse();
    this.#onWritten = onWritten;
    this.#continueWrite();
  }

  /** From now on a write is done only when the kernel has it, so that `destroy` loses none. */
  confirmWrites(): void {
    this.#confirmsWrites = true;
  }

  /** Further output waits until the worker of `other` has handled that socket's output. */
  writeAfter(other: Writable): void {
    if (!(other instanceof RemoteSocket) || other.#channel === this.#channel) return;
    if (this.#isEnding || other.#isEnding) return;
    if (other.#hasOutputSincePing) {
      other.#hasOutputSincePing = false;
      other.#pings.push(new Map());
      other.#channel.send(other.stream, recordKind.ping);
    }
    const waiting = other.#pings.at(-1);
    if (waiting === undefined || waiting.has(this)) return;
    const barrier = Buffer.alloc(0);
    barriers.add(barrier);
    waiting.set(this, barrier);
    this.write(barrier);
  }

  #endPing(): void {
    assert(this.#pings.length > 0, 'a worker answered a ping that was not sent');
    for (const [socket, barrier] of this.#pings.shift()!) {
      barriers.delete(barrier);
      socket.#continueWrite();
    }
  }

  #continueWrite(): void {
    if (this.#onWritten === undefined) return;
    while (this.#unsent.length > 0) {
      if (this.#openSyncs >= syncsMax || barriers.has(this.#unsent.at(-1)!)) return;
      const piece = this.#unsent.pop()!;
      if (piece.length > syncBytes) this.#unsent.push(piece.subarray(syncBytes));
      this.#channel.send(this.stream, recordKind.data, piece.subarray(0, syncBytes));
      this.#countOutput(piece.length);
    }
    if (!this.#confirmsWrites) return this.#endWrite();
    if (this.#unsyncedBytes > 0) this.#sync();
    if (this.#openSyncs === 0) this.#endWrite();
  }

  #endWrite(): void {
    const onWritten = this.#onWritten;
    this.#onWritten = undefined;
    this.#unsent = [];
    onWritten?.();
  }

  #countOutput(length: number): void {
    this.#hasOutputSincePing = true;
    this.#unsyncedBytes += length;
    if (this.#unsyncedBytes >= syncBytes) this.#sync();
  }

  #sync(): void {
    this.#unsyncedBytes = 0;
    this.#openSyncs += 1;
    this.#channel.send(this.stream, recordKind.sync);
  }

  destroySoon(): void {
    if (!this.#isEnding) this.end();
    this.#isEnding = true;
  }

  override _final(done: () => void): void {
    this.#channel.send(this.stream, recordKind.end);
    done();
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.#isEnding = true;
    this.#channel.send(this.stream, recordKind.close);
    this.#endWrite();
    while (this.#pings.length > 0) this.#endPing();
    done(error);
  }
}
