// Applications whose transactions, scripts and blocking commands use any keys, in database 0 of a
// cluster with three groups, while slots move and leaders are killed. The programs are those of
// applications.test.ts.

import type { ClusterStatus } from '../../src/metadata/status.js';
import { Application } from './application.js';
import { ClusterUnderTest, type ServerUnderTest } from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { RespConnection } from './resp-connection.js';

const rounds = 4;

const applications = [
  { name: 'Sidekiq', runtime: '/usr/bin/ruby', file: 'sidekiq_jobs.rb' },
  { name: 'Celery', runtime: '/usr/bin/python3', file: 'celery_jobs.py' },
  { name: 'RQ', runtime: '/usr/bin/python3', file: 'rq_jobs.py' },
  { name: "Django's cache", runtime: '/usr/bin/python3', file: 'django_cache.py' },
];

/** As `holt init` divides the slots. */
const thirds = [
  [0, 5460],
  [5461, 10_922],
  [10_923, 16_383],
] as const;

describe('In database 0 of three groups', function () {
  this.timeout(300_000);

  let cluster: ClusterUnderTest;
  let admin: RespConnection;

  beforeEach(async () => {
    cluster = await ClusterUnderTest.start({ hasElections: true, groupCount: 3 });
    admin = await RespConnection.open(cluster.server(1).basePort);
  });
  afterEach(() => {
    admin?.close();
    cluster?.dispose();
  });

  const holt = async (...words: (string | number)[]): Promise<string> =>
    String(await admin.call('HOLT', 'CLUSTER', ...words));

  /** Half of the slots that each group had at first go to another group. */
  async function moveSlots(turn: number): Promise<void> {
    for (const [at, [first, last]] of thirds.entries()) {
      const middle = Math.floor((first + last) / 2);
      const range = turn % 2 === 0 ? [first, middle] : [middle + 1, last];
      const group = ((at + 1 + Math.floor(turn / 2)) % 3) + 1;
      await eventually('the move is recorded', async () => {
        const answer = await holt('MOVE-SLOTS', group, ...range);
        if (answer.includes('revision')) return true;
        throw new Error(answer);
      });
    }
  }

  async function giveLead(victim: ServerUnderTest, group: number): Promise<void> {
    await eventually(`the victim leads group ${group}`, async () => {
      const leader = await cluster.leaderOf(group);
      if (leader.server === victim) return true;
      await leader.call('HOLT', 'MEMBERS', 'TRANSFER-LEADER', victim.number);
      return false;
    });
    // Otherwise clients would wait for the transfer and the election as for one outage.
    await eventually('all groups take part in a two-phase commit', async () => {
      return (await admin.call('DEL', 'a', 'b', 'c', 'd', 'e', 'f')) === 0;
    });
  }

  async function killAndRestart(victim: ServerUnderTest): Promise<void> {
    await victim.kill9();
    await Promise.all(cluster.groups.map((each) => cluster.leaderOf(each)));
    await victim.start();
  }

  for (const { name, runtime, file } of applications) {
    it(`${name} works while slots move and leaders are killed`, async () => {
      const ports = [1, 2].map((number) => cluster.server(number).basePort);
      const victim = cluster.server(3);
      const variables = { DATABASE: '0' };
      const application = new Application(runtime, file, ports, variables);
      await application.progresses(rounds);
      for (let turn = 0; turn < 3; turn += 1) {
        // The first group is the coordinator.
        await giveLead(victim, (turn % 3) + 1);
        await moveSlots(turn);
        await killAndRestart(victim);
        await eventually('the slots have moved', async () => {
          return (JSON.parse(await holt('STATUS')) as ClusterStatus).moves === undefined;
        });
        await application.progresses(rounds);
      }
      await application.endsWell();
    });
  }
});
