// The metadata group on real Raft logs, in simulated clusters. HOLT_SEED=n runs one seed,
// HOLT_SEEDS=n the first n.

import assert from 'node:assert/strict';
import { seedsToRun } from '../../faults/seeded-random.js';
import { simulateMetadata } from './simulation.js';

describe('A simulated directory [slow]', function () {
  // Ends a test that hangs.
  this.timeout(600_000);

  it('keeps what it has answered, and brings every cluster where its map says', async () => {
    let revisions = 0;
    for (const seed of seedsToRun(12)) revisions += (await simulateMetadata(seed)).revisions;
    assert(revisions > 0);
  });

  it('is the same for the same seed', async () => {
    const [one, other] = [await simulateMetadata(1), await simulateMetadata(1)];
    assert.deepEqual(one, other);
  });
});
