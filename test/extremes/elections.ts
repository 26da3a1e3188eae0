// Notices elections. No command may cause one, but a busy machine may, and the controller moves
// leaders until each server has its share.

import type { ClusterUnderTest } from '../interop/cluster-under-test.js';
import { within } from '../interop/eventually.js';
import type { RespConnection } from '../interop/resp-connection.js';
import type { FairClock } from './fair-clock.js';
import { standingMsMax } from './standing.js';

/** The cause of an election may lie so long before it is noticed. */
const causeMs = 5000;

export interface Election {
  readonly group: number;
  /** Undefined: commands have caused it. */
  readonly excuse: string | undefined;
}

export class Elections {
  readonly #cluster: ClusterUnderTest;
  readonly #clock: FairClock;
  #connections: RespConnection[] = [];
  #terms: readonly number[] = [];
  #lookedMs = 0;
  #spreadMs = 0;

  constructor(cluster: ClusterUnderTest, clock: FairClock) {
    this.#cluster = cluster;
    this.#clock = clock;
  }

  /** Gives each group a leader on another server, and notices elections from then on. */
  async begin(): Promise<void> {
    const cluster = this.#cluster;
    await within(standingMsMax, 'the leaders are spread', async () => {
      await cluster.spreadLeaders();
      return true;
    });
    this.close();
    const leaders = cluster.groups.map((group) => cluster.server(group).replica(group));
    this.#connections = await Promise.all(leaders.map((leader) => leader.connect()));
    const states = await this.#states();
    if (!states.every(({ isServing }) => isServing)) return this.begin();
    this.#terms = states.map(({ term }) => term);
    this.#lookedMs = this.#spreadMs = performance.now();
  }

  /** An election since the last call. After one, `begin` has to be called again. */
  async look(): Promise<Election | undefined> {
    const sinceMs = this.#lookedMs - causeMs;
    const states = await this.#states();
    this.#lookedMs = performance.now();
    const at = states.findIndex(({ term, isServing }, at) => !isServing || term > this.#terms[at]!);
    if (at === -1) return undefined;
    const group = at + 1;
    if (this.#clock.disturbedMs >= sinceMs) return { group, excuse: 'the machine was busy' };
    const isEarly = this.#lookedMs < this.#spreadMs + causeMs;
    return { group, excuse: isEarly ? 'the controller may have moved the leader' : undefined };
  }

  close(): void {
    for (const connection of this.#connections) connection.close();
  }

  #states(): Promise<{ term: number; isServing: boolean }[]> {
    return Promise.all(
      this.#connections.map(async (connection) => {
        const info = String(await connection.call('INFO', 'raft'));
        const term = Number(/raft_term:(\d+)/.exec(info)![1]);
        return { term, isServing: info.includes('raft_serving:1') };
      }),
    );
  }
}
