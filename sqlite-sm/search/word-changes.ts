// Applies FT.DICTADD, FT.DICTDEL and FT.SYNUPDATE to the catalog.

import { errorReply, okReply, type Reply } from '../../resp/internal.js';
import { wordListPrices } from '../base/prices/keyspace.js';
import { isShared } from '../keyspace/group-state/index-catalog.js';
import { changedList, type WordList } from '../keyspace/group-state/word-lists.js';
import type { Keyspace } from '../keyspace/keyspace.js';

/** `id`: the index as its sender has seen it. */
export type WordChange = { readonly name: string; readonly words: readonly string[] } & (
  | { readonly kind: 'addWords' | 'removeWords'; readonly id?: undefined }
  | { readonly kind: 'addSynonyms'; readonly id: string }
);

/** The catalog is stored as one text. A single-shard database has its own limits. */
const sharedLimits = { lists: 1000, words: 120_000, bytes: 2 * 1024 * 1024 };
const singleShardLimits = { lists: 100, words: 5000, bytes: 128 * 1024 };

export function changeWords({ indexes, db, budget }: Keyspace, change: WordChange): Reply {
  const { name, words } = change;
  const kind = change.kind === 'addSynonyms' ? 'synonyms' : 'dictionary';
  const before: WordList = indexes.findList(db, kind, name) ?? {
    db,
    kind,
    name,
    words: [],
    bytes: 0,
  };
  budget.visit(indexes.lists.length);
  budget.spend(before.words.length + wordListPrices.givenWord * words.length);
  const after = changedList(before, words, change.kind !== 'removeWords');
  if (after !== before) {
    const lists = indexes.lists.filter((each) => each !== before);
    if (after.words.length > 0) lists.push(after);
    const refusal = refusalOfSize(lists, after);
    if (refusal !== undefined) return refusal;
    indexes.replace({ lists });
  }
  return kind === 'synonyms' ? okReply : Math.abs(after.words.length - before.words.length);
}

function refusalOfSize(all: readonly WordList[], changed: WordList): Reply | undefined {
  const limits = isShared(changed) ? sharedLimits : singleShardLimits;
  const lists = all.filter(isShared(changed) ? isShared : ({ db }) => db === changed.db);
  const words = lists.reduce((sum, list) => sum + list.words.length, 0);
  const bytes = lists.reduce((sum, list) => sum + list.bytes + list.name.length, 0);
  if (lists.length <= limits.lists && words <= limits.words && bytes <= limits.bytes)
    return undefined;
  return errorReply(
    `There can be at most ${limits.lists} dictionaries and indexes with synonyms, with ` +
      `${limits.words} words and ${limits.bytes / 1024} KiB`,
  );
}
