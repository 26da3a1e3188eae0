// A new server takes over all replicas of a dead one, and may reuse its address.
//
// It gets new ids, so it never votes as its predecessor (docs/decisions/cluster.md#empty-volumes).
// The old replicas stay members until their successors vote, as in any other move.

import type { ClusterMap, ServerRecord } from '../cluster/index.js';
import type { MetadataStep } from './changes.js';
import type { MetadataState } from './metadata-state.js';
import { Placement } from './placement.js';
import type { Observed } from './plan.js';

/** Returns the reason why the server cannot be replaced now, if there is one. */
export function whyNotReplaceable(
  { map }: MetadataState,
  { reports, isUp }: Observed,
  old: number,
): string | undefined {
  if (isUp(old)) return `server ${old} is running: only a server that is down can be replaced`;
  const leaderless = map.groups.find(
    ({ group, replicas }) =>
      !reports.has(group) && replicas.some(({ serverNumber }) => serverNumber === old),
  );
  return (
    leaderless &&
    `group ${leaderless.group} has no leader to copy its data from: start a majority of its ` +
      'servers, or see docs/backup.md if they are lost'
  );
}

/** The number of the server whose address the newcomer has, unless that one is leaving already. */
export function predecessorOf(
  { map, leavingServers }: MetadataState,
  newcomer: ServerRecord,
): number | undefined {
  return namesakesOf(map, newcomer).find((number) => !leavingServers.includes(number));
}

/**
 * Returns the reason why a person has to decide on the replacement. A replaced server is down until
 * it is dropped from the map, so servers are replaced one at a time.
 */
export function whyNotAutomatic(
  { map }: MetadataState,
  { reports, isUp }: Observed,
  newcomer: ServerRecord,
): string | undefined {
  const lost = namesakesOf(map, newcomer);
  const rule = `server ${lost.at(-1)} is replaced only while all others are healthy`;
  const down = map.servers.find(({ serverNumber: n }) => !lost.includes(n) && !isUp(n));
  if (down !== undefined) {
    return (
      `${rule}, and server ${down.serverNumber} is down. Start it. If it is lost too, see ` +
      'docs/containers.md'
    );
  }
  for (const { group, replicas } of map.groups) {
    const { current = [] } = reports.get(group) ?? {};
    const behind = replicas.find(
      ({ serverNumber, role, replicaId }) =>
        !lost.includes(serverNumber) && role !== 'leaving' && !current.includes(replicaId),
    );
    if (behind !== undefined) {
      return `${rule}, and server ${behind.serverNumber} has not caught up in group ${group}`;
    }
  }
  return undefined;
}

/** Whether the server replaces another one with its address, or is being replaced by one. */
export function isInReplacement(map: ClusterMap, serverNumber: number): boolean {
  const self = map.servers.find((server) => server.serverNumber === serverNumber);
  return self !== undefined && namesakesOf(map, self).length > 0;
}

/** The numbers of the servers whose address a later one has taken. */
export function replacedServers(map: ClusterMap): number[] {
  return map.servers
    .filter((server) => namesakesOf(map, server).some((number) => number > server.serverNumber))
    .map(({ serverNumber }) => serverNumber);
}

/** The numbers of the other servers with the same address. */
function namesakesOf({ servers }: ClusterMap, { serverId, host, basePort }: ServerRecord) {
  return servers
    .filter(
      (each) => each.serverId !== serverId && each.host === host && each.basePort === basePort,
    )
    .map(({ serverNumber }) => serverNumber);
}

/** Returns the steps, or the reason why there are none. */
export function planReplacement(
  { map, removedServers, leavingServers }: MetadataState,
  old: number,
  newcomer: ServerRecord,
  newReplicaId: () => string,
): MetadataStep[] | string {
  if (leavingServers.includes(old)) return `server ${old} is already being removed`;
  const numbers = [...map.servers, ...removedServers].map(({ serverNumber }) => serverNumber);
  const highest = numbers.reduce((a, b) => Math.max(a, b), 0);
  const server = { ...newcomer, serverNumber: highest + 1 };
  const placement = new Placement([server], map.groups);
  const moves = map.groups.flatMap(({ group, replicas }) =>
    replicas
      .filter(({ serverNumber, role }) => serverNumber === old && role !== 'leaving')
      .flatMap((replica) => placement.replace(group, replica, newReplicaId())!),
  );
  return [{ kind: 'replaceServer', serverNumber: old, server }, ...moves];
}

/**
 * Whether the successor of a leaving server has yet to start. Removing a voter of the metadata
 * group before that would shrink it from three voters to one.
 */
export function isAwaitingSuccessor(
  { map, leavingServers }: MetadataState,
  { isUp }: Observed,
): boolean {
  return map.groups.some(
    ({ replicas }) =>
      replicas.some(({ serverNumber }) => leavingServers.includes(serverNumber)) &&
      replicas.some((each) => !each.isBorn && each.role === 'voter' && !isUp(each.serverNumber)),
  );
}
