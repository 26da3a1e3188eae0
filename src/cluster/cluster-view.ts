// A server's present view of the cluster: the newest map it has received, the leader of each group,
// and the replicas that are out of use.
//
// All of this may be old. A replica that is asked in vain says so (MOVED, or its equivalent between
// servers), and the caller passes that on to `hear`. A higher term or a map with a higher revision
// replaces what is here. Anything else is older and is ignored.

import { type SlotRange, slotCount } from '../../sqlite-sm/internal.js';
import type { ClusterMap, GroupLeadership, GroupRecord, PlacedReplica } from './cluster-map.js';
import { type ClusterProblems, type Health, noProblems } from './health.js';

/** A busy server sends several notices in this time. */
const busyMs = 1000;

export class ClusterView {
  #map: ClusterMap;
  /** The group that owns each slot. 0: none. */
  #owners = new Uint16Array(slotCount);
  /** The same by group, once somebody has asked. */
  #slots: ReadonlyMap<number, readonly SlotRange[]> | undefined;
  /** Slots that have moved, as groups say, and the map does not know it yet. */
  readonly #moved = new Map<number, { readonly from: number; readonly to: number }>();
  #groups: ReadonlyMap<number, GroupRecord> = new Map();
  readonly #leaderships = new Map<number, GroupLeadership>();
  #problems = noProblems;
  /** When each server last sent a busy notice, on the monotonic clock. */
  readonly #busyAtMs = new Map<number, number>();
  readonly #listeners = new Set<() => void>();

  constructor(map: ClusterMap) {
    this.#map = map;
    this.#index();
  }

  get map(): ClusterMap {
    return this.#map;
  }

  get leaderships(): readonly GroupLeadership[] {
    return [...this.#leaderships.values()];
  }

  group(group: number): GroupRecord | undefined {
    return this.#groups.get(group);
  }

  /** The number of a removed group is never used again. */
  wasRemoved(group: number): boolean {
    return this.#map.removedGroups?.includes(group) === true;
  }

  /** The group that owns the slot; undefined when none does. */
  ownerOf(slot: number): GroupRecord | undefined {
    return this.#groups.get(this.#owners[slot]!);
  }

  /** The slots for which `ownerOf` returns the group. The map may be older. */
  slotsOf(group: number): readonly SlotRange[] {
    this.#slots ??= slotsByOwner(this.#owners);
    return this.#slots.get(group) ?? [];
  }

  /** Undefined while no leader is known. */
  leaderOf(group: number): PlacedReplica | undefined {
    const leaderId = this.#leaderships.get(group)?.leaderId;
    if (leaderId === undefined) return undefined;
    return this.#groups.get(group)?.replicas.find(({ replicaId }) => replicaId === leaderId);
  }

  /** The last report of the metadata group. */
  get problems(): ClusterProblems {
    return this.#problems;
  }

  healthOf(replicaId: string): Health {
    const { failed, behind } = this.#problems;
    if (failed.includes(replicaId)) return 'fail';
    return behind.includes(replicaId) ? 'loading' : 'online';
  }

  /** A leader of the group is known, and has not been reported lost. */
  isLed(group: number): boolean {
    return this.#leaderships.has(group) && !this.#problems.leaderless.includes(group);
  }

  onProblems(problems: ClusterProblems): void {
    this.#problems = problems;
  }

  onBusy(serverNumber: number, nowMs: number): void {
    this.#busyAtMs.set(serverNumber, nowMs);
  }

  /** The server runs a long command, so its silence is no failure. */
  isBusy(serverNumber: number, nowMs: number): boolean {
    return nowMs - (this.#busyAtMs.get(serverNumber) ?? Number.NEGATIVE_INFINITY) < busyMs;
  }

  termOf(group: number): number {
    return this.#leaderships.get(group)?.term ?? 0;
  }

  /** Takes a map from the metadata group. Returns false when it is not newer. */
  replaceMap(map: ClusterMap): boolean {
    if (map.revision <= this.#map.revision) return false;
    this.#map = map;
    this.#index();
    for (const group of this.#leaderships.keys()) {
      if (!this.#groups.has(group)) this.#leaderships.delete(group);
    }
    this.#tell();
    return true;
  }

  /** Takes a report about the leader of a group. Returns false when it says nothing new. */
  hear(leadership: GroupLeadership): boolean {
    const known = this.#leaderships.get(leadership.group);
    if (known !== undefined && known.term >= leadership.term) return false;
    this.#leaderships.set(leadership.group, leadership);
    this.#tell();
    return true;
  }

  /** Takes a report that slots have moved. It holds until the map has another owner than now. */
  hearOwner(slots: readonly SlotRange[], group: number): void {
    if (!this.#groups.has(group)) return;
    let hasChanged = false;
    for (const [first, last] of slots) {
      for (let slot = first; slot <= last; slot += 1) {
        const owner = this.#owners[slot]!;
        if (owner === group) continue;
        const from = this.#moved.get(slot)?.from ?? owner;
        if (from === group) this.#moved.delete(slot);
        else this.#moved.set(slot, { from, to: group });
        this.#owners[slot] = group;
        hasChanged = true;
      }
    }
    if (!hasChanged) return;
    this.#slots = undefined;
    this.#tell();
  }

  /** Calls back after every change. Returns a function that ends this. */
  onChange(callback: () => void): () => void {
    this.#listeners.add(callback);
    return () => this.#listeners.delete(callback);
  }

  #index(): void {
    this.#groups = new Map(this.#map.groups.map((group) => [group.group, group]));
    this.#owners = new Uint16Array(slotCount);
    this.#slots = undefined;
    for (const { group, slots } of this.#map.groups) {
      for (const [first, last] of slots) this.#owners.fill(group, first, last + 1);
    }
    for (const [slot, { from, to }] of this.#moved) {
      if (this.#owners[slot] === from && this.#groups.has(to)) this.#owners[slot] = to;
      else this.#moved.delete(slot);
    }
  }

  #tell(): void {
    for (const listener of this.#listeners) listener();
  }
}

/**
 * The ranges of each owner, also of 0, as far as they are among `slots`. It looks at no other
 * slots, because there may be many groups.
 */
export function slotsByOwner(
  owners: Uint16Array,
  slots: readonly SlotRange[] = [[0, slotCount - 1]],
): Map<number, readonly SlotRange[]> {
  const ranges = new Map<number, SlotRange[]>();
  for (const [first, last] of slots) {
    for (let begin = first; begin <= last;) {
      const owner = owners[begin]!;
      let end = begin + 1;
      while (end <= last && owners[end] === owner) end += 1;
      const own = ranges.get(owner);
      if (own === undefined) ranges.set(owner, [[begin, end - 1]]);
      else own.push([begin, end - 1]);
      begin = end;
    }
  }
  return ranges;
}
