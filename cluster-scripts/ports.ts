// Checks that ports are free before servers are started, because a server with a port in use ends,
// and chooses their HTTP ports.

import net from 'node:net';
import { Failure } from './failure.js';
import {
  busPortOffset,
  firstBasePort,
  type LocalCluster,
  type LocalServer,
} from './local-cluster.js';
import { portHolder } from './process-table.js';

/**
 * Throws `Failure` that names each port in use and, where possible, the process that has it.
 * `others` are arguments that make a cluster on other ports.
 */
export async function assertPortsFree(
  servers: readonly LocalServer[],
  others = '--dir NEW-DIRECTORY --port NUMBER',
): Promise<void> {
  const complaints: string[] = [];
  for (const server of servers) {
    for (const { port, purpose } of portsOf(server)) {
      if (await isFree(server.host, port)) continue;
      const by = portHolder(port) ?? 'another program';
      complaints.push(`port ${port} (server ${server.number}, ${purpose}) is in use by ${by}`);
    }
  }
  if (complaints.length === 0) return;
  throw new Failure(
    `${complaints.join('\n')}\nstop that program, or make a cluster on other ports: ${others}`,
  );
}

export async function arePortsFree(servers: readonly LocalServer[]): Promise<boolean> {
  for (const server of servers) {
    for (const { port } of portsOf(server)) if (!(await isFree(server.host, port))) return false;
  }
  return true;
}

/**
 * A cluster on the default port of `holt start` has its dashboard at 8379, like a single server,
 * unless that is the base port of its server 21.
 */
export function httpPortOffset(cluster: LocalCluster): number {
  const hasFewServers = cluster.servers.every(({ number }) => number <= 20);
  return firstBasePort(cluster) === 6379 && hasFewServers ? 2000 : 20_000;
}

/** Clients expect Redis Sentinel there. */
const sentinelPort = 26_379;
const portMax = 65_535;

/**
 * The arguments that give a server the first free port from its base port + the offset on. None
 * when HOLT_HTTP_PORT decides, or there is no such port.
 */
export async function httpArguments(
  cluster: LocalCluster,
  { basePort }: LocalServer,
): Promise<readonly string[]> {
  if (process.env.HOLT_HTTP_PORT !== undefined) return [];
  for (let port = basePort + httpPortOffset(cluster); port <= portMax; port++) {
    if (port === sentinelPort) continue;
    if (await isFree('127.0.0.1', port)) return ['--http-port', String(port)];
  }
  return [];
}

function portsOf({ basePort, replicas }: LocalServer): { port: number; purpose: string }[] {
  return [
    { port: basePort, purpose: 'clients' },
    { port: basePort + busPortOffset, purpose: 'bus' },
    ...replicas.flatMap(({ group, clientPort, busPort }) => [
      { port: clientPort, purpose: `clients of group ${group}` },
      { port: busPort, purpose: `bus of group ${group}` },
    ]),
  ];
}

/** Only detects ports in use. Other reasons why a server cannot listen are in its log. */
function isFree(host: string, port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = net.createServer();
    server.once('error', (error: NodeJS.ErrnoException) => resolve(error.code !== 'EADDRINUSE'));
    server.listen({ host, port, exclusive: true }, () => server.close(() => resolve(true)));
  });
}
