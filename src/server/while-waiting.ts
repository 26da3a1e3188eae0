// Keeps the HTTP port open while a new server waits for its cluster. Otherwise an orchestrator
// would take it for dead, and start it again and again.

import { hasServer, type Identity } from '../datadir/index.js';
import type { ServerCertificates } from '../frontend/index.js';
import type { Logger } from '../group/index.js';
import { Monitor } from '../monitoring/index.js';
import type { ServerOptions } from '../options/index.js';

/** The port is closed again when `join` has ended, for the server to open it. */
export async function aliveWhileWaiting(
  options: ServerOptions,
  certificates: ServerCertificates | undefined,
  log: Logger,
  join: () => Promise<Identity>,
): Promise<Identity> {
  const isJoinSlow = options.joinWait === 'yes' && !hasServer(options.dir);
  if (options.founders === '' && !isJoinSlow) return join();
  const monitor = new Monitor({ settings: () => options, ownNames: [], certificates, log });
  try {
    await monitor.listen();
    return await join();
  } finally {
    monitor.close();
  }
}
