// The first layout of a cluster: the number of groups, the slots of each, and the servers with
// their replicas.
//
// Slots are divided as `redis-cli --cluster create` divides them. The replicas of a group are on
// consecutive servers, and the next group continues after them. So every server gets the same
// number of replicas, or one more. With zones, replicas of a group go to different ones first.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { type SlotRange, slotCount } from '../../sqlite-sm/internal.js';
import {
  busPortOffset,
  type GroupMember,
  type GroupRecord,
  type ServerAddress,
  type ServerRecord,
} from './cluster-map.js';
import { nextServer } from './zones.js';

export interface LayoutSize {
  /** At least 1. */
  readonly groups: number;
  /** Replicas of each group; at most the number of servers. */
  readonly replicas: number;
  /** The slots of each group; by default the groups share them evenly. */
  readonly slots?: readonly (readonly SlotRange[])[];
}

/** A cluster as its first founder has made it. Each founder derives its identity from this. */
export interface FoundingPlan {
  readonly clusterId: string;
  readonly servers: readonly ServerRecord[];
  /** The number of groups. */
  readonly groups: number;
}

/** The client port of a replica is the base port plus 1 to this number. */
export const replicasPerServerMax = 99;

/** More than any server gets here: the caller has checked that there are ports enough. */
const placedMax = slotCount;

/** Without `replicaIdOf`, the ids are random. */
export function firstGroups(
  servers: readonly ServerRecord[],
  { groups, replicas, slots }: LayoutSize,
  replicaIdOf?: (group: number, serverNumber: number) => string,
): GroupRecord[] {
  assert(replicas >= 1 && replicas <= servers.length);
  const counts = new Map<number, number>();
  const replicasOn = (serverNumber: number): number => counts.get(serverNumber) ?? 0;
  return Array.from({ length: groups }, (_, at) => {
    const holders: ServerRecord[] = [];
    const placed = Array.from({ length: replicas }, () => {
      const server = nextServer(servers, holders, replicasOn, placedMax)!;
      holders.push(server);
      // Ports are given out in order, so the next one is the lowest that is free.
      const offset = replicasOn(server.serverNumber) + 1;
      counts.set(server.serverNumber, offset);
      const member = newMember(server, offset, replicaIdOf?.(at + 1, server.serverNumber));
      return { ...member, role: 'voter' as const, isFounder: true, isBorn: false };
    });
    return { group: at + 1, slots: slots?.[at] ?? [slotsOf(at, groups)], replicas: placed };
  });
}

/**
 * The slots of the group at position `at`, from 0, when this many groups share all slots evenly.
 */
export function slotsOf(at: number, groups: number): SlotRange {
  const each = slotCount / groups;
  const last = at === groups - 1 ? slotCount - 1 : Math.round((at + 1) * each - 1);
  return [at === 0 ? 0 : Math.round(at * each - 1) + 1, last];
}

/** A replica whose client port is `portOffset` above the server's base port. */
export function newMember(
  server: ServerAddress & { readonly serverNumber: number },
  portOffset: number,
  replicaId = randomBytes(20).toString('hex'),
): GroupMember {
  const { serverNumber, host, basePort, announced } = server;
  return {
    replicaId,
    serverNumber,
    host,
    clientPort: basePort + portOffset,
    busPort: basePort + portOffset + busPortOffset,
    ...(announced !== undefined && {
      announced: { host: announced.host, clientPort: announced.basePort + portOffset },
    }),
  };
}
