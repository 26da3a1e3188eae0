// Several groups of three servers in one process, to which nothing happens but what a scenario says.
//
// As in `scenario.ts`, the checkers of the simulator look on, and everything is made whole in the
// end. Then no slot is locked, every commit is acknowledged, and an order of all operations
// explains every reply.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { applyVersionMax } from '../../sqlite-sm/index.js';
import type { LeaderMessage } from '../../src/group/two-phase-commit/messages.js';
import { checkLinearizability, explain } from '../checkers/linearizability.js';
import { LockChecker } from '../checkers/locks.js';
import { redisModel } from '../checkers/redis-model.js';
import { SlotOwnership } from '../checkers/slot-ownership.js';
import { SimNetwork } from '../faults/sim-network.js';
import { SimWorld } from '../faults/sim-world.js';
import { Cluster, clockBoundsOf } from '../simulation/cluster.js';
import { Evictions } from '../simulation/evictions.js';
import { Flushes } from '../simulation/flushes.js';
import { History } from '../simulation/history.js';
import { makeMemoryDirectory } from '../simulation/memory-directory.js';
import { groupsOf, MetadataUpdates } from '../simulation/metadata-updates.js';
import { drawPlan, type Plan } from '../simulation/plan.js';
import { type Asked, ScriptedClient } from '../simulation/scripted-client.js';
import type { SimServer } from '../simulation/sim-server.js';
import { Transcript } from '../simulation/transcript.js';
import { Watchers } from '../simulation/watchers.js';

/** For mocha: `it('…', playingWith(2, (groups) => { … }))`. */
export function playingWith(
  count: number,
  play: (groups: SeveralGroups) => void,
  changes: Partial<Plan> = {},
): () => void {
  return () => {
    const directory = makeMemoryDirectory();
    const groups = new SeveralGroups(count, directory, changes);
    try {
      groups.settle();
      play(groups);
      groups.conclude();
    } catch (error) {
      const lines = groups.transcript.lastLines.slice(-60).join('\n');
      const { message } = error as Error;
      throw new Error(`${message}\n\nWhat happened last:\n${lines}`, { cause: error });
    } finally {
      groups.end();
      fs.rmSync(directory, { recursive: true, force: true });
    }
  };
}

export interface HeldBack {
  readonly count: number;
  /** Later ones pass. Returns what delivers a second copy of those that have waited. */
  deliver(): () => void;
}

/** Several elections that end in a tie. */
const patienceMs = 30_000;
/** The seed decides when the groups raise their apply version: with this one at once. */
const seed = 4;

export class SeveralGroups {
  readonly world = new SimWorld(seed);
  readonly network = new SimNetwork(this.world);
  readonly transcript = new Transcript(this.world);
  readonly #history = new History(() => clockBoundsOf(this.servers));
  readonly #groups: readonly { readonly cluster: Cluster; readonly watcher: Watchers }[];
  #clients = 0;

  constructor(count: number, scratch: string, changes: Partial<Plan> = {}) {
    const { world, network, transcript } = this;
    const ownership = new SlotOwnership();
    const locks = new LockChecker();
    const plan = {
      ...drawPlan(() => 0),
      groups: count,
      raft: { electionTimeoutMilliseconds: 300, heartbeatPeriodMilliseconds: 50 },
      writeBack: { unsavedBytesMax: 2_000, waitMsMax: 1_000, lookMs: 1_000 },
      writeBackSliceBytes: 256 * 1024,
      memoryBytes: 1024 ** 3,
      maxSegmentFileSize: 64 * 1024,
      diskMsMax: 1,
      delayMsMax: 2,
      downMsMax: 0,
      ...changes,
    };
    const shared = {
      world,
      network,
      transcript,
      plan,
      scratch,
      events: new MetadataUpdates(world),
      evictions: new Evictions(this.#history),
      flushes: new Flushes(this.#history, () => []),
    };
    this.#groups = groupsOf(count).map((group) => {
      const watcher = new Watchers(seed, ownership, locks);
      return { cluster: new Cluster({ ...shared, group, watcher }), watcher };
    });
    for (const { cluster } of this.#groups) {
      cluster.boot();
      for (const server of cluster.servers) cluster.keepDown(server);
    }
  }

  get servers(): readonly SimServer[] {
    return this.#groups.flatMap(({ cluster }) => cluster.servers);
  }

  /** Waits for something that must happen. */
  until(what: string, isTrue: () => boolean): void {
    assert(this.world.run(patienceMs, isTrue), `It never happened: ${what}`);
  }

  /** Waits for one, which is not `former`. Groups have numbers from 1. */
  leaderOf(group: number, former?: SimServer): SimServer {
    const { cluster } = this.#groups[group - 1]!;
    const isThere = (): boolean => ![undefined, former].includes(cluster.leader);
    if (!isThere()) this.until(`a leader of group ${group}`, isThere);
    return cluster.leader!;
  }

  followersOf(group: number): readonly SimServer[] {
    const leader = this.leaderOf(group);
    return this.#groups[group - 1]!.cluster.servers.filter((server) => server !== leader);
  }

  /** Messages of that kind to the group wait until they are delivered. */
  holdBack(kind: LeaderMessage['kind'], group: number): HeldBack {
    const waiting: (() => void)[] = [];
    let isOver = false;
    for (const server of this.#groups[group - 1]!.cluster.servers) {
      const { onTwoPhaseMessage: others = (_, deliver) => deliver() } = server;
      server.onTwoPhaseMessage = (message, deliver) => {
        if (message.kind === kind && !isOver) waiting.push(deliver);
        else others(message, deliver);
      };
    }
    const deliver = (): (() => void) => {
      isOver = true;
      for (const each of waiting) each();
      return deliver;
    };
    return {
      get count() {
        return waiting.length;
      },
      deliver,
    };
  }

  /** Left out: a follower, so that the client outlives the leaders. */
  client(server = this.followersOf(1)[0]!, port: 'replica' | 'proxy' = 'proxy'): ScriptedClient {
    this.#clients += 1;
    return new ScriptedClient(this.#clients, this.#history, server, port);
  }

  /** It must come. */
  replyTo(asked: Asked): unknown {
    this.until('an answer', () => asked.reply !== undefined);
    return asked.reply;
  }

  /** Every replica has applied all that its leader has, and no two-phase commit is open. */
  get isAtRest(): boolean {
    return this.#groups.every(({ cluster: { leader, servers } }) => {
      const lastIndex = leader?.node.status().lastIndex;
      return servers.every(
        (one) =>
          one.isRunning &&
          one.node.appliedIndex === lastIndex &&
          one.process.machine.applyVersion === applyVersionMax &&
          !one.process.hasOpenBatches,
      );
    });
  }

  /** All servers come back and hear each other, and it is waited until they are at rest. */
  settle(): void {
    this.network.heal();
    for (const server of this.servers) if (!server.isUp) assert(server.boot());
    this.until('a rest without held slots', () => this.isAtRest);
  }

  conclude(): void {
    this.settle();
    for (const { cluster, watcher } of this.#groups) {
      for (const server of cluster.servers) watcher.onEnd(server);
    }
    const { operations } = this.#history;
    const verdict = checkLinearizability(operations, redisModel(operations));
    assert(verdict.kind === 'linearizable', explain(verdict));
  }

  end(): void {
    for (const { cluster } of this.#groups) cluster.end();
  }
}
