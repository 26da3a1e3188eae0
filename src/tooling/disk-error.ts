// Errors of the disk to which a command writes, as sentences that name it.

import fs from 'node:fs';
import { DirectoryError, diskSpace } from '../disk/index.js';
import { inMebibytes } from './progress.js';

/** An error of the local disk, which trying another server would not help. */
export class DiskError extends DirectoryError {
  constructor(directory: string, reason: string, options?: ErrorOptions) {
    super(`Cannot write to "${directory}": ${reason}`, options);
    this.name = 'DiskError';
  }
}

const fullCodes: readonly string[] = ['ENOSPC', 'EDQUOT', 'SQLITE_FULL'];

/** Runs an action on files in `directory`. Throws `DiskError` for errors of the system. */
export function onDisk<Result>(directory: string, action: () => Result): Result {
  try {
    return action();
  } catch (error) {
    throw asDiskError(directory, error);
  }
}

function asDiskError(directory: string, error: unknown): unknown {
  const { syscall, message } = error as NodeJS.ErrnoException;
  const full = fullDiskError(directory, error);
  if (full !== undefined || syscall === undefined) return full ?? error;
  return new DiskError(directory, message, { cause: error });
}

/** Returns an error only if `error`, also one of a database, means that the disk is full. */
export function fullDiskError(directory: string, error: unknown): DiskError | undefined {
  const { code, cause } = error as NodeJS.ErrnoException;
  const codes = [code, (cause as NodeJS.ErrnoException | undefined)?.code];
  if (!codes.some((each) => each !== undefined && fullCodes.includes(each))) return undefined;
  return new DiskError(directory, 'its disk is full', { cause: error });
}

/**
 * `directory` exists. Throws `DiskError` when `byteLength` bytes do not fit, or would leave less
 * than `reserveBytes` free.
 */
export function checkFreeSpace(directory: string, byteLength: number, reserveBytes = 0): void {
  const { freeBytes, totalBytes } = diskSpace(fs.statfsSync(directory));
  // Some file systems do not report their size.
  if (totalBytes === 0 || freeBytes >= byteLength + reserveBytes) return;
  const [needed, free] = [byteLength, freeBytes].map(inMebibytes);
  const reserve =
    reserveBytes === 0
      ? ''
      : `, of which ${inMebibytes(reserveBytes)} MiB are reserved for the data`;
  throw new DiskError(
    directory,
    `${needed} MiB are to be written, and its disk has ${free} MiB free${reserve}`,
  );
}
