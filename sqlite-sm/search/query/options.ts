// The options that FT.SEARCH, FT.AGGREGATE and FT.EXPLAIN have in common.

import { type Arguments, badArguments } from '../base/arguments.js';
import { type Bytes, shown } from '../base/bytes.js';
import { SearchError, unsupported } from '../base/errors.js';
import type { Synonyms } from '../text/synonyms.js';
import type { ParsedQuery } from './syntax.js';

export const scorers = [
  'BM25STD',
  'BM25',
  'BM25STD.TANH',
  'BM25STD.NORM',
  'TFIDF',
  'TFIDF.DOCNORM',
  'DISMAX',
  'DOCSCORE',
  'HAMMING',
] as const;

/** The first one stands for all others. */
export const expanders = ['DEFAULT', 'SBSTEM', 'SYNONYM', 'PHONETIC'] as const;

export interface QueryOptions {
  dialect: number;
  readonly parameters: Map<Bytes, Bytes>;
  /** Words are not expanded with stems, synonyms and phonetic codes. */
  isVerbatim: boolean;
  expander: (typeof expanders)[number];
  keepsStopWords: boolean;
  /** In lower case, and not checked yet. Undefined: that of the index. */
  language: string | undefined;
  /** INFIELDS: the names of the text fields in which words are looked for. */
  inFields: readonly Bytes[] | undefined;
  /** For every intersection of words. */
  slop: number | undefined;
  isInOrder: boolean;
  scorer: (typeof scorers)[number];
  /** Undefined: that of the server. */
  timeoutMs: number | undefined;
  /** These two are from `prepareQueries`. */
  synonyms?: Synonyms | undefined;
  prepared?: { readonly text: Bytes; readonly query: ParsedQuery }[];
}

export function defaultQueryOptions(dialect: number): QueryOptions {
  return {
    dialect,
    parameters: new Map(),
    isVerbatim: false,
    expander: 'DEFAULT',
    keepsStopWords: false,
    language: undefined,
    inFields: undefined,
    slop: undefined,
    isInOrder: false,
    scorer: 'BM25STD',
    timeoutMs: undefined,
  };
}

const dialectMax = 4;

/** Returns false, and takes nothing, if the next argument is no such option. */
export function readQueryOption(args: Arguments, options: QueryOptions): boolean {
  if (args.accept('DIALECT')) options.dialect = args.integer('DIALECT', 1, dialectMax);
  else if (args.accept('PARAMS')) readParameters(args.list('PARAMS'), options.parameters);
  else if (args.accept('VERBATIM')) options.isVerbatim = true;
  else if (args.accept('NOSTOPWORDS')) options.keepsStopWords = true;
  else if (args.accept('LANGUAGE')) options.language = args.take('LANGUAGE').toLowerCase();
  else if (args.accept('INFIELDS')) options.inFields = args.list('INFIELDS');
  else if (args.accept('INORDER')) options.isInOrder = true;
  else if (args.accept('TIMEOUT')) options.timeoutMs = args.integer('TIMEOUT');
  else if (args.accept('SLOP')) {
    const slop = args.integer('SLOP', -1);
    options.slop = slop < 0 ? undefined : slop;
  } else if (args.accept('SCORER')) {
    const name = args.take('SCORER');
    const scorer = scorers.find((each) => each === name.toUpperCase());
    if (scorer === undefined) throw unsupported(`SCORER ${shown(name)}`);
    options.scorer = scorer;
  } else return false;
  return true;
}

function readParameters(list: readonly Bytes[], parameters: Map<Bytes, Bytes>): void {
  if (list.length % 2 !== 0) throw badArguments('PARAMS', 'Parameters must come in pairs');
  for (let at = 0; at < list.length; at += 2) {
    const name = list[at]!;
    if (parameters.has(name)) throw new SearchError(`Duplicate parameter \`${shown(name)}\``);
    parameters.set(name, list[at + 1]!);
  }
}
