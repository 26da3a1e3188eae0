// The arguments of FT.SEARCH. https://redis.io/docs/latest/commands/ft.search/

import { Arguments, badArguments } from '../base/arguments.js';
import { type Bytes, shown } from '../base/bytes.js';
import { SearchError, unsupported } from '../base/errors.js';
import { parseNumber } from '../base/numbers.js';
import {
  type Highlight,
  readHighlight,
  readSummary,
  type Summary,
} from '../highlights/arguments.js';
import {
  defaultQueryOptions,
  expanders,
  type QueryOptions,
  readQueryOption,
} from '../query/options.js';
import { metersByUnit } from '../query/ranges.js';
import type { Circle, Range } from '../query/syntax.js';

/** FILTER or GEOFILTER, with the name of its field. */
export type Filter = (Omit<Range, 'field'> | Omit<Circle, 'field'>) & { readonly name: Bytes };

export interface ReturnedField {
  /** A field of the schema, a distance, a field of a hash, or a path. */
  readonly source: Bytes;
  readonly name: Bytes;
}

export interface SearchArguments {
  readonly index: Bytes;
  readonly query: Bytes;
  readonly options: QueryOptions;
  readonly filters: Filter[];
  /** INKEYS. */
  keys: ReadonlySet<Bytes> | undefined;
  /** Undefined: everything. */
  returned: readonly ReturnedField[] | undefined;
  hasContents: boolean;
  hasScores: boolean;
  explainsScores: boolean;
  highlight?: Highlight;
  summary?: Summary;
  hasPayloads: boolean;
  /** For the scorer HAMMING. */
  payload?: Bytes;
  hasSortKeys: boolean;
  order: { readonly name: Bytes; readonly isDescending: boolean } | undefined;
  offset: number;
  count: number;
}

const limitMax = 1_000_000;
const returnedMax = 1024;

export function parseSearch(all: readonly Bytes[], dialect: number): SearchArguments {
  const args = new Arguments(all, 1);
  const search: SearchArguments = {
    index: args.take('index'),
    query: args.take('query'),
    options: defaultQueryOptions(dialect),
    filters: [],
    keys: undefined,
    returned: undefined,
    hasContents: true,
    hasScores: false,
    explainsScores: false,
    hasPayloads: false,
    hasSortKeys: false,
    order: undefined,
    offset: 0,
    count: 10,
  };
  while (!args.isAtEnd) {
    if (readOption(args, search) || readQueryOption(args, search.options)) continue;
    throw args.unknown();
  }
  if (search.explainsScores && !search.hasScores) {
    throw new SearchError('EXPLAINSCORE must be accompanied with WITHSCORES');
  }
  return search;
}

function readOption(args: Arguments, search: SearchArguments): boolean {
  if (args.accept('LIMIT')) {
    search.offset = args.integer('LIMIT');
    search.count = args.integer('LIMIT');
    if (search.offset > limitMax) throw new SearchError(`OFFSET exceeds maximum of ${limitMax}`);
    if (search.count > limitMax) throw new SearchError(`LIMIT exceeds maximum of ${limitMax}`);
  } else if (args.accept('SORTBY')) {
    const name = args.take('SORTBY').replace(/^@/, '');
    search.order = { name, isDescending: !args.accept('ASC') && args.accept('DESC') };
  } else if (args.accept('RETURN')) {
    const fields = readReturned(args.list('RETURN'));
    if (fields.length === 0) search.hasContents = false;
    search.returned = [...(search.returned ?? []), ...fields];
    if (search.returned.length > returnedMax) {
      throw badArguments('RETURN', `There can be at most ${returnedMax} fields`);
    }
  } else if (args.accept('NOCONTENT')) search.hasContents = false;
  else if (args.accept('WITHSCORES')) search.hasScores = true;
  else if (args.accept('EXPLAINSCORE')) search.explainsScores = true;
  else if (args.accept('HIGHLIGHT')) search.highlight = readHighlight(args);
  else if (args.accept('SUMMARIZE')) search.summary = readSummary(args);
  else if (args.accept('EXPANDER')) search.options.expander = readExpander(args);
  else if (args.accept('WITHPAYLOADS')) search.hasPayloads = true;
  else if (args.accept('PAYLOAD')) search.payload = args.take('PAYLOAD');
  else if (args.accept('WITHSORTKEYS')) search.hasSortKeys = true;
  else if (args.accept('INKEYS')) search.keys = new Set(args.list('INKEYS'));
  else if (args.accept('FILTER')) search.filters.push(readRange(args));
  else if (args.accept('GEOFILTER')) search.filters.push(readCircle(args));
  else if (args.accept('FORMAT')) {
    if (!args.accept('STRING')) throw unsupported(`FORMAT ${shown(args.take('FORMAT'))}`);
  }
  // The total is always exact.
  else return args.accept('WITHCOUNT') || args.accept('WITHOUTCOUNT');
  return true;
}

function readExpander(args: Arguments): QueryOptions['expander'] {
  const expander = expanders.find((each) => args.accept(each));
  if (expander === undefined) throw unsupported(`EXPANDER ${shown(args.take('EXPANDER'))}`);
  return expander;
}

function readReturned(list: readonly Bytes[]): ReturnedField[] {
  const args = new Arguments(list);
  const fields: ReturnedField[] = [];
  while (!args.isAtEnd) {
    const source = args.take('RETURN');
    fields.push({ source, name: args.accept('AS') ? args.take('RETURN') : source });
  }
  return fields;
}

function readRange(args: Arguments): Filter {
  const name = args.take('FILTER');
  const [[min, excludesMin], [max, excludesMax]] = [readBound(args), readBound(args)];
  return { kind: 'range', name, min, max, excludesMin, excludesMax };
}

function readBound(args: Arguments): readonly [value: number, isExcluded: boolean] {
  const text = args.take('FILTER');
  const value = parseNumber(text.replace(/^\(/, ''));
  if (value === undefined) throw badArguments('FILTER', `Bad range value: ${shown(text)}`);
  return [value, text.startsWith('(')];
}

function readCircle(args: Arguments): Filter {
  const name = args.take('GEOFILTER');
  const [longitude, latitude] = [args.number('GEOFILTER'), args.number('GEOFILTER')];
  const radius = args.number('GEOFILTER');
  const unit = metersByUnit.get(args.take('GEOFILTER').toLowerCase());
  const isValid = Math.abs(longitude) <= 180 && Math.abs(latitude) <= 90 && radius >= 0;
  if (unit === undefined || !isValid)
    throw badArguments('GEOFILTER', 'Invalid place, radius or unit');
  return { kind: 'circle', name, longitude, latitude, meters: radius * unit };
}
