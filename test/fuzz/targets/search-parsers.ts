// The parsers of search queries, of FT.CREATE and of FT.HYBRID.
//
// Checked: only `SearchError` is thrown; a query that is taken can be explained and evaluated; a
// definition that is taken has only finite numbers, and can be described and queried; a hybrid
// query that is taken has finite weights, and asks for no more hits than the limit.

import assert from 'node:assert/strict';
import { SearchError } from '../../../sqlite-sm/search/base/errors.js';
import { parseHybrid } from '../../../sqlite-sm/search/commands/hybrid-arguments.js';
import { HybridPlan } from '../../../sqlite-sm/search/commands/hybrid-plan.js';
import { heldHitsMax } from '../../../sqlite-sm/search/matching/matches.js';
import { explain } from '../../../sqlite-sm/search/query/explain.js';
import { describeIndex } from '../../../sqlite-sm/search/schema/description.js';
import { randomInteger } from '../../faults/seeded-random.js';
import { definitionOf, parsed } from '../../sqlite-sm/search/query-fixture.js';
import {
  randomDefinition,
  randomFields,
  randomQuery,
  randomSchema,
} from '../../sqlite-sm/search/random-queries.js';
import { hashDocument, matches } from '../../sqlite-sm/search/scan-model.js';
import { mutated, pick, type Random } from '../mutate.js';
import type { FuzzTarget, Verdict } from '../target.js';

/** Between the arguments in an input. No generated argument has it. */
const divider = '\x1f';

const queryPieces = [
  ...'()[]{}|-~*%$@:;"\'\\ .,',
  '',
  '=>',
  "w'",
  '\xc3',
  'inf',
  '@title:',
  '1e999',
];
const schemaWords = [
  ...randomSchema,
  ...'JSON FILTER LANGUAGE tamil SCORE STOPWORDS NOOFFSETS NOFIELDS UNF M EPSILON'.split(' '),
  ...['', '0', '-1', 'inf', '1e400', '$.a', '$..[?(@', '__proto__', '\xff'],
];

function inputOf(args: readonly string[]): Buffer {
  return Buffer.from(args.join(divider), 'latin1');
}

function verdictOf(input: Buffer, check: (args: string[]) => void): Verdict {
  try {
    check(input.toString('latin1').split(divider));
    return 'accepted';
  } catch (error) {
    if (error instanceof SearchError) return 'refused';
    throw error;
  }
}

/** With up to three items added, replaced or removed. */
function changed(random: Random, items: readonly string[], pieces: readonly string[]): string[] {
  const result = [...items];
  for (let left = randomInteger(random, 1, 3); left > 0; left--) {
    const added = random() < 0.8 ? [pick(random, pieces)] : [];
    result.splice(randomInteger(random, 0, result.length), pick(random, [0, 1]), ...added);
  }
  return result;
}

export const searchQuery: FuzzTarget = {
  name: 'search-query',
  runsInTest: 5000,
  make(random) {
    const [query, ...options] = randomQuery(random);
    if (random() < 0.2) return mutated(random, inputOf([query!, ...options]));
    return inputOf([changed(random, [...query!], queryPieces).join(''), ...options]);
  },
  check: (input, random) =>
    verdictOf(input, (args) => {
      const query = parsed(randomDefinition, args);
      assert(explain(query, randomDefinition).endsWith('\n'));
      matches(query.filter, randomDefinition, hashDocument('k', randomFields(random)));
    }),
};

export const searchSchema: FuzzTarget = {
  name: 'search-schema',
  runsInTest: 3000,
  make(random) {
    if (random() < 0.3) return mutated(random, inputOf(randomSchema));
    const keyType = pick(random, ['HASH', 'JSON']);
    return inputOf(changed(random, randomSchema.with(1, keyType), schemaWords));
  },
  check: (input) =>
    verdictOf(input, (args) => {
      const definition = definitionOf(args);
      // JSON would make null of an infinite number.
      assert.doesNotMatch(JSON.stringify(definition), /":null/);
      describeIndex('i', definition);
      parsed(definition, ['running']);
    }),
};

/** One of each list, in this order. */
const hybridClauses = [
  ['', 'SCORER TFIDF', 'YIELD_SCORE_AS text'],
  ['VSIM @shape $q', 'VSIM topic twelve-bytes'],
  ['', 'KNN 4 K 5 EF_RUNTIME 20', 'RANGE 6 RADIUS 2 EPSILON 0.1 YIELD_SCORE_AS near'],
  ['', 'FILTER @price>1', 'FILTER 5 melon POLICY BATCHES BATCH_SIZE 9'],
  ['', 'COMBINE RRF 4 CONSTANT 2 WINDOW 7', 'COMBINE LINEAR 4 ALPHA 1 BETA 2 YIELD_SCORE_AS sum'],
  ['', 'LOAD *', 'LOAD 4 @__score AS s @price', 'GROUPBY 1 @color REDUCE MAX 1 @__score'],
  ['', 'NOSORT', 'APPLY @__score*2 AS x SORTBY 2 @x DESC LIMIT 1 3', 'TIMEOUT 5'],
  ['PARAMS 2 q twelve-bytes'],
];
const hybridWords = [
  ...hybridClauses.flat().flatMap((clause) => clause.split(' ')),
  ...['0', '-1', 'inf', '1e400', '1e15', '$', '__key', '__proto__', '\xff'],
];

export const searchHybrid: FuzzTarget = {
  name: 'search-hybrid',
  runsInTest: 3000,
  make(random) {
    const clauses = hybridClauses.flatMap((choices) => pick(random, choices).match(/\S+/g) ?? []);
    const args = ['SEARCH', random() < 0.5 ? 'apple' : randomQuery(random)[0]!, ...clauses];
    if (random() < 0.2) return mutated(random, inputOf(args));
    return inputOf(random() < 0.2 ? args : changed(random, args, hybridWords));
  },
  check: (input) =>
    verdictOf(input, (args) => {
      const request = parseHybrid(['FT.HYBRID', 'index', ...args], 1);
      const { fusion, window, vectorSearch } = request;
      assert.doesNotMatch(JSON.stringify(fusion), /null/);
      assert(vectorSearch.count >= 1 && vectorSearch.count <= window && window <= heldHitsMax);
      assert.equal(new HybridPlan(request, randomDefinition).selection.query.nearest, undefined);
    }),
};
