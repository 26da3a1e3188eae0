// The state that the metadata group replicates: the cluster map, and facts that must be remembered
// with it.
//
// A state is never changed in place. A new state shares the unchanged records with the one before,
// so that two maps can be compared by object identity.

import type { SlotRange } from '../../sqlite-sm/internal.js';
import type { ClusterMap, GroupMember, ServerRecord } from '../cluster/index.js';

export interface MetadataState {
  readonly format: 1;
  /** Revision 0: the cluster does not exist yet. */
  readonly map: ClusterMap;
  /** A number is never used again. */
  readonly nextGroup: number;
  /** The numbers of servers that are being removed: nothing new is placed there. */
  readonly leavingServers: readonly number[];
  /** Removed servers. Their ids and numbers are never accepted again. */
  readonly removedServers: readonly Pick<ServerRecord, 'serverId' | 'serverNumber'>[];
  /**
   * The first members of each group. They never change: a founder that starts late must begin with
   * the same list as the others, whatever has happened to them since.
   */
  readonly founders: readonly {
    readonly group: number;
    readonly members: readonly GroupMember[];
  }[];
  /**
   * Slots that are to move to a group. Left out before the first change that servers of earlier
   * releases do not know: they may take part until then.
   */
  readonly slotPlans?: readonly { readonly group: number; readonly slots: readonly SlotRange[] }[];
  /** Groups that are being removed: they get no slots, and go when none is left with them. */
  readonly leavingGroups?: readonly number[];
  /** The plans stay, and nothing is done about them. */
  readonly areMovesPaused?: true;
  /** The numbers of servers that are to have no replicas, and stay in the cluster. */
  readonly drainedServers?: readonly number[];
  /** The claim with which each replica first took part, by replica id: see the step `born`. */
  readonly births: Readonly<Record<string, string>>;
}

export const emptyState: MetadataState = {
  format: 1,
  map: { clusterId: '', revision: 0, servers: [], groups: [] },
  nextGroup: 1,
  leavingServers: [],
  removedServers: [],
  founders: [],
  births: {},
};

/** The map as servers get it. */
export function publishedMap({ map, nextGroup }: MetadataState): ClusterMap {
  const present = new Set(map.groups.map(({ group }) => group));
  const given = Array.from({ length: nextGroup - 1 }, (_, at) => at + 1);
  const removedGroups = given.filter((group) => !present.has(group));
  return removedGroups.length === 0 ? map : { ...map, removedGroups };
}

/** The servers that may get replicas. */
export function openServers(state: MetadataState): ServerRecord[] {
  const closed = [...state.leavingServers, ...(state.drainedServers ?? [])];
  return state.map.servers.filter(({ serverNumber }) => !closed.includes(serverNumber));
}
