// Keeps the snapshots and log segments that a replica no longer needs, so that earlier states can
// be rebuilt.
//
//   snapshots/ ──pruned────▶ history/ ──▶ deleted
//   log/ ───────compacted──▶ history/ ──▶ reused as a new segment, or deleted
//
// Files arrive by a rename. A segment that is mostly padding is then replaced by a packed copy.
// Raft does not know the directory: a start does not read it, and no error in it stops the replica.
// A crash may lose any of its files, which shortens the history.

import { basename, join } from 'node:path';
import type { LogIndex } from '../core/index.js';
import type { Clock } from '../effects/effects.js';
import { namesIn } from '../effects/file-access.js';
import { attempt } from '../errors.js';
import {
  type Journal,
  packedNameOf,
  packSegment,
  readFirstStamp,
  type SegmentFile,
} from '../log/index.js';
import { type Snapshot, type SnapshotStore, snapshotBytes } from '../snapshot/index.js';
import { type HistoryFiles, type HistoryPlace, listHistory } from './reading.js';
import { type Base, basesToKeep, segmentsAfter, storedBytesOf, withoutGap } from './retention.js';

export interface HistoryOptions extends HistoryPlace {
  readonly journal: Journal;
  readonly store: SnapshotStore;
  readonly clock: Pick<Clock, 'wallMs'>;
  /** With 0, only files in use are kept. */
  readonly windowMs: () => number;
  /** The space for the history and the log together. */
  readonly bytesMax: () => number;
  readonly onWarning: (text: string) => void;
}

/** Files that are not deleted until `release`. They may still move, so `pathOf` finds them. */
export interface AcquiredHistory extends HistoryFiles {
  pathOf(file: Snapshot | SegmentFile): string;
  release(): void;
}

const emptyState = { index: 0, stamp: 0, byteLength: 0 };
const removedPrefix = 'tmp-';
const packingName = 'packing.tmp';

export class History {
  readonly #options: HistoryOptions;
  #snapshots: readonly Snapshot[] = [];
  #segments: readonly SegmentFile[] = [];
  /** The file names that each reader uses. */
  readonly #uses = new Set<ReadonlySet<string>>();
  /** The first one is being recycled or deleted. */
  readonly #unwanted: SegmentFile[] = [];
  /** The numbers of the segments that packing was tried on. */
  readonly #tried = new Set<number>();
  #isPacking = false;
  #isCutShort = false;
  #firstStamp: number | undefined;
  #isLoaded = false;
  #isStopped = false;

  constructor(options: HistoryOptions) {
    this.#options = options;
    options.store.retire = (snapshot) =>
      this.#take(snapshot.path, undefined, (path) => {
        this.#snapshots = [...this.#snapshots, { ...snapshot, path }];
      });
    options.journal.retire = (segment, onDurable) =>
      this.#take(segment.path, onDurable, (path) => {
        this.#segments = [...this.#segments, { ...segment, path }];
      });
  }

  /** The earliest state that can be rebuilt. At index 0, the stamp is that of the first entry. */
  get start(): { readonly index: LogIndex; readonly stamp: number } | undefined {
    const { bases, segments } = this.#usable();
    const [oldest] = bases;
    if (oldest !== emptyState) return oldest && { index: oldest.index, stamp: oldest.stamp };
    this.#firstStamp ??= readFirstStamp(this.#options.files, segments[0]!);
    return this.#firstStamp === undefined ? undefined : { index: 0, stamp: this.#firstStamp };
  }

  /** The size of the files that are kept only as history. */
  get byteLength(): number {
    this.#load();
    const ofSnapshots = this.#snapshots.reduce((sum, it) => sum + snapshotBytes(it.manifest), 0);
    return ofSnapshots + storedBytesOf(this.#segments);
  }

  /** It begins later than the window does, because earlier files were deleted for their space. */
  get isCutShort(): boolean {
    return this.#isCutShort;
  }

  /** All usable files, also those that Raft still needs. The last entries may be uncommitted. */
  acquire(): AcquiredHistory {
    const { bases, segments } = this.#usable();
    const snapshots = bases.flatMap(({ snapshot }) => snapshot ?? []);
    const names = new Set([...snapshots, ...segments].map(({ path }) => basename(path)));
    this.#uses.add(names);
    return {
      snapshots,
      segments,
      pathOf: ({ path }) => (this.#options.files.stat(path) ? path : this.#pathFor(path)),
      release: () => void this.#uses.delete(names),
    };
  }

  /** Deletes unused files beyond the retention limits. Call it regularly: files also expire. */
  trim(): void {
    const { clock, bytesMax } = this.#options;
    const { bases, segments } = this.#usable();
    const windowMs = this.#options.windowMs();
    const limits = { nowMs: clock.wallMs(), windowMs, bytesMax: bytesMax() };
    const retained = basesToKeep(bases, segments, limits);
    const kept = windowMs === 0 ? [] : retained.kept;
    const coversWindow = kept[0] === undefined || kept[0].stamp <= limits.nowMs - windowMs;
    this.#isCutShort = !coversWindow && (this.#isCutShort || retained.isCutShort);
    const wanted = new Set([
      ...kept.map(({ snapshot }) => snapshot),
      ...(kept[0] === undefined ? [] : segmentsAfter(segments, kept[0].index)),
    ]);
    const stays = (file: Snapshot | SegmentFile) => wanted.has(file) || this.#isInUse(file.path);
    for (const each of this.#snapshots) if (!stays(each)) this.#removeSnapshot(each.path);
    for (const each of this.#segments) if (!stays(each)) this.#dropSegment(each);
    this.#snapshots = this.#snapshots.filter(stays);
    this.#segments = this.#segments.filter(stays);
    this.#packNext();
  }

  stop(): void {
    this.#isStopped = true;
  }

  #usable(): { bases: (Base & { snapshot?: Snapshot })[]; segments: SegmentFile[] } {
    this.#load();
    const { journal, store } = this.#options;
    const segments = withoutGap([...this.#segments, ...journal.segmentFiles]);
    const ofSnapshots = [...this.#snapshots, ...store.all].map((snapshot) => {
      const { index, stamp } = snapshot.manifest;
      const isCurrent = store.all.includes(snapshot);
      return { index, stamp, byteLength: snapshotBytes(snapshot.manifest), isCurrent, snapshot };
    });
    const bases = [emptyState, ...ofSnapshots]
      .filter(({ index }) => index >= segments[0]!.previousIndex && index <= journal.lastIndex)
      .sort((one, other) => one.index - other.index);
    return { bases, segments };
  }

  #isInUse(path: string): boolean {
    return [...this.#uses].some((names) => names.has(basename(path)));
  }

  #pathFor(path: string): string {
    return join(this.#options.directory, basename(path));
  }

  /** Returns false if the caller has to delete the file. */
  #take(
    path: string,
    onDurable: (() => void) | undefined,
    add: (newPath: string) => void,
  ): boolean {
    const { files, directory, windowMs, onWarning } = this.#options;
    if (windowMs() === 0 && !this.#isInUse(path)) return false;
    this.#load();
    const error = attempt(() => {
      if (files.stat(directory) === undefined) files.makeDirectory(directory);
      files.rename(path, this.#pathFor(path));
    });
    if (error !== undefined) {
      onWarning(`Cannot keep "${path}" as history: ${error.message}`);
      return false;
    }
    files.syncDirectory(directory, (syncError) => {
      this.#warnIf(syncError);
      onDurable?.();
    });
    add(this.#pathFor(path));
    this.trim();
    return true;
  }

  #load(): void {
    if (this.#isLoaded) return;
    this.#isLoaded = true;
    const { files, directory, journal, store, onWarning } = this.#options;
    const error = attempt(() => {
      for (const name of namesIn(files, directory)) {
        if (name.startsWith(removedPrefix)) this.#removeTree(join(directory, name));
        if (name === packingName) files.remove(join(directory, name));
      }
      const { snapshots, segments, replaced } = listHistory(this.#options, (path, damage) => {
        onWarning(`Deleting a damaged file of the history: ${damage.message}`);
        if (basename(path).startsWith('snapshot-')) this.#removeTree(path);
        else files.removeLarge(path, (failure) => this.#warnIf(failure));
      });
      for (const path of replaced) files.removeLarge(path, (failure) => this.#warnIf(failure));
      // A power loss during a rename may leave both names. Such a file still belongs to Raft.
      const own = new Set([...journal.segmentFiles, ...store.all].map((it) => basename(it.path)));
      for (const { path } of journal.segmentFiles) own.add(packedNameOf(path));
      this.#snapshots = snapshots.filter(({ path }) => !own.has(basename(path)));
      this.#segments = segments.filter(({ path }) => !own.has(basename(path)));
      for (const { path } of segments) if (own.has(basename(path))) files.remove(path);
    });
    this.#warnIf(error);
  }

  /** One at a time. A segment in use stays as it is, because its reader knows its name and size. */
  #packNext(): void {
    if (this.#isPacking || this.#isStopped) return;
    const source = this.#segments.find(
      ({ packedBytes, segmentNumber, path }) =>
        packedBytes === undefined && !this.#tried.has(segmentNumber) && !this.#isInUse(path),
    );
    if (source === undefined) return;
    const { files, directory } = this.#options;
    const targetPath = join(directory, packingName);
    const path = this.#pathFor(packedNameOf(source.path));
    const finish = (error: Error | undefined): void => {
      this.#warnIf(error);
      this.#isPacking = false;
      this.#packNext();
    };
    const done = (packError: Error | undefined, packedBytes: number | undefined): void => {
      // A successor of this object may own the directory by now.
      if (this.#isStopped) return;
      const isInUse = this.#isInUse(source.path);
      if (isInUse) this.#tried.delete(source.segmentNumber);
      const isWanted = this.#segments.includes(source) && !isInUse;
      if (!isWanted || packError !== undefined || packedBytes === undefined) {
        attempt(() => files.remove(targetPath));
        return finish(isWanted ? packError : undefined);
      }
      const renameError = attempt(() => files.rename(targetPath, path));
      if (renameError !== undefined) return done(renameError, undefined);
      const packed = { ...source, path, packedBytes };
      this.#segments = this.#segments.map((each) => (each === source ? packed : each));
      // The original is deleted only when the name of its copy is durable.
      files.syncDirectory(directory, (error) => {
        if (error === undefined) this.#dropSegment(source);
        finish(error);
      });
    };
    this.#isPacking = true;
    this.#tried.add(source.segmentNumber);
    packSegment(files, { source, targetPath, done });
  }

  /** It loses its name first, so that half of it never looks like a snapshot. */
  #removeSnapshot(path: string): void {
    const { files, directory } = this.#options;
    const removed = join(directory, removedPrefix + basename(path));
    const error = attempt(() => files.rename(path, removed));
    // On a full disk even a rename can fail.
    files.syncDirectory(directory, () => this.#removeTree(error === undefined ? removed : path));
  }

  #removeTree(path: string): void {
    this.#options.files.removeTree(path, (error) => this.#warnIf(error));
  }

  #dropSegment(segment: SegmentFile): void {
    this.#tried.delete(segment.segmentNumber);
    if (this.#unwanted.push(segment) === 1) this.#dropNext();
  }

  #dropNext(): void {
    const [segment] = this.#unwanted;
    if (segment === undefined || this.#isStopped) return;
    const { journal, files } = this.#options;
    const done = (error: Error | undefined): void => {
      this.#warnIf(error);
      this.#unwanted.shift();
      this.#dropNext();
    };
    const isReused = segment.packedBytes === undefined && journal.recycle(segment, done);
    if (!isReused) files.removeLarge(segment.path, done);
  }

  #warnIf(error: Error | undefined): void {
    if (error === undefined || this.#isStopped) return;
    this.#options.onWarning(`Cannot maintain the history: ${error.message}`);
  }
}
