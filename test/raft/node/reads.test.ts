import assert from 'node:assert/strict';
import type { Ready } from '../../../raft/core/index.js';
import { ReadLease } from '../../../raft/node/lease.js';
import { Reads, type ReadsOptions } from '../../../raft/node/reads.js';

const answered: Pick<Ready, 'reads' | 'answers'> = { reads: [], answers: [] };

/** A replica whose core says what the test wants. What becomes of reads is in `told`. */
class World {
  readonly core = {
    role: 'leader' as 'leader' | 'follower',
    commitIndex: 5,
    configuration: { voters: ['a', 'b', 'c'], learners: [] },
    isNewerStampWanted: false,
    leaseReadIndex: 5,
    reportedReadIndex: () => this.core.commitIndex,
    startedRound: 0,
    round: 1,
    request: 1,
    requestRead: () => this.core.round,
    requestReadIndex: (needsNewerStamp: boolean) => {
      this.stampsRequested += needsNewerStamp ? 1 : 0;
      return this.core.request;
    },
    forgetReadIndex: () => {
      this.forgotten += 1;
    },
    termAt: () => 2,
  };
  readonly machine = { appliedIndex: 5 };
  nowMs = 0;
  stampsRequested = 0;
  forgotten = 0;
  readonly told: string[] = [];
  readonly reads: Reads;

  constructor(lease?: ReadLease) {
    const tell = (what: string) => (contexts: readonly unknown[]) => {
      this.told.push(`${what} ${contexts.join()}`);
    };
    this.reads = new Reads({
      core: this.core as unknown as ReadsOptions['core'],
      machine: this.machine,
      clock: { monotonicMs: () => this.nowMs },
      leaderClock: { nowMs: () => 1000 },
      lease,
      followerTimeoutMs: 500,
      events: {
        onReadable: (contexts, clockMs) => tell(`readable at ${clockMs}:`)(contexts),
        onReadsDropped: tell('dropped:'),
        onReadsRedirected: tell('redirected:'),
      },
    });
  }

  /** What happened to reads since the last call. */
  take(): string[] {
    this.reads.answer();
    return this.told.splice(0);
  }
}

describe('Reads of a leader', () => {
  it('wait for their round, and then until its index is applied', () => {
    const world = new World();
    const { reads, machine } = world;
    reads.request('x');
    assert.deepEqual(world.take(), []);
    reads.onReady({ ...answered, reads: [{ round: 1, index: 6 }] }, 0);
    assert.deepEqual(world.take(), []);
    machine.appliedIndex = 6;
    assert.deepEqual(world.take(), ['readable at 1000: x']);
  });

  it('are answered together, however many they are', () => {
    const world = new World();
    const count = 200_000;
    for (let i = 0; i < count; i++) world.reads.request(i);
    world.reads.onReady({ ...answered, reads: [{ round: 1, index: 5 }] }, 0);
    const [told] = world.take();
    assert.equal(told!.split(',').length, count);
  });

  it('need no round while a lease is held', () => {
    const world = new World(new ReadLease(100));
    const { reads, core } = world;
    core.startedRound = 1;
    reads.onReady(answered, 0);
    reads.onReady({ ...answered, reads: [{ round: 1, index: 5, promisedMs: 100 }] }, 10);
    world.nowMs = 99;
    reads.request('x');
    world.nowMs = 100;
    reads.request('y');
    assert.deepEqual(world.take(), ['readable at 1000: x']);
  });

  it('that need no round stay behind earlier ones, and keep their own index', () => {
    const world = new World();
    const { reads, core, machine } = world;
    reads.request('x');
    reads.requestReported('y', { replicaId: 'b', term: 2 });
    assert.deepEqual(world.take(), []);
    core.commitIndex = 6;
    reads.requestReported('z', { replicaId: 'b', term: 2 });
    reads.onReady({ ...answered, reads: [{ round: 1, index: 5 }] }, 0);
    assert.deepEqual(world.take(), []);
    machine.appliedIndex = 6;
    assert.deepEqual(world.take(), ['readable at 1000: x,y,z']);
  });

  it('that need a newer stamp wait for the next entry', () => {
    const world = new World();
    const { reads, machine } = world;
    assert.equal(reads.needsEntry, false);
    reads.requestNewerStamp('x');
    assert.equal(reads.needsEntry, true);
    reads.onEntryProposed(6, 2);
    assert.equal(reads.needsEntry, false);
    assert.deepEqual(world.take(), []);
    machine.appliedIndex = 6;
    assert.deepEqual(world.take(), ['readable at 1000: x']);
    reads.requestNewerStamp('y');
    reads.onProposalRefused();
    assert.deepEqual(world.take(), ['dropped: y']);
  });

  it('are dropped with the leadership, whatever they wait for', () => {
    const world = new World();
    const { reads } = world;
    reads.request('x');
    reads.requestNewerStamp('y');
    reads.onLeadershipEnded();
    assert.deepEqual(world.take(), ['dropped: x,y']);
    reads.onLeadershipEnded();
    assert.deepEqual(world.take(), []);
  });
});

describe('Reads of a follower', () => {
  let world: World;

  beforeEach(() => {
    world = new World();
    world.core.role = 'follower';
  });

  it('wait for the answer of the leader, and until its index is applied', () => {
    const { reads, machine } = world;
    reads.request('x');
    reads.requestNewerStamp('y');
    assert.equal(world.stampsRequested, 1);
    assert.equal(reads.hasFollowerReads, true);
    reads.onReady({ ...answered, answers: [{ sequence: 1, index: 7, clockMs: 2000 }] }, 0);
    assert.deepEqual(world.take(), []);
    machine.appliedIndex = 7;
    assert.deepEqual(world.take(), ['readable at 2000: x,y']);
    assert.equal(reads.hasFollowerReads, false);
  });

  it('are sent to the leader when they have waited too long', () => {
    const { reads } = world;
    reads.request('x');
    world.nowMs = 499;
    reads.redirectHopeless();
    assert.deepEqual(world.take(), []);
    world.nowMs = 500;
    reads.redirectHopeless();
    assert.deepEqual(world.take(), ['redirected: x']);
    assert.equal(world.forgotten, 1);
  });

  it('are confirmed by a round when this replica is elected meanwhile', () => {
    const { reads, core } = world;
    reads.request('x');
    core.role = 'leader';
    reads.onLeadershipBegun();
    assert.equal(world.forgotten, 1);
    reads.onReady({ ...answered, reads: [{ round: 1, index: 5 }] }, 0);
    assert.deepEqual(world.take(), ['readable at 1000: x']);
  });

  it('are sent away when a snapshot replaces the state', () => {
    const { reads } = world;
    reads.onInstalling();
    assert.deepEqual(world.take(), []);
    reads.request('x');
    reads.onInstalling();
    assert.deepEqual(world.take(), ['redirected: x']);
  });
});
