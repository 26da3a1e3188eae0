// How a command of `holt` fails.

import { DirectoryError } from '../disk/index.js';
import { accessHint } from './access.js';

/** The arguments do not say enough, or contradict each other. */
export class UsageError extends DirectoryError {}

export function exitWith(error: Error): never {
  const { message } = error;
  const lacksServers = message.includes('replicas of a group need as many servers with room');
  const hint = lacksServers ? '. Add servers, or give fewer --replicas' : accessHint(message);
  process.stderr.write(`holt: ${message}${hint}\n`);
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
