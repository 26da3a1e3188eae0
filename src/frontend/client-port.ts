// The port for clients: accepts connections and closes idle ones. `waiting-connections.ts` manages
// those that wait.

import net from 'node:net';
import type { Duplex } from 'node:stream';
import { nodeClock, nodeDescriptors, nodeTimers, WarningLimit } from '../../raft/internal.js';
import type { PendingRead } from '../link/index.js';
import {
  addressText,
  type BindAddress,
  listenOnEach,
  outputLimitsOf,
  type ServerOptions,
} from '../options/index.js';
import { ProcessCounter } from '../threads/index.js';
import type { KnownUser } from '../users/index.js';
import { type PortOfClients, takeUser } from './acl/user-changes.js';
import { Connection, type ConnectionOwner } from './connection/connection.js';
import { readThroughBuffer } from './connection/read-buffer.js';
import { Session } from './connection/session.js';
import type { Dispatcher } from './dispatcher.js';
import { type PresentCertificates, type TlsSettings, takeFirstBytes } from './tls/first-bytes.js';
import type { WaitingConnections } from './waiting-connections.js';

/** What a port needs in a server with several threads. */
export interface PortThreads {
  /** Applies the options and users that other threads have changed. */
  catchUp(): void;
}

export interface ConsoleClient {
  readonly socket: Duplex & Pick<net.Socket, 'destroySoon'>;
  /** The browser's connection, whose addresses CLIENT LIST and the logs show. */
  readonly origin: net.Socket;
  readonly user: KnownUser;
}

export interface ClientPortOptions extends PortOfClients {
  readonly threads?: PortThreads | undefined;
  readonly addresses: readonly BindAddress[];
  readonly port: number;
  /** The ids of clients rise from here. Omitted: from 1. */
  readonly firstId?: number;
  /** Read for each use, because CONFIG SET changes them. */
  readonly settings: Readonly<
    Pick<
      ServerOptions,
      'clientOutputBufferLimit' | 'maxclients' | 'timeout' | 'tcpKeepalive' | keyof TlsSettings
    >
  >;
  /** Undefined when the server has no certificate, and so no TLS. */
  readonly certificates: PresentCertificates | undefined;
  /** The open connections. Kept up to date here. */
  readonly clients: Set<Connection>;
  readonly waiting: WaitingConnections;
  /** Runs reads that had waited until their client took earlier replies. */
  readonly runReads: (reads: readonly PendingRead[]) => void;
  readonly onEvent: (level: 'info' | 'warn', text: string, fields: object) => void;
}

/** How often to look for idle connections: the unit of `timeout`. */
const idleCheckMs = 1000;

/** Clients at all ports of this process. */
const clientCount = new ProcessCounter('holt clients');

export class ClientPort {
  readonly #options: ClientPortOptions;
  /** One for all connections: V8 inlines a call only when it always reaches the same function. */
  readonly #owner: ConnectionOwner;
  /** One for each address. */
  #servers: readonly net.Server[] = [];
  #dispatcher: Dispatcher | undefined;
  #cancelIdleChecks: (() => void) | undefined;
  #endUsers: (() => void) | undefined;
  #nextId: number;
  readonly #warnings = new WarningLimit(() => nodeClock.monotonicMs());

  constructor(options: ClientPortOptions) {
    this.#options = options;
    this.#owner = this.#makeOwner();
    this.#nextId = options.firstId ?? 1;
  }

  /** Resolves when clients can connect. */
  async listen(dispatcher: Dispatcher): Promise<void> {
    this.#dispatcher = dispatcher;
    this.#servers = await this.#listenAt(this.#options.port);
    this.#cancelIdleChecks = nodeTimers.every(idleCheckMs, () => this.#checkIdle());
    this.#endUsers = this.#options.users.onChange(() => {
      for (const connection of [...this.#options.clients]) takeUser(connection, this.#options);
    });
  }

  /** Accepts clients at another port as well, until the returned function is called. */
  async listenAlso(port: number): Promise<() => void> {
    const added = await this.#listenAt(port);
    this.#servers = [...this.#servers, ...added];
    return () => {
      this.#servers = this.#servers.filter((server) => !added.includes(server));
      for (const server of added) server.close();
    };
  }

  #listenAt(port: number): Promise<readonly net.Server[]> {
    const { addresses, onEvent } = this.#options;
    return listenOnEach(addresses, {
      listen: (host) => this.#listenOn(host, port),
      close: (server) => server.close(),
      onSkipped: (host, reason) =>
        onEvent('warn', 'skipping an unavailable address for clients', { host, port, reason }),
    });
  }

  async #listenOn(host: string, port: number): Promise<net.Server> {
    const options = { noDelay: true, allowHalfOpen: true, pauseOnConnect: true };
    const server = net.createServer(options, (socket) => this.#onSocket(readThroughBuffer(socket)));
    await listenAt(server, host, port);
    // One connection could not be accepted.
    server.on('error', ({ message: reason }) =>
      this.#options.onEvent('warn', 'cannot accept a connection of a client', { reason }),
    );
    return server;
  }

  /** The addresses on which it listens, as `host:port`. */
  get addresses(): readonly string[] {
    return this.#servers.map((server) => {
      const { address, port } = server.address() as net.AddressInfo;
      return addressText({ host: address, port });
    });
  }

  /** Serves a client of the web console. Returns false if there are too many clients. */
  acceptConsole({ socket, origin, user }: ConsoleClient): boolean {
    const { statistics, settings, clients } = this.#options;
    statistics.connectionsReceived += 1;
    if (clientCount.add(1) > settings.maxclients) {
      clientCount.add(-1);
      statistics.connectionsRejected += 1;
      return false;
    }
    const session = this.#newSession(origin, user, true);
    session.isConsole = true;
    session.name = 'console';
    // Only `takeFirst` needs more than a stream, and it leaves these clients alone.
    clients.add(new Connection(socket as net.Socket, session, this.#owner));
    return true;
  }

  /** Accepts no more connections. */
  stopListening(): void {
    for (const server of this.#servers) server.close();
  }

  /** Accepts no more commands. Each connection ends when its commands are answered. */
  endAll(): void {
    this.stopListening();
    for (const connection of this.#options.clients) {
      connection.session.isClosing = true;
      connection.flush();
    }
  }

  closeAll(): void {
    this.#cancelIdleChecks?.();
    this.#endUsers?.();
    this.#options.waiting.stop();
    this.stopListening();
    for (const connection of this.#options.clients) {
      connection.flush();
      connection.destroy();
    }
  }

  /**
   * Counts checks instead of reading a clock for each chunk that arrives. A client that waits for a
   * reply is not idle.
   */
  #checkIdle(): void {
    const { settings, statistics, clients } = this.#options;
    for (const connection of clients) {
      if (connection.session.subscriptions !== undefined) this.#limitBacklog(connection);
    }
    if (settings.timeout === 0) return;
    for (const connection of clients) {
      const { isMonitor, subscriptions } = connection.session;
      if (connection.isWaiting || isMonitor || subscriptions !== undefined) continue;
      if (connection.session.isReplica) continue;
      connection.idleChecks += 1;
      if (connection.idleChecks <= settings.timeout) continue;
      statistics.idleClientsClosed += 1;
      connection.destroy();
    }
  }

  /** Cuts off a subscriber that has left too much unread. Publishers do not wait for it. */
  #limitBacklog(connection: Connection): void {
    const { settings, statistics, nowMs, onEvent } = this.#options;
    const { unreadBytes, session } = connection;
    const limits = outputLimitsOf(settings.clientOutputBufferLimit, 'pubsub');
    const isOver = (bytes: number): boolean => bytes > 0 && unreadBytes >= bytes;
    if (!isOver(limits.softBytes)) session.backlogSinceMs = undefined;
    else session.backlogSinceMs ??= nowMs();
    const softMs = nowMs() - (session.backlogSinceMs ?? nowMs());
    if (!isOver(limits.hardBytes) && softMs <= limits.softSeconds * 1000) return;
    statistics.slowSubscribersClosed += 1;
    const { address, name } = session;
    onEvent('warn', 'closing a subscriber that reads too slowly', { address, name, unreadBytes });
    connection.destroy();
  }

  /** For what a client can cause before it has logged in. */
  #warnOfClient(text: string, reason: string, fields: object): void {
    this.#warnings.pass(reason, (omitted) =>
      this.#options.onEvent('warn', text, { ...fields, ...(omitted > 0 && { omitted }) }),
    );
  }

  #onSocket(socket: net.Socket): void {
    const { statistics, settings, users, threads } = this.#options;
    threads?.catchUp();
    statistics.connectionsReceived += 1;
    nodeDescriptors.countSocket(socket);
    if (clientCount.add(1) > settings.maxclients || !nodeDescriptors.hasRoomFor('client')) {
      clientCount.add(-1);
      statistics.connectionsRejected += 1;
      socket.on('error', () => socket.destroy());
      // The socket is not read any more, so its end would not be noticed.
      // One that speaks TLS would take the text for a port without it.
      socket.end(settings.tls === 'required' ? '' : '-ERR max number of clients reached\r\n');
      socket.destroySoon();
      return;
    }
    if (settings.tcpKeepalive > 0) socket.setKeepAlive(true, settings.tcpKeepalive * 1000);
    const session = this.#newSession(socket, users.default, users.default.needsNoPassword);
    this.#options.clients.add(new Connection(socket, session, this.#owner));
  }

  #newSession(socket: net.Socket, user: KnownUser, isAuthenticated: boolean): Session {
    return new Session({
      id: this.#nextId++,
      address: endText(socket.remoteAddress, socket.remotePort),
      localAddress: endText(socket.localAddress, socket.localPort),
      nowMs: this.#options.nowMs(),
      isAuthenticated,
      user,
    });
  }

  #makeOwner(): ConnectionOwner {
    const { statistics, settings, users, threads } = this.#options;
    const onRefused = ({ session: { address } }: Connection, reason: string): void =>
      this.#warnOfClient('refusing a client', reason, { address, reason });
    return {
      takeFirst: (from, raw, first) => {
        const { certificates } = this.#options;
        threads?.catchUp();
        if (raw.destroyed || raw.writableEnded) return true;
        if (from.session.isConsole) return false;
        return takeFirstBytes({ settings, certificates, users, onRefused }, from, raw, first);
      },
      dispatch: (from, args) => this.#dispatcher!.dispatch(from, args),
      batchReads: (from, bytes, length) => this.#dispatcher!.batchReads(from, bytes, length),
      runQueued: (from, args) => this.#dispatcher!.runQueued(from, args),
      runReads: this.#options.runReads,
      onSubscriberFlushed: (subscriber) => this.#limitBacklog(subscriber),
      onClosed: (closed) => {
        clientCount.add(-1);
        this.#options.clients.delete(closed);
        this.#dispatcher!.forget(closed);
        this.#options.waiting.forget(closed);
        this.#options.blocked.forget(closed);
        this.#options.subscriptions.forget(closed.session);
        this.#options.tracking.end(closed.session);
      },
      onProtocolError: ({ session: { address } }, error) => {
        statistics.protocolErrors += 1;
        this.#warnOfClient('closing a client that broke the protocol', error, { address, error });
      },
      onBytesIn: (count) => {
        threads?.catchUp();
        statistics.netInputBytes += count;
        statistics.socketReads += 1;
      },
      onBytesOut: (count) => {
        statistics.netOutputBytes += count;
        statistics.socketWrites += 1;
      },
    };
  }
}

/** For one end of a socket. It has no address any more when the client has already closed it. */
function endText(host = '?', port = 0): string {
  return addressText({ host, port });
}

export function listenAt(server: net.Server, host: string, port: number): Promise<net.Server> {
  return new Promise((resolve, reject) => {
    server.once('error', reject);
    server.listen({ host, port, backlog: 511, ipv6Only: true }, () => {
      server.off('error', reject);
      resolve(server);
    });
  });
}

/** Throws the error that `ClientPort.listen` would throw now, without accepting clients. */
export async function checkPort(addresses: readonly BindAddress[], port: number): Promise<void> {
  const servers = await listenOnEach(addresses, {
    listen: (host) => {
      // A client may connect while the next address is tried, and a server with a client would
      // never close.
      const server = net.createServer((socket) => socket.destroy());
      return listenAt(server, host, port);
    },
    close: (server) => server.close(),
    onSkipped: () => {},
  });
  await Promise.all(
    servers.map((server) => new Promise<void>((resolve) => server.close(() => resolve()))),
  );
}
