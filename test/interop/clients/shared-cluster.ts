// The cluster that the suites of `clients.test.ts` share: three servers with three groups.

import assert from 'node:assert/strict';
import { ClusterUnderTest } from '../cluster-under-test.js';
import { eventually } from '../eventually.js';
import { RespConnection } from '../resp-connection.js';

let cluster: ClusterUnderTest | undefined;
after(() => cluster?.dispose());

/** Each suite finds it empty, with all servers running and each leading the group of its number. */
export async function sharedCluster(): Promise<ClusterUnderTest> {
  cluster ??= await ClusterUnderTest.start({ groupCount: 3, hasElections: true });
  for (const server of cluster.servers) if (!server.isRunning) await server.start();
  await cluster.spreadLeaders();
  for (const { basePort } of cluster.servers) {
    const client = await eventually('the base port is open', () => RespConnection.open(basePort));
    assert.equal(await client.call('FLUSHALL').finally(() => client.close()), 'OK');
  }
  await untilAllAreShown(cluster);
  return cluster;
}

/**
 * For a moment after its start, other servers leave a server out of CLUSTER SLOTS. The next test is
 * about the loss of one server, not of a second one right after the first.
 */
export async function untilAllAreShown({ servers, groups }: ClusterUnderTest): Promise<void> {
  for (const replica of servers.flatMap((server) => groups.map((group) => server.replica(group)))) {
    await eventually(`${replica.address} shows all replicas`, async () => {
      const ranges = (await replica.call('CLUSTER', 'SLOTS')) as unknown[][];
      return ranges.every((range) => range.length === 2 + servers.length);
    });
  }
}
