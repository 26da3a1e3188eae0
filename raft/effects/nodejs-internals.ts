// Every use of undocumented parts of Node.js, each with a fallback for a version that lacks the
// part (docs/decisions/runtime.md#nodejs-internals).

import { writeSync } from 'node:fs';
import type { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';

interface Handle {
  readonly fd?: number;
  useUserBuffer?(buffer: Buffer): void;
}

type SocketInside = Socket & {
  readonly _handle?: Handle | null;
  readonly ssl?: { verifyError?(): Error | null | undefined } | null;
};

/**
 * From now on, the socket is read into the beginning of `buffer`, and `onRead` replaces its event
 * `data`. Node.js has the option `onread` for this, but not for sockets that it accepts or that get
 * TLS later, so this sets what the option would set. Fallback: the socket keeps emitting `data`.
 */
export function readIntoBuffer(
  socket: SocketInside,
  buffer: Buffer,
  onRead: (length: number) => void,
): void {
  const fields = Object.getOwnPropertySymbols(socket);
  const bufferField = fields.find(({ description }) => description === 'kBuffer');
  const callbackField = fields.find(({ description }) => description === 'kBufferCb');
  const { _handle: handle } = socket;
  if (!bufferField || !callbackField || handle?.useUserBuffer === undefined) return;
  Reflect.set(socket, bufferField, buffer);
  Reflect.set(socket, callbackField, onRead);
  handle.useUserBuffer(buffer);
}

/**
 * Writes short replies to the descriptor of a socket, past Node's stream.
 *
 * For each write the stream makes a request object and schedules a callback for the next tick,
 * although the kernel nearly always takes the bytes at once. It also keeps the bytes, so their
 * memory cannot be used again. The stream still gets whatever the kernel does not take.
 */
export class DirectWrite {
  readonly #socket: SocketInside;
  readonly #handle: Handle;
  readonly #descriptor: number;

  /** For a socket without TLS. Fallback: undefined, and the caller writes to the stream. */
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

  /** Returns how many bytes the kernel has taken. */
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

/**
 * Why the peer's certificate is invalid; undefined if it is valid. Node.js sets `authorized` only
 * on sockets that a `tls.Server` has accepted. Fallback: no certificate is valid.
 *
 * The peer must have sent a certificate: before the handshake, this call crashes Node.js.
 */
export function verificationError({ ssl }: SocketInside): string | undefined {
  if (ssl?.verifyError === undefined) return 'this version of Node.js cannot verify it';
  return ssl.verifyError()?.message;
}

/**
 * Without a `tls.Server`, Node.js emits no `error` for some failures of TLS. Fallback: the caller's
 * timeout ends a failed handshake, and the peer closes a connection that fails later.
 */
export function onTlsError(socket: TLSSocket, listener: (error: Error) => void): void {
  socket.on('_tlsError', listener);
}
