// A server: one process, one data directory, and a replica of each group that is placed on it.
//
//   DIR/server-N/  identity.json  lock  pid  bus-secret  map.json  directory/
//                  group-G/{vote, log/, live.db, snapshots/}

import { randomUUID } from 'node:crypto';
import fs from 'node:fs';
import { join } from 'node:path';
import type { Logger } from 'pino';
import {
  type EncryptedNetwork,
  NodeWatchdog,
  nodeClock,
  nodeDescriptors,
  nodeEffects,
  nodeFiles,
  nodeTimers,
} from '../../raft/internal.js';
import {
  announcedMembers,
  type ClusterMap,
  ClusterView,
  type Redundancy,
  type ServerRecord,
} from '../cluster/index.js';
import { assertFounders, expectedGroups } from '../config/index.js';
import {
  firstMap,
  groupDirectory,
  hasServer,
  type Identity,
  portsOf,
  readIdentity,
  serverOf,
} from '../datadir/index.js';
import { lockDirectory } from '../disk/index.js';
import {
  type ClusterAccess,
  ClusterProxy,
  type ProcessFacts,
  type ServerCertificates,
  type ThreadLoad,
} from '../frontend/index.js';
import { memoryBudget, withFittingAdvice } from '../group/index.js';
import type { Connect } from '../link/index.js';
import {
  type Answer,
  askToJoin,
  type ClusterStatus,
  Metadata,
  readMap,
} from '../metadata/index.js';
import { infoText, Monitor, measuredPort } from '../monitoring/index.js';
import { parseBind, type ServerOptions, type SettingsChange } from '../options/index.js';
import type { MessageHub } from '../pubsub/index.js';
import { defaultUser } from '../users/index.js';
import { warnOfAddresses } from './address-warnings.js';
import { busNetwork, introductions } from './bus-network.js';
import { BusSecrets } from './bus-secrets.js';
import { readCapacity } from './capacity.js';
import { askAfterFirstUsers, bringFirstUsers, readFirstUsers } from './first-users.js';
import { formCluster } from './forming.js';
import { HostedReplicas } from './hosted-replicas.js';
import { type AskToJoin, joinCluster } from './join.js';
import { logOfGroup } from './process/log.js';
import { clientsMaxOf, serverProcess } from './process-facts.js';
import { checkProtection, openCertificates } from './protection.js';
import { metadataOptions, replicaConfig } from './raft-configs.js';
import { ClusterReports } from './reports/cluster-reports.js';
import { ServerBackups } from './server-backups.js';
import { limitMemory, linkThreadCountOf, threadCountOf, warnOfLimit } from './server-limits.js';
import { type Caller, connectTo, messagesBetween, serverExports } from './server-links.js';
import { sizeThreadPool } from './thread-pool.js';
import { ServerThreads } from './threads/server-threads.js';
import { aliveWhileWaiting } from './while-waiting.js';

/** What `start` has opened before the parts of the server are made. */
interface Opened {
  readonly identity: Identity;
  readonly options: ServerOptions;
  readonly log: Logger;
  readonly secrets: BusSecrets;
  readonly network: EncryptedNetwork;
  readonly certificates: ServerCertificates | undefined;
  readonly map: ClusterMap;
  readonly firstUsers: ReturnType<typeof readFirstUsers>;
  readonly backups: ServerBackups;
  readonly onFatal: (error: Error) => void;
  readonly unlock: () => void;
}

export class Server {
  readonly #opened: Opened;
  readonly #self: ServerRecord;
  readonly #view: ClusterView;
  readonly #metadataLog: Logger;
  readonly #monitor: Monitor;
  readonly #process: ProcessFacts;
  readonly #access: ClusterAccess;
  readonly #watchdog: NodeWatchdog;
  readonly #messages: MessageHub;
  readonly #replicas: HostedReplicas;
  readonly #reports: ClusterReports;
  readonly #connect: Connect;
  /** Undefined with one thread. */
  readonly #threads: ServerThreads | undefined;
  /** As changed by CONFIG SET at any port. */
  #settings: ServerOptions;
  /** Undefined until they have started. Clients of replicas may connect before that. */
  #cluster: Metadata | undefined;
  #proxy: ClusterProxy | undefined;
  #areUsersLogged = false;

  /**
   * Opens the directory and starts its replicas. `onFatal` is called when one of them cannot
   * continue: the process must end then. Throws `DirectoryError` or `RaftError`, which say what to
   * do.
   */
  static async start(
    options: ServerOptions,
    log: Logger,
    onFatal: (error: Error) => void,
  ): Promise<Server> {
    checkProtection(options);
    assertFounders(options);
    const { dir: directory } = options;
    const isJoining = options.join !== '';
    // Read before the lock is taken, which is a file in the directory, so that a wrong directory
    // gets its own message.
    const isNew = isJoining && !hasServer(directory);
    const firstCount = expectedGroups(options);
    const replicaCount = isNew ? firstCount : readIdentity(directory).replicas.length;
    // Each worker thread takes a share of the pool, even before it has a replica.
    sizeThreadPool(Math.max(replicaCount, 2 * (threadCountOf(options, replicaCount) - 1)));
    if (isJoining) nodeFiles.makeDirectory(directory);
    const unlock = lockDirectory(directory);
    const secrets = new BusSecrets(options, log);
    try {
      writePid(directory);
      const network = busNetwork(secrets.values, log);
      secrets.watch((values) => network.changeSecrets(values));
      const certificates = openCertificates(options, log);
      const ask: AskToJoin = (request) => askToJoin(request, { ...nodeEffects, network });
      const identity = isJoining
        ? await aliveWhileWaiting(options, certificates, log, () =>
            options.founders === ''
              ? joinCluster({ ...options, busSecrets: secrets.values, network }, log, ask)
              : formCluster({ options, network, secrets, ask, log, version: holtVersion() }),
          )
        : readIdentity(directory);
      const map = readMap(nodeFiles, options.dir, identity.clusterId) ?? firstMap(identity);
      const firstUsers = readFirstUsers(options, map, (text) => log.warn(text));
      const backups = await ServerBackups.open(options, identity.clusterId, log);
      const server = new Server({
        identity,
        options,
        log,
        secrets,
        network,
        certificates,
        map,
        firstUsers,
        backups,
        onFatal,
        unlock,
      });
      await server.#run();
      return server;
    } catch (error) {
      secrets.stop();
      unlock();
      throw error;
    }
  }

  private constructor(opened: Opened) {
    const { identity, options, log, network, certificates, map } = opened;
    const self = serverOf(identity);
    const ownNames = [self.host, self.announced?.host ?? '', options.announceHost];
    const threads = threadCountOf(options, map.groups.length);
    const clientsMax = clientsMaxOf(nodeDescriptors.max, identity.replicas.length, threads);
    if (clientsMax < options.maxclients) warnOfLimit(log, options.maxclients, clientsMax);
    this.#opened = opened;
    this.#self = self;
    this.#settings = { ...options, threads, maxclients: Math.min(options.maxclients, clientsMax) };
    this.#metadataLog = logOfGroup(log, 0);
    this.#monitor = new Monitor({
      settings: () => this.#settings,
      ownNames,
      certificates,
      log,
      workers: () => this.#threads,
    });
    this.#process = {
      ...serverProcess(holtVersion(), clientsMax, memoryBudget),
      zone: self.zone ?? (options.zone || undefined),
      certificates,
      health: this.#monitor.health,
      threads: () => this.#threadLoads(),
      applyVersion: () => this.#replicas.applyVersion,
      backups: () => opened.backups.facts,
      archive: () => opened.backups.archiveFacts,
      firstUsers: opened.firstUsers?.users,
    };
    limitMemory(this.#settings, map.groups.length);
    warnOfAddresses(self, portsOf(identity), parseBind(options.bind), (text) => log.warn(text));
    const view = new ClusterView(map);
    this.#view = view;
    const caller: Caller = {
      clusterId: identity.clusterId,
      self,
      view,
      findReplica: (replicaId) => this.#replicas.find(replicaId),
      secret: options.busSecret,
      network,
      log,
    };
    this.#access = this.#clusterAccess(caller);
    if (map.isEncrypted) network.refusePlain();
    network.introduceWith(this.#access.introduce);
    this.#watchdog = new NodeWatchdog(options.electionTimeoutMs);
    this.#messages = messagesBetween(caller);
    this.#connect = connectTo(caller);
    this.#threads = threads > 1 ? this.#makeThreads() : undefined;
    this.#replicas = this.#hostReplicas();
    this.#reports = new ClusterReports({
      server: self.serverNumber,
      view,
      log,
      messages: this.#messages,
      reports: (request) => this.#replicas.makeReports(request),
      status: async () => this.#cluster && this.status(),
      newId: randomUUID,
      monotonicMs: () => nodeClock.monotonicMs(),
      timers: nodeTimers,
    });
  }

  async #run(): Promise<void> {
    const { log, secrets, firstUsers, backups } = this.#opened;
    const [view, replicas, messages] = [this.#view, this.#replicas, this.#messages];
    await this.#monitor.listen();
    if (this.#threads !== undefined) await this.#startThreads(this.#threads);
    await replicas.start();
    const cluster = await this.#startMetadata().catch((error: Error) => {
      throw withFittingAdvice(error, view.map, 0, this.#opened.options.dir);
    });
    this.#cluster = cluster;
    this.#threads?.state.change({ map: cluster.map });
    view.replaceMap(cluster.map);
    replicas.onMap(cluster.map);
    this.#logUsers(cluster.map);
    if (firstUsers !== undefined) {
      bringFirstUsers(firstUsers, { cluster, timers: nodeTimers, hasUsers: this.#hasUsers, log });
    }
    this.#proxy = await this.#startBasePort(cluster);
    // Options may have changed while it started.
    this.#proxy.changeSettings(this.#settings);
    backups.start({
      self: this.#self,
      view,
      secrets,
      replicas,
      leadsMetadata: () => cluster.leaderId === this.#self.directoryReplicaId,
      minFreeDisk: () => this.#settings.minFreeDisk,
      localUsers: () => firstUsers?.users ?? [defaultUser(this.#settings.requirepass)],
    });
    const proxy = measuredPort(this.#proxy.context);
    this.#monitor.attach({
      proxy,
      basePort: this.#proxy,
      replicas,
      metadata: cluster,
      view,
      messages,
    });
  }

  #clusterAccess(caller: Caller): ClusterAccess {
    const { identity, options, network, log, secrets, firstUsers } = this.#opened;
    const mapOf = options.founders === '' ? undefined : () => this.#view.map;
    const auditLog = log.child({}, { level: 'info' });
    return {
      ...introductions(identity, network, () => secrets.values, mapOf),
      report: (request) => this.#reports.make(request),
      ask: (request, answer) => {
        const done = this.#reports.withWarning(request, answer);
        const cluster = this.#cluster;
        if (cluster === undefined) done(stillStarting);
        else if (request.kind === 'capacity') {
          readCapacity(options, this.#settings, (value) => done({ kind: 'done', value }));
        } else if (request.kind === 'status' && request.problems !== undefined) {
          this.#diagnose(cluster, request.problems.mayReadKeys, done);
        } else askAfterFirstUsers(firstUsers, { cluster, hasUsers: this.#hasUsers }, request, done);
      },
      handOver: (server, request, done) => {
        if (this.#cluster === undefined) done('this server is still starting');
        else this.#cluster.handOver(server, request, done);
      },
      ...serverExports(caller),
      audit: (record) => auditLog.info(record, 'a change was asked for'),
      warn: (text) => log.warn(text),
    };
  }

  #diagnose(cluster: Metadata, mayReadKeys: boolean, done: (answer: Answer) => void): void {
    cluster.ask({ kind: 'status' }, async (answer) => {
      if (answer.kind !== 'done') return done(answer);
      const value = await this.#monitor.diagnose(answer.value as ClusterStatus, mayReadKeys);
      done({ kind: 'done', value });
    });
  }

  #makeThreads(): ServerThreads {
    const { identity, map, secrets, certificates, log, onFatal } = this.#opened;
    const certificateFiles = certificates?.files;
    return new ServerThreads({
      identity,
      state: { ...this.#settings, map, secrets: secrets.values, certificateFiles },
      process: this.#process,
      view: this.#view,
      cluster: this.#access,
      watchdog: this.#watchdog,
      messages: this.#messages,
      log,
      groups: () => this.#replicas.groups,
      findReplica: (replicaId) => this.#replicas.find(replicaId),
      onSettings: (change) => this.#applySettings(change),
      onFatal,
    });
  }

  async #startThreads(threads: ServerThreads): Promise<void> {
    const { secrets, certificates, network } = this.#opened;
    await threads.start();
    const share = (): void =>
      threads.state.change({ secrets: secrets.values, certificateFiles: certificates?.files });
    share();
    if (certificates !== undefined) certificates.onChange = share;
    secrets.watch((values) => {
      network.changeSecrets(values);
      share();
    });
  }

  #threadLoads(): readonly ThreadLoad[] {
    const busyMs = performance.eventLoopUtilization().active;
    const groups = this.#threads?.groupsOn(0) ?? this.#replicas.groups;
    return [{ busyMs, groups, sockets: 0 }, ...(this.#threads?.workerLoads ?? [])];
  }

  collectWorkerGarbage(isGradual: boolean): void {
    this.#threads?.collectGarbage(isGradual);
  }

  #hostReplicas(): HostedReplicas {
    const { options, identity, log, network, onFatal, map } = this.#opened;
    return new HostedReplicas(
      {
        options,
        identity,
        log,
        configOf: (now, hosted, known) =>
          replicaConfig(
            this.#settings,
            now,
            hosted,
            known,
            this.#process,
            linkThreadCountOf(options),
          ),
        directoryOf: (group) => groupDirectory(options.dir, group),
        cluster: this.#access,
        network,
        watchdog: this.#watchdog,
        connect: this.#connect,
        messages: this.#messages,
        view: this.#view,
        onFatal,
        onSettings: (change) => this.#onSettings(change),
        placer: this.#threads,
        settings: () => this.#settings,
        onLeadership: (leadership) => {
          this.#view.hear(leadership);
          this.#cluster?.touch();
        },
      },
      map,
    );
  }

  #startMetadata(): Promise<Metadata> {
    const { options, identity, log, network, backups, onFatal } = this.#opened;
    const [view, replicas] = [this.#view, this.#replicas];
    return Metadata.start(
      {
        directory: options.dir,
        clusterId: identity.clusterId,
        self: this.#self,
        version: holtVersion(),
        map: firstMap(identity),
        bind: options.bind,
        secret: options.busSecret,
        raft: metadataOptions(options),
        replaceAfterMs: () => this.#settings.replaceAfter * 1000,
        mayRemoveGroup: (group) => backups.mayRemoveGroup(group),
        balancesLeaders: () => this.#settings.balanceLeaders === 'yes',
        effects: { ...nodeEffects, network, watchdog: this.#threads?.watchdog ?? this.#watchdog },
      },
      {
        onFatal,
        onMap: (map) => this.#onMap(map),
        onLeadership: (leadership) => {
          view.hear(leadership);
          replicas.hear(leadership);
        },
        onProblems: (problems) => {
          view.onProblems(problems);
          replicas.onProblems(problems);
        },
        onBusy: (from) => {
          const server = view.map.servers.find((each) => each.directoryReplicaId === from);
          if (server !== undefined) view.onBusy(server.serverNumber, nodeClock.monotonicMs());
        },
        onRemoved: () => {
          backups.stop();
          log.warn('the cluster has removed this server: it can be stopped');
        },
        onBackup: (connection) => backups.accept(connection),
        onMessages: (from, connection) => this.#messages.accept(from, connection),
        reports: () => replicas.reports(),
        held: () => replicas.held(),
        isDiskLow: () => replicas.isDiskLow,
        ailment: () => replicas.ailment,
        isPreferred: () => this.#settings.leaderZone === this.#process.zone,
        threadGroups: () => this.#threads?.threadGroups ?? [],
        samples: () => replicas.samples(),
        takeStep: (step, done) => replicas.takeStep(step, done),
      },
      this.#metadataLog,
    );
  }

  #startBasePort(cluster: Metadata): Promise<ClusterProxy> {
    const { options, identity, log } = this.#opened;
    const self = this.#self;
    const here = { serverNumber: self.serverNumber, basePort: self.basePort };
    return ClusterProxy.start({
      server: self,
      clusterId: identity.clusterId,
      cluster: this.#access,
      messages: this.#messages,
      view: this.#view,
      leaders: {
        metadataLeader: () => cluster.leaderId,
        resign: () => cluster.resign(),
        isAnyGroupLed: () => this.#replicas.isAnyLed,
      },
      connect: this.#connect,
      termReportOf: (group) => this.#replicas.termReportOf(group),
      announce: (members) => announcedMembers(members, here, options),
      options: this.#settings,
      onSettings: (change) => this.#onSettings(change),
      process: this.#process,
      threads: this.#threads?.state,
      infoText,
      onEvent: (level, text, fields) => log[level](fields, text),
    });
  }

  #onSettings(change: SettingsChange): void {
    if (this.#threads === undefined) this.#applySettings(change);
    else this.#threads.state.change(change);
  }

  #applySettings(change: SettingsChange): void {
    const { log } = this.#opened;
    this.#settings = { ...this.#settings, ...change };
    limitMemory(this.#settings, this.#view.map.groups.length);
    for (const each of [log, this.#metadataLog]) each.level = this.#settings.logLevel;
    this.#replicas.changeSettings(change);
    this.#proxy?.changeSettings(change);
    log.info({ options: Object.keys(change) }, 'options changed');
  }

  #onMap(map: ClusterMap): void {
    const { network, log } = this.#opened;
    if (map.isEncrypted && !network.isEncrypted) {
      network.refusePlain();
      log.info('from now on servers connect to each other with encryption only');
    }
    this.#threads?.state.change({ map });
    this.#view.replaceMap(map);
    limitMemory(this.#settings, map.groups.length);
    this.#replicas.onMap(map);
    this.#logUsers(map);
  }

  readonly #hasUsers = (): boolean => this.#view.map.users !== undefined;

  #logUsers({ users }: ClusterMap): void {
    if (users === undefined || this.#areUsersLogged) return;
    this.#areUsersLogged = true;
    this.#opened.log.info('the cluster has users: the option requirepass is ignored');
  }

  /** As this server last heard from the metadata group. */
  get redundancy(): Redundancy | undefined {
    return this.#proxy?.context.redundancy?.();
  }

  /** What `holt cluster status` shows; undefined when the metadata group did not answer. */
  status(): Promise<ClusterStatus | undefined> {
    return new Promise((resolve) =>
      this.#cluster!.ask({ kind: 'status' }, (answer) =>
        resolve(answer.kind === 'done' ? (answer.value as ClusterStatus) : undefined),
      ),
    );
  }

  async stop(): Promise<void> {
    const { log, options, unlock, secrets, backups } = this.#opened;
    this.#monitor.detach();
    this.#threads?.onStopping();
    // The proxy stops first, while the replicas can still answer.
    await this.#proxy!.stop();
    await backups.finish();
    // Both stop at the same time, because a new replica may be waiting for an answer of the
    // metadata group.
    await Promise.all([this.#replicas.stop(), this.#cluster!.stop()]);
    this.#messages.stop();
    secrets.stop();
    this.#monitor.close();
    log.info('server stopped');
    unlock();
    fs.rmSync(pidPath(options.dir), { force: true });
  }
}

const stillStarting: Answer = {
  kind: 'refused',
  code: 'noLeader',
  text: 'this server is still starting: ask another one, or try again soon',
};

function pidPath(directory: string): string {
  return join(directory, 'pid');
}

function writePid(directory: string): void {
  fs.writeFileSync(pidPath(directory), `${process.pid}\n`);
}

export function holtVersion(): string {
  const path = new URL('../../../package.json', import.meta.url);
  return (JSON.parse(fs.readFileSync(path, 'utf8')) as { version: string }).version;
}
