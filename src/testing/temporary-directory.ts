// A directory that is removed even when this process is killed.
//
// A shell waits for the end of a pipe, and then removes it. This process and all servers hold the
// other end, so the shell does not race with a server that is still writing.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import type { Socket } from 'node:net';
import os from 'node:os';
import { join } from 'node:path';

export interface TemporaryDirectory {
  readonly path: string;
  /** The directory stays while a process has this open. */
  readonly lease: Socket;
  /** Call it when all servers have exited. */
  remove(): Promise<void>;
}

export async function makeTemporaryDirectory(): Promise<TemporaryDirectory> {
  const path = fs.mkdtempSync(join(os.tmpdir(), 'holt-'));
  // Detached, to survive signals to the process group of the tests.
  const cleaner = spawn('/bin/sh', ['-c', 'read line; rm -rf "$0"', path], {
    detached: true,
    stdio: ['pipe', 'ignore', 'ignore'],
  });
  await once(cleaner, 'spawn').catch((error) => {
    fs.rmdirSync(path);
    throw error;
  });
  const exited = once(cleaner, 'exit');
  const lease = (cleaner.stdin as Socket).unref();
  cleaner.unref();
  return {
    path,
    lease,
    async remove() {
      cleaner.ref();
      lease.destroy();
      await exited;
    },
  };
}
