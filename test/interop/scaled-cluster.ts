// What the tests of `holt cluster scale` share.

import assert from 'node:assert/strict';
import { isSettled } from '../../src/cli/settled.js';
import type { ClusterStatus } from '../../src/metadata/index.js';
import {
  type ClusterOptions,
  ClusterUnderTest,
  mainPath,
  runHolt,
  type ServerUnderTest,
} from './cluster-under-test.js';
import { eventually, pause } from './eventually.js';
import { RespConnection } from './resp-connection.js';
import { StartedProgram } from './started-program.js';

export class ScaledCluster {
  readonly cluster: ClusterUnderTest;
  readonly #programs: StartedProgram[] = [];
  readonly #stored = new Map<string, string>();

  static async start(options: ClusterOptions): Promise<ScaledCluster> {
    return new ScaledCluster(await ClusterUnderTest.start({ replicasMax: 5, ...options }));
  }

  private constructor(cluster: ClusterUnderTest) {
    this.cluster = cluster;
  }

  async dispose(): Promise<void> {
    await Promise.all(this.#programs.map((program) => program.stop()));
    this.cluster.dispose();
  }

  /** Afterwards the cluster has so many servers, and all are up. */
  async growTo(count: number): Promise<void> {
    const { cluster } = this;
    while (cluster.servers.length < count) {
      await (await cluster.newServer()).startJoining(cluster.server(1));
    }
    for (const { number } of cluster.servers) {
      await eventually(`server ${number} serves`, () => this.call(number, 'PING'));
    }
    await this.settled();
  }

  settled(): Promise<ClusterStatus> {
    return eventually('all servers are up, and nothing moves', async () => {
      const status = await this.status();
      return isSettled(status) && status.servers.every(({ state }) => state === 'up') && status;
    });
  }

  async status(): Promise<ClusterStatus> {
    return JSON.parse(String(await this.call(1, 'HOLT', 'CLUSTER', 'STATUS')));
  }

  /** At the base port of a server. */
  async call(server: number, ...args: (string | number)[]): Promise<unknown> {
    return (await this.#pipeline(server, [args]))[0];
  }

  async #pipeline(server: number, commands: (string | number)[][]): Promise<unknown[]> {
    const connection = await RespConnection.open(this.cluster.server(server).basePort);
    return connection.pipeline(commands).finally(() => connection.close());
  }

  /** Sets an option on all running servers. */
  async configure(name: string, value: string): Promise<void> {
    for (const { number } of this.cluster.servers.filter(({ isRunning }) => isRunning)) {
      assert.equal(await this.call(number, 'CONFIG', 'SET', name, value), 'OK');
    }
  }

  /** Runs `holt cluster scale`, and returns all that it prints. */
  async scale(args: string, expectedCode = 0, server = 1): Promise<string> {
    // Moves yield to clients, so their duration depends on the machine.
    const { code, stdout, stderr } = await runHolt(this.#words(args, server), {}, mainPath, {
      printsProgress: true,
    });
    assert.equal(code, expectedCode, stdout + stderr);
    return stdout + stderr;
  }

  /** Resolves when the plan is recorded. */
  beginScale(args: string, server = 1): Promise<StartedProgram> {
    const program = new StartedProgram(
      [process.execPath, mainPath, ...this.#words(args, server)],
      {},
    );
    this.#programs.push(program);
    return program.prints(/plan is recorded/);
  }

  #words(args: string, server: number): string[] {
    const { baseAddress } = this.cluster.server(server);
    return ['cluster', 'scale', '--connect', baseAddress, ...args.split(' ')];
  }

  /** Stores values of 4 KiB. */
  async fill(keys: readonly string[]): Promise<void> {
    for (const key of keys) this.#stored.set(key, key.padEnd(4096, '.'));
    const commands = keys.map((key) => ['SET', key, this.#stored.get(key)!]);
    assert.deepEqual(new Set(await this.#pipeline(1, commands)), new Set(['OK']));
  }

  /** Writes and reads at the base ports of `servers` until `work` is done. Any error fails. */
  async underLoad(servers: readonly ServerUnderTest[], work: () => Promise<void>): Promise<void> {
    let isDone = false;
    const write = async ({ basePort }: ServerUnderTest, client: number): Promise<void> => {
      const connection = await RespConnection.open(basePort);
      try {
        for (let count = 1; !isDone; count += 1) {
          const [counter, a, b, c] = ['count', `a${count}`, `b${count}`, `c${count}`].map(
            (name) => `${client}:${name}`,
          ) as [string, string, string, string];
          assert.equal(await connection.call('INCR', counter), count);
          assert.equal(await connection.call('SET', a, count), 'OK');
          assert.equal(await connection.call('MSET', b, count, c, count), 'OK');
          for (const key of [counter, a, b, c]) this.#stored.set(key, `${count}`);
          assert.deepEqual(await connection.call('MGET', a, b, c), Array(3).fill(`${count}`));
          await pause(10);
        }
      } finally {
        connection.close();
      }
    };
    const working = work().finally(() => {
      isDone = true;
    });
    await Promise.all([working, ...[...servers, ...servers, ...servers].map(write)]);
  }

  /** The cluster has every acknowledged write, and nothing else. */
  async assertIntact(): Promise<void> {
    const reads = [...this.#stored.keys()].map((key) => ['GET', key]);
    assert.deepEqual(await this.#pipeline(1, reads), [...this.#stored.values()]);
    assert.equal(await this.call(1, 'DBSIZE'), this.#stored.size);
  }
}

export function keysUpTo(count: number): string[] {
  return Array.from({ length: count }, (_, at) => `key:${at}`);
}

export function slotCounts({ groups }: ClusterStatus): number[] {
  return groups
    .map(({ slots }) => slots.reduce((sum, [first, last]) => sum + last - first + 1, 0))
    .sort((a, b) => a - b);
}
