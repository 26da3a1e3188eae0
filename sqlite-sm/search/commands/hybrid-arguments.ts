// The arguments of FT.HYBRID. https://redis.io/docs/latest/commands/ft.hybrid/

import type { AggregateRequest } from '../aggregate/request.js';
import { propertyName } from '../aggregate/rows.js';
import { type Load, type Step, StepReader } from '../aggregate/steps.js';
import { Arguments, badArguments, outOfBounds } from '../base/arguments.js';
import { type Bytes, shown } from '../base/bytes.js';
import { SearchError, unsupported } from '../base/errors.js';
import { keyProperty, scoreProperty } from '../expressions/document-values.js';
import { heldHitsMax } from '../matching/matches.js';
import type { Attribute } from '../query/attributes.js';
import { defaultQueryOptions, type QueryOptions, readQueryOption } from '../query/options.js';

/** `query` is that of SEARCH. */
export interface HybridRequest extends AggregateRequest {
  readonly vectorSearch: VectorSearch;
  readonly fusion: Fusion;
  /** So many of the best hits of SEARCH, and at most so many of VSIM, are fused. */
  readonly window: number;
  /** Those of YIELD_SCORE_AS. */
  readonly aliases: ReadonlyMap<Bytes, ScoreKind>;
  /** All names by which the pipeline can read scores. */
  readonly scores: ReadonlyMap<Bytes, ScoreKind>;
}

export interface VectorSearch {
  readonly field: Bytes;
  readonly vector: Bytes;
  readonly filter: Bytes;
  /** RANGE is KNN for the whole window, without the hits beyond the radius. */
  readonly count: number;
  readonly radius: number;
  /** As a KNN query names them. Their values are not checked yet. */
  readonly attributes: readonly Attribute[];
}

export type Fusion =
  | { readonly kind: 'rrf'; readonly constant: number }
  | { readonly kind: 'linear'; readonly alpha: number; readonly beta: number };

export type ScoreKind = 'text' | 'similarity' | 'distance' | 'fused';

const defaults = { count: 10, window: 20, constant: 60, alpha: 0.3, beta: 0.7, limit: 10 };
const aliasBytesMax = 1024;
const reservedScores: readonly (readonly [Bytes, ScoreKind])[] = [
  [scoreProperty, 'fused'],
  ['__combined_score', 'fused'],
  ['vector_distance', 'distance'],
];
const yieldOption = 'YIELD_SCORE_AS';
const policyOptions = ['POLICY', 'BATCH_SIZE'];
const queryOptions = new Set(['PARAMS', 'TIMEOUT', 'DIALECT']);
const refused = new Set(['WITHCURSOR', 'EXPLAINSCORE']);

/** The options of SEARCH, VSIM or COMBINE. Each has one value, and is given at most once. */
class Clause extends Map<string, Bytes> {
  /** Returns false, and takes nothing, if the next argument is none of `names`. */
  read(args: Arguments, names: readonly string[]): boolean {
    const name = names.find((each) => args.accept(each));
    if (name !== undefined) this.add(name, args.take(name));
    return name !== undefined;
  }

  /** The arguments of a list that has its length in front. */
  readAll(list: Arguments, option: string, names: readonly string[]): void {
    while (this.read(list, names));
    if (!list.isAtEnd) throw badArguments(option, `Unknown argument \`${shown(list.take(''))}\``);
  }

  add(name: string, value: Bytes): void {
    if (this.has(name)) throw badArguments(name, 'It was specified more than once');
    this.set(name, value);
  }

  integer(name: string, max?: number): number | undefined {
    return this.#valueOf(name)?.integer(name, 1, max);
  }

  number(name: string, min = -Number.MAX_VALUE): number | undefined {
    const value = this.#valueOf(name)?.number(name);
    if (value === undefined || (value >= min && Number.isFinite(value))) return value;
    throw outOfBounds(name);
  }

  #valueOf(name: string): Arguments | undefined {
    return this.has(name) ? new Arguments([this.get(name)!]) : undefined;
  }
}

export function parseHybrid(all: readonly Bytes[], defaultDialect: number): HybridRequest {
  const args = new Arguments(all, 1);
  const index = args.take('the index');
  const options = defaultQueryOptions(Math.max(defaultDialect, 2));
  // The number of subqueries, which some clients send.
  args.accept('2');
  expect(args, 'SEARCH');
  const query = args.take('SEARCH');
  const search = new Clause();
  while (search.read(args, ['SCORER', yieldOption]));
  if (search.has('SCORER')) readScorer(search.get('SCORER')!, options);
  expect(args, 'VSIM');
  const [field, vector] = [propertyName(args.take('VSIM')), args.take('VSIM')];
  const vsim = readVsim(args);
  const combine = new Clause();
  const fusion = readFusion(args, combine);
  const window = combine.integer('WINDOW') ?? defaults.window;
  if (window > heldHitsMax) throw new SearchError(`WINDOW exceeds maximum of ${heldHitsMax}`);
  const { loads, loadsAll, steps } = readPipeline(args, options);

  const aliases = aliasesOf({ text: search, similarity: vsim, fused: combine });
  const scores = new Map([...reservedScores, ...aliases]);
  const shownNames = [...aliases.keys()];
  if (!loadsAll && loads.length === 0) {
    shownNames.unshift(keyProperty, combine.get(yieldOption) ?? scoreProperty);
  }
  const radius = vsim.number('RADIUS', 0);
  return {
    index,
    query,
    options,
    vectorSearch: {
      field,
      vector: vectorOf(vector, options),
      filter: vsim.get('FILTER') ?? '*',
      count: Math.min(
        window,
        radius === undefined ? (vsim.integer('K') ?? defaults.count) : window,
      ),
      radius: radius ?? Number.POSITIVE_INFINITY,
      attributes: attributesOf(vsim),
    },
    fusion,
    window,
    aliases,
    scores,
    deferred: [...scores.keys()],
    loads: [...shownNames.map((name): Load => ({ identifier: name, name })), ...loads],
    loadsAll,
    steps: withLimit(steps),
    addsScores: false,
    countsAll: true,
    cursor: undefined,
  };
}

function expect(args: Arguments, keyword: string): void {
  if (args.accept(keyword)) return;
  throw args.isAtEnd ? new SearchError(`FT.HYBRID needs ${keyword}`) : args.unknown();
}

function isAtCount(args: Arguments): boolean {
  return /^\d+$/.test(args.keyword);
}

function readScorer(name: Bytes, options: QueryOptions): void {
  if (/^\d+$/.test(name)) throw unsupported('SCORER with parameters');
  readQueryOption(new Arguments(['SCORER', name]), options);
}

function readVsim(args: Arguments): Clause {
  const vsim = new Clause();
  const readMethod = (method: string, required: string, ...others: string[]) => {
    vsim.readAll(new Arguments(args.list(method)), method, [required, ...others, yieldOption]);
    if (!vsim.has(required)) throw badArguments(method, `${required} is missing`);
  };
  if (args.accept('KNN')) readMethod('KNN', 'K', 'EF_RUNTIME', 'SHARD_K_RATIO');
  else if (args.accept('RANGE')) readMethod('RANGE', 'RADIUS', 'EPSILON');
  for (;;) {
    // A second FILTER is a step of the pipeline.
    if (!vsim.has('FILTER') && args.accept('FILTER')) {
      const list = isAtCount(args) ? new Arguments(args.list('FILTER')) : undefined;
      vsim.add('FILTER', (list ?? args).take('FILTER'));
      if (list !== undefined) vsim.readAll(list, 'FILTER', policyOptions);
    } else if (!vsim.read(args, [yieldOption, 'SHARD_K_RATIO', ...policyOptions])) return vsim;
  }
}

function attributesOf(vsim: Clause): Attribute[] {
  return [...vsim].flatMap(([option, value]) => {
    if (['K', 'RADIUS', 'FILTER', yieldOption].includes(option)) return [];
    if (option !== 'POLICY') return { name: option.toLowerCase(), value };
    return { name: 'hybrid_policy', value: /^adhoc$/i.test(value) ? 'adhoc_bf' : value };
  });
}

/** `$name`, or the vector itself, whose first byte may happen to be `$`. */
function vectorOf(argument: Bytes, { parameters }: QueryOptions): Bytes {
  const value = argument[0] === '$' ? parameters.get(argument.slice(1)) : undefined;
  if (value !== undefined || !/^\$\w+$/.test(argument)) return value ?? argument;
  throw new SearchError(`No such parameter \`${shown(argument.slice(1))}\``);
}

function readFusion(args: Arguments, combine: Clause): Fusion {
  if (!args.accept('COMBINE')) return { kind: 'rrf', constant: defaults.constant };
  const isLinear = args.accept('LINEAR');
  if (!isLinear && !args.accept('RRF')) throw unsupported(`COMBINE ${shown(args.take('COMBINE'))}`);
  const names = [...(isLinear ? ['ALPHA', 'BETA'] : ['CONSTANT']), 'WINDOW', yieldOption];
  // redis-py sends no count for an empty list.
  if (isAtCount(args)) combine.readAll(new Arguments(args.list('COMBINE')), 'COMBINE', names);
  combine.read(args, [yieldOption]);
  if (!isLinear)
    return { kind: 'rrf', constant: combine.number('CONSTANT', 0) ?? defaults.constant };
  if (combine.has('ALPHA') !== combine.has('BETA')) {
    throw badArguments('COMBINE', 'ALPHA and BETA must be given together');
  }
  const [alpha = defaults.alpha, beta = defaults.beta] = [
    combine.number('ALPHA'),
    combine.number('BETA'),
  ];
  return { kind: 'linear', alpha, beta };
}

function readPipeline(args: Arguments, options: QueryOptions): StepReader {
  const pipeline = new StepReader(args);
  let isUnsorted = false;
  while (!args.isAtEnd) {
    if (pipeline.read()) continue;
    if (queryOptions.has(args.keyword) && readQueryOption(args, options)) continue;
    // It allows any order, and so also that of the scores.
    if (args.accept('NOSORT')) isUnsorted = true;
    else if (refused.has(args.keyword)) throw unsupported(`${args.keyword} in FT.HYBRID`);
    else if (!args.accept('FORMAT')) throw args.unknown();
    else if (!args.accept('STRING')) throw unsupported('FORMAT other than STRING');
  }
  if (options.dialect === 1) throw unsupported('DIALECT 1 in FT.HYBRID');
  if (isUnsorted && pipeline.steps.some(({ kind }) => kind === 'sort')) {
    throw new SearchError('NOSORT and SORTBY exclude each other');
  }
  return pipeline;
}

function aliasesOf(clauses: Partial<Record<ScoreKind, Clause>>): Map<Bytes, ScoreKind> {
  const aliases = new Map<Bytes, ScoreKind>();
  for (const [kind, clause] of Object.entries(clauses) as [ScoreKind, Clause][]) {
    const alias = clause.get(yieldOption);
    if (alias === undefined) continue;
    if (alias.length > aliasBytesMax)
      throw new SearchError('The name of a score is limited to 1 KiB');
    const isReserved = alias === keyProperty || (alias === scoreProperty && kind !== 'fused');
    if (isReserved || aliases.has(alias)) {
      throw new SearchError(`Property \`${shown(alias)}\` specified more than once`);
    }
    aliases.set(alias, kind);
  }
  return aliases;
}

/** Adds the default LIMIT, unless the rows of the last GROUPBY, or the hits, have one. */
function withLimit(steps: readonly Step[]): readonly Step[] {
  const isLimited = steps
    .slice(steps.findLastIndex(({ kind }) => kind === 'group') + 1)
    .some((step) => step.kind === 'limit' || (step.kind === 'sort' && Number.isFinite(step.count)));
  return isLimited ? steps : [...steps, { kind: 'limit', offset: 0, count: defaults.limit }];
}
