// Why `holt recover` cannot use a server that lacks a group, and what to run instead.

import fs from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { nodeFiles } from '../../../raft/internal.js';
import type { ClusterMap, GroupRecord } from '../../cluster/index.js';
import { firstMap, hasServer, type Identity, readIdentity, serverOf } from '../../datadir/index.js';
import { DirectoryError } from '../../disk/index.js';
import { readMap } from '../../metadata/index.js';
import { addressText } from '../../options/index.js';
import { shellWord } from '../../tooling/shell-word.js';

/** Throws `DirectoryError` unless the server has a replica of every group that owns slots. */
export function checkHasAllGroups(directory: string, identity: Identity): void {
  const map = readMap(nodeFiles, directory, identity.clusterId) ?? firstMap(identity);
  const missing = map.groups.filter(
    ({ group, slots }) => slots.length > 0 && !hasGroup(identity, group),
  );
  if (missing.length === 0) return;
  const places = missing.map(({ group, replicas }) => {
    const servers = replicas.map(({ serverNumber }) => serverNumber).sort((a, b) => a - b);
    return `  group ${group} is on server ${servers.join(', ')}`;
  });
  const { host, basePort, announced, zone } = serverOf(identity);
  const from = [directory, ...otherSources(directory, map, missing)];
  const command = [
    ...['holt', 'restore', ...from.flatMap((path) => ['--from', path])],
    ...['--dir', `${resolve(directory)}-restored`],
    ...['--server', addressText({ host, port: basePort })],
    ...(announced ? ['--announce', addressText({ ...announced, port: announced.basePort })] : []),
    ...(zone === undefined ? [] : ['--zone', zone]),
  ];
  throw new DirectoryError(
    [
      `Cannot recover: server ${identity.serverNumber} has no replica of group ` +
        `${missing.map(({ group }) => group).join(', ')}. Nothing was changed.`,
      ...places,
      'Stop the surviving servers, copy their directories to this machine, and make the new ' +
        'cluster from all of them:',
      `  ${command.map(shellWord).join(' ')}`,
      'Give --from once for each survivor. If no replica of a group is left, add --from with a ' +
        'backup: that group then has only what is in the backup',
    ].join('\n'),
  );
}

function hasGroup({ replicas }: Identity, group: number): boolean {
  return replicas.some((replica) => replica.group === group);
}

/** The cluster's directories next to this one, and placeholders for what they lack. */
function otherSources(
  directory: string,
  { clusterId }: ClusterMap,
  missing: readonly GroupRecord[],
): string[] {
  const neighbours = neighboursOf(directory, clusterId);
  const sources = [...neighbours.keys()];
  const identities = [...neighbours.values()];
  let left = missing.filter(({ group }) => !identities.some((each) => hasGroup(each, group)));
  while (left[0] !== undefined) {
    const { serverNumber } = left[0].replicas[0]!;
    sources.push(`DIRECTORY-OF-SERVER-${serverNumber}`);
    left = left.filter(({ replicas }) => !replicas.some((at) => at.serverNumber === serverNumber));
  }
  return sources;
}

function neighboursOf(directory: string, clusterId: string): Map<string, Identity> {
  const own = resolve(directory);
  const paths = ifReadable(() => fs.readdirSync(dirname(own)).sort()) ?? [];
  const found = new Map<string, Identity>();
  for (const path of paths.map((name) => join(dirname(own), name))) {
    if (path === own || !hasServer(path)) continue;
    const identity = ifReadable(() => readIdentity(path));
    if (identity?.clusterId === clusterId) found.set(path, identity);
  }
  return found;
}

/** Other directories are only suggestions, and may be damaged or belong to other users. */
function ifReadable<Value>(read: () => Value): Value | undefined {
  try {
    return read();
  } catch (error) {
    if (error instanceof DirectoryError || 'errno' in (error as Error)) return undefined;
    throw error;
  }
}
