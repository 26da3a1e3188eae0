// Clients that wait for elements get them in the order in which they came. None is forgotten, and
// none that has left is in the way of the others.
//
//   A waits ─ B waits ─ C waits ─ D waits ─ B leaves ─ push ─▶ A has it ─ push ─▶ C has it …
//
// This is looked at when the faults of a run are over: what they left behind must not be in the
// way. In half of the runs the leader changes before the pushes, or the keys move to another group.
// Then those who waited at the leader's own port are sent away, and those at proxies go on waiting.
// After a change of leader they keep their order at each proxy by itself, after a move nowhere.
//
// What they get is for the linearizability checker: everything here is part of the history.

import assert from 'node:assert/strict';
import type { SimWorld } from '../faults/sim-world.js';
import type { Cluster } from './cluster.js';
import type { History } from './history.js';
import { type Asked, ScriptedClient } from './scripted-client.js';
import type { SimServer } from './sim-server.js';

export interface WaitingLineOptions {
  readonly world: SimWorld;
  readonly history: History;
  /** The group that owns the keys. */
  readonly cluster: Cluster;
  readonly random: () => number;
  /** The names of two lists, with the same hash tag. */
  readonly key: string;
  readonly other: string;
  /** Moves both to another group and returns that. Undefined: there is none. */
  readonly moveAway: (() => Cluster) | undefined;
}

interface Waiting {
  readonly number: number;
  readonly client: ScriptedClient;
  readonly asked: Asked;
  /** Those at one place keep their order in any case. */
  readonly place: string;
}

const waitingCount = 5;
/** Until a client waits for certain; a proxy may have to find the leader first. */
const arrivalMs = 1_000;
const answerMsMax = 10_000;
/** Above those of the run. */
const firstNumber = 100;

export class WaitingLine {
  readonly #options: WaitingLineOptions;
  readonly #leader: SimServer;
  readonly #pusher: ScriptedClient;
  /** In which they came. Undefined when their keys have moved since: they have no order any more. */
  #term: number | undefined;
  #cluster: Cluster;
  #line: readonly Waiting[] = [];
  #values = 0;

  constructor(options: WaitingLineOptions) {
    this.#options = options;
    this.#cluster = options.cluster;
    this.#leader = options.cluster.leader!;
    this.#term = this.#leader.node.term;
    this.#pusher = new ScriptedClient(firstNumber, options.history, this.#leader);
  }

  /** Throws when a client is not served, or is served before one that came first. */
  run(): void {
    const { key, other, random } = this.#options;
    if (this.#ask(this.#pusher, 'DEL', key, other) === undefined) return;
    for (let number = 1; number <= waitingCount; number += 1) this.#join(number);
    this.#leave(this.#line[Math.floor(random() * this.#line.length)]);
    this.#options.world.run(arrivalMs);
    if (random() < 0.5) this.#sendAway();
    while (this.#line.length > 0 && this.#push());
    for (const each of this.#line) this.#leave(each);
    this.#leaveJustBeforePush();
  }

  /** What is pushed after a client has seen its connection close must not go to that client. */
  #leaveJustBeforePush(): void {
    const { world, history, random, key } = this.#options;
    world.run(2 * arrivalMs);
    const { leader, voters } = this.#cluster;
    const proxy = voters[Math.floor(random() * voters.length)]!;
    if (leader === undefined || !proxy.isRunning) return;
    const { term } = leader.node;
    const pusher = new ScriptedClient(2 * firstNumber, history, leader);
    if (this.#ask(pusher, 'DEL', key) === undefined) return;
    const client = new ScriptedClient(2 * firstNumber + 1, history, proxy, 'proxy');
    const asked = client.ask(...this.#drawCommand());
    world.run(random() < 0.5 ? 0 : arrivalMs);
    client.end();
    assert(
      world.run(answerMsMax, () => client.isIdle),
      'A client that has left is not closed',
    );
    if (this.#ask(pusher, 'RPUSH', key, ...this.#draw(1)) === undefined) return;
    const left = this.#ask(pusher, 'LLEN', key);
    if (this.#cluster.leader?.node.term !== term || left === undefined) return;
    assert(left === 1, `An element went to a client that had left, and heard ${asked.reply}`);
  }

  #join(number: number): void {
    const { world, history, random } = this.#options;
    const { voters } = this.#cluster;
    const proxy = voters[Math.floor(random() * voters.length)]!;
    const isAtProxy = random() < 0.5 && proxy.isRunning;
    const [server, port] = isAtProxy
      ? ([proxy, 'proxy'] as const)
      : ([this.#leader, 'replica'] as const);
    if (!server.isRunning) return;
    const client = new ScriptedClient(firstNumber + number, history, server, port);
    const asked = client.ask(...this.#drawCommand());
    this.#line = [...this.#line, { number, client, asked, place: `${server.name}, ${port}` }];
    world.run(arrivalMs);
  }

  #drawCommand(): readonly string[] {
    const { key, other, random } = this.#options;
    const commands = [
      ['BLPOP', key, '0'],
      ['BRPOP', other, key, '0'],
      ['BLMPOP', '0', '1', key, 'LEFT'],
    ];
    return commands[Math.floor(random() * commands.length)]!;
  }

  #leave(waiting: Waiting | undefined, afterMs = 0): void {
    if (waiting === undefined) return;
    this.#options.world.run(afterMs);
    waiting.client.leave();
    this.#line = this.#line.filter((each) => each !== waiting);
  }

  #sendAway(): void {
    const { world, random, moveAway } = this.#options;
    const cluster = this.#cluster;
    if (moveAway !== undefined && random() < 0.7) {
      this.#cluster = moveAway();
      this.#term = undefined;
      return void world.run(arrivalMs);
    }
    this.#leader.node.transferLeadership(undefined);
    world.run(answerMsMax, () => cluster.leader !== undefined && cluster.leader !== this.#leader);
    world.run(arrivalMs);
  }

  /**
   * One element for the first in the line, or for all of them one each. False: the outcome is
   * unknown.
   */
  #push(): boolean {
    const { world, random, key } = this.#options;
    const cluster = this.#cluster;
    if (!world.run(answerMsMax, () => cluster.leader !== undefined)) return false;
    const leader = cluster.leader!;
    const { term } = leader.node;
    // They were sent away with their leader.
    this.#line = this.#line.filter(({ asked }) => !String(asked.reply).startsWith('-'));
    if (this.#line.length === 0) return false;
    const count = random() < 0.7 ? 1 : this.#line.length;
    const pusher = this.#pusherAt(leader);
    const pushed = pusher.ask('RPUSH', key, ...this.#draw(count));
    // It may be called for the element and be gone, or take it along.
    const isLeft = count === 1 && random() < 0.4;
    if (isLeft) this.#leave(this.#line[0], 5 * random());
    if (this.#replyTo(pushed) === undefined) return false;
    const served = (): readonly Waiting[] =>
      this.#line.filter(({ asked }) => asked.reply !== undefined);
    const patienceMs = isLeft ? 2 * arrivalMs : answerMsMax;
    const isServed = world.run(patienceMs, () => served().length >= count);
    const left = isServed ? 0 : this.#ask(pusher, 'LLEN', key);
    if (cluster.leader?.node.term !== term || left === undefined) return false;
    const numbers = this.#line.map(({ number }) => number).join(', ');
    assert(
      left === 0 || this.#line.length === 0,
      `${numbers} wait, and ${key} has ${left} elements`,
    );
    for (const one of served()) this.#assertFirst(one, count, term);
    return true;
  }

  #assertFirst(served: Waiting, count: number, term: number): void {
    const isSameLine = ({ place }: Waiting): boolean =>
      term === this.#term || place === served.place;
    const first = this.#line.find(isSameLine)!;
    this.#line = this.#line.filter((each) => each !== served);
    // Several are called at once, and some have a longer way.
    assert(
      count > 1 || first === served || this.#term === undefined,
      `Client ${served.number} is served before client ${first.number}, who came first`,
    );
  }

  #pusherAt(leader: SimServer): ScriptedClient {
    if (leader === this.#leader) return this.#pusher;
    const number = firstNumber + waitingCount + 1 + this.#values;
    return new ScriptedClient(number, this.#options.history, leader);
  }

  #draw(count: number): readonly string[] {
    return Array.from({ length: count }, () => {
      this.#values += 1;
      return `line-${this.#values}`;
    });
  }

  #ask(client: ScriptedClient, ...command: readonly string[]): unknown {
    return this.#replyTo(client.ask(...command));
  }

  /** Undefined when it was refused, or its outcome is unknown. */
  #replyTo(asked: Asked): unknown {
    const isAnswered = this.#options.world.run(answerMsMax, () => asked.reply !== undefined);
    const isDone = isAnswered && !String(asked.reply).startsWith('-');
    return isDone ? asked.reply : undefined;
  }
}
