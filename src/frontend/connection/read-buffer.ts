// All clients' sockets are read into one buffer. Otherwise Node.js allocates 64 KiB for each read
// and passes the bytes through a stream, which takes a sixth of the time of a short command.

import { Buffer } from 'node:buffer';
import type net from 'node:net';
import { readIntoBuffer } from '../../../raft/internal.js';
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

/** Starts to read an accepted, paused socket. It emits `data` until `readInPlace` is called. */
export function readThroughBuffer(socket: net.Socket): net.Socket {
  let reader: InPlaceReader | undefined;
  readIntoBuffer(socket, readBuffer, (length) => {
    if (reader === undefined) socket.emit('data', copyOfRead(0, length));
    else reader.onRead(length);
  });
  readerSetters.set(socket, (given) => {
    reader = given;
  });
  return socket.resume();
}
