// The connection on which this server passes messages to another one. It is dialled again whenever
// it is lost. Messages that were under way then are lost, and so are those that come before it is
// open again: they do not wait for a server.
//
//   dialling ──▶ open ──▶ waiting ──▶ dialling …

import assert from 'node:assert/strict';
import { type Connection, Silence, type Timers } from '../../raft/internal.js';
import { MalformedReplyError, type Reply, unpackReply } from '../../resp/internal.js';
import { FrameError, FrameReader, numberedFrames } from '../link/index.js';
import { messageKind, pingFrame } from './frames.js';

export interface ServerLinkOptions {
  readonly dial: (
    done: (error: Error | undefined, connection: Connection | undefined) => void,
  ) => void;
  readonly timers: Pick<Timers, 'after'>;
  readonly monotonicMs: () => number;
  readonly onAnswer: (number: number, answer: Reply) => void;
  /** The server owes the answers to these questions and to those between them, and gives none. */
  readonly onLost: (first: number, last: number) => void;
  /** The server is running a long command. */
  readonly isBusy: (nowMs: number) => boolean;
  readonly onEvent: (level: 'info' | 'warn', text: string, fields: object) => void;
}

const redialMsMin = 100;
const redialMsMax = 5_000;
/** A server that was sent something and is silent for this long is given up. */
const silenceMsMax = 3_000;
/** The time between two calls of `tick`. */
export const serverTickMs = 1_000;
/** Bytes that the other server has not taken yet. Beyond this, messages for it are dropped. */
const unsentBytesMax = 64 * 1024 * 1024;

export class ServerLink {
  readonly #options: ServerLinkOptions;
  #connection: Connection | undefined;
  /** The frames that are to be sent when the first connection is open. */
  #held: Buffer[] = [];
  #heldBytes = 0;
  /** The last attempt failed, or the connection was lost since. */
  #isDoubtful = false;
  #isStopped = false;
  #redialMs = redialMsMin;
  #cancelRedial: (() => void) | undefined;
  #unsentBytes = 0;
  #isDropping = false;
  /** The time since the other server was sent something, while it has not been heard. */
  readonly #silence: Silence;
  /** The other server was sent something and has not been heard since. */
  #isAnswerDue = false;
  #lastAsked = 0;
  #lastAnswered = 0;

  constructor(options: ServerLinkOptions) {
    this.#options = options;
    this.#silence = new Silence(serverTickMs, options.monotonicMs());
    this.#dial();
  }

  /** Messages reach the server, as far as is known. */
  get isUp(): boolean {
    return !this.#isDoubtful;
  }

  /** The next frames have a question with this number. Only while `isUp`. */
  expectAnswer(number: number): void {
    assert(number > this.#lastAsked, 'Questions are numbered in ascending order');
    // It was not asked the questions in between.
    if (this.#lastAnswered === this.#lastAsked) this.#lastAnswered = number - 1;
    this.#lastAsked = number;
  }

  send(frames: Buffer): void {
    const connection = this.#connection;
    if (connection !== undefined) return this.#write(connection, frames);
    if (this.#isDoubtful) return;
    if (this.#heldBytes > unsentBytesMax) return this.#drop();
    this.#held.push(frames);
    this.#heldBytes += frames.length;
  }

  /** The server is there again: it has connected to this one. */
  hurry(): void {
    if (this.#cancelRedial === undefined) return;
    this.#cancelRedial();
    this.#dial();
  }

  /** Called regularly. */
  tick(): void {
    const connection = this.#connection;
    const nowMs = this.#options.monotonicMs();
    this.#silence.check(nowMs);
    if (connection === undefined || !this.#isAnswerDue) return;
    const isLate = this.#silence.isLongerThan(silenceMsMax, nowMs);
    if (isLate && !this.#options.isBusy(nowMs)) connection.destroy();
    else connection.write([pingFrame()], ignore);
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancelRedial?.();
    this.#connection?.destroy();
  }

  #write(connection: Connection, frames: Buffer): void {
    if (this.#unsentBytes > unsentBytesMax) return this.#drop();
    this.#isDropping = false;
    if (!this.#isAnswerDue) this.#silence.end(this.#options.monotonicMs());
    this.#isAnswerDue = true;
    this.#unsentBytes += frames.length;
    connection.write([frames], () => {
      this.#unsentBytes -= frames.length;
    });
  }

  #drop(): void {
    if (this.#isDropping) return;
    this.#isDropping = true;
    const fields = { unsentBytes: this.#unsentBytes + this.#heldBytes };
    this.#options.onEvent('warn', 'dropping messages for a server that reads too slowly', fields);
  }

  // ---------------------------------------------------------------------------- connecting

  #dial(): void {
    this.#cancelRedial = undefined;
    this.#options.dial((error, connection) => {
      if (this.#isStopped) return connection?.destroy();
      if (error !== undefined) return this.#lose();
      this.#open(connection!);
    });
  }

  #open(connection: Connection): void {
    const reader = new FrameReader(numberedFrames);
    this.#connection = connection;
    this.#isDoubtful = false;
    this.#redialMs = redialMsMin;
    this.#isAnswerDue = false;
    this.#options.onEvent('info', 'passing messages to a server', {});
    connection.onClose((reason) => {
      this.#connection = undefined;
      if (this.#isStopped) return;
      this.#options.onEvent('info', 'lost the connection for messages to a server', { reason });
      this.#lose();
    });
    connection.onData((chunk) => {
      this.#isAnswerDue = false;
      try {
        reader.feed(chunk, ({ kind, number, body }) => {
          if (kind === messageKind.answer) this.#onAnswer(number, unpackReply(body));
          else if (kind !== messageKind.pong) throw new FrameError(`a frame is of kind ${kind}`);
        });
      } catch (error) {
        if (!(error instanceof FrameError || error instanceof MalformedReplyError)) throw error;
        connection.destroy();
      }
    });
    const held = this.#held;
    this.#held = [];
    this.#heldBytes = 0;
    for (const frames of held) this.#write(connection, frames);
  }

  #onAnswer(number: number, answer: Reply): void {
    this.#lastAnswered = number;
    this.#options.onAnswer(number, answer);
  }

  #lose(): void {
    this.#isDoubtful = true;
    this.#held = [];
    this.#heldBytes = 0;
    this.#cancelRedial = this.#options.timers.after(this.#redialMs, () => this.#dial());
    this.#redialMs = Math.min(2 * this.#redialMs, redialMsMax);
    const first = this.#lastAnswered + 1;
    this.#lastAnswered = this.#lastAsked;
    this.#options.onLost(first, this.#lastAsked);
  }
}

function ignore(): void {}
