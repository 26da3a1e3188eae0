// Base ports for servers under test. Holt derives others from them (base + 1 for the clients of its
// first replica, and so on; 10000 above each for the bus), so all must be free, and below the range
// that the kernel lends out to outgoing connections.

import assert from 'node:assert/strict';
import { randomInt } from 'node:crypto';
import net from 'node:net';

/**
 * Bus ports, 10000 above, stay between this range and 32768. HOLT_TEST_PORTS gives another range,
 * so that several checkouts can be tested on one machine.
 */
const [portMin = 0, portEnd = 0] = (process.env.HOLT_TEST_PORTS ?? '12700-22600')
  .split('-')
  .map(Number);
/**
 * Test files that run at the same time look in ranges of their own: mocha numbers its processes
 * from 0.
 */
const workerCount = process.env.MOCHA_WORKER_ID === undefined ? 1 : 4;
const portsPerWorker = Math.floor((portEnd - portMin) / workerCount);
const worker = Number(process.env.MOCHA_WORKER_ID ?? 0) % workerCount;
const basePortMin = portMin + worker * portsPerWorker;
const basePortMax = basePortMin + portsPerWorker - 100;
assert(
  basePortMin < basePortMax,
  'HOLT_TEST_PORTS is a range of 600 ports or more, as in 22000-22900',
);
const busPortOffset = 10_000;
/** `holt start` takes this port for its dashboard, before a later server can bind it. */
const dashboardOffset = 2000;
/** Browsers and `fetch` refuse to connect to these: "bad ports" in the Fetch Standard, from 1024. */
const badPorts = new Set([
  1719, 1720, 1723, 2049, 3659, 4045, 4190, 5060, 5061, 6000, 6566, 6665, 6666, 6667, 6668, 6669,
  6679, 6697, 10080,
]);

/**
 * The ports that were given out last, oldest first. The ports of a stopped server look free, but
 * its test may start it again. Older ones are forgotten, so that the range never runs out.
 */
const recentPorts: number[] = [];
export const recentPortsMax = Math.floor((basePortMax - basePortMin) / 8);

/**
 * `count` base ports that were free a moment ago, as were those of `replicas` behind each. `taken`:
 * the base ports of servers that may get as many replicas.
 */
export async function freeBasePorts(
  count: number,
  replicas = 3,
  taken: readonly number[] = [],
): Promise<number[]> {
  const found: number[] = [];
  while (found.length < count) {
    const base = randomInt(basePortMin, basePortMax);
    const overlaps = (other: number): boolean => {
      const distance = Math.abs(other - base);
      return distance <= replicas || Math.abs(distance - dashboardOffset) <= replicas;
    };
    if (badPorts.has(base) || [...taken, ...found].some(overlaps)) continue;
    const clientPorts = Array.from({ length: replicas + 1 }, (_, at) => base + at);
    const claimed = [...clientPorts, base + dashboardOffset];
    if (claimed.some((port) => recentPorts.includes(port))) continue;
    const ports = clientPorts.flatMap((port) => [port, port + busPortOffset]);
    const isFree = await Promise.all(ports.map(isPortFree));
    if (!isFree.every(Boolean)) continue;
    found.push(base);
    recentPorts.push(...claimed);
    recentPorts.splice(0, recentPorts.length - recentPortsMax);
  }
  return found;
}

function isPortFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = net.createServer();
    server.once('error', () => resolve(false));
    server.listen(port, '127.0.0.1', () => server.close(() => resolve(true)));
  });
}
