import assert from 'node:assert/strict';
import { firstGroups } from '../../../src/cluster/first-layout.js';

function servers(count: number) {
  return Array.from({ length: count }, (_, at) => ({
    serverNumber: at + 1,
    serverId: String(at).padStart(32, '0'),
    directoryReplicaId: String(at).padStart(40, '0'),
    host: `10.0.0.${at + 1}`,
    basePort: 7000,
  }));
}

describe('The first layout', () => {
  it('cuts the slots as redis-cli does', () => {
    const slots = (groups: number) =>
      firstGroups(servers(1), { groups, replicas: 1 }).map((group) => group.slots[0]);
    assert.deepEqual(slots(1), [[0, 16383]]);
    assert.deepEqual(slots(3), [
      [0, 5460],
      [5461, 10922],
      [10923, 16383],
    ]);
  });

  it('leaves no slot out and gives none twice, whatever the number of groups [slow]', () => {
    for (const count of [2, 5, 7, 90, 1000, 16384]) {
      const groups = firstGroups(servers(1000), { groups: count, replicas: 1 });
      let next = 0;
      for (const { slots } of groups) {
        const [[first, last]] = slots as [[number, number]];
        assert.equal(first, next);
        assert(last >= first);
        next = last + 1;
      }
      assert.equal(next, 16384);
    }
  });

  it('gives each server as many replicas as the others, or one more, on ports of their own', () => {
    const groups = firstGroups(servers(5), { groups: 7, replicas: 3 });
    const placed = groups.flatMap(({ replicas }) => replicas);
    const ports = new Map<number, number[]>();
    for (const { serverNumber, clientPort } of placed) {
      ports.set(serverNumber, [...(ports.get(serverNumber) ?? []), clientPort]);
    }
    const counts = [...ports.values()].map((some) => some.length);
    assert.equal(Math.max(...counts) - Math.min(...counts), 1);
    for (const some of ports.values())
      assert.deepEqual(
        some,
        some.map((_, at) => 7001 + at),
      );
    for (const { replicas } of groups) {
      assert.equal(new Set(replicas.map(({ serverNumber }) => serverNumber)).size, 3);
    }
  });
});
