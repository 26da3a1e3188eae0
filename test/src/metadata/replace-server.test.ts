import assert from 'node:assert/strict';
import type { ClusterMap } from '../../../src/cluster/index.js';
import { isInReplacement, replacedServers } from '../../../src/metadata/index.js';

describe('A server whose address a later one has taken', () => {
  const addresses = [
    ['a', 6379],
    ['b', 6379],
    ['b', 7000],
    ['b', 6379],
  ] as const;
  const servers = addresses.map(([host, basePort], at) => {
    return { serverNumber: at + 1, serverId: `id-${at}`, host, basePort };
  });
  const map = { servers } as unknown as ClusterMap;

  it('is in a replacement as its successor is, so that neither is ready', () => {
    assert.deepEqual(
      [1, 2, 3, 4, 5].filter((number) => isInReplacement(map, number)),
      [2, 4],
    );
  });

  it('is the only one that counts as replaced', () => {
    assert.deepEqual(replacedServers(map), [2]);
  });
});
