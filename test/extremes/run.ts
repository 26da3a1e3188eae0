// A cluster of three servers, one client that sends extreme commands, and others that want to be
// served meanwhile.
//
//   random commands, some inputs ─▶ all replicas have the same data ─▶ an operation keeps it ─▶ again
//   in the end: all servers crash, and serve the same data after their restart
//
// Operations and inputs come in turns, each time in another order, so that a long run has had them
// all.

import { seededRandom, shuffled } from '../faults/seeded-random.js';
import { ClusterUnderTest } from '../interop/cluster-under-test.js';
import { ExtremeCommands, tags } from './commands.js';
import { Elections } from './elections.js';
import { FairClock } from './fair-clock.js';
import type { Input } from './inputs.js';
import { makePayloads } from './payloads.js';
import { describeStep, nextStep, type Step } from './plan.js';
import { Probes } from './probes.js';
import type { Random } from './random.js';
import { type Refusal, SkimmingConnection } from './skimming-connection.js';
import {
  isSameEverywhere,
  keepsData,
  killAll,
  operations,
  ownerOf,
  standingMsMax,
} from './standing.js';
import { Tally } from './tally.js';

export interface ExtremesOptions {
  readonly seed: number;
  /** 2 or 3. */
  readonly groupCount: number;
  readonly inputs: readonly Input[];
  /** Ends after so many steps, or when this returns false. */
  readonly goesOn: (steps: number) => boolean;
  readonly tell: (line: string) => void;
  /** Random steps between two comparisons. */
  readonly stepsPerRound?: number;
  readonly inputsPerRound?: number;
}

const stepsPerRoundDefault = 200;
const inputsPerRoundDefault = 6;
/** What other clients may wait, as `FairClock` counts. */
const waitMsMax = 10_000;
/** For the answer to a step, and for other clients while a busy machine causes elections. */
const patienceMs = 60_000;
const lookMs = 1000;
/** A step that makes others wait for so long is told of. */
const slowMs = 1500;
const stepsShown = 12;
const logLinesShown = 15;

export class ExtremesRun {
  readonly tally = new Tally();
  readonly #options: ExtremesOptions;
  readonly #cluster: ClusterUnderTest;
  readonly #connections = new Map<string, SkimmingConnection>();
  readonly #last: string[] = [];
  readonly #clock: FairClock;
  readonly #elections: Elections;
  /** Groups, by tag. */
  readonly #owners = new Map<string, number>();
  #steps = 0;

  /** Throws when something is wrong with Holt. */
  static async run(options: ExtremesOptions): Promise<Tally> {
    const cluster = await ClusterUnderTest.start({
      hasElections: true,
      groupCount: options.groupCount,
      serverArguments: ['--enable-debug-command', 'yes', '--snapshot-min-log-size', '1048576'],
    });
    const run = new ExtremesRun(options, cluster);
    try {
      await run.#run();
    } catch (error) {
      const fatal = cluster.servers.flatMap(({ unexpectedFatalLines }) => unexpectedFatalLines);
      const lines = [`seed ${options.seed}: ${error}`, ...fatal, 'The last steps:', ...run.#last];
      for (const { number, log } of cluster.servers) {
        lines.push(`The log of server ${number}:`, ...log.trim().split('\n').slice(-logLinesShown));
      }
      for (const server of cluster.servers) server.expectFatal();
      throw new Error(lines.join('\n  '), { cause: error });
    } finally {
      run.#clock.stop();
      run.#elections.close();
      run.#disconnect();
      cluster.dispose();
    }
    return run.tally;
  }

  private constructor(options: ExtremesOptions, cluster: ClusterUnderTest) {
    this.#options = options;
    this.#cluster = cluster;
    this.#clock = new FairClock(() =>
      cluster.servers.filter(({ isRunning }) => isRunning).map(({ pid }) => pid),
    );
    this.#elections = new Elections(cluster, this.#clock);
  }

  async #run(): Promise<void> {
    const { seed, inputs, goesOn, tell } = this.#options;
    const { stepsPerRound = stepsPerRoundDefault, inputsPerRound = inputsPerRoundDefault } =
      this.#options;
    const cluster = this.#cluster;
    const random = seededRandom(seed);
    const commands = new ExtremeCommands(random, makePayloads());
    // Drawn apart, so that they change no commands.
    const nextOperation = inTurns(operations, seededRandom(seed + 1));
    const nextInput = inTurns(inputs, seededRandom(seed + 2));
    for (;;) {
      for (const tag of tags) this.#owners.set(tag, await ownerOf(cluster, tag));
      await this.#elections.begin();
      const probes = this.#probe();
      try {
        for (let at = 0; at < stepsPerRound && goesOn(this.#steps); at++) {
          await this.#take(nextStep(random, commands, cluster.servers.length), probes);
        }
        for (let at = 0; at < inputsPerRound; at++) {
          await this.#takeInput(nextInput(), probes);
        }
      } finally {
        await probes.stop();
      }
      await isSameEverywhere(cluster);
      const isLast = !goesOn(this.#steps);
      const [name, operate] = isLast
        ? (['a crash of all servers', killAll] as const)
        : nextOperation();
      this.#last.push(name);
      await keepsData(cluster, operate);
      this.tally.addOperation(name);
      tell(`after ${this.#steps} steps: ${name}`);
      if (isLast) return;
    }
  }

  #probe(): Probes {
    const { servers, groups } = this.#cluster;
    const replicas = servers.flatMap((server) => groups.map((group) => server.replica(group)));
    return new Probes(
      servers.map(({ basePort }) => basePort),
      replicas.map(({ clientPort }) => clientPort),
      this.#clock,
    );
  }

  /** On a connection of its own, because it may change the name or the user. */
  async #takeInput({ name, steps, mustSucceed }: Input, probes: Probes): Promise<void> {
    this.#last.push(name);
    this.#options.tell(`input: ${name}`);
    const place = 1 + (this.#steps % this.#cluster.servers.length);
    this.#disconnect();
    for (const commands of steps()) {
      const refusals = await this.#take({ port: 'base', place, db: 0, commands }, probes, name);
      const refusal = refusals.find((each) => each !== undefined && !withoutLeader.test(each));
      if (mustSucceed && refusal !== undefined) throw new Error(`${name}: ${refusal}`);
    }
    this.#disconnect();
    this.tally.addInput(name);
  }

  async #take(step: Step, probes: Probes, inputName?: string): Promise<readonly Refusal[]> {
    this.#steps += 1;
    const text = `${this.#steps}: ${describeStep(step)}`;
    this.#last.push(text);
    this.#last.splice(0, this.#last.length - stepsShown);
    const refusals = await this.#inTime(this.#send(step));
    for (const [at, refusal] of refusals.entries()) {
      this.tally.add(step.commands[at]!, refusal);
      // A command that failed by a mistake of ours, though no replica crashed.
      if (refusal?.includes('internal error')) throw new Error(refusal);
    }
    for (const server of this.#cluster.servers) {
      if (!server.isRunning) throw new Error(`server ${server.number} has crashed`);
    }
    await this.#checkOthers(
      probes,
      inputName === undefined ? text : `${this.#steps}: ${inputName}`,
    );
    return refusals;
  }

  async #checkOthers(probes: Probes, step: string): Promise<void> {
    const { tell } = this.#options;
    // A wait that is not over would be blamed on the next step, or seem longer for it.
    await this.#inTime(probes.served());
    const election = await this.#inTime(this.#elections.look());
    if (election !== undefined) {
      const { group, excuse } = election;
      if (excuse === undefined) throw new Error(`group ${group} has had an election`);
      tell(`group ${group} had an election, but ${excuse}, in step ${step}`);
      this.tally.excusedElections += 1;
      await this.#elections.begin();
      await this.#inTime(probes.served());
    }
    const { port, ms } = probes.takeLongest();
    if (ms > (election === undefined ? waitMsMax : patienceMs)) {
      throw new Error(`a client of port ${port} has waited for ${Math.round(ms)} ms`);
    }
    if (election === undefined) this.tally.longestWaitMs = Math.max(this.tally.longestWaitMs, ms);
    if (ms > slowMs) tell(`others waited ${Math.round(ms)} ms in step ${step}`);
  }

  #inTime<Result>(result: Promise<Result>): Promise<Result> {
    const sinceMs = this.#clock.nowMs;
    return new Promise((resolve, reject) => {
      const timer = setInterval(() => {
        if (this.#clock.nowMs - sinceMs < patienceMs) return;
        clearInterval(timer);
        reject(new Error(`no answer for ${patienceMs} ms`));
      }, lookMs);
      result.then(resolve, reject).finally(() => clearInterval(timer));
    });
  }

  /** Returns what each command was refused with. */
  async #send(step: Step): Promise<readonly Refusal[]> {
    const refusals = await this.#sendTo(await this.#portFor(step), step);
    const moved = refusals.find((refusal) => refusal?.startsWith('MOVED '));
    return moved === undefined ? refusals : this.#sendTo(Number(moved.split(':').at(-1)), step);
  }

  async #portFor({ port, place }: Step): Promise<number> {
    const cluster = this.#cluster;
    if (typeof place === 'number') return cluster.server(place).basePort;
    const group = this.#owners.get(place)!;
    const leader = await cluster.leaderOf(group, standingMsMax);
    if (port === 'leader') return leader.clientPort;
    return cluster.servers.find((server) => server !== leader.server)!.replica(group).clientPort;
  }

  async #sendTo(port: number, { db, commands }: Step): Promise<readonly Refusal[]> {
    const connection = await this.#connectionTo(port, db);
    if (commands.length === 1) return [(await connection.call(commands[0]!)).refusal];
    const [, ...queued] = await Promise.all(
      [['MULTI'], ...commands].map((words) => connection.call(words)),
    );
    const executed = await connection.call(['EXEC']);
    if (executed.refusal === undefined) return executed.elements;
    // None was executed.
    return queued.map(({ refusal }) => refusal ?? executed.refusal);
  }

  async #connectionTo(port: number, db: number): Promise<SkimmingConnection> {
    const id = `${port} ${db}`;
    const known = this.#connections.get(id);
    if (known?.isClosed === false) return known;
    const connection = await SkimmingConnection.open(port);
    this.#connections.set(id, connection);
    // A base port needs no READONLY, and does not mind it.
    await connection.call(['READONLY']);
    if (db > 0) await connection.call(['SELECT', `${db}`]);
    return connection;
  }

  #disconnect(): void {
    for (const connection of this.#connections.values()) connection.close();
  }
}

const withoutLeader = /^(?:CLUSTERDOWN|UNCERTAIN) /;

/** Returns what gives all items, then all again, each time in another order. */
function inTurns<Item>(items: readonly Item[], random: Random): () => Item {
  let left: Item[] = [];
  return () => {
    if (left.length === 0) left = shuffled(items, random);
    return left.pop() as Item;
  };
}
