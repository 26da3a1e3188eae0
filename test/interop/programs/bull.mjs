// Bull, unchanged: bull.mjs ROUNDS BASE-PORT …
//
// Orders arrive in a queue at the first port, and workers at all ports do them: at once,
// later, or again after a failure. Exits with 0 when each was done once.

import assert from 'node:assert/strict';
import Queue from 'bull';
import { anotherRound } from './rounds.mjs';

const ports = process.argv.slice(3).map(Number);
const done = new Map();

const queues = ports.map((port) => new Queue('orders', { redis: { port, host: '127.0.0.1' } }));
for (const queue of queues) {
  queue.on('error', (error) => assert.fail(error));
  queue.process(5, async ({ data, attemptsMade }) => {
    if (data.fails && attemptsMade === 0) throw new Error('out of stock');
    assert(Date.now() >= data.notBeforeMs, 'a delayed job came too early');
    done.set(data.number, (done.get(data.number) ?? 0) + 1);
    return data.number * 2;
  });
}

let count = 0;
async function order(options) {
  do {
    const number = count;
    count += 1;
    const notBeforeMs = Date.now() + (options.delay ?? 0);
    const data = { number, notBeforeMs, fails: options.attempts !== undefined };
    const job = await queues[0].add(data, options);
    assert.equal(await job.finished(), number * 2);
  } while (anotherRound());
}

const kinds = [{}, { delay: 300 }, { priority: 3 }, { attempts: 3, backoff: 100 }, { lifo: true }];
await Promise.all(kinds.map(order));
assert.equal(done.size, count);
for (const [number, times] of done) assert.equal(times, 1, `order ${number}`);
const { completed, ...others } = await queues[0].getJobCounts();
assert.equal(completed, count);
for (const [state, left] of Object.entries(others)) assert.equal(left, 0, state);
process.exit(0);
