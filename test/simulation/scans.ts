// Runs with `--scans`: clients of base ports scan, list, count and flush keys while slots move.
//
// Each client has a database of its own and never writes a name twice, so it knows which keys must
// exist, and which must not.

import assert from 'node:assert/strict';
import type { SimWorld } from '../faults/sim-world.js';
import type { Plan, PlanChanges } from './plan.js';
import { type Action, ActionClient, isRefused, isUncertain } from './searches/client.js';
import type { SimServer } from './sim-server.js';
import type { Transcript } from './transcript.js';

/** These clients replace the usual ones. The runs are short, because they need every group. */
export function withScans(plan: Plan, seed: number, { scans }: PlanChanges): Plan {
  if (scans !== true) return plan;
  const { hasPipelineClients: _, ...rest } = plan;
  return {
    ...rest,
    hasScans: true,
    servers: Math.min(plan.servers, seed % 3 === 0 ? 1 : 3),
    sparesMax: Math.min(plan.sparesMax, 2),
    raft: { ...plan.raft, electionTimeoutMilliseconds: 300, heartbeatPeriodMilliseconds: 75 },
    safetyMs: Math.min(plan.safetyMs, 5_000),
    downMsMax: Math.min(plan.downMsMax, 500),
    slotPlansPerSecond: plan.groups > 1 ? 3 : 0,
    writers: 0,
    readers: 0,
    crossGroupClients: 0,
    mix: { ...plan.mix, flushes: 0, expiring: 0, collections: 0 },
    dataBytesMax: Number.POSITIVE_INFINITY,
  };
}

interface ScanClientsOptions {
  readonly firstNumber: number;
  readonly world: SimWorld;
  readonly transcript: Transcript;
  readonly servers: () => readonly SimServer[];
  readonly delayMsMax: number;
}

export function scanClients(options: ScanClientsOptions): ActionClient[] {
  const roles = [
    ['2', 'scan', 20],
    ['19', 'scan', 20],
    ['3', 'list', 50],
    // A flush aborts the moves that are under way.
    ['4', 'flush', 800],
  ] as const;
  return roles.map(([database, action, pauseMsMax], at) => {
    const user = new DatabaseUser(options);
    const nextAction = (): Action => user[action]();
    const number = options.firstNumber + at;
    return new ActionClient({ ...options, number, database, pauseMsMax, nextAction });
  });
}

const keysMax = 24;
const failuresMax = 5;
const failed = Symbol('failed');

class DatabaseUser {
  readonly #options: ScanClientsOptions;
  readonly #acknowledged: string[] = [];
  /** With those whose write may have taken effect, or still may. */
  readonly #possible = new Set<string>();
  #nameCount = 0;

  constructor(options: ScanClientsOptions) {
    this.#options = options;
  }

  *scan(): Action {
    const { world } = this.#options;
    yield* this.#write();
    const found: string[] = [];
    const cursors = new Set<string>();
    for (let cursor = '0', failures = 0; failures < failuresMax;) {
      const reply = yield* this.#ask('SCAN', cursor, 'COUNT', String(world.integer(1, 5)));
      if (reply === failed) {
        failures += 1;
        continue;
      }
      const [next, names] = reply as [string, string[]];
      assert(Number.isSafeInteger(Number(next)), `A double cannot hold the cursor ${next}`);
      assert(!cursors.has(next), `SCAN has returned the cursor ${next} twice`);
      cursors.add(next);
      found.push(...names);
      // The first move of a cluster restarts it.
      if (next === '0') return this.#check('SCAN', found, 2);
      cursor = next;
      yield 60 * world.random();
    }
    return false;
  }

  *list(): Action {
    yield* this.#write();
    const [least, most] = [this.#acknowledged.length, this.#possible.size];
    const size = yield* this.#ask('DBSIZE');
    if (size === failed) return false;
    assert(Number(size) >= least && Number(size) <= most, `DBSIZE is ${size} for ${least} keys`);
    assert((yield* this.#ask('RANDOMKEY')) !== null || least === 0, 'RANDOMKEY has found no key');
    const names = yield* this.#ask('KEYS', '*');
    return names !== failed && this.#check('KEYS', names as string[], 1);
  }

  *flush(): Action {
    yield* this.#write();
    const reply = yield* this.#ask('FLUSHDB');
    if (reply === failed) return false;
    assert.equal(reply, 'OK');
    for (const name of this.#acknowledged.splice(0)) {
      assert((yield* this.#ask('EXISTS', name)) !== 1, `FLUSHDB has missed ${name}`);
    }
    return true;
  }

  #check(command: string, found: readonly string[], timesMax: number): true {
    for (const name of this.#acknowledged) {
      const times = found.filter((each) => each === name).length;
      assert(times >= 1 && times <= timesMax, `${command} has returned ${name} ${times} times`);
    }
    for (const name of found) assert(this.#possible.has(name), `${command} has invented ${name}`);
    return true;
  }

  /** The slots of these hash tags move most often. */
  *#write(): Action<void> {
    for (let tag = 1; tag <= 4 && this.#acknowledged.length < keysMax; tag += 1) {
      const names = [1, 2].map(() => `{${tag}}k${this.#nameCount++}`);
      for (const name of names) this.#possible.add(name);
      if ((yield* this.#ask('MSET', ...names.flatMap((name) => [name, '1']))) === failed) return;
      this.#acknowledged.push(...names);
    }
  }

  /** At any base port. */
  *#ask(...words: string[]): Action<unknown> {
    const { world, servers } = this.#options;
    const running = servers().filter(({ isRunning }) => isRunning);
    const server = running[Math.floor(world.random() * running.length)];
    const reply = yield { port: { server, kind: 'proxy' }, commands: [words] };
    if (isRefused(reply) || isUncertain(reply)) return failed;
    assert(!String(reply).startsWith('-'), `${words[0]} has failed: ${reply}`);
    return reply;
  }
}
