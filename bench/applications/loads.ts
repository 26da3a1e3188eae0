// What applications send: scripts, hashes with expiry times, sorted sets, queues and transactions.
// The loads use the libraries that applications use, so a server gets exactly their commands.

import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { Queue, Worker } from 'bullmq';
import { Redis } from 'ioredis';

export interface ApplicationLoad {
  readonly name: string;
  /** The operations of one turn, which takes a few seconds. */
  readonly count: number;
  /** Rejects if a request fails. */
  run(port: number, count: number): Promise<void>;
}

const host = '127.0.0.1';
const connectionCount = 8;
const operationsPerConnection = 32;
const jobsPerBulk = 200;

const text = 'x'.repeat(200);
const order = JSON.stringify({
  id: 1,
  items: Array.from({ length: 20 }, (_, at) => ({ sku: `sku-${at}`, count: at, price: at * 1.25 })),
});

const tokenBucket = `
  local bucket = redis.call('hmget', KEYS[1], 'tokens', 'at')
  local now = tonumber(ARGV[1])
  local refill = (now - (tonumber(bucket[2]) or now)) / 10
  local tokens = math.min(100, (tonumber(bucket[1]) or 100) + refill)
  local ok = tokens >= 1
  redis.call('hset', KEYS[1], 'tokens', ok and tokens - 1 or tokens, 'at', now)
  redis.call('pexpire', KEYS[1], 60000)
  return ok and 1 or 0`;
const tokenBucketSha = createHash('sha1').update(tokenBucket).digest('hex');

const orderTotal = `
  local order = cjson.decode(ARGV[1])
  local total = 0
  for _, item in ipairs(order.items) do total = total + item.count * item.price end
  order.total = total
  return redis.call('set', KEYS[1], cjson.encode(order))`;

function below(limit: number): number {
  return Math.floor(Math.random() * limit);
}

/** Repeats an operation on several connections, whose requests ioredis pipelines by itself. */
function fromClients(operate: (redis: Redis) => Promise<unknown>): ApplicationLoad['run'] {
  return async (port, count) => {
    const options = { host, port, enableAutoPipelining: true, retryStrategy: () => null };
    const connections = Array.from({ length: connectionCount }, () => new Redis(options));
    let left = count;
    const repeat = async (redis: Redis): Promise<void> => {
      while (left-- > 0) await operate(redis);
    };
    try {
      await connections[0]!.script('LOAD', tokenBucket);
      const lanes = connections.flatMap((redis) => Array(operationsPerConnection).fill(redis));
      await Promise.all(lanes.map(repeat));
    } finally {
      for (const redis of connections) redis.disconnect();
    }
  };
}

async function runJobs(port: number, count: number): Promise<void> {
  const connection = { host, port };
  const queue = new Queue('mail', { connection });
  const options = { connection, concurrency: 100, removeOnComplete: { count: 1000 } };
  const worker = new Worker('mail', async () => 1, options);
  const addAll = async (): Promise<void> => {
    for (let added = 0; added < count; added += jobsPerBulk) {
      const length = Math.min(jobsPerBulk, count - added);
      await queue.addBulk(Array.from({ length }, () => ({ name: 'mail', data: { to: 7, text } })));
    }
  };
  const completed = new Promise<void>((resolve, reject) => {
    let left = count;
    worker.on('completed', () => --left === 0 && resolve());
    worker.on('error', reject);
  });
  try {
    await Promise.all([addAll(), completed]);
  } finally {
    await Promise.all([worker.close(), queue.close()]);
  }
}

function useSession(redis: Redis): Promise<unknown> {
  const key = `session:${below(20_000)}`;
  return Promise.all([
    redis.hset(key, 'user', 7, 'seen', Date.now(), 'cart', text),
    redis.expire(key, 3600),
    redis.hgetall(key),
  ]);
}

function score(redis: Redis): Promise<unknown> {
  const player = `player:${below(100_000)}`;
  return Promise.all([redis.zincrby('board', below(100), player), redis.zrevrank('board', player)]);
}

async function countInWindow(redis: Redis): Promise<void> {
  const key = `window:${below(2000)}`;
  const nowMs = Date.now();
  const results = await redis
    .multi()
    .zremrangebyscore(key, 0, nowMs - 1000)
    .zadd(key, nowMs, Math.random())
    .zcard(key)
    .pexpire(key, 1000)
    .exec();
  // The errors within a transaction do not reject it.
  for (const [error] of results!) assert.ifError(error);
}

export const applicationLoads: readonly ApplicationLoad[] = [
  { name: 'BullMQ job', count: 8000, run: runJobs },
  {
    name: 'token bucket script',
    count: 80_000,
    run: fromClients((redis) =>
      redis.evalsha(tokenBucketSha, 1, `bucket:${below(10_000)}`, Date.now()),
    ),
  },
  {
    name: 'script with cjson',
    count: 10_000,
    run: fromClients((redis) => redis.eval(orderTotal, 1, `order:${below(1000)}`, order)),
  },
  { name: 'session: HSET, EXPIRE, HGETALL', count: 60_000, run: fromClients(useSession) },
  { name: 'leaderboard: ZINCRBY, ZREVRANK', count: 80_000, run: fromClients(score) },
  {
    name: 'queue: LPUSH, RPOP',
    count: 100_000,
    run: fromClients((redis) => Promise.all([redis.lpush('jobs', text), redis.rpop('jobs')])),
  },
  {
    name: 'stream: XADD with MAXLEN',
    count: 150_000,
    run: fromClients((redis) =>
      redis.xadd('events', 'MAXLEN', '~', 10_000, '*', 'kind', 'click', 'body', text),
    ),
  },
  { name: 'sliding window: MULTI of four', count: 40_000, run: fromClients(countInWindow) },
];
