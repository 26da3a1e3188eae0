// Makes the reports about the whole cluster: slot usage, sharding risks and history.

import { sleep } from '../../../raft/internal.js';
import {
  type ClusterReport,
  type ClusterView,
  type ReplicaEvents,
  type ReplicaRisks,
  type ReplicaSlots,
  type ReportRequest,
  type ShardingReport,
  type UnknownServer,
  within,
} from '../../cluster/index.js';
import type { Logger } from '../../group/index.js';
import type { Answer, ClusterRequest, ClusterStatus } from '../../metadata/index.js';
import { mergeHistory, mergeRisks, mergeSlots } from './merge.js';
import { ReportExchange, type ReportExchangeOptions } from './report-exchange.js';

export interface ClusterReportsOptions extends ReportExchangeOptions {
  readonly view: Pick<ClusterView, 'map'>;
  readonly status: () => Promise<ClusterStatus | undefined>;
  readonly log: Pick<Logger, 'warn'>;
}

/** The status only explains why a server is silent, so a report does not wait for an election. */
const statusMsMax = 2000;
/** No leader reports a slot while it, or the leadership of its group, is being handed over. */
const triesMax = 10;
const retryMs = 50;
const releasesWithoutReports = /^0\.(?:\d|1[0-7])\./;
const shardingRequests: readonly ClusterRequest['kind'][] = [
  'addGroup',
  'moveSlots',
  'spreadSlots',
];
/** `redis-cli --cluster reshard` sends one request for each slot. */
const warningPauseMs = 60_000;

export class ClusterReports {
  readonly #options: ClusterReportsOptions;
  readonly #exchange: ReportExchange;
  #checkedAtMs = Number.NEGATIVE_INFINITY;

  constructor(options: ClusterReportsOptions) {
    this.#options = options;
    this.#exchange = new ReportExchange(options);
  }

  async make(request: ReportRequest): Promise<ClusterReport> {
    const isQuick = request.kind === 'slots' && request.seconds === undefined;
    for (let tries = 1; ; tries++) {
      const report = await this.#makeOnce(request);
      const hasGaps = 'unknownGroups' in report && report.unknownGroups.length > 0;
      const mayPass = isQuick && hasGaps && report.unknownServers.length === 0;
      if (!mayPass || tries === triesMax) return report;
      await sleep(this.#options.timers, retryMs);
    }
  }

  async #makeOnce(request: ReportRequest): Promise<ClusterReport> {
    const { view } = this.#options;
    const placed = view.map.groups.flatMap(({ replicas }) => replicas);
    const servers = [...new Set(placed.map(({ serverNumber }) => serverNumber))];
    const results = await this.#exchange.collect(request, servers);
    // The replicas of a group without slots may not have started yet.
    const needed = this.#owners.flatMap(({ replicas }) => replicas);
    const neededAt = (server: number) => needed.filter((each) => each.serverNumber === server);
    const missing = servers.filter((at) => (results.get(at)?.length ?? 0) < neededAt(at).length);
    const unknownServers = await this.#explain(missing.sort((a, b) => a - b));
    const reports = [...results.values()].flat();
    if (request.kind === 'sharding') {
      const isSharded = this.#owners.length > 1;
      return { isSharded, ...mergeRisks(reports as ReplicaRisks[]), unknownServers };
    }
    if (request.kind === 'history') {
      const groups = this.#owners.map(({ group }) => group);
      return { ...mergeHistory(reports as ReplicaEvents[], groups), unknownServers };
    }
    const usage = mergeSlots(reports as ReplicaSlots[], view.map.groups);
    return { seconds: request.seconds ?? 0, ...usage, unknownServers };
  }

  /**
   * Wraps the callback of a change. If the change shards the databases, the log gets a warning,
   * because the replies of these commands have no place for one.
   */
  withWarning(request: ClusterRequest, done: (answer: Answer) => void): typeof done {
    if (!shardingRequests.includes(request.kind) || this.#owners.length !== 1) return done;
    return (answer) => {
      done(answer);
      if (answer.kind !== 'done') return;
      this.#warn().catch((err) => this.#options.log.warn({ err }, 'the sharding check failed'));
    };
  }

  async #warn(): Promise<void> {
    const { monotonicMs, log } = this.#options;
    if (monotonicMs() - this.#checkedAtMs < warningPauseMs) return;
    this.#checkedAtMs = monotonicMs();
    const { findings } = (await this.make({ kind: 'sharding', resets: false })) as ShardingReport;
    if (findings.length === 0) return;
    log.warn(
      { reasons: [...new Set(findings.map(({ reason }) => reason))] },
      'recent requests can fail with several groups: see `holt cluster check-sharding`',
    );
  }

  get #owners() {
    return this.#options.view.map.groups.filter(({ slots }) => slots.length > 0);
  }

  async #explain(missing: readonly number[]): Promise<UnknownServer[]> {
    if (missing.length === 0) return [];
    const { status, timers } = this.#options;
    const known = await within(timers, statusMsMax, status(), undefined);
    const versionOf = (at: number) => known?.servers.find(({ server }) => server === at)?.version;
    return missing.map((server) => ({
      server,
      why: releasesWithoutReports.test(versionOf(server) ?? '') ? 'older' : 'silent',
    }));
  }
}
