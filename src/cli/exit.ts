// How a command of `holt` fails.

import { DirectoryError } from '../disk/index.js';
import { accessHint } from './access.js';

/** The arguments do not say enough, or contradict each other. */
export class UsageError extends DirectoryError {}

export function exitWith(error: Error): never {
  process.stderr.write(`holt: ${error.message}${accessHint(error.message)}\n`);
  process.exit(error instanceof UsageError ? 2 : 1);
}

/** For the commands whose exit code has always been 1 when they are given no server. */
export function withExitCode1<Result>(find: () => Result): Result {
  try {
    return find();
  } catch (cause) {
    throw cause instanceof UsageError ? new DirectoryError(cause.message, { cause }) : cause;
  }
}
