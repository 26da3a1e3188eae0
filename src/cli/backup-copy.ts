// Copies a snapshot of each group into a directory, for `holt backup` and for scheduled backups.
//
// Slots may move between groups meanwhile: then some groups are copied again, until each slot is in
// a copy. The copy of a group is a snapshot directory like those of the servers: `data.db`, which
// sqlite3 can open, and `manifest.json`.

import fs from 'node:fs';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { nodeFiles, type SnapshotManifest, snapshotBytes } from '../../raft/index.js';
import { readSnapshotSlots, type SlotRange, type SnapshotSlots } from '../../sqlite-sm/index.js';
import { missingSlots } from '../admin/index.js';
import { DirectoryError } from '../disk/index.js';
import { DiskError, onDisk } from './disk-error.js';
import type { Progress } from './progress.js';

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
  checkRoom(leftBytes: number, groupBytes: number): void;
}

export type CopyProgress = Pick<Progress, 'begin' | 'report'>;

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

/**
 * Copies every group. A slot may have left one group before that was copied, and come to another
 * group after that was copied. Then the slot's owner is copied again.
 */
export async function copyAll(
  source: BackupSource,
  place: CopyPlace,
  progress: CopyProgress,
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
      await new Promise((resolve) => setTimeout(resolve, roundPauseMs));
    }
    const shards = await source.shards();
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
      const slots = readSnapshotSlots(join(place.directory, nameOf(manifest)));
      copies.push({ replicas, manifest, at: slots });
    }
  }
  throw new DirectoryError(
    'Cannot back up: hash slots keep moving between groups, and some of them are in no copy. ' +
      'Try again when `holt cluster status` shows no moves',
  );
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

/** Copies from the first replica that can. */
async function copyGroup(
  source: BackupSource,
  { title, replicas }: { readonly title: string; readonly replicas: readonly string[] },
  place: CopyPlace,
  progress: CopyProgress,
): Promise<SnapshotManifest> {
  const { directory, disk } = place;
  const underWay = join(directory, 'under-way');
  const troubles: DirectoryError[] = [];
  for (const replica of replicas) {
    try {
      progress.begin(`${title}: ${replica} takes a snapshot`);
      const manifest = await source.withSnapshot(replica, (snapshot) => {
        progress.begin(`${title}: copying from ${replica}`);
        return copySnapshot(snapshot, { ...place, directory: underWay }, progress);
      });
      onDisk(disk, () => fs.renameSync(underWay, join(directory, nameOf(manifest))));
      return manifest;
    } catch (error) {
      if (!(error instanceof DirectoryError) || error instanceof DiskError) throw error;
      fs.rmSync(underWay, { recursive: true, force: true });
      troubles.push(error);
    }
  }
  const [first] = troubles;
  if (first === undefined) throw new DirectoryError(`Cannot back up ${title}: it has no replica`);
  // That the first one is down does not say why the others could not stand in.
  const reasons = new Set(troubles.map(({ message }) => message));
  throw reasons.size === 1 ? first : new DirectoryError([...reasons].join('. '), { cause: first });
}

async function copySnapshot(
  snapshot: SnapshotReader,
  { directory, disk, checkRoom }: CopyPlace,
  progress: CopyProgress,
): Promise<void> {
  const totalBytes = snapshotBytes(snapshot.manifest);
  onDisk(disk, () => fs.mkdirSync(directory));
  checkRoom(totalBytes, totalBytes);
  let doneBytes = 0;
  let checkedBytes = 0;
  const onPiece = (byteLength: number): void => {
    doneBytes += byteLength;
    progress.report(doneBytes, totalBytes);
    if (doneBytes - checkedBytes < bytesBetweenChecks) return;
    checkedBytes = doneBytes;
    checkRoom(Math.max(0, totalBytes - doneBytes), totalBytes);
  };
  const file = { snapshot, directory, disk, onPiece };
  for (const { name, byteLength, crc32: wanted } of snapshot.manifest.files) {
    const found = await copyFile({ ...file, name, byteLength });
    if (found !== wanted) {
      throw new DirectoryError(
        `Cannot back up: "${name}" was changed on the way: its checksum is wrong`,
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
