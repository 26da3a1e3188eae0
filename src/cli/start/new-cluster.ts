// Creates a cluster of one server that grows to three replicas as others join.
//
// A server that has lost its disk looks like a new one, and must not create a second cluster at the
// address of the first (docs/decisions/cluster.md#empty-volumes and
// docs/decisions/cluster.md#repair).

import fs from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { nodeFiles } from '../../../raft/internal.js';
import { busPortOffset, type ServerAddress } from '../../cluster/index.js';
import { hasServer, newIdentities, readIdentity } from '../../datadir/index.js';
import { DirectoryError, lockDirectory } from '../../disk/index.js';
import { makeServer } from '../../init/index.js';
import { metadataDirectory, readMap } from '../../metadata/index.js';
import type { ServerOptions } from '../../options/index.js';
import { founderAddress } from '../../server/index.js';
import { defaultDirectory } from '../../tooling/data-directory.js';
import { tryListening } from './ports.js';
import { storedSecrets } from './secrets.js';

const desiredReplicas = 3;
/** Servers dial a lost peer at least once a second. */
const listenMs = 2500;
/** Is in the directory while the cluster is being created. */
const markerName = 'lock-creating';

/** `onChecked` is called before anything changes. Throws `DirectoryError`. */
export function createCluster(options: ServerOptions, groups: number, onChecked: () => void): void {
  const { dir: directory } = options;
  const marker = join(directory, markerName);
  // Leaves no lock file in a directory that belongs to something else.
  if (!fs.existsSync(marker)) founderAddress(options);
  nodeFiles.makeDirectory(directory);
  const unlock = lockDirectory(directory);
  try {
    if (fs.existsSync(marker) && !hasServer(directory)) removeUnfinished(directory);
    const [identity] = newIdentities([founderAddress(options)], { groups, replicas: 1 });
    fs.writeFileSync(marker, '');
    onChecked();
    makeServer({ directory, identity: { ...identity!, desiredReplicas } }, undefined);
    fs.rmSync(marker);
  } finally {
    unlock();
  }
}

/** Whether the directory has the bus secret of an existing cluster, as after a failed join. */
export function hasForeignSecret(directory: string): boolean {
  return storedSecrets(directory).busSecret !== '' && !fs.existsSync(join(directory, markerName));
}

/** These files hold no data: a server accepts writes only after its identity is written. */
function removeUnfinished(directory: string): void {
  const names = fs.readdirSync(directory);
  if (names.some((name) => name.startsWith('group-'))) return;
  for (const name of names) {
    const isUnfinished = name.endsWith('.tmp') || name === basename(metadataDirectory(directory));
    if (isUnfinished) fs.rmSync(join(directory, name), { recursive: true });
  }
}

/** Throws `DirectoryError` when a server in a default directory nearby knows this address. */
export function checkNoNeighbourKnows(directory: string, { host, basePort }: ServerAddress): void {
  const parent = dirname(directory);
  for (const name of fs.existsSync(parent) ? fs.readdirSync(parent) : []) {
    const other = join(parent, name);
    if (!new RegExp(`^${defaultDirectory}(-\\d+)?$`).test(name) || !hasServer(other)) continue;
    const { clusterId, serverNumber } = readIdentity(other);
    const servers = readMap(nodeFiles, other, clusterId)?.servers ?? [];
    const old = servers.find((each) => each.host === host && each.basePort === basePort);
    if (old === undefined || old.serverNumber === serverNumber) continue;
    throw refusal(`the server in "${other}" knows this address`, `${old.serverNumber}`);
  }
}

/** Throws `DirectoryError` when the servers of a cluster are dialing this address. */
export async function checkNobodyDials({ host, basePort }: ServerAddress): Promise<void> {
  // The bus ports of the metadata group and of the first replica.
  const ports = [basePort, basePort + 1].map((port) => port + busPortOffset);
  const results = await Promise.all(ports.map((port) => tryListening(host, port)));
  const listeners = results.flatMap((result) => (result instanceof Error ? [] : [result]));
  const caller = await new Promise<string | undefined>((resolve) => {
    setTimeout(resolve, listenMs, undefined);
    for (const listener of listeners) {
      listener.prependListener('connection', ({ remoteAddress }) => resolve(remoteAddress));
    }
  });
  await Promise.all(listeners.map((each) => new Promise((resolve) => each.close(resolve))));
  if (caller !== undefined) throw refusal(`${caller} is trying to reach a server here`, 'NUMBER');
}

function refusal(evidence: string, number: string): DirectoryError {
  return new DirectoryError(
    `Not creating a second cluster: ${evidence}. If this server has lost its data, replace it: ` +
      `holt start --join HOST:PORT --replace ${number}`,
  );
}
