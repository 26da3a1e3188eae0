// Everything that the shell prints. A terminal gets no control characters, whatever the format.

import { setImmediate as nextTurn } from 'node:timers/promises';
import {
  formatReply,
  jsonReply,
  type Piece,
  rawReply,
  textOf,
  type Value,
  visibleText,
} from '../../../resp/text/index.js';
import { accessHint } from '../../tooling/access.js';
import { type Command, isReport } from './command.js';

export type Format = 'raw' | 'json' | 'quoted' | 'pretty';

export interface Output {
  readonly isTerminal: boolean;
  /** Stops early when the signal is aborted. */
  reply(command: Command, value: Value, signal: AbortSignal): Promise<void>;
  /** A message of the shell itself, for standard error. */
  notice(text: string): void;
}

const batchBytes = 64 * 1024;

export function standardOutput(format: Format): Output {
  const isTerminal = process.stdout.isTTY === true;
  return {
    isTerminal,
    notice,
    async reply(command, value, signal) {
      if (!isReport(command)) await print(piecesOf(value, format), '\n', signal);
      else {
        // The prompt would overwrite an unfinished line.
        const needsLineEnd = isTerminal && !textOf(value).endsWith('\n');
        await print(rawReply(value), needsLineEnd ? '\n' : '', signal);
      }
      const hint = value.type === 'error' ? accessHint(textOf(value)) : '';
      if (hint !== '') notice(`access denied${hint}`);
    },
  };
}

export function notice(text: string): void {
  process.stderr.write(visibleText(Buffer.from(`holt: ${text}\n`)));
}

export async function print(
  pieces: Iterable<Piece>,
  end = '\n',
  signal?: AbortSignal,
): Promise<void> {
  const batch: Uint8Array[] = [];
  let length = 0;
  for (const piece of pieces) {
    batch.push(typeof piece === 'string' ? Buffer.from(piece) : piece);
    length += piece.length;
    if (length < batchBytes) continue;
    await write(Buffer.concat(batch.splice(0)));
    length = 0;
    // Writes to a terminal are synchronous, so Ctrl-C would not be noticed otherwise.
    await nextTurn();
    if (signal?.aborted) break;
  }
  await write(Buffer.concat([...batch, Buffer.from(end)]));
}

function piecesOf(value: Value, format: Format): Iterable<Piece> {
  if (format === 'raw') return rawReply(value);
  return format === 'json' ? jsonReply(value) : formatReply(value, format);
}

/** A failure ends the process through the stream's `error` event. */
function write(bytes: Buffer): Promise<unknown> {
  const { stdout } = process;
  return new Promise((resolve) => stdout.write(stdout.isTTY ? visibleText(bytes) : bytes, resolve));
}
