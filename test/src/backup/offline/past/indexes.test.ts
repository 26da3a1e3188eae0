// A restore from sources of different moments, whose groups have different search indexes.

import assert from 'node:assert/strict';
import {
  argsOfChange,
  type IndexChange,
  readSnapshotCatalog,
  readSnapshotIndexes,
  type SlotRange,
  takeSlotsArgs,
  type WordChange,
} from '../../../../../sqlite-sm/internal.js';
import { warningsOf, writeGroups } from '../../../../../src/backup/offline/past/groups.js';
import type { OpenSource } from '../../../../../src/backup/offline/source.js';
import { unheard } from '../../../../../src/backup/offline/steps.js';
import {
  encodeBatch,
  MachineHarness,
  makeDirectory,
  removeDirectories,
} from '../../../../sqlite-sm/machine-fixture.js';

type Change = readonly [db: number, IndexChange | WordChange];

const create = (db: number, name: string): Change => [
  db,
  { kind: 'create', id: name, name, definition: '{}' },
];

/** Each change takes a second, so the longest log is the newest. */
function sourceOf(group: number, slots: SlotRange[], changes: readonly Change[]): OpenSource {
  const harness = new MachineHarness();
  harness.raiseVersion();
  const entries = [harness.lastEntry()];
  if (slots.length > 0) {
    harness.run(...takeSlotsArgs(slots));
    entries.push(harness.lastEntry());
  }
  for (const [db, change] of changes) {
    harness.nowMs += 1000;
    entries.push(harness.entry(encodeBatch([argsOfChange(change)], { db })));
    harness.machine.apply(entries.at(-1)!);
  }
  harness.machine.close();
  const log = {
    baseIndex: 0,
    lastIndex: entries.length,
    termAt: () => 1,
    entries: (first: number) => entries.slice(first - 1),
  };
  return { group, title: '', snapshots: [], log, close() {} } as unknown as OpenSource;
}

describe('Restored groups', () => {
  afterEach(removeDirectories);

  it('get the indexes of the newest one with slots, and keep those that are their own', async () => {
    const early = [create(0, 'kept'), create(0, 'dropped')];
    const late: Change[] = [
      ...early,
      [0, { kind: 'drop', id: 'dropped', deletesDocuments: false }],
      create(3, 'new'),
      [3, { kind: 'addAlias', id: 'new', alias: 'alias' }],
    ];
    const outdated = [...'abcdefgh'].map((name) => create(0, name));
    const sources = [
      sourceOf(1, [[0, 8191]], [...early, create(16, 'own')]),
      sourceOf(2, [[8192, 16383]], late),
      sourceOf(3, [], outdated),
    ];
    const groups = await writeGroups(sources, { kind: 'all' }, makeDirectory(), unheard);
    const [first, second] = groups.map(({ files }) =>
      readSnapshotIndexes(files).map(({ db, id, aliases }) => [db, id, ...aliases].join(' ')),
    );
    assert.deepEqual(second, ['0 kept', '3 new alias']);
    assert.deepEqual(first, ['16 own', ...second]);
    assert.deepEqual(warningsOf(groups), [
      'group 1 had other search indexes than the newest group, and got those',
    ]);
  });

  it('get its synonyms and dictionaries, and keep the mark of an extended index', async () => {
    const early: Change[] = [
      create(0, 'i'),
      [3, { kind: 'create', id: 'x', name: 'i', definition: '{}', isExtended: true }],
      [3, { kind: 'addSynonyms', id: 'x', name: 'i', words: ['car\n1'] }],
      [0, { kind: 'addWords', name: 'emptied', words: ['a'] }],
    ];
    const late: Change[] = [
      ...early,
      [0, { kind: 'removeWords', name: 'emptied', words: ['a'] }],
      [0, { kind: 'addWords', name: 'new', words: ['b'] }],
      [3, { kind: 'addSynonyms', id: 'x', name: 'i', words: ['auto\n1'] }],
    ];
    const own: Change = [16, { kind: 'addWords', name: 'own', words: ['c'] }];
    const sources = [sourceOf(1, [[0, 8191]], [...early, own]), sourceOf(2, [[8192, 16383]], late)];
    const groups = await writeGroups(sources, { kind: 'all' }, makeDirectory(), unheard);
    const [first, second] = groups.map(({ files }) => readSnapshotCatalog(files));
    assert.equal(first!.map(({ name }) => name).join(), 'i,i,own,new,i');
    assert.deepEqual(first!.toSpliced(2, 1), second);
    assert.deepEqual(readSnapshotIndexes(groups[0]!.files), second!.slice(0, 2));
  });
});
