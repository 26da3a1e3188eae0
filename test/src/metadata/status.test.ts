import assert from 'node:assert/strict';
import type { PlacedReplica } from '../../../src/cluster/cluster-map.js';
import { clusterStatus } from '../../../src/metadata/status.js';

function replicaOn(serverNumber: number, role: PlacedReplica['role']): PlacedReplica {
  return {
    replicaId: `${serverNumber}`.repeat(40),
    serverNumber,
    host: '10.0.0.1',
    clientPort: 7001,
    busPort: 17001,
    role,
    isFounder: true,
    isBorn: true,
  };
}

describe('The status of a cluster', () => {
  it('names no leader whose server is down, and shows its replica as behind', () => {
    const replicas = [replicaOn(1, 'voter'), replicaOn(2, 'voter')];
    const status = clusterStatus({
      state: {
        map: {
          clusterId: 'c'.repeat(32),
          revision: 2,
          servers: [1, 2].map((serverNumber) => ({
            serverNumber,
            serverId: '',
            directoryReplicaId: '',
            host: 'h',
            basePort: 7000,
          })),
          groups: [{ group: 1, slots: [[0, 16383]], replicas }],
        },
        leavingServers: [],
      },
      isCurrent: true,
      held: [],
      directory: [2],
      reports: new Map(),
      isUp: (server) => server === 2,
      versionOf: (server) => (server === 2 ? '1.2.3' : undefined),
      leaderIdOf: () => replicas[0]!.replicaId,
    });
    assert.deepEqual(
      status.servers.map(({ state, version }) => [state, version]),
      [
        ['down', undefined],
        ['up', '1.2.3'],
      ],
    );
    const [group] = status.groups;
    assert.equal(group!.leader, null);
    assert.deepEqual(
      group!.replicas.map(({ state }) => state),
      ['behind', 'voter'],
    );
  });

  it('says that a replica cannot vote if its server went down before its promotion', () => {
    const replicas = [1, 2, 3, 4].map((server) => replicaOn(server, 'voter'));
    replicas.push(replicaOn(5, 'learner'));
    const ids = replicas.map(({ replicaId }) => replicaId);
    const report = {
      group: 1,
      term: 1,
      leaderId: ids[0]!,
      membershipIndex: 9,
      voters: ids.slice(0, 2),
      learners: ids.slice(2),
      current: [ids[0]!],
    };
    const { groups } = clusterStatus({
      state: {
        map: {
          clusterId: 'c'.repeat(32),
          revision: 2,
          servers: [],
          groups: [{ group: 1, slots: [[0, 16383]], replicas }],
        },
        leavingServers: [],
      },
      isCurrent: true,
      directory: [1],
      reports: new Map([[1, report]]),
      held: [],
      isUp: (server) => server === 1 || server === 3,
      versionOf: () => undefined,
      leaderIdOf: () => undefined,
    });
    const troubled = groups[0]!.replicas.filter(({ trouble }) => trouble !== undefined);
    assert.deepEqual(
      troubled.map(({ server }) => server),
      [4],
    );
    assert.match(troubled[0]!.trouble!, /went down before its replica could vote/);
  });

  it('has a leader that is to be removed as leaving: the change is not carried out yet', () => {
    const replicas = [replicaOn(1, 'leaving'), replicaOn(2, 'voter')];
    const { groups } = clusterStatus({
      state: {
        map: {
          clusterId: 'c'.repeat(32),
          revision: 2,
          servers: [],
          groups: [{ group: 1, slots: [[0, 16383]], replicas }],
        },
        leavingServers: [],
      },
      isCurrent: true,
      directory: [1],
      reports: new Map(),
      held: [{ group: 1, replicaId: '2'.repeat(40), index: 7, position: 3 }],
      isUp: () => true,
      versionOf: () => undefined,
      leaderIdOf: () => replicas[0]!.replicaId,
    });
    assert.equal(groups[0]!.leader, 1);
    assert.deepEqual(
      groups[0]!.replicas.map(({ state }) => state),
      ['leaving', 'voter'],
    );
    assert.deepEqual(
      groups[0]!.replicas.map(({ held }) => held),
      [undefined, { index: 7, position: 3 }],
    );
  });
});
