// The commands that look for the nearest elements: VSIM and VLINKS.

import { Buffer } from 'node:buffer';
import {
  byProtocol,
  double,
  type ErrorReply,
  errorReply,
  mapReply,
  type Reply,
  wrongArity,
} from '../../../../resp/internal.js';
import type { Budget } from '../../../base/budget.js';
import { parseDouble } from '../../../base/doubles.js';
import { vectorPrices } from '../../../base/prices/types.js';
import type { Work } from '../../../base/work.js';
import * as arg from '../../../keyspace/command-api/argument-docs.js';
import { isWord } from '../../../keyspace/command-api/arguments.js';
import { bytesOf } from '../../../simd/rows.js';
import { Filter } from '../filter/filter.js';
import type { SetGraph } from '../graph.js';
import { hitsMax, Nearest, type Wanted } from '../nearest.js';
import { project, projectionSteps } from '../projection.js';
import { efMax, nameOf } from '../shape.js';
import type { VectorSet } from '../vector-set.js';
import { encode, Query, restoredVector, scoreOf, vectorEnd } from '../vectors.js';
import {
  dimensionMismatch,
  type GivenVector,
  inputMismatch,
  invalidVector,
  notFinite,
  parseVector,
  parseWithin,
  vectorArguments,
} from './arguments.js';
import { row } from './rows.js';
import { type Prepared, type Search, SearchRead, searchAtOnce } from './search-read.js';

interface Options {
  hasScores: boolean;
  hasAttributes: boolean;
  count: number;
  distanceMax: number;
  filter: Filter | undefined;
  isExact: boolean;
  ef: number | undefined;
  filterEf: number | undefined;
}

const syntaxError = errorReply('ERR syntax error in VSIM command');
const hitsBetweenPauses = 500;

function defaultOptions(): Options {
  return {
    hasScores: false,
    hasAttributes: false,
    count: 10,
    distanceMax: 2,
    filter: undefined,
    isExact: false,
    ef: undefined,
    filterEf: undefined,
  };
}

function* parseOptions(
  args: readonly Buffer[],
  start: number,
  budget: Budget,
): Work<Options | ErrorReply> {
  const options = defaultOptions();
  for (let at = start; at < args.length; at++) {
    const word = args[at]!;
    if (isWord(word, 'nothread')) continue;
    if (isWord(word, 'withscores')) options.hasScores = true;
    else if (isWord(word, 'withattribs')) options.hasAttributes = true;
    else if (isWord(word, 'truth')) options.isExact = true;
    else if (++at === args.length) return syntaxError;
    else if (isWord(word, 'filter')) {
      if (options.filter !== undefined) yield;
      options.filter = yield* Filter.parse(args[at]!, budget);
    } else if (isWord(word, 'count')) {
      options.count = parseWithin(args[at], 1, Number.POSITIVE_INFINITY) ?? 0;
      if (options.count === 0) return errorReply('ERR invalid COUNT');
    } else if (isWord(word, 'ef')) {
      options.ef = parseWithin(args[at], 1, efMax);
      if (options.ef === undefined) return errorReply('ERR invalid EF');
    } else if (isWord(word, 'filter-ef')) {
      options.filterEf = parseWithin(args[at], 1, Number.POSITIVE_INFINITY);
      if (options.filterEf === undefined) return errorReply('ERR invalid FILTER-EF');
    } else if (isWord(word, 'epsilon')) {
      budget.spend(args[at]!.length);
      const epsilon = parseDouble(args[at]!) ?? 0;
      if (epsilon <= 0) return errorReply('ERR invalid EPSILON');
      options.distanceMax = 2 * Math.fround(epsilon);
    } else return syntaxError;
  }
  return options;
}

/** As in Redis, the vector of an element is restored and then treated like any other. */
function givenVector(set: VectorSet, args: readonly Buffer[]): GivenVector | ErrorReply {
  const { budget } = set.data.owner;
  if (!isWord(args[2]!, 'ele')) return parseVector(args, 2, budget) ?? invalidVector;
  const element = set.find(args[3]!);
  if (element === undefined) return errorReply('ERR element not found in set');
  const { shape } = set.view;
  const { dimensions } = shape;
  budget.spend(dimensions);
  budget.spendFor('restoredDimension', dimensions);
  return { bytes: bytesOf(restoredVector(shape, element.value!)), dimensions, end: 4 };
}

function prepareSimilar(set: VectorSet, args: readonly Buffer[]): Reply | Prepared {
  const given = givenVector(set, args);
  if ('kind' in given) return given;
  const { shape } = set.view;
  if (given.dimensions === shape.dimensions || given.dimensions === shape.inputDimensions)
    return (graph, byteSteps) => findSimilar(set, given, args, graph, byteSteps);
  const mismatch = shape.inputDimensions === 0 ? dimensionMismatch : inputMismatch;
  return mismatch(given.dimensions, shape);
}

function* findSimilar(
  { view, data }: VectorSet,
  given: GivenVector,
  args: readonly Buffer[],
  graph: SetGraph | undefined,
  attributeByteSteps = 0,
): Work<Reply> {
  const { shape } = view;
  const { budget } = data.owner;
  const options = yield* parseOptions(args, given.end, budget);
  if ('kind' in options) return options;
  let vector = given.bytes;
  if (given.dimensions !== shape.dimensions) {
    budget.spend(projectionSteps(shape, budget));
    vector = yield* project(shape, view.matrix, vector);
  }
  const value = encode(shape, vector);
  if (value === undefined) return notFinite;
  const { count, distanceMax, filter } = options;
  const query = new Query(shape, value);
  const wanted = { query, count, distanceMax, filter, attributeByteSteps, excluded: undefined };
  const nearest = new Nearest(view, wanted, budget);
  const { isExact, ef, filterEf = Number.POSITIVE_INFINITY } = options;
  const find = (each: Nearest) => (graph && !isExact ? graph.offerNearest(each, ef) : each.scan(0));
  // Redis follows the links of so many elements, so it never sees more than these.
  const testedMax = filterEf * 2 * shape.m;
  const isLimited = filter !== undefined && !isExact && testedMax < Math.min(view.count, hitsMax);
  yield* isLimited ? findAmongNearest(nearest, testedMax, find, budget) : find(nearest);
  return yield* replyOfHits(nearest, options, budget);
}

/** For FILTER-EF: tests more and more of the nearest elements, until enough of them match. */
function* findAmongNearest(
  nearest: Nearest,
  testedMax: number,
  find: (nearest: Nearest) => Work,
  budget: Budget,
): Work {
  const { view, wanted } = nearest;
  for (let count = wanted.count; ;) {
    count = Math.min(4 * count, testedMax);
    const unfiltered = new Nearest(view, { ...wanted, count, filter: undefined }, budget);
    yield* find(unfiltered);
    const hits = yield* unfiltered.take();
    nearest.clear();
    for (const { element } of hits) {
      nearest.offer(element);
      if (nearest.shouldPause()) yield;
    }
    if (nearest.count === wanted.count || hits.length < count || count === testedMax) return;
  }
}

function prepareLinks(set: VectorSet, args: readonly Buffer[]): Reply | Prepared {
  const element = set.find(args[2]!);
  if (element === undefined) return null;
  const { shape } = set.view;
  const query = new Query(shape, Buffer.from(element.value!.subarray(0, vectorEnd(shape))));
  const excluded = element.number;
  const wanted = { query, count: shape.m, distanceMax: 2, filter: undefined, excluded };
  const hasScores = args.length === 4;
  return (graph) => findLinks(set, wanted, hasScores, graph?.neighboursOf(element));
}

/** Without `levels`, the nearest elements stand for the links. */
function* findLinks(
  { view, data }: VectorSet,
  wanted: Wanted,
  hasScores: boolean,
  levels: readonly (readonly number[])[] | undefined,
): Work<Reply> {
  const { budget } = data.owner;
  const replies: Reply[] = [];
  for (const numbers of levels ?? [undefined]) {
    const nearest = new Nearest(
      view,
      { ...wanted, count: numbers?.length || wanted.count },
      budget,
    );
    if (numbers === undefined) yield* nearest.scan(0);
    for (const number of numbers ?? []) {
      const neighbour = view.elementAt(number);
      if (neighbour !== undefined) nearest.offer(neighbour);
    }
    // The highest level comes first.
    replies.unshift(yield* replyOfHits(nearest, { ...defaultOptions(), hasScores }, budget));
  }
  return replies;
}

function* replyOfHits(nearest: Nearest, options: Options, budget: Budget): Work<Reply> {
  const { hasScores, hasAttributes } = options;
  const names: Reply[] = [];
  const entries: [Reply, Reply][] = [];
  /** RESP2 has both details of an element without an array around them. */
  const flat: Reply[] = [];
  let steps = 0;
  const copy = (bytes: Uint8Array): Buffer => {
    budget.copy(bytes.length);
    steps += bytes.length >>> 4;
    return Buffer.from(bytes);
  };
  for (const { element, distance } of yield* nearest.take()) {
    budget.spend(vectorPrices.hit);
    const name = copy(nameOf(element.name));
    const score = double(scoreOf(distance));
    if (hasAttributes) {
      const text = nearest.view.attributesOf(element);
      const attributes = text.length === 0 ? null : copy(text);
      entries.push([name, hasScores ? [score, attributes] : attributes]);
      if (hasScores) flat.push(name, score, attributes);
    } else if (hasScores) entries.push([name, score]);
    else names.push(name);
    steps += vectorPrices.hit;
    if (steps < vectorPrices.hit * hitsBetweenPauses) continue;
    steps = 0;
    yield;
  }
  if (hasScores && hasAttributes) return byProtocol(flat, mapReply(entries));
  return hasScores || hasAttributes ? mapReply(entries) : names;
}

const similar: Search = {
  name: 'vsim',
  run: (keyspace, args) => searchAtOnce(similar, keyspace, args),
  withoutKey: [],
  prepare: prepareSimilar,
};

function hasLinkArguments(args: readonly Buffer[]): boolean {
  return args.length === 3 || (args.length === 4 && isWord(args[3]!, 'withscores'));
}

const linksAreLocal = errorReply(
  'ERR VLINKS is not allowed in scripts and transactions: each replica has its own graph',
);

const links: Search = {
  name: 'vlinks',
  run: (_, args) => (hasLinkArguments(args) ? linksAreLocal : wrongArity('VLINKS')),
  withoutKey: null,
  prepare: prepareLinks,
};

const withScores = arg.token('WITHSCORES', arg.optional);

export const searchingCommands = [
  row(['readonly'], {
    name: 'vsim',
    arity: -4,
    arguments: [
      arg.key(),
      arg.oneOf('format', [arg.string('element', { token: 'ELE' }), ...vectorArguments]),
      withScores,
      arg.token('WITHATTRIBS', arg.optional),
      arg.integer('count', { token: 'COUNT', ...arg.optional }),
      arg.double('max_distance', { token: 'EPSILON', ...arg.optional }),
      arg.integer('search-exploration-factor', { token: 'EF', ...arg.optional }),
      arg.string('expression', { token: 'FILTER', ...arg.optional }),
      arg.integer('max-filtering-effort', { token: 'FILTER-EF', ...arg.optional }),
      arg.token('TRUTH', arg.optional),
      arg.token('NOTHREAD', arg.optional),
    ],
    summary: 'Return the elements of a vector set that are most similar to a vector.',
    complexity: 'O(N * D) for N elements and D dimensions, if it is exact',
    run: similar.run,
    begin: (args) => new SearchRead(similar, args),
    isAlwaysSliced: true,
  }),
  row(['readonly', 'fast'], {
    name: 'vlinks',
    arity: -3,
    arguments: [arg.key(), arg.string('element'), withScores],
    summary: 'Return the neighbours of an element of a vector set.',
    complexity: 'O(N * D) for N elements and D dimensions, if it is exact',
    run: links.run,
    begin: (args) => (hasLinkArguments(args) ? new SearchRead(links, args) : undefined),
    isAlwaysSliced: true,
  }),
];
