// `holt cluster scale` takes a cluster from three servers to nine and back, while clients write.

import assert from 'node:assert/strict';
import { keysUpTo, ScaledCluster, slotCounts } from './scaled-cluster.js';

describe('A cluster that is scaled to nine servers and back', function () {
  this.timeout(400_000);

  let scaled: ScaledCluster;
  afterEach(() => scaled.dispose());

  it('loses no acknowledged write, and gives no error at the base ports that stay', async () => {
    scaled = await ScaledCluster.start({ balancesLeaders: true });
    const { cluster } = scaled;
    await scaled.fill(keysUpTo(3000));
    await scaled.underLoad([...cluster.servers], async () => {
      await scaled.growTo(9);
      assert.match(await scaled.scale('--yes'), /^Groups: +1 -> 9,/m);
      const grown = await scaled.status();
      assert.deepEqual(new Set(slotCounts(grown)), new Set([1820, 1821]));
      assert.deepEqual(
        grown.servers.map(({ replicas }) => replicas),
        Array(9).fill(3),
      );
      assert.match(await scaled.scale('--yes'), /Nothing to do/);

      // The command asks a server that it removes.
      const shrink = '--yes --remove-servers 4 5 6 7 8 9';
      assert.match(await scaled.scale(shrink, 0, 9), /server 9 is removed; stop it/);
      await Promise.all(cluster.servers.slice(3).map((server) => server.kill9()));
      assert.match(await scaled.scale(shrink), /Nothing to do/);
    });
    const shrunk = await scaled.settled();
    assert.deepEqual(slotCounts(shrunk), [5461, 5461, 5462]);
    assert.deepEqual(shrunk.directory.toSorted(), [1, 2, 3]);
    assert.equal(shrunk.servers.length, 3);
    await scaled.assertIntact();
  });
});
