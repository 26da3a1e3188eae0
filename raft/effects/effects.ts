// The outside world as `raft/` sees it: files, timers, clocks and random numbers, as interfaces.
//
// Nothing in this folder uses `fs`, `net`, `Date` or `Math.random` directly; the program that
// starts a replica passes the effects in. `raft/effects/nodejs.ts` and
// `raft/effects/nodejs-files.ts` have the real ones. Tests pass in files that forget what was not
// synced, a clock that jumps and random numbers that repeat.

/** Wall and monotonic time, in milliseconds. */
export interface Clock {
  /** Since the Unix epoch. May jump. */
  wallMs(): number;
  /** Since some fixed moment. Never goes back. */
  monotonicMs(): number;
  /** @internal For how long the event loop has waited for events, in total. */
  idleMs?(): number;
}

export interface Timers {
  /** Calls back once after `ms`. Returns a function that cancels it. */
  after(ms: number, callback: () => void): () => void;
  /** Calls back every `ms`, for the first time within that. A call that is late is not repeated. */
  every(ms: number, callback: () => void): () => void;
  /** Calls back at the end of the loop turn, when the current events are handled. */
  atTurnEnd(callback: () => void): void;
}

export interface Chance {
  /** Uniform in [0, 1). For election timeouts. */
  random(): number;
  /** Unpredictable. For ids and nonces. */
  bytes(length: number): Buffer;
}

/** Identifies a file beyond its name: a restored or copied file has another identity. */
export interface FileIdentity {
  /** May change when the machine restarts. */
  readonly device: number;
  readonly inode: number;
  /** Birth time in milliseconds since the epoch; 0 where the file system does not record it. */
  readonly birthMs: number;
}

export interface FileStat extends FileIdentity {
  readonly byteLength: number;
}

/**
 * - `read`: an existing file.
 * - `create`: a new file for reading and writing; it must not exist.
 * - `durable`: an existing file whose every write is on the disk when it returns.
 */
export type OpenMode = 'read' | 'create' | 'durable';

export type Done = (error: Error | undefined) => void;

/** Synchronous calls are for start and stop. While serving, only those with a callback are used. */
export interface FileHandle {
  /** Returns the bytes read: fewer than asked for only at the end of the file. */
  readSync(target: Buffer, position: number): number;
  read(target: Buffer, position: number, done: (error: Error | undefined) => void): void;
  writeSync(source: Buffer, position: number): void;
  /** Writes the buffers one after another. They must not change until `done`. */
  write(sources: readonly Buffer[], position: number, done: Done): void;
  syncSync(): void;
  sync(done: Done): void;
  closeSync(): void;
}

export interface Files {
  stat(path: string): FileStat | undefined;
  /** Names of the files and directories in `directory`. */
  list(directory: string): string[];
  /** Makes a directory and its parents, durably. */
  makeDirectory(path: string): void;
  /** Makes a directory in an existing one. It is durable once that one is synced. */
  createDirectory(path: string): void;
  open(path: string, mode: OpenMode): FileHandle;
  /** Renames a file, or a directory with everything in it. */
  rename(source: string, target: string): void;
  /** @internal As `rename`, without blocking the loop while the disk stalls. */
  renameInBackground?(source: string, target: string, done: Done): void;
  remove(path: string): void;
  /**
   * As `remove`, without blocking the loop: for a large file a file system may take 100 ms, when it
   * tells the disk which blocks are free.
   */
  removeLarge(path: string, done: Done): void;
  /**
   * Removes a directory with everything in it, if it exists. The order is undefined: a crash may
   * leave any part of it.
   */
  removeTreeSync(path: string): void;
  removeTree(path: string, done: Done): void;
  /** Makes creations, renames and removals in the directory durable. */
  syncDirectorySync(directory: string): void;
  syncDirectory(directory: string, done: Done): void;
}

/** This side of a byte stream to another process. */
export interface Connection {
  /**
   * A secret that only the two ends of an encrypted connection know. Left out: the connection is
   * not encrypted.
   */
  readonly key?: Buffer | undefined;
  /**
   * Sends the buffers in one go. They must not change until `sent`, which is also called when the
   * connection is lost.
   */
  write(buffers: readonly Buffer[], sent: () => void): void;
  onData(callback: (chunk: Buffer) => void): void;
  /** The callback of `onData` keeps no chunk from now on, so their memory may be used again. */
  reuseChunks?(): void;
  /** Calls back once, for whatever reason the connection closes, including `destroy`. */
  onClose(callback: (reason: string) => void): void;
  destroy(): void;
}

export interface Listener {
  /** The port that is listened on, also when a free one (0) was requested. */
  readonly port: number;
  close(): void;
}

export interface Network {
  /** Accepted connections without a key are to be refused. May become true at any time. */
  readonly isEncrypted?: boolean;
  listen(
    address: { readonly host: string; readonly port: number },
    onConnection: (connection: Connection) => void,
    done: (error: Error | undefined, listener: Listener | undefined) => void,
  ): void;
  /** Calls back once, when the connection is established or has failed. */
  connect(
    address: { readonly host: string; readonly port: number },
    done: (error: Error | undefined, connection: Connection | undefined) => void,
  ): void;
}

/** Speaks for the event loop while it is busy (`busy-notice.ts`). */
export interface Watchdog {
  /** The peer at `address` gets notices that are signed with `key`. Returns a function to stop. */
  watch(address: { readonly host: string; readonly port: number }, key: Buffer): () => void;
}
