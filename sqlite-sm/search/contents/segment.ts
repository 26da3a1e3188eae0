// An inverted index of up to 65,536 documents, which are numbered in the order of their arrival.
//
//   dictionary   term ─▶ its number
//   postings     term ─▶ documents, with frequencies
//   bounds       common term ─▶ how much it can add to the scores in each block of documents
//   bitmaps      common term ─▶ a bit for each document
//   tokens       document ─▶ its terms in order: for phrases, and to count them out at a removal
//   numbers      field ─▶ values, by document and sorted
//   shapes       field ─▶ points and polygons, by document
//   vectors      field ─▶ vectors, or their nodes in the graph of the field
//
// Documents are only appended (segment-writer.ts) and marked as removed. A full segment is sealed,
// and can then be saved as it is.

import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { toBuffer } from '../../base/bytes.js';
import type { Work } from '../../base/work.js';
import { PartReader } from '../base/arrays.js';
import type { Bytes } from '../base/bytes.js';
import type { IndexDefinition, VectorField } from '../schema/definition.js';
import { textVersion } from '../text/words.js';
import { VectorColumn } from '../vectors/column.js';
import { BlockBounds } from './block-bounds.js';
import { Dictionary } from './dictionary.js';
import { columns, DocumentTable } from './document-table.js';
import { GraphColumn, type GraphsByField } from './graph-column.js';
import { NumberColumn } from './number-column.js';
import { Postings } from './postings.js';
import { ShapeColumn } from './shape-column.js';
import { TermBitmaps } from './term-bitmaps.js';
import { TokenReader, Tokens, tokenBits, tokenShift } from './tokens.js';

export const segmentDocumentsMax = 65_536;

/** Payloads are stored as the sort keys of this field, which no schema has. */
export const payloadField = -1;

/** It changes with the parts and with what is indexed. Segments of another format are rebuilt. */
function formatOf({ isLegacy, lacksExtensions, languageField }: IndexDefinition): string {
  const lacksLanguages = lacksExtensions && languageField !== undefined;
  return `${isLegacy ? 4 : lacksLanguages ? 5 : 6} ${textVersion}`;
}

interface Header {
  readonly format: string;
  readonly seed: number;
  readonly numberFields: readonly number[];
  /** Releases before 0.22.0 have none. */
  readonly shapeFields?: readonly number[];
  readonly vectorFields: readonly (readonly [
    field: number,
    partCount: number,
    isInGraph: boolean,
  ])[];
}

export class Segment {
  documents = new DocumentTable();
  dictionary: Dictionary;
  postings = new Postings();
  bounds = new BlockBounds();
  bitmaps: TermBitmaps | undefined;
  tokens = new Tokens();
  /** By field. A sortable text or tag field has the terms of its sort keys here. */
  readonly numbers = new Map<number, NumberColumn>();
  readonly shapes = new Map<number, ShapeColumn>();
  readonly vectors = new Map<number, VectorColumn | GraphColumn>();
  /** No document is added any more. */
  isSealed = false;
  readonly #format: string;
  readonly #seed: number;

  constructor(seed: number, definition: IndexDefinition) {
    this.#format = formatOf(definition);
    this.#seed = seed;
    this.dictionary = new Dictionary(seed);
  }

  /**
   * Undefined if it has another format, or a graph of it is lost. None of its documents is removed.
   */
  static from(
    definition: IndexDefinition,
    saved: readonly Uint8Array[],
    graphs: GraphsByField,
  ): Segment | undefined {
    const parts = new PartReader(saved);
    const header = JSON.parse(toBuffer(parts.take(Uint8Array)).toString()) as Header;
    if (header.format !== formatOf(definition)) return undefined;
    const segment = new Segment(header.seed, definition);
    segment.isSealed = true;
    segment.documents = DocumentTable.from(parts);
    segment.dictionary = Dictionary.from(header.seed, parts);
    segment.postings = Postings.from(parts);
    segment.bounds = BlockBounds.from(parts);
    segment.bitmaps = new TermBitmaps(segment.postings, segment.documents.count);
    segment.tokens = Tokens.from(parts);
    for (const field of header.numberFields) segment.numbers.set(field, NumberColumn.from(parts));
    for (const at of header.shapeFields ?? []) segment.shapes.set(at, ShapeColumn.from(parts));
    for (const [at, partCount, isInGraph] of header.vectorFields) {
      const [field, index] = [definition.fields[at] as VectorField, graphs.get(at)];
      if (!isInGraph) segment.vectors.set(at, VectorColumn.from(field, parts.takeMany(partCount)));
      else if (index === undefined) return undefined;
      else {
        const column = new GraphColumn(
          field,
          index,
          segment.documents,
          definition.keyType === 'JSON',
        );
        segment.vectors.set(at, column.restore(parts, partCount));
      }
    }
    return segment;
  }

  get byteLength(): number {
    const { documents, dictionary, postings, tokens } = this;
    let bytes = documents.byteLength + dictionary.byteLength + postings.byteLength;
    for (const column of this.numbers.values()) bytes += column.byteLength;
    for (const column of this.shapes.values()) bytes += column.byteLength;
    for (const column of this.vectors.values()) bytes += column.byteLength;
    return bytes + tokens.byteLength + this.bounds.byteLength + (this.bitmaps?.byteLength ?? 0);
  }

  tokensOf(document: number): TokenReader {
    const { documents, tokens } = this;
    const start = document === 0 ? 0 : documents.get(document - 1, columns.tokenEnd);
    return new TokenReader(tokens, start, documents.get(document, columns.tokenEnd));
  }

  payloadOf(document: number): Bytes | undefined {
    const column = this.numbers.get(payloadField);
    const term = column?.values[column.firstOf(document)];
    return term === undefined ? undefined : this.dictionary.terms.at(term);
  }

  /** For a document of a saved segment. Returns false if a graph lacks one of its vectors. */
  claim(document: number, location: number): boolean {
    for (const column of this.vectors.values()) {
      if (column instanceof GraphColumn && !column.claim(document, location)) return false;
    }
    return true;
  }

  /** As in `DocumentTable`. */
  remove(document: number, removalCount: number): void {
    const { liveCounts } = this.postings;
    for (const tokens = this.tokensOf(document); !tokens.isAtEnd;) {
      const token = tokens.next();
      if ((token & tokenBits.first) !== 0) liveCounts[token >>> tokenShift]!--;
    }
    for (const column of this.vectors.values()) {
      if (column instanceof GraphColumn) column.remove(document);
    }
    this.documents.remove(document, removalCount);
  }

  /** Frees the space for more documents. */
  *seal(): Work {
    this.isSealed = true;
    this.tokens.trim();
    yield;
    const inGraphs = [...this.vectors.values()].filter((each) => each instanceof GraphColumn);
    const ofFields = [...this.numbers.values(), ...this.shapes.values(), ...inGraphs];
    for (const part of [this.documents, this.dictionary, ...ofFields]) {
      part.trim();
      yield;
    }
    yield* this.postings.trim(this.dictionary.terms.count);
    yield* this.bounds.compute(this.postings, this.documents);
    this.bitmaps = new TermBitmaps(this.postings, this.documents.count);
  }

  /** Of a sealed segment. They never change. */
  parts(): Uint8Array[] {
    assert(this.isSealed, 'Only a sealed segment can be saved');
    const vectors = [...this.vectors].map(([field, column]) => [field, column.parts()] as const);
    const header: Header = {
      format: this.#format,
      seed: this.#seed,
      numberFields: [...this.numbers.keys()],
      shapeFields: [...this.shapes.keys()],
      vectorFields: vectors.map(([field, parts]) => [
        field,
        parts.length,
        this.vectors.get(field) instanceof GraphColumn,
      ]),
    };
    return [
      Buffer.from(JSON.stringify(header)),
      ...[this.documents, this.dictionary, this.postings].flatMap((each) => each.parts()),
      ...[this.bounds, this.tokens].flatMap((each) => each.parts()),
      ...[...this.numbers.values(), ...this.shapes.values()].flatMap((column) => column.parts()),
      ...vectors.flatMap(([, parts]) => parts),
    ];
  }
}
