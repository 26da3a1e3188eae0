// The reply to FT.EXPLAIN: a query as a tree, in the notation of Redis.

import type { Bytes } from '../base/bytes.js';
import { SearchError } from '../base/errors.js';
import type { IndexDefinition } from '../schema/definition.js';
import { combined, none } from './nodes.js';
import type { Near, ParsedQuery, Query, Range, TagTerm, Term } from './syntax.js';

/** Each word repeats the names of its fields, so a short query can have a long explanation. */
const explanationBytesMax = 4 * 1024 * 1024;

export function explain({ filter, nearest }: ParsedQuery, definition: IndexDefinition): Bytes {
  const writer = new Writer(definition);
  if (nearest === undefined) writer.query(filter);
  else {
    const { count, field, alias } = nearest;
    const text = `K=${count} nearest vectors in @${writer.nameOf(field)}${yielding(alias)}`;
    writer.block('VECTOR {', [filter], `} => {${text}}`);
  }
  return writer.text;
}

class Writer {
  text: Bytes = '';
  readonly #definition: IndexDefinition;
  #indent = '';

  constructor(definition: IndexDefinition) {
    this.#definition = definition;
  }

  nameOf(field: number): Bytes {
    return this.#definition.fields[field]!.name;
  }

  block(opening: Bytes, parts: readonly (Query | Bytes)[], closing: Bytes = '}'): void {
    const outer = this.#indent;
    this.#line(opening);
    this.#indent += '  ';
    for (const part of parts) {
      if (typeof part === 'string') this.#line(part);
      else this.query(part);
    }
    this.#indent = outer;
    this.#line(closing);
  }

  query(query: Query): void {
    switch (query.kind) {
      case 'all':
        return this.#line('<WILDCARD>');
      case 'none':
        return this.#line('<empty>');
      case 'and':
        return this.block('INTERSECT {', query.parts);
      case 'or':
        if (areTagsOfOneField(query.parts)) return this.#tags(query.parts);
        return this.block('UNION {', query.parts);
      case 'not':
        return this.block('NOT{', [query.part]);
      case 'optional':
        return this.block('OPTIONAL{', [query.part]);
      case 'weighted':
        return this.block('{', [query.part], `} => { $weight: ${query.weight}; }`);
      case 'near':
        return this.#near(query);
      case 'word':
      case 'stem': {
        const names = query.fields?.map((field) => this.nameOf(field)).join('|');
        const word = query.kind === 'stem' ? `+${textOf(query)}(expanded)` : textOf(query);
        return this.#line(names === undefined ? word : `@${names}:${word}`);
      }
      case 'tag':
        return this.#tags([query]);
      case 'range':
        return this.#range(query);
      case 'circle': {
        const center = `${decimal(query.longitude)},${decimal(query.latitude)}`;
        const name = this.nameOf(query.field);
        return this.#line(`GEO ${name}:{${center} --> ${decimal(query.meters)} m}`);
      }
      case 'shape':
        return this.#line(`GEOSHAPE ${this.nameOf(query.field)}:{${query.relation}}`);
      case 'vectorRange': {
        const text = `Vectors within ${query.radius} in @${this.nameOf(query.field)}`;
        return this.#line(`VECTOR {${text}${yielding(query.alias)}}`);
      }
      case 'missing':
        return this.#line(`ISMISSING{${this.nameOf(query.field)}}`);
    }
  }

  #near({ parts, slop, isInOrder }: Near): void {
    const words = parts.map((alternatives) => combined('or', alternatives) ?? none);
    if (slop === 0 && isInOrder) return this.block('EXACT {', words);
    const limit = Number.isFinite(slop) ? `$slop: ${slop}; ` : '';
    this.block('INTERSECT {', words, `} => { ${limit}$inorder: ${isInOrder}; }`);
  }

  #tags(tags: readonly TagTerm[]): void {
    this.block(`TAG:@${this.nameOf(tags[0]!.field)} {`, tags.map(textOf));
  }

  #range({ field, min, max, excludesMin, excludesMax }: Range): void {
    const lower = `${decimal(min)} ${excludesMin ? '<' : '<='}`;
    const upper = `${excludesMax ? '<' : '<='} ${decimal(max)}`;
    this.#line(`NUMERIC {${lower} @${this.nameOf(field)} ${upper}}`);
  }

  #line(line: Bytes): void {
    this.text += `${this.#indent}${line}\n`;
    if (this.text.length > explanationBytesMax) {
      throw new SearchError('The explanation of a query is limited to 4 MiB');
    }
  }
}

function areTagsOfOneField(parts: readonly Query[]): parts is readonly TagTerm[] {
  const [first] = parts;
  if (first?.kind !== 'tag') return false;
  return parts.every((part) => part.kind === 'tag' && part.field === first.field);
}

export function textOf({ text }: Term): Bytes {
  return typeof text === 'string' ? text || '""' : text.source;
}

function decimal(value: number): string {
  if (Number.isFinite(value)) return value.toFixed(6);
  return value < 0 ? '-inf' : 'inf';
}

function yielding(alias: Bytes | undefined): Bytes {
  return alias === undefined ? '' : `, yields distance as \`${alias}\``;
}
