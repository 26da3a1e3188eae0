// A keyspace without a machine around it.

import { noColdData } from '../../sqlite-sm/base/cold-data.js';
import { KeyChanges } from '../../sqlite-sm/keyspace/key-changes.js';
import { Keyspace } from '../../sqlite-sm/keyspace/keyspace.js';
import { AccessClock } from '../../sqlite-sm/memory/access-clock.js';
import type { Disk, WriteBackHead } from '../../sqlite-sm/storage/disk/disk.js';
import { WriteBack } from '../../sqlite-sm/storage/write-back.js';
import { collectionTypes } from '../../sqlite-sm/types/registry.js';

/** Its changes never reach a file. */
export function makeKeyspace(): Keyspace {
  return makeWrittenKeyspace({} as Disk, () => {
    throw new Error('No test of a keyspace alone writes back');
  }).keyspace;
}

/** `changes` brings it to the disk, with the rest of the state from `head`. */
export function makeWrittenKeyspace(
  disk: Disk,
  head: () => Omit<WriteBackHead, 'deleted' | 'generation'>,
): { readonly keyspace: Keyspace; readonly changes: WriteBack } {
  const changes: WriteBack = new WriteBack({
    dataBytes: () => 0,
    giveWay: (goOn) => goOn(),
    disk,
    head,
    databases: () => keyspace.databases.all,
    cold: noColdData,
  });
  const keyspace = new Keyspace({
    types: collectionTypes,
    changes,
    listeners: new KeyChanges(),
    random: () => 0.5,
    accesses: new AccessClock(() => 0.5),
    onNewElements: () => {},
    onMiss: () => {},
    onFlush: () => {},
  });
  return { keyspace, changes };
}
