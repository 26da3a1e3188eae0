// Statuses and vitals of clusters in which all is well, for tests to spoil.

import { slotsOf } from '../../../../src/cluster/index.js';
import type { ClusterStatus, GroupStatus } from '../../../../src/metadata/index.js';
import type { Heard } from '../../../../src/monitoring/page/activity.js';
import type { Overview } from '../../../../src/monitoring/page/browser/overview.js';
import { type Diagnosis, diagnosisOf } from '../../../../src/monitoring/page/diagnosis.js';
import { type Facts, factsOf } from '../../../../src/monitoring/page/facts.js';
import { overviewOf } from '../../../../src/monitoring/page/overview.js';
import type { ReplicaVitals, Vitals } from '../../../../src/monitoring/vitals.js';
import { durationBoundsMs } from '../../../../src/statistics/durations.js';

export const GiB = 1024 ** 3;

type Open<Type> = { -readonly [Key in keyof Type]: Open<Type[Key]> };

export class MadeUpCluster {
  readonly status: Open<ClusterStatus>;
  /** Of the servers that answer. */
  readonly heard = new Map<number, Open<Heard>>();

  /** Each group has three replicas. Server 1 leads group 1, server 2 group 2, and so on. */
  constructor(serverCount = 3, groupCount = 1) {
    const groups = numbers(groupCount).map((group): GroupStatus => {
      const servers = [0, 1, 2].map((at) => ((group - 1 + at) % serverCount) + 1);
      return {
        group,
        slots: [slotsOf(group - 1, groupCount)],
        leader: servers[0]!,
        replicas: servers.map((server, at) => ({
          server,
          address: `10.0.0.${server}:7001`,
          state: at === 0 ? 'leader' : 'voter',
        })),
      };
    });
    this.status = {
      clusterId: 'c'.repeat(32),
      revision: 1,
      isCurrent: true,
      directory: [1, 2, 3],
      servers: numbers(serverCount).map((server) => ({
        server,
        address: `10.0.0.${server}:7000`,
        state: 'up',
        replicas: 0,
        leads: 0,
        version: '0.4.0',
      })),
      groups: groups as Open<GroupStatus>[],
    };
    for (const server of numbers(serverCount)) {
      const replicas = groups
        .filter((group) => group.replicas.some((replica) => replica.server === server))
        .map(({ group, leader }) => replicaVitals(group, leader === server));
      this.heard.set(server, { server, ageMs: 0, vitals: { ...vitalsOf(server), replicas } });
    }
  }

  vitals(server: number): Open<Vitals> {
    return this.heard.get(server)!.vitals!;
  }

  replica(group: number, server: number): Open<GroupStatus>['replicas'][number] {
    return this.status.groups[group - 1]!.replicas.find((each) => each.server === server)!;
  }

  /** The next replica of each of its groups leads. */
  kill(server: number): void {
    this.heard.delete(server);
    this.status.servers[server - 1]!.state = 'down';
    for (const group of this.status.groups) {
      if (group.leader === server) group.leader = group.replicas[1]!.server;
      for (const each of group.replicas) if (each.server === server) each.state = 'behind';
    }
  }

  /** As server 1 shows it. */
  overview(mayReadKeys = true): Overview {
    return overviewOf(this.#facts(), mayReadKeys);
  }

  diagnosis(): Diagnosis {
    return diagnosisOf(this.#facts(), true);
  }

  #facts(): Facts {
    const isSilent = (server: number): boolean => !this.heard.has(server);
    return factsOf(1, this.status, [...this.heard.values()], isSilent);
  }

  get titles(): string[] {
    return this.overview().troubles.map(({ level, title }) => `${level}: ${title}`);
  }
}

export function vitalsOf(server: number): Open<Vitals> {
  const durations = new Array<number>(durationBoundsMs.length + 1).fill(0);
  return {
    server,
    version: '0.4.0',
    runId: 'first',
    monotonicMs: 0,
    wallMs: 1_800_000_000_000,
    httpPort: 8000,
    readiness: 'ready',
    clients: { count: 10, max: 1000 },
    requests: { count: 0, errorCount: 0, uncertainCount: 0, durations },
    stalledMs: 0,
    disk: { freeBytes: 60 * GiB, totalBytes: 100 * GiB, minFreeBytes: GiB, isLow: false },
    memory: {
      processBytes: 2 * GiB,
      neededBytes: GiB,
      limitBytes: 4 * GiB,
      dataBytes: 2 * GiB,
      maxBytes: 0,
      policy: 'noeviction',
    },
    replicas: [],
    slowCommands: [],
    hotKeys: [],
  };
}

export function replicaVitals(group: number, isLeader: boolean): Open<ReplicaVitals> {
  return {
    group,
    isLeader,
    term: 1,
    leaderlessMs: 0,
    isCaughtUp: true,
    isHeld: false,
    keys: 1500,
    hasSnapshotFailed: false,
    members: [],
    transfers: [],
  };
}

function numbers(count: number): number[] {
  return Array.from({ length: count }, (_, at) => at + 1);
}
