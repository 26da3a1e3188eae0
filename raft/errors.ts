// Errors of the environment of a replica, by code.
//
// Our own mistakes are assertions, and refusals by peers are messages.

export type RaftErrorCode =
  /** Bytes that were durable are gone or changed. */
  | 'DAMAGED'
  /** A file or peer of another cluster, group or replica. */
  | 'FOREIGN'
  /** Written by a version that this program does not know. */
  | 'VERSION'
  /** A replica that has voted lost its vote file or log. */
  | 'MISSING'
  /** A write or sync failed: what is on the disk is no longer known. */
  | 'DISK';

export class RaftError extends Error {
  readonly code: RaftErrorCode;

  constructor(code: RaftErrorCode, message: string, options?: ErrorOptions) {
    super(message, options);
    this.name = 'RaftError';
    this.code = code;
  }
}

/** Advice for a replica whose disk cannot be trusted. */
export const rejoinAdvice =
  'This replica must not vote again under its id. Stop it, keep its directory for inspection, ' +
  'and replace the replica by one with an empty directory and a new id; the other replicas have ' +
  'the data';

/** Advice for files that were put back from a copy. */
export const putBackAdvice =
  'It lacks the votes and entries that this replica has acknowledged since the copy was ' +
  `made. ${rejoinAdvice}. If nothing ran since then, confirm that with \`holt adopt\` (a ` +
  'program that embeds the library: with `adoptDirectory`)';

/**
 * Returns the error that `action` throws. In a callback, an exception would end the process without
 * a message.
 */
export function attempt(action: () => void): Error | undefined {
  try {
    action();
  } catch (error) {
    return error as Error;
  }
  return undefined;
}

/** Returns what `action` does. If it throws, `opened` is closed. */
export function orClose<T>(opened: { closeSync(): void }, action: () => T): T {
  try {
    return action();
  } catch (error) {
    opened.closeSync();
    throw error;
  }
}

/**
 * Shows a value from foreign JSON in a sentence. Only plain values are shown: the text of an object
 * or a list may be endless, or throw.
 */
export function shown(value: unknown): string {
  if (Array.isArray(value)) return 'a list';
  if (typeof value === 'object' && value !== null) return 'an object';
  const text = String(value);
  return text.length > shownCharactersMax ? `${text.slice(0, shownCharactersMax)}…` : text;
}

const shownCharactersMax = 100;

/** `action` is a phrase, as in `write to the log`. */
export function diskError(action: string, cause: Error): RaftError {
  return new RaftError('DISK', `Cannot ${action}: ${cause.message}`, { cause });
}
