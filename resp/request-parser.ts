// Parses the bytes of a connection into commands.
//
// Three parts share the work. The scanner finds the ends of requests and enforces every limit.
// `takeRequests` divides complete, checked requests into arguments. This file connects the two,
// keeps unfinished requests, and lets the connection take commands one at a time.
//
//   feed ─▶ chunks ─▶ scanner ──whole requests──▶ takeRequests ─▶ ready ─▶ next
//                        └─────unfinished tail──▶ HeldBytes ──┘
//
// A chunk usually contains whole requests. Then their arguments are views of it, and nothing is
// copied. Only a request that is cut by the end of a chunk is copied together, as it arrives.
//
// Requests are parsed when a command is asked for, not when bytes arrive. A connection that pauses
// in the middle of a pipeline leaves the rest unparsed, and a pipelined AUTH has been executed
// before the limits for unauthenticated clients are applied to the next command.
//
// Invariants. Only complete multibulk requests that the scanner has checked are divided, so no
// memory is allocated from an announced length. Commands and errors do not depend on how the stream
// was cut into chunks.

import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { Fifo } from './fifo.js';
import { HeldBytes } from './held-bytes.js';
import { splitInlineCommand } from './inline-command.js';
import { takeRequests } from './request-arguments.js';
import { defaultRequestLimits, type RequestLimits, RequestScanner } from './request-scanner.js';

/**
 * Commands that are parsed ahead of the command that was asked for. The smallest request has ten
 * bytes and becomes an array and a buffer object of about 150. Without a limit, the objects of a
 * large chunk would take fifteen times its size before the first command ran.
 */
const commandsAheadMax = 1024;

const noBytes = Buffer.alloc(0);

/** Parses the requests of one connection. */
export class RequestParser {
  readonly #limits: RequestLimits;
  readonly #scanner: RequestScanner;
  #error: string | undefined;

  // Input that has arrived, oldest first: the commands in #ready, the beginning of a request in
  // #held (scanned), #chunk from #position on, and #waiting (neither of them scanned).
  readonly #held = new HeldBytes();
  #chunk: Buffer = noBytes;
  #position = 0;
  readonly #waiting = new Fifo<Buffer>();
  #bufferedBytes = 0;

  /** Commands that were parsed and not taken yet. */
  readonly #ready = new Fifo<Buffer[]>();
  /** Size of the memory behind the commands in #ready; part of #bufferedBytes. */
  #readyBytes = 0;

  /** Limits that are not given are those of `defaultRequestLimits`. */
  constructor(limits: Partial<RequestLimits> = {}) {
    this.#limits = { ...defaultRequestLimits, ...limits };
    this.#scanner = new RequestScanner(this.#limits);
  }

  /**
   * Whether the limits for unauthenticated clients are lifted. False at first; set it at once where
   * no password is required. A change applies to requests that are not parsed yet.
   */
  get authenticated(): boolean {
    return this.#scanner.authenticated;
  }

  set authenticated(value: boolean) {
    this.#scanner.authenticated = value;
  }

  /**
   * Bytes that were received and are still in use. Commands that were parsed together share their
   * memory, so they count until all of them are taken and `next` is called once more. Zero after an
   * error.
   */
  get bufferedBytes(): number {
    return this.#bufferedBytes;
  }

  /** @internal Whether a parsed request is waiting for `next`. */
  get hasNext(): boolean {
    return this.#ready.length > 0;
  }

  /**
   * The protocol error in Redis' words (`Protocol error: invalid bulk length`), or undefined.
   *
   * It is set when `next` has returned every command before it. Send it as `-ERR <error>` and close
   * the connection: the position of the next request is unknown, and later bytes are dropped.
   */
  get error(): string | undefined {
    return this.#ready.length > 0 ? undefined : this.#error;
  }

  /**
   * Takes bytes from the connection. The chunk is kept, not copied, and must not be written into
   * again.
   *
   * No input of a client makes this throw. It does not limit the bytes that are fed either: a
   * connection that stops calling `next` has to pause its socket.
   */
  feed(chunk: Buffer): void {
    if (this.#error !== undefined) return;
    this.#bufferedBytes += chunk.length;
    this.#waiting.push(chunk);
  }

  /**
   * The next command: its name and its arguments, at least one element. Undefined when it has not
   * arrived completely, or when `error` says that there will be no more.
   *
   * The buffers are views of the received chunks. They never change, but even a short one may keep
   * a whole chunk in memory: copy what you keep.
   */
  next(): Buffer[] | undefined {
    if (this.#ready.length === 0) this.#parseAhead();
    return this.#ready.shift();
  }

  /** Puts at least one command into #ready, if a complete one has arrived. */
  #parseAhead(): void {
    this.#releaseReady();
    while (this.#ready.length === 0 && this.#error === undefined) {
      if (this.#position === this.#chunk.length && !this.#nextChunk()) break;
      this.#parseChunk();
    }
    if (this.#error !== undefined) this.#dropRest();
    // Blank lines and similar requests leave no command that could be taken.
    if (this.#ready.length === 0) this.#releaseReady();
  }

  #releaseReady(): void {
    this.#bufferedBytes -= this.#readyBytes;
    this.#readyBytes = 0;
  }

  /** Returns false when there is no chunk. An idle connection then keeps none. */
  #nextChunk(): boolean {
    const chunk = this.#waiting.shift();
    this.#chunk = chunk ?? noBytes;
    this.#position = 0;
    return chunk !== undefined;
  }

  /** Parses a series of multibulk requests, or any other single request. */
  #parseChunk(): void {
    const scanner = this.#scanner;
    const chunk = this.#chunk;
    const start = this.#position;
    const heldBefore = this.#held.byteLength;
    // Without authentication commands are parsed one by one, because executing one may lift the
    // limits for the next.
    const runLengthMax = scanner.authenticated ? commandsAheadMax : 1;

    let end = start;
    let runLength = 0;
    let event = scanner.scan(chunk, end);
    while (event === 'multibulk') {
      end = scanner.position;
      runLength += 1;
      // A request that began in an earlier chunk has to be joined, so it is parsed alone.
      if (runLength === runLengthMax || heldBefore > 0) break;
      event = scanner.scan(chunk, end);
    }
    if (runLength > 0) {
      const requests = this.#take(start, end);
      const requestsEnd = takeRequests(requests, runLength, this.#ready);
      assert.equal(requestsEnd, requests.length, 'The scanner found other ends of requests');
    }

    switch (event) {
      case 'multibulk':
        break;
      case 'inline':
        this.#parseInline(this.#take(end, scanner.position));
        end = scanner.position;
        break;
      case 'ignored':
        this.#held.clear();
        end = scanner.position;
        break;
      case 'needMore':
        if (end < chunk.length) this.#held.push(chunk.subarray(end), scanner.bytesToCome);
        end = chunk.length;
        break;
      case 'error':
        this.#error = scanner.error;
        break;
      default:
        unreachable(event);
    }
    this.#position = end;
    this.#readyBytes += heldBefore + (end - start) - this.#held.byteLength;
  }

  /** The bytes of the current chunk from `start` to `end`, after those that are held. */
  #take(start: number, end: number): Buffer {
    const bytes =
      start === 0 && end === this.#chunk.length ? this.#chunk : this.#chunk.subarray(start, end);
    return this.#held.byteLength > 0 ? this.#held.joinWith(bytes) : bytes;
  }

  #parseInline(line: Buffer): void {
    const args = splitInlineCommand(line);
    this.#error = this.#inlineError(args);
    // A blank line is not a request: redis-cli --pipe sends one before its last command.
    if (this.#error === undefined && args !== undefined && args.length > 0) this.#ready.push(args);
  }

  /**
   * Redis applies none of these limits to inline requests, except for the quotes. Without them
   * here, unauthenticated clients could avoid the limits by lines with many one-letter words.
   */
  #inlineError(args: readonly Buffer[] | undefined): string | undefined {
    const limits = this.#limits;
    if (args === undefined) return 'Protocol error: unbalanced quotes in request';
    if (args.length > limits.argumentsMax) return 'Protocol error: invalid multibulk length';
    if (this.authenticated) return undefined;
    if (args.length > limits.unauthenticatedArgumentsMax) {
      return 'Protocol error: unauthenticated multibulk length';
    }
    if (args.some((arg) => arg.length > limits.unauthenticatedBulkBytesMax)) {
      return 'Protocol error: unauthenticated bulk length';
    }
    return undefined;
  }

  /** After an error only the commands that were already parsed are of use. */
  #dropRest(): void {
    this.#held.clear();
    this.#chunk = noBytes;
    this.#position = 0;
    this.#waiting.clear();
    this.#bufferedBytes = this.#readyBytes;
  }
}

function unreachable(event: never): never {
  throw new Error(`Cannot handle scan event "${event}"`);
}
