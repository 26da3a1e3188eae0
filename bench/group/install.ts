// How fast an empty server receives a whole database, without and with a load.

import type { LocalServer } from '../../cluster-scripts/local-cluster.js';
import { type GroupRow, onlyAskedSnapshots } from './figure.js';
import { fill, keysOf, load, loadDuring } from './load.js';
import type { RunningGroup } from './running-group.js';

const mebibyte = 1024 ** 2;

export const install: GroupRow = {
  kind: 'group',
  name: 'install',
  options: onlyAskedSnapshots,
  async run(group, { databaseBytes, seconds }) {
    const keys = keysOf(databaseBytes);
    await fill(group, keys);
    // The log is cut, so that an empty server needs the snapshot.
    await group.snapshot(group.servers);
    const idle = await installOn(group);

    const before = await load(group, { keys, seconds });
    await group.snapshot(group.servers);
    const { during, found: busy } = await loadDuring(group, { keys }, installOn(group));
    return [
      {
        work: 'catch-up rate of an empty server, without load',
        measured: `${speed(idle)} MiB/s (${(idle.bytes / mebibyte).toFixed(0)} MiB)`,
        wanted: '≥ 100 MB/s',
      },
      {
        work: '… while 200 clients write 4 KiB values',
        measured: `${speed(busy)} MiB/s`,
        wanted: '≥ 20 MB/s',
      },
      {
        work: '… share of their throughput that these clients keep',
        measured: (during.requestsPerSecond / before.requestsPerSecond).toFixed(2),
        wanted: '≥ 0.7',
      },
    ];
  },
};

interface Installed {
  readonly bytes: number;
  readonly seconds: number;
}

/**
 * Measured from the moment when an empty server becomes a learner. The server is removed
 * afterwards.
 */
async function installOn(group: RunningGroup): Promise<Installed> {
  const server = await group.startEmptyServer();
  const began = performance.now();
  await group.addLearner(server);
  await group.untilCaughtUp(server);
  const seconds = (performance.now() - began) / 1000;
  const bytes = await snapshotBytes(group, server);
  await group.removeServer(server);
  return { bytes, seconds };
}

async function snapshotBytes(group: RunningGroup, server: LocalServer): Promise<number> {
  const info = await group.info(server, 'raft');
  return Number(info.get('raft_snapshot_bytes'));
}

function speed({ bytes, seconds }: Installed): string {
  return (bytes / mebibyte / seconds).toFixed(0);
}
