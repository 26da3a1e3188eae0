import assert from 'node:assert/strict';
import { type Sight, StandingWatch } from '../../../src/cluster/standing.js';

const well: Sight = { hasLeader: true, lagEntries: 0, isLoading: false, isHeld: false };

/** Returns a function that looks every 100 ms for some time, and lists the standings in turn. */
function watching(): (ms: number, sight?: Partial<Sight>) => string[] {
  const watch = new StandingWatch();
  let nowMs = 5000;
  return (ms, sight = {}) => {
    const seen: string[] = [];
    for (const endMs = nowMs + ms; nowMs < endMs; nowMs += 100) {
      watch.look({ ...well, ...sight }, nowMs);
      if (seen.at(-1) !== watch.standing) seen.push(watch.standing);
    }
    return seen;
  };
}

describe('StandingWatch', () => {
  it('is not ready before the leader has had time to tell what the replica lacks', () => {
    const pass = watching();
    assert.deepEqual(pass(20_000, { hasLeader: false }), ['starting']);
    assert.deepEqual(pass(300), ['starting']);
    assert.deepEqual(pass(60_000, { lagEntries: 257 }), ['starting', 'behind']);
    assert.deepEqual(pass(100, { appliedIndex: 257, lagEntries: 256 }), ['ready']);
  });

  it('is not ready before it has all that it had missed, however few entries these are', () => {
    const pass = watching();
    assert.deepEqual(pass(3000, { appliedIndex: 10, lagEntries: 150 }), ['starting', 'behind']);
    assert.deepEqual(pass(1000, { appliedIndex: 159, lagEntries: 30 }), ['behind']);
    assert.deepEqual(pass(100, { appliedIndex: 160, lagEntries: 40 }), ['ready']);
  });

  it('is not behind while the first leader of a new group commits its first entry', () => {
    const pass = watching();
    assert.deepEqual(pass(300, { isLoading: true }), ['starting']);
    assert.deepEqual(pass(1000), ['starting', 'ready']);
  });

  it('is not behind for what it lacked as a learner, unless that lasts', () => {
    const pass = watching();
    assert.deepEqual(pass(60_000, { isVoter: false, isLoading: true }), ['starting']);
    assert.deepEqual(pass(2000, { lagEntries: 900 }), ['starting']);
    assert.deepEqual(pass(100, { lagEntries: 900 }), ['behind']);
  });

  it('is behind while it loads a snapshot after its start', () => {
    assert.deepEqual(watching()(3000, { isLoading: true }), ['starting', 'behind']);
  });

  it('stays ready through a burst, and not through a lag of ten seconds', () => {
    const pass = watching();
    assert.deepEqual(pass(1000), ['starting', 'ready']);
    assert.deepEqual(pass(9000, { lagEntries: 5000 }), ['ready']);
    assert.deepEqual(pass(100), ['ready']);
    assert.deepEqual(pass(10_000, { lagEntries: 5000 }), ['ready']);
    assert.deepEqual(pass(100, { lagEntries: 5000 }), ['behind']);
  });

  it('counts a missing leader after 30 s, and has to catch up afterwards', () => {
    const pass = watching();
    pass(1000);
    assert.deepEqual(pass(29_000, { hasLeader: false }), ['electing']);
    assert.deepEqual(pass(100), ['ready']);
    assert.deepEqual(pass(30_000, { hasLeader: false }), ['electing']);
    assert.deepEqual(pass(100, { hasLeader: false }), ['leaderless']);
    assert.deepEqual(pass(1000, { lagEntries: 1000 }), ['behind']);
    assert.deepEqual(pass(100, { appliedIndex: 1000 }), ['ready']);
  });

  it('is leaderless as well when it has never had a leader', () => {
    assert.deepEqual(watching()(31_000, { hasLeader: false }), ['starting', 'leaderless']);
  });

  it('is stuck at once when it waits at a record, and only so long', () => {
    const pass = watching();
    pass(1000);
    assert.deepEqual(pass(100, { isHeld: true }), ['stuck']);
    assert.deepEqual(pass(100), ['ready']);
  });
});
