// FT.SPELLCHECK, and how its coordinator sums up the counts of the groups.
// https://redis.io/docs/latest/commands/ft.spellcheck/

import { double, mapReply, type Reply, simpleString } from '../../../resp/internal.js';
import type { Work } from '../../base/work.js';
import { Unpacker } from '../aggregate/packing.js';
import { Arguments } from '../base/arguments.js';
import { type Bytes, bufferOf } from '../base/bytes.js';
import { EncodedElements } from '../base/encoded-elements.js';
import { SearchError } from '../base/errors.js';
import { sortInSlices } from '../base/sorting.js';
import { defaultQueryOptions, readQueryOption } from '../query/options.js';
import { prepareQueries } from '../query/parser.js';
import type { ContentsCall } from './call.js';
import {
  Corrections,
  type SpellingPart,
  SpellingPlan,
  type SpellingRequest,
} from './spelling-plan.js';

const distanceMax = 4;

export function spellingCall(all: readonly Bytes[], dialect: number): ContentsCall {
  const args = new Arguments(all, 1);
  const index = args.take('index');
  const request = parseSpelling(args, dialect);
  return {
    kind: 'contents',
    index,
    timeoutMs: request.options.timeoutMs,
    prepare: (definition) => prepareQueries([request.query], definition, request.options),
    plan(_, { definition }) {
      return new SpellingPlan(request, definition, this.group!);
    },
    merge: (parts, protocol) => merge(parts as readonly SpellingPart[], protocol),
  };
}

function parseSpelling(args: Arguments, dialect: number): SpellingRequest {
  const query = args.take('query');
  const options = { ...defaultQueryOptions(dialect), isVerbatim: true };
  const [included, excluded] = [new Set<Bytes>(), new Set<Bytes>()];
  let distance = 1;
  while (!args.isAtEnd) {
    if (args.accept('DISTANCE')) distance = args.integer('DISTANCE', 1, distanceMax);
    else if (args.accept('TERMS')) {
      if (args.accept('INCLUDE')) included.add(args.take('TERMS'));
      else if (args.accept('EXCLUDE')) excluded.add(args.take('TERMS'));
      else throw new SearchError('TERMS must be followed by INCLUDE or EXCLUDE');
    } else if (!readQueryOption(args, options)) throw args.unknown();
  }
  return { query, options, distance, included, excluded };
}

function* merge(parts: readonly SpellingPart[], protocol: 2 | 3): Work<Reply> {
  const corrections = new Corrections();
  /** By word: the groups that lack it. */
  const groupCounts = new Map<Bytes, number>();
  let documentCount = 0;
  for (const [count, ...chunks] of parts) {
    documentCount += count;
    for (const chunk of chunks) {
      for (const unpacker = new Unpacker(chunk); !unpacker.isAtEnd; yield) {
        const word = unpacker.text();
        groupCounts.set(word, (groupCounts.get(word) ?? 0) + 1);
        for (let left = unpacker.count(); left > 0; left--) {
          corrections.add(word, unpacker.text(), unpacker.count());
          yield;
        }
      }
    }
  }
  const results = new EncodedElements(protocol);
  for (const [word, groupCount] of groupCounts) {
    if (groupCount < parts.length) continue;
    const list = new EncodedElements(protocol);
    const sorted = yield* sortInSlices(
      [...corrections.of(word)],
      (a, b) => b[1] - a[1] || (a[0] < b[0] ? -1 : 1),
    );
    for (const [correction, count] of sorted) {
      const [text, score] = [bufferOf(correction), double(count / (documentCount || 1))];
      list.add(protocol === 2 ? [score, text] : mapReply([[text, score]]));
      yield;
    }
    const members = [bufferOf(word), list.reply('array')];
    for (const each of protocol === 2 ? [['TERM', ...members]] : members) results.add(each);
    yield;
  }
  if (protocol === 2) return results.reply('array');
  return mapReply([[simpleString('results'), results.reply('map')]]);
}
