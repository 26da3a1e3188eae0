// What a server needs before it listens: a password and a secret beyond loopback, and certificates
// that fit its options.

import { nodeClock } from '../../raft/internal.js';
import { DirectoryError } from '../disk/index.js';
import { ServerCertificates } from '../frontend/index.js';
import type { Logger } from '../group/index.js';
import { exposedHost, parseBind, type ServerOptions, tlsObstacleOf } from '../options/index.js';

/**
 * Like the protected mode of Redis: a server that other machines can reach needs a password and a
 * secret.
 */
export function checkProtection(options: ServerOptions): void {
  checkHttpProtection(options);
  const addresses = parseBind(options.bind);
  if (addresses.length === 0) {
    throw new DirectoryError(`Cannot listen: bind is "${options.bind}", which names no address`);
  }
  const exposed = exposedHost(addresses);
  if (exposed === undefined) return;
  if (options.requirepass === '') {
    throw new DirectoryError(
      `Cannot listen on ${exposed} without a password: give one by --requirepass-file or ` +
        'HOLT_REQUIREPASS, or bind to loopback',
    );
  }
  if (options.busSecret === '') {
    throw new DirectoryError(
      `Cannot listen on ${exposed} without a bus secret: give one by --bus-secret-file or ` +
        'HOLT_BUS_SECRET, the same on all servers, or bind to loopback',
    );
  }
}

/** The dashboard shows names of keys, and without a password it would show them to everybody. */
function checkHttpProtection({ httpPort, httpBind, requirepass }: ServerOptions): void {
  if (httpPort === 0) return;
  const addresses = parseBind(httpBind);
  if (addresses.length === 0) {
    throw new DirectoryError(`Cannot listen: http-bind is "${httpBind}", which names no address`);
  }
  const exposed = exposedHost(addresses);
  if (exposed === undefined || requirepass !== '') return;
  throw new DirectoryError(
    `Cannot open the HTTP port on ${exposed} without a password: give one by --requirepass-file ` +
      'or HOLT_REQUIREPASS, or leave http-bind on loopback',
  );
}

/** Throws `DirectoryError` when the options or the files do not fit together. */
export function openCertificates(
  options: ServerOptions,
  log: Logger,
): ServerCertificates | undefined {
  const obstacle = tlsObstacleOf(options);
  if (obstacle !== undefined) {
    throw new DirectoryError(`Option ${obstacle.option}: ${obstacle.reason}`);
  }
  return ServerCertificates.open(
    options,
    (level, text, fields) => log[level](fields, text),
    () => nodeClock.wallMs(),
  );
}
