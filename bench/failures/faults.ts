// The faults of the table. Each hits the host of a leader, and lasts until the round ends.

import { setTimeout as sleep } from 'node:timers/promises';
import type { HoltSetup } from './holt.js';
import type { Host, Hosts } from './hosts.js';
import type { Store } from './store.js';

export interface Fault {
  readonly title: string;
  /** The clients are connected to `contact`. */
  readonly begin: (leader: Host, hosts: Hosts, store: Store, contact: Host) => unknown;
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
/** These show whether the leadership comes to rest. */
const unsettling = { warmUpSeconds: 1, afterSeconds: 8, rounds: 3, holt: {} };
const flapMs = 1000;
const flaps = 6;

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
  restart: {
    ...unsettling,
    title: 'Its process is killed, and started again at once',
    async begin(leader, _, store) {
      await leader.end('SIGKILL');
      store.launch?.(leader);
    },
  },
  'reset-link': {
    ...unsettling,
    title: 'A firewall resets its connections to the follower without clients',
    begin({ number }, { network }, _, contact) {
      const third = [1, 2, 3].filter((other) => other !== number && other !== contact.number);
      network.setResets(number, third);
    },
  },
  'reset-links': {
    ...unsettling,
    title: '… to both followers',
    begin({ number }, { network }) {
      const others = [1, 2, 3].filter((other) => other !== number);
      network.setResets(number, others);
    },
  },
  flap: {
    ...unsettling,
    afterSeconds: 2,
    title: `Its link goes down and up every second, ${flaps} times`,
    async begin({ number }, { network }) {
      for (let count = 0; count < 2 * flaps; count += 1) {
        network.plug(number, count % 2 === 1);
        await sleep(flapMs);
      }
    },
  },
};
