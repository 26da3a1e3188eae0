// Which slots a replica serves, and where the clients of the others are sent. Slots that are being
// handed over are served by nobody (slot-gate.ts).

import type { Clock } from '../../../raft/internal.js';
import type { SqliteStateMachine } from '../../../sqlite-sm/internal.js';
import type { ClusterView } from '../../cluster/index.js';
import type { HandingOver } from '../capacity/capacity.js';
import { SlotGate } from './slot-gate.js';

export interface ServedSlotsOptions {
  readonly group: number;
  readonly machine: Pick<
    SqliteStateMachine,
    'hasMovedSlots' | 'outgoingMoves' | 'ownedSlots' | 'ownsSlot'
  >;
  readonly cluster: Pick<ClusterView, 'group' | 'ownerOf'>;
  readonly clock: Pick<Clock, 'monotonicMs'>;
}

/** The whole link of a proxy waits behind a FLUSHALL. */
const briefMs = 1000;

export class ServedSlots {
  /** Closed and opened by the one who hands slots over. */
  readonly gate: SlotGate;
  readonly #options: ServedSlotsOptions;
  /** When a command first had to wait for slots that are being handed over. */
  #askedMs: number | undefined;

  constructor(options: ServedSlotsOptions) {
    this.#options = options;
    this.gate = new SlotGate(options.machine);
  }

  owns(slot: number): boolean {
    return this.gate.owns(slot);
  }

  /** As in `LinkGroup`. */
  ownerOf(slot: number): number | undefined {
    const { cluster, group, machine } = this.#options;
    const owner = cluster.ownerOf(slot)?.group;
    if (owner !== group) return owner;
    return machine.hasMovedSlots ? 0 : undefined;
  }

  /** As of the first question since the last decision. */
  get handingOver(): HandingOver {
    if (!this.gate.isHandingOver) return 'no';
    const nowMs = this.#options.clock.monotonicMs();
    this.#askedMs ??= nowMs;
    return nowMs - this.#askedMs < briefMs ? 'briefly' : 'long';
  }

  /** It is decided who serves slots that were handed over. */
  onDecided(): void {
    this.#askedMs = undefined;
  }

  /** Proxies may use a group without slots, too, unless it is about to take its first ones. */
  get isReady(): boolean {
    const { machine, cluster, group } = this.#options;
    const isNew = machine.ownedSlots.length === 0 && !machine.hasMovedSlots;
    return !isNew || cluster.group(group)?.slots.length === 0;
  }
}
