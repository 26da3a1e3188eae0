// The tick timer of an idle replica rests, and time passes for the core all the same.

import assert from 'node:assert/strict';
import { SimCluster } from '../../faults/sim-cluster.js';
import { SimWorld } from '../../faults/sim-world.js';

const raft = { electionTimeoutMilliseconds: 1_000, heartbeatPeriodMilliseconds: 100 };

/** A group that has been idle for some seconds, and the number of calls of its tick timers. */
function idleGroup(seed: number) {
  const world = new SimWorld(seed);
  const ticks = { count: 0 };
  const timersFor = world.timersFor.bind(world);
  world.timersFor = (isAlive) => {
    const timers = timersFor(isAlive);
    const every: typeof timers.every = (ms, callback) =>
      timers.every(ms, () => {
        if (ms < raft.heartbeatPeriodMilliseconds) ticks.count += 1;
        callback();
      });
    return { ...timers, every };
  };
  const cluster = new SimCluster(world, { raft });
  cluster.boot();
  const leader = cluster.untilLeader();
  world.run(3_000);
  ticks.count = 0;
  return { world, cluster, leader, ticks };
}

describe('The tick timers of an idle group', () => {
  it('rest, and the leader stays', () => {
    const { world, leader, ticks } = idleGroup(1);
    const { term } = leader.node;
    world.run(20_000);
    assert.deepEqual([ticks.count, leader.node.isLeader, leader.node.term], [0, true, term]);
  });

  it('run again at the leader with the first command', () => {
    const { world, cluster, leader, ticks } = idleGroup(1);
    cluster.propose(leader, 10);
    world.run(510);
    assert.equal(ticks.count, 20);
  });

  it('leave the time until an election as it is', () => {
    for (let seed = 1; seed <= 8; seed++) {
      const { world, cluster, leader } = idleGroup(seed);
      const followers = cluster.replicas.filter((replica) => replica !== leader);
      // After a command the followers have just heard from the leader, between two ticks.
      world.run(seed * 7);
      const command = cluster.propose(leader, 10);
      assert(world.run(1_000, () => command.committedAt !== undefined));
      leader.kill();
      const isNoticed = () => followers.some(({ node }) => node.leaderId !== leader.id);
      assert(!world.run(950, isNoticed), `seed ${seed}: too early`);
      assert(world.run(1_075, isNoticed), `seed ${seed}: too late`);
    }
  });
});
