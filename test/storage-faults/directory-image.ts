// The files of a directory at one moment. They are put back with their inodes, because a replica
// tells a copy from the original.

import fs from 'node:fs';
import { dirname, join } from 'node:path';

/** By path within the directory. Files that background work may be removing are left out. */
export function readFiles(directory: string): Map<string, Buffer> {
  const files = new Map<string, Buffer>();
  for (const entry of fs.readdirSync(directory, { withFileTypes: true })) {
    const path = join(directory, entry.name);
    if (/^tmp-|\.tmp$/.test(entry.name)) continue;
    if (entry.isFile()) files.set(entry.name, fs.readFileSync(path));
    else for (const [name, bytes] of readFiles(path)) files.set(join(entry.name, name), bytes);
  }
  return files;
}

/** Returns a function that puts the files into a new directory in `parent`. One at a time. */
export function takeImage(directory: string, parent: string): () => string {
  const files = readFiles(directory);
  const links = fs.mkdtempSync(join(parent, 'links-'));
  const linked = [...files.keys()].filter((name) => /^(vote$|seal-)/.test(name));
  for (const name of linked) fs.linkSync(join(directory, name), join(links, name));
  return () => {
    const target = fs.mkdtempSync(join(parent, 'replica-'));
    for (const name of linked) fs.linkSync(join(links, name), join(target, name));
    for (const [name, bytes] of files) {
      fs.mkdirSync(dirname(join(target, name)), { recursive: true });
      fs.writeFileSync(join(target, name), bytes);
    }
    return target;
  };
}
