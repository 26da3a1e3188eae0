// One picture of the cluster from its two sources: the status, which the metadata group has only
// while it has a majority, and what the servers tell of themselves.

import type { ClusterStatus, GroupStatus, ServerStatus } from '../../metadata/index.js';
import type { HotKey } from '../../statistics/index.js';
import type { ReplicaVitals } from '../vitals.js';
import { type Heard, sum } from './activity.js';

export interface Facts {
  /** The server whose page this is. */
  readonly self: number;
  readonly status: ClusterStatus;
  readonly servers: readonly ServerFacts[];
  /** The numbers of those with `isLost`. */
  readonly lost: ReadonlySet<number>;
  readonly groups: readonly GroupFacts[];
  /** Of the whole cluster, the most used first. */
  readonly hotKeys: readonly HotKey[];
}

export interface ServerFacts extends ServerStatus, Partial<Omit<Heard, 'server'>> {
  /** It is down, or nobody can tell and it does not answer. */
  readonly isLost: boolean;
  /** Its release tells no vitals, as far as the status knows it. */
  readonly isEarlier: boolean;
  /** It has not answered for some seconds, though it should, and does not count as lost. */
  readonly isSilent: boolean;
}

export interface GroupFacts extends GroupStatus {
  /** What its leader tells. */
  readonly led: ReplicaVitals | undefined;
}

export function factsOf(
  self: number,
  status: ClusterStatus,
  heard: readonly Heard[],
  isSilent: (server: number) => boolean,
): Facts {
  const heardBy = new Map(heard.map((each) => [each.server, each]));
  const servers = status.servers.map((each): ServerFacts => {
    const { server, state, version = '0.1.0' } = each;
    const isLost = status.isCurrent ? state === 'down' : !heardBy.has(server);
    const isEarlier = /^0\.[0-3]\./.test(version);
    const isMissed = !isLost && !isEarlier && isSilent(server);
    return { ...each, ...heardBy.get(server), isLost, isEarlier, isSilent: isMissed };
  });
  const told = new Map<number, Map<number, ReplicaVitals>>();
  for (const { server, vitals } of servers) {
    for (const replica of vitals?.replicas ?? []) {
      told.set(replica.group, (told.get(replica.group) ?? new Map()).set(server, replica));
    }
  }
  const lost = new Set(servers.filter(({ isLost }) => isLost).map(({ server }) => server));
  const groups = status.groups.map((group): GroupFacts => {
    const replicas = told.get(group.group) ?? new Map<number, ReplicaVitals>();
    const leader = leaderOf(group, replicas, status.isCurrent, lost);
    return { ...group, leader, led: leader === null ? undefined : replicas.get(leader) };
  });
  return { self, status, servers, lost, groups, hotKeys: hotKeysOf(servers) };
}

/** A status that is not current names the last leader that was heard of, however long ago. */
function leaderOf(
  { leader }: GroupStatus,
  replicas: ReadonlyMap<number, ReplicaVitals>,
  isCurrent: boolean,
  lost: ReadonlySet<number>,
): number | null {
  if (isCurrent && leader !== null) return leader;
  const [newest] = [...replicas]
    .filter(([, { isLeader }]) => isLeader)
    .sort(([, a], [, b]) => b.term - a.term);
  if (newest !== undefined) return newest[0];
  if (leader === null || replicas.has(leader)) return null;
  // A server of an earlier release tells nothing, and may lead all the same.
  const isFollowed = [...replicas.values()].some(({ leaderlessMs }) => leaderlessMs === 0);
  return isFollowed || !lost.has(leader) ? leader : null;
}

/** A key may be used through all servers, and its share is then of what all of them do. */
function hotKeysOf(servers: readonly ServerFacts[]): HotKey[] {
  const lists = servers.map(({ vitals }) => vitals?.hotKeys ?? []);
  const allPerSecond = sum(lists, ([first]) => (first?.share ? first.perSecond / first.share : 0));
  const keys = new Map<string, HotKey>();
  for (const key of lists.flat()) {
    const id = `${key.database} ${key.name}`;
    const perSecond = key.perSecond + (keys.get(id)?.perSecond ?? 0);
    const share = allPerSecond === 0 ? 0 : Math.min(1, perSecond / allPerSecond);
    keys.set(id, { ...key, perSecond, share });
  }
  return [...keys.values()].sort((a, b) => b.perSecond - a.perSecond);
}
