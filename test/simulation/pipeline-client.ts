// A RESP3 client with a cache that sends one pipeline at a time, to a proxy or to a replica.
//
// Its keys are not in the history. Two checkers look at what a single connection promises: commands
// take effect in order, and the cache is fresh after the client's own writes.

import assert from 'node:assert/strict';
import { ClientCache } from '../checkers/client-cache.js';
import { findWrongReply, isInconclusive } from '../checkers/pipeline-order.js';
import type { SimWorld } from '../faults/sim-world.js';
import { AnswerDecoder, encodeRequest, plain } from '../interop/resp-connection.js';
import { blockingPipelines, type CacheStep, cachedCommands } from './pipelines.js';
import type { Client } from './sim-client.js';
import type { SimServer } from './sim-server.js';
import { SimSocket } from './sim-socket.js';
import type { Transcript } from './transcript.js';

export interface PipelineClientOptions {
  readonly number: number;
  readonly world: SimWorld;
  readonly transcript: Transcript;
  readonly servers: () => readonly SimServer[];
  readonly port: 'proxy' | 'replica';
  /** The hash tags of its two keys. */
  readonly tags: readonly [string, string];
  readonly delayMsMax: number;
}

const pauseMsMax = 500;
const answerMsMax = 4_000;
const cachedCommandsMax = 5;

export class PipelineClient implements Client {
  readonly #options: PipelineClientOptions;
  socket: SimSocket | undefined;
  /** Where a MOVED has sent it. */
  #wanted: SimServer | undefined;
  /** The pipeline that is under way, and its replies so far. */
  #steps: readonly CacheStep[] = [];
  #replies: unknown[] = [];
  #isStopped = false;
  asked = 0;
  answeredUpTo = 0;
  completed = 0;

  constructor(options: PipelineClientOptions) {
    this.#options = options;
  }

  get number(): number {
    return this.#options.number;
  }

  get isIdle(): boolean {
    return this.#steps.length === 0;
  }

  start(): void {
    const { world } = this.#options;
    world.after(world.random() * pauseMsMax, () => {
      if (!this.#isStopped) this.#send();
    });
  }

  stop(): void {
    this.#isStopped = true;
  }

  #pick<Item>(items: readonly Item[]): Item {
    return items[this.#options.world.integer(0, items.length - 1)]!;
  }

  #draw(): readonly CacheStep[] {
    const { world, number, tags } = this.#options;
    const keys = (name: string) => [`${tags[0]}${name}.a`, `${tags[1]}${name}.b`] as const;
    // A write whose outcome is unknown may still come, so each pipeline has new keys.
    const unique = `${number}.${this.asked}`;
    if (world.random() < 0.4) return this.#pick(blockingPipelines(keys(unique)));
    const commands = cachedCommands(keys('cached'), unique);
    const length = world.integer(1, cachedCommandsMax);
    return Array.from({ length }, () => this.#pick(commands)).flat();
  }

  #send(): void {
    const { world, transcript, number } = this.#options;
    const greeting = this.socket === undefined ? this.#connect() : [];
    if (this.socket === undefined) return this.start();
    this.asked += 1;
    const steps = [...greeting, ...this.#draw()];
    this.#steps = steps;
    const lines = steps.map(({ command }) => command.join(' '));
    transcript.tell(`client ${number} sends ${lines.join('; ')}`);
    this.socket.send(Buffer.concat(steps.map(({ command }) => encodeRequest(command))));
    world.after(answerMsMax, () => {
      if (this.#steps === steps) this.#disconnect();
    });
  }

  /** Returns the first commands of the connection. */
  #connect(): readonly CacheStep[] {
    const { world, servers, port, delayMsMax } = this.#options;
    const server = this.#wanted ?? this.#pick(servers());
    this.#wanted = undefined;
    if (!server.isRunning) return [];
    const { timers } = server.process;
    const [decoder, cache] = [new AnswerDecoder(), new ClientCache()];
    const socket: SimSocket = new SimSocket({
      world,
      delayMsMax,
      toServer: (callback) => timers.run(callback),
      client: {
        onData: (bytes) => {
          if (socket === this.socket) this.#onAnswers(decoder.feed(bytes).map(plain), cache);
        },
        onClose: () => {
          if (socket === this.socket) this.#disconnect();
        },
      },
    });
    server.accept(socket, port);
    this.socket = socket;
    const mode = this.#pick([[], [], ['BCAST']]);
    return [{ command: ['HELLO', '3'] }, { command: ['CLIENT', 'TRACKING', 'ON', ...mode] }];
  }

  #disconnect(): void {
    this.socket?.close();
    this.socket = undefined;
    if (!this.isIdle) this.#endPipeline();
  }

  #onAnswers(answers: readonly unknown[], cache: ClientCache): void {
    const { transcript, number, servers } = this.#options;
    transcript.tell(`client ${number} hears ${JSON.stringify(answers)}`);
    for (const answer of answers) {
      if (Array.isArray(answer) && answer[0] === 'invalidate') cache.onInvalidated(answer[1]);
      else this.#onReply(answer, cache);
    }
    cache.check();
    if (this.isIdle || this.#replies.length < this.#steps.length) return;
    const refusal = this.#replies.find(isInconclusive);
    if (refusal === undefined) {
      this.answeredUpTo = this.asked;
      this.completed += 1;
      return this.#endPipeline();
    }
    const address = String(refusal).split(' ')[2];
    this.#wanted = servers().find(
      ({ member }) => `${member.host}:${member.clientPort}` === address,
    );
    this.#disconnect();
  }

  #onReply(reply: unknown, cache: ClientCache): void {
    const step = this.#steps[this.#replies.length];
    assert(step !== undefined, 'A reply that nobody asked for');
    this.#replies.push(reply);
    if (String(reply).startsWith('-')) return;
    if (step.reads !== undefined) cache.onRead(step.reads, reply);
    for (const key of step.writes ?? []) cache.onWritten(key, step.command.join(' '));
  }

  #endPipeline(): void {
    const finding = findWrongReply(this.#steps, this.#replies);
    assert(finding === undefined, finding);
    this.#steps = [];
    this.#replies = [];
    this.start();
  }
}
