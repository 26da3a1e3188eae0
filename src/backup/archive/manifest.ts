// The manifest says what an archive has. It is written after all objects that it refers to.
// Times are milliseconds since the epoch.

import assert from 'node:assert/strict';
import type { LogIndex, SnapshotManifest } from '../../../raft/internal.js';
import type { RecordPlace } from '../../../sqlite-sm/internal.js';
import type { EntryId, HistoryEvent } from '../../group/index.js';
import { ObjectStoreError } from '../../object-store/index.js';
import { isDamage, type ObjectRef, type Objects } from './objects.js';

export interface Manifest {
  readonly format: 1;
  readonly clusterId: string;
  /** When the archive was begun. All later manifests of the archive repeat it. */
  readonly createdMs: number;
  /** The uploader's machine and directory, by which a person tells two histories apart. */
  host?: string | undefined;
  /** The public keys for which new objects are encrypted, separated by blanks. */
  encryptTo?: string | undefined;
  /** Rises with each manifest, and is at least the time of its upload. The highest counts. */
  sequence: number;
  /** The highest apply version in the log. An older release cannot replay it. */
  applyVersion: number;
  /** No earlier time is restorable: archiving began then, or retention has deleted up to there. */
  fromMs: number;
  checkpoint?: Checkpoint | undefined;
  groups: Chain[];
  removedGroups: readonly number[];
  gaps: Gap[];
  users?: ObjectRef | undefined;
  /** The last check of the objects. `changed` have the right size but a wrong checksum. */
  check?: { readonly ms: number; readonly requests: number; readonly changed: string[] };
  /** Its uploader has found manifests with another history of this cluster. */
  isForked: boolean;
}

/**
 * For any time up to `ms`, the entries with a stamp up to that time and an index up to `indexes`
 * contain no effect without its cause (`checkpoints.ts`).
 */
export interface Checkpoint {
  readonly ms: number;
  /** By group. */
  readonly indexes: Readonly<Record<number, LogIndex>>;
}

/** Log objects, ascending. Earlier ones are listed in the page `previous`. */
export interface LogPage {
  logs: LogRef[];
  previous?: (ObjectRef & { readonly lastIndex: LogIndex }) | undefined;
}

/** The history of one group. */
export interface Chain extends LogPage {
  readonly group: number;
  /** Ascending, and not empty. */
  bases: Base[];
  /** The upload continues after this entry. */
  last: EntryId;
  /** The entries on both sides of the latest changes of term, for `forks.ts`. */
  termChanges: EntryId[];
  /** All log that was ever uploaded, before compression. */
  logBytes: number;
  leftOut: readonly RecordPlace[];
  events: readonly HistoryEvent[];
  /** From this time on, a restore does not need the group. */
  removedMs?: number;
}

export interface LogRef extends ObjectRef {
  readonly firstIndex: LogIndex;
  readonly lastIndex: LogIndex;
  readonly firstStamp: number;
  /** Before compression. */
  readonly byteLength: number;
}

export interface Base {
  readonly index: LogIndex;
  readonly stamp: number;
  readonly takenMs: number;
  readonly byteLength: number;
  /** `logBytes` of the chain, and the length of its `leftOut`, when the base was taken. */
  readonly logBytes: number;
  readonly leftOutCount: number;
  /** As in the manifest at that time. */
  readonly encryptTo?: string | undefined;
  /** Has a `BaseContents`. The empty state, with which a group begins, needs none. */
  readonly contents?: ObjectRef;
  isDamaged?: boolean;
}

export interface BaseContents {
  readonly snapshot: SnapshotManifest;
  /** For each file of `snapshot`, its parts. */
  readonly parts: readonly (readonly ObjectRef[])[];
}

/** A group cannot be restored after `fromMs`, until it has a base from `index` on or is removed. */
export interface Gap {
  readonly group: number;
  /** `start`: the group had compacted its log before archiving began. */
  readonly reason: 'start' | 'compacted' | 'removed' | 'damaged';
  readonly fromMs: number;
  index: LogIndex;
  /** The last one before the gap. */
  readonly checkpoint?: Checkpoint | undefined;
}

export interface StoredManifest {
  readonly name: string;
  readonly manifest: Manifest;
}

export const manifestFolder = 'manifests';
/** A bucket has more manifests only if the uploader has failed to delete them. */
const readManifestsMax = 32;

export function newManifest(clusterId: string, createdMs: number): Manifest {
  return {
    format: 1,
    clusterId,
    createdMs,
    sequence: 0,
    applyVersion: 1,
    fromMs: 0,
    groups: [],
    removedGroups: [],
    gaps: [],
    isForked: false,
  };
}

/** Its only base is the empty state with which every group begins. */
export function newChain(group: number, takenMs: number, encryptTo?: string): Chain {
  const empty = { index: 0, stamp: 0, byteLength: 0, logBytes: 0, leftOutCount: 0 };
  return {
    group,
    bases: [{ ...empty, takenMs, encryptTo }],
    logs: [],
    last: { index: 0, term: 0, stamp: 0 },
    termChanges: [],
    logBytes: 0,
    leftOut: [],
    events: [],
  };
}

export function chainOf({ groups }: Manifest, group: number): Chain | undefined {
  return groups.find((each) => each.group === group);
}

/** For a group that a gap or a checkpoint of this manifest names. */
export function existingChain(manifest: Manifest, group: number): Chain {
  const chain = chainOf(manifest, group);
  assert(chain !== undefined, `The manifest has no chain for group ${group}`);
  return chain;
}

export function oldestBase({ group, bases: [oldest] }: Chain): Base {
  assert(oldest !== undefined, `Group ${group} has no base`);
  return oldest;
}

export function newestBase({ group, bases }: Chain): Base {
  const newest = bases.at(-1);
  assert(newest !== undefined, `Group ${group} has no base`);
  return newest;
}

/** The last entry of the group that the archive has, or 0. */
export function archivedIndex(manifest: Manifest, group: number): LogIndex {
  return chainOf(manifest, group)?.last.index ?? 0;
}

export async function readManifest(objects: Objects, name: string): Promise<StoredManifest> {
  const manifest = await objects.getJson<Manifest>(name);
  if (manifest.format === 1) return { name, manifest };
  const text = `A newer release wrote "${objects.urlOf(name)}", so use that release`;
  throw new ObjectStoreError('failed', text);
}

/** Reads the newest of the manifests with these names. All results are sorted newest first. */
export async function readManifests(
  objects: Objects,
  names: Iterable<string>,
): Promise<{ intact: StoredManifest[]; damaged: string[]; unread: string[] }> {
  const intact: StoredManifest[] = [];
  const damaged: string[] = [];
  const newestFirst = [...names].sort().reverse();
  for (const name of newestFirst.slice(0, readManifestsMax)) {
    try {
      intact.push(await readManifest(objects, name));
    } catch (error) {
      if (!isDamage(error)) throw error;
      damaged.push(name);
    }
  }
  return { intact, damaged, unread: newestFirst.slice(readManifestsMax) };
}

export interface ListedLog {
  /** Ascending. */
  readonly logs: readonly LogRef[];
  readonly pages: readonly ObjectRef[];
  /** A page is unreadable, so the objects up to its last index are unknown. */
  readonly broken?: { readonly error: Error; readonly lastIndex: LogIndex };
}

/** The log objects with entries after `index`. */
export async function listLog(objects: Objects, chain: Chain, index: LogIndex): Promise<ListedLog> {
  const lists = [chain.logs];
  const pages: ObjectRef[] = [];
  const logs = () =>
    lists.toReversed().flatMap((list) => list.filter((it) => it.lastIndex > index));
  for (let ref = chain.previous; ref !== undefined && ref.lastIndex > index;) {
    const { name, lastIndex } = ref;
    pages.push(ref);
    try {
      const page: LogPage = await objects.getJson(name);
      lists.push(page.logs);
      ref = page.previous;
    } catch (error) {
      if (!isDamage(error)) throw error;
      return { logs: logs(), pages, broken: { error, lastIndex } };
    }
  }
  return { logs: logs(), pages };
}
