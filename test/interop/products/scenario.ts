// What the scenarios of products.test.ts share.

import assert from 'node:assert/strict';
import os from 'node:os';
import { ClusterUnderTest, type ServerUnderTest } from '../cluster-under-test.js';

export interface Scene {
  readonly cluster: ClusterUnderTest;
  /** It follows at first, and is not killed by `killLeader`. The product connects to it. */
  readonly server: ServerUnderTest;
  /** Does not wait for the election, so that the product's next commands meet it. */
  killLeader(): Promise<void>;
}

/** Starts three servers, runs the scenario, and ends the program. */
export async function runScenario(scenario: (scene: Scene) => Promise<void>): Promise<never> {
  assert.deepEqual(Object.keys(os.networkInterfaces()), ['lo'], 'Run this with products.test.ts');
  const cluster = await ClusterUnderTest.start({ hasElections: true });
  const leader = await cluster.leader();
  const server = cluster.servers.find((each) => each !== leader)!;
  await scenario({ cluster, server, killLeader: () => leader.kill9() });
  assert(!leader.isRunning, 'The scenario had no failover');
  cluster.dispose();
  console.log('passed');
  process.exit(0);
}
