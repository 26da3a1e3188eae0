// Copies from a key what its index needs.

import type { Work } from '../../base/work.js';
import type { Bytes } from '../base/bytes.js';
import { unquoted } from '../base/document.js';
import { SearchError } from '../base/errors.js';
import { LongRead } from '../base/long-read.js';
import { parseNumber } from '../base/numbers.js';
import type { KeyFacts } from '../contents/document-table.js';
import type { Extract } from '../contents/field-values.js';
import { compileKeyFilter } from '../expressions/key-filter.js';
import type { IndexDefinition } from '../schema/definition.js';
import { isLanguage } from '../text/stems.js';
import type { DocumentEntry, DocumentSource } from './document-source.js';
import type { StoredDocument } from './stored-document.js';

/** Of the indexed values of one document. They bound the size of a segment. */
const indexedBytesMax = 4 * 1024 * 1024;
const indexedValuesMax = 65_536;
const valueBytes = 32;
/** A payload is stored and compared without a pause. */
const payloadBytesMax = 64 * 1024;

type Values = Pick<Extract, 'texts' | 'language' | 'score' | 'payload' | 'byteLength'>;

export type Extracted = Extract | LongRead<Extract>;

export class Extractor {
  readonly #source: DocumentSource;
  readonly #definition: IndexDefinition;
  readonly #filter: ReturnType<typeof compileKeyFilter>;
  readonly #use = (document: StoredDocument): Values => this.#valuesOf(document);

  constructor(source: DocumentSource, definition: IndexDefinition) {
    this.#source = source;
    this.#definition = definition;
    this.#filter = compileKeyFilter(definition);
  }

  /** Undefined as for `DocumentSource.read`. */
  extract(key: Bytes, entry: DocumentEntry, timeMs: number): Extracted | undefined {
    let values: Values | LongRead<Values> | undefined;
    try {
      values = this.#source.read(key, entry, timeMs, this.#use);
    } catch (error) {
      if (!(error instanceof SearchError)) throw error;
      values = this.#without(error);
    }
    if (values === undefined) return undefined;
    const facts = this.#source.factsOf(key, entry);
    if (!(values instanceof LongRead)) return extractOf(facts, values);
    const { byteLength, run } = values;
    return new LongRead(byteLength, () => this.#finish(facts, run()));
  }

  *#finish(facts: KeyFacts, reading: Work<Values>): Work<Extract> {
    try {
      return extractOf(facts, yield* reading);
    } catch (error) {
      if (!(error instanceof SearchError)) throw error;
      return extractOf(facts, this.#without(error));
    }
  }

  #without(texts: SearchError | undefined): Values {
    return { texts, language: this.#definition.language, score: 0, byteLength: 0 };
  }

  #valuesOf(document: StoredDocument): Values {
    if (this.#filter?.(document) === false) return this.#without(undefined);
    const { fields, scoreField, isLegacy } = this.#definition;
    let [count, byteLength] = [0, 0];
    const texts = fields.map(({ type, identifier, isUnindexed, isSortable, indexesMissing }) => {
      if (isUnindexed && !isSortable) return [];
      const found =
        type === 'VECTOR' ? document.read(identifier) : document.readElements(identifier);
      // An empty array is like null: the field has no value, but is not missing.
      const mayBeEmptyArray = found.length === 0 && indexesMissing && document.isJson && !isLegacy;
      if (mayBeEmptyArray && document.read(identifier).length > 0) return ['null'];
      count += found.length;
      for (const text of found) byteLength += text.length;
      if (count <= indexedValuesMax && byteLength <= indexedBytesMax) return found;
      throw new SearchError('The indexed fields have more than 4 MiB or 65536 values');
    });
    const score = parseNumber(shortValue(document, scoreField));
    const payload = payloadOf(document, this.#definition);
    return {
      texts,
      payload,
      language: languageOf(document, this.#definition),
      score: score !== undefined && Number.isFinite(score) ? score : this.#definition.score,
      byteLength: byteLength + valueBytes * count + (payload?.length ?? 0),
    };
  }
}

export function languageOf(document: StoredDocument, definition: IndexDefinition): string {
  const language = shortValue(document, definition.languageField).toLowerCase();
  return isLanguage(language, definition) ? language : definition.language;
}

function payloadOf(document: StoredDocument, { payloadField }: IndexDefinition): Bytes | undefined {
  const value = payloadField === undefined ? undefined : document.read(payloadField)[0];
  if (value === undefined || (document.isJson && value === 'null')) return undefined;
  if (value.length > payloadBytesMax) throw new SearchError('The payload has more than 64 KiB');
  return document.isJson ? unquoted(value) : value;
}

function extractOf({ key, id, version, slot, expiresMs }: KeyFacts, values: Values): Extract {
  const { texts, language, score, payload, byteLength } = values;
  return { key, id, version, slot, expiresMs, texts, language, score, payload, byteLength };
}

/** Empty unless the document has it, and it may be a language or a number. */
function shortValue(document: StoredDocument, identifier: Bytes | undefined): Bytes {
  const [value = ''] = identifier === undefined ? [] : document.read(identifier);
  if (value.length > 64) return '';
  return document.isJson ? unquoted(value) : value;
}
