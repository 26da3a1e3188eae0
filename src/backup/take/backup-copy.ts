// Copies a snapshot of each group into a directory, for `holt backup` and for scheduled backups.
//
// The snapshots are those of one cut (src/cluster/cut.ts), so that no transaction over several
// groups is in only some of them. Where there is no cut, the groups are copied one after the other.
// The copy of a group is a snapshot directory like those of the servers: `data.db`, which sqlite3
// can open, and `manifest.json`.
//
// The servers may be newer than this program. It then checks what it can, and reports the rest.

import { randomBytes } from 'node:crypto';
import fs from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { crc32 } from 'node:zlib';
import { nodeFiles, type SnapshotManifest, snapshotBytes } from '../../../raft/internal.js';
import {
  rangesOf,
  readSnapshotCommits,
  type SlotRange,
  type SnapshotSlots,
  slotsIn,
} from '../../../sqlite-sm/internal.js';
import { cutName, cutsMax, haveCommonSlots, isNoCut, noCut } from '../../cluster/index.js';
import { DirectoryError } from '../../disk/index.js';
import { DiskError, onDisk } from '../../tooling/disk-error.js';
import {
  checkDatabase,
  isOfKnownFormat,
  missingSlots,
  NewerDatabaseError,
  type StepListener,
  slotsIfReadable,
} from '../offline/index.js';

/** The cluster that is copied. */
export interface BackupSource {
  shards(): Promise<readonly Shard[]>;
  /**
   * Has the replica take a snapshot, which is kept while `use` runs. Throws `DirectoryError`, also
   * for errors of the connection in `use`.
   */
  withSnapshot(
    replica: string,
    use: (snapshot: SnapshotReader) => Promise<void>,
    cut?: string,
  ): Promise<SnapshotManifest>;
}

export interface Shard {
  /** As the source names them, in the order in which they are asked. */
  readonly replicas: readonly string[];
  readonly slots: readonly SlotRange[];
}

export interface SnapshotReader {
  readonly manifest: SnapshotManifest;
  /** Returns 256 KiB, or less at the end of the file. */
  read(name: string, offset: number): Promise<Buffer>;
}

export interface CopyPlace {
  /** Where the directories of the groups are made. */
  readonly directory: string;
  /** Named in errors. */
  readonly disk: string;
  /**
   * Throws `DiskError` when the rest of a group does not fit. It is called again and again, because
   * others write to the disk as well.
   */
  checkFreeSpace(leftBytes: number, groupBytes: number): void;
  /** A replica has failed, and another one is tried if there is one. */
  readonly onPassedOver?: (replica: string, reason: string) => void;
  /** A newer release wrote a group, so this part of it is not checked: the end of a sentence. */
  readonly onUnchecked?: (what: string) => void;
}

export interface CopiedCluster {
  /** By group. */
  readonly manifests: readonly SnapshotManifest[];
  /** A sentence. Left out: each transaction over several groups is in all copies or in none. */
  readonly doubt?: string;
}

interface Copy {
  readonly replicas: readonly string[];
  readonly manifest: SnapshotManifest;
  readonly at: SnapshotSlots;
}

const manifestName = 'manifest.json';
const pieceBytes = 256 * 1024;
/** How many pieces are requested ahead, to hide the round trip. */
const piecesAhead = 4;
const bytesBetweenChecks = 8 * 1024 * 1024;
/** So often groups may have to be copied again. */
const roundsMax = 20;
/** Enough time for all servers to hear of a move. */
const roundPauseMs = 1000;

/** Copies every group. */
export async function copyAll(
  source: BackupSource,
  place: CopyPlace,
  progress: StepListener,
): Promise<CopiedCluster> {
  let problem: Error = new Error(`${noCut}: a group was added`);
  let shards = await source.shards();
  const failed = new Set<string>();
  for (let count = 1; shards.length > 1; count += 1) {
    const failedBefore = failed.size;
    try {
      return { manifests: await copyCut(source, shards, failed, place, progress) };
    } catch (error) {
      if (!(error instanceof DirectoryError) || error instanceof DiskError) throw error;
      for (const name of fs.readdirSync(place.directory)) {
        fs.rmSync(join(place.directory, name), { recursive: true });
      }
      problem = error;
      // A copy is found damaged only after its cut, so the next replica needs another one.
      if (!isNoCut(error) || (count >= cutsMax && failed.size === failedBefore)) break;
    }
    await sleep(roundPauseMs);
    shards = await source.shards();
  }
  // Servers of earlier releases know no cuts, and a group without a leader can still be copied.
  const manifests = await copyInTurn(source, shards, place, progress);
  const [coordinatorHasTwoPhase, ...others] = manifests
    .map((manifest) => join(place.directory, nameOf(manifest)))
    .flatMap((path) => {
      const at = slotsIfReadable(path);
      // Every newer release has transactions over several groups.
      if (at === undefined) return [true];
      return at.slots.length > 0 ? [readSnapshotCommits(path).areKnown] : [];
    });
  if (coordinatorHasTwoPhase !== true || !others.includes(true)) return { manifests };
  if (isNoCut(problem)) {
    throw new DirectoryError(`Cannot back up: ${problem.message}. Try again`, { cause: problem });
  }
  const doubt =
    'the groups are copied as of different moments, so transactions over several groups may be ' +
    `incomplete (${problem.message})`;
  return { manifests, doubt };
}

/**
 * All groups at once, because the first snapshots would not be kept until the last is copied.
 * Replicas that have `failed` are asked last: the other groups do not wait for a time-out.
 */
async function copyCut(
  source: BackupSource,
  shards: readonly Shard[],
  failed: Set<string>,
  place: CopyPlace,
  progress: StepListener,
): Promise<SnapshotManifest[]> {
  const cut = cutName(randomBytes(16).toString('hex'), shards.length);
  const bytes = shards.map(() => ({ done: 0, total: 0, left: 0 }));
  const sum = (field: keyof (typeof bytes)[number]): number =>
    bytes.reduce((all, each) => all + each[field], 0);
  progress.begin(`copying ${shards.length} groups`);
  const outcomes = await Promise.allSettled(
    shards.map((shard, at) => {
      const replicas = shard.replicas.toSorted(
        (one, other) => Number(failed.has(one)) - Number(failed.has(other)),
      );
      const checkFreeSpace: CopyPlace['checkFreeSpace'] = (left, groupBytes) => {
        bytes[at]!.left = left;
        place.checkFreeSpace(sum('left'), groupBytes);
      };
      const report = (done: number, total = 0): void => {
        Object.assign(bytes[at]!, { done, total, left: Math.max(0, total - done) });
        progress.report(sum('done'), sum('total'));
      };
      const group = { title: `group ${at + 1} of ${shards.length}`, replicas, cut, failed };
      return copyGroup(source, group, { ...place, checkFreeSpace }, { begin: () => {}, report });
    }),
  );
  const errors = outcomes.flatMap((each) => (each.status === 'rejected' ? [each.reason] : []));
  // A group that gives no snapshot is the reason why the others find no cut.
  if (errors.length > 0) throw errors.find((error) => !isNoCut(error)) ?? errors[0];
  const manifests = outcomes.flatMap((each) => (each.status === 'fulfilled' ? [each.value] : []));
  const groups = await Promise.all(
    manifests.map(async (manifest, at) => ({
      group: manifest.group,
      at: await slotsOfCopy(source, shards[at]!, join(place.directory, nameOf(manifest))),
    })),
  );
  if (missingSlots(groups).length > 0 || haveCommonSlots(groups.map(({ at }) => at.slots))) {
    throw new DirectoryError(`${noCut}: hash slots have moved`);
  }
  return manifests.sort((one, other) => one.group - other.group);
}

/**
 * A slot may have left one group before that was copied, and come to another group after that was
 * copied. Then the slot's owner is copied again.
 */
async function copyInTurn(
  source: BackupSource,
  firstShards: readonly Shard[],
  place: CopyPlace,
  progress: StepListener,
): Promise<SnapshotManifest[]> {
  let copies: Copy[] = [];
  for (let round = 1; round <= roundsMax; round += 1) {
    const missing = missingSlots(copies.map(({ manifest, at }) => ({ group: manifest.group, at })));
    if (missing.length === 0) {
      const manifests = copies.map(({ manifest }) => manifest);
      return manifests.sort((one, other) => one.group - other.group);
    }
    if (round > 1) {
      progress.begin('slots have moved: some groups are copied again');
      await sleep(roundPauseMs);
    }
    const shards = round === 1 ? firstShards : await source.shards();
    for (const [at, shard] of shards.entries()) {
      const before = copies.find(({ replicas }) => haveCommon(replicas, shard.replicas));
      if (before !== undefined && !overlap(shard.slots, missing)) continue;
      if (before !== undefined) {
        copies = copies.filter((copy) => copy !== before);
        fs.rmSync(join(place.directory, nameOf(before.manifest)), { recursive: true });
      }
      const title = `group ${at + 1} of ${shards.length}`;
      const { replicas } = shard;
      const manifest = await copyGroup(source, { title, replicas }, place, progress);
      const slots = await slotsOfCopy(source, shard, join(place.directory, nameOf(manifest)));
      copies.push({ replicas, manifest, at: slots });
    }
  }
  throw new DirectoryError(
    'Cannot back up: hash slots keep moving between groups, and some of them are in no copy. ' +
      'Try again when `holt cluster status` shows no moves',
  );
}

/**
 * `shard`: from before the copy. If the slots cannot be read in the copy, they are taken to be
 * those that the cluster gave the group both before and after.
 */
async function slotsOfCopy(
  source: BackupSource,
  shard: Shard,
  path: string,
): Promise<SnapshotSlots> {
  const at = slotsIfReadable(path);
  if (at !== undefined) return at;
  const now = (await source.shards()).find(({ replicas }) => haveCommon(replicas, shard.replicas));
  const isStillThere = slotsIn(now?.slots ?? []);
  return { slots: rangesOf(slotsIn(shard.slots).map((isIn, slot) => isIn & isStillThere[slot]!)) };
}

function haveCommon(some: readonly string[], others: readonly string[]): boolean {
  return some.some((one) => others.includes(one));
}

function overlap(some: readonly SlotRange[], others: readonly SlotRange[]): boolean {
  return some.some(([first, last]) => others.some(([from, to]) => first <= to && from <= last));
}

function nameOf({ group }: SnapshotManifest): string {
  return `group-${group}`;
}

interface GroupToCopy extends Pick<Shard, 'replicas'> {
  readonly title: string;
  readonly cut?: string;
  /** Collects the replicas that gave no snapshot, or a damaged one. */
  readonly failed?: Set<string>;
}

/** Copies from the first replica that gives an intact snapshot. */
async function copyGroup(
  source: BackupSource,
  { title, replicas, cut, failed }: GroupToCopy,
  place: CopyPlace,
  progress: StepListener,
): Promise<SnapshotManifest> {
  const { directory, disk } = place;
  const underWay = join(directory, `under-way-${randomBytes(4).toString('hex')}`);
  const problems: DirectoryError[] = [];
  for (const replica of replicas) {
    try {
      progress.begin(`${title}: ${replica} takes a snapshot`);
      const manifest = await source.withSnapshot(
        replica,
        (snapshot) => {
          progress.begin(`${title}: copying from ${replica}`);
          return copySnapshot(snapshot, { ...place, directory: underWay }, progress);
        },
        cut,
      );
      progress.begin(`${title}: checking the copy`);
      const unchecked = await checkCopy(underWay, manifest, replica);
      if (unchecked !== undefined) place.onUnchecked?.(unchecked);
      onDisk(disk, () => fs.renameSync(underWay, join(directory, nameOf(manifest))));
      return manifest;
    } catch (error) {
      if (!(error instanceof DirectoryError) || error instanceof DiskError) throw error;
      fs.rmSync(underWay, { recursive: true, force: true });
      if (isNoCut(error)) throw error;
      failed?.add(replica);
      place.onPassedOver?.(replica, error.message);
      problems.push(error);
    }
  }
  const [first] = problems;
  if (first === undefined) throw new DirectoryError(`Cannot back up ${title}: it has no replica`);
  // That the first one is down does not say why the others could not stand in.
  const reasons = new Set(problems.map(({ message }) => message));
  throw reasons.size === 1 ? first : new DirectoryError([...reasons].join('. '), { cause: first });
}

/** Servers before 0.6.0 do not check their snapshots. Returns what could not be checked. */
async function checkCopy(
  path: string,
  manifest: SnapshotManifest,
  replica: string,
): Promise<string | undefined> {
  const { group } = manifest;
  if (!isOfKnownFormat(manifest)) return `the database of group ${group}`;
  try {
    await checkDatabase(path, `group ${group} at replica ${replica}`);
    return undefined;
  } catch (error) {
    if (!(error instanceof NewerDatabaseError)) throw error;
    return `the types of the keys of group ${group}`;
  }
}

async function copySnapshot(
  snapshot: SnapshotReader,
  { directory, disk, checkFreeSpace }: CopyPlace,
  progress: StepListener,
): Promise<void> {
  const totalBytes = snapshotBytes(snapshot.manifest);
  onDisk(disk, () => fs.mkdirSync(directory));
  checkFreeSpace(totalBytes, totalBytes);
  let doneBytes = 0;
  let checkedBytes = 0;
  const onPiece = (byteLength: number): void => {
    doneBytes += byteLength;
    progress.report(doneBytes, totalBytes);
    if (doneBytes - checkedBytes < bytesBetweenChecks) return;
    checkedBytes = doneBytes;
    checkFreeSpace(Math.max(0, totalBytes - doneBytes), totalBytes);
  };
  const file = { snapshot, directory, disk, onPiece };
  for (const { name, byteLength, crc32: wanted } of snapshot.manifest.files) {
    const found = await copyFile({ ...file, name, byteLength });
    if (found !== wanted) {
      throw new DirectoryError(
        `Cannot back up: "${name}" was corrupted in transit: its checksum is wrong`,
      );
    }
  }
  // Last, because without it the directory is not a backup.
  await copyFile({ ...file, name: manifestName, byteLength: Number.POSITIVE_INFINITY });
  onDisk(disk, () => nodeFiles.syncDirectorySync(directory));
}

interface FileToCopy extends Pick<CopyPlace, 'directory' | 'disk'> {
  readonly snapshot: SnapshotReader;
  readonly name: string;
  /** May be more than the file has. */
  readonly byteLength: number;
  readonly onPiece: (byteLength: number) => void;
}

/** Returns the CRC-32 of what was copied. */
async function copyFile(file: FileToCopy): Promise<number> {
  const { name, byteLength, directory, disk, onPiece } = file;
  const descriptor = onDisk(disk, () => fs.openSync(join(directory, name), 'wx', 0o600));
  try {
    let checksum = 0;
    let written = 0;
    while (written < byteLength) {
      const pieces = await readAhead(file, written);
      for (const piece of pieces) {
        onDisk(disk, () => fs.writeFileSync(descriptor, piece));
        checksum = crc32(piece, checksum);
        written += piece.length;
        onPiece(piece.length);
      }
      if (pieces.length === 0) break;
    }
    onDisk(disk, () => fs.fsyncSync(descriptor));
    return checksum;
  } finally {
    fs.closeSync(descriptor);
  }
}

/** Requests the next pieces, up to the end of the file. */
async function readAhead(
  { snapshot, name, byteLength }: FileToCopy,
  from: number,
): Promise<Buffer[]> {
  const offsets = Array.from({ length: piecesAhead }, (_, at) => from + at * pieceBytes);
  const pieces = await Promise.all(
    offsets.filter((offset) => offset < byteLength).map((offset) => snapshot.read(name, offset)),
  );
  const short = pieces.findIndex((piece) => piece.length < pieceBytes);
  const whole = short < 0 ? pieces : pieces.slice(0, short + 1);
  return whole.filter((piece) => piece.length > 0);
}
