// Checks ports before `holt start` records them in a directory, and finds one for the dashboard.

import net from 'node:net';
import { busPortOffset } from '../../cluster/index.js';
import { DirectoryError } from '../../disk/index.js';
import { addressText, parseBind } from '../../options/index.js';

/** Leaves space for the ports of 99 replicas. */
export const serverPortStep = 100;
const dashboardOffset = 2000;
const sentinelPort = 26_379;
const likelyHolders: Readonly<Record<number, string>> = {
  6379: ', probably by Redis or another Holt',
  7000: ' (on macOS, by AirPlay Receiver)',
};

/** Resolves with the error when it cannot listen. */
export function tryListening(
  host: string,
  port: number,
): Promise<net.Server | NodeJS.ErrnoException> {
  return new Promise((resolve) => {
    const server = net.createServer((socket) => socket.destroy());
    server.once('error', resolve).listen({ host, port }, () => resolve(server));
  });
}

async function whyUnusable(host: string, port: number): Promise<string | undefined> {
  const result = await tryListening(host, port);
  if (result instanceof Error) return result.code;
  await new Promise((resolve) => result.close(resolve));
  return undefined;
}

/** Throws `DirectoryError`. */
export async function checkPorts(bind: string, basePort: number, replicas: number): Promise<void> {
  const clientPorts = Array.from({ length: replicas + 1 }, (_, at) => basePort + at);
  for (const { host, isOptional } of parseBind(bind)) {
    for (const port of clientPorts.flatMap((each) => [each, each + busPortOffset])) {
      const code = await whyUnusable(host, port);
      if (code === undefined || (isOptional && code !== 'EADDRINUSE')) continue;
      const reasons: Record<string, string> = {
        EADDRINUSE:
          `the port is in use${likelyHolders[port] ?? ''}. Stop that program, or choose other ` +
          `ports, as in --port ${basePort + serverPortStep}`,
        EADDRNOTAVAIL: 'this machine does not have that address. Choose one with --bind',
        EACCES: 'permission denied. Choose a --port above 1023',
      };
      const reason = reasons[code] ?? code;
      throw new DirectoryError(`Cannot listen on ${addressText({ host, port })}: ${reason}`);
    }
  }
}

/** The first free port from 2000 above the base port; 0 when there is none nearby. */
export async function dashboardPort(basePort: number): Promise<number> {
  const first = basePort + dashboardOffset;
  for (let port = first; port < first + serverPortStep; port++) {
    if (port !== sentinelPort && (await whyUnusable('127.0.0.1', port)) === undefined) return port;
  }
  return 0;
}
