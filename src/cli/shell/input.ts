// Reads standard input as bytes, because values need not be UTF-8.

import { defaultRequestLimits, splitInlineCommand } from '../../../resp/internal.js';
import type { Command } from './command.js';

/** An escaped byte takes four characters. */
const bytesMax = 4 * defaultRequestLimits.commandBytesMax;

export function commandOf(line: Buffer): Command {
  const command = splitInlineCommand(line);
  if (command !== undefined) return command;
  throw new Error('a quote is not closed, or is not followed by a space');
}

/** The parts between the separators. Without a separator, the whole input is one part. */
export async function* partsOf(
  input: AsyncIterable<Buffer>,
  separator?: '\n',
): AsyncGenerator<Buffer> {
  const held: Buffer[] = [];
  let length = 0;
  for await (let chunk of input) {
    for (;;) {
      const end = separator === undefined ? -1 : chunk.indexOf(separator);
      held.push(end < 0 ? chunk : chunk.subarray(0, end));
      length += held.at(-1)!.length;
      if (length > bytesMax) throw new Error('the input is too long: a command has at most 64 MiB');
      if (end < 0) break;
      yield Buffer.concat(held.splice(0));
      length = 0;
      chunk = chunk.subarray(end + 1);
    }
  }
  yield Buffer.concat(held);
}
