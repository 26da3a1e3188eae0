// The arguments of an inline request, as a person types it into telnet.

import { splitInto } from './text/split-line.js';

/**
 * Splits a line into arguments. The line may include its line end, which counts as a blank.
 *
 * Returns an empty array for a blank line, and undefined when a quote is not closed or its closing
 * quote is followed by anything but a blank. The arguments are copies, which share one buffer of
 * the line's length.
 */
export function splitInlineCommand(line: Buffer): Buffer[] | undefined {
  return splitInto(line, Buffer.allocUnsafe(line.length));
}
