// A minimal client for asking a server for its state: commands out, replies in, in order.
//
// A paused server accepts connections and never answers, so every command has a time limit. When a
// command exceeds it the connection is closed, because a late reply could be mistaken for that of
// another command.

import type { Socket } from 'node:net';
import RedisParser from 'redis-parser';
import { encodeReply } from '../resp/internal.js';
import { connectTo, type Endpoint } from './connect.js';

interface Waiting {
  resolve(reply: unknown): void;
  reject(error: Error): void;
  readonly timer: NodeJS.Timeout;
}

export class RespClient {
  readonly #socket: Socket;
  readonly #timeoutMs: number;
  /** Commands without a reply yet, oldest first. */
  readonly #waiting: Waiting[] = [];

  /** Connects in the background. The first command waits for the connection. */
  constructor(address: Endpoint, timeoutMs: number) {
    this.#timeoutMs = timeoutMs;
    this.#socket = connectTo(address);
    const parser = new RedisParser({
      returnReply: (reply: unknown) => this.#next()?.resolve(reply),
      returnError: (error: Error) => this.#next()?.reject(error),
      returnFatalError: (error: Error) => this.#socket.destroy(error),
    });
    let reason = new Error('connection closed');
    this.#socket.on('data', (bytes) => parser.execute(bytes));
    this.#socket.on('error', (error) => {
      reason = error;
    });
    this.#socket.on('close', () => {
      while (this.#waiting.length > 0) this.#next()!.reject(reason);
    });
  }

  get isClosed(): boolean {
    return this.#socket.destroyed;
  }

  /** Bulk strings are returned as strings. Rejects on an error reply, or when there is no reply. */
  command(...args: readonly string[]): Promise<unknown> {
    return new Promise((resolve, reject) => {
      if (this.isClosed) return reject(new Error('connection closed'));
      const timer = setTimeout(() => {
        this.#socket.destroy(new Error(`no answer within ${this.#timeoutMs} ms`));
      }, this.#timeoutMs);
      this.#waiting.push({ resolve, reject, timer });
      // A request is an array of bulk strings, which is encoded like a reply of that form.
      this.#socket.write(encodeReply(args, 2));
    });
  }

  close(): void {
    this.#socket.destroy();
  }

  #next(): Waiting | undefined {
    const waiting = this.#waiting.shift();
    clearTimeout(waiting?.timer);
    return waiting;
  }
}
