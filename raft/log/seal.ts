// Tells a directory from an old copy that was put back over it.
//
// A copy has the same bytes under the same names, and times can be set. Put back in place (`cp -a`,
// `rsync --inplace`), it even uses the same files, with their inodes and birth times. But it cannot
// restore a file whose name no longer exists in the directory: that file is made anew. So next to
// the vote file there is an empty file, the seal, that is never written, only renamed:
//
//   seal-VOTES-FRAMES     VOTES   number of the last durable write to the vote file
//                         FRAMES  number of the last durable frame of the log
//
// The vote file records which file the seal is. A copy has the seal under the name that it had when
// the copy was made. If the replica has promised nothing since, the names are the same, and the
// copy is as good as the original. Otherwise the name no longer existed, and the restored seal is
// another file.
//
// The numbers are lower bounds, because the name is changed after the data is durable: a vote file
// or a log that was put back alone is below them. After a power cut the seal may have an earlier
// name again. Owner, permissions, the number of hard links and the time of the last change do not
// matter. docs/decisions/log.md#the-seal has the alternatives.

import { join } from 'node:path';
import type { FileIdentity, Files, Timers } from '../effects/effects.js';
import { withFileSync } from '../effects/file-access.js';
import { attempt, putBackAdvice, RaftError } from '../errors.js';

/** Identifies a file, whatever device number its disk has today. */
export type FileMark = Pick<FileIdentity, 'inode' | 'birthMs'>;

/** The vote file's record of the seal. */
export interface SealRecord {
  readonly seal: FileMark;
  /** The vote file itself. If it is another file, the owner has accepted a copy. */
  readonly voteFile: FileMark;
}

/** How far a replica has come: the numbers of what is durable. */
export interface SealNumbers {
  readonly votes: number;
  readonly frames: number;
}

export interface SealOptions {
  readonly directory: string;
  readonly files: Files;
  readonly voteFile: FileMark;
  /** The number of the last write to the vote file. */
  readonly votes: number;
  /** As recorded in the vote file. */
  readonly record: SealRecord | undefined;
}

interface FoundSeal extends SealNumbers {
  readonly name: string;
  readonly mark: FileMark;
}

/** How often the seal is renamed, besides once for each segment of the log. */
const periodMs = 1000;

export class Seal {
  readonly #directory: string;
  readonly #files: Files;
  readonly #voteFile: FileMark;
  #found: FoundSeal;
  /** The name that the seal is getting in the background, and may have already. */
  #coming: FoundSeal | undefined;
  #progress: (() => SealNumbers) | undefined;
  #cancel: (() => void) | undefined;

  /**
   * Finds the seal, or makes one if there never was any. Undefined when there is no space for it:
   * the next start tries again. Throws `RaftError` when a copy was put back.
   */
  static open(options: SealOptions): Seal | undefined {
    const { directory, files, votes } = options;
    const known = findSeal(options);
    for (const { name } of sealsIn(options)) {
      if (name !== known?.name) files.remove(join(directory, name));
    }
    if (known !== undefined) return new Seal(options, known);
    const name = nameOf({ votes, frames: 0 });
    const path = join(directory, name);
    const error = attempt(() => withFileSync(files, path, 'create', (file) => file.syncSync()));
    if (error !== undefined) return undefined;
    files.syncDirectorySync(directory);
    return new Seal(options, { name, votes, frames: 0, mark: files.stat(path)! });
  }

  private constructor({ directory, files, voteFile }: SealOptions, found: FoundSeal) {
    this.#directory = directory;
    this.#files = files;
    this.#voteFile = voteFile;
    this.#found = found;
  }

  /** To be written to the vote file before this replica sends anything. */
  get record(): SealRecord {
    return { seal: this.#found.mark, voteFile: this.#voteFile };
  }

  /** Frames up to this one were durable. */
  get frames(): number {
    return this.#found.frames;
  }

  /**
   * From now on the name shows how far the replica has come: durably now, and soon after each
   * change.
   */
  follow(progress: () => SealNumbers, timers: Pick<Timers, 'every'> | undefined): void {
    this.#progress = progress;
    this.#renameDurably();
    this.#cancel = timers?.every(periodMs, () => this.#updateInBackground());
  }

  /** The name changes no more, because nothing is known of what is on the disk. */
  stop(): void {
    this.#cancel?.();
    this.#progress = undefined;
  }

  closeSync(): void {
    // If this fails the name is outdated, which does no harm.
    attempt(() => this.#renameDurably());
    this.stop();
  }

  #renameDurably(): void {
    this.update();
    this.#files.syncDirectorySync(this.#directory);
  }

  /** @internal Brings the name up to date, without waiting for the disk. */
  update(): void {
    const next = this.#next();
    if (next === undefined) return;
    // In this order, because the rename in the background may happen between the two attempts.
    for (const source of [this.#found, this.#coming]) {
      if (source === undefined) continue;
      const error = attempt(() => this.#files.rename(this.#pathOf(source), this.#pathOf(next)));
      // Renaming may fail, as on a full disk. The old name remains true.
      if (error !== undefined) continue;
      this.#found = next;
      return;
    }
  }

  /** On a frozen disk a rename never returns, and the loop has clients of other replicas too. */
  #updateInBackground(): void {
    if (this.#files.renameInBackground === undefined) return this.update();
    const [found, next] = [this.#found, this.#next()];
    if (next === undefined || this.#coming !== undefined) return;
    this.#coming = next;
    this.#files.renameInBackground(this.#pathOf(found), this.#pathOf(next), (error) => {
      this.#coming = undefined;
      if (error === undefined && this.#found === found) this.#found = next;
    });
  }

  /** Undefined if the name is to stay. */
  #next(): FoundSeal | undefined {
    if (this.#progress === undefined) return undefined;
    const { votes, frames } = this.#progress();
    const name = nameOf({ votes, frames });
    return name === this.#found.name ? undefined : { ...this.#found, name, votes, frames };
  }

  #pathOf({ name }: FoundSeal): string {
    return join(this.#directory, name);
  }
}

/**
 * The seal with the highest numbers; undefined when there is none yet. Changes nothing. Throws
 * `RaftError` when the directory, or its vote file, is an old copy.
 */
export function findSeal(options: SealOptions): FoundSeal | undefined {
  const { directory, voteFile, record } = options;
  if (record !== undefined && !isSameFile(record.voteFile, voteFile)) return undefined;
  const found = sealsIn(options);
  const problem = whyUntrusted(found, options);
  if (problem === undefined) return found.at(-1);
  throw new RaftError('FOREIGN', `Cannot use "${directory}": ${problem}. ${putBackAdvice}`);
}

function whyUntrusted(
  found: readonly FoundSeal[],
  { record, votes }: SealOptions,
): string | undefined {
  if (record !== undefined) {
    if (found.length === 0) return 'its seal is missing, as after a restore from an old copy';
    if (!found.every(({ mark }) => isSameFile(mark, record.seal))) {
      return 'it was overwritten with an old copy';
    }
  }
  const isOlder = found.some((seal) => seal.votes > votes);
  return isOlder ? 'its vote file is restored from an old copy' : undefined;
}

/** Ascending. */
function sealsIn({ directory, files }: Pick<SealOptions, 'directory' | 'files'>): FoundSeal[] {
  return files
    .list(directory)
    .flatMap((name) => {
      const match = /^seal-(\d+)-(\d+)$/.exec(name);
      if (match === null) return [];
      const [votes, frames] = [Number(match[1]), Number(match[2])];
      return { name, votes, frames, mark: files.stat(join(directory, name))! };
    })
    .sort((a, b) => a.votes - b.votes || a.frames - b.frames);
}

function nameOf({ votes, frames }: SealNumbers): string {
  return `seal-${votes}-${frames}`;
}

/**
 * Whether both are the same file. Its disk may get another device number when the machine restarts.
 * Where the birth time is unknown (0), only the inode counts.
 */
export function isSameFile(a: FileMark, b: FileMark): boolean {
  if (a.inode !== b.inode) return false;
  return a.birthMs === b.birthMs || a.birthMs === 0 || b.birthMs === 0;
}
