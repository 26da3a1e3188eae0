// Finds the fields that a query names.

import type { Bytes } from '../base/bytes.js';
import { SearchError } from '../base/errors.js';
import { type Field, type IndexDefinition, typeOf } from '../schema/definition.js';
import type { Scanner } from './scanner.js';

/** The text fields in which words are looked for. */
export interface Scope {
  /** Undefined: all. */
  readonly fields: readonly number[] | undefined;
  /** Those of them that have stems. */
  readonly stemmed: readonly number[] | undefined;
  /** Those of them that have PHONETIC. */
  readonly phonetic: readonly number[];
  readonly indexesEmpty: boolean;
}

/** A field as a query names it. */
export interface Reference {
  /** Undefined: the index has no such field. */
  readonly position: number | undefined;
  /** In the text of the query. */
  readonly offset: number;
}

type FieldOf<Type> = Extract<Field, { type: Type extends 'GEOSHAPE' ? 'GEO' : Type }>;

const cache = new WeakMap<IndexDefinition, Fields>();

export class Fields {
  readonly definition: IndexDefinition;
  readonly allText: Scope;
  readonly #positions: ReadonlyMap<Bytes, number>;
  /** For each field, the scope that has only it. */
  readonly #scopes: readonly Scope[];

  static of(definition: IndexDefinition): Fields {
    let fields = cache.get(definition);
    if (fields === undefined) {
      fields = new Fields(definition);
      cache.set(definition, fields);
    }
    return fields;
  }

  private constructor(definition: IndexDefinition) {
    this.definition = definition;
    const positions = [...definition.fields.keys()];
    this.#positions = new Map(definition.fields.map(({ name }, position) => [name, position]));
    this.#scopes = positions.map((position) => this.#scopeOf([position]));
    const { fields, stemmed, ...rest } = this.#scopeOf(positions);
    const isAllStemmed = stemmed?.length === fields?.length;
    this.allText = { fields: undefined, stemmed: isAllStemmed ? undefined : stemmed, ...rest };
  }

  positionOf(name: Bytes): number | undefined {
    return this.#positions.get(name);
  }

  /** Reads `@name`. */
  read(scanner: Scanner): Reference {
    scanner.peek();
    if (scanner.current !== '@') throw scanner.error();
    return this.readName(scanner);
  }

  /** Reads a name, with or without `@`. Only dialect 1 allows unknown ones. */
  readName(scanner: Scanner): Reference {
    const offset = scanner.at;
    scanner.countItem();
    scanner.acceptHere('@');
    const position = this.#positions.get(scanner.name());
    if (position === undefined && !scanner.isDialect1) throw scanner.error(offset, 'Unknown field');
    return { position, offset };
  }

  /** Undefined in dialect 1 if the field is unknown or has another type. Others throw. */
  typed<Type extends ReturnType<typeof typeOf>>(
    scanner: Scanner,
    { position, offset }: Reference,
    type: Type,
  ): FieldOf<Type> | undefined {
    const field = position === undefined ? undefined : this.definition.fields[position];
    if (field !== undefined && typeOf(field) === type) return field as FieldOf<Type>;
    if (scanner.isDialect1) return undefined;
    throw scanner.error(offset, `Expected a ${type} field`);
  }

  /** The part of `outer` that is among the positions. */
  narrowed(outer: Scope, positions: readonly (number | undefined)[]): Scope {
    const [only] = positions;
    if (outer === this.allText && positions.length === 1 && only !== undefined) {
      return this.#scopes[only]!;
    }
    const wanted = new Set(positions);
    const candidates = outer.fields ?? [...wanted].filter((each) => each !== undefined);
    return this.#scopeOf(candidates.filter((each) => wanted.has(each)).sort((a, b) => a - b));
  }

  #scopeOf(positions: readonly number[]): Scope {
    const fields: number[] = [];
    const stemmed: number[] = [];
    const phonetic: number[] = [];
    let indexesEmpty = false;
    for (const position of positions) {
      const field = this.definition.fields[position]!;
      if (field.type !== 'TEXT' || field.isUnindexed) continue;
      fields.push(position);
      if (!field.isUnstemmed) stemmed.push(position);
      if (field.phonetic !== undefined) phonetic.push(position);
      if (field.indexesEmpty) indexesEmpty = true;
    }
    return { fields, stemmed, phonetic, indexesEmpty };
  }
}

export function emptyNotIndexed(): SearchError {
  return new SearchError(
    'Use `INDEXEMPTY` in field creation in order to index and query for empty strings',
  );
}
