// SORT and SORT_RO. https://redis.io/docs/latest/commands/sort/

import { Buffer } from 'node:buffer';
import {
  BulkWriter,
  type ErrorReply,
  errorReply,
  errors,
  type Reply,
} from '../../resp/internal.js';
import { parseInteger } from '../base/integers.js';
import { mapKeyOf } from '../base/map-key.js';
import * as arg from '../keyspace/command-api/argument-docs.js';
import { isWord } from '../keyspace/command-api/arguments.js';
import { unlessRemoved } from '../keyspace/command-api/event-rules.js';
import { commandRows } from '../keyspace/command-api/rows.js';
import {
  type DataCommand,
  firstKey,
  type KeySpec,
  unknownKeys,
} from '../keyspace/command-api/table.js';
import type { Keyspace } from '../keyspace/keyspace.js';
import { byBytes, byNumbers, ManyTexts } from '../memory/many-texts.js';
import { hashType } from '../types/hash/hash.js';
import { List, listType } from '../types/list/list.js';
import { PlainSet, setType } from '../types/set/set.js';
import { type SortedSet, sortedSetType } from '../types/sorted-set/sorted-set.js';
import { refusalOfPattern } from './sort-patterns.js';

const notNumbers = errorReply("ERR One or more scores can't be converted into double");

interface Options {
  by: Buffer | undefined;
  offset: number;
  /** Negative: all. */
  count: number;
  /** `#` is the element itself. */
  readonly get: Buffer[];
  isDescending: boolean;
  isAlphabetic: boolean;
  target: Buffer | undefined;
}

const star = 0x2a;

function parseOptions(
  keyspace: Keyspace,
  args: readonly Buffer[],
  mayStore: boolean,
): Options | ErrorReply {
  const options: Options = {
    by: undefined,
    offset: 0,
    count: -1,
    get: [],
    isDescending: false,
    isAlphabetic: false,
    target: undefined,
  };
  for (let i = 2; i < args.length; i++) {
    const option = args[i] as Buffer;
    const value = args[i + 1];
    if (isWord(option, 'asc')) options.isDescending = false;
    else if (isWord(option, 'desc')) options.isDescending = true;
    else if (isWord(option, 'alpha')) options.isAlphabetic = true;
    else if (isWord(option, 'limit') && args.length - i > 2) {
      const given = [value, args[i + 2]].map((text) => parseInteger(text as Buffer));
      if (given.includes(undefined)) return errors.notInteger;
      [options.offset, options.count] = given.map(Number) as [number, number];
      i += 2;
    } else if (value === undefined) {
      return errors.syntax;
    } else if (mayStore && isWord(option, 'store')) {
      options.target = value;
      i++;
    } else if (isWord(option, 'by')) {
      const refusal = refusalOfPattern(keyspace, 'BY', value, args[1] as Buffer);
      if (refusal !== undefined) return refusal;
      // A pattern without `*` turns sorting off, and a later one does not turn it on again.
      const isUnsorted =
        options.by?.includes(star) === false && keyspace.features.sortStaysUnsorted;
      if (!isUnsorted) options.by = value;
      i++;
    } else if (isWord(option, 'get')) {
      const refusal = refusalOfPattern(keyspace, 'GET', value, args[1] as Buffer);
      if (refusal !== undefined) return refusal;
      options.get.push(value);
      i++;
    } else {
      return errors.syntax;
    }
  }
  return options;
}

/** The elements that the client wants, in the order that it wants. */
interface Chosen {
  readonly texts: ManyTexts;
  /** Their numbers among the texts. */
  readonly order: Uint32Array;
}

function choose(
  keyspace: Keyspace,
  value: List | PlainSet | SortedSet,
  options: Options,
): Chosen | ErrorReply {
  const { by, isDescending } = options;
  const start = Math.min(Math.max(0, options.offset), value.count);
  const end = options.count < 0 ? value.count : Math.min(value.count, start + options.count);
  const isSorted = by === undefined || by.includes(star);
  // A set has no order. As in Redis, it is sorted when it is stored or given to a script.
  const isForScript = keyspace.isInScript && keyspace.features.sortOrdersSetsForScripts;
  const needsOrder = value instanceof PlainSet && (options.target !== undefined || isForScript);
  if (isSorted || needsOrder) {
    const texts = textsOf(keyspace, value, 0, value.count, false);
    const order = sorted(keyspace, texts, isSorted ? by : undefined, {
      isDescending,
      isAlphabetic: options.isAlphabetic || !isSorted,
    });
    return 'kind' in order ? order : { texts, order: order.subarray(start, end) };
  }
  if (value instanceof PlainSet) {
    const texts = textsOf(keyspace, value, 0, value.count, false);
    const order = Uint32Array.from({ length: texts.count }, (_, at) => at);
    return { texts, order: (isDescending ? order.reverse() : order).subarray(start, end) };
  }
  const texts = textsOf(keyspace, value, start, end, isDescending);
  return { texts, order: Uint32Array.from({ length: texts.count }, (_, at) => at) };
}

function sorted(
  keyspace: Keyspace,
  texts: ManyTexts,
  pattern: Buffer | undefined,
  { isDescending, isAlphabetic }: Pick<Options, 'isDescending' | 'isAlphabetic'>,
): Uint32Array | ErrorReply {
  keyspace.budget.spend(keyspace.budget.prices.sortedElement * texts.count);
  let weights = texts;
  /** Elements whose weight is missing come first. */
  const isThere = new Uint8Array(texts.count).fill(1);
  if (pattern !== undefined) {
    weights = new ManyTexts();
    for (let at = 0; at < texts.count; at++) {
      const weight = lookUp(keyspace, pattern, texts.at(at));
      if (weight === null) isThere[at] = 0;
      keyspace.budget.write(weight?.length ?? 0);
      weights.add(weight ?? noText);
    }
  }
  if (isAlphabetic) {
    return byBytes(weights, isDescending, (a, b) => {
      return (isThere[a] as number) - (isThere[b] as number) || weights.compare(a, b);
    });
  }
  const numbers = new Float64Array(texts.count);
  for (let at = 0; at < texts.count; at++) {
    const number = weights.lengthAt(at) === 0 ? 0 : weights.numberAt(at);
    if (number === undefined) return notNumbers;
    numbers[at] = number;
  }
  return byNumbers(numbers, isDescending, (a, b) => texts.compare(a, b));
}

/** Copies of the elements from one place up to another, or of those as far from the other end. */
function textsOf(
  { budget }: Keyspace,
  value: List | PlainSet | SortedSet,
  first: number,
  end: number,
  isBackwards: boolean,
): ManyTexts {
  const texts = new ManyTexts();
  // Sorting takes less memory than an object for each element.
  budget.copy(0, end - first);
  const add = (bytes: Uint8Array, from: number, to: number): void => {
    budget.write(to - from);
    texts.add(bytes, from, to);
  };
  if (first === end) return texts;
  if (value instanceof List) {
    const index = isBackwards ? value.count - 1 - first : first;
    value.addRange({ add }, index, end - first, isBackwards);
  } else if (value instanceof PlainSet) {
    value.visit(add);
  } else {
    const { count } = value;
    const [from, to] = isBackwards ? [count - end, count - first] : [first, end];
    value.visitStored(from, to, isBackwards, add);
  }
  return texts;
}

/** The string, or `->field` of the hash, whose name is the pattern with the element for its `*`. */
function lookUp(keyspace: Keyspace, pattern: Buffer, element: Buffer): Buffer | null {
  if (pattern.length === 1 && pattern[0] === 0x23) return element;
  const at = pattern.indexOf(star);
  if (at < 0) return null;
  keyspace.budget.spend(keyspace.budget.prices.patternLookup);
  keyspace.budget.handle(pattern.length + element.length);
  const arrow = pattern.indexOf('->', at + 1);
  const hasField = arrow >= 0 && arrow + 2 < pattern.length;
  const end = hasField ? arrow : pattern.length;
  const name = Buffer.concat([pattern.subarray(0, at), element, pattern.subarray(at + 1, end)]);
  if (!hasField) return keyspace.strings.read(name) ?? null;
  const field = keyspace.read(name, hashType)?.get(pattern.subarray(arrow + 2));
  if (field === undefined) return null;
  keyspace.budget.copy(field.length);
  return Buffer.from(field);
}

function sort(mayStore: boolean): DataCommand['run'] {
  return (keyspace, args): Reply => {
    const options = parseOptions(keyspace, args, mayStore);
    if ('kind' in options) return options;
    const types = [listType, setType, sortedSetType];
    const value = keyspace.readOneOf<List | PlainSet | SortedSet>(args[1] as Buffer, types);
    if (value === null) return errors.wrongType;
    const { get, target } = options;
    const chosen = value === undefined ? noElements : choose(keyspace, value, options);
    if ('kind' in chosen) return chosen;
    const isItself = get.length === 0;
    if (target !== undefined) {
      return store(keyspace, target, isItself ? eachOf(chosen) : lookUpEach(keyspace, get, chosen));
    }
    if (!isItself) return [...lookUpEach(keyspace, get, chosen)];
    const elements = new BulkWriter(keyspace.budget);
    const add = (bytes: Buffer, from: number, to: number): void => elements.add(bytes, from, to);
    for (const at of chosen.order) chosen.texts.visit(at, add);
    return elements.reply('array');
  };
}

function* eachOf({ texts, order }: Chosen): Iterable<Buffer> {
  for (const at of order) yield texts.at(at);
}

/**
 * The values that the patterns name, for one element after the other. Each pattern is looked up
 * once.
 */
function* lookUpEach(
  keyspace: Keyspace,
  patterns: readonly Buffer[],
  chosen: Chosen,
): Iterable<Buffer | null> {
  const texts = patterns.map(mapKeyOf);
  const places = new Map([...new Set(texts)].map((text, place) => [text, place]));
  const order = texts.map((text) => places.get(text) as number);
  const different = [...new Map(texts.map((text, at) => [text, patterns[at]!])).values()];
  for (const element of eachOf(chosen)) {
    keyspace.budget.copy(0, different.length);
    const found = different.map((pattern) => lookUp(keyspace, pattern, element));
    for (const place of order) yield found[place] as Buffer | null;
  }
}

/**
 * The key keeps its old value until the list is complete, because patterns may name this key, too.
 * A missing value is stored as an empty element.
 */
function store(keyspace: Keyspace, name: Buffer, elements: Iterable<Buffer | null>): number {
  const list = keyspace.create(name, listType);
  list.pushEach(withoutMissing(elements));
  const { count } = list;
  keyspace.putInPlace(list);
  return count;
}

function* withoutMissing(elements: Iterable<Buffer | null>): Iterable<Buffer> {
  for (const element of elements) yield element ?? noText;
}

const noText = Buffer.alloc(0);
const noElements: Chosen = { texts: new ManyTexts(), order: new Uint32Array(0) };

const patternKeys: KeySpec = unknownKeys(
  'The elements complete the names of keys that BY and GET give',
  () => [],
  'RO',
  'access',
);

/** The last STORE counts, as it does when the options are read. */
const storeKey: KeySpec = unknownKeys(
  'STORE may stand anywhere among the options',
  (args) => {
    let place = 0;
    for (let i = 2; i < args.length - 1; i++) {
      const option = args[i] as Buffer;
      if (isWord(option, 'limit')) i += 2;
      else if (isWord(option, 'by') || isWord(option, 'get')) i++;
      else if (isWord(option, 'store')) place = ++i;
    }
    return place === 0 ? [] : [place];
  },
  'OW',
  'update',
);

/** A BY without a star only says that nothing is sorted. */
function readsOtherKeys(args: readonly Buffer[]): number {
  for (let i = 2; i < args.length - 1; i++) {
    const option = args[i] as Buffer;
    if (isWord(option, 'limit')) i += 2;
    else if (isWord(option, 'store')) i++;
    else if (isWord(option, 'get')) return i;
    else if (isWord(option, 'by') && (args[++i] as Buffer).includes(star)) return i - 1;
  }
  return 0;
}

const sortArguments: readonly arg.Argument[] = [
  arg.key(),
  arg.pattern('by-pattern', {
    keySpecIndex: 1,
    token: 'BY',
    displayText: 'pattern',
    ...arg.optional,
  }),
  arg.limit(),
  arg.pattern('get-pattern', {
    keySpecIndex: 1,
    token: 'GET',
    displayText: 'pattern',
    flags: ['optional', 'multiple', 'multiple_token'],
  }),
  arg.oneOfTokens('order', ['ASC', 'DESC'], arg.optional),
  { ...arg.token('ALPHA', arg.optional), name: 'sorting' },
];

const facts = {
  arity: -2,
  readsOtherKeys,
  group: 'generic',
  applyVersion: 2,
  complexity: 'O(N log N) for N elements in the key; O(N) when they need not be sorted',
} as const;

export const sortCommands = commandRows(facts, [
  {
    name: 'sort',
    arguments: [
      ...sortArguments,
      arg.key('destination', { token: 'STORE', keySpecIndex: 2, ...arg.optional }),
    ],
    flags: ['write', 'denyoom'],
    categories: ['@write', '@set', '@sortedset', '@list', '@slow', '@dangerous'],
    keySpecs: [firstKey('RO', 'access'), patternKeys, storeKey],
    since: '1.0.0',
    summary: 'Sort a list, or a set of either type, and return or store the result.',
    run: sort(true),
    keyEvents: unlessRemoved('sortstore'),
  },
  {
    name: 'sort_ro',
    arguments: sortArguments,
    flags: ['readonly'],
    categories: ['@read', '@set', '@sortedset', '@list', '@slow', '@dangerous'],
    keySpecs: [firstKey('RO', 'access'), patternKeys],
    since: '7.0.0',
    summary: 'Sort a list, or a set of either type, and return the result.',
    run: sort(false),
  },
]);
