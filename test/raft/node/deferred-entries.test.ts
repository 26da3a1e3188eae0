// Entries that a busy leader defers for a follower are sent by a timer, long before the next tick.

import assert from 'node:assert/strict';
import { DeferredEntries } from '../../../raft/node/deferred-entries.js';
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
      for (const end = world.nowMs + 10 * tickMs; world.nowMs < end; world.run(20)) {
        assert(commitsWithin(tickMs / 10));
      }
      const stalled = cluster.replicas.filter((replica) => replica !== leader)[position]!;
      cluster.network.stall(leader.id, stalled.id);
      for (let count = 0; count < 5; count++) assert(commitsWithin(tickMs / 10));
    }
  });
});

/** A leader that has deferred entries since time 0. */
function deferring(usualCommitMs = 1) {
  const state = { nowMs: 0, uncommittedSinceMs: undefined as number | undefined };
  const calls: string[] = [];
  const timers = new Set<{ dueMs: number; callback: () => void }>();
  const core = {
    hasDeferredEntries: true,
    releaseDeferredEntries: () => calls.push(`release at ${state.nowMs}`),
    stopDeferring: () => calls.push(`stop at ${state.nowMs}`),
  };
  const deferred = new DeferredEntries({
    core,
    clock: { monotonicMs: () => state.nowMs },
    timers: {
      after(ms, callback) {
        const timer = { dueMs: state.nowMs + ms, callback };
        timers.add(timer);
        return () => timers.delete(timer);
      },
    },
    uncommittedSinceMs: () => state.uncommittedSinceMs,
    onReleased: () => turn(false),
  });
  function turn(hasDeferredEntries: boolean): void {
    core.hasDeferredEntries = hasDeferredEntries;
    deferred.onTurn(state.nowMs);
  }
  function runUntil(endMs: number): void {
    while (state.nowMs < endMs) {
      state.nowMs += 1;
      for (const timer of [...timers]) {
        if (timer.dueMs <= state.nowMs && timers.delete(timer)) timer.callback();
      }
    }
  }
  for (let count = 0; count < 100; count += 1) deferred.onCommitted(usualCommitMs);
  turn(true);
  return { state, calls, timers, turn, runUntil };
}

describe('Deferred entries', () => {
  it('are sent after 20 ms while commits are on time', () => {
    const { calls, timers, runUntil } = deferring();
    runUntil(100);
    assert.deepEqual([calls, timers.size], [['release at 20'], 0]);
  });

  it('count their time from the first one that still waits', () => {
    const { calls, turn, runUntil } = deferring();
    runUntil(9);
    turn(false);
    turn(true);
    runUntil(100);
    assert.deepEqual(calls, ['release at 29']);
  });

  for (const [usualMs, overdueMs] of [
    [1, 4],
    [5, 10],
  ] as const) {
    it(`are sent when a commit takes ${overdueMs} ms instead of ${usualMs}`, () => {
      const { state, calls, runUntil } = deferring(usualMs);
      runUntil(6);
      state.uncommittedSinceMs = 6;
      runUntil(100);
      assert.deepEqual(calls, [`stop at ${6 + overdueMs}`]);
    });
  }

  it('are sent after 20 ms even if commits usually take longer', () => {
    const { state, calls, runUntil } = deferring(300);
    state.uncommittedSinceMs = 0;
    runUntil(100);
    assert.deepEqual(calls, ['stop at 20']);
  });
});
