// `holt init`: makes the directories of a new cluster's servers, each with ids of its own.
//
// This is the only way to create a cluster. Each directory is then moved to its server, and must
// never be made again.

import fs from 'node:fs';
import { join } from 'node:path';
import { nodeFiles } from '../../raft/index.js';
import { slotCount } from '../../sqlite-sm/index.js';
import {
  busPortOffset,
  type LayoutSize,
  newBusSecret,
  parseServerAddress,
  replicasPerServerMax,
  type ServerAddress,
  type ServerRecord,
} from '../cluster/index.js';
import { DirectoryError } from '../disk/index.js';
import { fitsMessage, setUpMetadata, writeMap } from '../metadata/index.js';
import { addressText, canonicalHost, type ServerOptions } from '../options/index.js';
import {
  firstMap,
  founderAddress,
  type Identity,
  identityPath,
  lentPortsWarning,
  newIdentities,
  portsOf,
  serverOf,
  writeIdentity,
} from '../server/index.js';
import type { User } from '../users/index.js';

/** Tolerates the loss of one replica, without making writes wait for more than necessary. */
const replicasDefault = 3;

export interface InitArguments {
  readonly dir: string;
  /** `host:basePort`, one per server. */
  readonly server: readonly string[];
  /** `host:basePort` for clients, one per server in the same order; or none. */
  readonly announce?: readonly string[] | undefined;
  /** The zone of each server in the same order; or none. */
  readonly zone?: readonly string[] | undefined;
  readonly groups?: number | undefined;
  /** Replicas of each group. */
  readonly replicas?: number | undefined;
}

export function runInit(args: InitArguments): void {
  for (const directory of initCluster(args.dir, serverAddresses(args), layoutSize(args))) {
    process.stdout.write(`${directory}\n`);
  }
}

/** Throws `DirectoryError`. */
export function serverAddresses(args: Omit<InitArguments, 'dir'>): ServerAddress[] {
  const { server, announce: announced = [], zone: zones = [] } = args;
  if (announced.length > 0 && announced.length !== server.length) {
    throw new DirectoryError(
      `Cannot announce ${announced.length} of ${server.length} servers: give --announce once ` +
        'per --server, in the same order, or not at all',
    );
  }
  if (zones.length > 0 && zones.length !== server.length) {
    throw new DirectoryError(
      `Cannot take ${zones.length} zones for ${server.length} servers: give --zone once per ` +
        '--server, in the same order, or not at all',
    );
  }
  return server.map((text, at): ServerAddress => {
    const told = announced[at];
    const zone = zones[at];
    return {
      ...parseServerAddress(text),
      ...(told !== undefined && { announced: parseServerAddress(told) }),
      ...(zone !== undefined && { zone }),
    };
  });
}

/** Default: one group with a replica on each server, but at most three. Throws `DirectoryError`. */
export function layoutSize({ server, groups = 1, replicas }: InitArguments): LayoutSize {
  const size = { groups, replicas: replicas ?? Math.min(server.length, replicasDefault) };
  const isSound = isCount(size.groups) && isCount(size.replicas) && size.replicas <= server.length;
  if (!isSound) {
    throw new DirectoryError(
      `Cannot make ${size.groups} groups of ${size.replicas} replicas ` +
        `on ${server.length} servers: give whole numbers from 1, and no more replicas than servers`,
    );
  }
  if (size.groups > slotCount) {
    throw new DirectoryError(
      `Cannot make ${size.groups} groups: each needs a slot, and there are ${slotCount}`,
    );
  }
  const perServer = Math.ceil((size.groups * size.replicas) / server.length);
  if (perServer <= replicasPerServerMax) return size;
  throw new DirectoryError(
    `Cannot have ${perServer} replicas on a server: there are ports for ${replicasPerServerMax}`,
  );
}

function isCount(value: number): boolean {
  return Number.isInteger(value) && value >= 1;
}

/** Returns the new directories. Throws `DirectoryError` when one of them exists already. */
export function initCluster(
  parent: string,
  addresses: readonly ServerAddress[],
  size?: LayoutSize,
): string[] {
  const servers = planCluster(parent, addresses, size);
  makeServers(servers);
  return servers.map(({ directory }) => directory);
}

/** Makes the directory of the only server of a cluster without groups. Throws `DirectoryError`. */
export function initFirstServer(args: {
  readonly dir: string;
  /** `host:basePort`. */
  readonly server: string;
  readonly announce?: string | undefined;
  readonly zone?: string | undefined;
}): string {
  const addresses = serverAddresses({
    server: [args.server],
    ...(args.announce !== undefined && { announce: [args.announce] }),
    ...(args.zone !== undefined && { zone: [args.zone] }),
  });
  const [directory] = initCluster(args.dir, addresses, { groups: 0, replicas: 1 });
  return directory!;
}

/**
 * Like `initFirstServer`, in the directory and with the address that the options of a server give.
 * Throws `DirectoryError`.
 */
export function initOwnServer(options: ServerOptions): string {
  const { dir: directory, busSecret } = options;
  const [identity] = newIdentities([founderAddress(options)], { groups: 0, replicas: 1 });
  // A server that waits has read its secret already, and must have the same after a restart.
  const needsSecret = busSecret === '' && options.join === '';
  warnOfPorts([identity!]);
  makeServer({ directory, identity: identity! }, needsSecret ? newSecret() : undefined);
  return directory;
}

/** A server that has no directory yet. */
export interface PlannedServer {
  readonly directory: string;
  readonly identity: Identity;
}

/** Throws `DirectoryError` when one of the servers 1 to `count` exists already. */
export function checkNoServers(parent: string, count: number): void {
  for (let number = 1; number <= count; number += 1) {
    const directory = directoryOf(parent, number);
    if (!fs.existsSync(identityPath(directory))) continue;
    throw new DirectoryError(`Cannot make a new cluster: "${directory}" has a server already`);
  }
}

function directoryOf(parent: string, serverNumber: number): string {
  return join(parent, `server-${serverNumber}`);
}

/** Makes no files. Throws `DirectoryError` when one of the servers exists already. */
export function planCluster(
  parent: string,
  addresses: readonly ServerAddress[],
  size?: LayoutSize,
): readonly PlannedServer[] {
  checkNoServers(parent, addresses.length);
  const identities = newIdentities(addresses, size);
  checkPorts(identities);
  if (!fitsMessage(firstMap(identities[0]!))) {
    throw new DirectoryError(
      'Cannot make so large a cluster: servers could not send each other its map. Give fewer ' +
        'groups and replicas, or shorter names',
    );
  }
  return identities.map((identity) => ({
    directory: directoryOf(parent, identity.serverNumber),
    identity,
  }));
}

/** Throws `DirectoryError` when two servers of a host would listen on the same port. */
function checkPorts(identities: readonly Identity[]): void {
  const takers = new Map<string, ServerRecord>();
  for (const identity of identities) {
    const server = serverOf(identity);
    for (const port of portsOf(identity)) {
      const address = addressText({ host: server.host, port });
      const taken = addressText({ host: canonicalHost(server.host), port });
      const other = takers.get(taken);
      if (other !== undefined) {
        throw new DirectoryError(
          `Cannot have servers ${other.serverNumber} and ${server.serverNumber} ` +
            `at ${baseText(other)} and ${baseText(server)}: both would listen on ${address}. ` +
            'A server needs its base port, one more for each replica, ' +
            `and those ${busPortOffset} above them`,
        );
      }
      takers.set(taken, server);
    }
  }
}

function baseText({ host, basePort }: ServerAddress): string {
  return addressText({ host, port: basePort });
}

/**
 * Makes the files. The servers can be started from here on. `users`: those of the new cluster.
 */
export function makeServers(servers: readonly PlannedServer[], users?: readonly User[]): void {
  warnOfPorts(servers.map(({ identity }) => identity));
  const secret = newSecret();
  for (const server of servers) makeServer(server, secret, users);
}

function newSecret(): string {
  return `${newBusSecret()}\n`;
}

export function makeServer(
  { directory, identity }: PlannedServer,
  secret: string | undefined,
  users?: readonly User[],
): void {
  fs.mkdirSync(directory, { recursive: true });
  if (secret !== undefined)
    fs.writeFileSync(join(directory, 'bus-secret'), secret, { mode: 0o600 });
  setUpMetadata(directory, identity.clusterId, serverOf(identity), identity.servers);
  if (users !== undefined) writeMap(nodeFiles, directory, { ...firstMap(identity), users });
  writeIdentity(directory, identity);
}

/** The range of this machine is most likely that of the others, too. */
function warnOfPorts(identities: readonly Identity[]): void {
  const ports = new Set(identities.flatMap((identity) => portsOf(identity)));
  const text = lentPortsWarning([...ports]);
  if (text !== undefined) process.stderr.write(`holt: warning: ${text}\n`);
}
