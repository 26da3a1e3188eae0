import assert from 'node:assert/strict';
import type { ClusterMap } from '../../../src/cluster/cluster-map.js';
import {
  type ReplicaSample,
  StateComparison,
  samplesInReport,
} from '../../../src/metadata/state-comparison.js';

const map = {
  groups: [1, 2].map((group) => ({
    group,
    replicas: ['a', 'b', 'c'].map((letter) => ({ replicaId: `${letter}${group}` })),
  })),
} as unknown as ClusterMap;

function sampleOf(replicaId: string, index: number, hash: string, values?: string): ReplicaSample {
  const group = Number(replicaId.at(-1));
  return { group, replicaId, index, hash, ...(values !== undefined && { values }) };
}

describe('The comparison of samples', () => {
  let comparison: StateComparison;
  const found = () => comparison.differences(map);

  beforeEach(() => {
    comparison = new StateComparison();
  });

  it('finds the replica that differs from most, and remembers it', () => {
    comparison.add(sampleOf('a1', 7, 'x'));
    comparison.add(sampleOf('b1', 7, 'x'));
    assert.deepEqual(found(), []);
    comparison.add(sampleOf('c1', 7, 'y'));
    const difference = { group: 1, index: 7, replicaIds: ['c1'] };
    assert.deepEqual(found(), [difference]);
    for (const replicaId of ['a1', 'b1', 'c1']) comparison.add(sampleOf(replicaId, 9, 'z'));
    assert.deepEqual(found(), [difference], 'another part of the state is the same');
  });

  it('names all when no state is that of most', () => {
    comparison.add(sampleOf('a1', 7, 'x'));
    comparison.add(sampleOf('b1', 7, 'y'));
    assert.deepEqual(found(), [{ group: 1, index: 7, replicaIds: ['a1', 'b1'] }]);
  });

  it('compares only samples of one group and one entry', () => {
    comparison.add(sampleOf('a1', 7, 'x'));
    comparison.add(sampleOf('b1', 8, 'y'));
    comparison.add(sampleOf('a2', 7, 'z'));
    assert.deepEqual(found(), []);
  });

  it('compares long values where both replicas had them in memory', () => {
    comparison.add(sampleOf('a1', 7, 'x', 'long'));
    comparison.add(sampleOf('b1', 7, 'x'));
    assert.deepEqual(found(), []);
    comparison.add(sampleOf('c1', 7, 'x', 'other'));
    assert.equal(found()[0]?.index, 7);
  });

  it('compares what live.db has, among the replicas whose release reports it', () => {
    comparison.add({ ...sampleOf('a1', 7, 'x'), stored: 1 });
    comparison.add(sampleOf('b1', 7, 'x'));
    comparison.add(sampleOf('c1', 7, 'x'));
    assert.deepEqual(found(), []);
    comparison.add({ ...sampleOf('a1', 8, 'y'), stored: 1 });
    comparison.add({ ...sampleOf('b1', 8, 'y'), stored: 0 });
    comparison.add({ ...sampleOf('c1', 8, 'y'), stored: 1 });
    assert.deepEqual(found(), [{ group: 1, index: 8, replicaIds: ['b1'] }]);
  });

  it('compares samples of an idle group by their period, and hides them from old releases', () => {
    const idle = (replicaId: string, period: number, hash: string) => ({
      ...sampleOf(replicaId, 7, hash),
      period,
    });
    const all = [sampleOf('a1', 7, 'x'), idle('b1', 1, 'y'), idle('c1', 2, 'z')];
    for (const sample of all) comparison.add(sample);
    assert.deepEqual(found(), []);
    assert.deepEqual(samplesInReport(all), { samples: [all[0]], idleSamples: all.slice(1) });
    comparison.add(idle('a1', 2, 'other'));
    assert.deepEqual(found()[0]?.replicaIds, ['c1', 'a1']);
  });

  it('names a replica whose file differs from its memory', () => {
    comparison.add({ ...sampleOf('b1', 7, 'x'), isFileDifferent: true });
    assert.deepEqual(found(), [{ group: 1, index: 7, replicaIds: ['b1'] }]);
  });

  it('forgets replicas that were replaced', () => {
    comparison.add(sampleOf('a1', 7, 'x'));
    comparison.add(sampleOf('gone1', 7, 'y'));
    comparison.add(sampleOf('b1', 7, 'x'));
    assert.deepEqual(found(), []);
  });
});
