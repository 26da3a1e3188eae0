import assert from 'node:assert/strict';
import { CoreCluster } from './core-cluster.js';

const electionTicks = 10;
/** The most that a blocked loop adds to a timeout. */
const patienceMax = 10 * electionTicks;

/** Replica 1 leads, and hears nothing from now on. */
function leadingAlone(voters = ['1', '2', '3']): CoreCluster {
  const cluster = new CoreCluster({ voters, electionTicks });
  cluster.elect('1');
  cluster.settle();
  for (const id of voters.slice(1)) cluster.cut(id, '1');
  return cluster;
}

/** Ticks until replica 1 has stepped down. */
function ticksAsLeader(cluster: CoreCluster, onTick: (ticks: number) => void = () => {}): number {
  for (let ticks = 0; ticks < 10 * patienceMax; ticks += 1) {
    if (cluster.core('1').role !== 'leader') return ticks;
    onTick(ticks);
    cluster.tick('1');
    cluster.settle();
  }
  assert.fail('it leads for ever');
}

function assertWithin(ticks: number, min: number, max: number): void {
  assert(ticks >= min && ticks <= max, `${ticks} ticks`);
}

describe('A leader whose loop was blocked', () => {
  it('waits for its followers as much longer before it steps down', () => {
    assertWithin(ticksAsLeader(leadingAlone()), electionTicks, 2 * electionTicks);
    const cluster = leadingAlone();
    cluster.blocked('1', 25);
    assertWithin(ticksAsLeader(cluster), 25 + electionTicks, 25 + 2 * electionTicks);
  });

  it('waits no longer than ever when it has heard from a majority since', () => {
    const cluster = leadingAlone(['1', '2', '3', '4', '5']);
    cluster.blocked('1', 50);
    for (const id of ['2', '3', '4']) cluster.join(id, '1');
    cluster.read('1');
    cluster.settle();
    for (const id of ['2', '3', '4']) cluster.cut(id, '1');
    assertWithin(ticksAsLeader(cluster), electionTicks, 2 * electionTicks);
  });

  it('does not lead for ever when it is cut off and blocked again and again', () => {
    const cluster = leadingAlone();
    const ticks = ticksAsLeader(cluster, () => cluster.blocked('1', 2));
    assertWithin(ticks, patienceMax, patienceMax + 2 * electionTicks);
  });
});

describe('A follower whose loop was blocked', () => {
  it('does not wait for ever when its leader is gone and it is blocked again and again', () => {
    const cluster = leadingAlone();
    cluster.crash('1');
    for (let ticks = 0; cluster.core('2').role === 'follower'; ticks += 1) {
      assert(ticks < patienceMax + 2 * electionTicks);
      cluster.blocked('2', 2);
      cluster.tick('2');
    }
  });

  it('keeps its patience when the leader says that it is busy', () => {
    const cluster = leadingAlone();
    cluster.blocked('2', 50);
    cluster.toldBusy('2', '1');
    cluster.tick('2', 50 + electionTicks - 1);
    assert.equal(cluster.core('2').role, 'follower');
    cluster.tick('2', electionTicks + 1);
    assert.notEqual(cluster.core('2').role, 'follower');
  });

  it('votes for another one as soon as ever', () => {
    const cluster = leadingAlone();
    cluster.blocked('2', 50);
    cluster.isolate('1');
    cluster.tick('2', electionTicks);
    cluster.campaign('3');
    cluster.settle();
    assert.equal(cluster.leaderId, '3');
  });

  it('waits no longer than ever at its start, when it knows no leader', () => {
    const cluster = new CoreCluster({ voters: ['1', '2', '3'], electionTicks });
    cluster.blocked('1', 50);
    cluster.tick('1', 2 * electionTicks);
    assert.equal(cluster.core('1').role, 'preCandidate');
  });

  it('gives up its leader when that one campaigns, because it was restarted', () => {
    const cluster = leadingAlone();
    cluster.blocked('2', 50);
    cluster.crash('1');
    cluster.restart('1');
    cluster.campaign('1');
    cluster.deliverFrom('1', '2');
    cluster.tick('2', 2 * electionTicks);
    assert.notEqual(cluster.core('2').role, 'follower');
  });
});
