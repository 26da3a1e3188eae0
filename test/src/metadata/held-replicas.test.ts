import assert from 'node:assert/strict';
import type { ClusterMap, PlacedReplica } from '../../../src/cluster/cluster-map.js';
import type { GroupReport } from '../../../src/metadata/group-report.js';
import {
  type HeldReplica,
  heldGroups,
  recordToLeaveOut,
} from '../../../src/metadata/held-replicas.js';

const storedAt = '2026-01-01T00:00:00.000Z';
const record = { storedAt, text: 'APPEND "k" "x"', keys: ['"k"'], source: 'client' } as const;

function idOf(serverNumber: number): string {
  return `${serverNumber}`.repeat(40);
}

function placed(serverNumber: number, role: PlacedReplica['role'] = 'voter'): PlacedReplica {
  const ports = { clientPort: 7001, busPort: 17001 };
  const rest = { host: 'h', role, isFounder: true, isBorn: true };
  return { replicaId: idOf(serverNumber), serverNumber, ...ports, ...rest };
}

function heldOn(serverNumber: number, more: Partial<HeldReplica> = {}): HeldReplica {
  return { group: 1, replicaId: idOf(serverNumber), index: 9, position: 2, record, ...more };
}

describe('The record at which a group waits', () => {
  let map: ClusterMap;
  let held: HeldReplica[];
  let voters: string[];
  let versions: (number | undefined)[];

  beforeEach(() => {
    const servers = [1, 2, 3].map((serverNumber) => ({
      serverNumber,
      serverId: '',
      directoryReplicaId: '',
      host: 'h',
      basePort: 7000,
    }));
    const group = { group: 1, slots: [], replicas: [placed(1), placed(2), placed(3)] };
    map = { clusterId: 'c', revision: 1, servers, groups: [group] };
    held = [heldOn(1), heldOn(2), heldOn(3)];
    voters = [1, 2, 3].map(idOf);
    versions = [4, 4, 4];
  });

  function find(entry = 9, group = 1): HeldReplica | string {
    const reports = new Map([[1, { voters } as unknown as GroupReport]]);
    const knownVersion = (server: number): number | undefined => versions[server - 1];
    return recordToLeaveOut(map, { held, reports, knownVersion }, group, entry);
  }

  it('may be left out when all voters wait there', () => {
    assert.deepEqual(find(), heldOn(1));
    assert.deepEqual(heldGroups(map, held), [1]);
  });

  it('may not when one voter is away, beyond it, or at another record', () => {
    held.pop();
    assert.match(String(find()), /^server 3 does not wait at entry 9: all voters have to/);
    assert.deepEqual(heldGroups(map, held), []);
    held.push(heldOn(3, { index: 12 }));
    assert.match(String(find()), /^server 3 does not wait at entry 9/);
    held[2] = heldOn(3, { position: 1 });
    assert.match(String(find()), /^the servers do not name the same record/);
    held[2] = { group: 1, replicaId: idOf(3), index: 9 };
    assert.match(String(find()), /^the servers do not name the same record/);
  });

  it('may not when the group has a voter that the map does not know, or no leader', () => {
    voters.push(idOf(4));
    assert.match(String(find()), /^group 1 is changing its voters/);
    assert.match(String(find(9, 2)), /^there is no group 2/);
    const facts = { held, reports: new Map<number, GroupReport>(), knownVersion: () => 4 };
    assert.match(String(recordToLeaveOut(map, facts, 1, 9)), /^group 1 has no leader/);
  });

  it('may not while a server is away or of an earlier release, because it would execute it', () => {
    versions = [4, undefined, 4];
    assert.match(String(find()), /^server 2 is not connected/);
    versions = [4, 4, 3];
    assert.match(String(find()), /^the release of server 3 cannot/);
  });

  it('may not when its client may have been answered, or the group needs it', () => {
    held = held.map((one) => ({ ...one, record: { ...record, source: 'answered' } }));
    assert.match(String(find()), /^the client may have been told that APPEND "k" "x" was done/);
    held = held.map((one) => ({ ...one, record: { ...record, source: 'internal' } }));
    assert.match(String(find()), /^the group itself needs/);
    const damaged = { ...record, text: 'a record that cannot be read', source: 'unknown' } as const;
    held = held.map((one) => ({ ...one, record: damaged }));
    assert.match(String(find()), /^it is a record that cannot be read, and a client may have been/);
  });
});
