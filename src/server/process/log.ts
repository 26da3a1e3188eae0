// The server's log. Every thread writes its own lines.

import { isatty } from 'node:tty';
import { type DestinationStream, type Logger, pino } from 'pino';
import type { ServerOptions } from '../../options/index.js';
import { hasColours, readableLine } from './readable-log.js';

export function openLog(level: ServerOptions['logLevel']): Logger {
  return pino({ level, base: null, timestamp: pino.stdTimeFunctions.isoTime }, logDestination());
}

/**
 * The log of a replica of `group`. A line about another group may name that one instead. With a
 * binding of pino, such a line would have the key `group` twice, which strict parsers refuse.
 */
export function logOfGroup(log: Logger, group: number): Logger {
  return log.child({}, { formatters: { log: (fields) => ({ group, ...fields }) } });
}

/** Exits the process, or the worker thread that calls it. */
export function die(log: Logger, error: unknown, text: string): never {
  // The messages of these errors are for the operator; a stack trace is not. An error from another
  // thread has lost its class.
  const { name, code } = (error ?? {}) as Partial<NodeJS.ErrnoException>;
  log.fatal(name === 'DirectoryError' || name === 'RaftError' ? { code } : { err: error }, text);
  process.exit(1);
}

/** Standard output: text for a person at a terminal, and JSON for everything else. */
function logDestination(): DestinationStream {
  // Synchronous, because the last line before the process exits is the most important one.
  const output = pino.destination({ fd: 1, sync: true });
  if (!isatty(1)) return output;
  const isColoured = hasColours(process.env);
  return { write: (json) => output.write(readableLine(json, isColoured)) };
}
