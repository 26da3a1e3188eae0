// KNN and VECTOR_RANGE.

import { type Bytes, shown } from '../base/bytes.js';
import { SearchError } from '../base/errors.js';
import { type Attribute, choiceOf, numberOf, readAttributes, readValue } from './attributes.js';
import type { Fields, Reference } from './fields.js';
import { readNumber } from './ranges.js';
import type { Scanner } from './scanner.js';
import type { Nearest, VectorRange } from './syntax.js';

const aliasBytesMax = 1024;

const checkCount = (attribute: Attribute) =>
  numberOf(attribute, (value) => Number.isInteger(value) && value > 0);

/** These trade recall for speed. Those that `tuningOf` does not read have no effect. */
const tuningChecks = new Map<Bytes, (attribute: Attribute) => void>([
  ['ef_runtime', checkCount],
  ['batch_size', checkCount],
  ['search_window_size', checkCount],
  ['search_buffer_capacity', checkCount],
  ['epsilon', (attribute) => numberOf(attribute, (value) => value > 0)],
  ['shard_k_ratio', (attribute) => numberOf(attribute, (value) => value > 0 && value <= 1)],
  ['hybrid_policy', (attribute) => choiceOf(attribute, ['batches', 'adhoc_bf'])],
  ['use_search_history', (attribute) => choiceOf(attribute, ['on', 'off', 'auto'])],
]);

/** The attributes are checked. */
export function tuningOf(
  attributes: readonly Attribute[],
  efName = 'ef_runtime',
): Pick<Nearest, 'ef' | 'policy'> {
  const ef = attributes.findLast(({ name }) => name === efName);
  const policy = attributes.findLast(({ name }) => name === 'hybrid_policy');
  return {
    ...(ef && { ef: checkCount(ef) }),
    ...(policy && { policy: policy.value.toLowerCase() as 'batches' | 'adhoc_bf' }),
  };
}

export class VectorClauses {
  readonly #scanner: Scanner;
  readonly #fields: Fields;
  readonly #aliases = new Set<Bytes>();

  constructor(scanner: Scanner, fields: Fields) {
    this.#scanner = scanner;
    this.#fields = fields;
  }

  /** `KNN count @field $vector name value …]` and its attributes. */
  readNearest(): Nearest {
    const scanner = this.#scanner;
    if (scanner.isDialect1 || !scanner.acceptKeyword('KNN')) throw scanner.error();
    const count = numberOf(
      { name: 'KNN', value: readValue(scanner) },
      (value) => Number.isSafeInteger(value) && value >= 0,
    );
    const reference = this.#fields.read(scanner);
    const { name, vamana } = this.#fields.typed(scanner, reference, 'VECTOR')!;
    const vector = this.#vector();
    const options: Attribute[] = [];
    while (!scanner.accept(']')) {
      const option = scanner.word().toLowerCase();
      const value = readValue(scanner);
      options.push({ name: option === 'as' ? 'yield_distance_as' : option, value });
    }
    const attributes = options.concat(readAttributes(scanner) ?? []);
    const { alias, others } = this.#sift(attributes);
    if (others.length > 0) throw new SearchError(`Invalid option \`${shown(others[0]!.name)}\``);
    const field = reference.position!;
    return {
      field,
      count,
      vector,
      alias: alias ?? this.#claim(`__${name}_score`),
      ...tuningOf(attributes, vamana && 'search_window_size'),
    };
  }

  /** `radius $vector]` behind VECTOR_RANGE. */
  readRange(reference: Reference): VectorRange {
    const scanner = this.#scanner;
    const radius = readNumber(scanner);
    const vector = this.#vector();
    scanner.expect(']');
    this.#fields.typed(scanner, reference, 'VECTOR');
    if (radius < 0) throw new SearchError(`Negative radius (${radius}) given in a range query`);
    return { kind: 'vectorRange', field: reference.position!, vector, radius, alias: undefined };
  }

  /** Applies the attributes that concern vectors, and returns the others. */
  withAttributes(range: VectorRange, attributes: readonly Attribute[]): [VectorRange, Attribute[]] {
    const { alias = range.alias, others } = this.#sift(attributes);
    return [{ ...range, alias }, others];
  }

  #vector(): Bytes {
    this.#scanner.peek();
    return this.#scanner.parameter();
  }

  #sift(attributes: readonly Attribute[]): { alias: Bytes | undefined; others: Attribute[] } {
    let alias: Bytes | undefined;
    const others: Attribute[] = [];
    for (const attribute of attributes) {
      const check = tuningChecks.get(attribute.name);
      if (check !== undefined) check(attribute);
      else if (attribute.name !== 'yield_distance_as') others.push(attribute);
      else if (alias !== undefined) throw new SearchError('Distance field was specified twice');
      else if (attribute.value.length > aliasBytesMax) {
        throw new SearchError('The name of a distance is limited to 1 KiB');
      } else alias = this.#claim(attribute.value);
    }
    return { alias, others };
  }

  #claim(alias: Bytes): Bytes {
    if (this.#fields.positionOf(alias) !== undefined) {
      throw new SearchError(`Property \`${shown(alias)}\` already exists in schema`);
    }
    if (this.#aliases.has(alias)) {
      throw new SearchError(`Property \`${shown(alias)}\` specified more than once`);
    }
    this.#aliases.add(alias);
    return alias;
  }
}
