// The contents of one index at one replica: a list of segments, of which the last is written to.
//
// A changed key becomes a new document, and its old one is marked as removed. Segments are never
// merged. Once most of one is removed, the owner indexes its other keys again, and it is dropped.

import assert from 'node:assert/strict';
import type { Work } from '../../base/work.js';
import type { Bytes } from '../base/bytes.js';
import { SearchError } from '../base/errors.js';
import { KeyTable } from '../base/key-table.js';
import type { Task } from '../base/scheduler.js';
import type { IndexDefinition } from '../schema/definition.js';
import { columns, type KeyFacts, outcomes } from './document-table.js';
import type { FieldGraphs } from './field-graphs.js';
import { type Extract, valuesOf } from './field-values.js';
import { Segment, segmentDocumentsMax } from './segment.js';
import { SegmentWriter } from './segment-writer.js';

/** The contents at one moment. Later changes do not affect it. */
export interface ContentsView {
  readonly segments: readonly Segment[];
  /** Of the last segment. Those behind it have come later. */
  readonly lastCount: number;
  /** Documents with a higher `removedAt` were still there. */
  readonly removalCount: number;
  /** Its `next` is the first removal after the moment. */
  readonly lastRemoval: Removal;
  /** By the upper half of a location. */
  readonly places: readonly (Segment | undefined)[];
  readonly indexedCount: number;
  readonly failedCount: number;
  /** Of all indexed documents, as in `columns`. */
  readonly totalLength: number;
  /** @internal The contents as they are now. */
  readonly present: Pick<Contents, 'locate' | 'removalCount'>;
}

/** A list to which only views refer, so it is as long as the oldest of them needs. */
export interface Removal {
  next?: Removal & { readonly segment: Segment; readonly document: number };
}

export interface ContentsOptions {
  readonly definition: IndexDefinition;
  readonly graphs: FieldGraphs;
  readonly seed: number;
  /** For tests. */
  readonly segmentDocumentsMax?: number | undefined;
  /** It will not change any more, and is worth saving. */
  readonly onSealed: (segment: Segment) => void;
  readonly onDropped: (segment: Segment) => void;
}

/** These bound the time that an array of a segment takes to grow, and what a crash loses. */
export const segmentBytesMax = 32 * 1024 * 1024;
const trimmedBytesMin = 256 * 1024;
const segmentTermsMax = 500_000;
const columnValuesMax = 2 * segmentDocumentsMax;
const lengthScale = 2 ** 64;

export class Contents {
  /** Each change makes a new list. */
  segments: readonly Segment[] = [];
  lastFailure: { readonly key: Bytes; readonly reason: string } | undefined;
  readonly definition: IndexDefinition;
  readonly graphs: FieldGraphs;
  readonly #options: ContentsOptions;
  /** The upper half of a location is a position here, and the lower one a document. */
  #places: readonly (Segment | undefined)[] = [];
  readonly #keys: KeyTable;
  #writer: SegmentWriter | undefined;
  #lastRemoval: Removal = {};
  #removalCount = 0;
  #indexedCount = 0;
  #failedCount = 0;
  #totalLength = 0;
  /** Times `lengthScale`. A sum of floats would depend on the documents that were removed. */
  #scaledLength = 0n;
  #isPutting = false;
  #sealedBytes = 0;

  constructor(options: ContentsOptions) {
    this.#options = options;
    this.definition = options.definition;
    this.graphs = options.graphs;
    this.#keys = new KeyTable(options.seed, (location, bytes, length) =>
      this.#places[location >>> 16]!.documents.keys.equals(location & 0xffff, bytes, length),
    );
  }

  get byteLength(): number {
    const openBytes = this.#writer?.segment.byteLength ?? 0;
    return this.#sealedBytes + openBytes + this.#keys.byteLength + this.graphs.byteLength;
  }

  get view(): ContentsView {
    return {
      segments: this.segments,
      lastCount: this.segments.at(-1)?.documents.count ?? 0,
      removalCount: this.#removalCount,
      lastRemoval: this.#lastRemoval,
      places: this.#places,
      indexedCount: this.#indexedCount,
      failedCount: this.#failedCount,
      totalLength: this.#totalLength,
      present: this,
    };
  }

  get removalCount(): number {
    return this.#removalCount;
  }

  /** The location of the key's document. */
  locate(key: Bytes): number | undefined {
    return this.#keys.get(key);
  }

  /** A sealed segment of which at least half is removed, or whose vectors belong in a graph. */
  get obsoleteSegment(): Segment | undefined {
    return this.segments.find((each) => {
      const { currentCount, count } = each.documents;
      return (
        each !== this.#writer?.segment &&
        (2 * currentCount <= count || this.graphs.isOutdated(each))
      );
    });
  }

  /** A sealed segment that is worth indexing again when memory is short. */
  get wastefulSegment(): Segment | undefined {
    return this.segments.find((each) => {
      const { currentCount, count } = each.documents;
      return each !== this.#writer?.segment && 8 * currentCount <= 7 * count;
    });
  }

  /** Seals the open segment unless it is small, to free its spare capacity. Not during `put`. */
  *trim(): Work {
    const open = this.#writer?.segment;
    if (open !== undefined && open.byteLength >= trimmedBytesMin) yield* this.#seal(open);
  }

  /** Not during `put`, and not before all saved segments are adopted. */
  *growGraphs(isComplete: boolean): Task {
    this.#assertIdle();
    yield* this.graphs.grow(this.segments, this.#indexedCount, isComplete);
    const open = this.#writer?.segment;
    if (open !== undefined && this.graphs.isOutdated(open)) yield* this.#seal(open);
  }

  /** Whether it has this version of the key. */
  has({ key, id, version }: KeyFacts): boolean {
    const location = this.#keys.get(key);
    if (location === undefined) return false;
    return isVersion(this.#places[location >>> 16]!, location & 0xffff, id, version);
  }

  /** One call at a time. The key's old document stays until the new one is complete. */
  *put(extract: Extract): Work {
    this.#assertIdle();
    this.#isPutting = true;
    if (this.#writer !== undefined && this.#isDueForSealing(this.#writer.segment)) {
      yield* this.#seal(this.#writer.segment);
    }
    const writer = this.#writer ?? this.#open();
    const { key, texts, language, payload } = extract;
    let outcome: number = texts === undefined ? outcomes.filteredOut : outcomes.indexed;
    try {
      if (texts instanceof SearchError) throw texts;
      const values = texts && (yield* valuesOf(this.#options.definition, texts));
      if (values) yield* writer.write(values, language, payload);
    } catch (error) {
      if (!(error instanceof SearchError)) throw error;
      this.lastFailure = { key, reason: error.message };
      outcome = outcomes.failed;
    }
    this.#isPutting = false;
    const document = writer.commit(extract, outcome);
    this.#count(writer.segment, document, 1);
    this.#removeAt(this.#keys.set(key, (writer.place << 16) | document));
  }

  remove(key: Bytes): void {
    this.#assertIdle();
    this.#removeAt(this.#keys.delete(key));
  }

  /** Adds a saved segment, but only the documents whose keys have not changed since. */
  *adopt(segment: Segment, factsOf: (key: Bytes) => KeyFacts | undefined): Work {
    const { documents } = segment;
    const place = this.#takePlace(segment);
    this.segments = [segment, ...this.segments];
    this.#sealedBytes += segment.byteLength;
    for (let document = 0; document < documents.count; document++) {
      const key = documents.keys.at(document);
      const facts = factsOf(key);
      // The reason for a failure is not saved.
      const location = (place << 16) | document;
      const isValid =
        facts !== undefined &&
        isVersion(segment, document, facts.id, facts.version) &&
        documents.get(document, columns.outcome) !== outcomes.failed &&
        segment.claim(document, location);
      this.#count(segment, document, 1);
      this.#removeAt(isValid ? this.#keys.set(key, location) : location);
      if (document % 256 === 255) yield;
    }
  }

  #assertIdle(): void {
    assert(!this.#isPutting, 'A document is half written');
  }

  #open(): SegmentWriter {
    const { definition, seed } = this.#options;
    const segment = new Segment(seed, definition);
    this.#writer = new SegmentWriter(segment, definition, this.graphs, this.#takePlace(segment));
    this.segments = [...this.segments, segment];
    return this.#writer;
  }

  #takePlace(segment: Segment): number {
    const free = this.#places.indexOf(undefined);
    const place = free < 0 ? this.#places.length : free;
    this.#places = this.#places.toSpliced(place, 1, segment);
    return place;
  }

  #isDueForSealing(segment: Segment): boolean {
    const { count, currentCount } = segment.documents;
    if (count >= (this.#options.segmentDocumentsMax ?? segmentDocumentsMax)) return true;
    // A few keys that change often would fill it with removed documents.
    if (count >= 1024 && 4 * currentCount < count) return true;
    if (segment.dictionary.terms.count >= segmentTermsMax) return true;
    for (const column of segment.numbers.values()) if (column.count >= columnValuesMax) return true;
    return segment.byteLength >= segmentBytesMax;
  }

  *#seal(segment: Segment): Work {
    yield* segment.seal();
    this.#writer = undefined;
    this.#sealedBytes += segment.byteLength;
    const { count, currentCount } = segment.documents;
    if (2 * currentCount > count && !this.graphs.isOutdated(segment))
      this.#options.onSealed(segment);
  }

  #removeAt(location: number | undefined): void {
    if (location === undefined) return;
    const segment = this.#places[location >>> 16]!;
    segment.remove(location & 0xffff, ++this.#removalCount);
    this.#count(segment, location & 0xffff, -1);
    this.#lastRemoval.next = { segment, document: location & 0xffff };
    this.#lastRemoval = this.#lastRemoval.next;
    if (segment.documents.currentCount === 0) this.#drop(segment);
  }

  #drop(segment: Segment): void {
    if (segment === this.#writer?.segment) this.#writer = undefined;
    else this.#sealedBytes -= segment.byteLength;
    this.#places = this.#places.map((each) => (each === segment ? undefined : each));
    this.segments = this.segments.filter((each) => each !== segment);
    this.#options.onDropped(segment);
  }

  #count({ documents }: Segment, document: number, sign: 1 | -1): void {
    const outcome = documents.get(document, columns.outcome);
    if (outcome === outcomes.indexed) this.#indexedCount += sign;
    if (outcome === outcomes.failed) this.#failedCount += sign;
    const length = documents.get(document, columns.length);
    if (length === 0) return;
    this.#scaledLength += BigInt(sign * Math.round(length * lengthScale));
    this.#totalLength = Number(this.#scaledLength) / lengthScale;
  }
}

export function isVersion(
  segment: Segment,
  document: number,
  id: number,
  version: number,
): boolean {
  const { documents } = segment;
  return (
    documents.get(document, columns.id) === id &&
    documents.get(document, columns.version) === version
  );
}
