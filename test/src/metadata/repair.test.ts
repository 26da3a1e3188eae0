import assert from 'node:assert/strict';
import { planHandovers, planTransfers } from '../../../src/metadata/leader-places.js';
import type { Answer } from '../../../src/metadata/requests.js';
import type { ClusterStatus } from '../../../src/metadata/status.js';
import { SimMetadata, SimServer, serverRecord } from './sim-metadata.js';

const settle = ({ world }: SimMetadata, each = () => {}) =>
  world.run(20_000, () => {
    each();
    return false;
  });
const statusOf = (cluster: SimMetadata) =>
  (cluster.ask(1, { kind: 'status' }) as { value: ClusterStatus }).value;
const voterCounts = ({ groups }: SimMetadata) => [...groups.all].map(([, it]) => it.voters.length);

function clusterOf(servers: number, seed = 1): SimMetadata {
  const cluster = new SimMetadata(seed, servers);
  cluster.ask(1, { kind: 'create', groups: 3, replicas: servers });
  settle(cluster);
  return cluster;
}

function run(cluster: SimMetadata): void {
  cluster.servers.push(new SimServer(cluster, cluster.state.map.servers.at(-1)!));
}

/** Server 4 asks for the place and the address of another. */
function replace(cluster: SimMetadata, old: number): Answer {
  const server = { ...serverRecord(4), host: serverRecord(old).host };
  const wallMs = 1_700_000_000_000 + cluster.world.nowMs;
  return cluster.ask(1, { kind: 'join', server, wallMs, replaces: old });
}

describe('Repair', () => {
  it('goes from one voter to three, and does not stop at two', () => {
    const cluster = clusterOf(1);
    cluster.ask(1, { kind: 'setReplicas', replicas: 3 });
    assert.deepEqual(statusOf(cluster).redundancy, { failuresTolerated: 0, degradedGroups: [] });
    cluster.join(1, serverRecord(2));
    run(cluster);
    settle(cluster);
    assert.deepEqual(voterCounts(cluster), [1, 1, 1]);
    assert.equal(statusOf(cluster).servers[1]!.replicas, 3);
    cluster.join(1, serverRecord(3));
    run(cluster);
    settle(cluster);
    assert.deepEqual(voterCounts(cluster), [3, 3, 3]);
    const healthy = { failuresTolerated: 1, degradedGroups: [] };
    for (const { problems } of cluster.servers) assert.deepEqual(problems.redundancy, healthy);
  });

  it('shows a removed replica, and restores it only when it is turned on', () => {
    const cluster = clusterOf(3);
    cluster.ask(1, { kind: 'removeReplica', group: 2, server: 3 });
    settle(cluster);
    assert.deepEqual(statusOf(cluster).redundancy, { failuresTolerated: 0, degradedGroups: [2] });
    cluster.ask(1, { kind: 'setReplicas', replicas: 3 });
    settle(cluster);
    assert.deepEqual(statusOf(cluster).redundancy, { failuresTolerated: 1, degradedGroups: [] });
    assert.equal(cluster.server(3).map.desiredReplicas, 3);
  });

  it('is not turned on while the release of a server is unknown', () => {
    const cluster = clusterOf(3);
    cluster.kill(3);
    settle(cluster);
    const answer = cluster.ask(1, { kind: 'setReplicas', replicas: 3 });
    assert.match(JSON.stringify(answer), /server 3 is not connected/);
  });

  it('replaces a dead server at its address, and no group shrinks meanwhile', () => {
    for (let seed = 1; seed <= 5; seed++) {
      const cluster = clusterOf(3, seed);
      assert.match(JSON.stringify(replace(cluster, 3)), /server 3 is running/);
      assert.match(JSON.stringify(replace(cluster, 9)), /there is no server 9/);
      cluster.kill(3);
      settle(cluster);
      assert.deepEqual(statusOf(cluster).redundancy?.degradedGroups, [1, 2, 3]);
      assert.equal(replace(cluster, 3).kind, 'done');
      assert.equal(replace(cluster, 3).kind, 'done', 'the answer may be lost');
      const check = () =>
        assert(Math.min(cluster.membership.voters.length, ...voterCounts(cluster)) >= 3);
      settle(cluster, check);
      run(cluster);
      settle(cluster, check);
      const { servers, redundancy } = statusOf(cluster);
      assert.equal(servers.map(({ server }) => server).join(), '1,2,4');
      assert.deepEqual(redundancy, { failuresTolerated: 1, degradedGroups: [] });
    }
  });

  it('takes leaderships from a low disk, and the balancer does not return them', () => {
    const cluster = clusterOf(3);
    const { state, groups } = cluster;
    const targetsOf = (plan: typeof planTransfers, ...low: number[]) => {
      // Server 1 leads all groups.
      const reports = new Map(
        [...cluster.server(1).hub.reports].map(([group, report]) => {
          const leaderId = report.voters.find((id) => groups.serverOf(id) === 1)!;
          return [group, { ...report, leaderId }];
        }),
      );
      const steps = plan(state, { reports, isUp: () => true, isDiskLow: (it) => low.includes(it) });
      return steps.map((step) => 'replicaId' in step && groups.serverOf(step.replicaId));
    };
    assert.deepEqual(targetsOf(planHandovers, 1, 2), [3, 3, 3]);
    assert.deepEqual(targetsOf(planHandovers, 1, 2, 3), []);
    assert.deepEqual(targetsOf(planHandovers, 2), []);
    assert.deepEqual(targetsOf(planTransfers, 2), [3]);
  });
});
