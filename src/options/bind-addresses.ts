// The addresses on which a server listens, for clients and for other servers: `bind`, as in
// redis.conf.
//
//   bind 10.0.0.1 127.0.0.1 -::1      `-`: the machine may lack this address

import { promisify } from 'node:util';
import type { Listener, Network } from '../../raft/internal.js';
import { isLoopback, parseHost } from './host.js';

export interface BindAddress {
  /** In the form that `listen` takes. */
  readonly host: string;
  /** The address is skipped if the machine does not have it. */
  readonly isOptional: boolean;
}

/** Redis' names for all addresses of a family. */
const wildcards: Readonly<Record<string, string>> = { '*': '0.0.0.0', '::*': '::' };

/** The addresses of the option, which are separated by blanks. Empty when there are none. */
export function parseBind(text: string): readonly BindAddress[] {
  return text
    .split(/\s+/)
    .filter((word) => word !== '' && word !== '-')
    .map((word) => {
      const isOptional = word.startsWith('-');
      const host = isOptional ? word.slice(1) : word;
      return { host: wildcards[host] ?? parseHost(host) ?? host, isOptional };
    });
}

/** An address that other machines may reach; undefined when there is none. */
export function exposedHost(addresses: readonly BindAddress[]): string | undefined {
  return addresses.find(({ host }) => !isLoopback(host))?.host;
}

/** The error codes of the kernel for an address that the machine does not have. */
const missingCodes: readonly unknown[] = ['EADDRNOTAVAIL', 'EAFNOSUPPORT'];

/**
 * Listens on all addresses, one after the other. If one fails, or there is none, it closes those
 * that listen already and throws the first error.
 */
export async function listenOnEach<Listening>(
  addresses: readonly BindAddress[],
  options: {
    readonly listen: (host: string) => Promise<Listening>;
    readonly close: (listening: Listening) => void;
    readonly onSkipped: (host: string, reason: string) => void;
  },
): Promise<readonly Listening[]> {
  const all: Listening[] = [];
  for (const { host, isOptional } of addresses) {
    try {
      all.push(await options.listen(host));
    } catch (error) {
      const { code, message } = error as NodeJS.ErrnoException;
      if (!isOptional || !missingCodes.includes(code)) {
        for (const listening of all) options.close(listening);
        throw error;
      }
      options.onSkipped(host, message);
    }
  }
  if (all.length > 0) return all;
  throw new Error('Cannot listen: this machine has none of the addresses of bind');
}

/** The same network, but `listen` listens on all of these addresses. */
export function networkOn(
  addresses: readonly BindAddress[],
  network: Network,
  onSkipped: (host: string, reason: string) => void,
): Network {
  const listenAt = promisify(network.listen).bind(network);
  return {
    get isEncrypted() {
      return network.isEncrypted === true;
    },
    connect: (address, done) => network.connect(address, done),
    listen({ port }, onConnection, done) {
      listenOnEach<Listener>(addresses, {
        listen: (host) => listenAt({ host, port }, onConnection) as Promise<Listener>,
        close: (listener) => listener.close(),
        onSkipped,
      }).then(
        (listeners) => done(undefined, together(listeners)),
        (error: Error) => done(error, undefined),
      );
    },
  };
}

function together(listeners: readonly Listener[]): Listener {
  return {
    port: listeners[0]!.port,
    close() {
      for (const listener of listeners) listener.close();
    },
  };
}
