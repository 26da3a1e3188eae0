// A plain client at any base port, which moves money between two accounts or reads them all.

import { randomInteger } from '../faults/seeded-random.js';
import { pause } from '../interop/eventually.js';
import type { RespConnection } from '../interop/resp-connection.js';
import { faultOfBalances, type Tally } from './books.js';
import {
  openConnection,
  password,
  pipelineWithin,
  throwUnlessUnreachable,
} from './chaos-server.js';

export interface TellerOptions {
  readonly accounts: readonly string[];
  /** Its own. Each transfer raises it. */
  readonly countKey: string;
  readonly random: () => number;
  readonly addresses: () => readonly string[];
  readonly onFinding: (words: string) => void;
}

type Commands = readonly (readonly string[])[];

/** Some leave in the middle of a round, and some hear what a proxy says after 6 s. */
const answerMsMin = 800;
const answerMsMax = 8_000;
const pauseMsMax = 50;
const leaveChance = 0.02;
const amountMax = 100;
/**
 * These certainly had no effect. OOM is what the first write of a script hears when a disk is full.
 * CROSSSLOT is not among them: it must not come.
 */
const refusalCodes = ['CLUSTERDOWN', 'MISCONF', 'OOM', 'LOADING', 'TRYAGAIN', 'EXECABORT'];

/** It writes what it has read, so that it makes or loses money if anything comes between. */
const script = `
  local from, to = redis.call('GET', KEYS[1]), redis.call('GET', KEYS[2])
  redis.call('SET', KEYS[1], from - ARGV[1])
  redis.call('SET', KEYS[2], to + ARGV[1])
  return redis.call('INCR', KEYS[3])`;

export class Teller implements Tally {
  acknowledged = 0;
  uncertain = 0;
  readonly outcomes = new Map<string, number>();
  readonly #options: TellerOptions;
  #connection: RespConnection | undefined;
  #isStopped = false;
  #running: Promise<void> | undefined;

  constructor(options: TellerOptions) {
    this.#options = options;
  }

  get countKey(): string {
    return this.#options.countKey;
  }

  /** Reads do not count: a cluster has healed when money moves again. */
  get completed(): number {
    return this.acknowledged;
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

  async #run(): Promise<void> {
    const { random, addresses } = this.#options;
    while (!this.#isStopped) {
      await pause(random() * pauseMsMax);
      if (random() < leaveChance) this.#disconnect();
      if (this.#connection !== undefined) await this.#work();
      else {
        this.#connection = await openConnection(this.#pick(addresses()));
        if (this.#connection !== undefined) await this.#ask([['AUTH', password]]);
      }
    }
  }

  #work(): Promise<void> {
    const { accounts, countKey, random } = this.#options;
    const from = this.#pick(accounts);
    const to = this.#pick(accounts.filter((account) => account !== from));
    const amount = randomInteger(random, 1, amountMax);
    const moves = [
      ['DECRBY', from, `${amount}`],
      ['INCRBY', to, `${amount}`],
    ];
    return this.#pick([
      () => this.#readAll(),
      () => this.#transfer('by MULTI', this.#transaction(moves)),
      () => this.#transferWatched(from, to, amount),
      () => this.#transfer('by script', [['EVAL', script, '3', from, to, countKey, `${amount}`]]),
    ])();
  }

  async #readAll(): Promise<void> {
    const { accounts, onFinding } = this.#options;
    const answer = await this.#ask([['MGET', ...accounts]]);
    if (typeof answer === 'string') return;
    this.#count('reads of all accounts');
    const fault = faultOfBalances(answer.reply as unknown[]);
    if (fault !== undefined) onFinding(`in an MGET, ${fault}`);
  }

  async #transferWatched(from: string, to: string, amount: number): Promise<void> {
    const answer = await this.#ask([
      ['WATCH', from, to],
      ['MGET', from, to],
    ]);
    if (typeof answer === 'string') return;
    const [ofFrom, ofTo] = (answer.reply as string[]).map(Number) as [number, number];
    await pause(this.#options.random() * pauseMsMax);
    const write = ['MSET', from, `${ofFrom - amount}`, to, `${ofTo + amount}`];
    await this.#transfer('with WATCH', this.#transaction([write]));
  }

  #transaction(commands: Commands): Commands {
    return [['MULTI'], ...commands, ['INCR', this.countKey], ['EXEC']];
  }

  async #transfer(way: string, commands: Commands): Promise<void> {
    const answer = await this.#ask(commands);
    if (answer === 'uncertain') this.uncertain += 1;
    if (typeof answer === 'string') return;
    if (answer.reply === null) return this.#count('aborted by WATCH');
    this.acknowledged += 1;
    this.#count(`transfers ${way}`);
  }

  /** The reply is that of the last command. Without one the connection ends, and its watches. */
  async #ask(commands: Commands): Promise<{ reply: unknown } | 'refused' | 'uncertain'> {
    const { random, onFinding } = this.#options;
    const answerMs = randomInteger(random, answerMsMin, answerMsMax);
    const replies = await pipelineWithin(answerMs, this.#connection!, commands).catch(
      throwUnlessUnreachable,
    );
    const error = replies?.find(isError);
    if (replies && error === undefined) {
      const inner = replies.flat().find(isError);
      if (inner !== undefined) onFinding(`a teller heard ${inner} within a reply`);
      return { reply: replies.at(-1) };
    }
    this.#disconnect();
    const code = error?.slice(1).split(' ')[0] ?? 'no answer';
    this.#count(code);
    if (refusalCodes.includes(code)) return 'refused';
    if (error !== undefined && code !== 'UNCERTAIN') {
      onFinding(`a teller heard ${error} to ${commands.map(([name]) => name).join(', ')}`);
    }
    return 'uncertain';
  }

  #disconnect(): void {
    this.#connection?.close();
    this.#connection = undefined;
  }

  #count(outcome: string): void {
    this.outcomes.set(outcome, (this.outcomes.get(outcome) ?? 0) + 1);
  }

  #pick<T>(choices: readonly T[]): T {
    return choices[randomInteger(this.#options.random, 0, choices.length - 1)]!;
  }
}

function isError(reply: unknown): reply is string {
  // A balance may begin with a minus, too.
  return typeof reply === 'string' && /^-[A-Z]/.test(reply);
}
