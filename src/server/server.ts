// A server: one process, one data directory, and a replica of each group that is placed on it.
//
//   DIR/server-N/  identity.json  lock  pid  bus-secret  map.json  directory/
//                  group-G/{vote, log/, live.db, snapshots/}

import fs from 'node:fs';
import { join } from 'node:path';
import type { Logger } from 'pino';
import {
  EncryptedNetwork,
  NodeWatchdog,
  nodeClock,
  nodeDescriptors,
  nodeEffects,
  nodeFiles,
  nodeTimers,
} from '../../raft/index.js';
import type { ClusterAccess, ServerCertificates } from '../client/index.js';
import {
  announcedMembers,
  type ClusterMap,
  ClusterView,
  introductionText,
  isProofOfAsking,
  type Redundancy,
} from '../cluster/index.js';
import { lockDirectory } from '../disk/index.js';
import type { Exports } from '../export/index.js';
import {
  type Answer,
  askToJoin,
  type ClusterStatus,
  Metadata,
  metadataMember,
  readMap,
} from '../metadata/index.js';
import { infoText, Monitor, measuredPort } from '../monitoring/index.js';
import { parseBind, type ServerOptions, type SettingsChange } from '../options/index.js';
import { ClusterProxy } from '../proxy/index.js';
import type { MessageHub } from '../pubsub/index.js';
import { memoryBudget } from '../replica/index.js';
import { defaultUser } from '../users/index.js';
import { warnOfAddresses } from './address-warnings.js';
import { ServerBackups } from './backups/index.js';
import { BusSecrets } from './bus-secrets.js';
import { askAfterFirstUsers, bringFirstUsers, readFirstUsers } from './first-users.js';
import { HostedReplicas } from './hosted-replicas.js';
import {
  firstMap,
  type Identity,
  identityPath,
  portsOf,
  readIdentity,
  serverOf,
} from './identity.js';
import { joinCluster } from './join.js';
import { clientsMaxOf, serverProcess } from './process-facts.js';
import { checkProtection, openCertificates } from './protection.js';
import { metadataOptions, replicaConfig } from './raft-configs.js';
import { groupDirectory } from './server-directory.js';
import { serverExports } from './server-exports.js';
import { limitMemory, warnOfLimit } from './server-limits.js';
import { connectTo, messagesBetween } from './server-links.js';
import { sizeThreadPool } from './thread-pool.js';
import { aliveWhileWaiting } from './while-waiting.js';

/** What has to be stopped. */
interface ServerParts {
  readonly log: Logger;
  readonly directory: string;
  readonly unlock: () => void;
  readonly cluster: Metadata;
  readonly replicas: HostedReplicas;
  readonly proxy: ClusterProxy;
  readonly messages: MessageHub;
  readonly secrets: BusSecrets;
  readonly monitor: Monitor;
  readonly backups: ServerBackups;
}

export class Server {
  readonly #parts: ServerParts;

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
    const { dir: directory } = options;
    const isJoining = options.join !== '';
    // Read before the lock is taken, which is a file in the directory, so that a wrong directory
    // gets its own message.
    const isNew = isJoining && !fs.existsSync(identityPath(directory));
    sizeThreadPool(isNew ? 0 : readIdentity(directory).replicas.length);
    if (isJoining) nodeFiles.makeDirectory(directory);
    const unlock = lockDirectory(directory);
    const secrets = new BusSecrets(options, log);
    try {
      writePid(directory);
      const network = new EncryptedNetwork({
        secrets: secrets.values,
        acceptsPlain: true,
        onRefused: (from, reason) => log.warn({ from }, `refused a connection: ${reason}`),
      });
      secrets.watch((values) => network.changeSecrets(values));
      const certificates = openCertificates(options, log);
      const identity = isJoining
        ? await aliveWhileWaiting(options, certificates, log, () =>
            joinCluster({ ...options, busSecrets: secrets.values, network }, log, (request) =>
              askToJoin(request, { ...nodeEffects, network }),
            ),
          )
        : readIdentity(directory);
      const opened = { secrets, network, certificates };
      return await Server.#run(identity, options, opened, log, onFatal, unlock);
    } catch (error) {
      secrets.stop();
      unlock();
      throw error;
    }
  }

  static async #run(
    identity: Identity,
    options: ServerOptions,
    {
      secrets,
      network,
      certificates,
    }: BetweenServers & { certificates: ServerCertificates | undefined },
    log: Logger,
    onFatal: (error: Error) => void,
    unlock: () => void,
  ): Promise<Server> {
    const clientsMax = clientsMaxOf(nodeDescriptors.max, identity.replicas.length);
    const map = readMap(nodeFiles, options.dir, identity.clusterId) ?? firstMap(identity);
    const firstUsers = readFirstUsers(options, map, (text) => log.warn(text));
    const hasUsers = (): boolean => view.map.users !== undefined;
    const self = serverOf(identity);
    const ownNames = [self.host, self.announced?.host ?? '', options.announceHost];
    const monitor = new Monitor({ settings: () => settings, ownNames, certificates, log });
    const backups = await ServerBackups.open(options, identity.clusterId, log);
    const process = {
      ...serverProcess(holtVersion(), clientsMax, memoryBudget),
      certificates,
      health: monitor.health,
      backups: () => backups.facts,
      firstUsers: firstUsers?.users,
    };
    /** Clients may connect before its start has ended. */
    let cluster: Metadata | undefined;
    let proxy: ClusterProxy | undefined;
    const metadataLog = log.child({ group: 0 });
    const auditLog = log.child({}, { level: 'info' });
    /** As changed by CONFIG SET at any port. */
    let settings = { ...options, maxclients: Math.min(options.maxclients, clientsMax) };
    if (settings.maxclients < options.maxclients) warnOfLimit(log, options.maxclients, clientsMax);
    limitMemory(settings, map.groups.length);
    const onSettings = (change: SettingsChange): void => {
      settings = { ...settings, ...change };
      limitMemory(settings, view.map.groups.length);
      for (const each of [log, metadataLog]) each.level = settings.logLevel;
      replicas.changeSettings(change);
      proxy?.changeSettings(change);
      log.info({ options: Object.keys(change) }, 'options changed');
    };
    warnOfAddresses(self, portsOf(identity), parseBind(options.bind), (text) => log.warn(text));
    const access: ClusterAccess = {
      introduce: (nonce) => introduce(identity, { secrets, network }, nonce),
      isServer: (nonce, proof) =>
        secrets.values.some((secret) => isProofOfAsking(secret, nonce, proof)),
      ask(request, done) {
        if (cluster === undefined) done(stillStarting);
        else askAfterFirstUsers(firstUsers, { cluster, hasUsers }, request, done);
      },
      handOver(server, request, done) {
        if (cluster === undefined) done('this server is still starting');
        else cluster.handOver(server, request, done);
      },
      get exports() {
        return exports;
      },
      audit: (record) => auditLog.info(record, 'a change was asked for'),
      warn: (text) => log.warn(text),
    };
    if (map.isEncrypted) network.refusePlain();
    network.introduceWith(access.introduce);
    let areUsersTold = false;
    const tellOfUsers = ({ users }: ClusterMap): void => {
      if (users === undefined || areUsersTold) return;
      areUsersTold = true;
      log.info('the cluster has users: the option requirepass is ignored');
    };
    const view = new ClusterView(map);
    const watchdog = new NodeWatchdog(options.electionTimeoutMs);
    const messages = messagesBetween(identity.clusterId, self, view, options, network, log);
    const exports: Exports = serverExports({
      ...{ self, view, network, log, busSecret: options.busSecret },
      findReplica: (replicaId) => replicas.find(replicaId),
    });
    const replicas = new HostedReplicas(
      {
        options,
        identity,
        log,
        configOf: (now, hosted, known) => replicaConfig(settings, now, hosted, known, process),
        directoryOf: (group) => groupDirectory(options.dir, group),
        cluster: access,
        network,
        watchdog,
        connect: (to, done) => connect(to, done),
        messages,
        view,
        onFatal,
        onSettings,
        settings: () => settings,
        onLeadership: (leadership) => {
          view.hear(leadership);
          cluster?.touch();
        },
      },
      map,
    );
    const connect = connectTo(identity.clusterId, self, view, replicas, options, network);
    await monitor.listen();
    await replicas.start();
    cluster = await Metadata.start(
      {
        directory: options.dir,
        clusterId: identity.clusterId,
        self,
        version: holtVersion(),
        map: firstMap(identity),
        bind: options.bind,
        secret: options.busSecret,
        raft: metadataOptions(options),
        replaceAfterMs: () => settings.replaceAfter * 1000,
        effects: { ...nodeEffects, network, watchdog },
      },
      {
        onFatal,
        onMap: (newer) => {
          if (newer.isEncrypted && !network.isEncrypted) {
            network.refusePlain();
            log.info('from now on servers connect to each other with encryption only');
          }
          view.replaceMap(newer);
          limitMemory(settings, newer.groups.length);
          replicas.onMap(newer);
          tellOfUsers(newer);
        },
        onLeadership: (leadership) => {
          view.hear(leadership);
          replicas.hear(leadership);
        },
        onTroubles: (troubles) => {
          view.onTroubles(troubles);
          replicas.onTroubles(troubles);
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
        onMessages: (from, connection) => messages.accept(from, connection),
        reports: () => replicas.reports(),
        held: () => replicas.held(),
        isDiskLow: () => replicas.isDiskLow,
        samples: () => replicas.samples(),
        takeStep: (step, done) => replicas.takeStep(step, done),
      },
      metadataLog,
    );
    view.replaceMap(cluster.map);
    replicas.onMap(cluster.map);
    tellOfUsers(cluster.map);
    if (firstUsers !== undefined) {
      bringFirstUsers(firstUsers, { cluster, timers: nodeTimers, hasUsers, log });
    }
    const here = { serverNumber: self.serverNumber, basePort: self.basePort };
    proxy = await ClusterProxy.start({
      server: self,
      clusterId: identity.clusterId,
      cluster: access,
      messages,
      view,
      leaders: {
        metadataLeader: () => cluster.leaderId,
        resign: () => cluster.resign(),
        isAnyGroupLed: () => replicas.isAnyLed,
      },
      connect,
      announce: (members) => announcedMembers(members, here, options),
      options: settings,
      onSettings,
      process,
      infoText,
      onEvent: (level, text, fields) => log[level](fields, text),
    });
    // The changes since the start of the proxy began.
    proxy.changeSettings(settings);
    backups.start({
      ...{ self, view, secrets, replicas, minFreeDisk: () => settings.minFreeDisk },
      localUsers: () => firstUsers?.users ?? [defaultUser(settings.requirepass)],
    });
    monitor.attach({
      proxy: measuredPort(proxy.context),
      replicas,
      metadata: cluster,
      view,
      messages,
    });
    const parts = { cluster, replicas, proxy, messages, secrets, monitor, backups };
    return new Server({ log, directory: options.dir, unlock, ...parts });
  }

  private constructor(parts: ServerParts) {
    this.#parts = parts;
  }

  /** As this server last heard from the metadata group. */
  get redundancy(): Redundancy | undefined {
    return this.#parts.proxy.context.redundancy?.();
  }

  /** What `holt cluster status` shows; undefined when the metadata group did not answer. */
  status(): Promise<ClusterStatus | undefined> {
    return new Promise((resolve) =>
      this.#parts.cluster.ask({ kind: 'status' }, (answer) =>
        resolve(answer.kind === 'done' ? (answer.value as ClusterStatus) : undefined),
      ),
    );
  }

  async stop(): Promise<void> {
    const { log, directory, unlock, cluster, replicas, proxy, messages, secrets } = this.#parts;
    const { monitor, backups } = this.#parts;
    monitor.detach();
    backups.stop();
    // The proxy stops first, while the replicas can still answer.
    await proxy.stop();
    // Both stop at the same time, because a new replica may be waiting for an answer of the
    // metadata group.
    await Promise.all([replicas.stop(), cluster.stop()]);
    messages.stop();
    secrets.stop();
    monitor.close();
    log.info('server stopped');
    unlock();
    fs.rmSync(pidPath(directory), { force: true });
  }
}

/** By which servers connect to each other. */
interface BetweenServers {
  readonly secrets: BusSecrets;
  readonly network: EncryptedNetwork;
}

const stillStarting: Answer = {
  kind: 'refused',
  code: 'noLeader',
  text: 'this server is still starting: ask another one, or try again soon',
};

function introduce(
  identity: Identity,
  { secrets, network }: BetweenServers,
  nonce: string,
): string {
  const { replicaId, host, port } = metadataMember(serverOf(identity));
  const directory = { replicaId, host, port };
  return introductionText(
    { format: network.isEncrypted ? 2 : 1, clusterId: identity.clusterId, directory },
    secrets.values[0]!,
    nonce,
  );
}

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
