// The cost of a read at a follower, and whether reads scale with replicas.
//
// Clients send GETs of random keys and wait for each reply: at the leader alone, at one follower
// alone (after READONLY), at both followers, at all three. The processor time is that of each
// server, which shows the leader's share in reads that followers answer. Servers and load share the
// machine: reads/s only grow with replicas as far as there are processors for them.

import type { LocalServer } from '../../cluster-scripts/local-cluster.js';
import { cpuSeconds } from '../cpu-time.js';
import { bytes, faultlessLoad, loadKeys } from '../drive.js';
import { median } from '../median.js';
import { grouped } from '../number-text.js';
import type { Figure, GroupRow } from './figure.js';
import type { RunningGroup } from './running-group.js';

const valueBytes = 64;
const clientCount = 96;
const warmUpSeconds = 2;

interface Member {
  readonly port: number;
  readonly pid: number;
  readonly isFollower: boolean;
}

interface ReadFigures {
  readonly perSecond: number;
  /** For each server, whether clients ask it or not. Microseconds of processor time. */
  readonly microsPerRead: readonly number[];
}

export const followerReads: GroupRow = {
  kind: 'group',
  name: 'follower reads',
  async run(group, { rounds, seconds }) {
    const all = await membersOf(group);
    const [leader, one, other] = all as [Member, Member, Member];
    await loadKeys(leader, valueBytes);
    const rows: readonly [string, readonly Member[]][] = [
      ['the leader', [leader]],
      ['one follower', [one]],
      ['both followers', [one, other]],
      ['all three', all],
    ];
    const runs = rows.map((): ReadFigures[] => []);
    for (let round = 0; round < rounds; round += 1) {
      for (const [at, [, asked]] of rows.entries()) {
        await read(asked, all, warmUpSeconds);
        runs[at]!.push(await read(asked, all, seconds));
      }
    }
    return rows.map(([title], at) => figureOf(title, runs[at]!));
  },
};

/** The leader first. */
async function membersOf(group: RunningGroup): Promise<Member[]> {
  const leader = await group.leader();
  const servers: LocalServer[] = [leader, ...(await group.followers())];
  return Promise.all(
    servers.map(async (server) => ({
      port: group.portOf(server),
      pid: group.pid(server),
      isFollower: server !== leader,
    })),
  );
}

async function read(
  asked: readonly Member[],
  all: readonly Member[],
  seconds: number,
): Promise<ReadFigures> {
  const before = all.map(({ pid }) => cpuSeconds([pid]));
  const clients = clientCount / asked.length;
  const results = await Promise.all(
    asked.map(({ port, isFollower }) => {
      const options = { mix: { get: 1 }, valueSize: bytes(valueBytes), clients, seconds };
      return faultlessLoad({ port }, { ...options, isReadonly: isFollower });
    }),
  );
  const used = all.map(({ pid }, at) => cpuSeconds([pid]) - before[at]!);
  const reads = results.reduce((sum, { requests }) => sum + requests, 0);
  return {
    perSecond: results.reduce((sum, { requestsPerSecond }) => sum + requestsPerSecond, 0),
    microsPerRead: used.map((each) => (each / reads) * 1e6),
  };
}

function figureOf(title: string, runs: readonly ReadFigures[]): Figure {
  const perSecond = grouped(median(runs.map((run) => run.perSecond)));
  const micros = runs[0]!.microsPerRead.map((_, at) =>
    median(runs.map((run) => run.microsPerRead[at]!)),
  );
  const [leader, ...followers] = micros.map((each) => each.toFixed(0));
  return {
    work: `GET ${valueBytes} B, ${clientCount} clients at ${title}`,
    measured: `${perSecond}/s; CPU µs: leader ${leader}, followers ${followers.join(' and ')}`,
  };
}
