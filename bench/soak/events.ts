// What can happen to the cluster during a soak test: `--at SECOND:EVENT`, or `SECOND:EVENT=SIZE`.

import { setTimeout as sleep } from 'node:timers/promises';
import { UsageError } from '../../cluster-scripts/failure.js';
import { holtProgram } from '../../cluster-scripts/local-cluster.js';
import { portOf, type SoakCluster, type SoakServer } from './cluster.js';
import { parseSize } from './sizes.js';

interface EventKind {
  readonly meaning: string;
  readonly takesSize?: true;
  /** May return a text for the report. */
  run(cluster: SoakCluster, bytes: number): Promise<unknown>;
}

export interface SoakEvent {
  readonly second: number;
  readonly text: string;
  run(cluster: SoakCluster): Promise<unknown>;
}

export const eventKinds: Readonly<Record<string, EventKind>> = {
  'slow-follower': {
    meaning: "a follower's disk writes SIZE per second",
    takesSize: true,
    async run(cluster, bytes) {
      const { disk, child } = await followerOf(cluster);
      disk.slowDown(child!.pid!, { bytesPerSecond: bytes });
    },
  },
  'freeze-follower': {
    meaning: "a follower's disk hangs",
    run: async (cluster) => (await followerOf(cluster)).disk.freeze(),
  },
  'fill-follower': {
    meaning: "another program leaves SIZE free on a follower's disk",
    takesSize: true,
    run: async (cluster, bytes) => (await followerOf(cluster)).disk.fill(bytes),
  },
  'fill-leader': {
    meaning: "the same on the leader's disk",
    takesSize: true,
    run: async (cluster, bytes) => (await cluster.leader(1)).disk.fill(bytes),
  },
  'fill-all': {
    meaning: 'the same on all disks',
    takesSize: true,
    async run({ servers }, bytes) {
      for (const { disk } of servers) disk.fill(bytes);
    },
  },
  heal: {
    meaning: 'the faults of all disks end',
    async run({ servers }) {
      for (const { disk } of servers) disk.heal();
    },
  },
  'kill-leader': {
    meaning: 'the leader of group 1 is killed',
    run: async (cluster) => cluster.stopServer(await cluster.leader(1), 'SIGKILL'),
  },
  restart: {
    meaning: 'the servers that do not run are started',
    async run(cluster) {
      for (const server of cluster.servers) if (!server.child) cluster.startServer(server);
    },
  },
  upgrade: {
    meaning: "one server after another is restarted with this checkout's build",
    async run(cluster) {
      for (const server of cluster.servers) {
        await cluster.stopServer(server, 'SIGTERM');
        server.program = holtProgram;
        cluster.startServer(server);
        while (server.child && !(await cluster.info(portOf(server, 1), 'raft'))) await sleep(200);
      }
    },
  },
  join: { meaning: 'an empty server joins and becomes a voter', run: (cluster) => cluster.join() },
  status: {
    meaning: '`holt status` is printed',
    async run(cluster) {
      const status = cluster.holt(await cluster.leader(1), 'status');
      // It exits with 1 when there is a failure.
      return status.catch(({ stdout, stderr }) => `${stdout}${stderr}`);
    },
  },
};

/** Throws `UsageError`. */
export function parseEvent(argument: string): SoakEvent {
  const [, second, text = '', name = '', size] =
    /^(\d+):(([a-z-]+)(?:=(.+))?)$/.exec(argument) ?? [];
  const kind = Object.hasOwn(eventKinds, name) ? eventKinds[name] : undefined;
  if (kind === undefined || (kind.takesSize === true) !== (size !== undefined)) {
    throw new UsageError(
      `--at ${argument}: expected, for example, 60:slow-follower=8mb or 90:heal`,
    );
  }
  const bytes = size === undefined ? 0 : parseSize(size, '--at');
  return { second: Number(second), text, run: (cluster) => kind.run(cluster, bytes) };
}

/** The last one, so that the same follower is chosen as long as the leader stays. */
async function followerOf(cluster: SoakCluster): Promise<SoakServer> {
  const leader = await cluster.leader(1);
  return cluster.running.findLast((server) => server !== leader)!;
}
