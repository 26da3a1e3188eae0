// Runs the tests that a variant names, from a copy of the build.

import { spawnSync } from 'node:child_process';
import { join } from 'node:path';

interface Failure {
  readonly fullTitle: string;
  readonly err: { readonly stack?: string };
}

interface MochaReport {
  readonly stats: { readonly passes: number };
  readonly failures: readonly Failure[];
}

/** Long, because others may use the machine. */
const testMsMax = 120_000;
const hangMs = 600_000;

/**
 * The first test of `file` that fails, undefined when all pass. `file` is a path below
 * `test/` in the build, and `title` selects some of its tests. Throws when the tests do not run to
 * their end, or none is selected, unless `mayBeNone`.
 */
export function firstFailure(
  file: string,
  directory: string,
  title?: string,
  mayBeNone = false,
): Failure | undefined {
  const { stdout, stderr, error } = spawnSync(
    process.execPath,
    [
      join(directory, 'node_modules/mocha/bin/mocha.js'),
      '--no-config',
      '--exit',
      '--bail',
      '--timeout',
      String(testMsMax),
      '--reporter',
      'json',
      ...(title === undefined ? [] : ['--fgrep', title]),
      join('dist/test', file),
    ],
    { cwd: directory, encoding: 'utf8', timeout: hangMs, maxBuffer: 64 * 1024 * 1024 },
  );
  if (error !== undefined) throw error;
  let report: MochaReport;
  try {
    report = JSON.parse(stdout) as MochaReport;
  } catch {
    throw new Error(`The tests of ${file} ended without a report:\n${stderr}`);
  }
  const [failure] = report.failures;
  const isEmpty = failure === undefined && report.stats.passes === 0;
  if (isEmpty && !mayBeNone) throw new Error(`${file} has no test "${title ?? ''}"`);
  return failure;
}
