// The two expected errors of a command. Both are printed as a sentence without a stack trace, and
// the sentence says what to do.

/** The command cannot be carried out in the present situation. Exit code 1. */
export class Failure extends Error {
  override name = 'Failure';
}

/** The command line is wrong. Exit code 2. */
export class UsageError extends Error {
  override name = 'UsageError';
}
