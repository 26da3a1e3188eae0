// One connection of a client: it sends requests and matches the replies by their order.
//
//   answered │ under way │ not sent yet
//            ^ first     ^ sent         ^ end
//
// A lost connection is opened again until that succeeds. The outcome of requests that were under
// way on it is unknown; requests that were not sent yet wait, as they would in a client of a
// program.

import type { Socket } from 'node:net';
import { encodeReply } from '../../resp/internal.js';
import { connectTo, type Endpoint } from '../../src/client/index.js';
import { ReplyScanner } from './reply-scanner.js';
import { Request, type Traffic } from './traffic.js';

export type Address = Endpoint;

/** Receives the outcome of requests. */
export interface Listener {
  /** `reply` has just ended. */
  onReply(request: Request, reply: ReplyScanner, nowMs: number): void;
  /** Called after the replies of one read. */
  onReplies(nowMs: number): void;
  /** The connection ended before `request`, which was sent, had a reply. */
  onLost(request: Request, nowMs: number): void;
  /** Called after `onLost` for each lost request. */
  onClosed(lost: number, nowMs: number): void;
  /** Another attempt to connect has failed. */
  onUnreachable(): void;
}

const reopenPauseMs = 100;
/** Node passes on what was read before it reads again, so one buffer serves all connections. */
const received = Buffer.allocUnsafeSlow(64 * 1024);

export class Connection {
  readonly #address: Address;
  readonly #greetings: readonly (readonly string[])[];
  readonly #traffic: Traffic;
  readonly #listener: Listener;
  readonly #requests: readonly Request[];
  #first = 0;
  #sent = 0;
  #end = 0;
  #socket: Socket | undefined;
  #isOpen = false;
  #isOver = false;

  /**
   * `greetings` are sent before any request. `requestsMax` is the maximum number of requests at a
   * time.
   */
  constructor(
    address: Address,
    greetings: readonly (readonly string[])[],
    traffic: Traffic,
    requestsMax: number,
    listener: Listener,
  ) {
    this.#address = address;
    this.#greetings = greetings;
    this.#traffic = traffic;
    this.#listener = listener;
    this.#requests = Array.from({ length: requestsMax }, () => new Request());
  }

  get isOpen(): boolean {
    return this.#isOpen;
  }

  /**
   * Resolves when the server has answered the greetings. Rejects when it refuses one, or the
   * connection.
   */
  open(): Promise<void> {
    const scanner = new ReplyScanner();
    const greetings = this.#greetings;
    return new Promise((resolve, reject) => {
      let greetingsLeft = greetings.length;
      let reason = new Error('the server closed the connection');
      const onGreeting = (length: number): void => {
        let at = 0;
        while (at < length && greetingsLeft > 0) {
          at = scanner.next(received, at, length);
          if (at < 0) return;
          greetingsLeft -= 1;
          if (scanner.errorText !== undefined) {
            socket.destroy(new Error(scanner.errorText));
            return;
          }
        }
        if (greetingsLeft > 0) return;
        this.#isOpen = true;
        resolve();
      };
      const onRead = (length: number): boolean => {
        if (this.#isOpen) this.#onRead(scanner, length);
        else onGreeting(length);
        return true;
      };
      const socket = connectTo(this.#address, { buffer: received, callback: onRead });
      this.#socket = socket;
      socket.on('error', (error) => {
        reason = error;
      });
      socket.on('close', () => {
        reject(reason);
        if (this.#isOpen) this.#onClosed();
      });
      socket.write(Buffer.concat(greetings.map((words) => encodeReply(words, 2))));
    });
  }

  /** Tries until the connection is open, and then sends what was added meanwhile. */
  openInTime(): void {
    this.open().then(
      () => this.flush(),
      () => {
        if (this.#isOver) return;
        this.#listener.onUnreachable();
        setTimeout(() => {
          if (!this.#isOver) this.openInTime();
        }, reopenPauseMs);
      },
    );
  }

  /** The request is sent by the next `flush`. */
  push(request: Request): void {
    this.#at(this.#end).become(request);
    this.#end += 1;
  }

  /** Sends what was added in one write. */
  flush(): void {
    if (this.#sent === this.#end || !this.#isOpen) return;
    for (; this.#sent < this.#end; this.#sent += 1) this.#traffic.add(this.#at(this.#sent));
    this.#traffic.writeTo(this.#socket!);
  }

  /** Hands over what was not sent yet. */
  takeUnsent(take: (request: Request) => void): void {
    const end = this.#end;
    this.#end = this.#sent;
    for (let at = this.#sent; at < end; at += 1) take(this.#at(at));
  }

  /** Hands over what has no reply. */
  takeAll(take: (request: Request) => void): void {
    for (; this.#first < this.#end; this.#first += 1) take(this.#at(this.#first));
    this.#sent = this.#end;
  }

  close(): void {
    this.#isOver = true;
    this.#socket?.destroy();
  }

  #at(number: number): Request {
    return this.#requests[number % this.#requests.length]!;
  }

  #onRead(scanner: ReplyScanner, length: number): void {
    const nowMs = performance.now();
    let at = scanner.next(received, 0, length);
    while (at >= 0) {
      const request = this.#at(this.#first);
      this.#first += 1;
      this.#listener.onReply(request, scanner, nowMs);
      at = scanner.next(received, at, length);
    }
    this.#listener.onReplies(nowMs);
  }

  #onClosed(): void {
    this.#isOpen = false;
    if (this.#isOver) return;
    const nowMs = performance.now();
    const lost = this.#sent - this.#first;
    for (; this.#first < this.#sent; this.#first += 1) {
      this.#listener.onLost(this.#at(this.#first), nowMs);
    }
    this.#listener.onClosed(lost, nowMs);
    this.openInTime();
  }
}
