// Groups of consumers of a stream, and what was delivered to them and is not acknowledged.
//
//   part  element                      value
//   2     `G` group                    number of the group, last id delivered, entries read
//   3     `C` number of the group,     number of the consumer, when it was seen and active
//         a space, consumer
//   n     `P` number of the group,     when it was delivered, how often
//         a space, id
//
// n is the number of the consumer. So an entry is found by its id, and those of a consumer are
// next to each other. In the list by names alone, those of a whole group are.
//
// An entry that XNACK has released has no consumer. Its n is the number of the group, and instead
// of a time it has a number that rises with each release.

import { Buffer } from 'node:buffer';
import type { Integer } from '../../base/integers.js';
import { streamPrices } from '../../base/prices/types.js';
import { featuresAt } from '../../base/versions.js';
import type { CollectionData, CollectionOwner } from '../../keyspace/containers/collection-data.js';
import { ClaimQueue } from './claim-queue.js';
import { notesOf } from './notes.js';
import type { PartedElement } from './packed-parts.js';
import { headPart, type PartedElements } from './parted-elements.js';
import { idMin, type StreamId } from './stream-ids.js';
import { putAscii, ReusedBuffer, WordReader } from './stream-texts.js';

export const groupsPart = 2;
export const consumersPart = 3;

/** `readCount` of a group when it is not known. */
export const unknownCount = -1;
/** `activeMs` of a consumer that has never got anything. */
export const neverActive = -1;
/** Pending entries that are read at a time. */
const pageSize = 100;
/** Objects for a pending entry in a reply. */
const objectsOfPending = 3;

export interface Group {
  readonly name: Buffer;
  /** Unique in the stream, also among consumers. */
  readonly number: number;
  /** The last id that was delivered. */
  readonly lastId: StreamId;
  /** How many entries of the stream come up to `lastId`, if that is known. */
  readonly readCount: Integer;
}

export interface Consumer {
  readonly name: Buffer;
  readonly number: number;
  /** When it last asked for something. */
  readonly seenMs: number;
  /** When it last got something. */
  readonly activeMs: number;
}

/** An entry that was delivered and is not acknowledged. It may have been deleted since. */
export interface Pending {
  readonly id: StreamId;
  /** The number of its consumer, or of its group if it is released. */
  readonly consumer: number;
  readonly deliveredMs: number;
  readonly deliveryCount: Integer;
}

export function isReleased(group: Group, { consumer }: Pending): boolean {
  return consumer === group.number;
}

/** As clients see it. */
export function deliveryTimeOf(group: Group, pending: Pending): number {
  return isReleased(group, pending) ? 0 : pending.deliveredMs;
}

/** A consumer, or a group for its released entries. */
type Owner = Pick<Consumer, 'number'>;

export class StreamGroups {
  readonly #parts: PartedElements;
  readonly #drawNumber: () => number;
  readonly #owner: CollectionOwner;
  readonly #key: Uint8Array;
  /** The last result of `#queueOf`. */
  #queue: ClaimQueue | undefined;
  #queueGroup = 0;

  constructor(parts: PartedElements, { owner, name }: CollectionData, drawNumber: () => number) {
    this.#key = name;
    this.#owner = owner;
    this.#parts = parts;
    this.#drawNumber = drawNumber;
  }

  // ---------------------------------------------------------------------------- groups

  get count(): number {
    return this.#parts.rankOf(consumersPart) - this.#parts.rankOf(groupsPart);
  }

  /** By name. */
  get all(): Group[] {
    const first = this.#parts.rankOf(groupsPart);
    return this.#parts.slice(first, first + this.count).map(({ name, value }) => {
      return groupOf(name.subarray(1) as Buffer, value as Buffer);
    });
  }

  find(name: Buffer): Group | undefined {
    const value = this.#parts.get(groupName(name));
    return value && groupOf(name, value);
  }

  /** There must be none of this name. */
  create(name: Buffer, lastId: StreamId, readCount: Integer): Group {
    const group = { name, number: this.#drawNumber(), lastId, readCount };
    this.put(group);
    return group;
  }

  put({ name, number, lastId, readCount }: Group): void {
    this.#parts.put(groupsPart, groupName(name), numbers(number, lastId, readCount));
    notesOf(this.#owner)?.push({ kind: 'group', key: this.#key, group: name });
  }

  delete(group: Group): void {
    const queue = this.#queueOf(group);
    this.#chargeRemoval(
      this.countPendingOf(group) + this.countConsumers(group) + (queue?.count ?? 0),
    );
    queue?.drop();
    this.#parts.removeListed(...this.#listRanks(group));
    this.#parts.removeRanks(...this.#consumerRanks(group));
    this.#parts.delete(groupName(group.name));
  }

  // ---------------------------------------------------------------------------- consumers

  countConsumers(group: Group): number {
    const [first, end] = this.#consumerRanks(group);
    return end - first;
  }

  /** By name. */
  consumersOf(group: Group): Consumer[] {
    const prefixLength = consumerPrefix(group).length;
    return this.#parts.slice(...this.#consumerRanks(group)).map(({ name, value }) => {
      return consumerOf(name.subarray(prefixLength) as Buffer, value as Buffer);
    });
  }

  findConsumer(group: Group, name: Buffer): Consumer | undefined {
    const value = this.#parts.get(consumerName(group, name));
    return value && consumerOf(name, value);
  }

  /** There must be none of this name. */
  createConsumer(group: Group, name: Buffer, nowMs: number): Consumer {
    const consumer = { name, number: this.#drawNumber(), seenMs: nowMs, activeMs: neverActive };
    this.putConsumer(group, consumer);
    return consumer;
  }

  putConsumer(group: Group, { name, number, seenMs, activeMs }: Consumer): void {
    const value = numbers(number, seenMs, activeMs);
    this.#parts.put(consumersPart, consumerName(group, name), value);
    const notes = notesOf(this.#owner);
    notes?.push({ kind: 'consumer', key: this.#key, group: group.name, consumer: name });
  }

  /** With what is pending for it. */
  deleteConsumer(group: Group, consumer: Consumer): void {
    this.#chargeRemoval(this.countPending(consumer));
    if (this.#queueOf(group) !== undefined) {
      for (const { id } of this.pendingFrom(group, consumer)) this.#dequeue(group, id);
    }
    this.#parts.removeRanks(...this.#pendingRanks(consumer));
    this.#parts.delete(consumerName(group, consumer.name));
  }

  /** A script can undo a removal, so a transaction can repeat it. */
  #chargeRemoval(count: number): void {
    const { budget } = this.#owner;
    budget.spend(budget.prices.removedPending * count);
    if (featuresAt(this.#owner.applyVersion()).chargedPendingRemovals) budget.change(count);
  }

  #consumerRanks(group: Group): [first: number, end: number] {
    return this.#parts.ranksOf(consumersPart, consumerPrefix(group));
  }

  // ---------------------------------------------------------------------------- pending entries

  countPending({ number }: Consumer | Group): number {
    return this.#parts.rankOf(number + 1) - this.#parts.rankOf(number);
  }

  isPending(group: Group, id: StreamId): boolean {
    return this.#parts.has(soughtName(group, id));
  }

  findPending(group: Group, id: StreamId): Pending | undefined {
    const value = this.#parts.get(soughtName(group, id));
    return value && pendingOf(id, this.#parts.foundPart, value);
  }

  /** Replaces the pending entry with the same id, whichever consumer of the group had it. */
  putPending(group: Group, pending: Pending): void {
    const { id, consumer, deliveredMs, deliveryCount } = pending;
    this.#dequeue(group, id);
    this.#parts.put(consumer, pendingName(group, id), numbers(deliveredMs, deliveryCount));
    this.#queueOf(group)?.add(pending);
    this.#notePending(group, id);
  }

  #notePending({ name }: Group, id: StreamId): void {
    notesOf(this.#owner)?.push({ kind: 'pending', key: this.#key, group: name, id });
  }

  /** Makes the entry pending without a consumer. */
  release(group: Group, id: StreamId, deliveryCount: Integer): void {
    if (!this.#parts.has(releaseMark)) this.#parts.put(headPart, releaseMark, Buffer.alloc(0));
    const deliveredMs = this.#drawNumber();
    this.putPending(group, { id, consumer: group.number, deliveredMs, deliveryCount });
  }

  /** Returns whether it was pending. */
  deletePending(group: Group, id: StreamId): boolean {
    this.#dequeue(group, id);
    const wasPending = this.#parts.delete(pendingName(group, id));
    if (wasPending) this.#notePending(group, id);
    return wasPending;
  }

  /** Returns how many were pending. */
  deleteAllPending(group: Group, ids: readonly StreamId[]): number {
    for (const id of ids) this.#dequeue(group, id);
    return this.#parts.deleteAll(pendingNames(group, ids), ids.length);
  }

  /** How many there are of all consumers. */
  countPendingOf(group: Group): number {
    const [first, end] = this.#listRanks(group);
    return end - first;
  }

  /**
   * The pending entries of a group, or of one of its consumers, from `id` on: all, or the first
   * `limit`. They may change between two steps.
   */
  *pendingFrom(
    group: Group,
    consumer: Owner | undefined,
    id: StreamId = idMin,
    limit = Number.POSITIVE_INFINITY,
  ): IterableIterator<Pending> {
    let from = pendingName(group, id);
    for (let left = limit; left > 0;) {
      const size = Math.min(left, pageSize);
      const page = this.#pendingPage(group, consumer, from, size);
      yield* page;
      left -= size;
      if (page.length < size) return;
      from = Buffer.concat([pendingName(group, (page.at(-1) as Pending).id), zero]);
    }
  }

  /** As many of them as `limit` allows. */
  firstPending(group: Group, consumer: Owner | undefined, limit: number, id?: StreamId): Pending[] {
    const isCharged = featuresAt(this.#owner.applyVersion()).streamLookupPrices;
    return Array.from(this.pendingFrom(group, consumer, id, limit), (pending) => {
      if (isCharged) this.#owner.budget.copy(0, objectsOfPending);
      return pending;
    });
  }

  /** The pending entry with the highest id. */
  lastPending(group: Group): Pending | undefined {
    const [first, end] = this.#listRanks(group);
    return this.#pendingOfList(group, Math.max(first, end - 1), end)[0];
  }

  // ---------------------------------------------------------------------------- claims

  /**
   * The first entries of the claim queue. It is rebuilt if it is out of date, which happens when
   * the coordinator of a two-phase commit had a lower apply version.
   */
  firstToClaim(group: Group, limit: number): Pending[] {
    const queue = new ClaimQueue(this.#parts, group.number);
    const count = this.countPendingOf(group);
    const first = () => queue.firstIds(limit).map((id) => this.findPending(group, id));
    this.#parts.chargeReleasedSearch();
    this.#owner.budget.spend(streamPrices.claimQueue * Math.min(limit, count));
    const found = queue.exists && queue.count === count ? first() : undefined;
    if (found?.every((pending) => pending && queue.has(pending))) return found as Pending[];
    this.#owner.budget.spend(streamPrices.claimQueue * count);
    queue.build(this.pendingFrom(group, undefined));
    this.#queueGroup = 0;
    return first() as Pending[];
  }

  /** As `firstToClaim`, but it changes nothing, and guesses if there is no queue yet. */
  likelyClaims(group: Group, limit: number): readonly StreamId[] {
    const queued = this.#queueOf(group)?.firstIds(limit);
    return queued ?? this.firstPending(group, undefined, limit).map(({ id }) => id);
  }

  /** The delivery time of the first entry in the claim queue. It changes nothing. */
  firstClaimMs(group: Group): number | undefined {
    const [id] = this.#queueOf(group)?.firstIds(1) ?? [];
    const pending = id === undefined ? undefined : this.findPending(group, id);
    return pending && deliveryTimeOf(group, pending);
  }

  /** The entry is deleted from the stream. It stays pending, but later claims skip it. */
  neverClaim(group: Group, pending: Pending): void {
    this.#dequeue(group, pending.id);
    this.#queueOf(group)?.add(pending, true);
  }

  #dequeue(group: Group, id: StreamId): void {
    const queue = this.#queueOf(group);
    if (queue === undefined) return;
    this.#owner.budget.spend(streamPrices.claimQueue);
    const pending = this.findPending(group, id);
    if (pending !== undefined) queue.remove(pending);
  }

  #queueOf({ number }: Group): ClaimQueue | undefined {
    if (number === this.#queueGroup) return this.#queue;
    const queue = new ClaimQueue(this.#parts, number);
    const isKept = featuresAt(this.#owner.applyVersion()).redis88Streams && queue.exists;
    this.#queueGroup = number;
    this.#queue = isKept ? queue : undefined;
    return this.#queue;
  }

  // ---------------------------------------------------------------------------- ranks

  #pendingPage(group: Group, consumer: Owner | undefined, from: Buffer, size: number): Pending[] {
    if (consumer === undefined) {
      const first = this.#parts.listRankOf(from);
      const end = Math.min(this.#listRanks(group)[1], first + size);
      return this.#pendingOfList(group, first, end);
    }
    const first = this.#parts.rankOf(consumer.number, from);
    const end = Math.min(this.#parts.rankOf(consumer.number + 1), first + size);
    const found: Pending[] = [];
    const { length } = pendingName(group, '');
    this.#parts.visit(first, end, (element) => found.push(pendingIn(element, length)));
    return found;
  }

  #pendingOfList(group: Group, first: number, end: number): Pending[] {
    const found: Pending[] = [];
    const { length } = pendingName(group, '');
    this.#parts.visitList(first, end, (element) => found.push(pendingIn(element, length)));
    return found;
  }

  /** All of a group are next to each other in the list. */
  #listRanks(group: Group): [first: number, end: number] {
    const prefix = pendingName(group, '');
    return [this.#parts.listRankOf(prefix), this.#parts.listRankOf(endOf(prefix))];
  }

  #pendingRanks({ number }: Consumer): [first: number, end: number] {
    return [this.#parts.rankOf(number), this.#parts.rankOf(number + 1)];
  }
}

/** Lets `isNewerElement` recognize a stream that has had released entries. */
const releaseMark = Buffer.from('Released');
const space = 0x20;
const zero = Buffer.alloc(1);
const names = new ReusedBuffer();
const values = new ReusedBuffer();

/** Behind all names with this beginning, which ends with a space. */
function endOf(prefix: Buffer): Buffer {
  const end = Buffer.from(prefix);
  end[end.length - 1] = space + 1;
  return end;
}

function groupName(name: Buffer): Buffer {
  return Buffer.concat([Buffer.from('G'), name]);
}

function consumerPrefix({ number }: Group): Buffer {
  return Buffer.from(`C${number} `);
}

function consumerName(group: Group, name: Buffer): Buffer {
  return Buffer.concat([consumerPrefix(group), name]);
}

function pendingName({ number }: Group, id: StreamId): Buffer {
  return Buffer.from(`P${number} ${id}`);
}

/** As `pendingName`, valid until the next call. */
function soughtName({ number }: Group, id: StreamId): Buffer {
  const digits = String(number);
  const name = names.take(digits.length + id.length + 2);
  const end = putAscii(name, putAscii(name, 0, 'P'), digits);
  name[end] = space;
  putAscii(name, end + 1, id);
  return name;
}

/** Each name is valid until the next one is taken. */
function* pendingNames(group: Group, ids: readonly StreamId[]): IterableIterator<Buffer> {
  for (const id of ids) yield soughtName(group, id);
}

/** Valid until the next call. */
function numbers(...words: (StreamId | Integer)[]): Buffer {
  return values.ofText(words.join(' '));
}

export function groupOf(name: Buffer, value: Buffer): Group {
  const words = new WordReader(value);
  return { name, number: words.number(), lastId: words.text(), readCount: words.integer() };
}

export function consumerOf(name: Buffer, value: Buffer): Consumer {
  const words = new WordReader(value);
  return { name, number: words.number(), seenMs: words.number(), activeMs: words.number() };
}

/** The part of the element is the number of its consumer; the id begins at `idAt` in its name. */
function pendingIn({ name, value, detail }: PartedElement, idAt: number): Pending {
  const id = (name as Buffer).toString('latin1', idAt);
  return pendingOf(id, detail as number, value as Buffer);
}

export function pendingOf(id: StreamId, consumer: number, value: Buffer): Pending {
  const words = new WordReader(value);
  return { id, consumer, deliveredMs: words.number(), deliveryCount: words.integer() };
}
