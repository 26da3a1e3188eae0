// Addresses as people write them: `host:port`, and `[::1]:port` for IPv6, where the brackets may be
// left out.

import net from 'node:net';
import { parseHost } from './host.js';

export interface Address {
  readonly host: string;
  readonly port: number;
}

const portMax = 65_535;

/** Undefined when the text is not an address. */
export function parseAddress(text: string): Address | undefined {
  const match = /^(.+):(\d{1,5})$/.exec(text);
  if (match === null) return undefined;
  const port = Number(match[2]);
  const host = parseHost(match[1]!);
  return host !== undefined && port >= 1 && port <= portMax ? { host, port } : undefined;
}

export function addressText({ host, port }: Address): string {
  return net.isIPv6(host) ? `[${host}]:${port}` : `${host}:${port}`;
}
