// The address under which a server joins a cluster.

import { DirectoryError } from '../disk/index.js';
import { isUnspecified, parseHost } from '../options/index.js';

/** The bus ports of a server's replicas must stay below 65536. */
const basePortMax = 55_000;

/** The address of a server for others, with its base port. Throws `DirectoryError`. */
export function parseServerAddress(text: string): { host: string; basePort: number } {
  const match = /^(.*):(\d{1,5})$/.exec(text);
  const port = Number(match?.[2] ?? 0);
  if (match === null || match[1] === '' || port < 1 || port > basePortMax) {
    throw new DirectoryError(
      `Cannot read "${text}": expected host:port with a port up to ${basePortMax}`,
    );
  }
  const host = parseHost(match[1]!);
  if (host === undefined) {
    throw new DirectoryError(
      `Cannot read "${text}": "${match[1]}" is neither the name nor the address of a host`,
    );
  }
  if (isUnspecified(host)) {
    throw new DirectoryError(
      `Cannot use "${text}": ${host} is a wildcard for \`--bind\`, not an address that ` +
        'others can reach',
    );
  }
  return { host, basePort: port };
}
