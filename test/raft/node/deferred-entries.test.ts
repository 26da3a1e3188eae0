// Entries that a busy leader defers for a follower are sent by a timer, long before the next tick.

import assert from 'node:assert/strict';
import { SimCluster } from '../../faults/sim-cluster.js';
import { SimWorld } from '../../faults/sim-world.js';

const tickMs = 1000;
const raft = { electionTimeoutMilliseconds: 20 * tickMs, heartbeatPeriodMilliseconds: 4 * tickMs };

describe('A busy leader', () => {
  it('commits without waiting for a tick, whichever follower stalls', () => {
    for (const position of [0, 1]) {
      const cluster = new SimCluster(new SimWorld(1), { raft });
      const { world } = cluster;
      cluster.boot();
      assert(world.run(100 * tickMs, () => cluster.replicas.some(({ node }) => node.isServing)));
      const leader = cluster.untilLeader();
      const commitsWithin = (ms: number): boolean => {
        const proposal = cluster.propose(leader, 10);
        return world.run(ms, () => proposal.committedAt !== undefined);
      };
      for (const end = world.nowMs + 2.5 * tickMs; world.nowMs < end; world.run(20)) {
        assert(commitsWithin(tickMs / 10));
      }
      const stalled = cluster.replicas.filter((replica) => replica !== leader)[position]!;
      cluster.network.stall(leader.id, stalled.id);
      for (let count = 0; count < 5; count++) assert(commitsWithin(tickMs / 10));
    }
  });
});
