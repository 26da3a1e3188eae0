// A server: one process, one data directory, and a replica of each group that is placed on it.
//
//   DIR/server-N/  identity.json  lock  pid  bus-secret  map.json  directory/
//                  group-G/{vote, log/, live.db, snapshots/}

import fs from 'node:fs';
import { join } from 'node:path';
import { getHeapStatistics } from 'node:v8';
import type { Logger } from 'pino';
import {
  dialOwner,
  EncryptedNetwork,
  type Network,
  nodeChance,
  nodeClock,
  nodeDescriptors,
  nodeEffects,
  nodeFiles,
  nodeTimers,
  type RaftOptions,
  resolveRaftOptions,
} from '../../raft/index.js';
import type { ClusterAccess, ProcessFacts } from '../client/index.js';
import { ServerCertificates } from '../client/index.js';
import type { ClusterMap, ServerRecord } from '../cluster/index.js';
import {
  announcedMembers,
  ClusterView,
  introductionText,
  isProofOfAsking,
} from '../cluster/index.js';
import { DirectoryError, lockDirectory } from '../disk/index.js';
import type { Exports } from '../export/index.js';
import type { Answer } from '../metadata/index.js';
import {
  askToJoin,
  dialMetadata,
  Metadata,
  messagesTopic,
  metadataMember,
  readMap,
} from '../metadata/index.js';
import { Monitor } from '../monitoring/index.js';
import type { ServerOptions, SettingsChange } from '../options/index.js';
import { exposedHost, parseBind, tlsObstacleOf } from '../options/index.js';
import type { Connect } from '../proxy/index.js';
import { ClusterProxy, connectInProcess } from '../proxy/index.js';
import { MessageHub } from '../pubsub/index.js';
import type { ReplicaConfig } from '../replica/index.js';
import { memoryBudget } from '../replica/index.js';
import { warnOfAddresses } from './address-warnings.js';
import { ServerBackups } from './backups/index.js';
import { BusSecrets } from './bus-secrets.js';
import { askAfterFirstUsers, bringFirstUsers, readFirstUsers } from './first-users.js';
import { HostedReplicas } from './hosted-replicas.js';
import {
  firstMap,
  type HostedReplica,
  type Identity,
  initialMembership,
  ownMember,
  portsOf,
  readIdentity,
  serverOf,
} from './identity.js';
import { joinCluster } from './join.js';
import { availableMemoryBytes, clientsMaxOf, serverProcess } from './process-facts.js';
import { bootId, groupDirectory } from './server-directory.js';
import { serverExports } from './server-exports.js';
import { aliveWhileWaiting } from './while-waiting.js';

export class Server {
  readonly #log: Logger;
  readonly #directory: string;
  readonly #unlock: () => void;
  readonly #cluster: Metadata;
  readonly #replicas: HostedReplicas;
  readonly #proxy: ClusterProxy;
  readonly #messages: MessageHub;
  readonly #secrets: BusSecrets;
  readonly #monitor: Monitor;
  readonly #backups: ServerBackups;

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
    if (!isJoining) readIdentity(directory);
    else nodeFiles.makeDirectory(directory);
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
    const firstUsers = readFirstUsers(options, map);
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
    limitMemory(settings);
    const onSettings = (change: SettingsChange): void => {
      settings = { ...settings, ...change };
      limitMemory(settings);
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
    };
    if (map.isEncrypted) network.refusePlain();
    network.introduceWith(access.introduce);
    let areUsersTold = false;
    const tellOfUsers = ({ users }: ClusterMap): void => {
      if (users === undefined || areUsersTold) return;
      areUsersTold = true;
      log.info(
        'the cluster has users: they have passwords, and the option requirepass does not count',
      );
    };
    const view = new ClusterView(map);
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
        effects: { ...nodeEffects, network },
      },
      {
        onFatal,
        onMap: (newer) => {
          if (newer.isEncrypted && !network.isEncrypted) {
            network.refusePlain();
            log.info('from now on servers connect to each other with encryption only');
          }
          view.replaceMap(newer);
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
        onRemoved: () => {
          backups.stop();
          log.warn(
            'the cluster has removed this server: it takes no part any more, and may be stopped',
          );
        },
        onBackup: (connection) => backups.accept(connection),
        onMessages: (from, connection) => messages.accept(from, connection),
        reports: () => replicas.reports(),
        held: () => replicas.held(),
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
      onEvent: (level, text, fields) => log[level](fields, text),
    });
    // The changes since the start of the proxy began.
    proxy.changeSettings(settings);
    backups.start({ self, view, secrets, replicas, minFreeDisk: () => settings.minFreeDisk });
    monitor.attach({ proxy, replicas, metadata: cluster, view, messages });
    return new Server(
      log,
      options.dir,
      unlock,
      cluster,
      replicas,
      proxy,
      messages,
      secrets,
      monitor,
      backups,
    );
  }

  private constructor(
    log: Logger,
    directory: string,
    unlock: () => void,
    cluster: Metadata,
    replicas: HostedReplicas,
    proxy: ClusterProxy,
    messages: MessageHub,
    secrets: BusSecrets,
    monitor: Monitor,
    backups: ServerBackups,
  ) {
    this.#log = log;
    this.#directory = directory;
    this.#unlock = unlock;
    this.#cluster = cluster;
    this.#replicas = replicas;
    this.#proxy = proxy;
    this.#messages = messages;
    this.#secrets = secrets;
    this.#monitor = monitor;
    this.#backups = backups;
  }

  async stop(): Promise<void> {
    this.#monitor.detach();
    this.#backups.stop();
    // The proxy stops first, while the replicas can still answer.
    await this.#proxy.stop();
    // Both stop at the same time, because a new replica may be waiting for an answer of the
    // metadata group.
    await Promise.all([this.#replicas.stop(), this.#cluster.stop()]);
    this.#messages.stop();
    this.#secrets.stop();
    this.#monitor.close();
    this.#log.info('server stopped');
    this.#unlock();
    fs.rmSync(pidPath(this.#directory), { force: true });
  }
}

/** By which servers connect to each other. */
interface BetweenServers {
  readonly secrets: BusSecrets;
  readonly network: EncryptedNetwork;
}

/** How the proxy connects to the leader of a group: within the process, or over the bus. */
function connectTo(
  clusterId: string,
  { directoryReplicaId }: ServerRecord,
  view: ClusterView,
  replicas: HostedReplicas,
  options: ServerOptions,
  network: Network,
): Connect {
  return (to, done) => {
    const own = replicas.find(to.replicaId);
    if (own !== undefined) {
      const [proxyEnd, groupEnd] = connectInProcess((callback) => nodeTimers.atTurnEnd(callback));
      own.acceptProxy(directoryReplicaId, groupEnd);
      return done(undefined, proxyEnd);
    }
    const found = view.map.groups.find(({ replicas: placed }) => placed.includes(to));
    if (found === undefined) return done(new Error('the group is gone'), undefined);
    dialOwner(
      {
        identity: { clusterId, group: found.group, replicaId: directoryReplicaId },
        secret: Buffer.from(options.busSecret),
        network,
        timers: nodeTimers,
        chance: nodeChance,
      },
      { replicaId: to.replicaId, host: to.host, port: to.busPort },
      done,
    );
  };
}

/**
 * Messages of clients between all servers, which connect through the port of the metadata group.
 */
function messagesBetween(
  clusterId: string,
  { serverNumber, directoryReplicaId: replicaId }: ServerRecord,
  view: ClusterView,
  { busSecret: secret }: ServerOptions,
  network: Network,
  log: Logger,
): MessageHub {
  const effects = { network, timers: nodeTimers, chance: nodeChance };
  const dial = dialMetadata({ clusterId, replicaId, secret }, effects, messagesTopic);
  return new MessageHub({
    serverNumber,
    view,
    dial: (server, done) => dial(metadataMember(server), done),
    timers: nodeTimers,
    monotonicMs: () => nodeClock.monotonicMs(),
    onEvent: (level, text, fields) => log[level](fields, text),
  });
}

/** Throws `DirectoryError` when the options or the files do not fit together. */
function openCertificates(options: ServerOptions, log: Logger): ServerCertificates | undefined {
  const obstacle = tlsObstacleOf(options);
  if (obstacle !== undefined) {
    throw new DirectoryError(`Option ${obstacle.option}: ${obstacle.reason}`);
  }
  return ServerCertificates.open(
    options,
    (level, text, fields) => log[level](fields, text),
    () => nodeClock.wallMs(),
  );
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

function warnOfLimit(log: Logger, asked: number, maxclients: number): void {
  const openFiles = nodeDescriptors.max;
  log.warn(
    { maxclients, openFiles },
    `maxclients is ${maxclients} and not ${asked}: ` +
      `a process may have ${openFiles} files open here. ` +
      'Raise that limit (ulimit -n) for more clients',
  );
}

/**
 * The share of the memory that the process may use, which is less in a container than on the
 * machine.
 */
const valueMemoryShare = 0.4;

function limitMemory({
  valueMemory,
  maxmemory,
}: Pick<ServerOptions, 'valueMemory' | 'maxmemory'>): void {
  memoryBudget.limitBytes =
    valueMemory === 0 ? Math.floor(valueMemoryShare * availableMemoryBytes()) : valueMemory;
  memoryBudget.dataLimitBytes = maxmemory === 0 ? Number.POSITIVE_INFINITY : maxmemory;
  memoryBudget.timeExcess(nodeClock);
}

/**
 * Like the protected mode of Redis: a server that other machines can reach needs a password and a
 * secret.
 */
function checkProtection(options: ServerOptions): void {
  checkHttpProtection(options);
  const addresses = parseBind(options.bind);
  if (addresses.length === 0) {
    throw new DirectoryError(`Cannot listen: bind is "${options.bind}", which names no address`);
  }
  const exposed = exposedHost(addresses);
  if (exposed === undefined) return;
  if (options.requirepass === '') {
    throw new DirectoryError(
      `Cannot listen on ${exposed} without a password: give one by --requirepass-file or ` +
        'HOLT_REQUIREPASS, or bind to loopback',
    );
  }
  if (options.busSecret === '') {
    throw new DirectoryError(
      `Cannot listen on ${exposed} without a bus secret: give one by --bus-secret-file or ` +
        'HOLT_BUS_SECRET, the same on all servers, or bind to loopback',
    );
  }
}

/** The page shows names of keys, and without a password it would show them to everybody. */
function checkHttpProtection({ httpPort, httpBind, requirepass }: ServerOptions): void {
  if (httpPort === 0) return;
  const addresses = parseBind(httpBind);
  if (addresses.length === 0) {
    throw new DirectoryError(`Cannot listen: http-bind is "${httpBind}", which names no address`);
  }
  const exposed = exposedHost(addresses);
  if (exposed === undefined || requirepass !== '') return;
  throw new DirectoryError(
    `Cannot open the HTTP port on ${exposed} without a password: give one by --requirepass-file ` +
      'or HOLT_REQUIREPASS, or leave http-bind on loopback',
  );
}

/** The metadata is small and seldom written, so its log can be shorter than that of a group. */
function metadataOptions(options: ServerOptions): Partial<RaftOptions> {
  return {
    electionTimeoutMilliseconds: options.electionTimeoutMs,
    heartbeatPeriodMilliseconds: options.heartbeatPeriodMs,
    maxSegmentFileSize: metadataSegmentBytes,
    snapshotMinLogSize: 4 * metadataSegmentBytes,
  };
}

const metadataSegmentBytes = 4 * 1024 * 1024;

function replicaConfig(
  options: ServerOptions,
  identity: Identity,
  hosted: HostedReplica,
  map: ClusterMap,
  server: ProcessFacts,
): ReplicaConfig {
  const { group, replicaId, born } = hosted;
  return {
    directory: groupDirectory(options.dir, group),
    clusterId: identity.clusterId,
    group,
    replicaId,
    voteFile: born!,
    basePort: serverOf(identity).basePort,
    map,
    self: ownMember(identity, group),
    membership: initialMembership(identity, group),
    options,
    raft: resolveRaftOptions({
      electionTimeoutMilliseconds: options.electionTimeoutMs,
      heartbeatPeriodMilliseconds: options.heartbeatPeriodMs,
      maxSegmentFileSize: options.maxSegmentFileSize,
      uncertainAfterMilliseconds: options.electionHoldMs,
      followerReadTimeoutMilliseconds: options.followerReadTimeoutMs,
      readMode: options.readMode === 'lease' ? 'lease' : 'readIndex',
      snapshotMinLogSize: options.snapshotMinLogSize,
      snapshotPeriodSeconds: options.snapshotPeriodSeconds,
      snapshotsKept: options.snapshotsKept,
    }),
    bootId: bootId(),
    process: server,
    memoryBytes: availableMemoryBytes() + getHeapStatistics().heap_size_limit,
  };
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
