// A stream of a channel as a `Connection`, so that links run between threads as over the bus.

import type { Connection } from '../../raft/internal.js';
import type { Channel, Receiver } from './channel.js';
import { copyOf } from './ring.js';

const kinds = { data: 0, sync: 1, synced: 2, close: 3 };
/** A write is reported as sent at once while less than this is unconfirmed. */
const windowBytes = 256 * 1024;

export class ChannelConnection implements Connection, Receiver {
  readonly stream: number;
  readonly #channel: Channel;
  #onData: (chunk: Buffer) => void = () => {};
  #onClose: (reason: string) => void = () => {};
  #isClosed = false;
  /** Written since the last `sync`. */
  #unsyncedBytes = 0;
  /** The writes that wait for `synced`, oldest first. */
  readonly #unconfirmed: (() => void)[] = [];
  /** Where input is relayed to. */
  #next: Connection | undefined;

  /** The side that opens the stream tells its number to the other side before it writes. */
  constructor(channel: Channel, stream = channel.newStream()) {
    this.stream = stream;
    this.#channel = channel;
    channel.receivers.set(stream, this);
  }

  write(buffers: readonly Buffer[], sent: () => void): void {
    if (this.#isClosed) return sent();
    const channel = this.#channel;
    for (const buffer of buffers) {
      channel.send(this.stream, kinds.data, buffer);
      this.#unsyncedBytes += buffer.length;
    }
    const isCopied = channel.queuedBytes === 0;
    const isSent = isCopied && this.#unconfirmed.length === 0 && this.#unsyncedBytes < windowBytes;
    if (!isSent) {
      this.#unsyncedBytes = 0;
      this.#unconfirmed.push(sent);
      channel.send(this.stream, kinds.sync);
    }
    channel.flush();
    if (isSent) sent();
  }

  /** Passes bytes and the close between this connection and another one, in both directions. */
  relay(other: ChannelConnection): void {
    this.#passTo(other);
    other.#passTo(this);
  }

  #passTo(next: ChannelConnection): void {
    this.#next = next;
    this.onData((chunk) => next.write([chunk], () => {}));
    this.onClose(() => next.destroy());
  }

  receive(kind: number, bytes: Buffer, start: number, end: number): void {
    if (kind === kinds.data) this.#onData(copyOf(bytes, start, end));
    else if (kind === kinds.synced) this.#unconfirmed.shift()!();
    else if (kind === kinds.close) this.#close('closed by the other side');
    else if (this.#next === undefined) this.#confirm();
    // The writer waits for the final reader, or its output would pile up here.
    else this.#next.write([], this.#confirm);
  }

  readonly #confirm = (): void => this.#channel.send(this.stream, kinds.synced);

  onData(callback: (chunk: Buffer) => void): void {
    this.#onData = callback;
  }

  onClose(callback: (reason: string) => void): void {
    this.#onClose = callback;
  }

  destroy(): void {
    this.#close('closed');
  }

  #close(reason: string): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#channel.receivers.delete(this.stream);
    // The channel may still refer to the buffers of these writes.
    this.#channel.send(this.stream, kinds.close, undefined, () => {
      for (const sent of this.#unconfirmed) sent();
    });
    this.#onClose(reason);
  }
}
