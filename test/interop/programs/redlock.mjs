// redlock, unchanged: redlock.mjs ROUNDS BASE-PORT …
//
// Workers at all ports change a number under a lock. Exits with 0 when no two of them
// had the lock at a time.

import assert from 'node:assert/strict';
import { Redis } from 'ioredis';
import Redlock from 'redlock';
import { anotherRound } from './rounds.mjs';

const ports = process.argv.slice(3).map(Number);
const workersOfPort = 3;

async function work(client) {
  const locks = new Redlock([client], { retryCount: -1, retryDelay: 10, retryJitter: 10 });
  locks.on('clientError', (error) => assert.fail(error));
  let count = 0;
  while (anotherRound()) {
    const lock = await locks.lock(['redlock:one', 'redlock:other'], 20_000);
    const number = Number(await client.get('redlock:number'));
    await client.set('redlock:number', number + 1);
    await lock.unlock();
    count += 1;
  }
  return count;
}

const clients = ports.map((port) => new Redis(port, '127.0.0.1'));
const workers = clients.flatMap((client) => Array.from({ length: workersOfPort }, () => client));
const counts = await Promise.all(workers.map(work));
const sum = counts.reduce((total, count) => total + count, 0);
assert(sum > 0);
assert.equal(await clients[0].get('redlock:number'), String(sum));
assert.equal(await clients[0].exists('redlock:one', 'redlock:other'), 0);
process.exit(0);
