// Decides where replicas go: pure functions of where they are.
//
// A server has at most one replica of a group, and as many replicas as any other server, or one
// more. The replicas of a group are in different zones, as far as there are some: that comes first.
// New replicas go to the servers with the fewest. When servers come or go, only the replicas that
// have to move do.

import assert from 'node:assert/strict';
import type { GroupRecord, PlacedReplica, ServerRecord } from '../cluster/index.js';
import { newMember, nextServer, replicasPerServerMax } from '../cluster/index.js';
import type { MetadataStep } from './changes.js';

/** The replicas on each server, with those that were placed since. */
export class Placement {
  /** The groups with a replica on each server, by its number. */
  readonly #groups = new Map<number, Set<number>>();
  readonly #ports = new Map<number, Set<number>>();
  readonly #servers: ReadonlyMap<number, ServerRecord>;

  /** `servers` are those that may get replicas. */
  constructor(servers: readonly ServerRecord[], groups: readonly GroupRecord[]) {
    this.#servers = new Map(servers.map((server) => [server.serverNumber, server]));
    for (const { serverNumber } of servers) {
      this.#groups.set(serverNumber, new Set());
      this.#ports.set(serverNumber, new Set());
    }
    for (const { group, replicas } of groups) {
      for (const { serverNumber, clientPort } of replicas) {
        this.#groups.get(serverNumber)?.add(group);
        this.#ports.get(serverNumber)?.add(clientPort);
      }
    }
  }

  has(serverNumber: number, group: number): boolean {
    return this.#groups.get(serverNumber)?.has(group) ?? false;
  }

  /** The best servers for new replicas of this group. There may be fewer than `count`. */
  fewest(group: number, count: number): number[] {
    const servers = [...this.#servers.values()];
    const holders = servers.filter(({ serverNumber }) => this.has(serverNumber, group));
    const chosen: number[] = [];
    while (chosen.length < count) {
      const replicasOn = (number: number): number => this.#groups.get(number)!.size;
      const next = nextServer(servers, holders, replicasOn, replicasPerServerMax);
      if (next === undefined) break;
      assert(!this.has(next.serverNumber, group), 'a server gets a second replica of a group');
      holders.push(next);
      chosen.push(next.serverNumber);
    }
    return chosen;
  }

  /** Steps that build a replica elsewhere. Undefined: no server can take it. */
  replace(group: number, replica: PlacedReplica, newReplicaId: string): MetadataStep[] | undefined {
    const [target] = this.fewest(group, 1);
    return target === undefined ? undefined : this.move(group, replica, target, newReplicaId);
  }

  /** As `replace`, on this server. */
  move(
    group: number,
    { replicaId, role }: PlacedReplica,
    target: number,
    newReplicaId: string,
  ): MetadataStep[] | undefined {
    const successor = this.add(group, target, { replicaId: newReplicaId, role, isFounder: false });
    if (successor === undefined) return undefined;
    return [
      { kind: 'place', group, replica: successor },
      { kind: 'leave', group, replicaId },
    ];
  }

  /** Undefined when the server has no free port, or may not get replicas. */
  add(
    group: number,
    serverNumber: number,
    { replicaId, role, isFounder }: Pick<PlacedReplica, 'replicaId' | 'role' | 'isFounder'>,
  ): PlacedReplica | undefined {
    const server = this.#servers.get(serverNumber);
    const offset = this.#freePort(serverNumber);
    if (server === undefined || offset === undefined) return undefined;
    const member = newMember(server, offset, replicaId);
    this.#groups.get(serverNumber)!.add(group);
    this.#ports.get(serverNumber)!.add(member.clientPort);
    return { ...member, role, isFounder, isBorn: false };
  }

  /** Relative to the base port. */
  #freePort(serverNumber: number): number | undefined {
    const ports = this.#ports.get(serverNumber);
    const server = this.#servers.get(serverNumber);
    if (ports === undefined || server === undefined) return undefined;
    for (let offset = 1; offset <= replicasPerServerMax; offset += 1) {
      if (!ports.has(server.basePort + offset)) return offset;
    }
    return undefined;
  }
}
