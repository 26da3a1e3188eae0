// A client's mistake, found at any depth of a document or path. No command has changed anything
// when it is thrown: see `JsonDocument`.

export class JsonError extends Error {
  override readonly name = 'JsonError';

  /** It has no stack trace, which would take longer than most commands. */
  constructor(message: string) {
    const { stackTraceLimit } = Error;
    Error.stackTraceLimit = 0;
    super(message);
    Error.stackTraceLimit = stackTraceLimit;
  }
}

/** Levels of arrays and objects in a document, and of parentheses and filters in a path. */
export const depthMax = 128;
/** Of a document's text. */
export const documentBytesMax = 64 * 1024 * 1024;

export const tooDeepText = 'ERR recursion limit exceeded';
export const tooLargeText = 'ERR a JSON document can have at most 64 MiB';
