// A small file that says which record of the log is being applied, so that the next start knows
// where the last one stopped. It is written over and over and never synced: a process that crashes
// leaves it behind, and after a power loss it may say anything.
//
//   crc32 of the rest, 8 hexadecimal digits │ JSON │ spaces up to the fixed length
//
// A damaged file, and one of another replica or another format, is as none. So is one that cannot
// be written or read, as on a full disk: the replica must start all the same, so that keys can be
// deleted.

import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import type { FileHandle, Files } from '../../../raft/internal.js';

/** A record of the log. Without `position`: one of those in the entry. */
export interface NotedPlace {
  readonly index: number;
  /** Its 0-based number within the entry. */
  readonly position?: number;
  /** It threw: only the replica has started again, and the process went on. */
  readonly hasThrown?: true;
}

/** A record at which processes have crashed. */
export interface FatalRecord extends NotedPlace {
  /** So many of them in a row. */
  readonly ends: number;
  /** When the last one was found, in milliseconds since the epoch. */
  readonly wallMs: number;
  /** The program that crashed, and the memory that it could use. */
  readonly version: string;
  readonly memoryBytes: number;
}

export interface Note {
  readonly version: string;
  readonly memoryBytes: number;
  /** Left out between two entries. */
  readonly applying?: NotedPlace;
  /** The entries up to this one may have been executed here, and their clients answered. */
  readonly executedIndex?: number;
  /** The records that are known from earlier starts. */
  readonly fatal: readonly FatalRecord[];
}

const format = 1;
const crcLength = 8;
/** More than the longest note: `fatalMax` records and all numbers at their largest. */
const noteBytes = 2560;
/** If there are more records, the first ones are kept: the replica does not reach the others. */
const fatalMax = 8;

export class ApplyingNote {
  readonly #files: Files;
  readonly #path: string;
  readonly #replicaId: string;
  #file: FileHandle | undefined;
  /** The disk has refused it: nothing is noted any more. */
  #isGivenUp = false;
  /** A write in the background, and the note that was written since it began. */
  #background: { readonly file: FileHandle; newer: Buffer | undefined } | undefined;

  constructor(files: Files, directory: string, replicaId: string) {
    this.#files = files;
    this.#path = join(directory, 'applying');
    this.#replicaId = replicaId;
  }

  /**
   * Undefined when the last process stopped between two entries, or left nothing that can be read.
   */
  read(): Note | undefined {
    return this.#attempt(() => {
      if (this.#files.stat(this.#path) === undefined) return undefined;
      const file = this.#files.open(this.#path, 'read');
      try {
        const bytes = Buffer.alloc(noteBytes);
        return file.readSync(bytes, 0) === noteBytes ? decode(bytes, this.#replicaId) : undefined;
      } finally {
        file.closeSync();
      }
    });
  }

  write(note: Note): void {
    this.#attempt(() => {
      this.#file ??= this.#create();
      const bytes = encode(note, this.#replicaId);
      this.#file.writeSync(bytes, 0);
      if (this.#background !== undefined) this.#background.newer = bytes;
    });
  }

  /** For a note that may be late or lost. On a frozen disk, `write` would block the loop. */
  writeInBackground(note: Note): void {
    const file = this.#file;
    if (file === undefined) return this.write(note);
    if (this.#isGivenUp || this.#background !== undefined) return;
    const background = { file, newer: undefined as Buffer | undefined };
    this.#background = background;
    file.write([encode(note, this.#replicaId)], 0, () => {
      this.#background = undefined;
      const { newer } = background;
      // The older note may have been written last.
      if (newer !== undefined) this.#attempt(() => file.writeSync(newer, 0));
      if (file !== this.#file) file.closeSync();
    });
  }

  /** There is nothing to say. */
  remove(): void {
    this.close();
    this.#attempt(() => {
      if (this.#files.stat(this.#path) !== undefined) this.#files.remove(this.#path);
    });
  }

  #attempt<Result>(action: () => Result): Result | undefined {
    if (this.#isGivenUp) return undefined;
    try {
      return action();
    } catch {
      this.#isGivenUp = true;
      return undefined;
    }
  }

  close(): void {
    if (this.#file !== this.#background?.file) this.#file?.closeSync();
    this.#file = undefined;
  }

  #create(): FileHandle {
    if (this.#files.stat(this.#path) !== undefined) this.#files.remove(this.#path);
    return this.#files.open(this.#path, 'create');
  }
}

function encode({ fatal, ...note }: Note, replicaId: string): Buffer {
  const first = [...fatal].sort((a, b) => a.index - b.index).slice(0, fatalMax);
  const text = JSON.stringify({ format, replicaId, ...note, fatal: first });
  const bytes = Buffer.alloc(noteBytes, ' ');
  bytes.write(text, crcLength);
  bytes.write(checksum(bytes), 0);
  return bytes;
}

function decode(bytes: Buffer, replicaId: string): Note | undefined {
  if (bytes.toString('latin1', 0, crcLength) !== checksum(bytes)) return undefined;
  const text = bytes.toString('utf8', crcLength);
  const { format: found, replicaId: writer, ...note } = JSON.parse(text);
  return found === format && writer === replicaId ? (note as Note) : undefined;
}

function checksum(bytes: Buffer): string {
  return crc32(bytes.subarray(crcLength)).toString(16).padStart(crcLength, '0');
}
