// JSON messages over a byte stream between two servers, each after its length.
//
//   │ length u32 │ JSON … │ length u32 │ JSON … │     little endian, UTF-8

import assert from 'node:assert/strict';
import type { Connection } from '../../raft/internal.js';
import { FrameError, type FrameLayout, FrameReader, readJson } from '../link/index.js';

const headerBytes = 4;
/** The map of 1,000 servers with 5,000 groups has about 5 MB. */
export const messageBytesMax = 64 * 1024 * 1024;

export const jsonFrames: FrameLayout<object> = {
  headBytes: headerBytes,
  lengthOf(bytes, offset) {
    const length = bytes.readUInt32LE(offset);
    if (length > messageBytesMax) throw new FrameError(`it announced a message of ${length} bytes`);
    return headerBytes + length;
  },
  frameAt: (bytes, offset, length) =>
    readJson(bytes.subarray(offset + headerBytes, offset + length)),
};

export interface ChannelEvents<Received> {
  onMessage(message: Received): void;
  /** Called once, for any reason. No messages follow. */
  onClose(reason: string): void;
}

export class Channel<Sent, Received> {
  readonly #connection: Connection;
  #events: ChannelEvents<Received> | undefined;
  readonly #reader = new FrameReader(jsonFrames);
  #isClosed = false;
  #problem: string | undefined;

  constructor(connection: Connection) {
    this.#connection = connection;
  }

  /** Called once. Messages that have arrived already are passed on before this returns. */
  start(events: ChannelEvents<Received>): void {
    assert(this.#events === undefined, 'A channel is started once');
    this.#events = events;
    this.#connection.onClose((reason) => this.#onClose(reason));
    this.#connection.onData((chunk) => this.#onData(chunk));
  }

  send(message: Sent): void {
    this.sendEncoded(encodeMessage(message));
  }

  /** `bytes` is the result of `encodeMessage`, which may go to many channels. */
  sendEncoded(bytes: Buffer): void {
    if (!this.#isClosed) this.#connection.write([bytes], () => {});
  }

  close(reason: string): void {
    this.#problem ??= reason;
    this.#connection.destroy();
  }

  #onClose(reason: string): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#events!.onClose(this.#problem ?? reason);
  }

  /** Data that arrives after this side has closed the channel is ignored. */
  get #isListening(): boolean {
    return !this.#isClosed && this.#problem === undefined;
  }

  #onData(chunk: Buffer): void {
    if (!this.#isListening) return;
    try {
      this.#reader.feed(chunk, (message) => {
        if (this.#isListening) this.#events!.onMessage(message as Received);
      });
    } catch (error) {
      if (!(error instanceof FrameError)) throw error;
      this.close(error.message);
    }
  }
}

export function encodeMessage(message: unknown): Buffer {
  const text = Buffer.from(JSON.stringify(message));
  const header = Buffer.alloc(headerBytes);
  header.writeUInt32LE(text.length, 0);
  return Buffer.concat([header, text]);
}

/**
 * Whether the content fits into a message, with the other fields. Otherwise no server would get it.
 */
export function fitsMessage(content: unknown): boolean {
  return encodeMessage(content).length <= messageBytesMax - 1024;
}
