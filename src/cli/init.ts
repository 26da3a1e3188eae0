// `holt init`: checks its arguments and creates a cluster.

import { newIdentities } from '../datadir/index.js';
import { initCluster, makeServer, newSecret, warnOfPorts } from '../init/index.js';
import type { ServerOptions } from '../options/index.js';
import { founderAddress } from '../server/index.js';
import { type InitArguments, layoutSize, serverAddresses } from '../tooling/layout-arguments.js';

export function runInit(args: InitArguments): void {
  for (const directory of initCluster(args.dir, serverAddresses(args), layoutSize(args))) {
    process.stdout.write(`${directory}\n`);
  }
}

/** Makes the directory of the only server of a cluster without groups. Throws `DirectoryError`. */
export function initFirstServer(args: {
  readonly dir: string;
  /** `host:basePort`. */
  readonly server: string;
  readonly announce?: string | undefined;
  readonly zone?: string | undefined;
}): string {
  const addresses = serverAddresses({
    server: [args.server],
    ...(args.announce !== undefined && { announce: [args.announce] }),
    ...(args.zone !== undefined && { zone: [args.zone] }),
  });
  const [directory] = initCluster(args.dir, addresses, { groups: 0, replicas: 1 });
  return directory!;
}

/**
 * Like `initFirstServer`, in the directory and with the address that the options of a server give.
 * Throws `DirectoryError`.
 */
export function initOwnServer(options: ServerOptions): string {
  const { dir: directory, busSecret } = options;
  const [identity] = newIdentities([founderAddress(options)], { groups: 0, replicas: 1 });
  // A server that waits has read its secret already, and must have the same after a restart.
  const needsSecret = busSecret === '' && options.join === '';
  warnOfPorts([identity!]);
  makeServer({ directory, identity: identity! }, needsSecret ? newSecret() : undefined);
  return directory;
}
