// Writes short replies to the descriptor of a socket, past Node's stream.
//
// For each write the stream makes a request object and schedules a callback for the next tick,
// although the kernel nearly always takes the bytes at once. It also keeps the bytes, so their
// memory cannot be used again. The stream still gets whatever the kernel does not take.

import type { Buffer } from 'node:buffer';
import { writeSync } from 'node:fs';
import type { Socket } from 'node:net';
import type { ByteSink } from '../../../resp/internal.js';

interface Handle {
  readonly fd?: number;
}

type SocketInside = Socket & { readonly _handle?: Handle | null };

export class DirectWrite implements ByteSink {
  readonly #socket: SocketInside;
  readonly #handle: Handle;
  readonly #descriptor: number;

  /** For a socket without TLS. Undefined where Node.js does not tell its descriptor. */
  static of(socket: SocketInside): DirectWrite | undefined {
    const { _handle: handle } = socket;
    const descriptor = handle?.fd ?? -1;
    return descriptor < 0 ? undefined : new DirectWrite(socket, handle!, descriptor);
  }

  private constructor(socket: Socket, handle: Handle, descriptor: number) {
    this.#socket = socket;
    this.#handle = handle;
    this.#descriptor = descriptor;
  }

  writeNow(bytes: Buffer, start: number, length: number): number {
    const socket = this.#socket;
    // A socket gives up its handle when it is closed. The descriptor may be a file's by now.
    if (socket._handle !== this.#handle) return 0;
    // What the stream still holds has to come first.
    if (socket.writableLength > 0 || socket.writableEnded) return 0;
    try {
      return writeSync(this.#descriptor, bytes, start, length);
    } catch {
      // The kernel's buffer is full, or the connection is broken. The stream deals with both.
      return 0;
    }
  }
}
