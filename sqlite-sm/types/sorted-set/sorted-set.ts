// Sorted sets: members with scores, in the order of their scores and, where these are equal, of
// their bytes.
//
// In live.db, and wherever else a sorted set is copied to, members are in the order in which they
// were added.

import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { compareName } from '../../base/bytes.js';
import type { Element, NumberRange, OnStored } from '../../base/element.js';
import { featuresAt } from '../../base/versions.js';
import type { CollectionData, ElementNote } from '../../keyspace/containers/collection-data.js';
import type {
  Collection,
  CollectionType,
  Size,
} from '../../keyspace/containers/collection-type.js';
import {
  chargeName,
  NamedElements,
  smallCountMax,
  walkCounted,
} from '../../keyspace/containers/named-elements.js';
import * as parts from '../../keyspace/containers/named-parts.js';
import { type PackedLayout, packedCountMax } from '../../keyspace/containers/packed-elements.js';
import { PagedElements } from '../../keyspace/containers/paged/paged-elements.js';
import type { Large } from '../../memory/large-values.js';
import { copyOfMember, type PackedMember, sortedMembers } from './packed-members.js';

/**
 * Redis' `zset-max-listpack-entries` and `zset-max-listpack-value`. A sorted set that was larger
 * once stays `skiplist`.
 */
const listpackMembersMax = 128;
const listpackBytesMax = 64;

const skiplistForm = 1;
const doublingsPerChange = 2;

const layout: PackedLayout = { hasValues: false, isPageable: true };

export const sortedSetType: CollectionType<SortedSet> = {
  code: 5,
  name: 'zset',
  encodings: ['listpack', 'skiplist'],
  open: (data) => new SortedSet(data),
};

/** The ranks that a command has removed. */
export interface RemovalNote extends ElementNote {
  readonly first: number;
  readonly end: number;
}

export interface ScoredMember {
  readonly member: Buffer;
  readonly score: number;
}

/** A place between two members, before the first or after the last. */
export interface Bound {
  /** `memberOf` makes a view: it is called where scores alone do not decide. */
  isAfter(score: number, memberOf: () => Buffer): boolean;
  /** What `isAfter` compares members with, if it does. */
  readonly member?: Buffer;
}

/** In a reply: a copy of its bytes, its score, and the pair of both. */
export const objectsOfMember = 3;

export class SortedSet implements Collection {
  readonly data: CollectionData;
  readonly #members: NamedElements;
  /** Few members, in their order, as long as nothing changes. */
  #ordered: readonly PackedMember[] | undefined;
  /** The same for the budget, which does not know whether there is an index. */
  #isOrderPaid = false;

  constructor(data: CollectionData) {
    this.data = data;
    this.#members = new NamedElements(data, layout);
  }

  get count(): number {
    return this.#members.count;
  }

  score(member: Uint8Array): number | undefined {
    chargeName(this.data, member);
    return this.#members.search(member) ? this.#members.detail : undefined;
  }

  /** Returns the score that the member had. */
  set(member: Uint8Array, score: number): number | undefined {
    const before = this.score(member);
    if (before === score) return before;
    this.#chargeSearches(before, score);
    this.#forgetOrder();
    // SQLite has no negative zero, so no replica may have one.
    this.#members.put(member, undefined, score === 0 ? 0 : score);
    if (before === undefined) this.expect(this.count, member.length);
    return before;
  }

  /**
   * Announces how many members a command will add, or how long one is, because Redis chooses the
   * encoding by that.
   */
  expect(memberCount: number, byteLength: number): void {
    if (memberCount > listpackMembersMax || byteLength > listpackBytesMax) {
      this.data.form = skiplistForm;
    }
  }

  /** Returns whether the member existed. */
  delete(member: Uint8Array): boolean {
    if (!this.#members.search(member)) return false;
    this.#chargeSearches(this.#members.detail, undefined);
    this.#forgetOrder();
    this.#members.remove();
    return true;
  }

  /** The rank of a member, from 0; undefined when there is none. */
  rank(member: Buffer): number | undefined {
    const score = this.score(member);
    if (score === undefined) return undefined;
    const { many, indexed } = this.#members;
    this.#chargeOrder();
    if (indexed !== undefined) return indexed.foundRank;
    if (many !== undefined) return this.countBefore(before({ member, score }), score);
    let rank = 0;
    this.#members.visit((bytes, start, end, _, other) => {
      if (other === score ? compareName(bytes, start, end, member) < 0 : other! < score) rank++;
    });
    return rank;
  }

  /** The number of members before the bound. `tie`: the only score at which it compares them. */
  countBefore(bound: Bound, tie?: number): number {
    this.#chargeOrder();
    const { many: indexed } = this.#members;
    if (indexed !== undefined) {
      const { member: name } = bound;
      return indexed.countBefore(
        (score, memberOf) => bound.isAfter(score, memberOf),
        name === undefined || tie === undefined ? undefined : { detail: tie, name },
      );
    }
    if (bound.member === undefined) {
      // Such a bound is behind all members up to some score, so they need not be sorted.
      let count = 0;
      this.#members.visit((_bytes, _start, _nameEnd, _end, score) => {
        if (bound.isAfter(score as number, noMember)) count++;
      });
      return count;
    }
    const members = this.#inOrder();
    const end = members.findIndex((each) => !bound.isAfter(each.score, () => copyOfMember(each)));
    return end < 0 ? members.length : end;
  }

  /**
   * As `countBefore`, for a bound that ignores scores. If these differ, the members are not sorted
   * for it, and the result depends on which ones the search compares. That must not depend on the
   * memory layout, which differs between replicas.
   */
  countBeforeByLex(bound: Bound): number {
    this.#chargeOrder();
    const { many: indexed } = this.#members;
    const isSorted = indexed !== undefined && indexed.firstDetail === indexed.lastDetail;
    if (isSorted || !featuresAt(this.data.owner.applyVersion()).layoutFreeLexRanges) {
      return this.countBefore(bound, isSorted ? indexed.firstDetail : undefined);
    }
    // Redis searches small sets from the front, too.
    const isLinear = this.count <= listpackMembersMax;
    let low = 0;
    for (let high = this.count; low < high;) {
      const rank = isLinear ? low : (low + high) >>> 1;
      const member = indexed?.nameAtRank(rank) ?? copyOfMember(this.#inOrder()[rank]!);
      if (bound.isAfter(0, () => member)) low = rank + 1;
      else high = rank;
    }
    return low;
  }

  /** Copies of the members from one rank up to another, which is excluded. */
  slice(first: number, end: number): ScoredMember[] {
    this.#chargeOrder();
    const { many: indexed } = this.#members;
    const { budget } = this.data.owner;
    if (indexed === undefined) {
      const found = this.#inOrder().slice(first, end);
      budget.visit(found.length);
      for (const each of found) budget.copy(each.end - each.start, objectsOfMember);
      return found.map((each) => ({ member: copyOfMember(each), score: each.score }));
    }
    const members: ScoredMember[] = [];
    this.visit(first, end, (score, member) => {
      budget.copy(member.length, objectsOfMember);
      members.push({ member: Buffer.from(member), score });
      return true;
    });
    return members;
  }

  /** As `slice`, without copies, and only until `onMember` returns false. */
  visit(
    first: number,
    end: number,
    onMember: (score: number, member: Uint8Array) => boolean,
  ): void {
    this.#chargeOrder();
    const { many: indexed } = this.#members;
    const { budget } = this.data.owner;
    let visited = 0;
    if (end > first && indexed === undefined) {
      this.#inOrder()
        .slice(first, end)
        .every((each) => {
          visited++;
          return onMember(each.score, copyOfMember(each));
        });
    } else if (end > first && indexed !== undefined) {
      const onElement = ({ name, detail }: Element): boolean => {
        visited++;
        return onMember(detail as number, name) && visited < end - first;
      };
      indexed.walkRanks(first, onElement, end);
    }
    budget.visit(visited);
  }

  /** The same members where they lie in memory, and maybe the last one first. */
  visitStored(first: number, end: number, isReverse: boolean, onMember: OnStored): void {
    this.#chargeOrder();
    const { many: indexed } = this.#members;
    this.data.owner.budget.visit(Math.max(0, Math.min(end, this.count) - first));
    if (indexed !== undefined) {
      return indexed.visitRanks(isReverse ? end - 1 : first, end - first, isReverse, onMember);
    }
    const members = this.#inOrder().slice(first, end);
    for (const each of isReverse ? members.reverse() : members) {
      onMember(each.bytes, each.start, each.end, each.end, each.score);
    }
  }

  /** Removes the members from one rank up to another, which is excluded. */
  removeRanks(first: number, end: number): void {
    this.data.owner.notes?.<RemovalNote>()?.push({ key: this.data.name, first, end });
    this.#chargeOrder();
    this.#chargeRemoval(first, end);
    if (this.#members.many === undefined) {
      const removed = end > first ? this.#inOrder().slice(first, end).map(copyOfMember) : [];
      this.data.owner.budget.visit(removed.length);
      this.#members.removeNamed(removed, removed.length);
    } else {
      // Both forms are the same to the budget.
      this.data.owner.budget.visit(end - first);
      this.#members.removeRanks(first, end);
    }
    this.#forgetOrder();
  }

  /** ZSCAN returns all members at once, as in Redis. */
  get isScannedAtOnce(): boolean {
    return this.data.form !== skiplistForm;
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

  /**
   * A member leaves its position, takes one, or both. Among equal scores the search compares
   * members, which costs a cache miss for each doubling of the set.
   */
  #chargeSearches(from: number | undefined, to: number | undefined): void {
    const { budget } = this.data.owner;
    const { many: indexed } = this.#members;
    if (budget.left.changeWeight === 0 || indexed === undefined) return;
    const { count } = indexed;
    if (count <= smallCountMax) return;
    const tieCost = (Math.clz32(smallCountMax) - Math.clz32(count)) / doublingsPerChange;
    if (from !== undefined && indexed.hasDetail(from, 2)) budget.change(tieCost);
    if (from !== undefined && to !== undefined) budget.change(4);
    if (to !== undefined && indexed.hasDetail(to, 1)) budget.change(tieCost);
  }

  /** No argument names these members, so their length is not limited by that of the command. */
  #chargeRemoval(first: number, end: number): void {
    const { owner } = this.data;
    if (
      owner.budget.left.changeWeight === 0 ||
      !featuresAt(owner.applyVersion()).chargedRankRemovals
    ) {
      return;
    }
    const { many } = this.#members;
    let byteLength = 0;
    if (many instanceof PagedElements) {
      // As `visitStored` does, which would read the members.
      owner.budget.visit(end - first);
      byteLength = many.ranks.byteLengthOf(first, end);
    } else {
      this.visitStored(first, end, false, (_, start, nameEnd) => (byteLength += nameEnd - start));
    }
    owner.budget.removeNames(byteLength);
  }

  #chargeOrder(): void {
    if (this.#isOrderPaid) return;
    this.#isOrderPaid = true;
    const { budget } = this.data.owner;
    const { count } = this;
    if (count <= packedCountMax) budget.spend(budget.prices.packedSort * count);
  }

  #forgetOrder(): void {
    this.#ordered = undefined;
    this.#isOrderPaid = false;
  }

  #inOrder(): readonly PackedMember[] {
    this.#ordered ??= sortedMembers(this.#members);
    return this.#ordered;
  }
}

export function compareMembers(a: ScoredMember, b: ScoredMember): number {
  if (a.score !== b.score) return a.score < b.score ? -1 : 1;
  return Buffer.compare(a.member, b.member);
}

function noMember(): Buffer {
  assert.fail('A bound without a member compares no members');
}

function before({ member, score }: ScoredMember): Bound {
  return {
    member,
    isAfter: (other, memberOf) =>
      other === score ? Buffer.compare(memberOf(), member) < 0 : other < score,
  };
}
