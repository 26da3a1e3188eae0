// Preloaded into a server: its machine seems to have eight cores and 64 GiB without cgroup limits.

import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import os from 'node:os';

const { readFileSync } = fs;

Object.assign(os, { availableParallelism: () => 8, totalmem: () => 64 * 2 ** 30 });
Object.assign(fs, {
  readFileSync: (...args: Parameters<typeof readFileSync>) =>
    args[0] === '/proc/self/cgroup' ? '' : readFileSync(...args),
});
Object.assign(process, { constrainedMemory: () => 0 });
syncBuiltinESMExports();
