// The proxy: it listens on a server's base port and shows the whole cluster to plain clients as a
// single Redis.

import {
  isThreadSaturated,
  nodeChance,
  nodeClock,
  nodeTimers,
  Rotation,
  sleep,
} from '../../../raft/internal.js';
import {
  type Announce,
  type ClusterView,
  type ServerRecord,
  shardsOf,
} from '../../cluster/index.js';
import type { Connect } from '../../link/index.js';
import {
  checkFor,
  type ServerOptions,
  Settings,
  type SettingsChange,
} from '../../options/index.js';
import type { MessageExchange } from '../../pubsub/index.js';
import { Measurements } from '../../statistics/index.js';
import type { ConsoleClient, PortThreads } from '../client-port.js';
import { answerStranger } from '../commands/client.js';
import { Frontend } from '../frontend.js';
import type { ClusterAccess, ProcessFacts, ServerContext } from '../server-context.js';
import { clusterCounts } from './cluster-counts.js';
import { ProxyGate, type ProxyGateOptions } from './proxy-gate.js';
import type { Leaders, Sentinel } from './sentinel.js';
import { attachSentinel } from './sentinel-port.js';
import { guaranteedCopies, topologyOf } from './standalone-role.js';

export interface ClusterProxyConfig {
  /** The server to which the proxy belongs. It listens on that server's base port. */
  readonly server: ServerRecord;
  readonly clusterId: string;
  readonly cluster: ClusterAccess;
  readonly messages: MessageExchange;
  /** The proxy passes on what leaders tell it. */
  readonly view: ClusterView;
  readonly leaders: Leaders;
  readonly connect: Connect;
  readonly termReportOf: NonNullable<ProxyGateOptions['termReportOf']>;
  readonly announce: Announce;
  readonly options: ServerOptions;
  readonly process: ProcessFacts;
  readonly threads: PortThreads | undefined;
  readonly infoText: ServerContext['infoText'];
  /**
   * Publishes options that were set here to all ports of the server, which take them with
   * `changeSettings`.
   */
  readonly onSettings: (change: SettingsChange) => void;
  /** Writes to the server's log. */
  readonly onEvent: (level: 'info' | 'warn', text: string, fields: object) => void;
}

const stopPollMs = 5;
/** Ids of clients are unique in the cluster, and safe integers. */
const idsPerServer = 2 ** 32;

export class ClusterProxy {
  readonly context: ServerContext;
  readonly #config: ClusterProxyConfig;
  readonly #settings: Settings;
  readonly #gate: ProxyGate;
  readonly #frontend: Frontend;
  readonly #sentinel: Sentinel;
  readonly #cancels: readonly (() => void)[];
  /** The revision of the cluster's map when it was looked at last. */
  #mapRevision = 0;
  #slots = '';

  /** Resolves when clients can connect. */
  static async start(config: ClusterProxyConfig): Promise<ClusterProxy> {
    const proxy = new ClusterProxy(config);
    try {
      const { context } = proxy;
      const { sharing } = proxy.#gate;
      sharing.tellOthers = (words) => proxy.#frontend.subscriptions.askOthers(words, () => {});
      proxy.#frontend.subscriptions.answerOther = (question) =>
        proxy.#sentinel.hear(question) || sharing.hear(question)
          ? []
          : answerStranger(context, question);
      await proxy.#frontend.clients.listen(proxy.#gate.dispatcher(context));
    } catch (error) {
      proxy.#close();
      throw error;
    }
    const { addresses } = proxy.#frontend.clients;
    config.onEvent('info', 'proxy open', { port: config.server.basePort, addresses });
    return proxy;
  }

  private constructor(config: ClusterProxyConfig) {
    this.#config = config;
    const { view, connect, server, options, onSettings, onEvent } = config;
    this.#settings = new Settings(options, {
      check: checkFor(options.bind, config.process.clientsMax),
      publish: onSettings,
    });
    const settings = this.#settings.values;
    const measurements = new Measurements(settings, nodeClock);
    const { statistics, times } = measurements;

    // The groups, and the way to them.
    this.#gate = new ProxyGate({
      view,
      connect,
      termReportOf: config.termReportOf,
      incarnation: nodeChance.bytes(16),
      server: Buffer.from(server.serverId, 'hex'),
      settings,
      statistics,
      times,
      timers: nodeTimers,
      rotation: new Rotation(nodeTimers, isThreadSaturated),
      random: () => nodeChance.random(),
      nowMs: () => nodeClock.wallMs(),
      monotonicMs: () => nodeClock.monotonicMs(),
      onEvent,
    });

    this.#frontend = new Frontend({
      ...config,
      port: server.basePort,
      firstId: server.serverNumber * idsPerServer + 1,
      settings: this.#settings,
      measurements,
      waiting: this.#gate.waiting,
      blocked: this.#gate.blocked,
      // Reads are executed and parked at the leaders, never here.
      runReads: () => {},
      onWatchChange: () => this.#gate.links.ping(),
    });
    this.#gate.attach(this.#frontend.watch);
    this.#sentinel = attachSentinel(
      { ...config, serverNumber: server.serverNumber, settings, timers: nodeTimers },
      this.#frontend,
      this.#gate.blocked,
    );
    this.#cancels = [
      () => this.#sentinel.stop(),
      measurements.start(nodeTimers),
      config.view.onChange(() => this.#onMap()),
    ];
    this.#onMap();
    this.context = this.#serverContext();
  }

  #onMap(): void {
    this.#frontend.onMap(this.#config.view.map);
    this.#checkSlots();
  }

  /**
   * When slots have moved, the group that has them now may have changed keys before it was asked to
   * tell of changes.
   */
  #checkSlots(): void {
    const { map } = this.#config.view;
    if (map.revision === this.#mapRevision) return;
    const slots = JSON.stringify(map.groups.map((group) => group.slots));
    if (this.#mapRevision > 0 && slots !== this.#slots) this.#frontend.watch.tracking.forgetAll();
    this.#mapRevision = map.revision;
    this.#slots = slots;
  }

  acceptConsole(client: ConsoleClient): boolean {
    return this.#frontend.clients.acceptConsole(client);
  }

  /** Takes options that were set at a port of this server. */
  changeSettings(change: SettingsChange): void {
    const changed = this.#settings.take(change);
    if (changed === undefined) return;
    this.#frontend.onSettings(changed);
    const { slowlogLogSlowerThan, notifyKeyspaceEvents } = changed;
    const isForGroups = slowlogLogSlowerThan !== undefined || notifyKeyspaceEvents !== undefined;
    if (isForGroups) this.#gate.links.ping();
  }

  /** Answers the commands that were accepted, as far as that is possible soon, and closes. */
  async stop(): Promise<void> {
    await this.#sentinel.handOver();
    this.#frontend.clients.endAll();
    const deadline = nodeClock.monotonicMs() + this.#settings.values.electionHoldMs;
    while (this.#frontend.connected.size > 0 && nodeClock.monotonicMs() < deadline) {
      await sleep(nodeTimers, stopPollMs);
    }
    this.#close();
  }

  #close(): void {
    for (const cancel of this.#cancels) cancel();
    this.#config.cluster.redisReplicas?.close();
    this.#frontend.close();
    this.#gate.stop();
    this.#config.onEvent('info', 'proxy closed', {});
  }

  #serverContext(): ServerContext {
    const { clusterId, cluster, view, announce, server } = this.#config;
    const { keyspaces, snapshots } = this.#gate;
    return {
      ...this.#frontend.context,
      topology: topologyOf(server),
      clusterId,
      cluster,
      shards: () => shardsOf(view, announce),
      problems: () => view.problems,
      keyspace: (database) => keyspaces.of(database),
      keyspaces,
      groupSnapshots: snapshots,
      scripts: () => keyspaces.scripts,
      search: () => keyspaces.search,
      feeds: () => keyspaces.feeds,
      writeFlow: () => keyspaces.writeFlow,
      clusterCounts: () => clusterCounts(view),
      redundancy: () => {
        const { redundancy } = view.problems;
        const isStale = this.#config.leaders.metadataLeader() === undefined;
        return redundancy && isStale ? { ...redundancy, failuresTolerated: 0 } : redundancy;
      },
      links: this.#gate.links,
      crossGroup: this.#gate.links.crossGroup.counts,
      sentinel: this.#sentinel,
      sleep: () => {},
      guaranteedCopies: () => guaranteedCopies(view),
      infoText: this.#config.infoText,
    };
  }
}
