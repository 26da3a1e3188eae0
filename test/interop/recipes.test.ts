// The recipes of the manual on three groups, while leaders are killed and replies are lost.

import assert from 'node:assert/strict';
import type { Redis } from 'ioredis';
import { type Client, importRecipes, type Recipes, wholeProgram } from '../manual/recipes.js';
import { ClusterUnderTest } from './cluster-under-test.js';
import { eventually, pause } from './eventually.js';
import { runProgram } from './run-program.js';

/** Nothing with this lifetime expires during the test. */
const hourMs = 3_600_000;

interface Load {
  /** Two run at a time, each with a number of its own. */
  step(number: number): Promise<void>;
  /** After the last step. */
  check(): Promise<void>;
}

/** A kill rarely falls between a commit and its reply, so every fifth reply is discarded. */
function losingReplies(redis: Redis): Client {
  let count = 0;
  return {
    async call(name, ...args) {
      const reply = await redis.call(name, ...args);
      if (count++ % 5 !== 0) return reply;
      throw Object.assign(new Error('UNCERTAIN The reply is lost'), { name: 'ReplyError' });
    },
  };
}

async function lock({ acquire, release, fencedWrite }: Recipes, redis: Redis): Promise<Load> {
  const client = losingReplies(redis);
  const expired = (await acquire(client, 'file', 1))!;
  let last = expired;
  let isHeld = false;
  return {
    async step() {
      const token = await acquire(client, 'file', hourMs);
      if (token === null) return;
      assert(!isHeld, 'The lock has two holders');
      assert.equal(token, last + 1);
      isHeld = true;
      last = token;
      assert.equal(await fencedWrite(client, 'file', token, `by ${token}`), 'written');
      await release(client, 'file', expired);
      assert.equal(await acquire(client, 'file', hourMs), null);
      assert.equal(await fencedWrite(client, 'file', expired, 'too late'), 'stale');
      isHeld = false;
      await release(client, 'file', token);
    },
    async check() {
      assert.equal(await redis.hget('file', 'value'), `by ${last}`);
      assert.equal(await acquire(client, 'file', hourMs), last + 1);
    },
  };
}

async function queue({ enqueue, workOnce }: Recipes, redis: Redis): Promise<Load> {
  const client = losingReplies(redis);
  const sent = new Set<string>();
  const handled = new Set<string>();
  const crash = new Error('The worker crashes');
  return {
    async step(number) {
      await enqueue(client, 'jobs', `job ${number}`);
      sent.add(`job ${number}`);
      const handle = (job: string): void => {
        if (number % 4 === 0) throw crash;
        handled.add(job);
      };
      await workOnce(client, 'jobs', handle, 1).catch((error) => assert.equal(error, crash));
    },
    async check() {
      await eventually('the queue is empty', async () => {
        await workOnce(redis, 'jobs', (job) => handled.add(job), 1);
        return (await redis.zcard('jobs')) === 0;
      });
      assert.deepEqual(handled, sent);
    },
  };
}

async function transfers({ transfer }: Recipes, redis: Redis): Promise<Load> {
  const client = losingReplies(redis);
  // Slots 3300, 7365 and 15495: one in each group.
  const accounts = ['account:{b}', 'account:{c}', 'account:{a}'];
  const balances = [100, 100, 100];
  const results = new Set<string>();
  for (const account of accounts) await redis.set(account, 100);
  return {
    async step(number) {
      const [from, to] = [number % 3, (number + 1) % 3];
      const cents = number % 7 === 6 ? 301 : 1 + (number % 50);
      const send = () => transfer(client, `${number}`, accounts[from]!, accounts[to]!, cents);
      const result = await send();
      assert.equal(await send(), result);
      results.add(result);
      if (result !== 'done') return;
      balances[from]! -= cents;
      balances[to]! += cents;
    },
    async check() {
      assert.deepEqual((await redis.mget(accounts)).map(Number), balances);
      assert(balances.every((balance) => balance >= 0));
      assert.deepEqual(results, new Set(['done', 'insufficient funds']));
    },
  };
}

async function limiter({ allow }: Recipes, redis: Redis): Promise<Load> {
  const client = losingReplies(redis);
  const keys: string[] = [];
  return {
    async step(number) {
      const key = `requests:${number}`;
      const answers = await Promise.all([1, 2, 3].map(() => allow(client, key, 2, hourMs)));
      assert.deepEqual(answers.sort(), [false, true, true]);
      keys.push(key);
    },
    async check() {
      for (const key of keys) assert.equal(await allow(redis, key, 2, hourMs), false, key);
      await eventually('requests leave a short window', () => allow(redis, keys[0]!, 2, 100));
    },
  };
}

async function retrieval(recipes: Recipes, redis: Redis): Promise<Load> {
  const { createIndex, storePassage, retrieve } = recipes;
  const client = losingReplies(redis);
  const texts: string[] = [];
  await createIndex(client, 2);
  return {
    async step(number) {
      const vector = [Math.cos(number / 500), Math.sin(number / 500)];
      await storePassage(client, 'other', number, 'secret', vector);
      await storePassage(client, 'own', number, `text ${number}`, vector);
      texts[number] = `text ${number}`;
      assert.deepEqual(await retrieve(client, 'own', vector, 1), [texts[number]]);
    },
    async check() {
      assert.deepEqual(await retrieve(client, 'own', [1, 0], texts.length + 1), texts);
    },
  };
}

/** Runs steps without a break until `fault` is over, and then some more. */
async function runThrough(fault: Promise<unknown>, load: Load, first: number): Promise<number> {
  let next = first;
  let end = Number.POSITIVE_INFINITY;
  const run = async (): Promise<void> => {
    for (; next < end; await pause(50)) await load.step(next++);
  };
  const over = fault.finally(() => {
    end = next + 4;
  });
  await Promise.all([run(), run(), over]);
  return next;
}

describe('The recipes of the manual', function () {
  this.timeout(300_000);
  let cluster: ClusterUnderTest;
  let recipes: Recipes;
  let redis: Redis;

  before(async () => {
    recipes = await importRecipes();
    cluster = await ClusterUnderTest.start({ groupCount: 3, hasElections: true });
    redis = recipes.connect(
      cluster.servers.map(({ basePort }) => ({ host: '127.0.0.1', port: basePort })),
    );
    // It reports each connection that a killed server refuses.
    redis.on('error', () => {});
  });
  after(() => {
    redis?.disconnect();
    cluster?.dispose();
  });

  it('print what the page says', async () => {
    const source = wholeProgram.replace('port: 6379', `port: ${cluster.server(1).basePort}`);
    assert.notEqual(source, wholeProgram);
    const args = ['--input-type=module', '--eval', source];
    const { code, stdout, stderr } = await runProgram(process.execPath, args);
    assert.equal(code, 0, stderr);
    const comments = [...source.matchAll(/console\.log.* \/\/ (.*\n)/g)].map(([, line]) => line);
    assert.equal(stdout, comments.join(''));
  });

  it('keep their invariants while the leader of each group is killed', async () => {
    const loads = await Promise.all(
      [lock, queue, transfers, limiter, retrieval].map((create) => create(recipes, redis)),
    );
    let counts = loads.map(() => 0);
    for (const group of cluster.groups) {
      // So each server is killed once, and with it the client's own.
      await cluster.spreadLeaders();
      const server = cluster.server(group);
      const failover = pause(500)
        .then(() => server.kill9())
        .then(() => cluster.leaderOf(group));
      counts = await Promise.all(loads.map((load, at) => runThrough(failover, load, counts[at]!)));
      await server.start();
    }
    for (const load of loads) await load.check();
  });
});
