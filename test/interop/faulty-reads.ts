// Compiles programs/faulty-reads.c, which makes the reads of live.db slow, hang or fail.

import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { makeDirectory } from '../sqlite-sm/machine-fixture.js';

const source = join(import.meta.dirname, '../../../test/interop/programs/faulty-reads.c');

/** The path for LD_PRELOAD. `removeDirectories` deletes the file. */
export function faultyReadsLibrary(): string {
  const library = join(makeDirectory(), 'faulty-reads.so');
  execFileSync('cc', ['-shared', '-fPIC', source, '-o', library, '-ldl']);
  return library;
}
