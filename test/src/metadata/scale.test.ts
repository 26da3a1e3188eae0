import assert from 'node:assert/strict';
import type { GroupRecord, ServerRecord } from '../../../src/cluster/cluster-map.js';
import { firstGroups } from '../../../src/cluster/first-layout.js';
import { applyChange } from '../../../src/metadata/changes.js';
import { emptyState, type MetadataState } from '../../../src/metadata/metadata-state.js';
import { planRequest } from '../../../src/metadata/requests.js';
import type { ScaleRequest } from '../../../src/metadata/scale.js';
import { slotMoves } from '../../../src/metadata/slot-plan.js';

/** The groups are on the first `used` servers. */
function cluster(serverCount: number, used: number, groups: number, zones = 0): MetadataState {
  const servers = Array.from(
    { length: serverCount },
    (_, at): ServerRecord => ({
      serverNumber: at + 1,
      serverId: `${at}`.padStart(32, '0'),
      directoryReplicaId: `${at}`.padStart(40, '0'),
      host: `10.0.0.${at + 1}`,
      basePort: 7000,
      ...(zones > 0 && { zone: `zone ${at % zones}` }),
    }),
  );
  const records = firstGroups(servers.slice(0, used), { groups, replicas: 3 });
  const map = { clusterId: 'c'.repeat(32), servers, groups: records };
  return applyChange(emptyState, { steps: [{ kind: 'found', map }] }).state;
}

/** Throws the refusal. */
function scale(state: MetadataState, given: Partial<ScaleRequest>): MetadataState {
  const nothing = { addedGroups: [], removedGroups: [], removedServers: [] };
  const request: ScaleRequest = { kind: 'scale', revision: 1, slots: 'even', ...nothing, ...given };
  let ids = 0;
  const planned = planRequest(state, request, () => `${++ids}`.padStart(40, 'f'), true);
  if ('refusal' in planned) throw new Error(planned.refusal);
  const { state: after, result } = applyChange(state, planned.change);
  if (result.kind === 'refused') throw new Error(result.text);
  return after;
}

function serversOf({ replicas }: GroupRecord): number[] {
  return replicas.filter(({ role }) => role !== 'leaving').map((each) => each.serverNumber);
}

function copiesIn({ map }: MetadataState): number {
  return map.groups.flatMap(({ replicas }) => replicas).filter((each) => !each.isFounder).length;
}

describe('A request to scale', () => {
  for (const [servers, groups, copies] of [
    [4, 1, 0],
    [4, 3, 2],
    [5, 3, 2],
    [7, 2, 0],
    [9, 1, 0],
    [9, 3, 0],
  ] as const) {
    it(`spreads ${groups} groups of three servers over ${servers} with ${copies} copies`, () => {
      const addedGroups = Array(servers - groups).fill(3);
      const state = scale(cluster(servers, 3, groups), { addedGroups });
      const places = state.map.groups.flatMap(serversOf);
      for (const { serverNumber } of state.map.servers) {
        assert.equal(places.filter((each) => each === serverNumber).length, 3);
      }
      assert.equal(copiesIn(state), copies);
      const targets = new Set(slotMoves(state).map(({ to }) => to));
      assert.deepEqual(targets, new Set(addedGroups.map((_, at) => groups + at + 1)));
    });
  }

  it('keeps the replicas of each group in different zones', () => {
    const state = scale(cluster(7, 3, 3, 3), { addedGroups: [3, 3, 3, 3] });
    for (const group of state.map.groups) {
      assert.equal(new Set(serversOf(group).map((server) => server % 3)).size, 3);
    }
  });

  it('copies only replicas of groups that stay, and only to servers that stay', () => {
    const removed = [4, 5, 6, 7, 8, 9];
    const state = scale(cluster(9, 9, 9), { removedGroups: removed, removedServers: removed });
    for (const group of state.map.groups.slice(0, 3)) {
      assert.deepEqual(serversOf(group).toSorted(), [1, 2, 3]);
    }
    assert.equal(copiesIn(state), 6);
    assert.deepEqual([state.leavingGroups, state.leavingServers], [removed, removed]);
    assert.deepEqual(new Set(slotMoves(state).map(({ from }) => from)), new Set(removed));
  });

  it('places nothing on a drained server', () => {
    const state = scale({ ...cluster(5, 3, 1), drainedServers: [4] }, { addedGroups: [3, 3, 3] });
    assert.deepEqual(new Set(state.map.groups.flatMap(serversOf)), new Set([1, 2, 3, 5]));
  });

  it('accepts a server that is already removed, but none that never existed', () => {
    const state = { ...cluster(3, 3, 1), removedServers: [{ serverId: 'a', serverNumber: 4 }] };
    assert.deepEqual(scale(state, { removedServers: [4] }).leavingServers, []);
    assert.throws(() => scale(state, { removedServers: [5] }), /there is no server 5/);
  });

  it('is refused if it is outdated or impossible', () => {
    const refusals: [Partial<ScaleRequest>, RegExp][] = [
      [{ revision: 0 }, /has changed since/],
      [{ removedServers: [3] }, /group 1 needs 3 servers for its replicas, and there would be 2/],
      [{ addedGroups: [2 ** 40] }, /group 3 needs \d+ servers/],
      [{ addedGroups: Array(98).fill(3) }, /more than 99 replicas/],
      [{ removedGroups: [1, 2] }, /has to stay/],
      [{ removedGroups: [7] }, /no group 7/],
      [{ removedGroups: [2], slots: [{ group: 2, slots: [[0, 0]] }] }, /is being removed/],
      [{ slots: [{ group: 3, slots: [[0, 0]] }] }, /no group 3/],
      [{ slots: [{ group: 2, slots: [[0, 16384]] }] }, /slots are 0 to 16383/],
    ];
    for (const [request, text] of refusals) {
      assert.throws(() => scale(cluster(3, 3, 2), request), text);
    }
  });
});
