// Opens the files and ports of a replica. `assemble.ts` connects its parts.

import { promisify } from 'node:util';
import {
  Bus,
  type BusOptions,
  type Connection,
  nodeChance,
  nodeClock,
  nodeTimers,
  type ReplicaId,
} from '../../../raft/internal.js';
import { applyVersionMax } from '../../../sqlite-sm/internal.js';
import { startDiskThread } from '../../disk/index.js';
import { checkPort } from '../../frontend/index.js';
import {
  bufferPool,
  type Logger,
  openReplicaState,
  StateRepair,
  withFittingAdvice,
} from '../../group/index.js';
import { exportTopic } from '../../migration/export/index.js';
import { checkFor, networkOn, parseBind, Settings } from '../../options/index.js';
import { Measurements } from '../../statistics/index.js';
import { assemble } from './assemble.js';
import type { PeerNames } from './group-view.js';
import { Replica } from './replica.js';
import { identityOf, type ReplicaConfig, type ReplicaEvents } from './replica-config.js';

/** Opens the replica's files and connects it to its peers and to clients. */
export async function startReplica(
  config: ReplicaConfig,
  log: Logger,
  server: ReplicaEvents,
): Promise<Replica> {
  const repair = new StateRepair(config.directory, log, server, config.options.minFreeDisk > 0);
  const placed = config.map.groups.find(({ group }) => group === config.group)?.replicas ?? [];
  // The map changes while the replica runs.
  let mapOf = () => config.map;
  const advise = (error: Error): Error =>
    withFittingAdvice(error, mapOf(), config.group, config.options.dir);
  const events: ReplicaEvents = {
    ...server,
    onFatal: (error) => repair.onFatal(advise(error)),
    onFailed: (error) => repair.onFailed(error),
  };
  const peerNames: PeerNames = new Map();
  // Others can connect from now on, and proxies are sent away until there is a replica.
  let replica: Replica | undefined;
  const onOwnerConnection = (from: ReplicaId, connection: Connection, topic: number): void => {
    if (replica === undefined) connection.destroy();
    else if (topic === exportTopic) replica.acceptExport(connection);
    else replica.acceptProxy(from, connection);
  };
  const bus = await listenOnBus(config, events, log, peerNames, onOwnerConnection);
  try {
    // While another program uses the port, the start is repeated. Checking the port first avoids
    // opening all files each time.
    await checkPort(parseBind(config.options.bind), config.self.clientPort);
    const settings = new Settings(config.options, {
      check: checkFor(config.options.bind, config.process.clientsMax),
      publish: (change) => events.onSettings(change),
    });
    const measurements = new Measurements(settings.values, nodeClock);
    if (config.options.snapshotReflinks === 'yes') startDiskThread().useReflinks();
    const state = await openReplicaState({
      directory: config.directory,
      identity: identityOf(config),
      voteFile: config.voteFile,
      members: { initial: config.membership, present: placed.map(({ replicaId }) => replicaId) },
      maxSegmentFileSize: config.raft.maxSegmentFileSize,
      minFreeBytes: config.options.minFreeDisk,
      bootId: config.bootId,
      counts: measurements.statistics.keyspace,
      log,
      onFatal: (error) => events.onFatal(error),
    });
    const opened = { config, log, events, bus, peerNames, settings, measurements, state, repair };
    const parts = assemble(opened);
    mapOf = () => parts.group.cluster.map;
    replica = new Replica(parts);
    await replica.start();
    return replica;
  } catch (error) {
    // The files must be closed before the replica is started again.
    await replica?.stop();
    bus.stop();
    throw advise(error as Error);
  }
}

async function listenOnBus(
  config: ReplicaConfig,
  { network, watchdog }: ReplicaEvents,
  log: Logger,
  names: PeerNames,
  onOwnerConnection: NonNullable<BusOptions['onOwnerConnection']>,
): Promise<Bus> {
  const addresses = parseBind(config.options.bind);
  const port = config.self.busPort;
  const bus = await promisify(Bus.listen)({
    identity: identityOf(config),
    host: addresses[0]!.host,
    port,
    ownerVersion: applyVersionMax,
    secret: Buffer.from(config.options.busSecret),
    heartbeatPeriodMs: config.options.heartbeatPeriodMs,
    network: networkOn(addresses, network, (host, reason) =>
      log.warn({ host, port, reason }, 'skipping an unavailable address for peers'),
    ),
    timers: nodeTimers,
    clock: nodeClock,
    chance: nodeChance,
    pool: bufferPool,
    watchdog,
    onOwnerConnection,
    onEvent: ({ level, text, peer }) =>
      log[level]({ peer: peer === undefined ? undefined : (names.get(peer) ?? peer) }, text),
  });
  return bus!;
}
