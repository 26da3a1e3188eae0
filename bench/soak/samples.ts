// What a soak test records each second, and the figures that it derives from that.

import fs from 'node:fs';
import { Histogram } from '../load/histogram.js';
import { probeMicros } from '../machine.js';
import { median } from '../median.js';
import type { Tally } from './clients.js';
import { portOf, type SoakCluster, type SoakServer } from './cluster.js';

export interface ServerSample {
  readonly diskBytes: number;
  /** The others are undefined while the server does not run or answer. */
  readonly memoryBytes: number | undefined;
  /** Entries that a leader has committed and this server has not applied, in all groups. */
  readonly lagEntries: number | undefined;
}

export interface Sample {
  readonly second: number;
  readonly requests: number;
  readonly writes: number;
  readonly errors: Readonly<Record<string, number>>;
  readonly p99Ms: number;
  /** The p99 of the `windowSeconds` that end here. */
  readonly windowP99Ms: number;
  /** Shows how fast the machine was (`probeMicros`). */
  readonly probeMicros: number;
  /** The backlogs that slow writes, as the leaders name them. */
  readonly slowedBy: readonly string[];
  readonly servers: readonly ServerSample[];
}

export const windowSeconds = 10;

export class Recorder {
  readonly samples: Sample[] = [];
  readonly latencies = new Histogram();
  readonly #cluster: SoakCluster;
  #window: Histogram[] = [];
  /** As last heard. A server that hangs must not delay the samples. */
  #state: Pick<Sample, 'servers' | 'slowedBy'> = { servers: [], slowedBy: [] };
  #isAsking = false;

  constructor(cluster: SoakCluster) {
    this.#cluster = cluster;
  }

  record({ requests, writes, errors, latencies }: Tally): void {
    this.latencies.add(latencies);
    this.#window = [...this.#window.slice(1 - windowSeconds), latencies];
    const window = new Histogram();
    for (const each of this.#window) window.add(each);
    this.samples.push({
      second: this.samples.length + 1,
      requests,
      writes,
      errors: Object.fromEntries(errors),
      p99Ms: latencies.quantileMs(0.99),
      windowP99Ms: window.quantileMs(0.99),
      probeMicros: probeMicros(),
      ...this.#state,
    });
    void this.askServers();
  }

  async askServers(): Promise<void> {
    if (this.#isAsking) return;
    this.#isAsking = true;
    const cluster = this.#cluster;
    const servers = [...cluster.servers];
    const infosOf = (server: SoakServer) =>
      Promise.all(
        server.replicas.map(({ group }) => cluster.info(portOf(server, group), 'raft', 'writes')),
      );
    const infos = await Promise.all(servers.map(infosOf));
    const committed = (at: number): number =>
      Math.max(...infos.map((each) => Number(each[at]?.get('raft_commit_index') ?? 0)));
    const causes = infos.flat().flatMap((info) => info?.get('writes_slowed_by') ?? []);
    this.#state = {
      slowedBy: [...new Set(causes)].filter((cause) => cause !== 'none'),
      servers: servers.map((server, number) => {
        const lags = infos[number]!.map(
          (info, at) => committed(at) - Number(info?.get('raft_applied_index')),
        );
        const lag = lags.reduce((sum, each) => sum + each, 0);
        return {
          diskBytes: server.disk.usedBytes,
          memoryBytes: residentBytes(server),
          lagEntries: Number.isNaN(lag) ? undefined : lag,
        };
      }),
    };
    this.#isAsking = false;
  }
}

function residentBytes({ child }: SoakServer): number | undefined {
  if (child === undefined) return undefined;
  const status = fs.readFileSync(`/proc/${child.pid}/status`, 'utf8');
  const [, kibibytes] = /^VmRSS:\s+(\d+)/m.exec(status) ?? [];
  return kibibytes === undefined ? undefined : 1024 * Number(kibibytes);
}

export interface Figures {
  readonly meanRate: number;
  readonly slowestWindowRate: number;
  /** The shortest probe of a window: the median of all windows, and that of the slowest. */
  readonly probeMicros: number;
  readonly slowestWindowProbeMicros: number;
  readonly worstWindowP99Ms: number;
  /** The longest run of whole seconds without an acknowledged write. */
  readonly secondsWithoutWrites: number;
  readonly errors: ReadonlyMap<string, number>;
  readonly mostDiskBytes: number;
}

/** `samples`: at least one, of consecutive seconds. */
export function figuresOf(samples: readonly Sample[]): Figures {
  const rateOf = (some: readonly Sample[]): number =>
    some.reduce((sum, { requests }) => sum + requests, 0) / some.length;
  const probeOf = (some: readonly Sample[]): number =>
    Math.min(...some.map((it) => it.probeMicros));
  const probes: number[] = [];
  const errors = new Map<string, number>();
  let slowestWindow = samples.slice(0, windowSeconds);
  let [worstWindowP99Ms, mostDiskBytes] = [0, 0];
  let [pause, secondsWithoutWrites] = [0, 0];
  for (const [at, sample] of samples.entries()) {
    for (const [kind, count] of Object.entries(sample.errors)) {
      errors.set(kind, (errors.get(kind) ?? 0) + count);
    }
    pause = sample.writes === 0 ? pause + 1 : 0;
    secondsWithoutWrites = Math.max(secondsWithoutWrites, pause);
    mostDiskBytes = Math.max(mostDiskBytes, ...sample.servers.map(({ diskBytes }) => diskBytes));
    if (at + 1 < Math.min(windowSeconds, samples.length)) continue;
    const window = samples.slice(Math.max(0, at + 1 - windowSeconds), at + 1);
    if (rateOf(window) < rateOf(slowestWindow)) slowestWindow = window;
    probes.push(probeOf(window));
    worstWindowP99Ms = Math.max(worstWindowP99Ms, sample.windowP99Ms);
  }
  const meanRate = rateOf(samples);
  return {
    meanRate,
    slowestWindowRate: rateOf(slowestWindow),
    probeMicros: median(probes),
    slowestWindowProbeMicros: probeOf(slowestWindow),
    worstWindowP99Ms,
    secondsWithoutWrites,
    errors,
    mostDiskBytes,
  };
}
