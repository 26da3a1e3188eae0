// The length and crc of a file, read in slices, so that a file of gigabytes does not hold up
// clients.

import { crc32 } from '../crc32.js';
import type { Done, FileHandle, Files } from '../effects/effects.js';
import { withFile, withFileSync } from '../effects/file-access.js';
import type { FileSum } from '../state-machine.js';

const sliceBytes = 1024 * 1024;
const nothing: FileSum = Object.freeze({ byteLength: 0, crc32: 0 });

interface SumOptions {
  /** Also makes the file durable. */
  readonly isSynced: boolean;
  readonly onRead?: (byteLength: number) => void;
}

export function sumFile(
  files: Files,
  path: string,
  { isSynced, onRead }: SumOptions,
  done: (error: Error | undefined, sum: FileSum) => void,
): void {
  let byteLength: number;
  try {
    byteLength = lengthOf(files, path);
  } catch (error) {
    return done(error as Error, nothing);
  }
  const slice = Buffer.allocUnsafeSlow(Math.min(byteLength, sliceBytes));
  let sum = nothing;

  function next(file: FileHandle, finish: Done): void {
    const part = slice.subarray(0, Math.min(sliceBytes, byteLength - sum.byteLength));
    if (part.length === 0) return isSynced ? file.sync(finish) : finish(undefined);
    file.read(part, sum.byteLength, (error) => {
      if (error !== undefined) return finish(error);
      sum = { byteLength: sum.byteLength + part.length, crc32: crc32(part, sum.crc32) };
      onRead?.(part.length);
      next(file, finish);
    });
  }
  withFile(files, path, 'read', next, (error) => done(error, sum));
}

/** Makes a file durable whose sum is known from writing it. Fails when it has another length. */
export function syncSummedFile(
  files: Files,
  path: string,
  { byteLength }: FileSum,
  done: Done,
): void {
  try {
    const found = lengthOf(files, path);
    if (found !== byteLength) throw new Error(`it has ${found} bytes, expected ${byteLength}`);
  } catch (error) {
    return done(error as Error);
  }
  withFile(files, path, 'read', (file, finish) => file.sync(finish), done);
}

/** As `sumFile`, at a start. Throws the errors of the files. */
export function sumFileSync(files: Files, path: string): FileSum {
  const byteLength = lengthOf(files, path);
  return withFileSync(files, path, 'read', (file) => {
    const slice = Buffer.allocUnsafeSlow(Math.min(byteLength, sliceBytes));
    let sum = nothing;
    while (sum.byteLength < byteLength) {
      const read = file.readSync(slice, sum.byteLength);
      if (read === 0) throw new Error('the file ends too early');
      const part = slice.subarray(0, read);
      sum = { byteLength: sum.byteLength + read, crc32: crc32(part, sum.crc32) };
    }
    return sum;
  });
}

function lengthOf(files: Files, path: string): number {
  const stat = files.stat(path);
  if (stat === undefined) throw new Error('it is missing');
  return stat.byteLength;
}
