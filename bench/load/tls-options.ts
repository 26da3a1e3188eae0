// The TLS options of the load generator.

import fs from 'node:fs';
import type tls from 'node:tls';
import { UsageError } from '../../cluster-scripts/failure.js';

/** Options with the names that redis-cli gives them. */
export interface TlsArguments {
  readonly tls: boolean;
  readonly cacert?: string | undefined;
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
}

export const tlsOptions = {
  tls: { type: 'boolean', default: false, describe: 'Connect with TLS' },
  cacert: {
    type: 'string',
    describe: "File with the CA certificate, if the server's CA is private",
  },
  cert: { type: 'string', describe: 'File with a certificate for this client' },
  key: { type: 'string', describe: 'File with the private key of that certificate' },
} as const;

/** Throws `UsageError`. */
export function readTlsArguments(given: TlsArguments): tls.ConnectionOptions | undefined {
  const files = { ca: given.cacert, cert: given.cert, key: given.key };
  if (!given.tls) {
    if (Object.values(files).every((path) => path === undefined)) return undefined;
    throw new UsageError('--cacert, --cert and --key need --tls');
  }
  const contents = Object.entries(files).flatMap(([name, path]) => {
    try {
      return path === undefined ? [] : [[name, fs.readFileSync(path)] as const];
    } catch (error) {
      throw new UsageError((error as Error).message);
    }
  });
  return Object.fromEntries(contents);
}
