// A new server takes over all replicas of a dead one, and may reuse its address.
//
// It gets new ids, so it never votes as its predecessor (decision 39). The old replicas stay
// members until their successors vote, as in any other move.

import type { ServerRecord } from '../cluster/index.js';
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
