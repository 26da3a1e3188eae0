// The sockets of the HTTP port: with TLS or without by the first byte, as at the ports for clients,
// and with limits, so that nobody who connects takes much from the server or keeps others out.

import http from 'node:http';
import net from 'node:net';
import { nodeDescriptors } from '../../raft/internal.js';
import { handshakeByte, listenAt, shakeHands } from '../frontend/index.js';
import { addressText, type BindAddress, listenOnEach } from '../options/index.js';
import type { HttpAnswer } from './http-answer.js';

export interface HttpPortOptions {
  readonly addresses: readonly BindAddress[];
  readonly port: number;
  /** Read for each connection. Undefined: there is no TLS. */
  readonly tls: () => Parameters<typeof shakeHands>[2] | undefined;
  /** Never rejects. */
  readonly answer: (request: http.IncomingMessage) => Promise<HttpAnswer>;
  readonly onWarning: (text: string, fields: object) => void;
  /** For tests. */
  readonly limits?: typeof httpLimits;
}

export const httpLimits = {
  /** Beyond it, the connection whose last request is the oldest is closed. */
  connectionsMax: 128,
  /** For a connection to send its first request, and for an answer to be made and taken. */
  requestMs: 10_000,
  /** Between two requests. Prometheus scrapes once a minute by default. */
  idleMs: 90_000,
  /** Requests that were sent without waiting for the answers. */
  pipelinedMax: 8,
};

const headerBytesMax = 16 * 1024;

/**
 * No other site may frame, embed or read an answer, and the dashboard loads nothing from elsewhere.
 */
const commonHeaders = {
  'cache-control': 'no-store',
  'content-security-policy':
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; " +
    "connect-src 'self'; frame-ancestors 'none'",
  'cross-origin-opener-policy': 'same-origin',
  'cross-origin-resource-policy': 'same-origin',
  'referrer-policy': 'no-referrer',
  'x-content-type-options': 'nosniff',
};

interface Visitor {
  readonly socket: net.Socket;
  timer: NodeJS.Timeout | undefined;
  openRequests: number;
}

export class HttpPort {
  readonly #options: HttpPortOptions;
  readonly #limits: typeof httpLimits;
  /** It listens nowhere, and is handed the sockets. */
  readonly #http: http.Server;
  #listeners: readonly net.Server[] = [];
  /** In the order of their last requests, or of their arrival if they have sent none. */
  readonly #visitors = new Set<Visitor>();
  readonly #bySocket = new WeakMap<net.Socket, Visitor>();

  /** Rejects with the error of the network. */
  static async listen(options: HttpPortOptions): Promise<HttpPort> {
    const port = new HttpPort(options);
    port.#listeners = await listenOnEach(options.addresses, {
      listen: (host) => port.#listenOn(host),
      close: (listener) => listener.close(),
      onSkipped: (host, reason) =>
        options.onWarning('skipping an unavailable address of http-bind', { host, reason }),
    });
    return port;
  }

  private constructor(options: HttpPortOptions) {
    this.#options = options;
    this.#limits = options.limits ?? httpLimits;
    // The timers of this file replace those of Node.js.
    const settings = {
      maxHeaderSize: headerBytesMax,
      keepAliveTimeout: 0,
      requireHostHeader: false,
    };
    this.#http = http.createServer(settings, (request, response) => this.#serve(request, response));
    // Node.js would answer an unknown `Expect` itself, past the limit of `pipelinedMax`.
    this.#http.on('checkExpectation', (request, response) => this.#serve(request, response));
  }

  /** As `host:port`. */
  get addresses(): readonly string[] {
    return this.#listeners.map((listener) => {
      const { address: host, port } = listener.address() as net.AddressInfo;
      return addressText({ host, port });
    });
  }

  close(): void {
    for (const listener of this.#listeners) listener.close();
    for (const { socket } of this.#visitors) socket.destroy();
  }

  async #listenOn(host: string): Promise<net.Server> {
    const { port, onWarning } = this.#options;
    const listener = net.createServer({ noDelay: true }, (socket) => this.#accept(socket));
    await listenAt(listener, host, port);
    listener.on('error', ({ message: reason }) =>
      onWarning('cannot accept a connection at the HTTP port', { reason }),
    );
    return listener;
  }

  #accept(socket: net.Socket): void {
    nodeDescriptors.countSocket(socket);
    // The newcomer stays: those who hang must not make a health check fail. Where descriptors are
    // short, a few connections have to do.
    const max = nodeDescriptors.hasRoomFor('client') ? this.#limits.connectionsMax : 4;
    for (const oldest of this.#visitors) {
      if (this.#visitors.size < max) break;
      this.#end(oldest);
    }
    const visitor: Visitor = { socket, timer: undefined, openRequests: 0 };
    this.#putLast(visitor);
    this.#allow(visitor, this.#limits.requestMs);
    socket.on('error', () => socket.destroy());
    socket.once('close', () => this.#end(visitor));
    socket.once('data', (first: Buffer) => this.#onFirst(visitor, first));
  }

  #onFirst(visitor: Visitor, first: Buffer): void {
    const { socket } = visitor;
    if (first[0] !== handshakeByte) {
      socket.pause();
      socket.unshift(first);
      this.#handOver(visitor, socket);
      socket.resume();
      return;
    }
    const tls = this.#options.tls();
    // OpenSSL calls this answer a "wrong version number", which is known to mean: there is no TLS.
    if (tls === undefined) return void socket.end('HTTP/1.1 400 Bad Request\r\n\r\n');
    shakeHands(socket, first, tls, (secured) => {
      if (secured instanceof Error) this.#end(visitor);
      else this.#handOver(visitor, secured);
    });
  }

  #handOver(visitor: Visitor, socket: net.Socket): void {
    this.#bySocket.set(socket, visitor);
    this.#http.emit('connection', socket);
  }

  async #serve(request: http.IncomingMessage, response: http.ServerResponse): Promise<void> {
    const visitor = this.#bySocket.get(request.socket)!;
    const { requestMs, idleMs, pipelinedMax } = this.#limits;
    visitor.openRequests += 1;
    if (visitor.openRequests > pipelinedMax) return this.#end(visitor);
    this.#putLast(visitor);
    this.#allow(visitor, requestMs);
    response.once('finish', () => {
      visitor.openRequests -= 1;
      if (visitor.openRequests === 0) this.#allow(visitor, idleMs);
    });
    const { status, type, body, headers } = await this.#options.answer(request);
    const { 'content-length': length = '0', 'transfer-encoding': encoding } = request.headers;
    const hasBody = length !== '0' || encoding !== undefined;
    response.writeHead(status, {
      ...commonHeaders,
      ...headers,
      'content-type': type,
      'content-length': Buffer.byteLength(body),
      // A body that was not read may never end.
      ...(hasBody && !request.readableEnded && { connection: 'close' }),
    });
    response.end(body);
  }

  /** The connection is closed after this time, unless it gets more. */
  #allow(visitor: Visitor, milliseconds: number): void {
    if (visitor.socket.destroyed) return;
    clearTimeout(visitor.timer);
    visitor.timer = setTimeout(() => this.#end(visitor), milliseconds);
  }

  /**
   * A request does this, and its answer does not. Otherwise connections that were answered late,
   * and are now idle, would outlast newer ones that still wait for their answers.
   */
  #putLast(visitor: Visitor): void {
    if (visitor.socket.destroyed) return;
    this.#visitors.delete(visitor);
    this.#visitors.add(visitor);
  }

  #end(visitor: Visitor): void {
    clearTimeout(visitor.timer);
    this.#visitors.delete(visitor);
    visitor.socket.destroy();
  }
}
