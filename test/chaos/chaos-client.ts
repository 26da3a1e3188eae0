// A client that does what cluster clients do, or a plain one at proxies, on real connections. What
// it hears decides what the history says, as in the simulation:
//
//   a reply                       the operation returned
//   MOVED, CLUSTERDOWN, MISCONF   it certainly had no effect: it is none
//   UNCERTAIN, a connection that  unknown: it stays open to the end
//   ended, no answer in time

import { commandsOf, transactionOf } from '../checkers/transaction.js';
import { randomInteger } from '../faults/seeded-random.js';
import { pause } from '../interop/eventually.js';
import {
  type Answer,
  ConnectionLost,
  ErrorAnswer,
  encodeRequest,
  plain,
  type RespConnection,
} from '../interop/resp-connection.js';
import { openConnection, password } from './chaos-server.js';
import type { Epoch } from './load.js';
import type { Call, Recording } from './recording.js';

/**
 * `writer`: at the replica that leads, which it finds by MOVED. `reader`: at any replica, after
 * READONLY; it writes nothing. `plain`: at any proxy.
 */
export type ClientKind = 'writer' | 'reader' | 'plain';

export interface ClientOptions {
  readonly number: number;
  readonly random: () => number;
  readonly kind: ClientKind;
  /** All where it may try. */
  readonly addresses: () => readonly string[];
  readonly epoch: () => Epoch;
  /** An answer that should never come. */
  readonly onFinding: (words: string) => void;
}

interface Request {
  readonly recording: Pick<Recording, 'return' | 'forget'>;
  readonly call: Call;
  readonly words: readonly (readonly string[])[];
}

/**
 * Some clients give up before others have a new leader to write to, and some while they wait for
 * one that stands still.
 */
const answerMsMin = 800;
const answerMsMax = 5_000;
/** A proxy says after 6 s that it does not know what became of a command. */
const proxyAnswerMsMax = 8_000;
const pauseMsMax = 30;
const refusedPauseMs = 50;
const watchShare = 0.05;
const spreadShare = 0.15;
/**
 * Commands under way at once, at most. A proxy has to keep track of them all when a leader is lost.
 */
const depthMax = 3;
const proxyDepthMax = 6;
/**
 * Now and then a reader goes to another replica, and a plain client to another proxy: they need not
 * otherwise.
 */
const leaveChance = 0.02;

const refusalCodes = ['MOVED', 'CLUSTERDOWN', 'MISCONF', 'LOADING', 'TRYAGAIN', 'EXECABORT'];

export class ChaosClient {
  readonly #options: ClientOptions;
  #connection: RespConnection | undefined;
  /** Where the connection leads. */
  #address: string | undefined;
  /**
   * To be sent with the first commands, in one write: a server that stands still finds them
   * together when it goes on, and may not answer as if nothing had happened meanwhile.
   */
  #greetings: readonly (readonly string[])[] = [];
  /** Where to go next; undefined: anywhere. */
  #wanted: string | undefined;
  #isStopped = false;
  #running: Promise<void> | undefined;
  #completed = 0;
  #ambiguous = 0;
  /** Why operations have no reply, where a server said so. */
  readonly refusals = new Map<string, number>();

  constructor(options: ClientOptions) {
    this.#options = options;
  }

  start(): void {
    this.#isStopped = false;
    this.#running = this.#run();
  }

  /** Resolves when nothing is under way any more. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#running;
    this.#disconnect();
  }

  get kind(): ClientKind {
    return this.#options.kind;
  }

  /** Operations that returned. */
  get completed(): number {
    return this.#completed;
  }

  /** Operations whose outcome is unknown. */
  get ambiguous(): number {
    return this.#ambiguous;
  }

  async #run(): Promise<void> {
    const { random, kind } = this.#options;
    const isReader = kind === 'reader';
    while (!this.#isStopped) {
      await pause(random() * pauseMsMax);
      if (kind !== 'writer' && random() < leaveChance) this.#disconnect();
      const connection = await this.#connected();
      if (connection === undefined) {
        await pause(refusedPauseMs);
        continue;
      }
      if (!isReader && random() < watchShare) {
        await this.#replaceWatched(connection);
        continue;
      }
      const depth = randomInteger(random, 1, kind === 'plain' ? proxyDepthMax : depthMax);
      const isRefused = await this.#ask(
        connection,
        Array.from({ length: depth }, () => this.#request()),
      );
      if (isRefused) await pause(random() * refusedPauseMs);
    }
  }

  #request(): Request {
    const { kind, number, random } = this.#options;
    const [epoch, other] = [this.#options.epoch(), this.#options.epoch()];
    if (epoch !== other && random() < spreadShare) return this.#spread([epoch, other]);
    return this.#called(epoch, kind === 'reader' ? epoch.nextRead() : epoch.next(number));
  }

  #called({ recording }: Epoch, command: readonly string[]): Request {
    const isTransaction = command[0] === 'MULTI';
    const words = isTransaction ? [['MULTI'], ...commandsOf(command), ['EXEC']] : [command];
    return { recording, call: recording.call(this.#options.number, command), words };
  }

  /**
   * Over keys of several groups. Each is judged in the history of its own epoch; `bank.ts` checks
   * that the whole is one moment.
   */
  #spread(epochs: readonly Epoch[]): Request {
    const { number, random } = this.#options;
    const isRead = random() < 0.5;
    const parts = epochs.map((epoch) => {
      const key = epoch.register;
      return this.#called(epoch, isRead ? ['GET', key] : ['SET', key, epoch.value(number)]);
    });
    const command = [
      isRead ? 'MGET' : 'MSET',
      ...parts.flatMap(({ call }) => call.command.slice(1)),
    ];
    return {
      recording: {
        return: (_whole, reply) => {
          for (const [at, { recording, call }] of parts.entries()) {
            recording.return(call, isRead ? (reply as readonly unknown[])[at] : reply);
          }
        },
        forget: () => {
          for (const { recording, call } of parts) recording.forget(call);
        },
      },
      call: { ...parts[0]!.call, command },
      words: [command],
    };
  }

  /** WATCH, GET, and a SET that must find what the GET found. */
  async #replaceWatched(connection: RespConnection): Promise<void> {
    const { epoch, number, random, onFinding } = this.#options;
    const current = epoch();
    const key = current.watchedKey;
    const read = this.#called(current, ['GET', key]);
    await this.#ask(connection, [
      {
        ...read,
        words: [
          ['WATCH', key],
          ['GET', key],
        ],
      },
    ]);
    if (read.call.returnedAt !== undefined) {
      await pause(random() * pauseMsMax);
      const value = current.value(number);
      const write = this.#called(
        current,
        transactionOf([
          ['GET', key],
          ['SET', key, value],
        ]),
      );
      await this.#ask(connection, [write]);
      const { reply } = write.call;
      if (Array.isArray(reply) && reply[0] !== read.call.reply) {
        onFinding(`client ${number} watched ${key} at ${read.call.reply} and met ${reply[0]}`);
      }
    }
    // A watch that was not used up would abort a transaction that means nothing by it.
    if (read.call.returnedAt === undefined) this.#disconnect();
  }

  async #connected(): Promise<RespConnection | undefined> {
    const isThere = this.#connection !== undefined && !this.#connection.isClosed;
    if (isThere && (this.#wanted === undefined || this.#wanted === this.#address)) {
      return this.#connection;
    }
    this.#disconnect();
    const { random, addresses, kind } = this.#options;
    const all = addresses();
    const address = this.#wanted ?? all[randomInteger(random, 0, all.length - 1)]!;
    this.#wanted = undefined;
    const connection = await openConnection(address);
    if (connection === undefined) return undefined;
    this.#connection = connection;
    this.#address = address;
    this.#greetings = [['AUTH', password], ...(kind === 'reader' ? [['READONLY']] : [])];
    return connection;
  }

  /** Nothing that was sent and not received yet is to arrive later: the kernel gives it up. */
  #disconnect(): void {
    this.#connection?.socket.resetAndDestroy();
    this.#connection = undefined;
    this.#address = undefined;
    this.#greetings = [];
  }

  /** Whether any was refused. */
  async #ask(connection: RespConnection, requests: readonly Request[]): Promise<boolean> {
    const { random, kind } = this.#options;
    const mostMs = kind === 'plain' ? proxyAnswerMsMax : answerMsMax;
    const answerMs = randomInteger(random, answerMsMin, mostMs);
    const timer = setTimeout(() => connection.socket.resetAndDestroy(), answerMs);
    const greetings = this.#greetings;
    this.#greetings = [];
    const words = [...greetings, ...requests.flatMap((request) => request.words)];
    const answers = words.map(() => connection.next().catch((error: ConnectionLost) => error));
    connection.send(Buffer.concat(words.map(encodeRequest)));
    let isRefused = false;
    for (const _ of greetings) await answers.shift();
    for (const request of requests) {
      const answer = await decisive(answers.splice(0, request.words.length));
      if (answer instanceof ConnectionLost) this.#ambiguous += 1;
      else if (this.#onReply(request, plain(answer)) === 'refused') isRefused = true;
    }
    clearTimeout(timer);
    if (connection.isClosed) this.#disconnect();
    return isRefused;
  }

  #onReply({ recording, call }: Request, reply: unknown): 'refused' | undefined {
    const { onFinding, number, kind } = this.#options;
    const code = typeof reply === 'string' ? /^-(\S+)/.exec(reply)?.[1] : undefined;
    if (reply === null && call.command[0] === 'MULTI') {
      recording.forget(call);
      this.#count('aborted by WATCH');
    } else if (code === undefined) {
      recording.return(call, reply);
      this.#completed += 1;
      const inner = Array.isArray(reply) ? reply.find(isError) : undefined;
      if (inner === undefined) return undefined;
      onFinding(`client ${number} heard ${inner} within the reply to ${call.command.join(' ')}`);
    } else if (refusalCodes.includes(code) && !(code === 'MOVED' && kind === 'plain')) {
      recording.forget(call);
      this.#count(code);
      this.#turnFrom(reply as string);
      return 'refused';
    } else if (code === 'UNCERTAIN') {
      this.#ambiguous += 1;
      this.#count(code);
    } else onFinding(`client ${number} heard ${reply} to ${call.command.join(' ')}`);
    return undefined;
  }

  #count(refusal: string): void {
    this.refusals.set(refusal, (this.refusals.get(refusal) ?? 0) + 1);
  }

  #turnFrom(refusal: string): void {
    const { addresses, kind } = this.#options;
    const address = refusal.startsWith('-MOVED ') ? refusal.split(' ')[2] : undefined;
    const isKnown = address !== undefined && addresses().includes(address);
    if (isKnown && kind === 'writer') this.#wanted = address;
    // It may be no member any more, and will never know of a leader.
    else if (!refusal.startsWith('-EXECABORT') || kind === 'reader') this.#disconnect();
  }
}

/** The first error: what is refused is refused as a whole. Else the last answer. */
async function decisive(
  answers: readonly Promise<Answer | ConnectionLost>[],
): Promise<Answer | ConnectionLost> {
  const all = await Promise.all(answers);
  const wrong = all.find((each) => each instanceof ErrorAnswer || each instanceof ConnectionLost);
  return wrong ?? all.at(-1)!;
}

function isError(reply: unknown): boolean {
  return typeof reply === 'string' && reply.startsWith('-');
}
