// Addresses as people write them: `host:port`, and `[::1]:port` for IPv6, where the brackets may be
// left out.

import net from 'node:net';
import { DirectoryError } from '../disk/index.js';
import { isUnspecified, parseHost } from './host.js';

export interface Address {
  readonly host: string;
  readonly port: number;
}

/** The bus ports of a server's replicas must stay below 65536. */
const basePortMax = 55_000;
const portMax = 65_535;

/** Undefined when the text is not an address. */
export function parseAddress(text: string): Address | undefined {
  const match = /^(.+):(\d{1,5})$/.exec(text);
  if (match === null) return undefined;
  const port = Number(match[2]);
  const host = parseHost(match[1]!);
  return host !== undefined && port >= 1 && port <= portMax ? { host, port } : undefined;
}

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

export function addressText({ host, port }: Address): string {
  return net.isIPv6(host) ? `[${host}]:${port}` : `${host}:${port}`;
}
