// TCP connections between processes, as they are. `nodejs-encryption.ts` encrypts them.

import net from 'node:net';
import type { Connection, Listener, Network } from './effects.js';
import { nodeTimers } from './nodejs.js';
import { nodeDescriptors } from './nodejs-descriptors.js';
import { readIntoBuffer } from './nodejs-internals.js';
import { peerLookup } from './nodejs-names.js';

/** A record of TLS, and what Node.js reads at once without TLS. */
const encryptedPieceBytes = 16 * 1024;
const plainPieceBytes = 64 * 1024;

interface Address {
  readonly host: string;
  readonly port: number;
}

const connectTimeoutMs = 3_000;
/** Buffers up to this total size are joined in Node's pool, which avoids a vectored write. */
const joinedBytesMax = 4000;
const lookup = peerLookup(nodeTimers);

export const nodeNetwork: Network = {
  listen(address, onConnection, done) {
    listenForSockets(address, (socket) => onConnection(new NodeConnection(socket)), done);
  },
  connect(address, done) {
    connectSocket(address, (error, socket) => {
      if (error !== undefined) done(error, undefined);
      else done(undefined, new NodeConnection(socket!));
    });
  },
};

export function listenForSockets(
  address: Address,
  onSocket: (socket: net.Socket) => void,
  done: (error: Error | undefined, listener: Listener | undefined) => void,
): void {
  const server = net.createServer({ noDelay: true }, (socket) => {
    if (!nodeDescriptors.hasRoomFor('peer')) return void socket.destroy();
    nodeDescriptors.countSocket(socket);
    onSocket(socket);
  });
  const onError = (error: Error): void => done(error, undefined);
  server.once('error', onError);
  // Without this, `::` would also take all IPv4 addresses, and leave none for another listener.
  server.listen({ ...address, ipv6Only: true }, () => {
    server.off('error', onError);
    // A single connection could not be accepted, for example for lack of descriptors. The peer
    // tries again.
    server.on('error', () => {});
    const bound = server.address() as net.AddressInfo;
    done(undefined, { port: bound.port, close: () => server.close() });
  });
}

/** Calls back once. */
export function connectSocket(
  address: Address,
  done: (error: Error | undefined, socket: net.Socket | undefined) => void,
): void {
  const socket = net.connect({ ...address, lookup, noDelay: true });
  // For a host with several addresses the error has no text, only a code.
  const onError = (error: NodeJS.ErrnoException): void =>
    done(error.message === '' ? new Error(error.code) : error, undefined);
  socket.once('error', onError);
  // Where packets are dropped silently, the kernel would try for two minutes at growing intervals.
  socket.setTimeout(connectTimeoutMs, () => socket.destroy(new Error('it does not answer')));
  socket.once('connect', () => {
    socket.setTimeout(0);
    socket.off('error', onError);
    nodeDescriptors.countSocket(socket);
    done(undefined, socket);
  });
}

export class NodeConnection implements Connection {
  readonly key: Buffer | undefined;
  readonly #socket: net.Socket;
  #reason = 'the other side closed the connection';

  constructor(socket: net.Socket, key?: Buffer) {
    this.key = key;
    this.#socket = socket;
    // A reset or a broken pipe, after which Node.js closes the socket, or an error of TLS, after
    // which it does not.
    socket.on('error', (error) => {
      this.#reason = error.message;
      socket.destroy();
    });
  }

  write(buffers: readonly Buffer[], sent: () => void): void {
    // Most messages have no entries, and need not pass through the stream's queue.
    if (buffers.length === 1) return void this.#socket.write(buffers[0]!, () => sent());
    if (byteLengthOf(buffers) <= joinedBytesMax) {
      return void this.#socket.write(Buffer.concat(buffers), () => sent());
    }
    this.#socket.cork();
    for (const [at, buffer] of buffers.entries()) {
      if (at === buffers.length - 1) this.#socket.write(buffer, () => sent());
      else this.#socket.write(buffer);
    }
    this.#socket.uncork();
  }

  onData(callback: (chunk: Buffer) => void): void {
    this.#socket.on('data', callback);
  }

  /**
   * Otherwise Node.js allocates memory for each piece and passes it through a stream. With the
   * short pieces of TLS, that is most of what encryption costs the receiver.
   */
  reuseChunks(): void {
    const socket = this.#socket;
    const buffer = Buffer.allocUnsafeSlow(
      'encrypted' in socket ? encryptedPieceBytes : plainPieceBytes,
    );
    readIntoBuffer(socket, buffer, (length) => {
      const chunk = buffer.subarray(0, length);
      // What the stream still holds has to come first.
      if (socket.readableLength > 0 || !socket.readableFlowing) socket.push(Buffer.from(chunk));
      else socket.emit('data', chunk);
    });
  }

  onClose(callback: (reason: string) => void): void {
    this.#socket.once('close', () => callback(this.#reason));
  }

  destroy(reason = 'closed from this side'): void {
    this.#reason = reason;
    this.#socket.destroy();
  }
}

function byteLengthOf(buffers: readonly Buffer[]): number {
  return buffers.reduce((sum, { length }) => sum + length, 0);
}
