// Replicas of a Redis, and a slow network.

import assert from 'node:assert/strict';
import net from 'node:net';
import { eventually } from '../eventually.js';
import type { OracleName } from '../redis-oracle.js';
import type { RespConnection } from '../resp-connection.js';
import type { Moving } from './fixture.js';

export function infoMatches(server: RespConnection, expected: RegExp): Promise<unknown> {
  return eventually(`INFO has ${expected}`, async () => {
    assert.match(String(await server.call('INFO')), expected);
    return true;
  });
}

/** Resolves when it has its master's data. */
export async function replicaOf(moving: Moving, port: number, name?: OracleName, options = '') {
  const replica = await moving.redis(name, `--replicaof 127.0.0.1 ${port} ${options}`);
  await infoMatches(replica.redis, /master_link_status:up/);
  return replica;
}

export async function minReplicasOf({ redis }: { redis: RespConnection }): Promise<number> {
  return Number(((await redis.call('CONFIG', 'GET', 'min-replicas-to-write')) as string[])[1]);
}

/** A port that leads to `target`, and delays what comes back. */
export async function distantPort(moving: Moving, target: number, delayMs: number) {
  const server = net.createServer({ noDelay: true }, (near) => {
    const far = net.connect({ port: target, host: '127.0.0.1', noDelay: true });
    near.on('error', () => {}).on('close', () => far.destroy());
    far.on('error', () => {}).on('close', () => setTimeout(() => near.destroy(), delayMs));
    near.pipe(far).on('data', (bytes) => setTimeout(() => near.write(bytes), delayMs));
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  moving.atEnd(() => server.close());
  return (server.address() as net.AddressInfo).port;
}
