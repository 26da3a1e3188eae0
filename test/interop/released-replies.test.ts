// A directory with replies that the build which kept them could not read opens, whole.

import assert from 'node:assert/strict';
import { join } from 'node:path';
import {
  keptReplies,
  releasedCluster,
  removeDatabases,
  trustDatabases,
} from '../released/released-directory.js';
import { ClusterUnderTest, runHolt } from './cluster-under-test.js';
import { freeBasePorts } from './free-ports.js';

describe('A directory with replies that were written and not read', () => {
  let cluster: ClusterUnderTest;

  beforeEach(async () => {
    cluster = await releasedCluster(keptReplies);
  });
  afterEach(() => cluster.dispose());

  /** `after` was set when the snapshot and the backup had been taken. */
  async function assertWhole(opened: ClusterUnderTest, after: string | null): Promise<void> {
    await opened.server(1).start();
    const replica = await opened.leaderOf(1);
    const connection = await replica.connect();
    try {
      for (const [command, expected] of [
        // Each was increased by the script whose reply was kept, or by a command behind it.
        ...['deep', 'digits', 'behind'].map((name) => [['GET', name], '1'] as const),
        [['GET', 'after'], after],
        [['HGET', 'h', 'f'], 'v'],
        [
          ['LRANGE', 'l', '0', '-1'],
          ['x', 'y'],
        ],
      ] as const) {
        assert.deepEqual(await connection.call(...command), expected, command.join(' '));
      }
    } finally {
      connection.close();
    }
  }

  it('opens as it was left', async () => {
    trustDatabases(cluster);
    await assertWhole(cluster, '1');
    assert.match(cluster.logText(), /"startedFrom":"live"/);
  });

  it('opens from its snapshot and its log', async () => {
    removeDatabases(cluster);
    await assertWhole(cluster, '1');
    assert.match(cluster.logText(), /"startedFrom":"snapshot"/);
  });

  it('is restored from its backup', async () => {
    const ports = await freeBasePorts(1);
    const to = join(cluster.directory, 'restored');
    const { code, stderr } = await runHolt([
      'restore',
      '--from',
      join(cluster.directory, 'backup'),
      '--dir',
      to,
      '--server',
      `127.0.0.1:${ports[0]}`,
    ]);
    assert.equal(code, 0, stderr);
    const restored = ClusterUnderTest.existing(to, ports, {});
    try {
      await assertWhole(restored, null);
    } finally {
      restored.dispose();
    }
  });
});
