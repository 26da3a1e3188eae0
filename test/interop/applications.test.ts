// Libraries that applications have, each doing its everyday work while a leader is killed and comes
// back. The programs are apart, because they need no types. They are the same for a real Redis.

import { Application } from './application.js';
import { ClusterUnderTest } from './cluster-under-test.js';
import { leaderAndProxy } from './uninterrupted.js';

/** Some programs have ten clients, each with a round under way. */
const rounds = 12;

interface Library {
  readonly name: string;
  readonly runtime: string;
  readonly file: string;
}

const python = '/usr/bin/python3';
const ruby = '/usr/bin/ruby';

/** Where the applications live, and which group has it. */
interface Home {
  readonly groupCount: number;
  readonly database: number;
  readonly group: number;
}

/** Any keys can be used together in all databases. */
const oneGroup: Home = { groupCount: 1, database: 0, group: 1 };
/** They can in this database. */
const singleShard: Home = { groupCount: 3, database: 16, group: 3 };

worksWhileLeaderIsKilled('Libraries', oneGroup, [
  { name: 'redlock', runtime: process.execPath, file: 'redlock.mjs' },
  { name: 'rate-limiter-flexible', runtime: process.execPath, file: 'rate_limiter.mjs' },
  { name: 'connect-redis', runtime: process.execPath, file: 'sessions.mjs' },
  { name: "redis-py's Lock", runtime: python, file: 'redis_py_lock.py' },
  { name: 'Bull', runtime: process.execPath, file: 'bull.mjs' },
]);

worksWhileLeaderIsKilled('Queues of jobs in a single-shard database [slow]', singleShard, [
  { name: 'BullMQ', runtime: process.execPath, file: 'bullmq.mjs' },
  { name: 'Sidekiq', runtime: ruby, file: 'sidekiq_jobs.rb' },
  { name: 'Celery', runtime: python, file: 'celery_jobs.py' },
  { name: 'RQ', runtime: python, file: 'rq_jobs.py' },
]);

worksWhileLeaderIsKilled('Caches [slow]', oneGroup, [
  { name: "Django's cache", runtime: python, file: 'django_cache.py' },
  { name: "Rails' cache store", runtime: ruby, file: 'rails_cache.rb' },
]);

function worksWhileLeaderIsKilled(
  title: string,
  { groupCount, database, group }: Home,
  libraries: readonly Library[],
): void {
  describe(title, () => {
    let cluster: ClusterUnderTest;
    const running = new Map<string, Application>();

    before(async () => {
      cluster = await ClusterUnderTest.start({ hasElections: true, groupCount });
      const { leader } = await leaderAndProxy(cluster, group);
      const ports = cluster.servers.filter((each) => each !== leader).map((each) => each.basePort);
      for (const { name, runtime, file } of libraries) {
        running.set(name, new Application(runtime, file, ports, { DATABASE: String(database) }));
      }
      const progress = () =>
        Promise.all([...running.values()].map((each) => each.progresses(rounds)));
      await progress();
      await leader.kill9();
      await cluster.leaderOf(group);
      await progress();
      await leader.start();
      await progress();
      for (const application of running.values()) application.stop();
    });
    after(() => {
      for (const application of running.values()) application.stop();
      cluster?.dispose();
    });

    for (const { name } of libraries) {
      it(`${name} works while a leader is killed`, () => running.get(name)!.endsWell());
    }
  });
}
