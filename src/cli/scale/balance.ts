// Assigns slots to groups so that all groups have about the same weight, which is bytes or load.
// Pure functions.
//
// Heavy slots move one by one, because few of them make a large difference. Light slots move in
// ranges, which keeps the cluster map and CLUSTER SLOTS short.

import type { SlotGroups } from '../../metadata/index.js';

/** A number for each slot. */
export type SlotWeights = Float64Array;

/** A slot is heavy if it weighs this many times the mean, and is among the heaviest. */
const heavyFactor = 8;
const heavySlotsMax = 512;
/** A group may exceed its target weight by this fraction. */
const slack = 0.03;
/** Slots move only if the heaviest group now weighs this many times what it would afterwards. */
const gainMin = 1.1;

export function totalOf(weights: SlotWeights): number {
  return weights.reduce((sum, weight) => sum + weight, 0);
}

/** The weight of each group that has slots. */
export function groupWeights(owners: SlotGroups, weights: SlotWeights): Map<number, number> {
  const sums = new Map<number, number>();
  for (const [slot, group] of owners.entries()) add(sums, group, weights[slot]!);
  return sums;
}

export function isWorthMoving(before: SlotGroups, after: SlotGroups, weights: SlotWeights) {
  const heaviest = (owners: SlotGroups): number =>
    [...groupWeights(owners, weights).values()].reduce((a, b) => Math.max(a, b));
  return heaviest(before) > gainMin * heaviest(after);
}

/** The heaviest slot, if it alone weighs clearly more than an equal share of one group. */
export function dominantSlot(weights: SlotWeights, groupCount: number): number | undefined {
  const heaviest = weights.reduce((a, b) => Math.max(a, b));
  const isDominant = heaviest > (gainMin * totalOf(weights)) / groupCount;
  return isDominant ? weights.indexOf(heaviest) : undefined;
}

/** Returns the new owner of each slot, which is one of `groups`. */
export function balance(
  owners: SlotGroups,
  groups: readonly number[],
  weights: SlotWeights,
): SlotGroups {
  return new Balance(owners, groups, weights).run();
}

class Balance {
  readonly #owners: SlotGroups;
  readonly #groups: readonly number[];
  readonly #weights: SlotWeights;
  /** The weight of each group, with the moves so far. */
  readonly #sums: Map<number, number>;
  /** The heavy slots, the heaviest first. */
  readonly #heavy: readonly number[];
  /** The weight that each group should have. */
  readonly #target: number;

  constructor(owners: SlotGroups, groups: readonly number[], weights: SlotWeights) {
    this.#owners = owners.slice();
    this.#groups = groups;
    this.#weights = weights;
    this.#sums = groupWeights(owners, weights);
    let total = totalOf(weights);
    this.#heavy = [...weights.keys()]
      .filter((slot) => weights[slot]! > (heavyFactor * total) / weights.length)
      .sort((a, b) => weights[b]! - weights[a]!)
      .slice(0, heavySlotsMax);
    // A slot that exceeds a group's share fills that group, and the others share the rest.
    let count = groups.length;
    for (const slot of this.#heavy) {
      if (count === 1 || weights[slot]! <= total / count) break;
      total -= weights[slot]!;
      count -= 1;
    }
    this.#target = total / count;
  }

  run(): SlotGroups {
    this.#separateHeavySlots();
    this.#shedHeavySlots();
    this.#shedLightSlots();
    return this.#owners;
  }

  /**
   * Spreads the heavy slots so that those of one group do not exceed its target, where possible.
   * Light slots do not count here: a group that receives a heavy slot can give them away later.
   */
  #separateHeavySlots(): void {
    const heavySums = new Map(this.#groups.map((group) => [group, 0]));
    const heavySumOf = (group: number): number => heavySums.get(group) ?? 0;
    for (const slot of this.#heavy) {
      const weight = this.#weights[slot]!;
      // If the slot fits nowhere, the groups with the least heavy weight are the candidates.
      const least = heavySumOf(lightest(this.#groups, heavySums));
      const limit = Math.max(least, this.#target * (1 + slack) - weight);
      const fitting = this.#groups.filter((group) => heavySumOf(group) <= limit);
      if (!fitting.includes(this.#owners[slot]!)) this.#move(slot, lightest(fitting, this.#sums));
      add(heavySums, this.#owners[slot]!, weight);
    }
  }

  /** Moves heavy slots from groups above their target to the lightest group, if they fit there. */
  #shedHeavySlots(): void {
    for (const slot of this.#heavy) {
      const weight = this.#weights[slot]!;
      const receiver = lightest(this.#groups, this.#sums);
      const fits = this.#excessOf(receiver) + weight <= this.#target * slack;
      const bringsOwnerCloser = this.#excessOf(this.#owners[slot]!) > weight / 2;
      if (fits && bringsOwnerCloser) this.#move(slot, receiver);
    }
  }

  /**
   * Moves light slots away from the groups that are above their target or are being removed. One
   * receiver takes consecutive slots until it reaches its target, so that they form ranges.
   */
  #shedLightSlots(): void {
    const heavy = new Set(this.#heavy);
    const staying = new Set(this.#groups);
    const light = this.#weights.map((weight, slot) => (heavy.has(slot) ? 0 : weight));
    const lightSums = groupWeights(this.#owners, light);
    // The slack is ignored while a group has less than half of its target. If one group joins 50,
    // each of those is only 2 % above its target, and the new one would get nothing.
    const isAnyShort = this.#groups.some((group) => this.#excessOf(group) < -this.#target / 2);
    const toleratedExcess = isAnyShort ? 0 : this.#target * slack;
    const donors = new Set(
      this.#groups.filter((group) => {
        // A group whose weight is almost all in heavy slots gains nothing by giving light ones.
        const hasLightWeight = (lightSums.get(group) ?? 0) > (this.#sums.get(group) ?? 0) * slack;
        return this.#excessOf(group) > toleratedExcess && hasLightWeight;
      }),
    );
    let receiver = lightest(this.#groups, this.#sums);
    for (let slot = light.length - 1; slot >= 0; slot -= 1) {
      if (heavy.has(slot)) continue;
      const owner = this.#owners[slot]!;
      // Moving a slot brings a group closer to its target only if the gap exceeds half the slot.
      const half = light[slot]! / 2;
      if (this.#excessOf(owner) <= half) donors.delete(owner);
      if (staying.has(owner) && !donors.has(owner)) continue;
      if (this.#excessOf(receiver) + half > 0) receiver = lightest(this.#groups, this.#sums);
      this.#move(slot, receiver);
    }
  }

  #excessOf(group: number): number {
    return (this.#sums.get(group) ?? 0) - this.#target;
  }

  #move(slot: number, group: number): void {
    add(this.#sums, this.#owners[slot]!, -this.#weights[slot]!);
    add(this.#sums, group, this.#weights[slot]!);
    this.#owners[slot] = group;
  }
}

function lightest(groups: readonly number[], sums: ReadonlyMap<number, number>): number {
  return groups.reduce((a, b) => ((sums.get(b) ?? 0) < (sums.get(a) ?? 0) ? b : a));
}

function add(sums: Map<number, number>, group: number, weight: number): void {
  sums.set(group, (sums.get(group) ?? 0) + weight);
}
