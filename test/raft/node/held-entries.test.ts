// Replicas whose state machine does not take an entry, because it ended the process before.

import assert from 'node:assert/strict';
import { SimCluster, type SimReplica } from '../../faults/sim-cluster.js';
import { SimWorld } from '../../faults/sim-world.js';

function boot(seed: number): SimCluster {
  const cluster = new SimCluster(new SimWorld(seed));
  cluster.boot();
  cluster.settle();
  return cluster;
}

function load(cluster: SimCluster, count: number): void {
  for (let at = 0; at < count; at += 1) {
    const command = cluster.propose(cluster.untilLeader(), 100);
    assert(cluster.world.run(5_000, () => command.fate === 'acknowledged'));
  }
}

function followersOf(cluster: SimCluster): readonly SimReplica[] {
  const leader = cluster.untilLeader();
  return cluster.replicas.filter((replica) => replica !== leader);
}

function hold(replica: SimReplica): number {
  const heldIndex = replica.machine.appliedIndex + 3;
  replica.machine.heldIndex = heldIndex;
  return heldIndex;
}

describe('RaftNode: an entry that the machine does not take', () => {
  it('is stored and voted for, and a snapshot of the leader takes the replica beyond it', () => {
    const cluster = boot(1);
    const [held, other] = followersOf(cluster);
    const heldIndex = hold(held!);
    // Without the vote of the one that waits nothing could be committed.
    other!.kill();
    load(cluster, 2);
    cluster.world.run(500);
    assert.equal(held!.machine.appliedIndex, heldIndex - 1);
    load(cluster, 10);
    assert(cluster.world.run(30_000, () => held!.machine.heldIndex === undefined));
    const infos = held!.infos.join('\n');
    assert.match(infos, /loaded the snapshot/);
    assert.doesNotMatch(infos, /the log restarts/);
    other!.boot();
    cluster.settle();
    cluster.assertNothingLost();
  });

  it('gets a snapshot that is beyond it, not the newest that there is', () => {
    const cluster = boot(2);
    const leader = cluster.untilLeader();
    leader.node.takeSnapshot(() => {});
    assert(cluster.world.run(10_000, () => leader.snapshots.newest !== undefined));
    const [held] = followersOf(cluster);
    hold(held!);
    load(cluster, 5);
    assert(cluster.world.run(30_000, () => held!.machine.heldIndex === undefined));
    cluster.settle();
    cluster.assertNothingLost();
  });

  it('refuses snapshots of the state before it, which would keep that of the leader away', () => {
    const cluster = boot(5);
    const [held] = followersOf(cluster);
    const heldIndex = hold(held!);
    load(cluster, 3);
    assert(cluster.world.run(1_000, () => held!.node.status().commitIndex >= heldIndex));
    let refusal: string | undefined;
    held!.node.takeSnapshot((error) => {
      refusal = error?.message;
    });
    assert(cluster.world.run(30_000, () => held!.machine.heldIndex === undefined));
    const what = `entry ${heldIndex} of the log is not applied here`;
    assert.equal(refusal, `Cannot take a snapshot: ${what}`);
    cluster.settle();
    cluster.assertNothingLost();
  });

  it('costs its leader the leadership, when another one does not hold it back', () => {
    const cluster = boot(4);
    const leader = cluster.untilLeader();
    const [held, other] = followersOf(cluster);
    const heldIndex = hold(leader);
    held!.machine.heldIndex = heldIndex;
    cluster.world.run(5_000);
    assert.equal(cluster.untilLeader(), other);
    load(cluster, 5);
    cluster.settle();
    for (const { machine } of cluster.replicas) assert.equal(machine.heldIndex, undefined);
    cluster.assertNothingLost();
  });

  it('holds up a group in which nobody is beyond it, until it is taken after all', () => {
    const cluster = boot(3);
    const heldIndex = Math.max(...cluster.replicas.map(hold));
    for (const { machine } of cluster.replicas) machine.heldIndex = heldIndex;
    // The leadership may change once, as long as one has not heard of the other.
    cluster.world.run(2_000);
    const commands = Array.from({ length: 3 }, () => {
      const command = cluster.propose(cluster.untilLeader(), 100);
      cluster.world.run(100);
      return command;
    });
    cluster.world.run(20_000);
    for (const { machine, snapshots } of cluster.replicas) {
      assert.equal(machine.appliedIndex, heldIndex - 1);
      assert.equal(snapshots.newest, undefined);
    }
    assert.equal(commands.at(-1)!.fate, 'pending');
    for (const { machine, node } of cluster.replicas) {
      machine.heldIndex = undefined;
      node.resumeApplying();
    }
    cluster.settle();
    assert.equal(commands.at(-1)!.fate, 'acknowledged');
    cluster.assertNothingLost();
  });
});
