// A client that keeps only the errors of its replies. Replies of a hundred megabytes would otherwise
// block this process, and the probes would blame the servers.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import net from 'node:net';
import { ConnectionLost, encodeRequest } from '../interop/resp-connection.js';
import type { Words } from './commands.js';

/** The text of an error; undefined for any other reply. */
export type Refusal = string | undefined;

export interface Skimmed {
  readonly refusal: Refusal;
  /** Of an array. */
  readonly elements: readonly Refusal[];
}

interface Waiter {
  readonly resolve: (reply: Skimmed) => void;
  readonly reject: (error: Error) => void;
}

const [error, bulk, array] = Buffer.from('-$*');

/** Speaks RESP2. */
export class SkimmingConnection {
  readonly #socket: net.Socket;
  readonly #waiters: Waiter[] = [];
  /** The beginning of a line whose end has not come. */
  #rest: Buffer = Buffer.alloc(0);
  #bulkBytesLeft = 0;
  /** For each open array, how many elements have not begun. */
  readonly #missing: number[] = [];
  #reply: { refusal: Refusal; elements: Refusal[] } = { refusal: undefined, elements: [] };

  static async open(port: number): Promise<SkimmingConnection> {
    const socket = net.connect({ port, host: '127.0.0.1', noDelay: true });
    await once(socket, 'connect');
    return new SkimmingConnection(socket);
  }

  private constructor(socket: net.Socket) {
    this.#socket = socket;
    socket.on('data', (chunk: Buffer) => this.#onData(chunk));
    socket.on('error', () => socket.destroy());
    socket.on('close', () => {
      for (const { reject } of this.#waiters.splice(0)) reject(new ConnectionLost());
    });
  }

  get isClosed(): boolean {
    return this.#socket.destroyed;
  }

  /** Rejects with `ConnectionLost`. */
  call(words: Words): Promise<Skimmed> {
    if (this.isClosed) return Promise.reject(new ConnectionLost());
    this.#socket.write(encodeRequest(words));
    return new Promise((resolve, reject) => this.#waiters.push({ resolve, reject }));
  }

  close(): void {
    this.#socket.destroy();
  }

  #onData(chunk: Buffer): void {
    const bytes = this.#rest.length === 0 ? chunk : Buffer.concat([this.#rest, chunk]);
    let at = 0;
    while (at < bytes.length) {
      if (this.#bulkBytesLeft > 0) {
        const skipped = Math.min(this.#bulkBytesLeft, bytes.length - at);
        this.#bulkBytesLeft -= skipped;
        at += skipped;
      } else {
        const end = bytes.indexOf(0x0a, at);
        if (end === -1) break;
        this.#onLine(bytes[at]!, bytes.toString('latin1', at + 1, end - 1));
        at = end + 1;
      }
      if (this.#bulkBytesLeft === 0) this.#closeArrays();
    }
    this.#rest = bytes.subarray(at);
  }

  #onLine(type: number, text: string): void {
    const missing = this.#missing;
    const refusal = type === error ? text : undefined;
    if (missing.length === 0) this.#reply.refusal = refusal;
    else missing[missing.length - 1]! -= 1;
    if (missing.length === 1) this.#reply.elements.push(refusal);
    if (type === bulk && text !== '-1') this.#bulkBytesLeft = Number(text) + 2;
    if (type === array && text !== '-1') missing.push(Number(text));
  }

  #closeArrays(): void {
    while (this.#missing.at(-1) === 0) this.#missing.pop();
    if (this.#missing.length > 0) return;
    const waiter = this.#waiters.shift();
    assert(waiter !== undefined, 'a reply without a command');
    waiter.resolve(this.#reply);
    this.#reply = { refusal: undefined, elements: [] };
  }
}
