import assert from 'node:assert/strict';
import fs from 'node:fs';
import { ClusterUnderTest } from './cluster-under-test.js';

describe('The threads of a server', () => {
  async function threadCount(groupCount: number): Promise<number> {
    const cluster = await ClusterUnderTest.start({
      serverCount: 1,
      groupCount,
      serverArguments: ['--threads', '1'],
    });
    try {
      return fs.readdirSync(`/proc/${cluster.server(1).pid}/task`).length;
    } finally {
      cluster.dispose();
    }
  }

  it('are 16 with one group, and three more for each further group', async () => {
    assert.deepEqual([await threadCount(1), await threadCount(4)], [16, 25]);
  });
});
