// FT.AGGREGATE: feeds the matches of a query to the pipeline of `aggregate/`.

import type { Buffer } from 'node:buffer';
import type { Reply } from '../../../resp/internal.js';
import { GroupPart } from '../aggregate/group-part.js';
import { mergeParts, nearestRows } from '../aggregate/merge.js';
import { aggregateReply } from '../aggregate/reply.js';
import { type AggregateRequest, parseAggregate } from '../aggregate/request.js';
import type { Bytes } from '../base/bytes.js';
import { loadWithPauses } from '../base/long-read.js';
import { matchedKeysAfter } from '../matching/matches.js';
import { Selection } from '../matching/selection.js';
import { parseQuery, prepareQueries } from '../query/parser.js';
import type { IndexDefinition } from '../schema/definition.js';
import { type ContentsCall, PagedRows, type Plan } from './call.js';
import { noSuchIndex } from './search.js';

/** The count is that of KNN, if only the coordinator can tell which rows are the nearest; or -1. */
type RowsPart = readonly [nearestCount: number, ...chunks: Buffer[]];

export function aggregateCall(args: readonly Bytes[], dialect: number): ContentsCall {
  const request = parseAggregate(args, dialect);
  let groupsByArrays = false;
  return {
    kind: 'contents',
    index: request.index,
    missing: noSuchIndex(request.index),
    timeoutMs: request.options.timeoutMs,
    prepare(definition, coordinator) {
      groupsByArrays = coordinator.correctedSearch && !definition.isLegacy;
      return prepareQueries([request.query], definition, request.options, this.group?.synonyms);
    },
    plan: (_, { definition }, isAlone) => planOf(request, definition, isAlone, groupsByArrays),
    *merge(given, protocol) {
      const parts = given as readonly RowsPart[];
      const [nearestCount] = parts[0]!;
      const chunks = parts.map(([, ...rest]) => rest);
      const choice = nearestCount < 0 ? undefined : nearestRows(nearestCount);
      const { total, rows } = yield* mergeParts(request, chunks, choice, this.onMemory);
      if (request.cursor !== undefined) return new PagedRows(total, rows, request.cursor);
      return yield* aggregateReply(total, rows, protocol);
    },
  };
}

function planOf(
  request: AggregateRequest,
  definition: IndexDefinition,
  isAlone: boolean,
  groupsByArrays: boolean,
): Plan {
  const { options, addsScores } = request;
  const query = parseQuery(request.query, definition, options);
  const selection = new Selection(query, definition, addsScores ? options.scorer : undefined);
  const part = new GroupPart(request, definition, selection.aliases, groupsByArrays);
  const nearestCount = isAlone ? -1 : (query.nearest?.count ?? -1);
  if (nearestCount >= 0) part.keepAllRows();
  return {
    selection,
    begin(keep) {
      selection.begin(keep);
      const load = part.needsDocuments ? keep((document) => part.load(document)) : undefined;
      return function* (view, counts) {
        yield* selection.run(view, counts, function* (matches) {
          const { segment, documents, scores, distancesAt } = matches;
          let at = 0;
          const following = () => matchedKeysAfter(matches, at);
          for (; at < documents.length; at++) {
            const key = segment.documents.keys.at(documents[at]!);
            const loaded = load && (yield* loadWithPauses(load, key, following));
            if (!part.add(key, scores?.[at] ?? 0, distancesAt(at), loaded)) return false;
            yield;
          }
          return true;
        });
        return [nearestCount, ...(yield* part.finish())] satisfies RowsPart as Reply;
      };
    },
  };
}
