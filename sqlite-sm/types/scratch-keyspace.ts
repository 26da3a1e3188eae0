// A keyspace that exists only in memory.

import { noColdData } from '../base/cold-data.js';
import { KeyChanges } from '../keyspace/key-changes.js';
import { Keyspace, type KeyspaceChanges, type KeyspaceOptions } from '../keyspace/keyspace.js';
import { AccessClock } from '../memory/access-clock.js';
import { collectionTypes } from './registry.js';

export function scratchKeyspace(
  random: () => number,
  options?: Pick<KeyspaceOptions, 'libraries' | 'onMiss'>,
  keyspaceClass = Keyspace,
): Keyspace {
  return new keyspaceClass({
    types: collectionTypes,
    changes: unsaved(),
    listeners: new KeyChanges(),
    random,
    accesses: new AccessClock(random),
    onNewElements: ignore,
    onFlush: ignore,
    onMiss: ignore,
    ...options,
  });
}

function ignore(): void {}

function unsaved(): KeyspaceChanges {
  return {
    onChange: ignore,
    onRemoved: ignore,
    onRemovalUndone: ignore,
    onFlushAll: () => ignore,
    cold: noColdData,
    elements: {
      put: ignore,
      remove: ignore,
      removeRange: ignore,
      defer: ignore,
      drop: ignore,
      copy: ignore,
      nextWriteBack: 1,
      savedWriteBack: 0,
      summarize: ignore,
      settle: ignore,
      rollBack: ignore,
    },
  };
}
