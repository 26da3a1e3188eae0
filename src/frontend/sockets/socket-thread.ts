// A worker thread, as a port that gives it sockets sees it.

import type { Socket } from 'node:net';
import { type Caller, type Calls, SocketSender } from '../../threads/index.js';
import type { Connection } from '../connection/connection.js';
import { takeHandle } from '../connection/read-buffer.js';
import type { ClientCertificate } from '../tls/handshakes.js';
import type { SocketCalls, TlsStart } from './protocol.js';
import { RemoteSocket } from './remote-socket.js';

export class SocketThread {
  readonly #worker: Caller<SocketCalls>;
  readonly #sender: SocketSender;
  #count = 0;

  /** Rejects where sockets cannot be passed. */
  static async open(calls: Calls): Promise<SocketThread> {
    const worker = calls.to<SocketCalls>();
    const sender = await SocketSender.open((address) => worker.call('receiveSockets', address));
    return new SocketThread(worker, sender);
  }

  private constructor(worker: Caller<SocketCalls>, sender: SocketSender) {
    this.#worker = worker;
    this.#sender = sender;
  }

  get count(): number {
    return this.#count;
  }

  /**
   * Moves the socket to the worker, which reads nothing until `remote.start`. Resolves to undefined
   * when the connection has closed, and rejects when the TLS handshake fails.
   */
  async take(
    connection: Connection,
    socket: Socket,
    tls?: TlsStart,
  ): Promise<{ remote: RemoteSocket; certificate: ClientCertificate } | undefined> {
    const worker = this.#worker;
    this.#count += 1;
    const remote = new RemoteSocket(worker.channel, connection, () => {
      this.#count -= 1;
      // It has no handle any more, but stands for the descriptor in the process' count.
      socket.destroy();
    });
    const { stream } = remote;
    const adopted = worker.call('adopt', stream, tls);
    this.#sender.send(stream, takeHandle(socket.pause()), () => worker.notify('abandon', stream));
    connection.continueOver(remote, remote);
    const certificate = await adopted;
    return certificate === undefined || remote.destroyed ? undefined : { remote, certificate };
  }
}
