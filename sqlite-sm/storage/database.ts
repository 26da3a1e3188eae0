// A connection to SQLite.
//
// The database is a cache of the log and the snapshots, so no commit waits for the disk:
// `synchronous=OFF`, and the marker next to the file (storage/disk/marker.ts) says whether the
// kernel's view of it can still be trusted. The other settings are for speed and short pauses:
//
// - WAL, with a checkpoint after 1000 pages on this connection: pages are copied back in small
//   pieces between transactions. Larger intervals cause pauses of tens of milliseconds.
// - Exclusive locking: there is one connection, so the lock is taken once and the index of the WAL
//   is on the heap instead of in a shared-memory file. A read outside a transaction then needs no
//   system call, and a second process that opens the same directory by mistake is refused. A
//   snapshot copies the main file without opening it as a database, which locks do not prevent.
//   When another thread writes (`isShared`), a second connection reads, and locking is normal.
// - No memory mapping: the kernel reads far ahead for a mapped page, and counts it as resident
//   memory (docs/decisions/storage.md#no-memory-mapping).

import assert from 'node:assert/strict';
import { type Connection, connect, Sqlite } from './driver.js';

/** 3.51.3 fixes a loss of WAL frames when a checkpoint runs while the WAL is being restarted. */
const sqliteVersionMin = [3, 51, 3] as const;

export const pageBytes = 4096;
/** A commit with this many frames in the WAL is followed by a checkpoint. */
export const checkpointPages = 1000;
/**
 * A longer WAL is cut to this size when it begins anew, because a large transaction may have filled
 * the disk.
 */
const walBytesKept = 64 * 1024 * 1024;
/** A shorter WAL is that of small commits, which soon write over it. */
const droppedWalPagesMin = 2 * checkpointPages;

/** For the upper levels of the b-trees. There are many readers, and the kernel caches the rest. */
const readerCacheBytes = 256 * 1024;
const cacheBytesDefault = 8 * 1024 * 1024;

export type SqlValue = number | bigint | Uint8Array | null | string;

/**
 * Numbers are bound as SQLite reals. The INTEGER affinity of the columns stores whole numbers
 * exactly.
 */
export interface WriteStatement {
  /** `lastInsertRowid` is that of the connection's last row inserted, by whichever statement. */
  run(...values: SqlValue[]): {
    readonly changes: number;
    readonly lastInsertRowid: number | bigint;
  };
}

export interface RowStatement<Row> {
  get(...values: SqlValue[]): Row | undefined;
  all(...values: SqlValue[]): Row[];
  /** While it runs, no other statement of the connection may write. */
  iterate(...values: SqlValue[]): IterableIterator<Row>;
}

export interface CheckpointResult {
  /** The checkpoint could not be completed. */
  readonly isBusy: boolean;
  /**
   * Frames in the WAL, and how many of them were copied into the database. Both are 0 after
   * `TRUNCATE`.
   */
  readonly frames: number;
  readonly checkpointedFrames: number;
}

export interface DatabaseOptions {
  /**
   * Size of the page cache; default 8 MiB. Changed pages that do not fit are written to the WAL
   * early. A larger cache is slower: a commit that extended the file looks at every page in it.
   */
  readonly cacheBytes?: number;
  /** `openReader` may open the database at the same time. */
  readonly isShared?: boolean;
}

/**
 * Two connections wait for each other only for a moment, when the WAL begins anew or is read for
 * the first time.
 */
const sharedTimeoutMs = 10_000;
const checkpointTimeoutMs = 3;
/** A longer read is that of another program, or hangs. */
const restartTimeoutMs = 1000;

export class Database {
  readonly #connection: Connection;
  #hasAutomaticCheckpoints = true;

  private constructor(connection: Connection) {
    this.#connection = connection;
  }

  /** Opens or creates the file. Throws SQLite's errors, and an error when SQLite is too old. */
  static open(path: string, options: DatabaseOptions = {}): Database {
    const { cacheBytes = cacheBytesDefault, isShared = false } = options;
    const connection = connect(path, { timeout: isShared ? sharedTimeoutMs : 0 });
    try {
      // This must come before any other statement, since even one without a table opens the file:
      // exclusive locking avoids the shared-memory file only when it is set before the WAL is first
      // read.
      connection.pragma(`locking_mode = ${isShared ? 'NORMAL' : 'EXCLUSIVE'}`);
      assertSqliteVersion(connection);
      // The first page that is written determines the page size.
      connection.pragma(`page_size = ${pageBytes}`);
      // Before the first write, which for a snapshot is the change to WAL mode. Otherwise it would
      // wait until all of a new copy is on the disk.
      connection.pragma('synchronous = OFF');
      connection.pragma('journal_mode = WAL');
      connection.pragma(`wal_autocheckpoint = ${checkpointPages}`);
      connection.pragma(`journal_size_limit = ${walBytesKept}`);
      connection.pragma(`cache_size = -${Math.floor(cacheBytes / 1024)}`);
      connection.pragma('temp_store = MEMORY');
      connection.pragma('foreign_keys = OFF');
      return new Database(connection);
    } catch (error) {
      connection.close();
      throw error;
    }
  }

  /**
   * Opens a file that is not in use, for reading only. No other files are created. The file must
   * not be in WAL mode.
   */
  static openReadOnly(path: string): Database {
    const connection = connect(path, { readonly: true, fileMustExist: true, timeout: 0 });
    // Sorting must not need a temporary directory: a read-only container has none.
    connection.pragma('temp_store = MEMORY');
    return new Database(connection);
  }

  /** @internal Creates a file without a name, which disappears even if the process is killed. */
  static openTemporary(): Database {
    const connection = connect('', { timeout: 0 });
    connection.pragma(`cache_size = -${cacheBytesDefault / 1024}`);
    return new Database(connection);
  }

  /** Opens or creates a file that is only used for its locks. */
  static openLockFile(path: string): Database {
    return new Database(connect(path, { timeout: 0 }));
  }

  /**
   * Opens a second connection for reading. The first one must be shared, opened before and closed
   * later.
   */
  static openReader(path: string): Database {
    const options = { readonly: true, fileMustExist: true, timeout: sharedTimeoutMs };
    const connection = connect(path, options);
    try {
      // It is not mapped, or the kernel would read far more than the value.
      connection.pragma(`cache_size = -${readerCacheBytes / 1024}`);
      return new Database(connection);
    } catch (error) {
      connection.close();
      throw error;
    }
  }

  get inTransaction(): boolean {
    return this.#connection.inTransaction;
  }

  /** Pages of the file, including free ones. */
  get pageCount(): number {
    return this.#connection.pragma('page_count', { simple: true }) as number;
  }

  get freePageCount(): number {
    return this.#connection.pragma('freelist_count', { simple: true }) as number;
  }

  /** Where the b-tree of a table begins. The table must exist. */
  rootPage(table: string): number {
    const statement = 'SELECT rootpage FROM sqlite_schema WHERE name = ?';
    const page = this.#connection.prepare<string[], number>(statement).pluck().get(table);
    assert(page !== undefined, `There is no table ${table}`);
    return page;
  }

  /** One or more statements without parameters or results. */
  execute(sql: string): void {
    this.#connection.exec(sql);
  }

  prepareWrite(sql: string): WriteStatement {
    return this.#connection.prepare<SqlValue[]>(sql);
  }

  /** Rows are arrays of columns: no object is built and no column is looked up by name. */
  prepareRow<Row extends readonly unknown[]>(sql: string): RowStatement<Row> {
    return this.#connection.prepare<SqlValue[], Row>(sql).raw();
  }

  /** Rows of one column come as that column's value. */
  prepareColumn<Value>(sql: string): RowStatement<Value> {
    return this.#connection.prepare<SqlValue[], Value>(sql).pluck();
  }

  /** As `prepareRow`, with every integer a bigint: exact beyond 2^53. */
  prepareExactRow<Row extends readonly unknown[]>(sql: string): RowStatement<Row> {
    return this.#connection.prepare<SqlValue[], Row>(sql).raw().safeIntegers();
  }

  /** Whether commits are followed by checkpoints, as they are after `open`. */
  setAutomaticCheckpoints(areOn: boolean): void {
    this.#hasAutomaticCheckpoints = areOn;
    this.#connection.pragma(`wal_autocheckpoint = ${areOn ? checkpointPages : 0}`);
  }

  /** Gives back the memory of cached pages. */
  freeCache(): void {
    this.#connection.pragma('shrink_memory');
  }

  /**
   * Outside a transaction. `PASSIVE` copies the pages in the WAL into the main file, and the next
   * transaction begins the WAL anew. `TRUNCATE` also empties its file. `NOOP` only counts.
   */
  checkpoint(mode: 'NOOP' | 'PASSIVE' | 'TRUNCATE'): CheckpointResult {
    return mode === 'TRUNCATE' ? this.#checkpointAfterReaders(mode) : this.#checkpoint(mode);
  }

  /**
   * @internal As `PASSIVE`, but waits for the reads that are under way. While reads overlap, a
   * passive checkpoint never finishes, and the WAL would grow without bound.
   */
  restartWal(): void {
    this.#checkpointAfterReaders('RESTART', restartTimeoutMs);
  }

  /** @internal After a commit: finishes the automatic checkpoint, if there was one. */
  finishCheckpoint(): void {
    if (!this.#hasAutomaticCheckpoints) return;
    if (this.#checkpoint('NOOP').frames < checkpointPages) return;
    try {
      this.restartWal();
    } catch (error) {
      // As after an automatic checkpoint: the commit is in the WAL, and the next one tries again.
      if (!/^SQLITE_(?:FULL|IOERR_WRITE)/.test(sqliteErrorCode(error) ?? '')) throw error;
    }
  }

  /**
   * In short attempts, because SQLite keeps waiting for a lock that newer readers have taken over.
   */
  #checkpointAfterReaders(
    mode: 'RESTART' | 'TRUNCATE',
    waitMsMax = sharedTimeoutMs,
  ): CheckpointResult {
    const timeoutMs = this.#connection.pragma('busy_timeout', { simple: true }) as number;
    this.#connection.pragma(`busy_timeout = ${checkpointTimeoutMs}`);
    try {
      for (let waitedMs = 0; ; waitedMs += checkpointTimeoutMs) {
        const result = this.#checkpoint(mode);
        if (!result.isBusy || waitedMs >= Math.min(timeoutMs, waitMsMax)) return result;
      }
    } finally {
      this.#connection.pragma(`busy_timeout = ${timeoutMs}`);
    }
  }

  #checkpoint(mode: string): CheckpointResult {
    const rows = this.#connection.pragma(`wal_checkpoint(${mode})`) as readonly {
      readonly busy: number;
      readonly log: number;
      readonly checkpointed: number;
    }[];
    const [row] = rows;
    assert(row !== undefined, 'A checkpoint reports what it did');
    return { isBusy: row.busy !== 0, frames: row.log, checkpointedFrames: row.checkpointed };
  }

  /** From here until the next transaction, the main file has everything. */
  emptyWal(): void {
    const { isBusy, frames, checkpointedFrames } = this.checkpoint('TRUNCATE');
    if (!isBusy && frames === 0 && checkpointedFrames === 0) return;
    throw new Error(`the WAL could not be emptied: ${checkpointedFrames} of ${frames} frames`);
  }

  /**
   * Outside a transaction. Empties a long WAL if the main file has all of it. After a kill SQLite
   * does not know which frames it had copied, so a start would read all and copy them again. And
   * the kernel would write the WAL to the disk, may drop its pages, and then reads each one again
   * when a frame covers a part of it.
   */
  dropCopiedWal(): void {
    const { frames, checkpointedFrames } = this.checkpoint('NOOP');
    if (frames >= droppedWalPagesMin && checkpointedFrames === frames) this.checkpoint('TRUNCATE');
  }

  /** Also rolls back an open transaction, as SQLite does. */
  close(): void {
    this.#connection.close();
  }
}

/** Closes the database when `use` has returned or thrown. */
export function withDatabase<Result>(
  database: Database,
  use: (database: Database) => Result,
): Result {
  try {
    return use(database);
  } finally {
    database.close();
  }
}

/** SQLite's name of the error, as in `SQLITE_FULL`; `undefined` when it is not SQLite's. */
export function sqliteErrorCode(error: unknown): string | undefined {
  return error instanceof Sqlite.SqliteError ? error.code : undefined;
}

/** Makes an error like SQLite's, for one that comes from another thread. */
export function makeSqliteError(message: string, code: string): Error {
  return new Sqlite.SqliteError(message, code);
}

function assertSqliteVersion(connection: Connection): void {
  const version = connection.prepare<[], string>('SELECT sqlite_version()').pluck().get() ?? '';
  const parts = version.split('.').map(Number);
  for (const [i, minimum] of sqliteVersionMin.entries()) {
    const part = parts[i] ?? 0;
    if (part > minimum) return;
    if (part < minimum) {
      throw new Error(
        `Cannot use SQLite ${version}: ${sqliteVersionMin.join('.')} or newer is needed`,
      );
    }
  }
}
