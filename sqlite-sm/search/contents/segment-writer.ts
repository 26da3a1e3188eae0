// Appends documents to a segment, one at a time. Queries see a document once it is committed.

import assert from 'node:assert/strict';
import type { Work } from '../../base/work.js';
import { grown } from '../base/arrays.js';
import type { Bytes } from '../base/bytes.js';
import {
  type Field,
  type IndexDefinition,
  isShapeField,
  type TagField,
  type TextField,
  type VectorField,
} from '../schema/definition.js';
import type { Shape } from '../shapes/geometry.js';
import { lowerCase } from '../text/case.js';
import { soundOf } from '../text/sounds.js';
import { hasSlowStemmer, stemOf } from '../text/stems.js';
import { stopWordsOf } from '../text/stop-words.js';
import { tagsOf } from '../text/tags.js';
import { Words } from '../text/words.js';
import { VectorColumn } from '../vectors/column.js';
import { spaces } from './dictionary.js';
import { DocumentTerms } from './document-terms.js';
import type { Extract, FieldValues } from './field-values.js';
import { GraphColumn, type GraphsByField } from './graph-column.js';
import { NumberColumn } from './number-column.js';
import { allFields, fieldBit, frequencyOf } from './postings.js';
import { payloadField, type Segment, segmentDocumentsMax } from './segment.js';
import { ShapeColumn } from './shape-column.js';
import { tokenBits } from './tokens.js';

/** Strings are sorted by so many of their first bytes. */
const sortKeyBytesMax = 1024;
/** A step is a term, a number or 16 bytes of text, and takes some microseconds at most. */
const stepsPerYield = 256;
const stepsPerSlowlyStemmedByte = 2;

/** In `#stems`, besides the terms of stems plus one. */
const unknown = 0;
const noStem = -1;
const stopWord = -2;
/** It is no stop word, and no field has needed its stem so far. */
const notStemmed = -3;

/** The key by which a value of a text or tag field is sorted. */
export function sortKeyOf({ isSortable, isUnnormalized }: Field, value: Bytes): Bytes {
  const start = value.slice(0, sortKeyBytesMax);
  return isSortable && !isUnnormalized ? lowerCase(start) : start;
}

export class SegmentWriter {
  readonly segment: Segment;
  readonly place: number;
  readonly #definition: IndexDefinition;
  readonly #graphs: GraphsByField;
  readonly #stopWords: ReadonlySet<Bytes>;
  #stopWordBytesMax = 0;
  readonly #terms: DocumentTerms;
  readonly #words = new Words();
  /** By the term of a word: its stem in the language of the index. */
  #stems: Int32Array = new Int32Array(0);
  /** Since the last yield. */
  #steps = 0;
  /** Of the document that is being written. */
  #document = 0;
  #length = 0;

  /** `place`: as in `Contents`. The labels in graphs are the locations of documents. */
  constructor(segment: Segment, definition: IndexDefinition, graphs: GraphsByField, place: number) {
    this.#graphs = graphs;
    this.place = place;
    this.segment = segment;
    this.#definition = definition;
    this.#stopWords = stopWordsOf(definition);
    for (const { length } of this.#stopWords) {
      this.#stopWordBytesMax = Math.max(this.#stopWordBytesMax, length);
    }
    this.#terms = new DocumentTerms(definition);
  }

  /** Writes the fields of the next document. `commit` follows. */
  *write(all: readonly (FieldValues | undefined)[], language: string, payload?: Bytes): Work {
    const { fields } = this.#definition;
    assert(all.length === fields.length, 'Each field has its values');
    for (let at = 0; at < fields.length; at++) {
      const [field, values] = [fields[at]!, all[at]];
      if (values === undefined && field.indexesMissing) this.#addTerm(spaces.missing(at), '');
      if (values === undefined || values.length === 0) continue;
      if (isShapeField(field)) {
        const { shapes } = this.segment;
        if (!shapes.has(at)) shapes.set(at, new ShapeColumn());
        shapes.get(at)!.add(this.#document, values[0] as Shape);
        yield;
        continue;
      }
      if (field.type !== 'TEXT' && field.type !== 'TAG') {
        for (let next = 0; next < values.length;) {
          next = this.#addNumbers(at, field, values, next);
          if (next < values.length) yield;
        }
        continue;
      }
      const texts = values as readonly Bytes[];
      if (field.isSortable) this.#addSortKey(at, sortKeyOf(field, texts[0]!));
      if (field.isSortable && this.#isPauseDueAfter(texts[0]!.length)) yield* this.#pause();
      for (const text of field.isUnindexed ? [] : texts) {
        if (field.type === 'TAG') yield* this.#addTags(at, field, text);
        else {
          this.#beginText(at, field, text, language);
          while (this.#addWords(at, field, language)) yield* this.#pause();
        }
        if (this.#isPauseDueAfter(text.length)) yield* this.#pause();
      }
    }
    if (payload !== undefined) {
      this.#addSortKey(payloadField, payload);
      if (this.#isPauseDueAfter(payload.length)) yield* this.#pause();
    }
    while (this.#terms.moveTo(this.segment.postings, this.#document)) yield;
  }

  /** Returns the number of the document. */
  commit(extract: Extract, outcome: number): number {
    assert(!this.segment.isSealed && this.#document < segmentDocumentsMax, 'The segment is full');
    this.segment.documents.add(extract, {
      outcome,
      score: extract.score,
      length: this.#length,
      frequencyMax: this.#terms.frequencyMax,
      tokenEnd: this.segment.tokens.end,
    });
    this.#length = 0;
    this.#terms.frequencyMax = 0;
    return this.#document++;
  }

  *#pause(): Work {
    const { dictionary } = this.segment;
    if (dictionary.shouldGrow) yield* dictionary.grow();
    yield;
  }

  /** Counts the work for a text of this length. */
  #isPauseDueAfter(length: number): boolean {
    this.#steps += 1 + (length >>> 4);
    if (this.#steps < stepsPerYield) return false;
    this.#steps = 0;
    return true;
  }

  /** Adds some of the values, and returns where it goes on. */
  #addNumbers(at: number, field: Field, values: FieldValues, from: number): number {
    const { vectors } = this.segment;
    if (field.type === 'VECTOR') {
      if (!vectors.has(at)) vectors.set(at, this.#newColumn(at, field));
      const location = (this.place << 16) | this.#document;
      vectors.get(at)!.add(this.#document, values[from] as Uint8Array, location);
      return from + 1;
    }
    const numbers = values as readonly number[];
    const column = this.#columnOf(at);
    const end = Math.min(numbers.length, from + stepsPerYield);
    for (let next = from; next < end; next++) {
      if (field.type === 'NUMERIC') column.add(this.#document, numbers[next]!);
      else column.add(this.#document, numbers[next + 1]!, numbers[next++]!);
    }
    return end;
  }

  #newColumn(at: number, field: VectorField): VectorColumn | GraphColumn {
    const index = this.#graphs.get(at);
    if (index === undefined) return new VectorColumn(field);
    return new GraphColumn(
      field,
      index,
      this.segment.documents,
      this.#definition.keyType === 'JSON',
    );
  }

  #columnOf(field: number): NumberColumn {
    const { numbers } = this.segment;
    if (!numbers.has(field)) numbers.set(field, new NumberColumn());
    return numbers.get(field)!;
  }

  #addSortKey(field: number, key: Bytes): void {
    this.#columnOf(field).add(this.#document, this.segment.dictionary.addText(spaces.sortKey, key));
  }

  *#addTags(at: number, field: TagField, text: Bytes): Work {
    for (const tag of tagsOf(text, field)) {
      this.#addTerm(spaces.tag(at), tag);
      if (this.#isPauseDueAfter(tag.length)) yield* this.#pause();
    }
  }

  /** For a term without a position or a frequency. */
  #addTerm(space: number, text: Bytes): void {
    this.#terms.add(this.segment.dictionary.addText(space, text), allFields, 0);
  }

  #beginText(at: number, field: TextField, text: Bytes, language: string): void {
    this.segment.tokens.add(at, tokenBits.field);
    this.#words.reset(text, language, this.#definition);
    if (text !== '' || !field.indexesEmpty) return;
    this.#addOccurrence(this.segment.dictionary.addText(spaces.word, ''), 0, at, 0);
  }

  /** Returns false at the end of the text. */
  #addWords(at: number, field: TextField, language: string): boolean {
    const { dictionary } = this.segment;
    const words = this.#words;
    const frequency = frequencyOf(field.weight, this.#definition.isLegacy);
    const isUsual = language === this.#definition.language;
    do {
      if (!words.next()) return false;
      if (words.length === 0) return true;
      const word = dictionary.add(spaces.word, words.bytes, words.length);
      if (this.#isStopWord(word) && !words.isCharacter) continue;
      this.#addOccurrence(word, tokenBits.word, at, frequency);
      this.#length += frequency;
      if (words.isCharacter) {
        this.#addVariant(words.bigram, at, frequency);
        continue;
      }
      if (field.phonetic !== undefined) this.#addVariant(soundOf(words.word) ?? '', at, frequency);
      if (field.isUnstemmed) continue;
      const stem = isUsual ? this.#usualStemOf(word) : this.#stemOf(words.word, language);
      if (stem !== noStem) this.#addOccurrence(stem - 1, 0, at, frequency);
    } while (!this.#isPauseDueAfter(words.length));
    return true;
  }

  /** Adds a bigram or a phonetic code, unless it is empty, at the position of the last word. */
  #addVariant(text: Bytes, field: number, frequency: number): void {
    if (text === '') return;
    this.#addOccurrence(this.segment.dictionary.addText(spaces.stem, text), 0, field, frequency);
  }

  #isStopWord(word: number): boolean {
    if (word >= this.#stems.length) this.#stems = grown(this.#stems, word + 1);
    if (this.#stems[word] === unknown) {
      const isShort = this.#words.length <= this.#stopWordBytesMax;
      this.#stems[word] = isShort && this.#stopWords.has(this.#words.word) ? stopWord : notStemmed;
    }
    return this.#stems[word] === stopWord;
  }

  #usualStemOf(word: number): number {
    if (this.#stems[word] === notStemmed) {
      this.#stems[word] = this.#stemOf(this.#words.word, this.#definition.language);
    }
    return this.#stems[word]!;
  }

  #stemOf(word: Bytes, language: string): number {
    if (hasSlowStemmer(language)) this.#steps += stepsPerSlowlyStemmedByte * word.length;
    const stem = stemOf(word, language, this.#definition.isLegacy);
    return stem === undefined ? noStem : this.segment.dictionary.addText(spaces.stem, stem) + 1;
  }

  #addOccurrence(term: number, bits: number, field: number, frequency: number): void {
    const isFirst = this.#terms.add(term, fieldBit(field), frequency);
    this.segment.tokens.add(term, bits | (isFirst ? tokenBits.first : 0));
  }
}
