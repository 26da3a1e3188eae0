// Files that are ready to become the next segment, so that the log need not wait for one.
//
//   zeros ──────────────┐
//                       ├──▶ spare-….tmp ──take──▶ a segment ──replaced by a snapshot─┐
//   a dropped segment ──┘                                                             │
//          ▲──────────────────────────────recycle────────────────────────────────────┘
//
// Filling a file with zeros writes as many bytes as the log writes over them later. Where snapshots
// free segments as fast as the log fills them, this is never needed: freed segments are kept, and a
// new file is made only when a part of the current segment is used and none was freed by then.
//
// Where zeros cost more than they save, new files are sparse instead (`zero-filling.ts`).

import type { Chance, Files } from '../effects/effects.js';
import { attempt } from '../errors.js';
import { createSpare, sparePath } from './segment.js';
import { ZeroFilling } from './zero-filling.js';

/** A file with zeros or outdated frames. */
export interface Spare {
  readonly path: string;
  readonly byteLength: number;
  /** It takes no space until it is written. */
  readonly isSparse?: boolean;
}

type Taken = (error: Error | undefined, spare: Spare | undefined) => void;

interface Waiter {
  readonly byteLength: number;
  readonly currentByteLength: number;
  readonly done: Taken;
}

export interface SparesOptions {
  readonly directory: string;
  readonly files: Files;
  readonly chance: Pick<Chance, 'bytes'>;
  readonly maxSegmentFileSize: number;
}

/**
 * How many freed segments of full size are kept by default: as many as a log of the usual length
 * before a snapshot (512 MiB) needs, so that no new one has to be made.
 */
const keptDefault = 8;
/** Zeros are written as fast as frames, so the rest of the segment leaves enough time for them. */
const dueShare = 1 / 4;
/** A start writes no zeros while the segment has this much space, because clients wait for it. */
const ampleBytes = 4 * 1024 * 1024;
/** More than a start writes by itself. */
const startFrames = 16;

export class Spares {
  readonly #options: SparesOptions;
  readonly #spares: Spare[] = [];
  readonly #filling = new ZeroFilling();
  #keptBytesMax = 0;
  #frameCount = 0;
  #isMaking = false;
  /**
   * A spare could not be made, and none was needed yet. The next attempt is made when one is
   * needed.
   */
  #hasFailed = false;
  /** The caller that waits for a spare, because none is large enough. */
  #waiter: Waiter | undefined;
  #isClosed = false;

  constructor(options: SparesOptions) {
    this.#options = options;
    this.keep(0);
  }

  /** Keeps enough spares for a log of this size from now on, and removes those beyond that. */
  keep(logBytes: number): void {
    const { files, maxSegmentFileSize } = this.#options;
    const count = Math.max(keptDefault, Math.ceil(logBytes / maxSegmentFileSize));
    this.#keptBytesMax = count * maxSegmentFileSize;
    while (this.#spares.length > 1 && this.#byteLength > this.#keptBytesMax) {
      files.removeLarge(this.#spares.pop()!.path, () => {});
    }
  }

  get #byteLength(): number {
    return this.#spares.reduce((sum, spare) => sum + spare.byteLength, 0);
  }

  /** The space that each spare takes on the disk. The first one is used next. */
  get allocatedBytes(): number[] {
    return this.#spares.map(({ byteLength, isSparse }) => (isSparse ? 0 : byteLength));
  }

  /** Removes spares until those after the first take at most this much space. */
  trim(bytesMax: number): void {
    let bytes = this.allocatedBytes.slice(1).reduce((sum, each) => sum + each, 0);
    while (bytes > Math.max(0, bytesMax)) {
      bytes -= this.allocatedBytes.at(-1)!;
      this.#options.files.removeLarge(this.#spares.pop()!.path, () => {});
    }
  }

  onFrame(byteLength: number): void {
    this.#frameCount += 1;
    this.#filling.onFrame(byteLength);
  }

  onTimed(milliseconds: number): void {
    this.#filling.onTimed(milliseconds);
  }

  /** `usedBytes` of the current segment's `byteLength` bytes are written. */
  onUsed(usedBytes: number, byteLength: number): void {
    if (this.#spares.length > 0 || this.#hasFailed) return;
    if (this.#frameCount < startFrames && byteLength - usedBytes >= ampleBytes) return;
    if (usedBytes >= byteLength * dueShare) this.#make(byteLength);
  }

  /**
   * Calls `done` with a spare of at least `byteLength` bytes as soon as there is one. One call at a
   * time.
   */
  take(byteLength: number, currentByteLength: number, done: Taken): void {
    const at = this.#spares.findIndex((spare) => spare.byteLength >= byteLength);
    if (at !== -1) return done(undefined, this.#spares.splice(at, 1)[0]);
    this.#waiter = { byteLength, currentByteLength, done };
    this.#make(currentByteLength);
  }

  /**
   * Renames the file of a dropped segment. Undefined when the file is of no use: the caller removes
   * it. Otherwise returns a spare, to be passed to `add` when the new name is durable: until then a
   * crash may restore the old name, and the file must not have the header of another segment by
   * then. Throws the errors of the files.
   */
  recycle(dropped: Spare, currentByteLength: number): Spare | undefined {
    const { files, directory, chance, maxSegmentFileSize } = this.#options;
    const { byteLength } = dropped;
    // The first segments are small, and the log has outgrown them.
    const isOutgrown = byteLength < Math.min(currentByteLength, maxSegmentFileSize);
    if (isOutgrown || this.#byteLength + byteLength > this.#keptBytesMax) return undefined;
    const path = sparePath(directory, chance.bytes(8));
    files.rename(dropped.path, path);
    return { path, byteLength };
  }

  add(spare: Spare): void {
    this.#spares.push(spare);
    const waiter = this.#waiter;
    this.#waiter = undefined;
    if (waiter !== undefined) {
      this.take(waiter.byteLength, waiter.currentByteLength, waiter.done);
    }
  }

  /**
   * Removes all spares to free their space. The next one is made when it is needed. A file that
   * cannot be removed is left to the next start.
   */
  removeAll(): void {
    for (const { path } of this.#spares.splice(0)) this.#options.files.removeLarge(path, () => {});
  }

  /** Remaining files are removed at the next start. */
  close(): void {
    this.#isClosed = true;
  }

  #make(currentByteLength: number): void {
    if (this.#isMaking || this.#isClosed) return;
    const { files, directory, chance, maxSegmentFileSize } = this.#options;
    const byteLength = Math.max(
      Math.min(currentByteLength * 2, maxSegmentFileSize),
      this.#waiter?.byteLength ?? 0,
    );
    const path = sparePath(directory, chance.bytes(8));
    this.#isMaking = true;
    let hasHole = false;
    const isSparse = (): boolean => {
      hasHole = this.#filling.prefersSparse(currentByteLength >= maxSegmentFileSize);
      return hasHole;
    };
    createSpare(files, { path, byteLength, isSparse }, (error) => {
      this.#isMaking = false;
      if (this.#isClosed) return;
      this.#hasFailed = error !== undefined;
      if (error === undefined) return this.add({ path, byteLength, isSparse: hasHole });
      // On a full disk the unfinished file takes space. It may not even exist.
      attempt(() => files.remove(path));
      const waiter = this.#waiter;
      this.#waiter = undefined;
      waiter?.done(error, undefined);
    });
  }
}
