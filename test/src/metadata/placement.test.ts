import assert from 'node:assert/strict';
import type { GroupRecord, PlacedReplica, ServerRecord } from '../../../src/cluster/cluster-map.js';
import { firstGroups } from '../../../src/cluster/first-layout.js';
import { Placement } from '../../../src/metadata/placement.js';
import { evenMoves } from '../../../src/metadata/rebalance.js';

function serverRecord(serverNumber: number): ServerRecord {
  return {
    serverNumber,
    serverId: `${serverNumber}`.padStart(32, '0'),
    directoryReplicaId: `${serverNumber}`.padStart(40, 'd'),
    host: `10.0.${serverNumber >> 8}.${serverNumber & 255}`,
    basePort: 7000,
  };
}

function serversUpTo(count: number): ServerRecord[] {
  return Array.from({ length: count }, (_, at) => serverRecord(at + 1));
}

let ids = 0;

/** Groups from 1 on, each with replicas on the servers that have the fewest. */
function placeGroups(servers: readonly ServerRecord[], count: number): GroupRecord[] {
  const placement = new Placement(servers, []);
  return Array.from({ length: count }, (_, at): GroupRecord => {
    const group = at + 1;
    const replicas = placement.fewest(group, 3).map((serverNumber) => {
      ids += 1;
      const replicaId = `${ids}`.padStart(40, '0');
      return placement.add(group, serverNumber, { replicaId, role: 'voter', isFounder: true })!;
    });
    return { group, slots: [], replicas };
  });
}

function counts(servers: readonly ServerRecord[], groups: readonly GroupRecord[]): number[] {
  const all = groups.flatMap(({ replicas }) => replicas.map(({ serverNumber }) => serverNumber));
  const found = new Map(servers.map(({ serverNumber }) => [serverNumber, 0]));
  for (const number of all) found.set(number, (found.get(number) ?? 0) + 1);
  return [...found.values()];
}

function moved(groups: readonly GroupRecord[], moves: ReturnType<typeof evenMoves>): GroupRecord[] {
  const replicas = new Map(groups.map((each) => [each.group, [...each.replicas]]));
  for (const { item, source, target } of moves) {
    const list = replicas.get(item.group)!;
    const at = list.findIndex(({ serverNumber }) => serverNumber === source);
    assert(at >= 0, 'it was there');
    assert(!list.some(({ serverNumber }) => serverNumber === target), 'one replica a server');
    list[at] = { ...(list[at] as PlacedReplica), serverNumber: target };
  }
  return groups.map((each) => ({ ...each, replicas: replicas.get(each.group)! }));
}

function assertEven(found: readonly number[]): void {
  assert(Math.max(...found) - Math.min(...found) <= 1, `uneven: ${found}`);
}

describe('Placement', () => {
  for (const [serverCount, groupCount] of [
    [3, 1],
    [3, 7],
    [5, 4],
    [10, 33],
    [1000, 5000],
  ] as const) {
    it(`${groupCount} groups lie evenly on ${serverCount} servers`, () => {
      const servers = serversUpTo(serverCount);
      const groups = placeGroups(servers, groupCount);
      assertEven(counts(servers, groups));
      for (const { replicas } of groups) {
        assert.equal(new Set(replicas.map(({ serverNumber }) => serverNumber)).size, 3);
      }
      const ports = groups.flatMap(({ replicas }) =>
        replicas.map(({ host, clientPort }) => `${host}:${clientPort}`),
      );
      assert.equal(new Set(ports).size, ports.length);
      assert.deepEqual(evenMoves(servers, groups), []);
    });
  }

  for (const zones of [
    ['a', 'a', 'a', 'b', 'b', 'c'],
    ['a', 'a', 'b', 'b', 'c', 'c', 'd'],
  ]) {
    it(`replicas of a group are in different zones (${zones.join('')})`, () => {
      const servers = serversUpTo(zones.length).map((server, at) => ({
        ...server,
        zone: zones[at]!,
      }));
      const zonesOf = ({ replicas }: GroupRecord): number =>
        new Set(replicas.map(({ serverNumber }) => zones[serverNumber - 1])).size;
      const groups = placeGroups(servers, 12);
      assert(groups.every((group) => zonesOf(group) === 3));
      const first = firstGroups(servers, { groups: 12, replicas: 3 });
      assert(first.every((group) => zonesOf(group) === 3));
      assert(moved(groups, evenMoves(servers, groups)).every((group) => zonesOf(group) === 3));
      // Made before the servers had zones.
      const old = placeGroups(serversUpTo(zones.length), 12);
      assert(old.some((group) => zonesOf(group) < 3));
      const moves = evenMoves(servers, old);
      assert(moved(old, moves).every((group) => zonesOf(group) === 3));
      assert.equal(new Set(moves.map(({ item }) => item)).size, moves.length, 'one move each');
    });
  }

  for (const zones of ['aaabcb', 'aaaabbbc', 'aaaaabbbcc']) {
    it(`five replicas are rebalanced to 2+2+1 (${zones})`, () => {
      const servers = [...zones].map((zone, at) => ({ ...serverRecord(at + 1), zone }));
      const before = firstGroups(servers.slice(0, 5), { groups: 1, replicas: 5 });
      const moves = evenMoves(servers, before);
      const after = moved(before, moves);
      const used = after[0]!.replicas.map(({ serverNumber }) => zones[serverNumber - 1]);
      assert.equal(used.sort().join(''), 'aabbc');
      assert.equal(new Set(moves.map(({ item }) => item)).size, moves.length, 'one move each');
      assert.deepEqual(evenMoves(servers, after), []);
    });
  }

  it('a port that a replica left is given to the next one', () => {
    const [server] = serversUpTo(1);
    const groups = [1, 2, 3].map((group): GroupRecord => {
      const replica = { ...placeGroups([server!], 1)[0]!.replicas[0]!, clientPort: 7000 + group };
      return { group, slots: [], replicas: group === 2 ? [] : [replica] };
    });
    const placement = new Placement([server!], groups);
    const fact = { replicaId: '1'.repeat(40), role: 'voter', isFounder: false } as const;
    assert.equal(placement.add(4, 1, fact)!.clientPort, 7002);
    assert.equal(placement.add(5, 1, fact)!.busPort, 17_004);
  });

  for (const [serverCount, groupCount, more] of [
    [3, 4, 1],
    [10, 33, 3],
    [1000, 5000, 10],
  ] as const) {
    it(`${more} more than ${serverCount} servers get what they lack, and nothing else moves`, () => {
      const before = placeGroups(serversUpTo(serverCount), groupCount);
      const servers = serversUpTo(serverCount + more);
      const moves = evenMoves(servers, before);
      const after = counts(servers, moved(before, moves));
      assertEven(after);
      const arrived = after.slice(serverCount).reduce((sum, count) => sum + count, 0);
      assert.equal(moves.length, arrived);
    });
  }
});
