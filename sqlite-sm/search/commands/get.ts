// FT.GET and FT.MGET: a search for all documents with the given keys.

import type { Reply } from '../../../resp/internal.js';
import type { Bytes } from '../base/bytes.js';
import { EncodedElements } from '../base/encoded-elements.js';
import type { ContentsCall } from './call.js';
import { type HitsPart, unpackHits } from './hits.js';
import { noSuchIndex } from './search.js';
import { parseSearch } from './search-arguments.js';
import { SearchPlan } from './search-plan.js';

export function getCall([name, index, ...keys]: readonly Bytes[], isList: boolean): ContentsCall {
  const search = { ...parseSearch([name!, index!, '*'], 1), keys: new Set(keys) };
  search.count = search.keys.size;
  return {
    kind: 'contents',
    index: index!,
    missing: noSuchIndex(index!),
    plan: (_, { definition }, isAlone) => new SearchPlan(search, definition, isAlone),
    *merge(parts, protocol) {
      const fieldsByKey = new Map<Bytes, Reply>();
      for (const [, , , , , ...chunks] of parts as readonly HitsPart[]) {
        for (const { key, contents } of unpackHits(chunks)) {
          fieldsByKey.set(key, { ...contents, as: 'array' });
          yield;
        }
      }
      if (!isList) return fieldsByKey.get(keys[0]!) ?? null;
      const documents = new EncodedElements(protocol);
      for (const key of keys) {
        documents.add(fieldsByKey.get(key) ?? null);
        yield;
      }
      return documents.reply('array');
    },
  };
}
