// The memory limit of the process' control group. Node.js reads only the group itself, but the
// limit may be on any of its ancestors, such as a systemd slice or a Kubernetes pod.

import fs from 'node:fs';
import { join } from 'node:path';

/** The lowest limit on the way to the root; infinite without one. `root` replaces `/` in tests. */
export function cgroupMemoryBytes(root = '/'): number {
  const mount = join(root, 'sys/fs/cgroup');
  let least = Number.POSITIVE_INFINITY;
  for (const line of readText(join(root, 'proc/self/cgroup')).split('\n')) {
    const [, controllers, path] = /^\d+:([^:]*):(\/.*)$/.exec(line) ?? [];
    if (controllers === undefined || path === undefined) continue;
    const names = path.split('/').filter((name) => name !== '');
    // The group is outside the namespace of the process, so the mount has none of its ancestors.
    if (names.includes('..')) continue;
    for (let depth = 0; depth <= names.length; depth++) {
      for (const file of limitFiles(mount, controllers, join(...names.slice(0, depth)))) {
        // "max" and a missing file are no positive numbers.
        const bytes = Number(readText(file));
        if (bytes > 0) least = Math.min(least, bytes);
      }
    }
  }
  return least;
}

/** The line of cgroup v2 names no controllers. */
function limitFiles(mount: string, controllers: string, group: string): string[] {
  if (controllers === '') return ['memory.max', 'memory.high'].map((f) => join(mount, group, f));
  if (!controllers.split(',').includes('memory')) return [];
  return [join(mount, 'memory', group, 'memory.limit_in_bytes')];
}

function readText(path: string): string {
  try {
    return fs.readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}
