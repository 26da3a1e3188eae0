// Files of the program: small files, written so that a crash leaves the old one or the new one, and
// the files of the state machine, which may have any size.

import { randomBytes } from 'node:crypto';
import fs from 'node:fs';
import { dirname } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { nodeFiles } from '../../raft/effects/index.js';
import type { CopyProgress, MachineFiles } from '../../sqlite-sm/storage/disk/index.js';
import { DirectoryError } from './directory-error.js';
import { diskSpace } from './disk-space.js';
import { mountId } from './mount-id.js';

/** The order: bytes durable under another name, rename, directory durable. */
export function writeFileDurably(path: string, bytes: Uint8Array): void {
  const temporary = `${path}.${randomBytes(4).toString('hex')}.tmp`;
  const descriptor = fs.openSync(temporary, 'wx', 0o600);
  try {
    fs.writeFileSync(descriptor, bytes);
    fs.fsyncSync(descriptor);
  } finally {
    fs.closeSync(descriptor);
  }
  fs.renameSync(temporary, path);
  nodeFiles.syncDirectorySync(dirname(path));
}

export function readFileIfExists(path: string): Buffer | undefined {
  try {
    return fs.readFileSync(path);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw error;
  }
}

/** Decodes text that a person wrote, with or without a byte order mark, and also in UTF-16. */
export function decodeText(bytes: Buffer): string {
  const mark = bytes.toString('hex', 0, 2);
  if (mark !== 'fffe' && mark !== 'feff') return bytes.toString().replace(/^\uFEFF/, '');
  const units = Buffer.from(bytes.subarray(2, bytes.length - (bytes.length % 2)));
  return (mark === 'feff' ? units.swap16() : units).toString('utf16le');
}

/** The first line of a file that holds a secret. */
export function firstLine(bytes: Buffer): string {
  return linesOf(bytes)[0]!;
}

/** Without blanks at their ends. There is at least one. */
export function linesOf(bytes: Buffer): readonly string[] {
  const text = decodeText(bytes);
  // In a secret of random bytes, a CR is part of the secret.
  const lineEnd = text.includes('\uFFFD') ? '\n' : /\r\n?|\n/;
  return text.split(lineEnd).map((line) => line.trim());
}

/** Free bytes of the file system that holds `path`, as available to users other than root. */
type FreeBytes = (
  path: string,
  done: (error: Error | undefined, bytes: number | undefined, totalBytes?: number) => void,
) => void;

type FreeBytesDone = Parameters<FreeBytes>[1];

/**
 * Device numbers, each read once: a disk that does not answer later must not stop the event loop.
 */
const devices = new Map<string, number>();
/** The callers that wait for an answer, by device. */
const freeBytesAsked = new Map<number, FreeBytesDone[]>();

/**
 * Replicas on one disk share their questions, because each takes a thread and time in the kernel.
 */
export const freeBytes: FreeBytes = (path, done) => {
  const device = deviceOf(path);
  const waiting = freeBytesAsked.get(device);
  if (waiting !== undefined) {
    waiting.push(done);
    return;
  }
  const asked = [done];
  freeBytesAsked.set(device, asked);
  fs.statfs(path, (error, stats) => {
    freeBytesAsked.delete(device);
    const space = error === null ? diskSpace(stats) : undefined;
    for (const each of asked) each(error ?? undefined, space?.freeBytes, space?.totalBytes);
  });
};

function deviceOf(path: string): number {
  let device = devices.get(path);
  if (device === undefined) {
    device = fs.statSync(path).dev;
    devices.set(path, device);
  }
  return device;
}

/** The files of the state machine other than SQLite's own. */
export const machineFiles: MachineFiles = {
  readFile: readFileIfExists,
  writeFileDurably,
  unlinkDurably(path) {
    fs.rmSync(path, { force: true });
    nodeFiles.syncDirectorySync(dirname(path));
  },
  stat(path) {
    const stat = fs.statSync(path, { throwIfNoEntry: false, bigint: true });
    if (stat === undefined) return undefined;
    return {
      device: stat.dev,
      inode: stat.ino,
      birthMs: Number(stat.birthtimeNs) / 1e6,
      byteLength: Number(stat.size),
      modifiedNs: stat.mtimeNs,
      changedNs: stat.ctimeNs,
    };
  },
  mountId: (path) => mountId(dirname(path)),
  makeDurable(path) {
    const file = nodeFiles.open(path, 'read');
    try {
      file.syncSync();
    } finally {
      file.closeSync();
    }
  },
  open: (path, mode) => nodeFiles.open(path, mode),
  copy(source, target, done) {
    const mode = fs.constants.COPYFILE_EXCL | fs.constants.COPYFILE_FICLONE;
    fs.copyFile(source, target, mode, (error) => done(error ?? undefined));
  },
  copySync(source, target, onProgress) {
    if (!cloneSync(source, target)) copyInSlicesSync(source, target, onProgress);
  },
};

/** Like `copySync` of the state machine's files, but asynchronous. */
export async function copyFile(
  source: string,
  target: string,
  onProgress: CopyProgress,
): Promise<void> {
  if (cloneSync(source, target)) return;
  const totalBytes = fs.statSync(source).size;
  let copiedBytes = 0;
  const reading = fs.createReadStream(source, { highWaterMark: sliceBytes });
  reading.on('data', ({ length }) => {
    copiedBytes += length;
    onProgress(copiedBytes, totalBytes);
  });
  await pipeline(reading, fs.createWriteStream(target, { flags: 'wx', mode: 0o600 }));
}

/** Returns whether the file system could share the blocks. Otherwise no file is left. */
function cloneSync(source: string, target: string): boolean {
  const mode = fs.constants.COPYFILE_EXCL | fs.constants.COPYFILE_FICLONE_FORCE;
  try {
    fs.copyFileSync(source, target, mode);
    return true;
  } catch {
    // Most file systems cannot. Any other error also stops the plain copy, which reports it.
    return false;
  }
}

/** Bytes copied between two reports: a few milliseconds. */
const sliceBytes = 8 * 1024 * 1024;

function copyInSlicesSync(source: string, target: string, onProgress: CopyProgress): void {
  const from = fs.openSync(source, 'r');
  try {
    const totalBytes = fs.fstatSync(from).size;
    const to = fs.openSync(target, 'wx', 0o600);
    try {
      const slice = Buffer.allocUnsafeSlow(Math.min(sliceBytes, totalBytes));
      for (let copiedBytes = 0; copiedBytes < totalBytes;) {
        const byteLength = fs.readSync(from, slice, 0, slice.length, copiedBytes);
        if (byteLength === 0) throw new Error(`Cannot copy "${source}": it has become shorter`);
        fs.writeFileSync(to, slice.subarray(0, byteLength));
        copiedBytes += byteLength;
        onProgress(copiedBytes, totalBytes);
      }
    } finally {
      fs.closeSync(to);
    }
  } finally {
    fs.closeSync(from);
  }
}

/** Undefined where the system does not tell it, or not to this process. */
export function unlessHidden<Value>(read: () => Value): Value | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}

/** Throws `DirectoryError`. */
export function readRequiredFile(path: string): Buffer {
  try {
    return fs.readFileSync(path);
  } catch (cause) {
    throw new DirectoryError(`Cannot read "${path}": ${(cause as Error).message}`, { cause });
  }
}

/** For checking the parsed contents of a JSON file. */
export function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null;
}
