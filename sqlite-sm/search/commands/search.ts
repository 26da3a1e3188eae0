// FT.SEARCH, and how its coordinator makes the reply from the hits of the groups.

import type { Buffer } from 'node:buffer';
import { double, doubleText, mapReply, type Reply, simpleString } from '../../../resp/internal.js';
import type { Work } from '../../base/work.js';
import { resultsReply } from '../aggregate/reply.js';
import { type Bytes, bufferOf, shown } from '../base/bytes.js';
import { EncodedElements } from '../base/encoded-elements.js';
import { SearchError } from '../base/errors.js';
import { Best } from '../base/sorting.js';
import { prepareQueries } from '../query/parser.js';
import type { ContentsCall } from './call.js';
import {
  type Hit,
  type HitsPart,
  hitOrder,
  type LoadedHit,
  mergedHits,
  unpackHits,
} from './hits.js';
import { parseSearch, type SearchArguments } from './search-arguments.js';
import { SearchPlan } from './search-plan.js';

const hitsPerYield = 32;

export function searchCall(args: readonly Bytes[], dialect: number): ContentsCall {
  const search = parseSearch(args, dialect);
  return {
    kind: 'contents',
    index: search.index,
    missing: noSuchIndex(search.index),
    timeoutMs: search.options.timeoutMs,
    prepare(definition, coordinator) {
      const sendsPayloads = search.hasPayloads && definition.payloadField !== undefined;
      if (sendsPayloads && !coordinator.shapesAndPayloads) {
        throw new SearchError('WITHPAYLOADS needs an upgrade of this server');
      }
      return prepareQueries([search.query], definition, search.options, this.group?.synonyms);
    },
    plan: (_, { definition }, isAlone) => new SearchPlan(search, definition, isAlone),
    merge: (parts, protocol) => merge(search, parts as readonly HitsPart[], protocol),
  };
}

/** LangGraph looks for this text. */
export function noSuchIndex(name: Bytes): string {
  return `${shown(name)}: no such index`;
}

function* merge(search: SearchArguments, parts: readonly HitsPart[], protocol: 2 | 3): Work<Reply> {
  const [, nearestCount, isDescending, isNumeric, skippedCount] = parts[0]!;
  const sum = parts.reduce((all, [count]) => all + count, 0);
  const total = Math.min(sum, nearestCount ?? sum);
  const chunks = parts.map(([, , , , , ...rest]) => rest);
  const farthest = total < sum ? yield* farthestOf(chunks, total) : undefined;
  const mark = isNumeric === 1 ? '#' : '$';
  const results = new EncodedElements(protocol);
  if (protocol === 2) results.add(total);
  let [position, steps] = [skippedCount, 0];
  for (const hit of mergedHits(chunks, hitOrder(isDescending === 1))) {
    if (++steps % hitsPerYield === 0) yield;
    if (farthest !== undefined && byDistance(farthest, hit) < 0) continue;
    if (position++ < search.offset) continue;
    if (position > search.offset + search.count) break;
    const members = membersOf(search, hit, mark);
    if (protocol === 2) for (const [, value] of members) results.add(value);
    else results.add(mapReply([...members, [names.values, []]]));
  }
  return resultsReply(total, results, protocol);
}

/** For KNN: the last of the nearest hits of all groups. */
function* farthestOf(parts: readonly Buffer[][], count: number): Work<Near | undefined> {
  const nearest = new Best<Near>(count, byDistance);
  for (const part of parts) {
    for (const { key, distances } of unpackHits(part)) {
      nearest.offer({ key, distances });
      yield;
    }
  }
  return nearest.worst;
}

type Near = Pick<Hit, 'key' | 'distances'>;

function byDistance(a: Near, b: Near): number {
  return a.distances[0]! - b.distances[0]! || (a.key < b.key ? -1 : 1);
}

function membersOf(search: SearchArguments, hit: LoadedHit, mark: string): [Reply, Reply][] {
  const members: [Reply, Reply][] = [[names.id, bufferOf(hit.key)]];
  if (search.hasScores) members.push([names.score, scoreReply(hit)]);
  if (search.hasPayloads) {
    members.push([names.payload, hit.payload === undefined ? null : bufferOf(hit.payload)]);
  }
  if (search.hasSortKeys) {
    const hasKey = search.order !== undefined && hit.rank !== null;
    const text = typeof hit.rank === 'number' ? doubleText(hit.rank) : hit.rank;
    members.push([names.sortKey, hasKey ? bufferOf(mark + text) : null]);
  }
  if (search.hasContents) members.push([names.contents, hit.contents]);
  return members;
}

function scoreReply({ score, explanation }: LoadedHit): Reply {
  if (explanation === undefined) return double(score);
  const [total, ...terms] = explanation.split('\n').map(bufferOf);
  return [double(score), [total!, terms]];
}

const names = {
  id: simpleString('id'),
  score: simpleString('score'),
  payload: simpleString('payload'),
  sortKey: simpleString('sortkey'),
  contents: simpleString('extra_attributes'),
  values: simpleString('values'),
};
