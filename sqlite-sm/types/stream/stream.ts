// Streams: entries with rising ids, each with fields and values, and groups of consumers that share
// them.
//
// All of it is elements, in parts:
//
//   0       an entry: its id                   fields and values (netstrings.ts)
//   1       the stream itself: `H`             see stream-head.ts
//           other names                        see claim-queue.ts and stream-producers.ts
//   2, 3    groups and their consumers         see stream-groups.ts
//   others  what is pending for the consumer of this number
//
// `H` always exists, so a stream without entries is still there.

import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import type { ColdRange, Element, NumberRange } from '../../base/element.js';
import { add, type Integer } from '../../base/integers.js';
import { featuresAt } from '../../base/versions.js';
import type { CollectionData } from '../../keyspace/containers/collection-data.js';
import type {
  Collection,
  CollectionType,
  Size,
} from '../../keyspace/containers/collection-type.js';
import { packedCountMax } from '../../keyspace/containers/packed-elements.js';
import { Excerpt } from './excerpt.js';
import { packTexts, unpackTexts } from './netstrings.js';
import { notesOf } from './notes.js';
import { headPart, PartedElements } from './parted-elements.js';
import type { StreamElements } from './stream-elements.js';
import { StreamGroups } from './stream-groups.js';
import { type Head, lastFixedPart, readHead, writeHead } from './stream-head.js';
import { idMin, type StreamId } from './stream-ids.js';
import type { StreamPages } from './stream-pages.js';
import { StreamProducers } from './stream-producers.js';
import { entriesPart } from './stream-segment.js';
import { ReusedBuffer } from './stream-texts.js';

export { entriesPart, lastFixedPart };

/** Objects for an entry in a reply, besides its fields and values. */
const objectsOfEntry = 3;
/** An entry in a reply is charged at least so many bytes more than its name and value. */
const entryReplyBytesMin = 400;
const excerptBytes = 4 * 1024 * 1024;
const idsPerPage = 16;

const headName = Buffer.from('H');
const reused = new ReusedBuffer();

export const streamType: CollectionType<Stream> = {
  code: 6,
  name: 'stream',
  encodings: ['stream'],
  open: (data) => new Stream(data),
};

export interface StreamEntry {
  readonly id: StreamId;
  /** Fields and values in turns. */
  readonly fields: readonly Buffer[];
}

/** What a stream knows of itself, without its entries and groups. */
export type StreamEnds = Pick<Stream, 'length' | 'firstId' | 'lastId' | 'addedCount' | 'deletedId'>;

export class Stream implements Collection {
  readonly data: CollectionData;
  /** Clients that wait for the stream should look at it. */
  hasNewElements = false;
  readonly events: string[] = [];
  /** As long as only groups have changed, or what XSETID sets. */
  keepsVersion = true;
  readonly #parts: PartedElements;
  #head: Head | undefined;
  #firstId: StreamId | undefined;
  #groups: StreamGroups | undefined;
  #producers: StreamProducers | undefined;

  constructor(data: CollectionData) {
    this.data = data;
    this.#parts = new PartedElements(data, lastFixedPart + 1);
  }

  /** Counts all parts, so it is 0 only before a new stream has got anything. */
  get count(): number {
    return this.#parts.count;
  }

  /** False for what `edit` gives when there is no such key. */
  get exists(): boolean {
    return this.data.entry >= 0;
  }

  get groups(): StreamGroups {
    this.#groups ??= new StreamGroups(this.#parts, this.data, () => {
      const lastNumber = this.#state.lastNumber + 1;
      this.change({ lastNumber });
      return lastNumber;
    });
    return this.#groups;
  }

  get producers(): StreamProducers {
    this.#producers ??= new StreamProducers(this.#parts, this.data.owner.budget);
    return this.#producers;
  }

  // ---------------------------------------------------------------------------- the stream itself

  get length(): number {
    return this.#state.length;
  }

  /** The highest id that an entry had, or that XSETID has set. */
  get lastId(): StreamId {
    return this.#state.lastId;
  }

  /** How many entries there ever were, unless XSETID has set another number. */
  get addedCount(): Integer {
    return this.#state.addedCount;
  }

  /** The highest id that was deleted one by one; `idMin` when there is none. */
  get deletedId(): StreamId {
    return this.#state.deletedId;
  }

  /** For approximate trimming: how many entries were removed from what is Redis' first node. */
  get firstNodeGaps(): number {
    return this.#state.firstNodeGaps;
  }

  /** The id of the first entry; `idMin` when there is none. */
  get firstId(): StreamId {
    // Earlier versions copy the whole entry, and charge for that.
    if (!featuresAt(this.data.owner.applyVersion()).streamLookupPrices) {
      return this.range(idMin, undefined, 1)[0]?.id ?? idMin;
    }
    this.#firstId ??= this.length === 0 ? idMin : this.#parts.namesOfFirstPart(0, 1)[0]!;
    return this.#firstId;
  }

  /** Also makes a stream without entries, when nothing is given. */
  change(changes: Partial<Head>): void {
    const before = this.#state;
    const {
      length = before.length,
      lastId = before.lastId,
      addedCount = before.addedCount,
      deletedId = before.deletedId,
      lastNumber = before.lastNumber,
      firstNodeGaps = before.firstNodeGaps,
    } = changes;
    this.#head = { length, lastId, addedCount, deletedId, lastNumber, firstNodeGaps };
    this.#firstId = undefined;
    this.#parts.put(headPart, headName, writeHead(this.#head));
  }

  get #state(): Head {
    this.#head ??= readHead(this.#parts.get(headName));
    return this.#head;
  }

  // ---------------------------------------------------------------------------- entries

  add(id: StreamId, fields: readonly Uint8Array[]): void {
    assert(id > this.lastId, 'The ids of a stream must increase');
    const { length, addedCount } = this.#state;
    this.keepsVersion = false;
    this.#parts.put(entriesPart, nameOf(id), packTexts(fields));
    notesOf(this.data.owner)?.push({ kind: 'added', key: this.data.name, id, fields });
    this.change({ length: length + 1, lastId: id, addedCount: add(addedCount, 1) ?? addedCount });
    this.hasNewElements = true;
  }

  /** As `add`, for many whose ids rise. */
  addAll(entries: Iterable<StreamEntry>): void {
    let { length, lastId } = this.#state;
    const lengthBefore = length;
    this.keepsVersion = false;
    for (const { id, fields } of entries) {
      this.#parts.put(entriesPart, nameOf(id), packTexts(fields));
      lastId = id;
      length++;
    }
    const addedCount = add(this.addedCount, length - lengthBefore) ?? this.addedCount;
    this.change({ length, lastId, addedCount });
    this.hasNewElements = true;
  }

  has(id: StreamId): boolean {
    return this.#parts.has(nameOf(id));
  }

  find(id: StreamId): StreamEntry | undefined {
    const fields = this.#parts.get(nameOf(id));
    return fields && this.#entryOf(id, Buffer.from(fields));
  }

  /**
   * The entries from one id to another, both included, in their order or the other way round. The
   * defaults: up to the last entry, and all of them.
   */
  range(
    from: StreamId,
    to?: StreamId,
    limit = Number.POSITIVE_INFINITY,
    isBackwards = false,
  ): StreamEntry[] {
    const first = this.countBefore(from);
    const end = to === undefined ? this.length : this.#rankBehind(to);
    this.data.owner.budget.visit(Math.max(0, Math.min(limit, end - first)));
    return isBackwards
      ? this.#slice(Math.max(first, end - limit), end).reverse()
      : this.#slice(first, Math.min(end, first + limit));
  }

  /** The first entries behind an id. */
  rangeBehind(id: StreamId, limit: number): StreamEntry[] {
    const first = this.#rankBehind(id);
    return this.#slice(first, Math.min(this.length, first + limit));
  }

  /** The ids of the first `count` entries. No entry may be deleted meanwhile. */
  *firstIds(count: number): IterableIterator<StreamId> {
    for (let first = 0; first < count; first += idsPerPage) {
      const end = Math.min(count, first + idsPerPage);
      this.data.owner.budget.copy(0, end - first);
      yield* this.#parts.namesOfFirstPart(first, end);
    }
  }

  /** For a command that is going to read all entries, a few at a time. */
  expectAll(): void {
    this.#refuseExcess(0, this.length);
    this.pages?.expect(0, this.length);
  }

  /** Undefined while the entries are packed. Results must not depend on that. */
  get pages(): StreamPages | undefined {
    return this.#parts.pages;
  }

  /** A command that would use up its budget on these entries fails without reading them. */
  #refuseExcess(first: number, end: number): void {
    const { budget } = this.data.owner;
    // Another replica may have fewer entries packed.
    if (end - first <= packedCountMax || !budget.features.coldStorage) return;
    const { bytes } = budget.left;
    if (this.pages?.exceeds(first, end, bytes - entryReplyBytesMin * (end - first)))
      budget.write(bytes + 1);
  }

  #slice(first: number, end: number): StreamEntry[] {
    this.#refuseExcess(first, end);
    const entries: StreamEntry[] = [];
    this.#parts.copyFirstPart(first, end, (id, bytes, from, to) => {
      entries.push(this.#entryOf(id, bytes, from, to));
    });
    return entries;
  }

  /** The bytes belong to the caller. */
  #entryOf(id: StreamId, bytes: Buffer, start = 0, end = bytes.length): StreamEntry {
    const { budget } = this.data.owner;
    budget.copy(end - start, objectsOfEntry);
    const fields = unpackTexts(bytes, start, end);
    budget.copy(0, fields.length);
    return { id, fields };
  }

  /** Returns how many there were. */
  delete(ids: readonly StreamId[]): number {
    const deleted = this.#parts.deleteFromFirst(ids);
    if (deleted.length === 0) return 0;
    this.keepsVersion = false;
    notesOf(this.data.owner)?.push({ kind: 'deleted', key: this.data.name, ids: deleted });
    const deletedId = [this.deletedId, ...deleted].sort().at(-1) as StreamId;
    this.change({ length: this.length - deleted.length, deletedId });
    return deleted.length;
  }

  /** Entries are the first part, so their ranks begin at 0. */
  countBefore(id: StreamId): number {
    return this.#parts.rankOf(entriesPart, nameOf(id));
  }

  /** Removes the first `count` entries. */
  trim(count: number, firstNodeGaps = 0): void {
    if (count === 0) return;
    this.keepsVersion = false;
    this.#parts.trim(count);
    notesOf(this.data.owner)?.push({ kind: 'trimmed', key: this.data.name });
    this.change({ length: this.length - count, firstNodeGaps });
  }

  #rankBehind(id: StreamId): number {
    return this.#parts.rankOf(entriesPart, nameOf(`${id}\0`));
  }

  // --------------------------------------------------------------------------- as every collection

  walk(from: number, onElement: (element: Element) => boolean): void {
    this.#parts.walk(from, onElement);
  }

  measure(): Size {
    return this.#parts.measure();
  }

  load(element: Element): void {
    this.#parts.load(element);
  }

  loadCold(range: ColdRange): void {
    this.#parts.loadCold(range);
  }

  rangeInMemory(from: number): readonly [from: number, last: number] {
    return this.pages?.rangeInMemory(from) ?? [from, Infinity];
  }

  excerpts(beginningCount: number, place: number): readonly [Excerpt, Excerpt] | undefined {
    const { pages, data } = this;
    if (pages === undefined || !data.owner.budget.features.coldStorage) return undefined;
    const { length, byteLength } = pages;
    // Another replica may have fewer entries packed.
    if (length <= packedCountMax || byteLength <= excerptBytes) return undefined;
    const count = Math.ceil((length * excerptBytes) / byteLength);
    const first = count * Math.floor(place * Math.ceil(length / count));
    const elements = data.large as StreamElements;
    return [new Excerpt(elements, 0, beginningCount), new Excerpt(elements, first, count)];
  }

  measureFrom(from: number): Pick<Size, 'count' | 'byteLength'> {
    return this.#parts.measureFrom(from);
  }

  patch(removed: readonly NumberRange[], elements: readonly Element[]): void {
    this.#parts.patch(removed, elements);
  }
}

/** Whether groups without the feature `redis88Streams` would misread a stream with this element. */
export function isNewerElement({ detail, name }: Element): boolean {
  return detail === headPart && !headName.equals(name);
}

/** Valid until the next call. */
function nameOf(id: StreamId): Buffer {
  return reused.ofText(id);
}
