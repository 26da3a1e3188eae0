// The arguments of FT.AGGREGATE. Names and functions are checked later, with the index.

import { Arguments, outOfBounds } from '../base/arguments.js';
import type { Bytes } from '../base/bytes.js';
import { SearchError, unsupported } from '../base/errors.js';
import { defaultQueryOptions, type QueryOptions, readQueryOption } from '../query/options.js';
import { pageRowsMax } from './limits.js';
import { type Load, type Step, StepReader } from './steps.js';

export interface AggregateRequest {
  readonly index: Bytes;
  readonly query: Bytes;
  readonly options: QueryOptions;
  readonly addsScores: boolean;
  readonly cursor: { count: number; idleMs: number } | undefined;
  /** WITHCOUNT: LIMIT does not end the search, so that the total is exact. */
  readonly countsAll: boolean;
  /** `LOAD *` */
  readonly loadsAll: boolean;
  readonly loads: readonly Load[];
  readonly steps: readonly Step[];
  /** Properties that groups leave empty, because the coordinator computes them. */
  readonly deferred?: readonly Bytes[];
}

const defaultCursorCount = 1000;
const cursorIdleMsMax = 300_000;
const defaultSortedCount = 10;
/** Options may be repeated, but not until reading them delays other clients. */
const optionsMax = 1000;

/** `args[0]` is the name of the command. */
export function parseAggregate(args: readonly Bytes[], defaultDialect: number): AggregateRequest {
  const reader = new Arguments(args, 1);
  const index = reader.take('the index');
  const query = reader.take('the query');
  const options = defaultQueryOptions(defaultDialect);
  const pipeline = new StepReader(reader);
  let addsScores = false;
  let countsAll = false;
  let cursor: AggregateRequest['cursor'];
  for (let count = 1; !reader.isAtEnd; count++) {
    if (count > optionsMax)
      throw new SearchError(`An aggregation may have at most ${optionsMax} options`);
    if (pipeline.read() || readQueryOption(reader, options)) continue;
    if (reader.accept('ADDSCORES')) addsScores = true;
    else if (reader.accept('WITHCURSOR')) cursor = readCursor(reader);
    else if (reader.accept('WITHCOUNT')) countsAll = true;
    else if (reader.accept('WITHOUTCOUNT')) countsAll = false;
    else if (reader.accept('WITHSCHEMA')) throw unsupported('WITHSCHEMA');
    else if (!reader.accept('FORMAT')) throw reader.unknown();
    else if (!reader.accept('STRING')) throw unsupported('FORMAT other than STRING');
  }
  const { loadsAll, loads, steps } = pipeline;
  if (cursor === undefined && endsWithUnlimitedSort(steps)) {
    steps.push({ kind: 'limit', offset: 0, count: defaultSortedCount });
  }
  return { index, query, options, addsScores, cursor, countsAll, loadsAll, loads, steps };
}

function readCursor(args: Arguments): AggregateRequest['cursor'] {
  const cursor = { count: defaultCursorCount, idleMs: cursorIdleMsMax };
  if (args.accept('COUNT')) cursor.count = readCount(args);
  if (!args.accept('MAXIDLE')) return cursor;
  // redis-py multiplies seconds by 1000, which may leave a fraction.
  const idleMs = Math.round(args.number('MAXIDLE'));
  if (idleMs < 1) throw outOfBounds('MAXIDLE');
  cursor.idleMs = Math.min(idleMs, cursorIdleMsMax);
  if (args.accept('COUNT')) cursor.count = readCount(args);
  return cursor;
}

function readCount(args: Arguments): number {
  return Math.min(args.integer('COUNT', 1), pageRowsMax);
}

/** Redis then returns ten rows. */
function endsWithUnlimitedSort(steps: readonly Step[]): boolean {
  const last = steps.findLast(({ kind }) => kind !== 'apply' && kind !== 'filter');
  return last?.kind === 'sort' && last.count === Number.POSITIVE_INFINITY;
}
