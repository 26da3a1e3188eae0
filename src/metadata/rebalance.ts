// Which replicas move when an operator asks for balance: a pure function of where they are.

import type { ServerRecord } from '../cluster/index.js';
import { countInZone, type GroupRecord, type PlacedReplica } from '../cluster/index.js';
import { levelOut, type Move } from './level-out.js';

/** A replica and its group. */
export interface Located {
  readonly group: number;
  readonly replica: PlacedReplica;
}

/**
 * The moves after which the replicas of each group are spread over the zones as evenly as they can
 * be, and all servers have the same number of replicas, as far as zones allow. Replicas that are
 * leaving do not count. No replica moves twice.
 */
export function evenMoves(
  servers: readonly ServerRecord[],
  groups: readonly GroupRecord[],
): Move<Located>[] {
  return new Rebalance(servers, groups).moves();
}

class Rebalance {
  readonly #servers: ReadonlyMap<number, ServerRecord>;
  readonly #loads: Map<number, Located[]>;
  /**
   * The servers of each group. A replica that is leaving or moving is still there, so its server
   * cannot get another one of the group.
   */
  readonly #holders = new Map<number, Set<number>>();
  /** Where each replica will be. */
  readonly #places = new Map<number, Map<Located, number>>();
  readonly #moved = new Set<Located>();

  constructor(servers: readonly ServerRecord[], groups: readonly GroupRecord[]) {
    this.#servers = new Map(servers.map((server) => [server.serverNumber, server]));
    this.#loads = new Map(servers.map(({ serverNumber }) => [serverNumber, []]));
    for (const { group, replicas } of groups) {
      this.#holders.set(group, new Set(replicas.map(({ serverNumber }) => serverNumber)));
      const places = new Map<Located, number>();
      this.#places.set(group, places);
      for (const replica of replicas) {
        if (replica.role === 'leaving') continue;
        const item = { group, replica };
        places.set(item, replica.serverNumber);
        this.#loads.get(replica.serverNumber)?.push(item);
      }
    }
  }

  moves(): Move<Located>[] {
    const moves = this.#leaveSharedZones();
    const targetsOf = (item: Located): Iterable<number> => this.#targetsOf(item);
    return [...moves, ...levelOut(this.#loads, targetsOf, (move) => this.#onMoved(move))];
  }

  /** A replica goes to the zone with the fewest others of its group, if its own has more. */
  #leaveSharedZones(): Move<Located>[] {
    const moves: Move<Located>[] = [];
    for (const [source, items] of this.#loads) {
      for (const item of [...items]) {
        const others = this.#others(item);
        const inZoneOf = (server: number): number =>
          countInZone(this.#servers.get(server)!, others);
        const loadOf = (server: number): number => this.#loads.get(server)!.length;
        const here = inZoneOf(source);
        if (here === 0) continue;
        const [target] = [...this.#servers.keys()]
          .filter((server) => inZoneOf(server) < here)
          .filter((server) => !this.#holders.get(item.group)!.has(server))
          .sort((a, b) => inZoneOf(a) - inZoneOf(b) || loadOf(a) - loadOf(b));
        if (target === undefined) continue;
        items.splice(items.indexOf(item), 1);
        this.#loads.get(target)!.push(item);
        const move = { item, source, target };
        this.#onMoved(move);
        moves.push(move);
      }
    }
    return moves;
  }

  /**
   * Where it shares its zone with no more replicas than now. The moves of a chain are all checked
   * against the state before it. That is safe because the chain is a shortest one: if two of its
   * moves concerned the same group and zone, the first could have gone to the second one's target.
   */
  *#targetsOf(item: Located): Iterable<number> {
    if (this.#moved.has(item)) return;
    const taken = this.#holders.get(item.group)!;
    const others = this.#others(item);
    const most = countInZone(this.#servers.get(item.replica.serverNumber)!, others);
    for (const [serverNumber, server] of this.#servers) {
      if (!taken.has(serverNumber) && countInZone(server, others) <= most) yield serverNumber;
    }
  }

  /** The servers of the other replicas of the group. */
  #others(item: Located): ServerRecord[] {
    const others: ServerRecord[] = [];
    for (const [other, serverNumber] of this.#places.get(item.group)!) {
      const server = this.#servers.get(serverNumber);
      if (other !== item && server !== undefined) others.push(server);
    }
    return others;
  }

  #onMoved({ item, source, target }: Move<Located>): void {
    this.#moved.add(item);
    this.#holders.get(item.group)!.add(source).add(target);
    this.#places.get(item.group)!.set(item, target);
  }
}
