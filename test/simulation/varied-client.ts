// A client that varies everything that a connection can have: port, database, user, protocol,
// tracking, subscriptions, MULTI, skipped replies and the size of values. The fast paths skip the
// dispatcher's checks, and have to get each of these right by themselves.
//
// Its keys are not in the history. No other client uses them, so a model knows every reply.

import assert from 'node:assert/strict';
import { ClientCache } from '../checkers/client-cache.js';
import { ConnectionModel, type Expectation, meets } from '../checkers/connection-model.js';
import { isInconclusive } from '../checkers/pipeline-order.js';
import type { SimWorld } from '../faults/sim-world.js';
import { AnswerDecoder, encodeRequest, plain } from '../interop/resp-connection.js';
import { isPermitted } from './half-user.js';
import type { Client } from './sim-client.js';
import type { SimServer } from './sim-server.js';
import { SimSocket } from './sim-socket.js';
import type { Transcript } from './transcript.js';
import { VariedCommands, type Words } from './varied-commands.js';

export interface VariedClientOptions {
  readonly number: number;
  readonly world: SimWorld;
  readonly transcript: Transcript;
  readonly servers: () => readonly SimServer[];
  readonly port: 'proxy' | 'replica';
  readonly delayMsMax: number;
  /** No clock jumps, so a key expires on time. */
  readonly hasExactClocks: boolean;
  /** Keyspace notifications are on, and no fault has come that may lose one. */
  readonly expectsEvents: () => boolean;
}

interface Step extends Expectation {
  /** The command and the settings of its connection, in words. */
  readonly text: string;
}

/** More than the time of a PEXPIRE. */
const pauseMsMin = 3;
const pauseMsMax = 8;
const retryMs = 30;
const answerMsMax = 4_000;
const eventMsMax = 100;
/** The model does not know how many of these come. */
const uncountedEvents = ['del', 'expired'];

export class VariedClient implements Client {
  readonly #options: VariedClientOptions;
  socket: SimSocket | undefined;
  /** Where a MOVED has sent it. */
  #wanted: SimServer | undefined;
  #model!: ConnectionModel;
  #commands!: VariedCommands;
  #cache = new ClientCache();
  /** Notifications on this connection. */
  #events = { due: 0, heard: 0 };
  /** The replies that are still to come. */
  #awaited: Step[] = [];
  #isStopped = false;
  asked = 0;
  answeredUpTo = 0;
  completed = 0;

  constructor(options: VariedClientOptions) {
    this.#options = options;
    this.#takeNewKeys();
  }

  get number(): number {
    return this.#options.number;
  }

  get isIdle(): boolean {
    return this.#awaited.length === 0;
  }

  start(afterMs = 0): void {
    const { world } = this.#options;
    world.after(afterMs + world.integer(pauseMsMin, pauseMsMax), () => {
      if (!this.#isStopped) this.#sendNext();
    });
  }

  stop(): void {
    this.#isStopped = true;
  }

  /** A write whose outcome is unknown may still change the old ones. */
  #takeNewKeys(): void {
    const { world, number, port } = this.#options;
    this.#model = new ConnectionModel(isPermitted);
    // Database 17 is in one group as a whole, and only base ports have it.
    const databases = port === 'proxy' ? ['0', '1', '17'] : ['0', '1', '15'];
    const prefix = `{${number}}v${this.asked}.`;
    this.#commands = new VariedCommands(world, this.#model, prefix, databases);
  }

  #sendNext(): void {
    const { world } = this.#options;
    const isNew = this.socket === undefined;
    if (isNew && !this.#connect()) return this.start(retryMs);
    this.asked += 1;
    const { asked } = this;
    for (const chunk of isNew ? [this.#commands.greeting()] : this.#draw()) this.#send(chunk);
    world.after(answerMsMax, () => {
      if (this.asked === asked && !this.isIdle) this.#disconnect();
    });
  }

  /** Each chunk is one write to the socket. Only a chunk of one command joins a read batch. */
  #draw(): readonly (readonly Words[])[] {
    const { world, hasExactClocks, expectsEvents } = this.#options;
    const commands = this.#commands;
    const { session, isListening } = this.#model;
    const chance = (share: number): boolean => world.random() < share;
    const repeated = commands.repetitions();
    if (session.isInMulti) return chance(0.3) ? [[['DISCARD']]] : [repeated];
    if (isListening) return [repeated];
    if (chance(0.15)) return [commands.setting()];
    if (chance(0.06)) return [[...repeated, commands.select(), ...repeated]];
    if (chance(0.04)) return [[...repeated, ...commands.setting(), ...commands.repetitions()]];
    if (chance(0.04)) return [repeated, commands.repetitions()];
    if (chance(0.05)) return [[['MULTI']]];
    if (chance(0.05) && hasExactClocks) return [commands.expiries()];
    const maySubscribe = !session.isSubscribed && session.user === 'default';
    if (maySubscribe && chance(expectsEvents() ? 0.1 : 0.03)) return [[commands.subscribe()]];
    // A skipped reply may be a refusal, so only that of a read is skipped.
    const maySkip = repeated.length > 1 && /GET$/.test(repeated[0]![0]!);
    return maySkip && chance(0.1) ? [[['CLIENT', 'REPLY', 'SKIP']], repeated] : [repeated];
  }

  #send(chunk: readonly Words[]): void {
    const { world, transcript, number } = this.#options;
    const { session } = this.#model;
    for (const command of chunk) {
      const { database, user, protocol } = session;
      const text = `${shortened(command)} (database ${database}, user ${user}, RESP${protocol})`;
      const expectation = this.#model.execute(command);
      if (expectation === undefined) continue;
      const isTracked = session.isTracking && session.protocol === 3;
      this.#awaited.push({ ...expectation, text });
      if (!isTracked) this.#dropCache();
      const isCounted = expectation.writes !== undefined && command[0] !== 'DEL';
      if (isCounted && session.isSubscribed) this.#events.due += 1;
    }
    const ends = `${shortened(chunk[0]!)} to ${shortened(chunk.at(-1)!)}`;
    transcript.tell(`client ${number} sends ${chunk.length} commands, from ${ends}`);
    const bytes = Buffer.concat(chunk.map((command) => encodeRequest(command)));
    const cut = world.random() < 0.1 ? world.integer(1, bytes.length - 1) : 0;
    if (cut > 0) this.socket!.send(bytes.subarray(0, cut));
    this.socket!.send(bytes.subarray(cut));
  }

  /** CLIENT TRACKING OFF also ends the invalidations for writes that are still under way. */
  #dropCache(): void {
    this.#cache.onInvalidated(null);
    this.#awaited = this.#awaited.map(({ reply, text }) => ({ reply, text }));
  }

  #connect(): boolean {
    const { world, servers, port, delayMsMax, transcript, number } = this.#options;
    const running = servers().filter(({ isRunning }) => isRunning);
    const leaders = running.filter(({ node }) => node.isServing);
    // Only the server of a leader makes read batches.
    const choice = world.random() < 0.9 ? leaders : running;
    const server = this.#wanted ?? choice[Math.floor(world.random() * choice.length)];
    this.#wanted = undefined;
    if (server?.isRunning !== true) return false;
    const { timers } = server.process;
    const decoder = new AnswerDecoder();
    const socket: SimSocket = new SimSocket({
      world,
      delayMsMax,
      toServer: (callback) => timers.run(callback),
      client: {
        onData: (bytes) => {
          const answers = decoder.feed(bytes).map(plain);
          const heard = answers.slice(-5).map(String);
          transcript.tell(`client ${number} hears ${answers.length}, last ${shortened(heard)}`);
          for (const answer of answers) if (socket === this.socket) this.#onAnswer(answer);
          if (socket === this.socket) this.#cache.check();
        },
        onClose: () => {
          if (socket === this.socket) this.#disconnect();
        },
      },
    });
    server.accept(socket, port);
    this.socket = socket;
    this.#model.reconnect();
    this.#cache = new ClientCache();
    this.#events = { due: 0, heard: 0 };
    return true;
  }

  #disconnect(): void {
    this.socket?.close();
    this.socket = undefined;
    if (this.isIdle) return;
    this.#awaited = [];
    this.#takeNewKeys();
    this.start(retryMs);
  }

  #onAnswer(answer: unknown): void {
    const [kind, names, , event] = Array.isArray(answer) ? answer : [];
    if (kind === 'invalidate') return this.#cache.onInvalidated(names);
    if (kind !== 'pmessage') return this.#onReply(answer);
    if (!uncountedEvents.includes(event)) this.#events.heard += 1;
  }

  #onReply(reply: unknown): void {
    const { number, servers } = this.#options;
    const step = this.#awaited[0];
    assert(step !== undefined, `Client ${number} gets a reply that it has not asked for`);
    if (isInconclusive(reply)) {
      const address = String(reply).split(' ')[2];
      this.#wanted = servers().find(
        ({ member }) => `${member.host}:${member.clientPort}` === address,
      );
      return this.#disconnect();
    }
    if (!meets(step, reply)) {
      const [found, expected] = [reply, step.reply].map((each) => shortened([`${each}`], 60));
      assert.fail(`Client ${number} gets ${found} and not ${expected} for ${step.text}`);
    }
    if (step.reads !== undefined) this.#cache.onRead(step.reads, shortened([`${reply}`]));
    if (step.writes !== undefined) this.#cache.onWritten(step.writes, step.text);
    this.#awaited.shift();
    if (this.isIdle) this.#endPipeline();
  }

  #endPipeline(): void {
    const { world, number, expectsEvents } = this.#options;
    const { socket } = this;
    const events = this.#events;
    const { due } = events;
    world.after(eventMsMax, () => {
      if (socket !== this.socket || !expectsEvents()) return;
      assert(events.heard >= due, `Client ${number} gets ${events.heard} of ${due} notifications`);
    });
    this.answeredUpTo = this.asked;
    this.completed += 1;
    // A subscriber with RESP2 cannot change its settings.
    if (world.random() < (this.#model.isListening ? 0.3 : 0.03)) this.#disconnect();
    this.start();
  }
}

function shortened(words: Words, lengthMax = 30): string {
  const cut = (word: string): string => `${word.slice(0, lengthMax)}…(${word.length})`;
  return words.map((word) => (word.length > lengthMax ? cut(word) : word)).join(' ');
}
