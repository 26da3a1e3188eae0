import assert from 'node:assert/strict';
import {
  automaticThreads,
  bytesOfWorkers,
  threadForReplica,
} from '../../../src/server/threads/placement.js';

const GiB = 2 ** 30;
const large = { cores: 32, memoryBytes: 64 * GiB };

describe('The placement on threads', () => {
  it('chooses their number by cores, memory and groups', () => {
    const byCores = [0.5, 2, 3, 4, 8, 32].map((cores) => automaticThreads({ ...large, cores }, 9));
    assert.deepEqual(byCores, [1, 1, 1, 3, 6, 10]);
    assert.equal(automaticThreads({ ...large, memoryBytes: GiB / 4 }, 12), 1);
  });

  it('adds one for each of several groups', () => {
    assert.deepEqual([automaticThreads(large, 1), automaticThreads(large, 3)], [1, 4]);
  });

  it('spreads replicas, and uses the main thread last unless there is one group', () => {
    const counts = [0, 0, 0];
    const threads = [1, 2, 3, 4, 5].map(() => {
      const thread = threadForReplica(counts, 5);
      counts[thread]! += 1;
      return thread;
    });
    assert.deepEqual(threads, [1, 2, 0, 1, 2]);
    assert.equal(threadForReplica([0, 0, 0], 1), 0);
  });

  it('sets little memory aside for workers that get no group', () => {
    const byGroups = [1, 2, 3, 9].map((groups) => bytesOfWorkers(4, groups) / 2 ** 20);
    assert.deepEqual(byGroups, [30, 106, 144, 144]);
    assert.equal(bytesOfWorkers(1, 9), 0);
  });
});
