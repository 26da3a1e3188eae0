// The columns of the first rows, and how each gets its value from a hit or its document.

import { type Bytes, shown } from '../base/bytes.js';
import type { Document } from '../base/document.js';
import { SearchError } from '../base/errors.js';
import {
  fieldsByName,
  keyProperty,
  loadedBytesMax,
  scalarOf,
  scoreProperty,
} from '../expressions/document-values.js';
import { RowBudget } from '../expressions/row-budget.js';
import { inLowerCase } from '../expressions/strings.js';
import { type Cell, JsonMatches, List, objectBytes } from '../expressions/values.js';
import type { Field, IndexDefinition } from '../schema/definition.js';
import { Columns, type Use } from './columns.js';
import { loadedFieldsMax, propertiesMax } from './limits.js';
import type { AggregateRequest } from './request.js';
import type { Row } from './rows.js';

/** A copy of what the pipeline needs of a document. */
export interface Loaded {
  /** What each read has returned. Undefined: the document is too large. */
  readonly texts: readonly (readonly Bytes[])[] | undefined;
  /** Roughly what it takes on V8's heap. */
  readonly byteLength: number;
}

interface Read {
  readonly position: number;
  /** Undefined: all fields. */
  readonly identifier: Bytes | undefined;
  convert(texts: readonly Bytes[]): Cell;
}

/** The key, the score, a value that the coordinator fills in, or the position of a distance. */
type HitValue = 'key' | 'score' | 'deferred' | number;

export class DocumentColumns extends Columns {
  readonly #fields: Map<Bytes, Field>;
  readonly #isJson: boolean;
  readonly #loadsAll: boolean;
  /** Dialect 3: a path gives an array of all its values. */
  readonly #returnsArrays: boolean;
  readonly #hitValues = new Map<Bytes, HitValue>([[keyProperty, 'key']]);
  readonly #copies: (readonly [position: number, value: Exclude<HitValue, 'deferred'>])[] = [];
  readonly #reads: Read[] = [];
  readonly #budget = new RowBudget();

  /** The first distance has position 0. */
  constructor(request: AggregateRequest, definition: IndexDefinition, yielded: readonly Bytes[]) {
    super();
    this.#fields = fieldsByName(definition);
    this.#isJson = definition.keyType === 'JSON';
    this.#loadsAll = request.loadsAll;
    this.#returnsArrays = this.#isJson && request.options.dialect >= 3;
    for (const name of request.deferred ?? []) this.#hitValues.set(name, 'deferred');
    for (const [at, name] of yielded.entries()) this.#addHitValue(name, at);
    if (request.addsScores) this.#addHitValue(scoreProperty, 'score');
    for (const { identifier, name } of request.loads) this.#add(name, identifier, false);
    if (request.loadsAll && !request.steps.some(({ kind }) => kind === 'group')) this.#addAll();
  }

  get needsDocuments(): boolean {
    return this.#reads.length > 0;
  }

  /** Loads a property that LOAD has not listed. */
  override positionOf(name: Bytes, use: Use): number {
    if (this.#canLoad(name, use)) this.#add(name, name, !this.#loadsAll);
    return super.positionOf(name, use);
  }

  #canLoad(name: Bytes, use: Use): boolean {
    if (this.#hitValues.has(name) || (this.#loadsAll && !this.#isJson)) return true;
    const field = this.#fields.get(name);
    if (field === undefined) return false;
    // `LOAD *` gives a JSON document only the property `$`. Redis refuses others in expressions.
    return !this.#loadsAll || use === 'argument' || field.isSortable === true;
  }

  #addHitValue(name: Bytes, value: HitValue): void {
    if (this.has(name)) return;
    this.#hitValues.set(name, value);
    this.#add(name, name, false);
  }

  #add(name: Bytes, identifier: Bytes, isImplicit: boolean): void {
    if (this.has(name)) return;
    const position = this.define(name);
    const hitValue = this.#hitValues.get(identifier);
    if (hitValue !== undefined) {
      if (hitValue !== 'deferred') this.#copies.push([position, hitValue]);
      return;
    }
    if (this.#reads.length >= propertiesMax) {
      throw new SearchError(`An aggregation may load at most ${propertiesMax} properties`);
    }
    const field = this.#fields.get(identifier);
    const isLowered = isImplicit && !this.#isJson && isNormalized(field);
    const convert = (texts: readonly Bytes[]): Cell => {
      if (texts.length === 0) return undefined;
      const value = isLowered
        ? inLowerCase(this.#budget.spendOn(texts[0]!))
        : scalarOf(texts[0]!, this.#isJson, field, this.#budget);
      return this.#returnsArrays ? new JsonMatches(`[${texts.join(',')}]`, value) : value;
    };
    this.#reads.push({ position, identifier: field?.identifier ?? identifier, convert });
  }

  #addAll(): void {
    const convert = (texts: readonly Bytes[]) =>
      new List(this.#returnsArrays ? [texts[0]!, `[${texts[1]}]`] : texts);
    this.#reads.push({ position: this.define(null), identifier: undefined, convert });
  }

  /** It only notes that a document is too large, because the document may never become a row. */
  load(document: Document): Loaded {
    const texts: (readonly Bytes[])[] = [];
    let byteLength = 0;
    for (const { identifier } of this.#reads) {
      let read = identifier === undefined ? document.readAll() : document.read(identifier);
      if (identifier === undefined) {
        if (read.length > 2 * loadedFieldsMax) return tooLarge;
      } else if (read.length > 1 && !this.#returnsArrays) read = [read[0]!];
      byteLength += objectBytes * (1 + read.length);
      if (byteLength <= loadedBytesMax) for (const text of read) byteLength += text.length;
      if (byteLength > loadedBytesMax) return tooLarge;
      texts.push(read);
    }
    return { texts, byteLength };
  }

  rowOf(
    key: Bytes,
    score: number,
    distances: readonly (number | undefined)[],
    loaded: Loaded | undefined,
  ): Row {
    this.#budget.reset();
    const cells = new Array<Cell>(this.names.length);
    for (const [position, value] of this.#copies) {
      cells[position] = value === 'key' ? key : value === 'score' ? score : distances[value];
    }
    for (let at = 0; at < this.#reads.length; at++) {
      const { texts } = loaded!;
      if (texts === undefined) throw tooLargeError(key);
      const { position, convert } = this.#reads[at]!;
      cells[position] = convert(texts[at]!);
    }
    return { cells, order: key };
  }
}

const tooLarge: Loaded = { texts: undefined, byteLength: 0 };

function tooLargeError(key: Bytes): SearchError {
  return new SearchError(
    `An aggregation may load at most ${loadedBytesMax} bytes and ${loadedFieldsMax} fields of a ` +
      `document, and \`${shown(key)}\` has more`,
  );
}

/**
 * Without LOAD, Redis takes the value of such a field from its sort key, which is in lower case.
 */
function isNormalized(field: Field | undefined): boolean {
  if (field?.isSortable !== true || field.isUnnormalized === true) return false;
  return field.type === 'TEXT' || (field.type === 'TAG' && field.isCaseSensitive !== true);
}
