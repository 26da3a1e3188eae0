// Which releases may take part in the metadata group.
//
// A server that does not know a fact of the map would ignore it. So a change that brings such a
// fact is refused until all servers know it, and afterwards no older server is admitted.

import type { MetadataState } from './metadata-state.js';

/** The first apply version whose servers know how slots move. */
export const slotMovesVersion = 3;
/** The first apply version whose servers know users. */
export const usersVersion = 5;
/** The first version whose servers know `desiredReplicas`, and how to replace a server. */
export const repairVersion = 10;
/**
 * What this release tells other servers of the metadata group. Up to 9 it was the apply version,
 * whose name it still has in messages. It is separate so that it can rise without affecting data.
 */
export const metadataVersion = repairVersion;

/** The apply version that every server of the cluster knows, as its state tells. */
export function leastVersionOf({
  map,
  slotPlans,
}: Pick<MetadataState, 'map' | 'slotPlans'>): number {
  if (map.desiredReplicas !== undefined) return repairVersion;
  // Servers of earlier releases do not encrypt.
  if (map.users !== undefined || map.isEncrypted) return usersVersion;
  return slotPlans === undefined ? 1 : slotMovesVersion;
}

/** What servers that lack the version cannot do, as in "the release cannot …". */
export function whatNeeds(version: number): string {
  if (version === repairVersion) return 'repair groups';
  return version === slotMovesVersion ? 'move slots' : 'have users';
}
