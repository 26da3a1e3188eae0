// The errors with which the state machine gives up.
//
// A client's mistake is a reply, never an exception. An exception from here means that this replica
// must not go on: the disk is full, the file is damaged, memory ran out, or an entry contains bytes
// that this program cannot read. Other replicas may be healthy at the same moment, so answering the
// client would make them differ. The owner exits the process. The file has everything up to the
// last commit, and Raft brings the rest again.

/**
 * - `resource`: SQLite or the engine ran out of disk, memory or stack, or met an I/O error or a
 *   damaged file
 * - `corruptEntry`: an entry that Raft committed does not decode
 * - `unknownCommand`: an entry holds a command that this binary does not know
 * - `unsupportedVersion`: the database was written by a newer program
 * - `outdated`: the database was written by an older program; `open` rebuilds it
 * - `failed`: the machine was called again after one of the above
 */
export type FatalMachineCode =
  'resource' | 'corruptEntry' | 'unknownCommand' | 'unsupportedVersion' | 'outdated' | 'failed';

/** The owner must exit the process. `cause` holds what SQLite or the engine threw. */
export class FatalMachineError extends Error {
  override readonly name = 'FatalMachineError';
  readonly code: FatalMachineCode;

  constructor(code: FatalMachineCode, message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}

const interrupted = 'a large write-back was interrupted';

/** The file is the state of no entry, and has to be rebuilt (write-back-parts.ts). */
export class IncompleteDatabaseError extends FatalMachineError {
  readonly reason = interrupted;

  constructor(name: string) {
    super('outdated', `Cannot read ${name}: ${interrupted}`);
  }
}

/** Any other error becomes the cause of a `resource` error with this message. */
export function asFatal(error: unknown, message: string): FatalMachineError {
  if (error instanceof FatalMachineError) return error;
  return new FatalMachineError('resource', message, { cause: error });
}
