// A connection that knows the replies that are no arrays, and copies a value only if it arrives in
// pieces. The clients share two cores with the servers, so their cost shows in every figure.

import type { Socket } from 'node:net';
import { connectTo } from '../../src/client/index.js';

/** `error` is the text of an error reply, or `lostError`. `value` is valid only during the call. */
export type OnReply = (error: string | undefined, value: Buffer | undefined) => void;

export const lostError = 'CLOSED the connection was closed';

/** All connections share these buffers. */
const received = Buffer.allocUnsafeSlow(256 * 1024);
let unsent = Buffer.allocUnsafeSlow(1024 * 1024);
let unsentBytes = 0;

const [errorType, bulkType, integerType] = ['-', '$', ':'].map((sign) => sign.charCodeAt(0));

export class Connection {
  readonly #socket: Socket;
  #waiting: OnReply[] = [];
  /** The start of a reply whose end has not arrived. */
  #rest: Buffer | undefined;
  isClosed = false;
  /** Whether requests may have reached a server. */
  hasConnected = false;

  constructor(port: number) {
    const callback = (length: number): boolean => {
      this.#onRead(received.subarray(0, length));
      return true;
    };
    this.#socket = connectTo({ host: '127.0.0.1', port }, { buffer: received, callback });
    this.#socket.on('connect', () => {
      this.hasConnected = true;
    });
    // The close that follows tells those who wait.
    this.#socket.on('error', () => {});
    this.#socket.on('close', () => {
      this.isClosed = true;
      for (const onReply of this.#waiting.splice(0)) onReply(lostError, undefined);
    });
  }

  /** The request is `head`, and then `tail` with a line end. `flush` has to follow at once. */
  push(head: string, tail: Buffer | undefined, onReply: OnReply): void {
    unsentBytes += unsent.write(head, unsentBytes, 'latin1');
    if (tail !== undefined) {
      unsent.set(tail, unsentBytes);
      unsentBytes = unsent.writeUInt16BE(0x0d0a, unsentBytes + tail.length);
    }
    this.#waiting.push(onReply);
  }

  flush(): void {
    const bytes = unsent.subarray(0, unsentBytes);
    unsentBytes = 0;
    this.#socket.write(this.hasConnected ? bytes : Buffer.from(bytes));
    // The socket still refers to the bytes.
    if (this.hasConnected && this.#socket.writableLength > 0) {
      unsent = Buffer.allocUnsafeSlow(unsent.length);
    }
  }

  close(): void {
    this.#socket.destroy();
  }

  #onRead(chunk: Buffer): void {
    const bytes = this.#rest === undefined ? chunk : Buffer.concat([this.#rest, chunk]);
    let at = 0;
    while (at < bytes.length) {
      const end = this.#takeReply(bytes, at);
      if (end === undefined) break;
      at = end;
    }
    this.#rest = at < bytes.length ? Buffer.from(bytes.subarray(at)) : undefined;
  }

  /** Returns the end of the reply that begins at `at`, or undefined if it is incomplete. */
  #takeReply(bytes: Buffer, at: number): number | undefined {
    const lineEnd = bytes.indexOf(0x0a, at) + 1;
    if (lineEnd === 0) return undefined;
    const type = bytes[at];
    const isPlain = type !== bulkType && type !== errorType;
    const line = isPlain ? '' : bytes.toString('latin1', at + 1, lineEnd - 2);
    if (type !== bulkType || line === '-1') {
      const digits = type === integerType ? bytes.subarray(at + 1, lineEnd - 2) : undefined;
      this.#waiting.shift()!(type === errorType ? line : undefined, digits);
      return lineEnd;
    }
    const valueEnd = lineEnd + Number(line);
    if (valueEnd + 2 > bytes.length) return undefined;
    this.#waiting.shift()!(undefined, bytes.subarray(lineEnd, valueEnd));
    return valueEnd + 2;
  }
}
