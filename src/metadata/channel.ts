// JSON messages over a byte stream between two servers, each after its length.
//
//   │ length u32 │ JSON … │ length u32 │ JSON … │     little endian, UTF-8

import type { Connection } from '../../raft/index.js';

const headerBytes = 4;
/** The map of 1,000 servers with 5,000 groups has about 5 MB. */
export const messageBytesMax = 64 * 1024 * 1024;

export interface ChannelEvents<Received> {
  onMessage(message: Received): void;
  /** Called once, for any reason. No messages follow. */
  onClose(reason: string): void;
}

export class Channel<Sent, Received> {
  readonly #connection: Connection;
  #events: ChannelEvents<Received> | undefined;
  #chunks: Buffer[] = [];
  #byteLength = 0;
  #isClosed = false;
  #trouble: string | undefined;

  constructor(connection: Connection) {
    this.#connection = connection;
  }

  /** Called once. Messages that have arrived already are passed on before this returns. */
  start(events: ChannelEvents<Received>): void {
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
    this.#trouble ??= reason;
    this.#connection.destroy();
  }

  #onClose(reason: string): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#chunks = [];
    this.#events!.onClose(this.#trouble ?? reason);
  }

  #onData(chunk: Buffer): void {
    // Data that arrives after this side has closed the channel is ignored.
    if (this.#isClosed || this.#trouble !== undefined) return;
    this.#chunks.push(chunk);
    this.#byteLength += chunk.length;
    while (this.#byteLength >= headerBytes) {
      const length = this.#peekLength();
      if (length > messageBytesMax) return this.close(`it announced a message of ${length} bytes`);
      if (this.#byteLength < headerBytes + length) return;
      const message = parseMessage(this.#take(headerBytes + length).subarray(headerBytes));
      if (message === undefined) return this.close('it sent a malformed message');
      this.#events!.onMessage(message as Received);
      if (this.#isClosed || this.#trouble !== undefined) return;
    }
  }

  #peekLength(): number {
    if (this.#chunks[0]!.length < headerBytes) this.#chunks = [Buffer.concat(this.#chunks)];
    return this.#chunks[0]!.readUInt32LE(0);
  }

  /** A large message is put together once, when all of it has arrived. */
  #take(byteLength: number): Buffer {
    const bytes = this.#chunks.length === 1 ? this.#chunks[0]! : Buffer.concat(this.#chunks);
    this.#chunks = bytes.length === byteLength ? [] : [bytes.subarray(byteLength)];
    this.#byteLength -= byteLength;
    return bytes.subarray(0, byteLength);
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

/** Undefined when the bytes are not a message. */
function parseMessage(bytes: Buffer): object | undefined {
  try {
    const message: unknown = JSON.parse(bytes.toString('utf8'));
    return typeof message === 'object' && message !== null ? message : undefined;
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    return undefined;
  }
}
