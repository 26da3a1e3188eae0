// Runs the system's tools. It waits for them, so that it also works while the process exits.

import { execFileSync } from 'node:child_process';
import { Failure } from '../../cluster-scripts/failure.js';

/** Returns the output. Throws `Failure`. */
export function run(program: string, ...args: readonly string[]): string {
  try {
    return execFileSync(program, args, { encoding: 'utf8', stdio: 'pipe' }).trim();
  } catch (cause) {
    throw new Failure((cause as Error).message.trim(), { cause });
  }
}

export function succeeds(program: string, ...args: readonly string[]): boolean {
  try {
    run(program, ...args);
    return true;
  } catch {
    return false;
  }
}
