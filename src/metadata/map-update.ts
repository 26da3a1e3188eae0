// The difference between two maps, for a server that already has the older one.
//
// Maps of one history share the records that did not change (`changes.ts`), so it is enough to
// compare object identities. Maps that share nothing, for example after a restart, give an update
// that contains everything. It is larger than necessary but correct.

import type { ClusterMap } from '../cluster/index.js';
import { changeBetween, type ListChange, type User, withChange } from '../users/index.js';

/** Has only the servers, groups and users that have changed. The other fields are as in the map. */
export interface MapUpdate extends ClusterMap {
  /** The revision of the map to which the update applies; 0 when it contains the whole map. */
  readonly base: number;
  /** The numbers of servers that were removed. */
  readonly goneServers: readonly number[];
  readonly goneGroups: readonly number[];
  /** The names of users that were removed. */
  readonly goneUsers?: readonly string[];
}

/** Without `base` the update contains the whole map. */
export function updateBetween(base: ClusterMap | undefined, map: ClusterMap): MapUpdate {
  const { clusterId, revision, servers, groups, users } = map;
  const changed = {
    clusterId,
    base: base?.revision ?? 0,
    revision,
    goneServers: [],
    goneGroups: [],
    ...optionalFields(map),
  };
  if (base === undefined) return { ...changed, servers, groups, ...(users && { users }) };
  const knownServers = new Set(base.servers);
  const knownGroups = new Set(base.groups);
  const serverNumbers = new Set(servers.map(({ serverNumber }) => serverNumber));
  const groupNumbers = new Set(groups.map(({ group }) => group));
  return {
    ...changed,
    servers: servers.filter((server) => !knownServers.has(server)),
    groups: groups.filter((group) => !knownGroups.has(group)),
    goneServers: base.servers
      .map(({ serverNumber }) => serverNumber)
      .filter((number) => !serverNumbers.has(number)),
    goneGroups: base.groups.map(({ group }) => group).filter((number) => !groupNumbers.has(number)),
    ...(users && changesOfUsers(base.users ?? [], users)),
  };
}

/** Every update repeats them. */
function optionalFields({ isEncrypted, desiredReplicas, removedGroups }: ClusterMap) {
  return {
    ...(isEncrypted && { isEncrypted }),
    ...(desiredReplicas !== undefined && { desiredReplicas }),
    ...(removedGroups && { removedGroups }),
  };
}

function changesOfUsers(
  before: readonly User[],
  users: readonly User[],
): Pick<MapUpdate, 'users' | 'goneUsers'> {
  if (before === users) return { users: [] };
  const { changed, gone } = changeBetween(before, users);
  return { users: changed, goneUsers: gone };
}

/** Undefined when the update applies to another map than this one. */
export function updatedMap(map: ClusterMap, update: MapUpdate): ClusterMap | undefined {
  const { clusterId, base, revision, goneServers, goneGroups, users, goneUsers = [] } = update;
  const head = { clusterId, revision, ...optionalFields(update) };
  if (base === 0) {
    const { servers, groups } = update;
    return { ...head, servers, groups, ...(users && { users }) };
  }
  if (base !== map.revision || clusterId !== map.clusterId) return undefined;
  return {
    ...head,
    servers: merged(map.servers, update.servers, goneServers, (server) => server.serverNumber),
    groups: merged(map.groups, update.groups, goneGroups, (group) => group.group),
    ...(users && { users: changedUsers(map.users ?? [], { changed: users, gone: goneUsers }) }),
  };
}

function changedUsers(users: readonly User[], change: ListChange): readonly User[] {
  return change.changed.length + change.gone.length === 0 ? users : withChange(users, change);
}

/** Sorted by number. */
function merged<Item>(
  known: readonly Item[],
  changed: readonly Item[],
  gone: readonly number[],
  numberOf: (item: Item) => number,
): readonly Item[] {
  if (changed.length === 0 && gone.length === 0) return known;
  const byNumber = new Map(known.map((item) => [numberOf(item), item]));
  for (const number of gone) byNumber.delete(number);
  for (const item of changed) byNumber.set(numberOf(item), item);
  return [...byNumber.values()].sort((a, b) => numberOf(a) - numberOf(b));
}
