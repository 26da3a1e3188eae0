// The thread that has live.db ends while its server serves: the server ends, too, and says why. The
// others go on, and it catches up when it is started again.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import { ClusterUnderTest } from './cluster-under-test.js';
import { WriteLoad } from './insistent-client.js';

const faulty = new URL('./programs/failing-threads.js', import.meta.url);

describe('The thread that has live.db', () => {
  let faults: string;
  let cluster: ClusterUnderTest;
  let load: WriteLoad;

  before(async () => {
    faults = fs.mkdtempSync(join(os.tmpdir(), 'holt-faults-'));
    cluster = await ClusterUnderTest.start({
      hasElections: true,
      environment: {
        HOLT_TEST_FAULTS: faults,
        // Little memory is soon used up.
        NODE_OPTIONS: `--import ${faulty} --max-old-space-size=256`,
      },
    });
    load = new WriteLoad(cluster, { valueBytes: 1024 });
  });
  after(() => {
    load.abort();
    cluster.dispose();
    fs.rmSync(faults, { recursive: true });
  });

  for (const [fault, reason] of [
    ['ended', /its thread has ended: it exited with code 3/],
    ['out of memory', /its thread has ended: .*memory limit/],
  ] as const) {
    it(`is ${fault}: the leader says so and ends, and nothing is lost`, async () => {
      const leader = await cluster.leader();
      await load.progresses();
      leader.expectFatal();
      fs.writeFileSync(join(faults, String(leader.pid)), fault);
      assert.equal(await leader.exited(60_000), 1);
      assert.match(String(leader.fatalLines.at(-1)), reason);
      await load.progresses();
      await leader.start();
    });
  }

  it('was replaced: all replicas hold what was acknowledged', async () => {
    await load.verify();
    await cluster.converged();
  });
});
