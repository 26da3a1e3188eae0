// Makes the directories of a new cluster's servers, each with ids of its own.
//
// This is the only way to create a cluster. Each directory is then moved to its server, and must
// never be made again.

import fs from 'node:fs';
import { join } from 'node:path';
import { nodeFiles } from '../../raft/internal.js';
import {
  busPortOffset,
  ephemeralPortsWarning,
  type LayoutSize,
  newBusSecret,
  type ServerAddress,
  type ServerRecord,
} from '../cluster/index.js';
import {
  firstMap,
  type Identity,
  identityPath,
  newIdentities,
  portsOf,
  serverOf,
  writeIdentity,
} from '../datadir/index.js';
import { DirectoryError } from '../disk/index.js';
import { fitsMessage, setUpMetadata, writeMap } from '../metadata/index.js';
import { addressText, canonicalHost } from '../options/index.js';
import type { User } from '../users/index.js';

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

export function newSecret(): string {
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
export function warnOfPorts(identities: readonly Identity[]): void {
  const ports = new Set(identities.flatMap((identity) => portsOf(identity)));
  const text = ephemeralPortsWarning([...ports]);
  if (text !== undefined) process.stderr.write(`holt: warning: ${text}\n`);
}
