// Preloaded into a server. While the file that SLOW_READS_FLAG names exists, the disk does not
// answer reads of a snapshot beyond its first slice. A read that would block the main thread for
// that long crashes the server.

import fs from 'node:fs';
import { isMainThread } from 'node:worker_threads';

const { read, readSync } = fs;

function isSlow([descriptor, , , , position]: readonly unknown[]): boolean {
  return (
    Number(position) > 0 && fs.readlinkSync(`/proc/self/fd/${descriptor}`).endsWith('/data.db')
  );
}

function slowRead(...args: unknown[]): void {
  if (isSlow(args) && fs.existsSync(process.env.SLOW_READS_FLAG!))
    setTimeout(slowRead, 20, ...args);
  else Reflect.apply(read, fs, args);
}

function checkedReadSync(...args: unknown[]): number {
  if (!isSlow(args)) return Reflect.apply(readSync, fs, args);
  fs.writeSync(2, 'The main thread waits for a read of a snapshot\n');
  process.exit(3);
}

if (isMainThread) Object.assign(fs, { read: slowRead, readSync: checkedReadSync });
