// Runs a server as this process: its log, signals and exit code.

import { isatty } from 'node:tty';
import { type DestinationStream, pino } from 'pino';
import { RaftError } from '../../../raft/index.js';
import { unknownVariables } from '../../config/index.js';
import { DirectoryError } from '../../disk/index.js';
import type { ServerOptions } from '../../options/index.js';
import { Server } from '../server.js';
import { startMemoryRelease } from '../server-limits.js';
import { watchNpmParent } from './npm-parent.js';
import { hasColours, readableLine } from './readable-log.js';
import { ServiceManager } from './service-manager.js';
import { tuneV8WhenBusy } from './v8-tuning.js';

/** Resolves when the server listens. Exits the process when the server fails or has stopped. */
export async function serve(options: ServerOptions): Promise<Server> {
  watchNpmParent(() => process.kill(process.pid, 'SIGTERM'));
  const log = pino(
    { level: options.logLevel, base: null, timestamp: pino.stdTimeFunctions.isoTime },
    logDestination(),
  );

  for (const [variable, text] of unknownVariables(process.env)) log.warn({ variable }, text);

  function die(error: unknown, text: string): never {
    // The messages of these errors are for the operator; a stack trace is not.
    const isExplained = error instanceof DirectoryError || error instanceof RaftError;
    log.fatal(isExplained ? { code: (error as Partial<RaftError>).code } : { err: error }, text);
    process.exit(1);
  }
  process.on('uncaughtException', (error) => die(error, 'exiting: internal error'));
  process.on('unhandledRejection', (error) => die(error, 'exiting: internal error'));

  const manager = new ServiceManager((text) => log.warn(text));
  manager.starting();
  startMemoryRelease(log);
  let server: Server;
  try {
    server = await Server.start(options, log, (error) => die(error, `exiting: ${error.message}`));
  } catch (error) {
    die(error, `cannot start: ${(error as Error).message}`);
  }

  let isStopping = false;
  function stop(signal: NodeJS.Signals): void {
    if (isStopping) return;
    isStopping = true;
    log.info({ signal }, 'stopping');
    Promise.all([server.stop(), manager.stopping()]).then(
      () => process.exit(0),
      (error) => die(error, 'could not stop cleanly'),
    );
  }
  process.on('SIGTERM', stop);
  process.on('SIGINT', stop);
  manager.ready();
  tuneV8WhenBusy();
  return server;
}

/** Standard output: text for a person at a terminal, and JSON for everything else. */
function logDestination(): DestinationStream {
  // Synchronous, because the last line before the process ends is the most important one.
  const output = pino.destination({ fd: 1, sync: true });
  if (!isatty(1)) return output;
  const isColoured = hasColours(process.env);
  return { write: (json) => output.write(readableLine(json, isColoured)) };
}
