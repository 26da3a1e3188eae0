// What the writers and searchers of a run share: the checker, random choices, and ports.

import { slotOf } from '../../../sqlite-sm/index.js';
import type { SimWorld } from '../../faults/sim-world.js';
import type { SimServer } from '../sim-server.js';
import { SearchChecker } from './checker.js';
import type { Port } from './client.js';
import type { SearchPlan } from './plan.js';

export const keyPrefix = 'doc:';
export const colors = ['red', 'green', 'blue'];
/** Of all hashes, and of queries: four bytes are a FLOAT32. */
export const vector = 'AAAA';

export class SearchContext {
  readonly checker = new SearchChecker();
  readonly world: SimWorld;
  readonly plan: SearchPlan;
  /** Of the last write. */
  version = 0;
  readonly #servers: () => readonly SimServer[];

  constructor(world: SimWorld, plan: SearchPlan, servers: () => readonly SimServer[]) {
    this.world = world;
    this.plan = plan;
    this.#servers = servers;
  }

  get isJson(): boolean {
    return this.plan.keyType === 'JSON';
  }

  chance(share: number): boolean {
    return this.world.random() < share;
  }

  pick<Item>(items: readonly Item[]): Item {
    return items[this.world.integer(0, items.length - 1)]!;
  }

  anyProxy(): Port {
    return { server: this.#anyServer(() => true), kind: 'proxy' };
  }

  anyPort(): Port {
    return this.chance(0.4) ? this.anyProxy() : this.portOf(this.#anyServer(() => true));
  }

  /** Of a replica that takes the slot of the key for its own, and itself for the leader. */
  leaderPortFor(key: string): Port {
    return this.portOf(this.#anyServer((each) => this.#owns(each, key) && each.node.isServing));
  }

  replicaPortFor(key: string): Port {
    return this.portOf(this.#anyServer((each) => this.#owns(each, key)));
  }

  /** Its own port, except that only base ports have single-shard databases. */
  portOf(server: SimServer | undefined): Port {
    return { server, kind: this.plan.database === '0' ? 'replica' : 'proxy' };
  }

  #anyServer(isWanted: (server: SimServer) => boolean): SimServer | undefined {
    const servers = this.#servers().filter((each) => each.isRunning && isWanted(each));
    return servers.length === 0 ? undefined : this.pick(servers);
  }

  #owns({ process }: SimServer, key: string): boolean {
    return process.machine.ownsSlot(slotOf(Number(this.plan.database), Buffer.from(key)));
  }
}
