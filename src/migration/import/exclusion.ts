// The keys that `--exclude` leaves out of an import or a comparison.

import { matchesGlob } from '../../../sqlite-sm/internal.js';
import { repeatable } from '../../tooling/arguments.js';

/** For yargs. */
export const excludeOption = repeatable(
  'Leave out the keys that match a pattern, as in KEYS. May be given several times',
);

export const excludeHint = '--exclude PATTERN leaves keys out';

export class Exclusion {
  /** Sorted, and each only once. */
  readonly patterns: readonly string[];
  readonly #globs: readonly Buffer[];

  constructor(patterns: readonly string[] = []) {
    this.patterns = [...new Set(patterns)].sort();
    this.#globs = this.patterns.map((pattern) => Buffer.from(pattern));
  }

  get isEmpty(): boolean {
    return this.#globs.length === 0;
  }

  has(name: Buffer): boolean {
    return this.#globs.some((glob) => matchesGlob(glob, name));
  }

  /** As on the command line. */
  toString(): string {
    return this.patterns.map((pattern) => `--exclude '${pattern}'`).join(' ') || 'no --exclude';
  }
}
