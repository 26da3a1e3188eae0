// Reserves all ports of a temporary server.
//
// A server gets a block of ports, and the same block 10000 higher for the bus. Both lie below the
// range for outgoing connections. The last port of the block stays reserved until the end, so that
// no other `start()` takes the block of a server that is starting or was killed.

import { randomInt } from 'node:crypto';
import net from 'node:net';

export const host = '127.0.0.1';
export const groupsMax = 16;
const blockSize = 20;
const firstBlock = 12_000;
const blockCount = 500;
const busPortOffset = 10_000;
const attemptsMax = 200;

export interface Reservation {
  readonly basePort: number;
  /** Frees the ports on which the server listens. */
  handOver(): void;
  release(): void;
}

export async function reservePorts(groups: number): Promise<Reservation> {
  for (let attempt = 0; attempt < attemptsMax; attempt++) {
    const basePort = firstBlock + blockSize * randomInt(blockCount);
    const guard = await listen(basePort + blockSize - 1);
    if (guard === undefined) continue;
    const clientPorts = Array.from({ length: groups + 1 }, (_, at) => basePort + at);
    const ports = clientPorts.flatMap((port) => [port, port + busPortOffset]);
    const held = await Promise.all(ports.map(listen));
    const handOver = (): void => {
      for (const listener of held) listener?.close();
    };
    const release = (): void => {
      handOver();
      guard.close();
    };
    if (!held.includes(undefined)) return { basePort, handOver, release };
    release();
  }
  throw new Error(`Holt found no free ports on ${host}`);
}

function listen(port: number): Promise<net.Server | undefined> {
  return new Promise((resolve) => {
    const listener = net.createServer((socket) => socket.destroy());
    listener.once('error', () => resolve(undefined));
    listener.listen({ host, port, exclusive: true }, () => resolve(listener.unref()));
  });
}
