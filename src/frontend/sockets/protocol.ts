// How a connection on the main thread talks to the worker that has its socket.
//
//   client ═ HostedSocket (worker) ═ a stream of the channel ═ RemoteSocket ─ Connection

import type { PassingAddress } from '../../threads/index.js';
import type { ClientCertificate } from '../tls/handshakes.js';

export const recordKind = {
  data: 0,
  /** To the worker: answer `synced` when the kernel has all earlier data. */
  sync: 1,
  synced: 2,
  /** To the worker: read another `creditBytes`. It reads nothing without credit. */
  credit: 3,
  /** From the worker: the client has ended its side. To it: close after the last write. */
  end: 4,
  /** To the worker: close at once. From it: the descriptor is closed. */
  close: 5,
  /** The worker returns it at once. Unlike `sync`, it does not wait for a slow client. */
  ping: 6,
} as const;

export const creditBytes = 32 * 1024;

export interface TlsStart {
  /** What the main thread has read. */
  readonly first: Buffer;
  readonly asksForCertificate: boolean;
}

/** Served by the worker. */
export interface SocketCalls {
  receiveSockets(address: PassingAddress): Promise<void>;
  /**
   * Resolves when the socket has arrived and any handshake is complete; to undefined if it was
   * closed before. Rejects when the handshake fails.
   */
  adopt(stream: number, tls: TlsStart | undefined): Promise<ClientCertificate | undefined>;
  /** The socket could not be sent. */
  abandon(stream: number): void;
}
