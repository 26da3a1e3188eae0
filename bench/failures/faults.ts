// The faults of the table. Each hits the host of a leader, and lasts until the round ends.

import type { HoltSetup } from './holt.js';
import type { Host, Hosts } from './hosts.js';

export interface Fault {
  readonly title: string;
  readonly begin: (leader: Host, hosts: Hosts) => unknown;
  readonly warmUpSeconds: number;
  /** When the rate is measured again. */
  readonly afterSeconds: number;
  readonly rounds: number;
  /** A row with this has no counterpart in etcd. */
  readonly holt?: Partial<HoltSetup>;
}

const kill = {
  begin: (leader: Host) => leader.end('SIGKILL'),
  warmUpSeconds: 2,
  afterSeconds: 1.5,
  rounds: 20,
};
const sudden = { warmUpSeconds: 2, afterSeconds: 3, rounds: 5 };
/** A server that is still compiling its code would make the rate afterwards look better. */
const lasting = { warmUpSeconds: 6, afterSeconds: 15, rounds: 5 };
/** A control group limits the number of writes, which then take 20 ms each. */
const slowWrites = { writesPerSecond: 50 };

export const faults: Readonly<Record<string, Fault>> = {
  kill: { ...kill, title: "The leader's process is killed" },
  'kill-groups': { ...kill, title: '… with sixteen groups', holt: { groups: 16 } },
  'kill-cluster': { ...kill, title: '… with cluster clients', holt: { client: 'cluster' } },
  'kill-sentinel': {
    ...kill,
    title: '… with Sentinel clients, whose master it is',
    holt: { client: 'sentinel', prefersZone: true },
  },
  freeze: { ...sudden, title: 'Its disk freezes', begin: ({ disk }) => disk.freeze() },
  unplug: {
    ...sudden,
    title: 'Its link goes down',
    begin: ({ number }, { network }) => network.plug(number, false),
  },
  'slow-disk': {
    ...lasting,
    title: 'Its disk takes 20 ms for each write',
    begin: ({ disk, pid }) => disk.slowDown(pid, slowWrites),
  },
  loss: {
    ...lasting,
    title: 'It loses a tenth of its incoming packets',
    begin: ({ number }, { network }) => network.setLoss(number, 10),
  },
  'slow-disks': {
    ...lasting,
    rounds: 3,
    title: 'All disks take 20 ms for each write',
    begin(_, { all }) {
      for (const { disk, pid } of all) disk.slowDown(pid, slowWrites);
    },
  },
};
