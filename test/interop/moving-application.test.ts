// A BullMQ application moves in and back, by the steps of docs/from-redis.md.

import assert from 'node:assert/strict';
import { Queue, Worker } from 'bullmq';
import { eventually, pause } from './eventually.js';
import { during, lines, Moving } from './moving/fixture.js';

describe('A BullMQ application', () => {
  const moving = new Moving({ groupCount: 3 });
  const runs: number[] = [];
  let jobCount = 0;

  /** It adds jobs faster than it does them, so each move finds waiting and delayed ones. */
  async function withApplication(port: number, work: () => Promise<unknown>, addsJobs = true) {
    const options = { connection: { host: '127.0.0.1', port } };
    const queue = new Queue('{mail}', options);
    const doJob = async ({ data }: { data: number }) => {
      runs.push(data);
      if (addsJobs) await pause(20);
    };
    const worker = new Worker('{mail}', doJob, options);
    const add = async () => {
      const jobOptions = {
        delay: jobCount % 3 === 0 ? 1500 : 0,
        priority: jobCount % 2,
        removeOnComplete: 20,
      };
      if (addsJobs) await queue.add('send', ++jobCount, jobOptions);
      await pause(10);
    };
    const before = runs.length;
    try {
      await during(add, async () => {
        await work();
        const count = addsJobs ? runs.length + 30 : before + 1;
        await eventually('jobs are done', () => runs.length >= count);
      });
      await worker.close();
      return await queue.getJobCountByTypes(
        'waiting',
        'delayed',
        'prioritized',
        'active',
        'failed',
      );
    } finally {
      await Promise.all([worker.close(), queue.close()]);
    }
  }

  it('moves in and back without losing or repeating a job', async () => {
    const { redis, url, port } = await moving.redis('Redis 8.8');
    const leftInRedis = await withApplication(port, async () => {
      await moving.run(`import ${url} --check`, 0, /no problems/);
      await moving.importer(url).prints(/^following/m);
      await moving.run(`compare ${url}`, 0, /no differences/);
    });
    await moving.run(`cutover ${url}`, 0, /accepts writes/);
    const leftInHolt = await withApplication(moving.port, async () => {
      await redis.call('REPLICAOF', '127.0.0.1', moving.port);
      await moving.followersAreCurrent();
    });
    assert.equal(await moving.holt.call('HOLT', 'WAIT-FOLLOWERS', 60_000), 1);
    await redis.pipeline(lines('REPLICAOF NO ONE', 'CONFIG SET min-replicas-to-write 0'));
    const finish = () => eventually('all are done', () => runs.length >= jobCount);
    assert.equal(await withApplication(port, finish, false), 0);
    assert(leftInRedis > 0 && leftInHolt > 0);
    assert.deepEqual(
      runs.toSorted((a, b) => a - b),
      Array.from({ length: jobCount }, (_, at) => at + 1),
    );
  });
});
