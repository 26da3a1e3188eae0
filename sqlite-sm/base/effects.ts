// The interfaces that the state machine needs from its environment, besides SQLite.
//
// Nothing in this folder uses files, timers or clocks directly: the program passes in the real
// ones, and a simulator its own. The only exception is SQLite's own file access, in database.ts.

/** Distinguishes a file from another one with the same name. Compared for equality only. */
export interface FileIdentity {
  readonly device: bigint;
  readonly inode: bigint;
  /** Birth time in milliseconds since the epoch, as fine as the file system gives it. */
  readonly birthMs: number;
}

export interface MachineFileStat extends FileIdentity {
  readonly byteLength: number;
  /** When it was last written to, in nanoseconds since the epoch. Compared for equality only. */
  readonly modifiedNs: bigint;
  /**
   * The last change of the file or its metadata, which no program can set. Without it, `modifiedNs`
   * has to do, which a copy may keep.
   */
  readonly changedNs?: bigint;
}

/** Called once, never before the call that it was passed to has returned. */
export type FileDone = (error: Error | undefined) => void;

/** An open file. Several reads and writes may be under way at once, in different places of it. */
export interface MachineFile {
  /** Fills the buffer; an error where the file ends before. */
  read(target: Buffer, position: number, done: FileDone): void;
  /** Bytes read; fewer than asked for only at the end of the file. */
  readSync(target: Buffer, position: number): number;
  /** Writes the buffers one after another. They must not change until `done`. */
  write(sources: readonly Buffer[], position: number, done: FileDone): void;
  writeSync(source: Buffer, position: number): void;
  /** Also fails when an earlier write, through any descriptor, did not reach the disk. */
  sync(done: FileDone): void;
  /** Nothing may be under way. */
  closeSync(): void;
}

/** All errors of the file system are thrown, except for "there is no such file". */
export interface MachineFiles {
  /** The whole file; `undefined` when there is none. */
  readFile(path: string): Buffer | undefined;
  /**
   * Replaces a whole file. On return its bytes and its name are on the disk. After a crash there is
   * either the old file or the new one.
   */
  writeFileDurably(path: string, bytes: Uint8Array): void;
  /** Removes a file; on return its absence is on the disk. No error when there is none. */
  unlinkDurably(path: string): void;
  /** `undefined` when there is no such file. */
  stat(path: string): MachineFileStat | undefined;
  /** @internal Changes when the file system is mounted again; `undefined` if that is unknown. */
  mountId?(path: string): string | undefined;
  /** @internal On return the bytes of the file are on the disk. Needed together with `mountId`. */
  makeDurable?(path: string): void;
  /** `read`: an existing file. `create`: a new one for reading and writing; it must not exist. */
  open(path: string, mode: 'read' | 'create'): MachineFile;
  /**
   * Copies a file to a name that must not exist, by sharing its blocks where the file system can.
   * Not durable; half a copy may be left after an error.
   */
  copy(source: string, target: string, done: FileDone): void;
  /**
   * Makes the empty file `target` share the blocks of `source`, if it can, without dropping this
   * process's locks on `source`. Calls back in a later turn.
   * @internal
   */
  clone?(source: string, target: string, done: (isCloned: boolean) => void): void;
  /** As `copy`, for a start. Reports its progress. */
  copySync(source: string, target: string, onProgress: CopyProgress): void;
}

export type CopyProgress = (copiedBytes: number, totalBytes: number) => void;

export interface MachineTimers {
  /** Calls back once, after at least `milliseconds`. Returns a function that cancels it. */
  after(milliseconds: number, callback: () => void): () => void;
}

export interface MachineClock {
  /** Milliseconds since some fixed moment. Never goes back. No result depends on it, only pace. */
  monotonicMs(): number;
}
