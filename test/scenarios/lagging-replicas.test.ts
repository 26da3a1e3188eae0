// Replicas whose disk or state is behind their log.

import assert from 'node:assert/strict';
import type { SimServer } from '../simulation/sim-server.js';
import { playing, type Scenario } from './scenario.js';

const raft = { electionTimeoutMilliseconds: 1_000, heartbeatPeriodMilliseconds: 100 };
const stallMs = 10_000;

/** The next operation of the disk takes `stallMs`. */
function stallDisk(cluster: Scenario, server: SimServer): void {
  cluster.agree();
  server.slowMs = stallMs;
  cluster.ask(cluster.untilLeader(), 'SET', 'stalled', cluster.value());
  cluster.run(50);
  server.slowMs = 0;
}

/** Returns the last value that was acknowledged, and a follower that has not applied it. */
function writeUntilUnapplied(cluster: Scenario): readonly [value: string, follower: SimServer] {
  cluster.agree();
  const leader = cluster.untilLeader();
  for (let count = 0; count < 20; count += 1) cluster.answer(leader, 'SET', 'a', cluster.value());
  const value = cluster.value();
  assert.equal(cluster.answer(leader, 'SET', 'a', value), 'OK');
  const { commitIndex } = leader.node.status();
  const follower = cluster.followers.find(({ node }) => node.status().lastIndex >= commitIndex)!;
  assert(follower.node.appliedIndex < commitIndex);
  return [value, follower];
}

describe('A disk that stalls for ten seconds', () => {
  it(
    'at a follower delays no write',
    playing({ raft }, (cluster) => {
      const [follower] = cluster.followers as [SimServer];
      cluster.startClients(4, 2);
      stallDisk(cluster, follower);
      const { lastIndex } = cluster.untilLeader().node.status();
      for (let count = 0; count < 20; count += 1) {
        const asked = cluster.ask(cluster.untilLeader(), 'SET', 'a', cluster.value());
        cluster.run(100);
        assert.equal(asked.reply, 'OK');
      }
      assert(follower.node.appliedIndex <= lastIndex, 'It is still stalled');
    }),
  );

  it(
    'at the leader makes it hand over, and loses no write',
    playing({ raft }, (cluster) => {
      const leader = cluster.untilLeader();
      cluster.startClients(4, 2);
      stallDisk(cluster, leader);
      const asked = cluster.ask(leader, 'INCR', 'counter');
      cluster.run(3000);
      const successor = cluster.untilLeader();
      assert.notEqual(successor, leader);
      // The former leader cannot apply the command, so it does not know the reply.
      assert.match(String(asked.reply), /^-UNCERTAIN/);
      assert.equal(cluster.answer(successor, 'GET', 'counter'), '1');
      cluster.run(stallMs);
      cluster.expectProgress();
    }),
  );
});

/** Writes until one follower lacks entries that the leader has deferred. Returns the other. */
function writeUntilDeferred(cluster: Scenario): SimServer {
  const leader = cluster.untilLeader();
  for (let count = 0; count < 1000; count += 1) {
    cluster.answer(leader, 'SET', 'a', cluster.value());
    const [fast, slow] = cluster.followers.toSorted((a, b) => lastIndexOf(b) - lastIndexOf(a));
    if (count > 200 && lastIndexOf(fast!) - lastIndexOf(slow!) === 3) return fast!;
  }
  assert.fail('No entries were deferred');
}

function lastIndexOf({ node }: SimServer): number {
  return node.status().lastIndex;
}

describe('A follower outside the fastest majority', () => {
  it(
    'commits a write when the fastest one stalls',
    playing({ raft }, (cluster) => {
      const fast = writeUntilDeferred(cluster);
      fast.slowMs = stallMs;
      const asked = cluster.ask(cluster.untilLeader(), 'SET', 'a', cluster.value());
      cluster.until('the reply', () => asked.reply === 'OK', 12);
      fast.slowMs = 0;
    }),
  );

  it(
    'gets its entries at once for a caller that waits',
    playing({ raft }, (cluster) => {
      writeUntilDeferred(cluster);
      const leader = cluster.untilLeader();
      leader.node.replicateNow();
      const hasAll = (follower: SimServer) => lastIndexOf(follower) === lastIndexOf(leader);
      cluster.until('both have all entries', () => cluster.followers.every(hasAll), 3);
    }),
  );
});

describe('A follower that has not applied an acknowledged write', () => {
  it(
    'returns it to a read',
    playing({ raft }, (cluster) => {
      const [value, follower] = writeUntilUnapplied(cluster);
      const asked = cluster.read(follower, 'a');
      cluster.until('the reply', () => asked.reply !== undefined);
      assert.equal(String(asked.reply), value);
    }),
  );

  it(
    'returns it after it is elected',
    playing({ raft }, (cluster) => {
      const [value, follower] = writeUntilUnapplied(cluster);
      assert(cluster.untilLeader().node.transferLeadership(follower.id));
      cluster.until('it serves', () => follower.node.isServing);
      assert.equal(String(cluster.answer(follower, 'GET', 'a')), value);
    }),
  );
});
