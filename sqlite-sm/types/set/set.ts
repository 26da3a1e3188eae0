// Sets of members, in the order in which the members were added. A set of integers is in their
// order. A member may have a time at which it expires.

import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import type { Element, NumberRange, OnStored } from '../../base/element.js';
import { parseInteger } from '../../base/integers.js';
import type { CollectionData, ElementNote } from '../../keyspace/containers/collection-data.js';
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
import type { TimedCollection } from '../shared/expiry-commands.js';
import { isLive, TimedElements } from '../shared/timed-elements.js';

/** Redis' `set-max-intset-entries`, `set-max-listpack-entries` and `set-max-listpack-value`. */
const intsetMembersMax = 512;
const listpackMembersMax = 128;
const listpackBytesMax = 64;

const intsetForm = 0;
const listpackForm = 1;
const hashtableForm = 2;
/** Taken when a member gets a time, and never left. In other forms no member has to be checked. */
export const timedForm = 3;

const layout: PackedLayout = { hasValues: false, isPageable: true };

export const setType: CollectionType<PlainSet> = {
  code: 4,
  name: 'set',
  encodings: ['intset', 'listpack', 'hashtable', 'hashtable'],
  open: (data) => new PlainSet(data),
};

export interface MemberNote extends ElementNote {
  readonly member: Uint8Array;
  /** The set may have other members that are due. */
  readonly isTimed: boolean;
}

export class PlainSet implements TimedCollection {
  readonly data: CollectionData;
  readonly #members: NamedElements;
  #timed: TimedElements | undefined;

  constructor(data: CollectionData) {
    this.data = data;
    this.#members = new NamedElements(data, layout);
  }

  get count(): number {
    return this.#members.count - (this.expiring?.dueCount ?? 0);
  }

  /** Undefined unless a member has ever had a time. */
  get expiring(): TimedElements | undefined {
    if (this.data.form !== timedForm) return undefined;
    this.#timed ??= new TimedElements(this.data, this.#members, () => this.#members.remove());
    return this.#timed;
  }

  has(member: Uint8Array): boolean {
    chargeName(this.data, member);
    return this.#find(member);
  }

  /** Returns whether the member is new. One that exists keeps its time. */
  add(member: Uint8Array, expiresMs?: number): boolean {
    if (this.expiring?.searchPlace(member) ?? this.#members.search(member)) return false;
    this.data.form = this.#formWith(member);
    this.#put(member, expiresMs);
    return true;
  }

  expiryOf(member: Uint8Array): number | null | undefined {
    return this.#find(member) ? (this.#members.detail ?? null) : undefined;
  }

  setExpiry(member: Uint8Array, expiresMs: number | undefined): void {
    const oldMs = this.expiryOf(member);
    assert(oldMs !== undefined, 'Only a member that exists gets a time');
    // A command may name the member a thousand times, and the undo keeps each change.
    if (!this.data.isChanged || oldMs !== (expiresMs ?? null)) this.#put(member, expiresMs);
  }

  /** Announces how many members a command will add, because Redis chooses the encoding by that. */
  expect(memberCount: number, first: Uint8Array): void {
    if (this.data.form === timedForm) return;
    const isOfIntegers =
      this.count === 0 ? parseInteger(first) !== undefined : this.data.form === intsetForm;
    if (memberCount > (isOfIntegers ? intsetMembersMax : listpackMembersMax)) {
      this.data.form = hashtableForm;
    }
  }

  /** Returns whether the member existed. */
  delete(member: Uint8Array): boolean {
    if (!this.#find(member)) return false;
    this.#note(member);
    this.#members.remove();
    return true;
  }

  /** Copies of all members. */
  get members(): Buffer[] {
    this.data.owner.budget.visit(this.#members.count);
    const members: Buffer[] = [];
    this.#members.walk(Number.NEGATIVE_INFINITY, (element) => {
      if (this.isLive(element)) members.push(Buffer.from(element.name));
      return true;
    });
    return this.data.form === intsetForm ? members.sort(compareIntegers) : members;
  }

  /** All members, in the order of `members`. */
  visit(onMember: OnStored): void {
    if (this.data.form !== intsetForm) {
      this.data.owner.budget.visit(this.#members.count);
      return (this.expiring ?? this.#members).visit(onMember);
    }
    for (const member of this.members) {
      onMember(member, 0, member.length, member.length, undefined);
    }
  }

  /** As `visit`, with views, until the callback returns false. */
  walkMembers(onMember: (member: Buffer) => boolean): void {
    if (this.data.form === intsetForm) this.members.every(onMember);
    else this.walkLive(({ name }) => onMember(name as Buffer));
  }

  /** As `walk` from the first member on, without those that are due. */
  walkLive(onElement: (element: Element) => boolean): void {
    this.walk(Number.NEGATIVE_INFINITY, (element) => !this.isLive(element) || onElement(element));
  }

  /** Whether a member that `walk` has found is there for commands. */
  isLive({ detail }: Element): boolean {
    return isLive(this.data, detail);
  }

  /** Removes members by their ranks, which rise, and returns them. */
  take(ranks: readonly number[]): Buffer[] {
    assert(this.count === this.#members.count, 'Members that are due would shift the ranks');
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
    return Buffer.from((this.expiring ?? this.#members).at(rank).name);
  }

  /** SSCAN returns all members at once, as in Redis. */
  get isScannedAtOnce(): boolean {
    return this.data.form < hashtableForm;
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

  #find(member: Uint8Array): boolean {
    return this.expiring?.search(member) ?? this.#members.search(member);
  }

  /** Writes the member that was found just now, or a new one. */
  #put(member: Uint8Array, expiresMs: number | undefined): void {
    if (expiresMs !== undefined) this.data.form = timedForm;
    this.#note(member);
    this.#members.put(member, undefined, expiresMs);
  }

  #note(member: Uint8Array): void {
    const { owner, name, form } = this.data;
    owner.notes?.<MemberNote>()?.push({ key: name, member, isTimed: form === timedForm });
  }

  #formWith(member: Uint8Array): number {
    const { form } = this.data;
    if (form >= hashtableForm) return form;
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
