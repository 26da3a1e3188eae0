// The synonym groups of an index. Queries are expanded with them, so a change needs no indexing.

import type { Work } from '../../base/work.js';
import { rankOf, type WordList } from '../../keyspace/group-state/word-lists.js';
import type { Bytes } from '../base/bytes.js';

/** The synonyms of an index, for one query. */
export interface Synonyms {
  readonly list: WordList;
  /** How many were added to the query. */
  usedCount: number;
}

/** The item of a `WordList` which says that the word is in the group. Neither has a newline. */
export function membership(word: Bytes, group: Bytes): Bytes {
  return `${word}\n${group}`;
}

export function readMembership(item: Bytes): readonly [word: Bytes, group: Bytes] {
  const at = item.indexOf('\n');
  return [item.slice(0, at), item.slice(at + 1)];
}

/** By group: the positions of its items, for the first `count` items of a list. */
const groupsOfLists = new WeakMap<WordList, { count: number; groups: Map<Bytes, number[]> }>();

/** The other words of the word's groups. It stops once it has more than `countMax`. */
export function* synonymsOf(list: WordList, word: Bytes, countMax: number): Work<Set<Bytes>> {
  const { words } = list;
  const prefix = membership(word, '');
  const found = new Set<Bytes>();
  for (let at = rankOf(words, prefix); words[at]?.startsWith(prefix); at++) {
    for (const member of (yield* groupsOf(list)).get(words[at]!.slice(prefix.length)) ?? []) {
      if (member !== at) found.add(readMembership(words[member]!)[0]);
      if (found.size > countMax) return found;
      yield;
    }
  }
  return found;
}

/** Concurrent queries share the work. */
function* groupsOf(list: WordList): Work<ReadonlyMap<Bytes, readonly number[]>> {
  const known = groupsOfLists.get(list) ?? { count: 0, groups: new Map<Bytes, number[]>() };
  groupsOfLists.set(list, known);
  while (known.count < list.words.length) {
    const [, group] = readMembership(list.words[known.count]!);
    const members = known.groups.get(group);
    if (members === undefined) known.groups.set(group, [known.count]);
    else members.push(known.count);
    if (++known.count % 512 === 0) yield;
  }
  return known.groups;
}
