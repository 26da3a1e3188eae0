// A client that knows each reply in advance. Comparing bytes checks them, and is cheaper than
// parsing them.

import type { Socket } from 'node:net';
import { Failure } from '../../cluster-scripts/failure.js';
import { connectTo } from '../../src/client/index.js';

/** A string is ASCII. A number stands for that many bytes of any value. */
type ReplyPart = string | Buffer | number;

export interface Exchange {
  readonly request: readonly (string | Buffer)[];
  readonly reply: readonly ReplyPart[];
}

interface Waiting {
  readonly reply: readonly ReplyPart[];
  resolve(): void;
  reject(error: Error): void;
}

/** All connections share these buffers, as those of `load/` do. */
const received = Buffer.allocUnsafeSlow(256 * 1024);
let sent = Buffer.alloc(0);

export class Client {
  readonly #socket: Socket;
  readonly #waiting: Waiting[] = [];
  /** The position in the oldest reply. */
  #part = 0;
  #offset = 0;
  #failure: Error = new Failure('the server closed the connection');

  constructor(port: number) {
    const callback = (length: number): boolean => this.#onRead(length);
    this.#socket = connectTo({ host: '127.0.0.1', port }, { buffer: received, callback });
    this.#socket.on('error', (error) => {
      this.#failure = error;
    });
    this.#socket.on('close', () => {
      for (const { reject } of this.#waiting.splice(0)) reject(this.#failure);
    });
  }

  /** Rejects at an unexpected reply, which also closes the connection. */
  send({ request, reply }: Exchange): Promise<void> {
    if (this.#socket.destroyed) return Promise.reject(this.#failure);
    const length = request.reduce((sum, part) => sum + part.length, 0);
    if (sent.length < length) sent = Buffer.allocUnsafeSlow(length);
    let at = 0;
    for (const part of request) {
      if (typeof part === 'string') sent.write(part, at, 'latin1');
      else sent.set(part, at);
      at += part.length;
    }
    this.#socket.write(sent.subarray(0, length));
    if (this.#socket.writableLength > 0) sent = Buffer.alloc(0);
    return new Promise((resolve, reject) => this.#waiting.push({ reply, resolve, reject }));
  }

  close(): void {
    this.#socket.destroy();
  }

  #onRead(length: number): boolean {
    for (let at = 0; at < length;) {
      const part = this.#waiting[0]?.reply[this.#part];
      if (part === undefined) return this.#fail(at, length);
      const partLength = typeof part === 'number' ? part : part.length;
      const count = Math.min(partLength - this.#offset, length - at);
      if (!matches(part, this.#offset, at, count)) return this.#fail(at, length);
      at += count;
      this.#offset += count;
      if (this.#offset < partLength) break;
      this.#offset = 0;
      this.#part += 1;
      if (this.#part < this.#waiting[0]!.reply.length) continue;
      this.#part = 0;
      this.#waiting.shift()!.resolve();
    }
    return true;
  }

  #fail(at: number, length: number): false {
    const [line] = received.toString('latin1', at, Math.min(length, at + 200)).split('\r\n');
    this.#failure = new Failure(`unexpected reply ${JSON.stringify(line)}`);
    this.#socket.destroy();
    return false;
  }
}

function matches(part: ReplyPart, offset: number, at: number, count: number): boolean {
  if (typeof part === 'number') return true;
  if (typeof part !== 'string') {
    return received.compare(part, offset, offset + count, at, at + count) === 0;
  }
  for (let i = 0; i < count; i += 1) {
    if (received[at + i] !== part.charCodeAt(offset + i)) return false;
  }
  return true;
}
