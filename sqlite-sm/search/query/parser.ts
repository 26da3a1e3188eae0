// The structure of a query. https://redis.io/docs/latest/develop/ai/search-and-query/query/
//
// From the loosest binding to the tightest:
//
//   dialects 2 to 4   KNN;  `|`;  intersection;  `-`, `~` and `@field:`;  attributes
//   dialect 1         `~`;  `-`;  intersection;  `@field:`;  `|`;  attributes;  a run of words
//
// Where a method returns undefined, it has read only stop words.

import { finish, type Work } from '../../base/work.js';
import { type Bytes, shown } from '../base/bytes.js';
import { SearchError, unsupported } from '../base/errors.js';
import type { IndexDefinition } from '../schema/definition.js';
import { acceptArrow, readAttributes, withAttributes } from './attributes.js';
import { Fields, type Reference, type Scope } from './fields.js';
import { all, combined, none } from './nodes.js';
import type { QueryOptions } from './options.js';
import { nearEverywhere } from './proximity.js';
import { readBrackets, readComparison } from './ranges.js';
import { Scanner } from './scanner.js';
import { readShapeClause } from './shape-clauses.js';
import type { ParsedQuery, Query } from './syntax.js';
import { readTagList } from './tag-list.js';
import { TextTerms } from './text-terms.js';
import { VectorClauses } from './vector-clauses.js';

/** Query builders put each further condition into another pair of parentheses. */
const depthMax = 128;

/** Parses with pauses, and leaves the results in `options`. Throws `SearchError`. */
export function* prepareQueries(
  texts: readonly Bytes[],
  definition: IndexDefinition,
  options: QueryOptions,
  synonyms?: QueryOptions['synonyms'],
): Work {
  options.synonyms = synonyms;
  options.prepared = [];
  for (const text of texts) {
    options.prepared.push({ text, query: yield* new Parser(text, definition, options).parse() });
  }
}

/** Returns what `prepareQueries` has left, or parses without a pause. Throws `SearchError`. */
export function parseQuery(
  text: Bytes,
  definition: IndexDefinition,
  options: QueryOptions,
): ParsedQuery {
  const prepared = options.prepared?.find((each) => each.text === text);
  return prepared?.query ?? finish(new Parser(text, definition, options).parse());
}

class Parser {
  readonly #scanner: Scanner;
  readonly #definition: IndexDefinition;
  readonly #options: QueryOptions;
  readonly #fields: Fields;
  readonly #terms: TextTerms;
  #vectorClauses: VectorClauses | undefined;
  #scope: Scope;
  /** Within `@field:`, dialect 2 has only words. */
  #isTextOnly = false;
  #depth = 0;

  constructor(text: Bytes, definition: IndexDefinition, options: QueryOptions) {
    this.#scanner = new Scanner(text, options, definition.isLegacy === true);
    this.#definition = definition;
    this.#options = options;
    this.#fields = Fields.of(definition);
    this.#terms = new TextTerms(this.#scanner, definition, options);
    this.#scope = this.#fields.allText;
  }

  get #vectors(): VectorClauses {
    this.#vectorClauses ??= new VectorClauses(this.#scanner, this.#fields);
    return this.#vectorClauses;
  }

  *parse(): Work<ParsedQuery> {
    const scanner = this.#scanner;
    const { inFields = [] } = this.#options;
    if (inFields.length > 0) this.#narrow(inFields.map((name) => this.#fields.positionOf(name)));
    if (scanner.peek() === '') return { filter: none };
    const query = this.#acceptStar() ? all : ((yield* this.#expression()) ?? none);
    const filter = nearEverywhere(query, this.#options, this.#definition);
    const nearest = acceptArrow(scanner, '[') ? this.#vectors.readNearest() : undefined;
    if (scanner.peek() !== '') throw scanner.error();
    return nearest === undefined ? { filter } : { filter, nearest };
  }

  /** Takes a `*` that is all of the query or of its parentheses. */
  #acceptStar(): boolean {
    const scanner = this.#scanner;
    if (scanner.peek() !== '*') return false;
    const start = scanner.at++;
    if (this.#isAtEnd()) return true;
    scanner.at = start;
    return false;
  }

  /** Whether no further operand follows. */
  #isAtEnd(): boolean {
    const next = this.#scanner.peek();
    return next === '' || next === ')' || next === '=';
  }

  // ---------------------------------------------------------------------------- operators

  #expression(): Work<Query | undefined> {
    return this.#scanner.isDialect1 ? this.#intersection('') : this.#union();
  }

  *#union(): Work<Query | undefined> {
    const parts: Query[] = [];
    do {
      const part = this.#scanner.isDialect1
        ? yield* this.#clause()
        : yield* this.#intersection('|');
      if (part !== undefined) parts.push(part);
    } while (this.#scanner.accept('|'));
    return combined('or', parts);
  }

  /** It also ends before each of the `operators`. */
  *#intersection(operators: string): Work<Query | undefined> {
    const parts: Query[] = [];
    do {
      const part = this.#scanner.isDialect1 ? yield* this.#union() : yield* this.#clause();
      if (part !== undefined) parts.push(part);
    } while (!this.#isAtEnd() && !(operators.includes(this.#scanner.current) && !this.#isAtWord()));
    return combined('and', parts);
  }

  *#clause(): Work<Query | undefined> {
    const scanner = this.#scanner;
    if (++this.#depth > depthMax) {
      throw new SearchError(`A query is limited to ${depthMax} levels of nesting`);
    }
    const first = scanner.peek();
    let query: Query | undefined;
    if (first === '~' || (first === '-' && !this.#isAtWord())) query = yield* this.#prefixed(first);
    else if (first === '@') query = this.#attributed(yield* this.#field());
    else if (first === '(') query = this.#attributed(yield* this.#group());
    else query = this.#attributed(this.#missing() ?? (yield* this.#text()));
    this.#depth--;
    if (scanner.isPauseDue()) yield;
    return query;
  }

  *#prefixed(operator: '-' | '~'): Work<Query | undefined> {
    this.#scanner.at++;
    const part = this.#scanner.isDialect1
      ? yield* this.#intersection(operator === '-' ? '-~"' : '~')
      : yield* this.#clause();
    return part && { kind: operator === '-' ? 'not' : 'optional', part };
  }

  *#group(): Work<Query | undefined> {
    const scanner = this.#scanner;
    scanner.at++;
    const isAll = !scanner.isDialect1 && !this.#isTextOnly && this.#acceptStar();
    const query = isAll ? all : yield* this.#expression();
    scanner.expect(')');
    return query;
  }

  #attributed(query: Query | undefined): Query | undefined {
    let attributes = readAttributes(this.#scanner);
    if (attributes === undefined || query === undefined) return query;
    if (query.kind === 'vectorRange') {
      [query, attributes] = this.#vectors.withAttributes(query, attributes);
    }
    return withAttributes(query, attributes, this.#options, this.#definition);
  }

  // ---------------------------------------------------------------------------- operands

  *#text(): Work<Query | undefined> {
    const scanner = this.#scanner;
    if (!scanner.isDialect1 || !this.#isAtPlainWord()) return yield* this.#terms.read(this.#scope);
    const parts: Query[] = [];
    do {
      const part = yield* this.#terms.read(this.#scope);
      if (part !== undefined) parts.push(part);
      if (scanner.isPauseDue()) yield;
      scanner.peek();
    } while (this.#isAtPlainWord());
    return combined('and', parts);
  }

  #isAtWord(): boolean {
    return this.#terms.wordEnd() > this.#scanner.at;
  }

  /** False for a prefix. */
  #isAtPlainWord(): boolean {
    const end = this.#terms.wordEnd();
    return end > this.#scanner.at && this.#scanner.text[end] !== '*';
  }

  /** Undefined, and takes nothing, if `ismissing(` does not follow. */
  #missing(): Query | undefined {
    const scanner = this.#scanner;
    const start = scanner.at;
    if (scanner.isDialect1 || this.#isTextOnly) return undefined;
    if (scanner.current !== 'i' && scanner.current !== 'I') return undefined;
    if (!scanner.acceptKeyword('ISMISSING') || !scanner.accept('(')) {
      scanner.at = start;
      return undefined;
    }
    const position = this.#fields.read(scanner).position!;
    scanner.expect(')');
    const { name, indexesMissing, isUnindexed } = this.#definition.fields[position]!;
    if (!indexesMissing) {
      throw new SearchError(
        `'ismissing' requires field '${shown(name)}' to be defined with 'INDEXMISSING'`,
      );
    }
    return isUnindexed ? none : { kind: 'missing', field: position };
  }

  *#field(): Work<Query | undefined> {
    const scanner = this.#scanner;
    const fields = this.#fields;
    if (this.#isTextOnly) throw scanner.error();
    const reference = fields.read(scanner);
    const next = scanner.peekPunctuation();
    if (next !== ':' && next !== '|') return readComparison(scanner, fields, reference);
    const references = [reference];
    while (scanner.accept('|')) {
      scanner.peek();
      references.push(fields.readName(scanner));
    }
    scanner.expect(':');
    if (references.length > 1) return yield* this.#inFields(references);
    if (scanner.accept('{')) return yield* this.#tags(reference);
    if (scanner.accept('[')) return yield* this.#brackets(reference);
    return (yield* this.#tagLists(reference)) ?? (yield* this.#inFields(references));
  }

  #tags(reference: Reference): Work<Query> {
    const field = this.#fields.typed(this.#scanner, reference, 'TAG');
    return readTagList(this.#scanner, reference.position!, field);
  }

  /** LangChain writes `{a|b}` as `({a}|{b})`. Undefined, and takes nothing, for other text. */
  *#tagLists(reference: Reference): Work<Query | undefined> {
    const scanner = this.#scanner;
    if (!scanner.acceptHere('({')) return undefined;
    const parts = [yield* this.#tags(reference)];
    while (scanner.accept('|')) {
      scanner.expect('{');
      parts.push(yield* this.#tags(reference));
    }
    scanner.expect(')');
    return combined('or', parts);
  }

  *#brackets(reference: Reference): Work<Query> {
    const scanner = this.#scanner;
    const isVector = !scanner.isDialect1 && scanner.acceptKeyword('VECTOR_RANGE');
    if (isVector) return this.#vectors.readRange(reference);
    const shape = yield* readShapeClause(scanner, this.#fields, reference);
    return shape ?? readBrackets(scanner, this.#fields, reference);
  }

  *#inFields(references: readonly Reference[]): Work<Query | undefined> {
    const scanner = this.#scanner;
    const outer = this.#scope;
    this.#narrow(references.map(({ position }) => position));
    this.#isTextOnly = !scanner.isDialect1;
    const query = scanner.isDialect1 ? yield* this.#union() : yield* this.#clause();
    this.#isTextOnly = false;
    this.#scope = outer;
    for (const reference of references) this.#fields.typed(scanner, reference, 'TEXT');
    return query;
  }

  #narrow(positions: readonly (number | undefined)[]): void {
    this.#scope = this.#fields.narrowed(this.#scope, positions);
    // Redis does not record the field of a word then.
    if (this.#scope.fields?.length !== 0 && this.#definition.options.includes('NOFIELDS')) {
      throw unsupported('Searching single text fields of an index with NOFIELDS');
    }
  }
}
