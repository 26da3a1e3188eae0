// Compiles the C files in `native/` when they are first used.

import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import { join } from 'node:path';

const sources = join(import.meta.dirname, '../../../bench/beyond-memory/native');

export function nativeLibrary(name: 'boot-id' | 'clock' | 'cloud-disk'): string {
  return compiled(name, `${name}.so`, ['-shared', '-fPIC', '-ldl']);
}

export function evictProgram(): string {
  return compiled('evict', 'evict', []);
}

function compiled(name: string, targetName: string, flags: readonly string[]): string {
  const source = join(sources, `${name}.c`);
  const target = join(import.meta.dirname, targetName);
  const builtMs = fs.statSync(target, { throwIfNoEntry: false })?.mtimeMs ?? 0;
  if (builtMs < fs.statSync(source).mtimeMs) {
    execFileSync('cc', ['-O2', '-U_FORTIFY_SOURCE', source, '-o', target, ...flags]);
  }
  return target;
}
