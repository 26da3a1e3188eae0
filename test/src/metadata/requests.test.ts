import assert from 'node:assert/strict';
import type { ServerRecord } from '../../../src/cluster/cluster-map.js';
import { messageBytesMax } from '../../../src/metadata/channel.js';
import { emptyState } from '../../../src/metadata/metadata-state.js';
import { planRequest } from '../../../src/metadata/requests.js';

function server(serverNumber: number, zone: string): ServerRecord {
  return {
    serverNumber,
    serverId: `${serverNumber}`.repeat(32),
    directoryReplicaId: `${serverNumber}`.repeat(40),
    host: '10.0.0.1',
    basePort: 7000 + 100 * serverNumber,
    zone,
  };
}

describe('Requests to the metadata group', () => {
  it('are refused where they would make the map too large to be sent [slow]', () => {
    const map = { ...emptyState.map, servers: [server(1, 'z'.repeat(40 * 1024 * 1024))] };
    const join = (zone: string) => {
      const request = { kind: 'join', server: server(2, zone), wallMs: 0 } as const;
      return planRequest({ ...emptyState, map }, request, () => '0'.repeat(40), true);
    };
    assert('change' in join('rack 1'));
    const refused = join('z'.repeat(30 * 1024 * 1024));
    assert('refusal' in refused);
    assert.match(refused.refusal, /^the map of the cluster would be too large/);
  });

  it('count the removed groups, which are sent with the map [slow]', () => {
    const map = { ...emptyState.map, servers: [server(1, 'z'.repeat(messageBytesMax - 50_000))] };
    const request = { kind: 'join', server: server(2, 'rack 1'), wallMs: 0 } as const;
    const joinAt = (nextGroup: number) =>
      planRequest({ ...emptyState, map, nextGroup }, request, () => '0'.repeat(40), true);
    assert('change' in joinAt(1));
    assert('refusal' in joinAt(20_000));
  });
});
