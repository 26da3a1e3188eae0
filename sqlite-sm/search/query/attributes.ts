// `=>{$name: value; …}` behind a clause.

import { type Bytes, shown } from '../base/bytes.js';
import { SearchError } from '../base/errors.js';
import { parseNumber } from '../base/numbers.js';
import type { IndexDefinition } from '../schema/definition.js';
import { soundPrefix } from '../text/sounds.js';
import { Fields } from './fields.js';
import { nearAtTop, type Proximity } from './proximity.js';
import type { Scanner } from './scanner.js';
import type { Query } from './syntax.js';

export interface Attribute {
  /** In lower case. */
  readonly name: Bytes;
  readonly value: Bytes;
}

/** Undefined, and takes nothing, if no attributes follow. */
export function readAttributes(scanner: Scanner): Attribute[] | undefined {
  if (!acceptArrow(scanner, '{')) return undefined;
  const attributes: Attribute[] = [];
  while (scanner.accept('$')) {
    const name = scanner.word().toLowerCase();
    scanner.expect(':');
    attributes.push({ name, value: readValue(scanner) });
    if (!scanner.accept(';')) break;
  }
  scanner.expect('}');
  return attributes;
}

/** Takes `=>` and the bracket behind it, or nothing. */
export function acceptArrow(scanner: Scanner, bracket: '{' | '['): boolean {
  if (scanner.peek() !== '=') return false;
  const { at } = scanner;
  scanner.at += 2;
  if (scanner.accept(bracket)) return true;
  scanner.at = at;
  return false;
}

/** A parameter, a name or a number. */
export function readValue(scanner: Scanner): Bytes {
  scanner.countItem();
  if (scanner.peekPunctuation() === '$') return scanner.parameter();
  const sign = scanner.acceptHere('-') ? '-' : '';
  const point = scanner.acceptHere('.') ? '.' : '';
  return sign + point + scanner.name();
}

/** `outer` has the options of the command, which attributes override. */
export function withAttributes(
  query: Query,
  attributes: readonly Attribute[],
  outer: Proximity,
  definition: IndexDefinition,
): Query {
  const hasSounds = Fields.of(definition).allText.phonetic.length > 0;
  let weight: number | undefined;
  let proximity: Proximity | undefined;
  for (const attribute of attributes) {
    const { name } = attribute;
    if (name === 'weight') weight = numberOf(attribute, (value) => value >= 0);
    else if (name === 'slop') {
      const slop = numberOf(attribute, (value) => Number.isInteger(value) && value >= -1);
      const { isInOrder } = proximity ?? outer;
      proximity = { slop: slop < 0 ? outer.slop : slop, isInOrder };
    } else if (name === 'inorder') {
      proximity = { slop: (proximity ?? outer).slop, isInOrder: booleanOf(attribute) };
    } else if (name !== 'phonetic') throw new SearchError(`Invalid attribute ${shown(name)}`);
    else if (!booleanOf(attribute)) query = hasSounds ? withoutSounds(query) : query;
    else if (!hasSounds) {
      throw new SearchError('$phonetic needs a field with PHONETIC');
    }
  }
  const part = proximity === undefined ? query : nearAtTop(query, proximity, definition);
  return weight === undefined ? part : { kind: 'weighted', weight, part };
}

/** Results of `withoutSounds`, so that repeated and nested attributes copy nothing again. */
const soundless = new WeakSet<Query>();

function withoutSounds(query: Query): Query {
  if (soundless.has(query)) return query;
  const copy = copyWithoutSounds(query);
  if (copy !== query) soundless.add(copy);
  return copy;
}

function copyWithoutSounds(query: Query): Query {
  const isKept = (part: Query): boolean =>
    part.kind !== 'stem' || !(part.text as Bytes).startsWith(soundPrefix);
  if (query.kind === 'near')
    return { ...query, parts: query.parts.map((all) => all.filter(isKept)) };
  if ('parts' in query) return { ...query, parts: query.parts.filter(isKept).map(withoutSounds) };
  return 'part' in query ? { ...query, part: withoutSounds(query.part) } : query;
}

export function numberOf(attribute: Attribute, isValid: (value: number) => boolean): number {
  const value = parseNumber(attribute.value);
  if (value === undefined || !Number.isFinite(value) || !isValid(value)) throw invalid(attribute);
  return value;
}

/** One of the choices, which are in lower case. */
export function choiceOf(attribute: Attribute, choices: readonly string[]): string {
  const value = attribute.value.toLowerCase();
  if (!choices.includes(value)) throw invalid(attribute);
  return value;
}

function booleanOf(attribute: Attribute): boolean {
  return ['true', '1'].includes(choiceOf(attribute, ['true', '1', 'false', '0']));
}

function invalid({ name, value }: Attribute): SearchError {
  return new SearchError(`Invalid value (${shown(value)}) for \`${shown(name)}\``);
}
