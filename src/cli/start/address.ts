// The address at which other servers and cluster clients reach a server of `holt start`.

import dgram from 'node:dgram';
import { lookup } from 'node:dns/promises';
import { once } from 'node:events';
import { isIP } from 'node:net';
import { networkInterfaces } from 'node:os';
import { parseServerAddress, type ServerAddress } from '../../cluster/index.js';
import { DirectoryError } from '../../disk/index.js';
import {
  type Address,
  canonicalHost,
  isLoopback,
  isUnspecified,
  parseBind,
} from '../../options/index.js';

export interface AddressHints {
  readonly port?: string | undefined;
  readonly bind?: string | undefined;
  readonly joinAs?: string | undefined;
  readonly join?: Address | undefined;
  /** The address in the data directory. */
  readonly known?: ServerAddress | undefined;
}

export const defaultPort = 6379;
const loopback = '127.0.0.1';

/** Throws `DirectoryError`. */
export async function chooseAddress(hints: AddressHints): Promise<Address> {
  const { joinAs, known, port } = hints;
  const text = joinAs || `${await chooseHost(hints)}:${port ?? known?.basePort ?? defaultPort}`;
  const { host, basePort } = parseServerAddress(text);
  if (port !== undefined && Number(port) !== basePort) {
    throw new DirectoryError(`The port is ${port}, but join-as is ${joinAs}: give only one`);
  }
  return { host, port: basePort };
}

async function chooseHost({ bind = '', join, known }: AddressHints): Promise<string> {
  const bound = parseBind(bind).map(({ host }) => host);
  const exposed = bound.filter((host) => !isLoopback(host));
  if (known !== undefined && keepsHost(known.host, bound, exposed)) return known.host;
  const specific = exposed.find((host) => !isUnspecified(host));
  if (specific !== undefined) return specific;
  if (join !== undefined && !isLoopback(join.host)) {
    if (bound.length === 0 || exposed.length > 0) return sourceAddressTo(join);
    throw new DirectoryError(`${join.host} could not reach a server that binds only to ${bind}`);
  }
  if (exposed.length === 0) return bound[0] ?? loopback;
  return join === undefined ? onlyExternalAddress() : loopback;
}

function keepsHost(host: string, bound: readonly string[], exposed: readonly string[]): boolean {
  if (bound.length === 0) return true;
  if (isLoopback(host) && exposed.length > 0) return false;
  if (!isLoopback(host) && (isIP(host) === 0 || bound.some(isUnspecified))) return true;
  return bound.map(canonicalHost).includes(canonicalHost(host));
}

/** Connecting a UDP socket chooses a route and sends nothing. */
async function sourceAddressTo({ host, port }: Address): Promise<string> {
  let socket: dgram.Socket | undefined;
  try {
    const { address, family } = await lookup(host);
    socket = dgram.createSocket(family === 6 ? 'udp6' : 'udp4');
    socket.connect(port, address);
    await once(socket, 'connect');
    return socket.address().address;
  } catch (cause) {
    throw new DirectoryError(`Cannot join ${host}: ${(cause as Error).message}`, { cause });
  } finally {
    socket?.close();
  }
}

function onlyExternalAddress(): string {
  const hosts = Object.values(networkInterfaces())
    .flatMap((addresses) => addresses ?? [])
    .filter(({ internal, family }) => !internal && family === 'IPv4')
    .map(({ address }) => address);
  if (hosts.length <= 1) return hosts[0] ?? loopback;
  throw new DirectoryError(
    `This machine has several addresses (${hosts.join(', ')}). Say at which one other servers ` +
      'and cluster clients reach it: --join-as HOST:PORT',
  );
}
