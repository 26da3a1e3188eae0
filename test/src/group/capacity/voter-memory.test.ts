import assert from 'node:assert/strict';
import type { MemoryUse } from '../../../../raft/index.js';
import { VoterMemory } from '../../../../src/group/capacity/voter-memory.js';
import { type GroupLimit, packGroupLimit } from '../../../../src/group/expiry/group-limit.js';

describe('The memory of the other voters', () => {
  it('is that of the one that has none left, while this replica leads', () => {
    let isLeader = true;
    const memory = new Map<string, MemoryUse>();
    const peers = ['b', 'c', 'd'].map((replicaId) => ({
      replicaId,
      isLinked: true,
      matchIndex: 1,
      state: 'replicate',
      get memory() {
        return memory.get(replicaId);
      },
    }));
    const changes: (number | undefined)[] = [];
    const watch = new VoterMemory({
      isLeader: () => isLeader,
      status: () => ({ peers }),
      voters: () => ['a', 'b', 'c'].map((replicaId, at) => ({ replicaId, serverNumber: at + 1 })),
      onChange: (serverNumber) => changes.push(serverNumber),
    });
    const fullServer = (): number | undefined => {
      watch.look();
      return watch.fullServer;
    };
    // One of 0.1.0 says nothing.
    memory.set('b', { limitBytes: 100, neededBytes: 100, groupBytes: 10 });
    assert.equal(fullServer(), undefined);
    memory.set('c', { limitBytes: 100, neededBytes: 101, groupBytes: 10 });
    assert.equal(fullServer(), 3);
    assert.equal(fullServer(), 3);
    isLeader = false;
    assert.equal(fullServer(), undefined);
    isLeader = true;
    memory.delete('c');
    // A learner does not hold up the group.
    memory.set('d', { limitBytes: 100, neededBytes: 1000, groupBytes: 10 });
    assert.equal(fullServer(), undefined);
    assert.deepEqual(changes, [3, undefined]);
  });

  it('has the limits that they set for the data of the group', () => {
    const limit: GroupLimit = { bytes: 1000, policy: 'allkeys-lru' };
    const memory = { limitBytes: 100, neededBytes: 1, groupBytes: 1 };
    const withLimit = { ...memory, groupLimit: packGroupLimit(limit) };
    const peer = { isLinked: true, matchIndex: 1, state: undefined };
    let isLeader = true;
    const watch = new VoterMemory({
      isLeader: () => isLeader,
      status: () => ({
        peers: [
          { ...peer, replicaId: 'a', memory },
          { ...peer, replicaId: 'b', memory: withLimit },
          { ...peer, replicaId: 'learner', memory: withLimit },
        ],
      }),
      voters: () => ['a', 'b'].map((replicaId, at) => ({ replicaId, serverNumber: at + 1 })),
      onChange: () => {},
    });
    watch.look();
    assert.deepEqual(watch.groupLimits, [{ ...limit, server: 2 }]);
    isLeader = false;
    watch.look();
    assert.deepEqual(watch.groupLimits, []);
  });
});
