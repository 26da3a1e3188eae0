// A client that does what cluster clients do: it asks whom it takes for the leader, follows MOVED,
// and tries elsewhere without an answer. It never sends a command again whose fate it does not
// know.
//
// What it hears decides what the history says:
//
//   a reply                       the operation returned
//   MOVED, CLUSTERDOWN, TRYAGAIN  it certainly had no effect: asked again elsewhere
//   MISCONF, OOM, EXECABORT       it certainly had no effect: it is no operation
//   an unknown command or         the same: the group has not agreed on it yet, or the library is
//   function                      not loaded
//   UNBLOCKED                     the same: it waited, and its server leads no more
//   UNCERTAIN, a connection that  unknown: it stays open to the end
//   ended, no answer in time
//   null to an EXEC               a watched key has changed: it is no operation

import assert from 'node:assert/strict';
import Parser from 'redis-parser';
import { firstSingleShardDatabase } from '../../sqlite-sm/index.js';
import { isFlush } from '../checkers/databases.js';
import { transactionOf } from '../checkers/transaction.js';
import { randomInteger } from '../faults/seeded-random.js';
import type { SimWorld } from '../faults/sim-world.js';
import { encodeRequest } from '../interop/resp-connection.js';
import type { CommandSource } from './commands.js';
import type { Flushes } from './flushes.js';
import type { History, Operation } from './history.js';
import { databaseFor, type Requests, requestsFor } from './requests.js';
import { isFailure, isRefusedCount, loadLibrary } from './scripts.js';
import type { SimServer } from './sim-server.js';
import { SimSocket } from './sim-socket.js';
import type { Transcript } from './transcript.js';

export interface SimClientOptions {
  readonly number: number;
  readonly world: SimWorld;
  readonly transcript: Transcript;
  readonly history: History;
  readonly source: CommandSource;
  /** Undefined where there is one group: it empties its databases at one moment. */
  readonly flushes?: Flushes | undefined;
  /** All there are, members or not. */
  readonly servers: () => readonly SimServer[];
  /** Reads at any replica, after READONLY, and writes nothing. */
  readonly isReader: boolean;
  /** A plain client, at the proxy of any server. */
  readonly isAtProxy?: boolean;
  /** Its reads can wait for cold data. */
  readonly hasFetches?: boolean;
  readonly pauseMsMax: number;
  /** Commands under way at once, at most. */
  readonly depthMax: number;
  readonly delayMsMax: number;
}

/** What a run needs of a client of any kind. */
export type Client = Pick<
  SimClient,
  'number' | 'start' | 'stop' | 'asked' | 'answeredUpTo' | 'completed' | 'isIdle' | 'socket'
>;

interface Awaited {
  readonly operation: Operation;
  readonly requests: Requests;
  /** To these, so far. */
  readonly answers: unknown[];
  /** The number of this client's operation, from 1. */
  readonly serial: number;
  /** Sent again after a definite refusal so often. */
  readonly tries: number;
  /** Called when it has returned, if it was not sent again. */
  readonly onReturned?: (reply: unknown) => void;
}

/** Errors that say how things are. */
const ordinaryErrors = new Set(['ERR no such key']);

/** What is wrong with a command that was drawn. */
const ownErrors = /^(?:ERR|WRONGTYPE|NOGROUP|BUSYGROUP|INVALIDOBJ|EXECABORT) (?!internal error)/;
/** Some errors of Redis' modules begin with a sentence instead of a code. */
const withoutCode = /^[A-Z]?[a-z]/;

/** Commands that are not sent again. */
const withoutEffect =
  /^-(?:MISCONF |OOM |EXECABORT |UNBLOCKED |ERR unknown command |ERR Function not found)/;

const answerMsMax = 4_000;
const triesMax = 8;

export class SimClient {
  readonly #options: SimClientOptions;
  #socket: SimSocket | undefined;
  #server: SimServer | undefined;
  /** Where to go next; undefined: anywhere. */
  #wanted: SimServer | undefined;
  /** In the order in which they were sent. */
  #awaited: Awaited[] = [];
  /** Certainly without effect: to be asked again, at the server that the last one was told of. */
  readonly #refused: Awaited[] = [];
  #movedTo: SimServer | undefined;
  /** READONLY is under way: its answer belongs to no operation. */
  #greetings = 0;
  #connections = 0;
  #isStopped = false;
  #cancelNext = (): void => {};
  #serials = 0;
  /** Operations that returned, and the last of them. */
  completed = 0;
  #answeredUpTo = 0;

  constructor(options: SimClientOptions) {
    this.#options = options;
  }

  start(): void {
    this.#next();
  }

  /** No more commands; those under way come to their end. */
  stop(): void {
    this.#isStopped = true;
  }

  get number(): number {
    return this.#options.number;
  }

  /** Serial numbers of the last operation that was begun, and of the last that returned. */
  get asked(): number {
    return this.#serials;
  }

  get answeredUpTo(): number {
    return this.#answeredUpTo;
  }

  get isIdle(): boolean {
    return this.#awaited.length === 0 && this.#refused.length === 0;
  }

  /** The server that its connection leads to, so that it can be cut. */
  get socket(): SimSocket | undefined {
    return this.#socket;
  }

  /** One thing at a time: whatever it was about to do, it does this instead. */
  #later(ms: number, callback: () => void): void {
    this.#cancelNext();
    this.#cancelNext = this.#options.world.after(ms, callback);
  }

  #next(): void {
    const { world, pauseMsMax, isReader } = this.#options;
    this.#later(world.random() * pauseMsMax, () => {
      if (this.#isStopped) return;
      // One that was sent to the leader would stay there.
      if (isReader && world.random() < 0.1) this.#disconnect();
      const watched = isReader ? undefined : this.#options.source.nextWatched(this.number);
      if (watched !== undefined) return this.#replaceWatched(watched);
      if (!isReader && this.#options.source.hasScripts && world.random() < 0.1) {
        return this.#sendUnrecorded({ words: [loadLibrary], replyAt: 0 });
      }
      const others = isReader ? undefined : this.#options.source.nextOfOtherTypes();
      if (others !== undefined) return this.#sendUnrecorded(others);
      const count = randomInteger(world.random, 1, this.#options.depthMax);
      this.#send(Array.from({ length: count }, () => this.#call()));
    });
  }

  /** They say nothing about keys that a model knows, and are no part of the history. */
  #sendUnrecorded(requests: Requests): void {
    const awaited = this.#called(requests.words.flat(), requests);
    this.#options.history.forget(awaited.operation);
    this.#send([awaited]);
  }

  #call(): Awaited {
    const { flushes } = this.#options;
    const command = this.#draw();
    if (flushes === undefined || !isFlush(command)) return this.#called(command);
    const awaited = this.#called(flushes.spell(command));
    flushes.onAsked(awaited.operation);
    return awaited;
  }

  #draw(): readonly string[] {
    const { number, source, isReader, isAtProxy } = this.#options;
    for (;;) {
      const command = isReader ? source.nextRead() : source.next(number, isAtProxy);
      // Single-shard databases are at the base ports only.
      const isHere = isAtProxy === true || Number(databaseFor(command)) < firstSingleShardDatabase;
      if (isHere) return command;
    }
  }

  #called(command: readonly string[], requests = requestsFor(command)): Awaited {
    const { number, history } = this.#options;
    this.#serials += 1;
    const operation = history.call(number, command);
    return { operation, requests, answers: [], serial: this.#serials, tries: 0 };
  }

  /** WATCH, GET, and a SET that must find what the GET found. A DEL of its own may come between. */
  #replaceWatched({ key, value }: { readonly key: string; readonly value: string }): void {
    const { world, pauseMsMax } = this.#options;
    const words = [
      ['WATCH', key],
      ['GET', key],
    ];
    const read = this.#called(['GET', key], { words, replyAt: 1 });
    const onReturned = (found: unknown): void => {
      const connection = this.#connections;
      this.#later(world.random() * pauseMsMax, () => {
        if (this.#isStopped || connection !== this.#connections) return this.#next();
        const check = (reply: unknown): void => {
          // A fetch can come between WATCH and GET, and the key may be created meanwhile. If it is
          // deleted again, that is no change for WATCH (docs/differences.md).
          if (this.#options.hasFetches === true && (reply as unknown[])[0] === null) return;
          assert.equal((reply as unknown[])[0], found, `${key} was watched, and has changed`);
        };
        const change = world.random() < 0.2 ? [this.#called(['DEL', key])] : [];
        const write = this.#called(
          transactionOf([
            ['GET', key],
            ['SET', key, value],
          ]),
        );
        this.#send([...change, { ...write, onReturned: check }]);
      });
    };
    this.#send([{ ...read, onReturned }]);
  }

  #send(awaited: readonly Awaited[]): void {
    const socket = this.#connected();
    this.#awaited.push(...awaited);
    if (socket === undefined) return this.#onLost(this.#connections, 'nobody is there');
    const { transcript, number } = this.#options;
    for (const { operation } of awaited) {
      transcript.tell(`client ${number} asks ${this.#server!.name}: ${shown(operation.command)}`);
    }
    const words = awaited.flatMap(({ requests }) => requests.words);
    socket.send(Buffer.concat(words.map(encodeRequest)));
    const connection = this.#connections;
    this.#options.world.after(answerMsMax, () => {
      const isWaiting = awaited.some((one) => this.#awaited.includes(one));
      if (isWaiting) this.#onLost(connection, 'no answer');
    });
  }

  #connected(): SimSocket | undefined {
    const { world, servers, isReader, delayMsMax } = this.#options;
    if (
      this.#socket !== undefined &&
      (this.#wanted === undefined || this.#wanted === this.#server)
    ) {
      return this.#socket;
    }
    this.#disconnect();
    const all = servers();
    const server = this.#wanted ?? all[randomInteger(world.random, 0, all.length - 1)]!;
    this.#wanted = undefined;
    if (!server.isRunning) return undefined;
    const { process } = server;
    const connection = this.#connections;
    const parser = new Parser({
      returnReply: (reply) => this.#onReply(connection, reply),
      returnError: (error) => this.#onReply(connection, error),
    });
    const socket = new SimSocket({
      world,
      delayMsMax,
      toServer: (callback) => process.timers.run(callback),
      client: {
        onData: (bytes) => parser.execute(bytes),
        onClose: () => this.#onLost(connection, 'the connection was closed'),
      },
    });
    server.accept(socket, this.#options.isAtProxy === true ? 'proxy' : 'replica');
    this.#socket = socket;
    this.#server = server;
    if (isReader) {
      this.#greetings = 1;
      socket.send(encodeRequest(['READONLY']));
    }
    return socket;
  }

  #disconnect(): void {
    this.#connections += 1;
    this.#socket?.close();
    this.#socket = undefined;
    this.#server = undefined;
    this.#greetings = 0;
  }

  #onReply(connection: number, reply: unknown): void {
    if (connection !== this.#connections) return;
    if (this.#greetings > 0) {
      this.#greetings -= 1;
      return;
    }
    const awaited = this.#awaited[0];
    assert(awaited !== undefined, 'A reply that nobody asked for');
    const { requests, answers } = awaited;
    answers.push(reply);
    if (answers.length < requests.words.length) return;
    this.#awaited.shift();
    // What is refused is refused as a whole.
    const isKnown = (answer: unknown): boolean =>
      requests.mayFail === true &&
      answer instanceof Error &&
      (ownErrors.test(answer.message) || withoutCode.test(answer.message));
    const refusal = answers.find((answer) => isRefusal(answer) && !isKnown(answer));
    if (refusal !== undefined) return this.#onAnswer(awaited, refusal);
    const { toReply = (answer: unknown) => answer } = requests;
    this.#onAnswer(awaited, toReply(answers[requests.replyAt]));
  }

  #onAnswer(awaited: Awaited, answer: unknown): void {
    const { operation, serial, onReturned } = awaited;
    const { history, transcript, number } = this.#options;
    const text = isRefusal(answer) ? `-${answer.message}` : undefined;
    const reply = answer instanceof Error ? `-${answer.message}` : answer;
    const heard = abbreviated(text ?? JSON.stringify(reply));
    transcript.tell(`client ${number} hears ${shown(operation.command)}: ${heard}`);
    const isAborted = reply === null && operation.command[0] === 'MULTI';
    if (text === undefined) {
      if (isAborted) history.forget(operation);
      else history.return(operation, reply);
      this.completed += 1;
      this.#answeredUpTo = serial;
    } else if (withoutEffect.test(text) || isRefusedCount(operation.command, text)) {
      history.forget(operation);
    } else if (/^-(?:MOVED|CLUSTERDOWN|TRYAGAIN) /.test(text)) {
      this.#onRefused(awaited, text);
    } else if (!text.startsWith('-UNCERTAIN')) assert.fail(`${shown(operation.command)}: ${text}`);
    this.#goOn();
    if (text === undefined && !isAborted) onReturned?.(reply);
  }

  /** It is asked again when everything that was sent with it is answered. */
  #onRefused(awaited: Awaited, text: string): void {
    const { operation, tries } = awaited;
    const { history, servers } = this.#options;
    if (tries >= triesMax || this.#isStopped) return history.forget(operation);
    const address = text.startsWith('-MOVED ') ? text.split(' ')[2] : undefined;
    const { requests, serial } = awaited;
    const words = requests.words.map((each) => (each[0] === 'WATCH' ? ['UNWATCH'] : each));
    const again = { ...requests, words };
    this.#refused.push({ operation, requests: again, answers: [], serial, tries: tries + 1 });
    this.#movedTo = servers().find(
      ({ member }) => `${member.host}:${member.clientPort}` === address,
    );
  }

  #goOn(): void {
    if (this.#awaited.length > 0) return;
    if (this.#refused.length === 0) return this.#next();
    const { world } = this.#options;
    this.#wanted = this.#movedTo;
    if (this.#wanted === undefined) this.#disconnect();
    const pauseMs = this.#wanted === undefined ? 50 + 100 * world.random() : 0;
    this.#later(pauseMs, () => this.#send(this.#refused.splice(0)));
  }

  #onLost(connection: number, reason: string): void {
    if (connection !== this.#connections) return;
    const { transcript, number, world, history } = this.#options;
    const isSent = this.#socket !== undefined;
    this.#disconnect();
    // It was about to do something anyway.
    if (this.#awaited.length === 0) return;
    if (isSent) transcript.tell(`client ${number}: ${reason}`);
    // Commands that were never sent certainly had no effect.
    if (!isSent) for (const { operation } of this.#awaited) history.forget(operation);
    this.#awaited = [];
    this.#later(20 + 50 * world.random(), () => this.#goOn());
  }
}

function isRefusal(answer: unknown): answer is Error {
  return answer instanceof Error && !ordinaryErrors.has(answer.message) && !isFailure(answer);
}

function shown(command: readonly string[]): string {
  return command.map(abbreviated).join(' ');
}

function abbreviated(text: string): string {
  return text.length > 100 ? `${text.slice(0, 60)}…${text.slice(-20)} (${text.length})` : text;
}
