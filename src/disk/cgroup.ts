// The limits of the process' control group. Node.js reads only the group itself, but a
// limit may be on any of its ancestors, such as a systemd slice or a Kubernetes pod.

import fs from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import { unlessHidden } from './files.js';

/** The memory that this process may use. */
export function availableMemoryBytes(): number {
  const reportedBytes = unlessHidden(() => process.constrainedMemory());
  return Math.min(os.totalmem(), cgroupMemoryBytes('/', reportedBytes));
}

/**
 * The lowest memory limit that the kernel enforces; infinite without one. `reportedBytes` is
 * `process.constrainedMemory()`. `root` replaces `/` in tests.
 */
export function cgroupMemoryBytes(root = '/', reportedBytes = 0): number {
  const directories = groupDirectories(root, 'memory');
  const read = (name: string): number[] =>
    directories.map((directory) => Number(readText(join(directory, name))));
  const limits = ['memory.max', 'memory.high', 'memory.limit_in_bytes'].flatMap(read);
  // With cgroup v1, Node.js reports the soft limit if that is lower. A process may exceed it.
  const isSoft = read('memory.soft_limit_in_bytes').includes(reportedBytes);
  return lowest(isSoft ? limits : [...limits, reportedBytes]);
}

/** The lowest processor quota, in cores. */
export function cgroupCores(root = '/'): number {
  const quotas = groupDirectories(root, 'cpu').map((directory) => {
    const read = (name: string): string => readText(join(directory, name));
    const text = read('cpu.max') || `${read('cpu.cfs_quota_us')} ${read('cpu.cfs_period_us')}`;
    const [quota, period] = text.split(' ').map(Number);
    return quota! / period!;
  });
  return lowest(quotas);
}

/** "max", -1 and a missing file are no positive numbers. */
function lowest(limits: readonly number[]): number {
  return Math.min(...limits.filter((limit) => limit > 0));
}

function groupDirectories(root: string, controller: string): string[] {
  const directories: string[] = [];
  for (const line of readText(join(root, 'proc/self/cgroup')).split('\n')) {
    const [, controllers, path] = /^\d+:([^:]*):(\/.*)$/.exec(line) ?? [];
    if (controllers === undefined || path === undefined) continue;
    // The line of cgroup v2 names no controllers.
    if (controllers !== '' && !controllers.split(',').includes(controller)) continue;
    const mount = join(root, 'sys/fs/cgroup', controllers && controller);
    const names = path.split('/').filter((name) => name !== '');
    // The group is outside the namespace of the process, so the mount has none of its ancestors.
    if (names.includes('..')) continue;
    for (let depth = 0; depth <= names.length; depth++) {
      directories.push(join(mount, ...names.slice(0, depth)));
    }
  }
  return directories;
}

function readText(path: string): string {
  return unlessHidden(() => fs.readFileSync(path, 'utf8')) ?? '';
}
