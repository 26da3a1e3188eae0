// Sets of members, in the order in which the members were added. A set of integers is in their
// order.

import { Buffer } from 'node:buffer';
import type { Element, NumberRange, OnStored } from '../../base/element.js';
import { parseInteger } from '../../base/integers.js';
import type { CollectionData } from '../../keyspace/containers/collection-data.js';
import type {
  Collection,
  CollectionType,
  Size,
} from '../../keyspace/containers/collection-type.js';
import {
  chargeName,
  NamedElements,
  walkCounted,
} from '../../keyspace/containers/named-elements.js';
import * as parts from '../../keyspace/containers/named-parts.js';
import type { PackedLayout } from '../../keyspace/containers/packed-elements.js';
import type { Large } from '../../memory/large-values.js';

/** Redis' `set-max-intset-entries`, `set-max-listpack-entries` and `set-max-listpack-value`. */
const intsetMembersMax = 512;
const listpackMembersMax = 128;
const listpackBytesMax = 64;

const intsetForm = 0;
const listpackForm = 1;
const hashtableForm = 2;

const layout: PackedLayout = { hasValues: false, isPageable: true };

export const setType: CollectionType<PlainSet> = {
  code: 4,
  name: 'set',
  encodings: ['intset', 'listpack', 'hashtable'],
  open: (data) => new PlainSet(data),
};

export class PlainSet implements Collection {
  readonly data: CollectionData;
  readonly #members: NamedElements;

  constructor(data: CollectionData) {
    this.data = data;
    this.#members = new NamedElements(data, layout);
  }

  get count(): number {
    return this.#members.count;
  }

  has(member: Uint8Array): boolean {
    chargeName(this.data, member);
    return this.#members.search(member);
  }

  /** Returns whether the member is new. */
  add(member: Uint8Array): boolean {
    if (this.#members.search(member)) return false;
    this.data.form = this.#formWith(member);
    this.#members.put(member);
    return true;
  }

  /** Announces how many members a command will add, because Redis chooses the encoding by that. */
  expect(memberCount: number, first: Uint8Array): void {
    const isOfIntegers =
      this.count === 0 ? parseInteger(first) !== undefined : this.data.form === intsetForm;
    if (memberCount > (isOfIntegers ? intsetMembersMax : listpackMembersMax)) {
      this.data.form = hashtableForm;
    }
  }

  /** Returns whether the member existed. */
  delete(member: Uint8Array): boolean {
    if (!this.#members.search(member)) return false;
    this.#members.remove();
    return true;
  }

  /** Copies of all members. */
  get members(): Buffer[] {
    this.data.owner.budget.visit(this.count);
    const members: Buffer[] = [];
    this.#members.walk(Number.NEGATIVE_INFINITY, ({ name }) => {
      members.push(Buffer.from(name));
      return true;
    });
    return this.data.form === intsetForm ? members.sort(compareIntegers) : members;
  }

  /** All members, in the order of `members`. */
  visit(onMember: OnStored): void {
    if (this.data.form !== intsetForm) {
      this.data.owner.budget.visit(this.count);
      return this.#members.visit(onMember);
    }
    for (const member of this.members) {
      onMember(member, 0, member.length, member.length, undefined);
    }
  }

  /** As `visit`, with views, until the callback returns false. */
  walkMembers(onMember: (member: Buffer) => boolean): void {
    if (this.data.form === intsetForm) this.members.every(onMember);
    else this.walk(Number.NEGATIVE_INFINITY, ({ name }) => onMember(name as Buffer));
  }

  /** Removes members by their ranks, which rise, and returns them. */
  take(ranks: readonly number[]): Buffer[] {
    const { budget } = this.data.owner;
    budget.visit(ranks.length);
    const { many: indexed, count } = this.#members;
    const members = ranks.map((rank) => {
      const member = this.at(rank);
      budget.copy(member.length);
      budget.handle(member.length);
      return member;
    });
    if (indexed === undefined || 2 * ranks.length < count) {
      for (const member of members) if (this.#members.find(member)) this.#members.remove();
      return members;
    }
    const kept: Element[] = [];
    let next = 0;
    let rank = 0;
    indexed.walk(Number.NEGATIVE_INFINITY, (element) => {
      if (ranks[next] === rank) next++;
      else kept.push(element);
      rank++;
      return true;
    });
    this.#members.keepOnly(kept);
    return members;
  }

  /** A copy of the member with this rank, from 0. */
  at(rank: number): Buffer {
    return Buffer.from(this.#members.at(rank).name);
  }

  /** SSCAN returns all members at once, as in Redis. */
  get isScannedAtOnce(): boolean {
    return this.data.form !== hashtableForm;
  }

  walk(from: number, onElement: (element: Element) => boolean): void {
    walkCounted(this.#members, this.data, from, onElement);
  }

  /** @internal */
  release(reload: () => Large): void {
    this.#members.release(reload);
  }

  measure(): Size {
    return this.#members.measure();
  }

  load(element: Element): void {
    this.#members.load(element);
  }

  /** @internal */
  rangeInMemory(from: number): NumberRange {
    return parts.rangeInMemory(this.#members, from);
  }

  /** @internal */
  excerpts(beginningCount: number, place: number): Pick<Collection, 'walk'>[] | undefined {
    return parts.excerpts(this.#members, this.data, beginningCount, place);
  }

  /** @internal */
  measureFrom(from: number): Pick<Size, 'count' | 'byteLength'> {
    return parts.measureFrom(this.#members, from);
  }

  /** @internal */
  patch(removed: readonly NumberRange[], elements: readonly Element[]): void {
    parts.patch(this.#members, this.data, removed, elements);
  }

  #formWith(member: Uint8Array): number {
    const { form } = this.data;
    if (form === hashtableForm) return form;
    const { count } = this;
    if (form === intsetForm && parseInteger(member) !== undefined) {
      return count < intsetMembersMax ? intsetForm : hashtableForm;
    }
    const isSmall = count < listpackMembersMax && member.length <= listpackBytesMax;
    return isSmall ? listpackForm : hashtableForm;
  }
}

function compareIntegers(a: Buffer, b: Buffer): number {
  const [left, right] = [parseInteger(a), parseInteger(b)] as [number | bigint, number | bigint];
  return left < right ? -1 : 1;
}
