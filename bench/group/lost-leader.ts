// The cost of idle groups, and the effect of a lost server on clients: those of the groups that it
// led, and those of the others.

import { createHistogram, type RecordableHistogram } from 'node:perf_hooks';
import { setTimeout as sleep } from 'node:timers/promises';
import { keySlot, slotCount } from '../../sqlite-sm/internal.js';
import { AdminClient } from '../../src/client/index.js';
import { cpuSeconds } from '../cpu-time.js';
import { median } from '../median.js';
import { memoryBytes } from '../memory.js';
import { diskBytes } from './bounded-disk.js';
import type { GroupRow } from './figure.js';
import type { RunningGroup } from './running-group.js';

const idleGroupCount = 90;
const busyGroupCount = 3;
/** Groups without work are idle after this time. */
const quietAfterMs = 15_000;
/** The measurement of idle servers lasts this many times as long as a load. */
const loadsLong = 3;
const clientsPerGroup = 8;
const pauseMs = 5;
const retryMs = 20;
const timeoutMs = 10_000;
const value = 'v'.repeat(64);
const host = '127.0.0.1';

export const idleGroups: GroupRow = {
  kind: 'group',
  name: 'idle groups',
  groups: idleGroupCount,
  async run(group, { seconds }) {
    await sleep(quietAfterMs);
    const pids = group.servers.map((server) => group.pid(server));
    const before = pids.map((pid) => cpuSeconds([pid]));
    await sleep(seconds * loadsLong * 1000);
    const shares = pids.map(
      (pid, at) => ((cpuSeconds([pid]) - before[at]!) / seconds / loadsLong) * 100,
    );
    const most = (values: readonly number[]): string => Math.max(...values).toFixed(0);
    const disks = group.servers.map(({ directory }) => diskBytes(directory) / 1024 ** 2);
    const memory = pids.map((pid) => memoryBytes(pid) / 1e6);
    const times = await secondsWithoutLeader(group, idleGroupCount);
    return [
      {
        work: `a server with ${idleGroupCount} idle groups: processor, memory, disk`,
        measured: `${most(shares)} % of a core, ${most(memory)} MB, ${most(disks)} MiB`,
      },
      {
        work: `… failover of ${times.length} groups at once`,
        measured:
          `median ${median(times).toFixed(1)} s, ` + `longest ${Math.max(...times).toFixed(1)} s`,
      },
    ];
  },
};

export const lostLeader: GroupRow = {
  kind: 'group',
  name: 'lost leader',
  groups: busyGroupCount,
  async run(group, { seconds }) {
    const { leads } = await group.mostLeading();
    const others = [1, 2, 3].filter((number) => !leads.includes(number));
    const loads = await Promise.all(
      others.map(async (number) => {
        return new Load(number, group.portOf(await group.leader(number), number));
      }),
    );
    const p99 = async (): Promise<string> => {
      for (const load of loads) load.waits = createHistogram();
      await sleep(seconds * 1000);
      return loads.map(({ waits }) => (waits.percentile(99) / 1000).toFixed(1)).join(' and ');
    };
    // The first is the warm-up.
    await p99();
    const before = await p99();
    const [times, after] = await Promise.all([secondsWithoutLeader(group, busyGroupCount), p99()]);
    await Promise.all(loads.map((load) => load.end()));
    return [
      {
        work: 'failover of one of three groups',
        measured: `${Math.max(...times).toFixed(1)} s`,
      },
      {
        work: '… p99 of SETs in the other groups, with 8 clients each',
        measured: `${after} ms instead of ${before} ms`,
      },
    ];
  },
};

/** The clients of one group, and their latencies. */
class Load {
  /** Microseconds. */
  waits: RecordableHistogram = createHistogram();
  #isOver = false;
  readonly #clients: readonly Promise<void>[];

  constructor(group: number, port: number) {
    this.#clients = Array.from({ length: clientsPerGroup }, (_, client) =>
      this.#write(port, keyOf(group, busyGroupCount, client)),
    );
  }

  async #write(port: number, key: string): Promise<void> {
    const client = new AdminClient({ host, port }, timeoutMs);
    while (!this.#isOver) {
      const beganMs = performance.now();
      await client.command('SET', key, value);
      this.waits.record(Math.max(1, Math.round((performance.now() - beganMs) * 1000)));
      await sleep(pauseMs);
    }
    client.close();
  }

  async end(): Promise<void> {
    this.#isOver = true;
    await Promise.all(this.#clients);
  }
}

/** Kills the server that leads most groups. Returns the time until each of them takes writes. */
async function secondsWithoutLeader(group: RunningGroup, groupCount: number): Promise<number[]> {
  const { server, leads } = await group.mostLeading();
  await group.killServer(server);
  const beganMs = performance.now();
  const others = group.servers.filter((other) => other !== server);
  return Promise.all(
    leads.map(async (number) => {
      const ports = others.map((other) => group.portOf(other, number));
      await untilWritable(ports, keyOf(number, groupCount));
      return (performance.now() - beganMs) / 1000;
    }),
  );
}

/** Tries one replica after another, as a client would. */
async function untilWritable(ports: readonly number[], key: string): Promise<void> {
  for (let turn = 0; ; turn += 1) {
    const client = new AdminClient({ host, port: ports[turn % ports.length]! }, timeoutMs);
    const reply = await client.command('SET', key, value).catch(() => undefined);
    client.close();
    if (reply === 'OK') return;
    await sleep(retryMs);
  }
}

/** Returns a key of the group, a different one for each `client`. */
function keyOf(group: number, groupCount: number, client = 0): string {
  for (let at = client; ; at += clientsPerGroup) {
    const key = `key-${at}`;
    const slot = keySlot(Buffer.from(key));
    if (Math.floor((slot * groupCount) / slotCount) === group - 1) return key;
  }
}
