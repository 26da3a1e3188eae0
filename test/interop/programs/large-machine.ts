// Preloaded into a server: its machine seems to have eight cores and 64 GiB without cgroup limits,
// and every use of `process.binding` shows in its log.

import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import os from 'node:os';

const { readFileSync } = fs;
const { binding } = process as unknown as { binding(name: string): unknown };

Object.assign(os, { availableParallelism: () => 8, totalmem: () => 64 * 2 ** 30 });
Object.assign(fs, {
  readFileSync: (...args: Parameters<typeof readFileSync>) =>
    args[0] === '/proc/self/cgroup' ? '' : readFileSync(...args),
});
Object.assign(process, {
  constrainedMemory: () => 0,
  binding(name: string) {
    fs.writeSync(2, `process.binding(${name})\n`);
    return binding(name);
  },
});
syncBuiltinESMExports();
