// OVERFLOW REFUSE: the leader refuses writes to the keys of a feed whose outbox is half full. The
// other half is for writes that are in the log already, and for changes that cannot be refused.

import type { Buffer } from 'node:buffer';
import { type ErrorReply, errorReply } from '../../resp/internal.js';
import type { NamedKey } from '../base/named-key.js';
import { arityFits, type Command } from '../keyspace/command-api/table.js';
import { usedKeys } from '../keyspace/command-api/used-keys.js';
import type { Feed, FeedCatalog } from '../keyspace/group-state/feed-catalog.js';
import { isFilled } from './items.js';

const feedFull = errorReply(
  'OOM A change feed of this key cannot deliver its events, and refuses writes: see HOLT FEED INFO',
);

export function isRefusing(catalog: FeedCatalog, feed: Feed): boolean {
  return feed.definition.refusesWrites && isFilled(catalog, feed, 1 / 2);
}

/**
 * Deletes are never refused. The feed may be stuck because the group of its stream is out of
 * memory, and deleting keys is then the way to free some.
 */
export function isRefusableWrite({ isWrite, name }: Command): boolean {
  return isWrite && name !== 'del' && name !== 'unlink';
}

export function refusalOfWrite(
  catalog: FeedCatalog,
  command: Command,
  db: number,
  args: readonly Buffer[],
): ErrorReply | undefined {
  if (catalog.all.length === 0 || !isRefusableWrite(command) || !arityFits(command, args.length)) {
    return undefined;
  }
  return refusalOfKeys(catalog, usedKeys(command, db, args));
}

export function refusalOfKeys(
  catalog: FeedCatalog,
  keys: readonly NamedKey[],
): ErrorReply | undefined {
  const isRefused = keys.some((key) =>
    catalog.matching(key.db, key.name).some((feed) => isRefusing(catalog, feed)),
  );
  return isRefused ? feedFull : undefined;
}
