// Common uses of `Files`. None of them leaves a file open.

import type { Done, FileHandle, Files, OpenMode } from './effects.js';

export function withFileSync<Result>(
  files: Files,
  path: string,
  mode: OpenMode,
  use: (file: FileHandle) => Result,
): Result {
  const file = files.open(path, mode);
  try {
    return use(file);
  } finally {
    file.closeSync();
  }
}

/** `use` must not throw. It calls `finish` once, which closes the file and then calls `done`. */
export function withFile(
  files: Files,
  path: string,
  mode: OpenMode,
  use: (file: FileHandle, finish: Done) => void,
  done: Done,
): void {
  let file: FileHandle;
  try {
    file = files.open(path, mode);
  } catch (error) {
    return done(error as Error);
  }
  use(file, (error) => {
    file.closeSync();
    done(error);
  });
}

/** The result is shorter if the file ends earlier. */
export function readPart(files: Files, path: string, position: number, byteLength: number): Buffer {
  const bytes = Buffer.alloc(byteLength);
  const read = withFileSync(files, path, 'read', (file) => file.readSync(bytes, position));
  return bytes.subarray(0, read);
}

/** Undefined if there is no such file. */
export function readFile(files: Files, path: string): Buffer | undefined {
  const stat = files.stat(path);
  return stat && readPart(files, path, 0, stat.byteLength);
}

/** Empty if there is no such directory. */
export function namesIn(files: Files, directory: string): string[] {
  return files.stat(directory) === undefined ? [] : files.list(directory);
}
