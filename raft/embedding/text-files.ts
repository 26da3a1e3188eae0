// Reads and writes small text files, through the files that were passed in.

import { dirname } from 'node:path';
import type { Files } from '../effects/effects.js';
import { readFile, withFileSync } from '../effects/file-access.js';

/** Undefined when there is none. */
export function readText(files: Files, path: string): string | undefined {
  return readFile(files, path)?.toString();
}

/** Creates a new file. Unless `isSynced`, the caller makes it durable, and always its name. */
export function createText(
  files: Files,
  path: string,
  text: string,
  { isSynced }: { readonly isSynced: boolean },
): void {
  withFileSync(files, path, 'create', (file) => {
    file.writeSync(Buffer.from(text), 0);
    if (isSynced) file.syncSync();
  });
}

/** Durable on return; a crash leaves the old text or the new one. */
export function replaceText(files: Files, path: string, text: string): void {
  const temporary = `${path}.tmp`;
  // Left behind by a crash.
  if (files.stat(temporary) !== undefined) files.remove(temporary);
  createText(files, temporary, text, { isSynced: true });
  files.rename(temporary, path);
  files.syncDirectorySync(dirname(path));
}
