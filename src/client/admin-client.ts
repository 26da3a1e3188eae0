// A small RESP2 client for the administration tools: it sends commands and gets their replies in
// order.

import type net from 'node:net';
import type tls from 'node:tls';
import RedisParser from 'redis-parser';
import { encodeReply } from '../../resp/internal.js';
import { connectTo, type Endpoint } from './connect.js';

/** Bulk strings and status replies are text. */
export type AdminReply = string | number | null | readonly AdminReply[];

/** The server refused a command. The message is its reply, `CODE sentence`. */
export class AdminReplyError extends Error {
  /** The first word of the reply, as in `MOVED`. */
  readonly code: string;

  constructor(message: string) {
    super(message);
    this.name = 'AdminReplyError';
    this.code = message.split(' ', 1)[0]!;
  }
}

/** A reply as it was received: bulk strings and status replies are bytes. */
export type RawReply = Buffer | number | null | readonly RawReply[];

/** What a port answers that takes only TLS. */
export const onlyTls = 'this port takes only connections with TLS';

/** As whom a server is asked, and how. */
export interface Access {
  /** Empty: `default`. */
  readonly user?: string;
  /** Empty: none is sent. */
  readonly password: string;
  /** Omitted: without TLS. */
  readonly tls?: tls.ConnectionOptions | undefined;
}

interface Waiting {
  resolve(reply: RawReply): void;
  reject(error: Error): void;
  readonly timer: NodeJS.Timeout | undefined;
}

const connectMs = 5000;
const keepAliveMs = 10_000;

export class AdminClient {
  readonly #socket: net.Socket;
  readonly #answerMs: number;
  /** Commands without a reply yet, oldest first. */
  readonly #waiting: Waiting[] = [];
  #closeReason = new Error('the connection was closed');

  /**
   * Resolves when connected and, with a user or a password, logged in. A command that is not
   * answered within `answerMs` ends the connection, because a later reply could be taken for the
   * reply to another command. With 0 a command may take any time, as a command that blocks does.
   */
  static async connect(
    host: string,
    port: number,
    { user = '', password, tls: secure }: Access = { password: '' },
    answerMs = 0,
  ): Promise<AdminClient> {
    const client = new AdminClient({ host, port, tls: secure }, answerMs);
    await client.connected();
    try {
      if (user !== '') await client.command('AUTH', user, password);
      else if (password !== '') await client.command('AUTH', password);
    } catch (error) {
      client.close();
      throw error;
    }
    return client;
  }

  /** Connects in the background. The first command waits for the connection. */
  constructor(endpoint: Endpoint, answerMs = 0) {
    const socket = connectTo(endpoint);
    this.#socket = socket;
    this.#answerMs = answerMs;
    const parser = new RedisParser({
      returnBuffers: true,
      returnReply: (reply: RawReply) => this.#next()?.resolve(reply),
      returnError: ({ message }: Error) => this.#next()?.reject(new AdminReplyError(message)),
      returnFatalError: () => socket.destroy(new Error('it does not speak the Redis protocol')),
    });
    socket.on('data', (bytes: Buffer) => parser.execute(bytes));
    // Node.js closes the socket by itself, but not after an error of TLS.
    socket.on('error', (error) => {
      this.#closeReason = error;
      socket.destroy();
    });
    socket.on('close', () => {
      while (this.#waiting.length > 0) this.#next()!.reject(this.#closeReason);
    });
    // The kernel notices when the server disappears while a command waits.
    socket.setKeepAlive(true, keepAliveMs);
  }

  /** Waits for the connection. Call it directly after the constructor, if at all. */
  connected(): Promise<void> {
    const socket = this.#socket;
    return new Promise((resolve, reject) => {
      socket.once('close', () => reject(readable(this.#closeReason)));
      socket.setTimeout(connectMs, () => socket.destroy(new Error('it does not answer')));
      socket.once('encrypted' in socket ? 'secureConnect' : 'connect', () => {
        socket.setTimeout(0);
        resolve();
      });
    });
  }

  /** Rejects with `AdminReplyError`, or with the error of the connection. */
  async command(...args: readonly (string | Buffer)[]): Promise<AdminReply> {
    return textReply(await this.#ask(args));
  }

  /** Like `command`, for commands whose reply is a bulk string. */
  async bytes(...args: readonly string[]): Promise<Buffer> {
    const reply = await this.#ask(args);
    if (!Buffer.isBuffer(reply)) throw new Error(`expected bytes, not ${JSON.stringify(reply)}`);
    return reply;
  }

  /** Sends the commands in one write. An error reply is a result, and does not reject. */
  pipeline(
    commands: readonly (readonly (string | Buffer)[])[],
  ): Promise<(RawReply | AdminReplyError)[]> {
    if (commands.length === 0) return Promise.resolve([]);
    return new Promise((resolve, reject) => {
      if (this.#socket.destroyed) return reject(this.#closeReason);
      const replies: (RawReply | AdminReplyError)[] = [];
      const add = (reply: RawReply | AdminReplyError): void => {
        if (replies.push(reply) === commands.length) resolve(replies);
      };
      const onError = (error: Error) =>
        error instanceof AdminReplyError ? add(error) : reject(error);
      const each = { resolve: add, reject: onError, timer: undefined };
      for (let at = 1; at < commands.length; at++) this.#waiting.push(each);
      this.#waiting.push({ ...each, timer: this.#startTimer() });
      // An array of commands, without its first line.
      const bytes = encodeReply(commands, 2);
      this.#socket.write(bytes.subarray(bytes.indexOf('\n') + 1));
    });
  }

  #startTimer(): NodeJS.Timeout | undefined {
    const ms = this.#answerMs;
    if (ms === 0) return undefined;
    return setTimeout(
      () => this.#socket.destroy(new Error(`it does not answer within ${ms} ms`)),
      ms,
    );
  }

  #ask(args: readonly (string | Buffer)[]): Promise<RawReply> {
    return new Promise((resolve, reject) => {
      if (this.#socket.destroyed) return reject(this.#closeReason);
      this.#waiting.push({ resolve, reject, timer: this.#startTimer() });
      this.write(args);
    });
  }

  /**
   * For a command that is answered with bytes outside the protocol, until the connection ends. No
   * other command may be under way, and only `write` may follow.
   */
  stream(...args: readonly string[]): AsyncIterable<Buffer> {
    const input = this.takeInput();
    this.write(args);
    return input;
  }

  /** For a caller that parses all further replies itself, and sends its commands with `write`. */
  takeInput(): AsyncIterable<Buffer> {
    return this.#socket.pause().removeAllListeners('data');
  }

  write(args: readonly (string | Uint8Array)[]): void {
    // A request is an array of bulk strings, so it is encoded like a reply.
    if (!this.isClosed) this.#socket.write(encodeReply(args, 2));
  }

  get isClosed(): boolean {
    return this.#socket.destroyed;
  }

  /** The IP address of the server, while connected. */
  get remoteHost(): string | undefined {
    return this.#socket.remoteAddress;
  }

  close(reason?: Error): void {
    this.#socket.destroy(reason);
  }

  #next(): Waiting | undefined {
    const waiting = this.#waiting.shift();
    clearTimeout(waiting?.timer);
    return waiting;
  }
}

function textReply(reply: RawReply): AdminReply {
  if (Buffer.isBuffer(reply)) return reply.toString();
  return Array.isArray(reply) ? reply.map(textReply) : (reply as number | null);
}

/**
 * OpenSSL puts the places in its own source around the reason. When several addresses fail, the
 * error has a code and no text of its own.
 */
function readable(error: NodeJS.ErrnoException & { readonly reason?: string }): Error {
  const text = error.reason ?? (error.message === '' ? error.code : undefined);
  return text === undefined ? error : new Error(text, { cause: error });
}
