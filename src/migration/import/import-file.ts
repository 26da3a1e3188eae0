// The file that `holt import` reads. It must be one complete RDB file: importing only the RDB part
// of an append-only file would silently drop every later write.

import fs from 'node:fs';
import { basename, dirname, join } from 'node:path';
import {
  databaseCount,
  MalformedRdbError,
  type RdbRecord,
  readRdbFile,
} from '../../../sqlite-sm/internal.js';
import { DirectoryError } from '../../disk/index.js';
import type { Progress } from '../../tooling/progress.js';

const chunkBytes = 1024 * 1024;

/** A command, or a timestamp annotation. */
const aofStart = /^(?:\*\d+\r\n\$|#TS:)/;
const manifestStart = /^file \S+ seq \d+ type /;
/** Newlines or zeros as padding, and the end mark that `redis-cli --rdb -` does not remove. */
const harmlessTrailer = /^(?:[0-9a-f]{40})?[\0\r\n]*$/;

/**
 * Reads the file to its end, and returns its length. Throws `DirectoryError` if it cannot be
 * imported completely. `database`: the one for all keys.
 */
export async function checkImportFile(
  file: string,
  database: number | undefined,
  progress: Progress,
): Promise<number> {
  const fileBytes = onFile(file, () => checkKind(file));
  const databases = new Set<number>();
  let rdbBytes = 0;
  progress.begin('checking the file', fileBytes);
  const onEnd = (length: number): void => {
    rdbBytes = length;
  };
  for await (const record of recordsOf(file, (length) => progress.add(length), onEnd)) {
    if (record.kind === 'key') databases.add(record.db);
  }
  onFile(file, () => checkTrailer(file, rdbBytes, fileBytes));
  checkDatabases(file, [...databases], database);
  return fileBytes;
}

export async function* recordsOf(
  file: string,
  onRead: (byteLength: number) => void,
  onEnd?: (rdbBytes: number) => void,
): AsyncGenerator<RdbRecord, void, void> {
  const stream = fs.createReadStream(file, { highWaterMark: chunkBytes });
  async function* chunks(): AsyncGenerator<Buffer, void, void> {
    for await (const chunk of stream) {
      onRead(chunk.length);
      yield chunk;
    }
  }
  try {
    yield* readRdbFile(chunks(), onEnd);
  } catch (cause) {
    throw readError(file, cause);
  } finally {
    stream.destroy();
  }
}

/** Returns the length of the file. */
function checkKind(file: string): number {
  const stat = fs.statSync(file);
  if (stat.isDirectory()) {
    const isAof = fs.readdirSync(file).some((name) => name.endsWith('.manifest'));
    if (isAof) throw aofError(file, 'it is the directory of an append-only file');
    throw cannotImport(file, 'it is a directory. Give an RDB file');
  }
  if (!stat.isFile()) {
    throw cannotImport(file, 'it is not a regular file, and is read twice. Save it to one first');
  }
  const start = textAt(file, 0);
  if (aofStart.test(start)) throw aofError(file, 'it is an append-only file');
  if (manifestStart.test(start)) throw aofError(file, 'it is the manifest of an append-only file');
  const later = laterCommandsOf(fs.realpathSync(file));
  if (later !== undefined) {
    throw aofError(file, `it is the base of an append-only file with later commands in "${later}"`);
  }
  return stat.size;
}

/** Since Redis 7.0, `NAME.1.base.rdb` is continued by the commands in `NAME.1.incr.aof`. */
function laterCommandsOf(file: string): string | undefined {
  const [, prefix] = /^(.+)\.\d+\.base\.(?:rdb|aof)$/.exec(basename(file)) ?? [];
  if (prefix === undefined) return undefined;
  return fs
    .readdirSync(dirname(file))
    .filter((name) => /^(.+)\.\d+\.incr\.aof$/.exec(name)?.[1] === prefix)
    .find((name) => fs.statSync(join(dirname(file), name)).size > 0);
}

function checkTrailer(file: string, rdbBytes: number, fileBytes: number): void {
  const count = fileBytes - rdbBytes;
  const trailer = textAt(file, rdbBytes);
  if (count <= chunkBytes && harmlessTrailer.test(trailer)) return;
  if (aofStart.test(trailer)) {
    throw aofError(file, `it is an append-only file, with ${count} bytes of commands at its end`);
  }
  throw cannotImport(
    file,
    `${count} unknown bytes follow the RDB data. If they do not matter, import a copy of the ` +
      `first ${rdbBytes} bytes`,
  );
}

function checkDatabases(file: string, found: readonly number[], wanted: number | undefined): void {
  if (wanted === undefined) {
    const unknown = found.find((db) => db >= databaseCount);
    if (unknown === undefined) return;
    throw new DirectoryError(
      `"${file}" has keys in database ${unknown}, and there are only ${databaseCount}`,
    );
  }
  if (found.length > 1) {
    const list = found.join(', ');
    throw new DirectoryError(
      `"${file}" has keys in databases ${list}: --database needs a file with keys of one`,
    );
  }
}

export function textAt(file: string, position: number, bytesMax = chunkBytes): string {
  const descriptor = fs.openSync(file, 'r');
  try {
    const bytes = Buffer.allocUnsafe(bytesMax);
    return bytes.toString('latin1', 0, fs.readSync(descriptor, bytes, 0, bytesMax, position));
  } finally {
    fs.closeSync(descriptor);
  }
}

function aofError(file: string, reason: string): DirectoryError {
  return cannotImport(
    file,
    `${reason}. Only RDB files can be imported: start Redis with this data, and write one with ` +
      '`redis-cli --rdb dump.rdb`',
  );
}

function cannotImport(file: string, reason: string): DirectoryError {
  return new DirectoryError(`Cannot import "${file}": ${reason}`);
}

function onFile<Result>(file: string, use: () => Result): Result {
  try {
    return use();
  } catch (cause) {
    throw readError(file, cause);
  }
}

function readError(file: string, cause: unknown): unknown {
  const { message, syscall } = cause as NodeJS.ErrnoException;
  if (!(cause instanceof MalformedRdbError) && syscall === undefined) return cause;
  return new DirectoryError(`Cannot read "${file}": ${message}`, { cause });
}
