// The open live.db, and how its files are created and removed.
//
// Besides SQLite's own descriptor there is one for the main file, through which snapshots are
// copied. Closing any descriptor of a file drops all POSIX locks that the process has on it,
// including SQLite's. So this one is opened when SQLite has its lock, and closed when SQLite has
// released it.

import type { MachineFile, MachineFiles } from '../../base/effects.js';
import { Database, type DatabaseOptions, withDatabase } from '../database.js';
import { createSchema } from '../schema.js';

export class LiveDatabase {
  readonly database: Database;
  readonly file: MachineFile;
  #isFileOpen = true;

  private constructor(database: Database, file: MachineFile) {
    this.database = database;
    this.file = file;
  }

  /** The file must exist. Throws the errors of SQLite and the files. */
  static open(files: MachineFiles, path: string, options: DatabaseOptions): LiveDatabase {
    const database = Database.open(path, options);
    try {
      return new LiveDatabase(database, files.open(path, 'read'));
    } catch (error) {
      database.close();
      throw error;
    }
  }

  close(): void {
    this.closeDatabase();
    this.closeFile();
  }

  /** Rolls back an open transaction. A second call does nothing. */
  closeDatabase(): void {
    this.database.close();
  }

  /**
   * To be called after `closeDatabase`, when no operation on the file is under way. A second call
   * does nothing.
   */
  closeFile(): void {
    if (this.#isFileOpen) this.file.closeSync();
    this.#isFileOpen = false;
  }
}

/** There must be no file with this name. */
export function createEmptyDatabase(path: string, options: DatabaseOptions): void {
  withDatabase(Database.open(path, options), createSchema);
}

/**
 * The marker must be removed before. There is a journal when the process was killed while a
 * snapshot was changed to WAL mode; SQLite would roll it back into the next file of the same name.
 */
export function removeDatabaseFiles(files: MachineFiles, path: string): void {
  for (const suffix of ['-wal', '-shm', '-journal', '']) files.unlinkDurably(path + suffix);
}

/**
 * How many frames of the WAL a killed process had begun to copy into the main file. SQLite records
 * that in the WAL's index (`nBackfillAttempted`), and discards it when the database is opened.
 */
export function checkpointedFrames(files: MachineFiles, path: string): number {
  const field = files.readFile(`${path}-shm`)?.subarray(128, 132);
  // It has the byte order of the machine.
  return field?.length === 4 ? new Uint32Array(new Uint8Array(field).buffer)[0]! : 0;
}
