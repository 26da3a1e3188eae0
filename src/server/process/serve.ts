// Runs a server as this process: its log, signals and exit code.

import { unknownVariables } from '../../config/index.js';
import type { ServerOptions } from '../../options/index.js';
import { Server } from '../server.js';
import { startMemoryRelease } from '../server-limits.js';
import { die, openLog } from './log.js';
import { watchNpmParent } from './npm-parent.js';
import { ServiceManager } from './service-manager.js';
import { keepOptimizedCode, tuneV8WhenBusy } from './v8-tuning.js';

/** Resolves when the server listens. Exits the process when the server fails or has stopped. */
export async function serve(options: ServerOptions): Promise<Server> {
  watchNpmParent(() => process.kill(process.pid, 'SIGTERM'));
  const log = openLog(options.logLevel);
  for (const [variable, text] of unknownVariables(process.env)) log.warn({ variable }, text);

  process.on('uncaughtException', (error) => die(log, error, 'exiting: internal error'));
  process.on('unhandledRejection', (error) => die(log, error, 'exiting: internal error'));

  const manager = new ServiceManager((text) => log.warn(text));
  manager.starting();
  let server: Server;
  startMemoryRelease(log, (isGradual) => server?.collectWorkerGarbage(isGradual));
  try {
    server = await Server.start(options, log, (error) =>
      die(log, error, `exiting: ${error.message}`),
    );
  } catch (error) {
    die(log, error, `cannot start: ${(error as Error).message}`);
  }

  let isStopping = false;
  function stop(signal: NodeJS.Signals): void {
    if (isStopping) return;
    isStopping = true;
    log.info({ signal }, 'stopping');
    Promise.all([server.stop(), manager.stopping()]).then(
      () => process.exit(0),
      (error) => die(log, error, 'could not stop cleanly'),
    );
  }
  process.on('SIGTERM', stop);
  process.on('SIGINT', stop);
  manager.ready();
  keepOptimizedCode();
  tuneV8WhenBusy();
  return server;
}
