// The fields of a hash or the members of a set, once one of them has had an expiry time.
//
// An element that is due stays stored until active expiry deletes it, or a write needs its name.
// This class hides such elements from commands. A collection that never had a time does not use it,
// and so pays nothing for the checks.

import type { Buffer } from 'node:buffer';
import type { Element, OnStored } from '../../base/element.js';
import type { CollectionData } from '../../keyspace/containers/collection-data.js';
import type { Expiring } from '../../keyspace/containers/collection-type.js';
import { type NamedElements, walkCounted } from '../../keyspace/containers/named-elements.js';

/** Counting the elements and finding the first to expire also pass all times. */
const timedPasses = 3;

export class TimedElements implements Expiring {
  readonly #data: CollectionData;
  readonly #elements: NamedElements;
  readonly #removeFound: (name: Uint8Array) => void;
  /** For `at`. */
  #ranksOfLive: readonly number[] | undefined;
  #chargedCommand = -1;

  /** `removeFound` deletes the element that was found just now. */
  constructor(
    data: CollectionData,
    elements: NamedElements,
    removeFound: (name: Uint8Array) => void,
  ) {
    this.#data = data;
    this.#elements = elements;
    this.#removeFound = removeFound;
  }

  /** As `NamedElements.search`, but an element that is due is not found. */
  search(name: Uint8Array): boolean {
    this.chargeTimes();
    this.#elements.chargePasses(timedPasses);
    return this.#elements.search(name) && isLive(this.#data, this.#elements.detail);
  }

  /** As `search`, before a `put`. A due element is removed, so that the new one is added last. */
  searchPlace(name: Uint8Array): boolean {
    if (this.search(name)) return true;
    if (this.#elements.find(name)) {
      this.#removeFound(name);
      this.#elements.find(name);
    }
    return false;
  }

  /** By rank among the elements that are not due. It must not be called after a change. */
  at(rank: number): Element {
    this.chargeTimes();
    this.#elements.chargePasses(timedPasses);
    this.#ranksOfLive ??= this.#findRanksOfLive();
    return this.#elements.at(this.#ranksOfLive[rank] ?? rank);
  }

  /** All elements that are not due. */
  visit(onElement: OnStored): void {
    this.#elements.visit((bytes, start, valueStart, end, detail) => {
      if (isLive(this.#data, detail)) onElement(bytes, start, valueStart, end, detail);
    });
  }

  get firstDueMs(): number | undefined {
    return this.#elements.firstDetail;
  }

  get lastDueMs(): number | undefined {
    const { lastDetail } = this.#elements;
    this.chargeTimes();
    return lastDetail;
  }

  get dueCount(): number {
    const { owner } = this.#data;
    return this.#elements.countBefore((detail) => owner.isDue(detail));
  }

  removeDue(limit: number): Buffer[] {
    const { owner } = this.#data;
    const names = this.#elements.namesBefore((detail) => owner.isDue(detail), limit);
    for (const name of names) {
      this.#elements.find(name);
      this.#removeFound(name);
    }
    return names;
  }

  /** A command pays once for reading the times of all elements. */
  chargeTimes(): void {
    const { budget, undo } = this.#data.owner;
    if (this.#chargedCommand === undo.commandNumber) return;
    this.#chargedCommand = undo.commandNumber;
    const { timedFieldPasses } = budget.prices;
    if (timedFieldPasses > 0) this.#elements.chargePasses(timedFieldPasses);
  }

  /** Empty when no element is due. */
  #findRanksOfLive(): number[] {
    const ranks: number[] = [];
    if (this.dueCount === 0) return ranks;
    let rank = 0;
    walkCounted(this.#elements, this.#data, Number.NEGATIVE_INFINITY, ({ detail }) => {
      if (isLive(this.#data, detail)) ranks.push(rank);
      rank++;
      return true;
    });
    return ranks;
  }
}

/** Whether an element with this expiry time exists for commands. */
export function isLive({ owner }: CollectionData, expiresMs: number | undefined): boolean {
  return expiresMs === undefined || !owner.isDue(expiresMs);
}
