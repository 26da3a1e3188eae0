// The boot id of the operating system, which tells whether unsynced writes may have been lost.

import { randomBytes } from 'node:crypto';
import fs from 'node:fs';
import { unlessHidden } from './files.js';

const bootIdPath = '/proc/sys/kernel/random/boot_id';

/**
 * Changes with every start of the operating system. If it cannot be read, every start of the
 * process counts as one: the live database is then rebuilt each time and never wrongly trusted. A
 * container may have an empty file in its place, which would look the same after a power failure.
 */
export function bootId(read = (): string => fs.readFileSync(bootIdPath, 'utf8')): string {
  return unlessHidden(read)?.trim() || randomBytes(16).toString('hex');
}
