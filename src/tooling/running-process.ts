// Finds the process of the server that runs on a directory.

import fs from 'node:fs';
import { join } from 'node:path';
import { readFileIfExists } from '../disk/index.js';

/** The server's process on this machine. It takes no lock, which would make a start fail. */
export function runningProcess(dir: string): number | undefined {
  const pid = Number(readFileIfExists(join(dir, 'pid'))?.toString());
  return Number.isSafeInteger(pid) && pid > 0 && hasDirectory(pid, dir) ? pid : undefined;
}

/**
 * Whether the process has the directory's lock open. The number alone is not sufficient: it may
 * have been reused, or belong to a process in a container. Where there is no /proc, the number has
 * to do.
 */
export function hasDirectory(pid: number, dir: string): boolean {
  if (!fs.existsSync('/proc/self/fd')) return isAlive(pid);
  const lock = fs.statSync(join(dir, 'lock'), { throwIfNoEntry: false });
  try {
    return fs.readdirSync(`/proc/${pid}/fd`).some((name) => {
      const open = fs.statSync(`/proc/${pid}/fd/${name}`, { throwIfNoEntry: false });
      return open !== undefined && open.dev === lock?.dev && open.ino === lock.ino;
    });
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    // A process that has ended, or is about to.
    if (code === 'ENOENT' || code === 'ESRCH') return false;
    if (code === 'EACCES' || code === 'EPERM') return isAlive(pid);
    throw error;
  }
}

function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EPERM';
  }
}
