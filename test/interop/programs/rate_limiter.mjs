// rate-limiter-flexible, unchanged: rate_limiter.mjs ROUNDS BASE-PORT …
//
// Requests at all ports take points of one limit, and at the end until there are none. Exits
// with 0 when exactly as many were allowed as there are points.

import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { Redis } from 'ioredis';
import { RateLimiterRedis, RateLimiterRes } from 'rate-limiter-flexible';
import { anotherRound, isRunning } from './rounds.mjs';

const ports = process.argv.slice(3).map(Number);
const clients = ports.map((port) => new Redis(port, '127.0.0.1'));

/** Returns how many requests were allowed at all ports, until one was refused or `goesOn` ends. */
async function countAllowed(points, goesOn) {
  let allowed = 0;
  const ask = async (storeClient) => {
    const limiter = new RateLimiterRedis({
      storeClient,
      points,
      duration: 3600,
      keyPrefix: 'limit',
    });
    try {
      while (await goesOn()) {
        await limiter.consume('visitor');
        allowed += 1;
      }
    } catch (refusal) {
      if (!(refusal instanceof RateLimiterRes)) throw refusal;
      assert(!isRunning(), 'refused too early');
    }
  };
  await Promise.all(clients.map(ask));
  return allowed;
}

const taken = await countAllowed(1_000_000, () => sleep(20).then(anotherRound));
assert.equal(await countAllowed(taken + 100, () => true), 100);
process.exit(0);
