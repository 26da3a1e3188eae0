// Search indexes that only some of the restored groups have.
//
// That happens when the sources are of different moments, such as a surviving server and an older
// backup. A search needs the same indexes in all groups, so they get those of the newest one.

import {
  applyVersionMax,
  type CatalogChange,
  type CatalogEntry,
  changeCatalogArgs,
  isInAllGroups,
  raiseVersionArgs,
} from '../../sqlite-sm/internal.js';
import type { PastCommand, PastState } from './past-state.js';

interface Group {
  readonly group: number;
  readonly at: Pick<PastState, 'slots' | 'stamp'>;
  readonly indexes: readonly CatalogEntry[];
}

/** The commands that each group has to execute. Groups without any are left out. */
export function equalIndexes(groups: readonly Group[]): ReadonlyMap<number, PastCommand[]> {
  // A group without slots gets the indexes with its first ones.
  const owners = groups.filter(({ at }) => at.slots.length > 0);
  const [newest] = owners.toSorted((one, other) => other.at.stamp - one.at.stamp);
  const wanted = newest?.indexes.filter(isInAllGroups) ?? [];
  const commands = new Map<number, PastCommand[]>();
  for (const { group, indexes } of owners) {
    const own = indexes.filter(isInAllGroups);
    if (JSON.stringify(own) === JSON.stringify(wanted)) continue;
    commands.set(group, [
      raiseVersionArgs(applyVersionMax),
      ...own.map(({ db, id }) => commandOf(db, { kind: 'drop', id, deletesDocuments: false })),
      ...wanted.flatMap(({ db, id, name, definition, aliases }) => [
        commandOf(db, { kind: 'create', id, name, definition }),
        ...aliases.map((alias) => commandOf(db, { kind: 'addAlias', id, alias })),
      ]),
    ]);
  }
  return commands;
}

function commandOf(db: number, change: CatalogChange): PastCommand {
  return { db, args: changeCatalogArgs(change) };
}
