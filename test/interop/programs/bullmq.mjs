// BullMQ, unchanged: bullmq.mjs ROUNDS BASE-PORT …
//
// Orders arrive in a queue at the first port, and ten workers at all ports do them: at
// once, later, again after a failure, or when other jobs are done. Exits with 0 when each was done
// once, and in the order and at the pace that were asked for.

import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { FlowProducer, Queue, QueueEvents, Worker } from 'bullmq';
import { anotherRound, isRunning } from './rounds.mjs';

const ports = process.argv.slice(3).map(Number);
const workerCount = 10;
const db = Number(process.env.DATABASE ?? 0);
const connectionTo = (port) => ({ connection: { port, host: '127.0.0.1', db } });
const connection = connectionTo(ports[0]);
const workers = [];

/** Starts workers for a queue, each at the next port. */
async function startWorkers(name, count, work, options = {}) {
  const started = Array.from({ length: count }, (_, at) => {
    const worker = new Worker(name, work, {
      ...connectionTo(ports[at % ports.length]),
      ...options,
    });
    worker.on('error', (error) => assert.fail(error));
    return worker;
  });
  workers.push(...started);
  await Promise.all(started.map((worker) => worker.waitUntilReady()));
}

/** Jobs of all kinds, and who waits for their results. */
async function orders() {
  const queue = new Queue('orders', connection);
  const events = new QueueEvents('orders', connectionTo(ports.at(-1)));
  await events.waitUntilReady();
  const done = new Map();
  await startWorkers('orders', workerCount, async ({ data, attemptsMade }) => {
    if (data.fails && attemptsMade === 0) throw new Error('out of stock');
    assert(Date.now() >= data.notBeforeMs, 'a delayed job came too early');
    done.set(data.number, (done.get(data.number) ?? 0) + 1);
    return data.number * 2;
  });
  const kinds = [
    {},
    { delay: 300 },
    { priority: 3 },
    { attempts: 3, backoff: 100 },
    { lifo: true },
  ];
  let count = 0;
  const order = async (options) => {
    do {
      const number = count;
      count += 1;
      const notBeforeMs = Date.now() + (options.delay ?? 0);
      const data = { number, notBeforeMs, fails: options.attempts !== undefined };
      const job = await queue.add('order', data, options);
      assert.equal(await job.waitUntilFinished(events), number * 2);
    } while (anotherRound());
  };
  await Promise.all([...kinds, ...kinds].map(order));
  assert.equal(done.size, count);
  for (const [number, times] of done) assert.equal(times, 1, `order ${number}`);
  const left = await queue.getJobCounts();
  assert.deepEqual(
    { ...left, completed: 0 },
    Object.fromEntries(Object.keys(left).map((state) => [state, 0])),
  );
  assert.equal(left.completed, count);
}

/** A parcel is packed when its parts are there. */
async function flows() {
  const flow = new FlowProducer(connection);
  const events = new QueueEvents('parcels', connection);
  await events.waitUntilReady();
  await startWorkers('parts', 2, async ({ data }) => data.weight);
  await startWorkers('parcels', 2, async (job) => {
    const weights = Object.values(await job.getChildrenValues());
    return weights.reduce((total, weight) => total + weight, 0);
  });
  while (anotherRound()) {
    const children = [1, 2, 3].map((weight) => ({
      name: 'part',
      queueName: 'parts',
      data: { weight },
    }));
    const { job } = await flow.add({ name: 'parcel', queueName: 'parcels', children });
    assert.equal(await job.waitUntilFinished(events), 6);
  }
}

/** A clock that ticks four times a second, each tick once. */
async function repeated() {
  const everyMs = 250;
  const queue = new Queue('clock', connection);
  const ticks = [];
  await startWorkers('clock', 2, async (job) => {
    ticks.push(Number(job.id.split(':').at(-1)));
  });
  await queue.upsertJobScheduler('tick', { every: everyMs });
  while (isRunning() || ticks.length < 3) await sleep(100);
  await queue.removeJobScheduler('tick');
  assert.equal(new Set(ticks).size, ticks.length);
  for (const tick of ticks) assert.equal(tick % everyMs, ticks[0] % everyMs);
}

/** Urgent jobs first, and no more than five in half a second. */
async function limited() {
  const [count, max, duration] = [20, 5, 500];
  const queue = new Queue('letters', connection);
  const priorities = Array.from({ length: count }, (_, at) => 1 + ((at * 7) % count));
  await queue.addBulk(
    priorities.map((priority) => ({ name: 'letter', data: { priority }, opts: { priority } })),
  );
  const sent = [];
  const startMs = Date.now();
  const send = async ({ data }) => {
    sent.push(data.priority);
  };
  await startWorkers('letters', 1, send, { limiter: { max, duration } });
  while (sent.length < count) await sleep(20);
  assert.deepEqual(
    sent,
    priorities.toSorted((one, other) => one - other),
  );
  assert(Date.now() - startMs >= (count / max - 1) * duration, 'faster than the limit');
}

await Promise.all([orders(), flows(), repeated(), limited()]);
await Promise.all(workers.map((worker) => worker.close()));
process.exit(0);
