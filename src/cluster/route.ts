// The route of a command, with its reason. The dispatcher turns reasons into replies.

import { keySlot } from '../../sqlite-sm/internal.js';
import type { GroupMember } from './cluster-map.js';
import type { Topology } from './topology.js';

export type Route =
  /** This replica leads the group that owns the slot, or answers the read as a follower. */
  | { readonly kind: 'here'; readonly slot: number; readonly isSlotOpen?: true }
  /** Another group owns the slot as far as is known, and this is its leader. */
  | { readonly kind: 'elsewhere'; readonly slot: number; readonly to: GroupMember }
  /** Another replica of this group leads. */
  | {
      readonly kind: 'moved';
      readonly slot: number;
      readonly to: GroupMember;
      /** This replica must apply more before it knows whether its group owns the slot. */
      readonly isSlotOpen?: true;
    }
  /** The keys hash to different slots. */
  | { readonly kind: 'crossSlot' }
  /** This replica is not a member of its group: it knows neither the data nor the leader. */
  | { readonly kind: 'notMember' }
  /** There is no leader, or it does not serve yet. The command can wait. */
  | { readonly kind: 'noLeader' }
  /** Too many commands are on their way there. */
  | { readonly kind: 'busy' }
  /**
   * The command concerns several groups or all of them, and each gets its part
   * (`src/transactions/spread.ts`).
   */
  | { readonly kind: 'spread' };

/** How the dispatcher finds the route of a command. */
export interface Router {
  /** The route of a command with these keys. A command without keys concerns the whole state. */
  route(keys: readonly Uint8Array[], isRead: boolean, session: RoutedSession): Route;
  routeOfSlot(slot: number, isRead: boolean, session: RoutedSession): Route;
  /**
   * The slot that stands for both when one command may use them together; undefined when it may
   * not. The answer holds for this turn only, because slots move.
   */
  join(slot: number, other: number): number | undefined;
  /** One slot of each group that has any. Left out at a replica, which serves one group. */
  readonly slotsOfGroups?: readonly number[];
  /**
   * Some slots are locked by a two-phase commit. Left out at a proxy, whose commands wait at the
   * leaders.
   */
  readonly hasLockedSlots?: boolean;
}

interface RoutedSession {
  readonly isReadonly: boolean;
}

/** Slots that are locked by a two-phase commit. Their commands wait as they do for a leader. */
export interface LockedSlots {
  readonly isAny: boolean;
  has(slot: number): boolean;
}

const noneHeld: LockedSlots = { isAny: false, has: () => false };

/**
 * The router of a replica. It serves what its group owns when it leads, and reads as a follower.
 */
export class ReplicaRouter implements Router {
  readonly #topology: Topology;
  readonly #log: { readonly isServing: boolean; readonly servesFollowerReads: boolean };
  readonly #held: LockedSlots;

  constructor(
    topology: Topology,
    log: { readonly isServing: boolean; readonly servesFollowerReads: boolean },
    held = noneHeld,
  ) {
    this.#held = held;
    this.#topology = topology;
    this.#log = log;
  }

  get hasLockedSlots(): boolean {
    return this.#held.isAny;
  }

  route(keys: readonly Uint8Array[], isRead: boolean, session: RoutedSession): Route {
    const route = routeOf(keys, this.#topology, this.#log.isServing);
    if (route.kind === 'here' && this.#held.isAny) {
      if (keys.length === 0 || this.#held.has(route.slot)) return noLeader;
    }
    if (!isRead) return route;
    // A command about all keys of a node is meant for this node. As in Redis it needs no READONLY.
    return routeOfRead(route, keys.length === 0 ? readonlySession : session, this.#log);
  }

  routeOfSlot(slot: number, isRead: boolean, session: RoutedSession): Route {
    const route = routeOfSlot(slot, this.#topology, this.#log.isServing);
    if (route.kind === 'here' && this.#held.isAny && this.#held.has(slot)) return noLeader;
    return isRead ? routeOfRead(route, session, this.#log) : route;
  }

  join(slot: number, other: number): number | undefined {
    return slot === other ? slot : undefined;
  }
}

const readonlySession: RoutedSession = { isReadonly: true };

const crossSlot: Route = Object.freeze({ kind: 'crossSlot' });
const noLeader = Object.freeze({ kind: 'noLeader' } as const);
const notMember = Object.freeze({ kind: 'notMember' } as const);

/** The route of a write. A command without keys concerns the data of this group. */
export function routeOf(
  keys: readonly Uint8Array[],
  topology: Topology,
  isServing: boolean,
): Route {
  if (keys.length === 0) return routeOfGroup(topology.slots.firstOwned ?? 0, topology, isServing);
  const slot = keySlot(keys[0]!);
  for (let at = 1; at < keys.length; at += 1) {
    if (keySlot(keys[at]!) !== slot) return crossSlot;
  }
  return routeOfSlot(slot, topology, isServing);
}

/**
 * The route of a read. A follower answers it if the client sent READONLY and the follower can learn
 * from the leader how much it must have applied.
 */
export function routeOfRead(
  route: Route,
  session: { readonly isReadonly: boolean },
  log: { readonly servesFollowerReads: boolean },
): Route {
  if (route.kind !== 'moved' || !session.isReadonly || !log.servesFollowerReads) return route;
  const { slot, isSlotOpen } = route;
  return isSlotOpen === undefined ? { kind: 'here', slot } : { kind: 'here', slot, isSlotOpen };
}

export function routeOfSlot(
  slot: number,
  topology: Topology,
  isServing: boolean,
): Exclude<Route, { kind: 'crossSlot' }> {
  if (topology.slots.owns(slot)) return routeOfGroup(slot, topology, isServing);
  if (!topology.isMember) return notMember;
  const to = topology.slots.ownerElsewhere(slot);
  if (to !== undefined) return { kind: 'elsewhere', slot, to };
  // A replica that has joined, or has lost its state in a power failure, does not know yet who owns
  // the slots. The leader knows. A read at a follower waits until enough is applied to tell.
  if (isServing) return noLeader;
  const route = routeOfGroup(slot, topology, false);
  return route.kind === 'moved' ? { ...route, isSlotOpen: true } : route;
}

function routeOfGroup(
  slot: number,
  topology: Topology,
  isServing: boolean,
): Exclude<Route, { kind: 'crossSlot' | 'elsewhere' }> {
  if (isServing) return { kind: 'here', slot };
  if (!topology.isMember) return notMember;
  const { leader, self } = topology;
  if (leader === undefined || leader === self) return noLeader;
  return { kind: 'moved', slot, to: leader };
}
