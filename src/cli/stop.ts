// `holt stop`: stops the server that runs on a directory, like SIGTERM, and waits until it has
// ended.

import fs from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { readIdentity } from '../datadir/index.js';
import { DirectoryError, lockForReading } from '../disk/index.js';
import { hasDirectory, runningProcess } from '../tooling/running-process.js';

/** After this time the command says what it waits for. It never gives up: saving takes time. */
const patienceMs = 15_000;
const pollMs = 50;

/** Does nothing when the server does not run. Throws `DirectoryError`. */
export async function runStop({ dir }: { readonly dir: string }): Promise<void> {
  // A server that is joining has a lock before it has an identity. Other directories have neither.
  if (!fs.existsSync(join(dir, 'lock'))) readIdentity(dir);
  const pid = runningPid(dir);
  if (pid === undefined) {
    process.stdout.write(`no server was running on "${dir}"\n`);
    return;
  }
  requestStop(pid, dir);
  const notice = setTimeout(() => {
    process.stderr.write(
      `holt: waiting for process ${pid} to save its data and exit. kill -9 ${pid} ends it at ` +
        'once, and loses no acknowledged write\n',
    );
  }, patienceMs);
  try {
    while (hasDirectory(pid, dir)) await sleep(pollMs);
  } finally {
    clearTimeout(notice);
  }
  process.stdout.write(`the server on "${dir}" has stopped\n`);
}

function requestStop(pid: number, dir: string): void {
  try {
    process.kill(pid, 'SIGTERM');
    // A paused server handles the signal now.
    process.kill(pid, 'SIGCONT');
  } catch (cause) {
    // It may have ended meanwhile.
    if (!hasDirectory(pid, dir)) return;
    throw new DirectoryError(`Cannot stop process ${pid}: ${(cause as Error).message}`, { cause });
  }
}

/** Undefined when no server runs. Throws `DirectoryError` when its process cannot be determined. */
function runningPid(dir: string): number | undefined {
  try {
    lockForReading(dir)();
    return undefined;
  } catch (error) {
    if (!(error instanceof DirectoryError)) throw error;
    const pid = runningProcess(dir);
    if (pid !== undefined) return pid;
    throw new DirectoryError(
      `${error.message}, but its pid file names no process on this machine: was it started ` +
        'in a container? Stop it there',
      { cause: error },
    );
  }
}
