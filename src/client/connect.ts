// Connections to servers, with TLS or without.

import net from 'node:net';
import tls from 'node:tls';

export interface Endpoint {
  readonly host: string;
  readonly port: number;
  /** Undefined: without TLS. */
  readonly tls?: tls.ConnectionOptions | undefined;
}

/** Connects in the background. What is written meanwhile waits. */
export function connectTo({ tls: secure, ...address }: Endpoint, onread?: net.OnReadOpts) {
  const options = { ...address, noDelay: true, ...(onread !== undefined && { onread }) };
  if (secure === undefined) return net.connect(options);
  const servername = net.isIP(address.host) === 0 ? address.host : '';
  return tls.connect({ ...options, servername, ...secure }).setNoDelay(true);
}
