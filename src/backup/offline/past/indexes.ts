// Search indexes, synonyms and dictionaries that only some of the restored groups have.
//
// That happens when the sources are of different moments, such as a surviving server and an older
// backup. A search needs the same indexes in all groups, so they get those of the newest one.

import assert from 'node:assert/strict';
import {
  applyVersionMax,
  argsOfChange,
  type CatalogItem,
  type IndexChange,
  isShared,
  raiseVersionArgs,
  type WordChange,
} from '../../../../sqlite-sm/internal.js';
import type { PastCommand, PastState } from './state.js';

interface Group {
  readonly group: number;
  readonly at: Pick<PastState, 'slots' | 'stamp'>;
  readonly catalog: readonly CatalogItem[];
}

/** The commands that each group has to execute. Groups without any are left out. */
export function equalIndexes(groups: readonly Group[]): ReadonlyMap<number, PastCommand[]> {
  // A group without slots is left alone: it receives the indexes together with its first slots.
  const owners = groups.filter(({ at }) => at.slots.length > 0);
  const [newest] = owners.toSorted((one, other) => other.at.stamp - one.at.stamp);
  const wanted = newest?.catalog.filter(isShared) ?? [];
  const commands = new Map<number, PastCommand[]>();
  for (const { group, catalog } of owners) {
    const own = catalog.filter(isShared);
    if (JSON.stringify(own) === JSON.stringify(wanted)) continue;
    commands.set(group, [
      raiseVersionArgs(applyVersionMax),
      ...own.flatMap(removalOf),
      ...wanted.flatMap((item) => creationOf(item, wanted)),
    ]);
  }
  return commands;
}

function removalOf(item: CatalogItem): PastCommand[] {
  const { db, name } = item;
  if ('id' in item) return [commandOf(db, { kind: 'drop', id: item.id, deletesDocuments: false })];
  // Synonyms are dropped with their index.
  if (item.kind === 'synonyms') return [];
  return [commandOf(db, { kind: 'removeWords', name, words: item.words })];
}

function creationOf(item: CatalogItem, all: readonly CatalogItem[]): PastCommand[] {
  if ('id' in item) {
    const { db, aliases, ...index } = item;
    return [
      commandOf(db, { kind: 'create', ...index }),
      ...aliases.map((alias) => commandOf(db, { kind: 'addAlias', id: index.id, alias })),
    ];
  }
  const { db, kind, name, words } = item;
  if (kind === 'dictionary') return [commandOf(db, { kind: 'addWords', name, words })];
  const indexes = all.filter((each) => 'id' in each);
  const index = indexes.find((each) => each.db === db && each.name === name);
  assert(index !== undefined, 'A catalog with synonyms has the index of the same name');
  return [commandOf(db, { kind: 'addSynonyms', id: index.id, name, words })];
}

function commandOf(db: number, change: IndexChange | WordChange): PastCommand {
  return { db, args: argsOfChange(change) };
}
