// FT.PROFILE: runs another command, and adds each group's measurements to its reply.
// https://redis.io/docs/latest/commands/ft.profile/

import { double, mapReply, type Reply, simpleString } from '../../../resp/internal.js';
import type { Work } from '../../base/work.js';
import { Arguments } from '../base/arguments.js';
import { type Bytes, bufferOf } from '../base/bytes.js';
import { SearchError, unsupported } from '../base/errors.js';
import { Profile } from '../matching/profile.js';
import { textOf } from '../query/explain.js';
import type { Query } from '../query/syntax.js';
import { aggregateCall } from './aggregate.js';
import { type ContentsCall, PagedRows, type Plan } from './call.js';
import { searchCall } from './search.js';

/** A map of the reply. Times are in milliseconds. */
interface Report {
  [name: string]: Bytes | number | Report | Report[];
}

type ProfilePart = readonly [0, report: string, part: Reply];

/** A larger tree is cut, as with LIMITED. */
const iteratorsMax = 256;
const depthMax = 16;

const iteratorTypes: Readonly<Record<Query['kind'], string>> = {
  all: 'WILDCARD',
  none: 'EMPTY',
  and: 'INTERSECT',
  near: 'INTERSECT',
  or: 'UNION',
  not: 'NOT',
  optional: 'OPTIONAL',
  weighted: 'WEIGHT',
  word: 'TEXT',
  stem: 'TEXT',
  tag: 'TAG',
  missing: 'MISSING',
  range: 'NUMERIC',
  circle: 'GEO',
  shape: 'GEOSHAPE',
  vectorRange: 'VECTOR',
};

export function profileCall(all: readonly Bytes[], dialect: number): ContentsCall {
  const args = new Arguments(all, 2);
  if (args.keyword === 'HYBRID') throw unsupported('FT.PROFILE of FT.HYBRID');
  const parse = args.accept('SEARCH') ? searchCall : args.accept('AGGREGATE') && aggregateCall;
  if (!parse) throw new SearchError('No `SEARCH` or `AGGREGATE` provided');
  const isLimited = args.accept('LIMITED');
  if (!args.accept('QUERY')) throw new SearchError('The QUERY keyword is expected');
  const inner = parse([...all.slice(0, 2), ...args.rest()], dialect);
  let profile: Profile;
  return {
    ...inner,
    prepare(definition, coordinator) {
      profile = new Profile(this.group!.monotonicMs);
      return profile.measure('parsing', inner.prepare!.call(this, definition, coordinator));
    },
    plan(entry, indexer, isAlone) {
      const startMs = this.group!.monotonicMs();
      const plan = inner.plan(entry, indexer, isAlone);
      profile.costOf('planning').ms = this.group!.monotonicMs() - startMs;
      return measured(plan, profile, isLimited);
    },
    *merge(given, protocol, elapsedMs): Work<Reply> {
      const parts = given as readonly ProfilePart[];
      const innerParts = parts.map(([, , part]) => part);
      const results = yield* inner.merge.call(this, innerParts, protocol, elapsedMs);
      if (results instanceof PagedRows) throw unsupported('WITHCURSOR in FT.PROFILE');
      const Coordinator = { 'Total coordinator time': elapsedMs() };
      const Shards = parts.map(([, report]) => JSON.parse(String(report)) as Report);
      const report = replyOf({ Shards, Coordinator });
      if (protocol === 2) return [results, report];
      return mapReply([
        [simpleString('Results'), results],
        [simpleString('Profile'), report],
      ]);
    },
  };
}

function measured(plan: Plan, profile: Profile, isLimited: boolean): Plan {
  const selection = Object.assign(plan.selection!, { profile });
  return {
    selection,
    begin(keep) {
      const run = plan.begin(keep);
      return function* (view, counts) {
        const part = yield* profile.measure('running', run(view, counts));
        const report = reportOf(profile, selection.query.filter, isLimited);
        return [0, JSON.stringify(report), part] satisfies ProfilePart;
      };
    },
  };
}

function reportOf(profile: Profile, filter: Query, isLimited: boolean): Report {
  let left = iteratorsMax;
  const iteratorOf = (query: Query, depth: number): Report => {
    const { ms, count } = profile.costOf(query);
    const report: Report = { Type: iteratorTypes[query.kind] };
    if ('text' in query) report.Term = (query.kind === 'stem' ? '+' : '') + textOf(query);
    Object.assign(report, { Time: ms, Counter: count });
    const parts = 'parts' in query ? query.parts.flat() : 'part' in query ? [query.part] : [];
    if (parts.length === 0) return report;
    const isCut = (isLimited && query.kind === 'or') || parts.length > left || depth > depthMax;
    const noun = query.kind === 'or' ? 'union' : 'clause';
    if (!isCut) left -= parts.length;
    report['Child iterators'] = isCut
      ? `The number of iterators in the ${noun} is ${parts.length}`
      : parts.map((part) => iteratorOf(part, depth + 1));
    return report;
  };
  const [matching, scoring] = [profile.costOf(filter), profile.costOf('scoring')];
  const [parsing, planning] = [profile.costOf('parsing'), profile.costOf('planning')];
  const running = profile.costOf('running');
  return {
    'Total profile time': parsing.ms + planning.ms + running.ms,
    'Parsing time': parsing.ms,
    'Pipeline creation time': planning.ms,
    Warning: 'None',
    'Iterators profile': iteratorOf(filter, 0),
    'Result processors profile': [
      { Type: 'Index', Time: matching.ms, Counter: matching.count },
      { Type: 'Scorer', Time: scoring.ms, Counter: scoring.count },
      { Type: 'Other', Time: running.ms - matching.ms - scoring.ms },
    ],
  };
}

function replyOf(value: Report[string], name = ''): Reply {
  if (typeof value === 'string') return bufferOf(value);
  if (typeof value === 'number')
    return name === 'Counter' ? value : double(Number(value.toFixed(3)));
  if (Array.isArray(value)) return value.map((each) => replyOf(each));
  return mapReply(
    Object.entries(value).map(([key, each]) => [simpleString(key), replyOf(each, key)]),
  );
}
