// The proxy: it listens on a server's base port and shows the whole cluster to plain clients as a
// single Redis.

import { nodeChance, nodeClock, nodeTimers } from '../../raft/index.js';
import {
  answerStranger,
  ClientPort,
  type ClusterAccess,
  ConnectedClients,
  commandRights,
  KeyWatch,
  type ProcessFacts,
  type ServerContext,
  Subscriptions,
  serverCommands,
} from '../client/index.js';
import { type Announce, type ClusterView, type ServerRecord, shardsOf } from '../cluster/index.js';
import type { Connect } from '../link/index.js';
import {
  checkFor,
  parseBind,
  type ServerOptions,
  Settings,
  type SettingsChange,
} from '../options/index.js';
import type { MessageExchange } from '../pubsub/index.js';
import { Measurements } from '../statistics/index.js';
import { Users } from '../users/index.js';
import { clusterCounts } from './cluster-counts.js';
import { ProxyGate } from './proxy-gate.js';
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
  readonly announce: Announce;
  readonly options: ServerOptions;
  readonly process: ProcessFacts;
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
  readonly #measurements: Measurements;
  readonly #gate: ProxyGate;
  readonly #connected = new ConnectedClients();
  readonly #users: Users;
  readonly #subscriptions: Subscriptions;
  readonly #watch: KeyWatch;
  readonly #clients: ClientPort;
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
      sharing.tellOthers = (words) => proxy.#subscriptions.askOthers(words, () => {});
      proxy.#subscriptions.answerOther = (question) =>
        proxy.#sentinel.hear(question) || sharing.hear(question)
          ? []
          : answerStranger(context, question);
      await proxy.#clients.listen(proxy.#gate.dispatcher(context));
    } catch (error) {
      proxy.#close();
      throw error;
    }
    const { addresses } = proxy.#clients;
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
    this.#measurements = new Measurements(settings, nodeClock);
    const { statistics, times } = this.#measurements;
    const nowMs = (): number => nodeClock.wallMs();

    // The groups, and the way to them.
    this.#gate = new ProxyGate({
      view,
      connect,
      incarnation: nodeChance.bytes(16),
      server: Buffer.from(server.serverId, 'hex'),
      settings,
      statistics,
      times,
      timers: nodeTimers,
      random: () => nodeChance.random(),
      nowMs,
      monotonicMs: () => nodeClock.monotonicMs(),
      onEvent,
    });

    // Clients, and what they want to hear from the groups.
    this.#subscriptions = new Subscriptions(config.messages, nodeTimers);
    this.#watch = new KeyWatch({
      settings,
      subscriptions: this.#subscriptions,
      sessionOf: (id) => this.#connected.sessionOf(id),
      onUse: () => this.#gate.links.ping(),
    });
    this.#gate.attach(this.#watch);
    this.#users = new Users(commandRights, settings.requirepass, config.process.firstUsers);
    this.#clients = new ClientPort({
      addresses: parseBind(options.bind),
      port: server.basePort,
      users: this.#users,
      firstId: server.serverNumber * idsPerServer + 1,
      settings,
      certificates: config.process.certificates,
      clients: this.#connected,
      statistics,
      accessLog: this.#measurements.accessLog,
      subscriptions: this.#subscriptions,
      tracking: this.#watch.tracking,
      blocked: this.#gate.blocked,
      waiting: this.#gate.waiting,
      nowMs,
      // Reads are executed and parked at the leaders, never here.
      runReads: () => {},
      onEvent,
    });
    this.#sentinel = attachSentinel(
      { ...config, serverNumber: server.serverNumber, settings, timers: nodeTimers },
      { subscriptions: this.#subscriptions, clients: this.#connected, blocked: this.#gate.blocked },
    );
    this.#cancels = [
      () => this.#sentinel.stop(),
      this.#measurements.start(nodeTimers),
      config.view.onChange(() => this.#onMap()),
    ];
    this.#onMap();
    this.context = this.#serverContext();
  }

  #onMap(): void {
    const { users } = this.#config.view.map;
    if (users !== undefined) this.#users.replace(users);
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
    if (this.#mapRevision > 0 && slots !== this.#slots) this.#watch.tracking.forgetAll();
    this.#mapRevision = map.revision;
    this.#slots = slots;
  }

  /** Takes options that were set at a port of this server. */
  changeSettings(change: SettingsChange): void {
    const changed = this.#settings.take(change);
    if (changed === undefined) return;
    const { requirepass, slowlogLogSlowerThan, notifyKeyspaceEvents } = changed;
    if (requirepass !== undefined) this.#users.setDefaultPassword(requirepass);
    if (changed.trackingTableMaxKeys !== undefined) this.#watch.tracking.onLimitChange();
    const isForGroups = slowlogLogSlowerThan !== undefined || notifyKeyspaceEvents !== undefined;
    if (isForGroups) this.#gate.links.ping();
  }

  /** Answers the commands that were accepted, as far as that is possible soon, and closes. */
  async stop(): Promise<void> {
    await this.#sentinel.handOver();
    this.#clients.endAll();
    const deadline = nodeClock.monotonicMs() + this.#settings.values.electionHoldMs;
    while (this.#connected.count > 0 && nodeClock.monotonicMs() < deadline) {
      await new Promise<void>((resolve) => nodeTimers.after(stopPollMs, resolve));
    }
    this.#close();
  }

  #close(): void {
    for (const cancel of this.#cancels) cancel();
    this.#clients.closeAll();
    this.#subscriptions.stop();
    this.#gate.stop();
    this.#config.onEvent('info', 'proxy closed', {});
  }

  #serverContext(): ServerContext {
    const { clusterId, cluster, view, announce, process, server } = this.#config;
    const { waiting, blocked, keyspaces, snapshots } = this.#gate;
    const { statistics, slowLog, latency, accessLog } = this.#measurements;
    return {
      process,
      settings: this.#settings,
      clientPort: server.basePort,
      nowMs: () => nodeClock.wallMs(),
      topology: topologyOf(server),
      clusterId,
      cluster,
      shards: () => shardsOf(view, announce),
      troubles: () => view.troubles,
      clients: () => this.#connected.views,
      subscriptions: this.#subscriptions,
      tracking: this.#watch.tracking,
      pause: waiting.pause,
      blocked,
      statistics,
      slowLog,
      latency,
      users: this.#users,
      accessLog,
      keyspace: (database) => keyspaces.of(database),
      keyspaces,
      groupSnapshots: snapshots,
      scripts: () => keyspaces.scripts,
      clusterCounts: () => clusterCounts(view),
      redundancy: () => {
        const { redundancy } = view.troubles;
        const isStale = this.#config.leaders.metadataLeader() === undefined;
        return redundancy && isStale ? { ...redundancy, failuresTolerated: 0 } : redundancy;
      },
      links: this.#gate.links,
      crossing: this.#gate.links.crossing.counts,
      sentinel: this.#sentinel,
      sleep: () => {},
      serverCommands,
      guaranteedCopies: () => guaranteedCopies(view),
      infoText: this.#config.infoText,
    };
  }
}
