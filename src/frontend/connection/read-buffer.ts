// All clients' sockets are read into one buffer. Otherwise Node.js allocates 64 KiB for each read
// and passes the bytes through a stream, which takes a sixth of the time of a short command.

import { Buffer } from 'node:buffer';
import net from 'node:net';
import { viewOf } from '../../../resp/internal.js';

/** As long as what Node.js reads at once without it. */
export const readBuffer = Buffer.allocUnsafeSlow(64 * 1024);
const memory = readBuffer.buffer;

/** Node's own pool serves only shorter chunks. */
const sharedBytesMin = 4 * 1024;
const sharedBytesMax = 16 * 1024;
const slabBytes = 64 * 1024;
let slab: ArrayBufferLike | undefined;
let slabUsed = 0;

/** Chunks of a few KiB share memory, because allocating and collecting each one is slow. */
function allocate(length: number): Buffer {
  if (length < sharedBytesMin || length > sharedBytesMax) return Buffer.allocUnsafe(length);
  if (slab === undefined || slabUsed + length > slabBytes) {
    slab = Buffer.allocUnsafeSlow(slabBytes).buffer;
    slabUsed = 0;
  }
  slabUsed += length;
  return viewOf(slab, slabUsed - length, length);
}

/** A copy of a part of `readBuffer`. */
export function copyOfRead(start: number, end: number): Buffer {
  const chunk = allocate(end - start);
  chunk.set(viewOf(memory, start, end - start));
  return chunk;
}

export interface InPlaceReader {
  /** The bytes are at the beginning of `readBuffer`, until this call returns. */
  onRead(length: number): void;
}

const readerSetters = new WeakMap<net.Socket, (reader: InPlaceReader) => void>();

/** If the socket is read into `readBuffer`, `reader` replaces its event `data` from now on. */
export function readInPlace(socket: net.Socket, reader: InPlaceReader): void {
  readerSetters.get(socket)?.(reader);
}

type SocketInside = net.Socket & { _handle?: { useUserBuffer?: unknown } | null };

/**
 * Takes over an accepted, paused connection, and returns its new socket. Node.js has the option
 * `onread` for connections that it opens, and none for those that it accepts: only a socket that is
 * made from the handle can have it.
 */
export function readThroughBuffer(accepted: SocketInside): net.Socket {
  if (typeof accepted._handle?.useUserBuffer !== 'function') return accepted.resume();
  const handle = accepted._handle;
  accepted._handle = null;
  accepted.destroy();
  const { allowHalfOpen } = accepted;
  let reader: InPlaceReader | undefined;
  const options = {
    handle,
    allowHalfOpen,
    onread: {
      buffer: readBuffer,
      callback(length: number): boolean {
        if (reader === undefined) socket.emit('data', copyOfRead(0, length));
        else reader.onRead(length);
        return true;
      },
    },
  };
  const socket = new net.Socket(options as net.SocketConstructorOpts);
  readerSetters.set(socket, (given) => {
    reader = given;
  });
  return socket;
}
