// Reads the slots, indexes, feeds and open two-phase commits of a snapshot, without its keys.

import type { SlotRange } from '../../base/slot-ranges.js';
import { featuresAt } from '../../base/versions.js';
import { Database, withDatabase } from '../../storage/database.js';
import { readFeeds } from '../../storage/disk/feed-tables.js';
import { snapshotPath } from '../../storage/disk/snapshot.js';
import { readIndexes, readSlots, readTwoPhaseState } from '../../storage/disk/stored-state.js';
import { readMetaOfAnyApplyVersion } from '../../storage/schema.js';
import { type Feed, feedOf } from './feed-catalog.js';
import { type CatalogEntry, type CatalogItem, readCatalog } from './index-catalog.js';
import { type IncomingMove, type OutgoingMove, readMoves } from './slot-moves.js';
import { readOpenCommits, type TwoPhaseState } from './two-phase-state.js';

/** The slots in the state of a group. */
export interface SnapshotSlots {
  readonly slots: readonly SlotRange[];
  /** Left out when none has ever moved. */
  readonly moves?: {
    readonly incoming: readonly IncomingMove[];
    readonly outgoing: readonly OutgoingMove[];
    readonly counter: number;
  };
}

/**
 * Reads them in the directory of a snapshot, without its keys. Throws as `checkSnapshot`, except
 * for a newer apply version: `holt backup` reads the slots of newer servers.
 */
export function readSnapshotSlots(directory: string): SnapshotSlots {
  return withDatabase(Database.openReadOnly(snapshotPath(directory)), (database) => {
    const { counter } = readMetaOfAnyApplyVersion(database, 'the snapshot');
    const { ownedSlots: slots, slotMoves = '' } = readSlots(database);
    if (slotMoves === '') return { slots };
    const { incoming, outgoing } = readMoves(slotMoves);
    return { slots, moves: { incoming, outgoing, counter } };
  });
}

export function readSnapshotIndexes(directory: string): readonly CatalogEntry[] {
  return readSnapshotCatalog(directory).filter((item) => 'definition' in item);
}

/** The indexes, and then the synonyms and dictionaries. */
export function readSnapshotCatalog(directory: string): readonly CatalogItem[] {
  return withDatabase(Database.openReadOnly(snapshotPath(directory)), (database) => {
    const { entries, lists = [] } = readCatalog(readIndexes(database).indexes ?? '');
    return [...entries, ...lists];
  });
}

export function readSnapshotFeeds(directory: string): Omit<Feed, 'outbox'>[] {
  return withDatabase(Database.openReadOnly(snapshotPath(directory)), (database) => {
    return readFeeds(database).map((row) => feedOf({ ...row, items: [] }));
  });
}

/** The commands over several groups in the state of a group. */
export interface SnapshotCommits extends Pick<TwoPhaseState, 'locks' | 'unacknowledged'> {
  /** False: the group has never taken part in one. */
  readonly areKnown: boolean;
  /** No lock so far has a higher number. */
  readonly counter: number;
}

/** As `readSnapshotSlots`. */
export function readSnapshotCommits(directory: string): SnapshotCommits {
  return withDatabase(Database.openReadOnly(snapshotPath(directory)), (database) => {
    const { counter, applyVersion } = readMetaOfAnyApplyVersion(database, 'the snapshot');
    const areKnown = featuresAt(applyVersion).twoPhaseCommit;
    return { ...readOpenCommits(readTwoPhaseState(database).rounds), areKnown, counter };
  });
}
