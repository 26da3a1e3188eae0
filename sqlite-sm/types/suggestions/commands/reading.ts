// FT.SUGGET and FT.SUGLEN.

import { Buffer } from 'node:buffer';
import {
  double,
  type ErrorReply,
  errorReply,
  errors,
  type Reply,
} from '../../../../resp/internal.js';
import type { Budget } from '../../../base/budget.js';
import { parseInteger } from '../../../base/integers.js';
import { suggestionPrices } from '../../../base/prices/types.js';
import * as arg from '../../../keyspace/command-api/argument-docs.js';
import { isWord } from '../../../keyspace/command-api/arguments.js';
import type { Keyspace } from '../../../keyspace/keyspace.js';
import { dictionaryType, type SortedRows } from '../dictionary.js';
import { Matcher } from '../matching.js';
import { bestOf, type Hit, rankingSteps } from '../ranking.js';
import { isValidText, textOf, textRule } from '../rows.js';
import { row } from './rows.js';

interface Options {
  isFuzzy: boolean;
  withScores: boolean;
  withPayloads: boolean;
  max: number;
}

/** A query does not pause, so its work has to be bounded. */
const hitsMax = 5000;
const tooManyHits = errorReply(`ERR FT.SUGGET returns at most ${hitsMax} suggestions. Lower MAX`);
const tooManyVariants = errorReply(
  'ERR The suggestions have too many different characters for FUZZY',
);
const invalidMax = errorReply('ERR MAX must be a positive integer');
const invalidPrefix = errorReply(`ERR Invalid prefix. ${textRule}`);

function parseOptions(args: readonly Buffer[]): Options | ErrorReply {
  const options = { isFuzzy: false, withScores: false, withPayloads: false, max: 5 };
  for (let at = 3; at < args.length; at++) {
    const word = args[at]!;
    if (isWord(word, 'fuzzy')) options.isFuzzy = true;
    else if (isWord(word, 'withscores')) options.withScores = true;
    else if (isWord(word, 'withpayloads')) options.withPayloads = true;
    else if (isWord(word, 'max') && at + 1 < args.length) {
      options.max = Number(parseInteger(args[++at]!) ?? 0);
      if (options.max < 1) return invalidMax;
    } else return errors.syntax;
  }
  return options;
}

function get(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const options = parseOptions(args);
  if (!('max' in options)) return options;
  const prefix = args[2]!;
  if (prefix.length > 0 && !isValidText(prefix)) return invalidPrefix;
  const dictionary = keyspace.read(args[1]!, dictionaryType);
  if (!dictionary) return dictionary === null ? errors.wrongType : [];
  const { budget } = keyspace;
  budget.spend(suggestionPrices.query + suggestionPrices.textByte * prefix.length);
  const rows = dictionary.sorted();
  const matches = new Matcher(rows, prefix).find(options.isFuzzy, budget);
  if (matches === undefined) return tooManyVariants;
  const matchCount = matches.reduce((sum, { first, end }) => sum + end - first, 0);
  const count = Math.min(options.max, matchCount);
  if (count > hitsMax) return tooManyHits;
  budget.spend(rankingSteps(matchCount, count));
  return replyOf(rows, bestOf(rows, matches, prefix.length, count), options, budget);
}

function replyOf(rows: SortedRows, hits: readonly Hit[], options: Options, budget: Budget): Reply {
  const reply: Reply[] = [];
  const copy = (bytes: Uint8Array): Buffer => {
    budget.copy(bytes.length);
    budget.handle(bytes.length);
    return Buffer.from(bytes);
  };
  for (const { rank, score } of hits) {
    rows.visitRank(rank, (bytes, start, nameEnd, end) => {
      reply.push(copy(textOf(bytes.subarray(start, nameEnd))));
      if (options.withScores) reply.push(double(score));
      if (options.withPayloads)
        reply.push(nameEnd < end ? copy(bytes.subarray(nameEnd, end)) : null);
    });
  }
  return reply;
}

function length(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const dictionary = keyspace.read(args[1]!, dictionaryType);
  return dictionary === null ? errors.wrongType : (dictionary?.count ?? 0);
}

export const readingCommands = [
  row(['readonly'], {
    name: 'ft.sugget',
    arity: -3,
    arguments: [
      arg.key(),
      arg.string('prefix'),
      arg.token('FUZZY', arg.optional),
      arg.token('WITHSCORES', arg.optional),
      arg.token('WITHPAYLOADS', arg.optional),
      arg.integer('max', { token: 'MAX', ...arg.optional }),
    ],
    summary: 'Return the best suggestions for a prefix.',
    complexity: 'O(log N + M) for N suggestions and M matches',
    run: get,
  }),
  row(['readonly'], {
    name: 'ft.suglen',
    arity: 2,
    arguments: [arg.key()],
    summary: 'Return the number of suggestions in a dictionary.',
    complexity: 'O(1)',
    run: length,
  }),
];
